package zipedit

import (
	"archive/zip"
	"bytes"
	"slices"
	"testing"

	"aergo/internal/test/must"
)

func open(t *testing.T, file []byte) *Archive {
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	must.Do(t, err)
	return New(z.File, func(err error) error { return err })
}

// Some programs compress the entries of folders too, which then have two bytes.
func TestACompressedFolderIsCopied(t *testing.T) {
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	_, err := w.Create("images~") // the writer would not compress a folder
	must.Do(t, err)
	must.Do(t, w.Close())
	archive := bytes.ReplaceAll(file.Bytes(), []byte("images~"), []byte("images/"))

	var edited bytes.Buffer
	must.Do(t, open(t, archive).Write(&edited))
	inflated, err := Inflate(archive)
	must.Do(t, err)
	for _, out := range [][]byte{edited.Bytes(), inflated} {
		if names := open(t, out).AllNames(); !slices.Equal(names, []string{"images/"}) {
			t.Errorf("the copy has %q", names)
		}
	}
}
