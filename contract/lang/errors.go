package lang

import (
	"errors"
	"fmt"
	"strings"
)

// ErrProgram is wrapped by every *Error: a source is not a valid program.
var ErrProgram = errors.New("not a program")

// Error is an error in a source, with its position.
type Error struct {
	Line, Column int // 1-based; 0 if the error has no position
	Message      string
	Help         string // a suggested fix; may be empty
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Message)
}

// Hint returns the suggested fix, or "".
func (e *Error) Hint() string { return e.Help }

// Unwrap makes errors.Is(err, ErrProgram) true.
func (e *Error) Unwrap() error { return ErrProgram }

// ErrorAt returns an Error at the byte offset at in source.
func ErrorAt(source string, at int, help, format string, args ...any) *Error {
	before := source[:min(at, len(source))]
	line := strings.Count(before, "\n")
	return &Error{
		Line: line + 1, Column: len([]rune(before[strings.LastIndexByte(before, '\n')+1:])) + 1,
		Message: fmt.Sprintf(format, args...), Help: help,
	}
}

// Refusal is the error of a call that is rejected and has no effect: a requirement has failed, an operator
// has an invalid operand, or a limit is exceeded. A refusal is a deterministic result, the same on every
// node. Any other error of a run is a failure to execute.
type Refusal struct {
	Words string
	// Line is the source line of the statement that has refused, or 0 if there is none. Contract names the
	// contract of that source; if it is empty, the source is that of the running contract. Both fields are
	// only for diagnostics, and are not recorded in blocks.
	Line     int
	Contract string
	// ShownBytes is the size of the values that were formatted into Words, the refusal's message. A caller
	// that catches the refusal is charged for these bytes.
	ShownBytes int
}

func (r *Refusal) Error() string { return r.Words }

// Refuse returns a *Refusal with a formatted message.
func Refuse(format string, args ...any) error {
	r := &Refusal{Words: fmt.Sprintf(format, args...)}
	for _, a := range args {
		if v, ok := a.(Value); ok {
			r.ShownBytes += len(v.text)
		}
	}
	return r
}
