package resolver

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"aergo/internal/problem"
	"aergo/table/execution"
)

// The kinds of failure of a resolver. An Error wraps one of them.
var (
	ErrProgram = problem.New("sql.program", "invalid resolver") // found by Compile
	ErrFailed  = execution.ErrResolverStops                     // the rule called fail
	ErrSteps   = errors.New("too many steps")                   // the rule loops, or does too much work
	ErrSize    = errors.New("too large")                        // a value, a reason or memory
	ErrAnswer  = errors.New("invalid result")                   // the result's kind does not fit the field
	ErrRun     = errors.New("the rule cannot be evaluated")     // any other error at run time
)

// ErrNoRule is returned by Session.Resolve if no rule applies to the cell.
var ErrNoRule = errors.New("no rule for this cell")

// Error is a failure of a resolver, with its position in the source. Every clone that verifies a merge gets
// the same Error for the same source code and the same conflict.
type Error struct {
	Line, Column int    // 1-based; Column counts characters
	Rule         string // the rule's target; empty if the error precedes any rule
	Steps        int    // steps taken before the error
	Err          error  // one of this package's Err variables
	Detail       string
	Help         string // a suggested fix; may be empty
}

func (e *Error) Error() string {
	rule := ""
	if e.Rule != "" {
		rule = "on " + e.Rule + ": "
	}
	return fmt.Sprintf("line %d, column %d: %s%v: %s", e.Line, e.Column, rule, e.Err, e.Detail)
}

// Hint returns the suggested fix, or "".
func (e *Error) Hint() string { return e.Help }

func (e *Error) Unwrap() error { return e.Err }

// offsetError is an error at a byte offset in a source.
type offsetError struct {
	offset int
	detail string
}

func (p *offsetError) Error() string { return p.detail }

func errorAtOffset(offset int, format string, args ...any) error {
	return &offsetError{offset: offset, detail: fmt.Sprintf(format, args...)}
}

// position converts a byte offset in source to a line and a column.
func position(source []byte, offset int) (line, column int) {
	before := source[:min(offset, len(source))]
	return 1 + bytes.Count(before, []byte("\n")), 1 + utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
}

// programError converts an error found during compilation to an *Error that wraps ErrProgram.
func programError(source []byte, target string, err error) *Error {
	p := &offsetError{detail: err.Error()}
	errors.As(err, &p)
	e := &Error{Rule: target, Err: ErrProgram, Detail: p.detail}
	e.Line, e.Column = position(source, p.offset)
	return e
}
