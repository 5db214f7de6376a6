package importer

import (
	"bytes"
	"io"

	"aergo/format"
)

// makeRereadable returns a function that opens the rest of in any number of times. A large stream goes to a
// temporary file. In an encrypted repository it would have to stay in memory, and the result is nil.
func makeRereadable(in io.Reader, isEncrypted bool) (open func() io.Reader, _ error) {
	if buffer, ok := in.(*bytes.Buffer); ok {
		return func() io.Reader { return bytes.NewBuffer(buffer.Bytes()) }, nil
	}
	if isEncrypted && !canSeek(in) {
		return nil, nil
	}
	file, err := format.OpenRandomAccess(in)
	return func() io.Reader { return io.NewSectionReader(file, 0, file.Size()) }, err
}

func canSeek(in io.Reader) bool {
	file, ok := in.(io.ReadSeeker)
	if !ok {
		return false
	}
	_, err := file.Seek(0, io.SeekCurrent) // it fails for a pipe
	return err == nil
}
