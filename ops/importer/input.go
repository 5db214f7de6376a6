package importer

import (
	"bytes"
	"io"

	"aergo/ops/spill"
)

// maxPartBytes limits the memory for a record of an input's temporary file.
const maxPartBytes = 1 << 20

// An input is the file of an import that may be prepared several times. It makes no copy in memory: a stream
// is kept in a temporary file while it is read.
type input struct {
	rest     io.Reader
	end      error // of rest, which is not read again after it
	start    int64 // the position of rest before the first attempt
	hasStart bool

	kept  *spill.File
	parts []spill.Extent
	next  int    // the part to read next
	part  []byte // what is left of the part before it
}

// rewind returns a reader at the start of the file.
func (in *input) rewind() (io.Reader, error) {
	if buffer, ok := in.rest.(*bytes.Buffer); ok {
		return bytes.NewBuffer(buffer.Bytes()), nil
	}
	if file, ok := in.rest.(io.Seeker); ok {
		if in.hasStart {
			_, err := file.Seek(in.start, io.SeekStart)
			return in.rest, err
		}
		if at, err := file.Seek(0, io.SeekCurrent); err == nil { // it fails for a pipe
			in.start, in.hasStart = at, true
			return in.rest, nil
		}
	}
	in.next, in.part = 0, nil
	return in, nil
}

// Read returns what earlier attempts have read, and then the rest.
func (in *input) Read(p []byte) (n int, err error) {
	if len(in.part) == 0 && in.next < len(in.parts) {
		if in.part, err = in.kept.Read(in.parts[in.next]); err != nil {
			return 0, err
		}
		in.next++
	}
	if len(in.part) > 0 {
		n = copy(p, in.part)
		in.part = in.part[n:]
		return n, nil
	}

	if in.end == nil {
		n, in.end = in.rest.Read(p[:min(len(p), maxPartBytes)])
	}
	if n == 0 {
		return 0, in.end
	}
	at, err := in.kept.Write(p[:n])
	if err != nil {
		in.end = err
		return 0, err
	}
	in.parts, in.next = append(in.parts, at), in.next+1
	return n, nil
}
