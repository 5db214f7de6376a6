package resolver

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"aergo/internal/problem"
)

// What may be wrong with a resolver. An Error wraps one of them.
var (
	ErrProgram = problem.New("sql.program", "invalid resolver") // found by Compile
	ErrFailed  = errors.New("the rule reported a failure")      // it called fail
	ErrSteps   = errors.New("too many steps")                   // it loops, or does too much
	ErrSize    = errors.New("too large")                        // a value, a reason or memory
	ErrAnswer  = errors.New("invalid result")                   // a value of a kind that the field does not take
	ErrRun     = errors.New("the rule cannot be evaluated")     // any other error while it runs
)

// ErrNoRule is returned by Session.Resolve where no rule is about the cell.
var ErrNoRule = errors.New("no rule for this cell")

// Error is a fault of a resolver, with its position in the source. Every verifier comes to the same one for
// the same source and case.
type Error struct {
	Line, Column int    // from 1, the column in characters
	Rule         string // the rule's target, empty before there is one
	Steps        int    // taken until then
	Err          error  // one of this package's
	Detail       string
	Help         string // what to write instead; may be empty
}

func (e *Error) Error() string {
	rule := ""
	if e.Rule != "" {
		rule = "on " + e.Rule + ": "
	}
	return fmt.Sprintf("line %d, column %d: %s%v: %s", e.Line, e.Column, rule, e.Err, e.Detail)
}

// Hint returns what to write instead.
func (e *Error) Hint() string { return e.Help }

func (e *Error) Unwrap() error { return e.Err }

// offsetError is a fault of a source by the byte where it stands.
type offsetError struct {
	offset int
	detail string
}

func (p *offsetError) Error() string { return p.detail }

func faultAt(offset int, format string, args ...any) error {
	return &offsetError{offset: offset, detail: fmt.Sprintf(format, args...)}
}

// position returns the line and column of a byte of the source.
func position(source []byte, offset int) (line, column int) {
	line, start := 1, 0
	for i, c := range source[:min(offset, len(source))] {
		if c == '\n' {
			line, start = line+1, i+1
		}
	}
	return line, 1 + utf8.RuneCount(source[start:min(offset, len(source))])
}

// programError returns the Error of a fault that Compile finds.
func programError(source []byte, target string, err error) *Error {
	p := &offsetError{detail: err.Error()}
	errors.As(err, &p)
	e := &Error{Rule: target, Err: ErrProgram, Detail: p.detail}
	e.Line, e.Column = position(source, p.offset)
	return e
}
