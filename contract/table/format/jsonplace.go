package format

import (
	"bytes"
	"errors"
	"io"
	"unicode/utf8"

	"aergo/contract/value"
)

// MaxJSONDepth bounds how deep objects and arrays may stand in each other.
//
// Deprecated: package value has lower limits.
const MaxJSONDepth = 96

// FaultJSON puts what is wrong in a text that begins here to its place.
func (p Position) FaultJSON(text []byte, err error) error {
	var fault *value.JSONError
	if !errors.As(err, &fault) {
		return err // it has a place, or is no fault of the text
	}
	err = fault.Err
	switch cause := notJSON(text[min(fault.Offset, len(text)):]); {
	case errors.Is(err, value.ErrSyntax) && cause != "":
		err = &reason{cause, errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrSyntax) && !utf8.Valid(text):
		err = &reason{err.Error(), errors.Join(ErrEncoding, err)}
	case errors.Is(err, value.ErrSyntax):
		err = &reason{err.Error(), errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrRange):
		err = because(err, "a number has 77 digits at most, %d of them behind the point; in quotes it is a text", value.MaxScale)
	case errors.Is(err, value.ErrLimit):
		err = &reason{err.Error(), errors.Join(ErrLimit, err)}
	}
	return p.At(text, fault.Offset).Fault("", err)
}

// fence is what Markdown has around a text, which is copied with it.
const (
	fence      = "```"
	fenceCause = fence + " is a fence of Markdown, and no part of a table"
)

// notJSON says what a text begins with that people and programs take for JSON; empty if it is nothing of the kind.
func notJSON(text []byte) string {
	for _, word := range []string{"NaN", "Infinity", "-Infinity"} {
		if bytes.HasPrefix(text, []byte(word)) {
			return word + " is no number of JSON: write null"
		}
	}
	switch {
	case bytes.HasPrefix(text, []byte("//")), bytes.HasPrefix(text, []byte("/*")):
		return "JSON has no comments"
	case bytes.HasPrefix(text, []byte(fence)):
		return fenceCause
	}
	return ""
}

// locate returns the offset of the value that a path of members leads to in an object, or of the
// innermost object on the way to it that is found.
func locate(text []byte, path ...string) int {
	var r value.JSONReader
	r.Begin(text)
	offset := 0
	var step func(name []byte, _ int) error
	step = func(name []byte, _ int) error {
		if string(name) != path[0] {
			return r.Skip()
		}
		offset, path = r.At(), path[1:]
		if len(path) > 0 && r.Kind() == '{' {
			_ = r.Members(step)
		}
		return io.EOF // there is no other way
	}
	_ = r.Members(step) // which has been read before
	return offset
}
