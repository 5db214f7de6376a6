package parallel

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
)

func TestLargeSlicesAreFilledInOrder(t *testing.T) {
	for _, length := range []int{0, 1, byteShare, 3*byteShare + 7} {
		want := make([]byte, length)
		_, _ = rand.NewChaCha8([32]byte{}).Read(want)
		if !bytes.Equal(Join([][]byte{want[:length/3], nil, want[length/3:]}), want) {
			t.Errorf("Join has changed %d bytes", length)
		}

		name := filepath.Join(t.TempDir(), "file")
		must.Do(t, os.WriteFile(name, want, 0o644))
		f, err := os.Open(name)
		must.Do(t, err)
		for _, expected := range []int{length, length / 2, length + 1} { // as if the file had grown or shrunk
			got, err := readShares(f, int64(expected))
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("expecting %d bytes of %d: got %d, %v", expected, length, len(got), err)
			}
		}
		must.Do(t, f.Close())
	}
}
