package contracts

import (
	"errors"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/contract/resolver"
)

// checkNames returns an error if a program uses undefined names, provided that its language can detect them.
func checkNames(p lang.Program, columnsOf func(table string) ([]string, error)) error {
	if checker, ok := p.(*aergosql.Program); ok {
		return programError(checker.CheckNames(columnsOf))
	}
	return nil
}

// ProgramError describes a mistake in the source of a program, and suggests a correction.
type ProgramError struct{ At *lang.Error }

func (e *ProgramError) Error() string { return "contract: " + e.At.Error() }

// Unwrap returns the underlying error, which has the position in the source.
func (e *ProgramError) Unwrap() error { return e.At }

// Is makes errors.Is(err, resolver.ErrProgram) true.
func (e *ProgramError) Is(target error) bool { return target == resolver.ErrProgram }

func programError(err error) error {
	if at, ok := errors.AsType[*lang.Error](err); ok {
		return &ProgramError{at}
	}
	return err
}
