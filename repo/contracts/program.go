package contracts

import (
	"errors"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/languages"
	"aergo/contract/program"
	"aergo/contract/sql"
)

// nameChecker is a program that can tell whether its names stand for something.
type nameChecker interface {
	CheckNames(source string, columnsOf func(table string) ([]string, error)) error
}

// checkNames refuses names in a program that stand for nothing, if its language can tell.
func checkNames(p engine.Program, source string, columnsOf func(table string) ([]string, error)) error {
	if checker, ok := p.(nameChecker); ok {
		return programError(checker.CheckNames(source, columnsOf))
	}
	return nil
}

// tryProgram compiles a program, and runs the cases in its comments.
func tryProgram(language languages.Language, source string) ([]sql.Tried, error) {
	p, err := language.Compile(source)
	if err != nil {
		return nil, programError(err)
	}
	err = checkNames(p, source, func(name string) (columns []string, _ error) { // of the tables that it makes itself
		for _, t := range p.Describe().Tables {
			for _, c := range t.Columns {
				if t.Name == name {
					columns = append(columns, c.Name)
				}
			}
		}
		return columns, nil
	})
	if err != nil {
		return nil, err
	}
	tried, err := program.Try(source, language.Number, p.Describe())
	if err != nil {
		return nil, programError(err)
	}
	out := make([]sql.Tried, len(tried))
	for i, t := range tried {
		out[i] = sql.Tried{Line: t.Line, Case: t.Case, Want: strings.TrimPrefix(t.Want, "answers "), Got: strings.TrimPrefix(t.Got, "answers "), Steps: t.Steps}
		if t.Holds {
			out[i].Got = out[i].Want
		}
	}
	return out, nil
}

// ProgramError says what is wrong with the source of a program, and what to write instead.
type ProgramError struct{ At *engine.Error }

func (e *ProgramError) Error() string { return "contract: " + e.At.Error() }

// Unwrap returns where it is wrong.
func (e *ProgramError) Unwrap() error { return e.At }

// Is makes errors.Is(err, sql.ErrProgram) true.
func (e *ProgramError) Is(target error) bool { return target == sql.ErrProgram }

func programError(err error) error {
	var at *engine.Error
	if errors.As(err, &at) {
		return &ProgramError{at}
	}
	return err
}
