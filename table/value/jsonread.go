package value

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"
)

// JSONReader reads the parts of a JSON text (RFC 8259) in their order:
//
//	r.Begin(text)
//	err := r.Members(func(name []byte, at int) error { ... r.Value(nil) or r.Fields() ... })
//	err = r.End()
//
// Its errors are *JSONError. It keeps its memory and the names that it has met, so that the rows
// of a table take little time. The zero JSONReader is ready for Begin.
type JSONReader struct {
	text   []byte
	in     bytes.Buffer
	dec    jsontext.Decoder
	names  map[string]string // of fields, by their members
	fields []Field
	memory []byte
	seen   [][]byte // names of the members so far, of all objects that are open
	last   int      // offset of the value that Value or Text has read last
}

// JSONError is what is wrong at an offset of a text. Its Err wraps ErrSyntax, ErrRange or ErrLimit.
type JSONError struct {
	Offset int // in bytes
	Err    error
}

func (e *JSONError) Error() string { return fmt.Sprintf("json: at byte %d: %v", e.Offset, e.Err) }

// Unwrap returns the underlying error.
func (e *JSONError) Unwrap() error { return e.Err }

// syntaxError describes input that is not JSON, or that the values here cannot hold.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }
func (e syntaxError) Unwrap() error { return ErrSyntax }

// fewNames is how many names of an object are compared one by one.
const fewNames = 32

// Begin starts reading a text.
func (r *JSONReader) Begin(text []byte) {
	r.text, r.in = text, *bytes.NewBuffer(text)
	r.dec.Reset(&r.in, jsontext.AllowDuplicateNames(true)) // which Members refuses in less time
	r.seen = r.seen[:0]
}

// At returns the offset of the next token.
func (r *JSONReader) At() int {
	at := int(r.dec.InputOffset())
	for at < len(r.text) && isBetween(r.text[at]) {
		at++
	}
	return at
}

// isBetween reports whether a character stands between values. What else does not is refused when it is read.
func isBetween(c byte) bool { return c <= ' ' || c == ',' || c == ':' }

// Kind returns the first character of the next token, 0 at the end.
func (r *JSONReader) Kind() byte {
	if at := r.At(); at < len(r.text) {
		return r.text[at]
	}
	return 0
}

// End fails unless nothing but white space follows.
func (r *JSONReader) End() error {
	at := int(r.dec.InputOffset())
	if rest := bytes.TrimLeft(r.text[at:], " \t\r\n"); len(rest) > 0 {
		return r.unexpectedCharError(len(r.text)-len(rest), " after the value")
	}
	return nil
}

// unexpectedCharError refuses the character at an offset.
func (r *JSONReader) unexpectedCharError(at int, why string) error {
	c, _ := utf8.DecodeRune(r.text[at:])
	return &JSONError{at, syntaxError(fmt.Sprintf("%q%s", c, why))}
}

// wrapError says what the decoder has found.
func (r *JSONReader) wrapError(err error) error {
	if s := new(jsontext.SyntacticError); errors.As(err, &s) && !errors.Is(s.Err, io.ErrUnexpectedEOF) {
		return &JSONError{int(s.ByteOffset), syntaxError(s.Err.Error())}
	}
	return &JSONError{len(r.text), syntaxError("the text ends too early")}
}

// open reads the bracket or brace that stands next, if it is this one.
func (r *JSONReader) open(want byte, name string) error {
	if kind := r.Kind(); kind != want && kind != 0 {
		return r.unexpectedCharError(r.At(), ", want an "+name)
	}
	return r.bracket()
}

// bracket reads a bracket or brace.
func (r *JSONReader) bracket() error {
	if _, err := r.dec.ReadToken(); err != nil {
		return r.wrapError(err)
	}
	return nil
}

// Members reads the next value, an object. It calls fn at each value, which fn reads, with the name and its
// offset.
func (r *JSONReader) Members(fn func(name []byte, at int) error) error {
	if err := r.open('{', "object"); err != nil {
		return err
	}
	before, many := len(r.seen), map[string]bool{}
	for r.Kind() != '}' {
		raw, err := r.dec.ReadValue()
		if err != nil {
			return r.wrapError(err)
		}
		name, at := unquote(raw), int(r.dec.InputOffset())-len(raw)
		if r.isDuplicate(name, before, many) {
			return &JSONError{at, syntaxError(fmt.Sprintf("member %q stands twice", name))}
		}
		if err := fn(name, at); err != nil {
			return err
		}
	}
	r.seen = r.seen[:before]
	return r.bracket()
}

// isDuplicate reports whether an object has had a member of this name, and notes the name. The first few are
// in r.seen, from an index on, and compared one by one.
func (r *JSONReader) isDuplicate(name []byte, from int, many map[string]bool) bool {
	for _, other := range r.seen[from:] {
		if bytes.Equal(name, other) {
			return true
		}
	}
	if len(r.seen)-from < fewNames {
		r.seen = append(r.seen, name)
		return false
	}
	before := len(many)
	many[string(name)] = true
	return len(many) == before
}

// Elements reads the next value, an array. It calls fn at each element, which fn reads.
func (r *JSONReader) Elements(fn func() error) error {
	err := r.open('[', "array")
	for err == nil && r.Kind() != ']' {
		err = fn()
	}
	if err != nil {
		return err
	}
	return r.bracket()
}

// Skip skips the next value.
func (r *JSONReader) Skip() error {
	if err := r.dec.SkipValue(); err != nil {
		return r.wrapError(err)
	}
	return nil
}

// unquote returns what a string that the decoder has read stands for.
func unquote(raw []byte) []byte {
	if bytes.IndexByte(raw, '\\') < 0 {
		return raw[1 : len(raw)-1]
	}
	text, _ := jsontext.AppendUnquote(nil, raw)
	return text
}

// Text reads the next value as text; ok is false if it is not text.
func (r *JSONReader) Text() (text []byte, ok bool, err error) {
	raw, err := r.dec.ReadValue()
	if err != nil {
		return nil, false, r.wrapError(err)
	}
	r.last = int(r.dec.InputOffset()) - len(raw)
	if raw[0] != '"' {
		return nil, false, nil
	}
	return unquote(raw), true, nil
}

// Last returns the offset of the value that Value or Text has read last.
func (r *JSONReader) Last() int { return r.last }
