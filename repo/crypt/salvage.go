package crypt

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/go-git/go-billy/v5"
)

// gapError is the first range of a read that no authentic segment covers, in plain offsets.
type gapError struct{ start, end int64 }

func (e *gapError) Error() string { return fmt.Sprintf("at byte %d: %v", e.start, ErrSegment) }
func (e *gapError) Unwrap() error { return ErrSegment }

// SalvageAt is like f.ReadAt, but gives zeros instead of ErrSegment, as a plain disk does for a lost sector.
// It is for code that recovers a torn tail or repairs, and has checksums of its own.
func SalvageAt(f io.ReaderAt, b []byte, offset int64) (int, error) {
	for done := 0; ; {
		n, err := f.ReadAt(b[done:], offset+int64(done))
		gap, ok := errors.AsType[*gapError](err)
		if !ok {
			return done + n, err
		}
		done = int(gap.end - offset)
		clear(b[gap.start-offset : done])
	}
}

type salvager struct{ from io.ReaderAt }

func (s salvager) ReadAt(b []byte, offset int64) (int, error) { return SalvageAt(s.from, b, offset) }

// SalvageFile reads a whole file as [SalvageAt] does.
func SalvageFile(fs billy.Basic, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	data, err := io.ReadAll(f)
	if errors.Is(err, ErrSegment) {
		return io.ReadAll(io.NewSectionReader(salvager{f}, 0, math.MaxInt64))
	}
	return data, err
}
