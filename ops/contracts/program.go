package contracts

import (
	"errors"

	"aergo/contract/lang"
	"aergo/contract/resolver"
)

// nameChecker is a program that can check whether its names are defined.
type nameChecker interface {
	CheckNames(source string, columnsOf func(table string) ([]string, error)) error
}

// checkNames refuses undefined names in a program, if its language can tell.
func checkNames(p lang.Program, source string, columnsOf func(table string) ([]string, error)) error {
	if checker, ok := p.(nameChecker); ok {
		return programError(checker.CheckNames(source, columnsOf))
	}
	return nil
}

// ProgramError says what is wrong with the source of a program, and what to write instead.
type ProgramError struct{ At *lang.Error }

func (e *ProgramError) Error() string { return "contract: " + e.At.Error() }

// Unwrap returns where it is wrong.
func (e *ProgramError) Unwrap() error { return e.At }

// Is makes errors.Is(err, resolver.ErrProgram) true.
func (e *ProgramError) Is(target error) bool { return target == resolver.ErrProgram }

func programError(err error) error {
	var at *lang.Error
	if errors.As(err, &at) {
		return &ProgramError{at}
	}
	return err
}
