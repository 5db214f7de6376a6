package chain

import (
	"errors"

	"aergo/internal/problem"
)

// ErrInvalid is wrapped by every refusal of a block or batch: its bytes are sound but it
// breaks a rule.
var ErrInvalid = problem.New("branch.invalid", "invalid block")

// Fault is a word for the rule that a block, or something that came with one, breaks. It is an
// error that wraps ErrInvalid. Words are part of what programs rely on: they go over the wire
// and stand in what is printed as JSON. docs/faults.md lists them.
type Fault string

// Faults that reading finds. Package branch has the others.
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

// Faults of protected branches, which package approval finds.
const (
	FaultProtected  Fault = "protected"
	FaultUnapproved Fault = "unapproved"
)

// Error returns the text that all faults share; callers add the details.
func (f Fault) Error() string { return ErrInvalid.Error() }

// Unwrap makes errors.Is find ErrInvalid.
func (f Fault) Unwrap() error { return ErrInvalid }

// Of gives an error of another kind, such as object.ErrMalformed, the fault as its word, and
// changes nothing else of it; nil stays nil, and an error that has a fault keeps it.
func (f Fault) Of(err error) error {
	if err == nil || FaultOf(err) != "" {
		return err
	}
	return &faultyError{f, err}
}

// faultyError is an error of another kind that has a fault.
type faultyError struct {
	fault Fault
	err   error
}

func (e *faultyError) Error() string { return e.err.Error() }
func (e *faultyError) Unwrap() error { return e.err }

// As gives away the fault.
func (e *faultyError) As(target any) bool {
	f, ok := target.(*Fault)
	if ok {
		*f = e.fault
	}
	return ok
}

// FaultOf returns the fault of an error, the outermost if it has several, or none.
func FaultOf(err error) Fault {
	var f Fault
	_ = errors.As(err, &f) // otherwise it stays empty
	return f
}
