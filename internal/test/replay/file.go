package replay

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// maxFileBytes limits the decompressed size of a file in a test case.
const maxFileBytes = 256 << 20

// readFile reads a file of a test case, and decompresses it if its name ends in .zst.
func readFile(folder fs.FS, name string) ([]byte, error) {
	f, err := folder.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var in io.Reader = f
	if strings.HasSuffix(name, ".zst") {
		z, err := zstd.NewReader(f, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, badCasef("%w", err)
		}
		defer z.Close()
		in = z
	}
	data, err := io.ReadAll(io.LimitReader(in, maxFileBytes+1))
	if err != nil {
		return nil, badCasef("%w", err)
	}
	if len(data) > maxFileBytes {
		return nil, badCasef("above the limit of %d bytes", maxFileBytes)
	}
	return data, nil
}

// eachLine returns a function that calls read for each non-empty line of its input.
func eachLine(read func(line []byte) error) func(data []byte) error {
	return func(data []byte) error {
		n := 0
		for line := range bytes.Lines(data) {
			n++
			line = bytes.TrimSpace(line)
			if len(line) == 0 {
				continue
			}
			if err := read(line); err != nil {
				return fmt.Errorf("line %d: %w", n, err)
			}
		}
		return nil
	}
}
