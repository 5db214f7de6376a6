package format

import (
	"bytes"
	"cmp"
	"errors"
	"io"

	"aergo/format/jsonscan"
	"aergo/table/inputerr"
)

// MaxJSONBytes is the maximum length of a JSON line, and of an object in an array.
const MaxJSONBytes = 192 << 20

// jsonSplitter splits a JSON array or JSON lines into objects, one at a time.
type jsonSplitter struct {
	in           *input
	array        bool
	stream       bool     // objects follow each other without an array, and not one per line
	envelope     int      // number of objects that enclose the array
	at           Position // position of the next unconsumed byte
	afterElement bool     // an element has been read
	note         string
	members      []string // see Table.Members
	opt          Options
}

// newJSONLines returns a splitter for JSON lines of at most objectBytes each.
func newJSONLines(r io.Reader, encoding string, objectBytes int) (*jsonSplitter, error) {
	s := &jsonSplitter{in: newInput(r, objectBytes+1), at: Position{Line: 1, Column: 1}}
	return s, s.in.decode(encoding)
}

// Lines splits JSON lines without parsing them. Blank lines are skipped.
type Lines struct{ s *jsonSplitter }

// NewLines returns the lines of r. A line may have at most MaxJSONBytes.
func NewLines(r io.Reader) (Lines, error) {
	s, err := newJSONLines(r, "", MaxJSONBytes)
	return Lines{s}, err
}

// Next returns the next line and its position, or nil at the end. The line is valid until the next call.
func (l Lines) Next() ([]byte, Position, error) { return l.s.nextLine() }

// newJSONSplitter returns a splitter of JSON input into rows. It detects from the start of the input how the
// rows are arranged, for example in an array or one per line.
func newJSONSplitter(r io.Reader, opt Options) (*jsonSplitter, error) {
	s, err := newJSONLines(r, opt.Encoding, cmp.Or(opt.RecordBytes, MaxJSONBytes))
	if err != nil {
		return nil, err
	}
	s.opt = opt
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

// next returns the text of the next object and its position, or nil at the end. The text is valid until the
// next call. It has not been validated as JSON, and a line may hold a value that is not an object.
func (s *jsonSplitter) next() ([]byte, Position, error) {
	if err := s.opt.Stopped(); err != nil {
		return nil, s.at, err
	}
	if !s.array && !s.stream {
		return s.nextLine()
	}
	c, err := s.peek()
	if err != nil {
		return nil, s.at, err
	}
	if s.stream && s.afterElement && c != ',' {
		s.afterElement = false // in a stream, the next object needs no comma
	}
	switch {
	case s.stream && c == 0 && len(s.in.window()) == 0:
		return nil, s.at, nil
	case s.array && c == ']':
		return nil, s.at, s.end()
	case s.afterElement && c != ',':
		return nil, s.at, s.at.WrapError("", NewError(ErrSyntax, "expected ',' or ']' after an object"))
	case s.afterElement:
		s.consume(1)
		if c, err = s.peek(); err != nil {
			return nil, s.at, err
		}
		if c == ']' && s.array || c == 0 && s.stream { // trailing comma
			s.afterElement = false
			return s.next()
		}
	}
	if c != '{' {
		return nil, s.at, s.at.WrapError("", NewError(ErrSyntax, "expected an object"))
	}
	s.afterElement = true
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

// lineError adds the line number to an error about the input. I/O errors are returned unchanged.
func lineError(at Position, err error) error {
	if _, ok := errors.AsType[*inputerr.Error](err); ok {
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

// consume advances the input and the position by n bytes.
func (s *jsonSplitter) consume(n int) {
	s.at = s.at.At(s.in.window(), n)
	s.in.from += n
}

// element consumes and returns the object at the current position, up to its closing brace.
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

// end consumes the array's closing bracket and any enclosing objects, and checks that the input ends there.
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
