package format

import (
	"bytes"
	"io"
)

// input is a buffered window onto a reader, refilled on demand. The buffer grows to steadyBufBytes for a
// large input, and beyond that only for long records.
type input struct {
	r     io.Reader
	buf   []byte
	from  int // offset of the first unconsumed byte
	to    int // end of the bytes read so far
	limit int // maximum size of buf
	eof   bool

	coding Coding // of the file; r delivers UTF-8
}

// initialBufBytes is the initial size of the buffer. Most inputs are only a line or two.
const initialBufBytes = 16 << 10

const steadyBufBytes = 1 << 20

func newInput(r io.Reader, limit int) *input {
	return &input{r: r, buf: make([]byte, min(initialBufBytes, limit)), limit: limit}
}

// window returns the buffered bytes that are not consumed yet. They are valid until the next fill.
func (in *input) window() []byte { return in.buf[in.from:in.to] }

// isFull reports whether the unconsumed bytes have reached the buffer's size limit.
func (in *input) isFull() bool { return in.to-in.from == in.limit }

// fill reads more bytes into the buffer, or sets eof. It must not be called when the unconsumed bytes have
// reached the buffer's size limit.
func (in *input) fill() error {
	buf := in.buf
	if in.to == len(buf) && len(buf) < in.limit && (len(buf) < steadyBufBytes || in.to-in.from > len(buf)/2) {
		in.buf = make([]byte, min(4*len(buf), in.limit))
	}
	if in.from > 0 || len(in.buf) > len(buf) {
		in.to = copy(in.buf, buf[in.from:in.to])
		in.from = 0
	}
	n, err := io.ReadAtLeast(in.r, in.buf[in.to:], 1)
	in.to, in.eof = in.to+n, err == io.EOF
	if in.eof {
		return nil
	}
	return err
}

// sample returns the unconsumed bytes without consuming them, after buffering at least n unless the input is
// shorter.
func (in *input) sample(n int) ([]byte, error) {
	for len(in.window()) < min(n, in.limit) && !in.eof {
		if err := in.fill(); err != nil {
			return nil, err
		}
	}
	return in.window(), nil
}

var byteOrderMark = []byte("\ufeff")

// line returns the next line without its end, and false at the end of the input. It is valid
// until the next call. A line longer than the buffer is an error.
func (in *input) line(lineEnd byte) ([]byte, bool, error) {
	for seen := 0; ; {
		w := in.window()
		if i := bytes.IndexByte(w[seen:], lineEnd); i >= 0 {
			in.from += seen + i + 1
			return w[:seen+i], true, nil
		}
		seen = len(w)
		switch {
		case in.eof:
			in.from = in.to
			return w, len(w) > 0, nil
		case in.isFull():
			return nil, false, NewError(ErrLimit, "line exceeds the limit of %d bytes", in.limit-1)
		}
		if err := in.fill(); err != nil {
			return nil, false, err
		}
	}
}
