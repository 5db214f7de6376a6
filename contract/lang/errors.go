package lang

import (
	"errors"
	"fmt"
	"strings"
)

// ErrProgram is wrapped by every *Error: a source is not a valid program.
var ErrProgram = errors.New("not a program")

// Error says what is wrong with a source, and where.
type Error struct {
	Line, Column int // from 1; 0 if it stands nowhere
	Message      string
	Help         string // what to write instead; may be empty
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Message)
}

// Hint returns what to write instead.
func (e *Error) Hint() string { return e.Help }

// Unwrap makes errors.Is(err, ErrProgram) true.
func (e *Error) Unwrap() error { return ErrProgram }

// ErrorAt returns an error about the offset of a byte in a source.
func ErrorAt(source string, at int, help, format string, args ...any) *Error {
	before := source[:min(at, len(source))]
	line := strings.Count(before, "\n")
	return &Error{
		Line: line + 1, Column: len([]rune(before[strings.LastIndexByte(before, '\n')+1:])) + 1,
		Message: fmt.Sprintf(format, args...), Help: help,
	}
}

// Refusal is why a call does nothing: a requirement that does not hold, a value that an operator cannot take,
// or a limit. It is an answer, and the same for everybody; every other error of a run is a failure to
// execute.
type Refusal struct {
	Words string
	// Line is where the statement begins that has refused, in the source of the contract, or of this one if
	// that is empty; 0 if it stands nowhere. They are for people: nothing records them.
	Line     int
	Contract string
	// ShownBytes is the size of the values that the words were made from. A caller that catches the refusal
	// pays for it.
	ShownBytes int
}

func (r *Refusal) Error() string { return r.Words }

// Refuse returns a *Refusal.
func Refuse(format string, args ...any) error {
	r := &Refusal{Words: fmt.Sprintf(format, args...)}
	for _, a := range args {
		if v, ok := a.(Value); ok {
			r.ShownBytes += len(v.text)
		}
	}
	return r
}
