package importer

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestAnEncryptedRepositoryRereadsOnlyWhatNeedsNoCopy(t *testing.T) {
	for _, in := range []io.Reader{bytes.NewBufferString("id"), strings.NewReader("id")} {
		open, err := makeRereadable(in, true)
		must.Do(t, err)
		for range 2 {
			if data, err := io.ReadAll(open()); err != nil || string(data) != "id" {
				t.Errorf("%T: read %q, %v", in, data, err)
			}
		}
	}

	stream := strings.NewReader("id")
	if open, err := makeRereadable(io.MultiReader(stream), true); open != nil || err != nil || stream.Len() == 0 {
		t.Errorf("a stream was copied: %v", err)
	}
}
