package format

import (
	"bytes"
	"cmp"
	"errors"
	"io"

	"aergo/format/jsonscan"
	"aergo/table/inputerr"
)

// MaxJSONBytes is the length of the longest JSON line, and of the longest object in an array.
const MaxJSONBytes = 192 << 20

// jsonSplitter cuts the objects out of an array of them, or out of JSON lines, without holding more than one.
type jsonSplitter struct {
	in       *input
	array    bool
	stream   bool     // objects stand one after the other, without an array or lines of their own
	envelope int      // how many objects the array stands in
	at       Position // of the window
	begun    bool     // an element has been read
	note     string
}

// newJSONLines returns a splitter of JSON lines of at most so many bytes each.
func newJSONLines(r io.Reader, encoding string, objectBytes int) (*jsonSplitter, error) {
	s := &jsonSplitter{in: newInput(r, objectBytes+1), at: Position{Line: 1, Column: 1}}
	return s, s.in.detectEncoding(encoding)
}

// Lines cuts JSON lines apart without reading them. Blank lines are skipped.
type Lines struct{ s *jsonSplitter }

// NewLines returns the lines of an input. Each has MaxJSONBytes at most.
func NewLines(r io.Reader) (Lines, error) {
	s, err := newJSONLines(r, "", MaxJSONBytes)
	return Lines{s}, err
}

// Next returns the next line and where it begins; nil at the end. It is valid until the next call.
func (l Lines) Next() ([]byte, Position, error) { return l.s.nextLine() }

// newJSONSplitter returns a splitter of what the first character says the input is.
func newJSONSplitter(r io.Reader, opt Options) (*jsonSplitter, error) {
	s, err := newJSONLines(r, opt.Encoding, cmp.Or(opt.RecordBytes, MaxJSONBytes))
	if err != nil {
		return nil, err
	}
	c, err := s.peek()
	switch {
	case err == nil && c == '[':
		s.array = true
		s.consume(1)
	case err == nil && c == '{':
		err = s.detectLayout(opt)
	}
	return s, err
}

// next returns the text of the next object and where it begins; nil at the end. It is valid until the next
// call. In an array it has not been checked to be JSON; it may also be another value than an object.
func (s *jsonSplitter) next() ([]byte, Position, error) {
	if !s.array && !s.stream {
		return s.nextLine()
	}
	c, err := s.peek()
	if err != nil {
		return nil, s.at, err
	}
	if s.stream && s.begun && c != ',' {
		s.begun = false // what follows an object may be the next
	}
	switch {
	case s.stream && c == 0 && len(s.in.window()) == 0:
		return nil, s.at, nil
	case s.array && c == ']':
		return nil, s.at, s.end()
	case s.begun && c != ',':
		return nil, s.at, s.at.WrapError("", NewError(ErrSyntax, "expected ',' or ']' after an object"))
	case s.begun:
		s.consume(1)
		if c, err = s.peek(); err != nil {
			return nil, s.at, err
		}
		if c == ']' && s.array || c == 0 && s.stream { // a comma behind the last object
			s.begun = false
			return s.next()
		}
	}
	if c != '{' {
		return nil, s.at, s.at.WrapError("", NewError(ErrSyntax, "expected an object"))
	}
	s.begun = true
	return s.element()
}

func (s *jsonSplitter) nextLine() ([]byte, Position, error) {
	for {
		line, ok, err := s.in.line('\n')
		at := s.at
		switch {
		case err != nil:
			return nil, at, lineError(at, err)
		case !ok:
			return nil, at, nil
		}
		s.at = Position{Line: at.Line + 1, Column: 1}
		if text := bytes.TrimRight(line, " \t\r"); len(text) > 0 {
			return bytes.TrimSuffix(text, comma), at, nil
		}
	}
}

// lineError puts a line to the limit that it exceeds; errors of the reader stay as they are.
func lineError(at Position, err error) error {
	var why *inputerr.Error
	if errors.As(err, &why) {
		return &Error{Line: at.Line, Err: err}
	}
	return err
}

// peek skips white space and returns the next byte, 0 at the end.
func (s *jsonSplitter) peek() (byte, error) {
	for {
		w := s.in.window()
		rest := bytes.TrimLeft(w, " \t\r\n")
		s.consume(len(w) - len(rest))
		if len(rest) > 0 {
			return rest[0], nil
		}
		if s.in.eof {
			return 0, nil
		}
		if err := s.in.fill(); err != nil {
			return 0, err
		}
	}
}

// consume moves on by n bytes.
func (s *jsonSplitter) consume(n int) {
	s.at = s.at.At(s.in.window(), n)
	s.in.from += n
}

// element returns the object that begins here, up to the bracket that closes it.
func (s *jsonSplitter) element() ([]byte, Position, error) {
	var b jsonscan.Brackets
	for scanned := 0; ; {
		w := s.in.window()
		if n, closed := b.Scan(w[scanned:]); closed {
			at, text := s.at, w[:scanned+n]
			s.consume(len(text))
			return text, at, nil
		}
		scanned = len(w)
		switch {
		case s.in.eof:
			return nil, s.at, s.at.WrapError("", NewError(ErrSyntax, "object is not closed"))
		case s.in.isFull():
			return nil, s.at, s.at.WrapError("", NewError(ErrLimit, "object exceeds the limit of %d bytes", s.in.limit-1))
		}
		if err := s.in.fill(); err != nil {
			return nil, s.at, err
		}
	}
}

// end reads what follows the array, which must be nothing.
func (s *jsonSplitter) end() error {
	s.consume(1)
	if s.envelope > 0 {
		if err := s.closeEnvelope(); err != nil {
			return err
		}
	}
	if c, err := s.peek(); err != nil || c == 0 && len(s.in.window()) == 0 {
		return err
	}
	return s.at.WrapError("", NewError(ErrSyntax, "unexpected text after the array"))
}

var comma = []byte{','}
