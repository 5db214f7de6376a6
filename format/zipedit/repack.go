package zipedit

import (
	"archive/zip"
	"bytes"
	"io"
	"path"
	"time"

	"github.com/klauspost/compress/flate"

	"aergo/format"
)

// Inflate returns an archive with the same files, in which those in XML are not compressed.
func Inflate(archive []byte) ([]byte, error) { return repack(archive, zip.Store) }

// Deflate compresses the files that Inflate has expanded.
func Deflate(archive []byte) ([]byte, error) { return repack(archive, zip.Deflate) }

func repack(archive []byte, method uint16) ([]byte, error) {
	a, err := OpenBytes(archive)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	compressor, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid
	w.RegisterCompressor(zip.Deflate, func(to io.Writer) (io.WriteCloser, error) {
		compressor.Reset(to)
		return compressor, nil
	})

	room := uint64(MaxBytes)
	for _, f := range a.order {
		if max(f.UncompressedSize64, f.CompressedSize64) > room {
			return nil, format.NewError(format.ErrLimit, "the files in the workbook exceed the limit of %d bytes", MaxBytes)
		}
		room -= max(f.UncompressedSize64, f.CompressedSize64)
		if err := copyFile(w, f, method); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return out.Bytes(), err
}

func copyFile(w *zip.Writer, f *zip.File, method uint16) error {
	if ext := path.Ext(f.Name); ext != ".xml" && ext != ".rels" {
		return copyRaw(w, f)
	}
	from, err := f.Open()
	if err != nil {
		return err
	}
	defer from.Close()
	firstDay := time.Date(1980, time.January, 1, 0, 0, 0, 0, time.UTC) // the time of saving would change every piece
	to, err := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: method, Modified: firstDay})
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return err
}
