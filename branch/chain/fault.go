package chain

import (
	"errors"

	"aergo/internal/problem"
)

// ErrInvalid is wrapped by the error for any block or batch that is well-formed but breaks a rule.
var ErrInvalid = problem.New("branch.invalid", "invalid block")

// Fault is an error code that names the rule that a block, or an object that came with it, breaks. It is an
// error that wraps ErrInvalid. The codes are stable: they are sent over the wire and printed in JSON.
// docs/spec/invalid-blocks.md lists them.
type Fault string

// Faults that are found while reading objects. Package branch declares the others.
const (
	FaultHeader        Fault = "header-record"
	FaultBody          Fault = "body-record"
	FaultBatch         Fault = "batch-record"
	FaultOrder         Fault = "order-record"
	FaultChunkRecord   Fault = "chunk-record"
	FaultChunkCount    Fault = "chunk-count"
	FaultNoTransaction Fault = "no-transaction"
	FaultSeal          Fault = "seal"
	FaultTreeRecord    Fault = "tree-record"
	FaultAccessRecord  Fault = "access-record"
)

// The error codes for blocks that break the rules of a protected branch. Package approval checks these rules.
const (
	FaultProtected  Fault = "protected"
	FaultUnapproved Fault = "unapproved"
)

// Error returns the text that all faults share; callers add the details.
func (f Fault) Error() string { return ErrInvalid.Error() }

// Unwrap makes errors.Is find ErrInvalid.
func (f Fault) Unwrap() error { return ErrInvalid }

// Of attaches f to err, for FaultOf, without changing its text or the errors that it wraps. It returns err
// itself if that is nil or already has a fault.
func (f Fault) Of(err error) error {
	if err == nil || FaultOf(err) != "" {
		return err
	}
	return &faultyError{f, err}
}

// faultyError is an error with a fault attached.
type faultyError struct {
	fault Fault
	err   error
}

func (e *faultyError) Error() string { return e.err.Error() }
func (e *faultyError) Unwrap() error { return e.err }

// As lets errors.As find the fault.
func (e *faultyError) As(target any) bool {
	f, ok := target.(*Fault)
	if ok {
		*f = e.fault
	}
	return ok
}

// FaultOf returns the outermost fault in err, or "" if there is none.
func FaultOf(err error) Fault {
	f, _ := errors.AsType[Fault](err)
	return f
}
