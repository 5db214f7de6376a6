package parallel

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"runtime"
	"slices"
)

// Filling a slice of many megabytes takes longer to touch its new memory than to copy the bytes, and that
// work can be shared.

// byteShare is the number of bytes that a goroutine fills at a time. A copy cannot be interrupted, so a
// longer one would keep the garbage collector spinning.
const byteShare = 1 << 20

// Join concatenates parts.
func Join(parts [][]byte) []byte {
	var shares [][]byte
	var starts []int
	length := 0
	for _, part := range parts {
		for share := range slices.Chunk(part, byteShare) {
			shares, starts = append(shares, share), append(starts, length)
			length += len(share)
		}
	}
	whole := make([]byte, length)
	_ = For(context.Background(), runtime.GOMAXPROCS(0), len(shares), func(_, i int) error { // no call fails
		copy(whole[starts[i]:], shares[i])
		return nil
	})
	return whole
}

// ReadFile returns the content of a file that has just been opened.
func ReadFile(f *os.File) ([]byte, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return io.ReadAll(f)
	}
	return readShares(f, info.Size())
}

// readShares reads all of f, which had the given size when it was opened.
func readShares(f io.ReaderAt, size int64) ([]byte, error) {
	data := make([]byte, size)
	shares := slices.Collect(slices.Chunk(data, byteShare))
	err := For(context.Background(), runtime.GOMAXPROCS(0), len(shares), func(_, i int) error {
		_, err := f.ReadAt(shares[i], int64(i)*byteShare)
		return err
	})
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	_, errAtEnd := f.ReadAt(make([]byte, 1), size)
	if err != nil || !errors.Is(errAtEnd, io.EOF) { // another program has changed its length
		return io.ReadAll(io.NewSectionReader(f, 0, math.MaxInt64))
	}
	return data, nil
}
