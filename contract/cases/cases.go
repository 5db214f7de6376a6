// Package cases runs the tests that are written in a contract's comments, against tables in memory:
//
//	-- given: accounts {"id":"a","owner":"ada","balance":100}
//	-- case: lock('a', 50) by ada at 2026-01-01  answers 50
//	-- emits: locked('a', 50)
//	-- then: unlock('a') by ada after 364 days  refuses not yet
//	-- has: accounts {"id":"a","balance":50}
//
// Each case starts from the given lines above it, and is isolated from the other cases.
// docs/guides/contracts.md lists the directives. Package vm runs the calls, as it would in a block.
//
// The package reads no repository and no file. The caller passes in the other contracts that a case may call,
// but never their rows, so that the result of a case does not change with the data.
package cases

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/table"
)

// Source is the source code of a contract with functions.
type Source struct {
	Name     string
	Text     string
	Language uint64 // the language's number in package languages
	Closed   bool   // the contract is closed, even if it has no closed table
}

// Environment holds the contracts and tables that cases may use besides the tested contract. The zero value
// is an empty environment.
type Environment struct {
	Contracts []Source
	// Schema returns the columns and rules of a table that no contract defines, or nil if there is no such
	// table. The field may be nil.
	Schema func(table string) (*table.Schema, error)
}

// LineResult is the result of one line of a test case: a call, or a check that begins with "emits", "has" or
// "lacks".
type LineResult struct {
	Line      int    // 1-based line in the source
	Case      string // the call with its caller and time, or "emits", "has" or "lacks"
	Want, Got string // for a call, both begin with "answers" or "refuses"
	IsCall    bool
	Steps     int
	Holds     bool
}

// Result is the outcome of all cases of a contract.
type Result struct {
	Tried []LineResult
	// Lines is the number of lines in the contract's functions that begin a statement. Missed lists, in
	// ascending order, the lines that no call has reached.
	Lines  int
	Missed []int
}

// Run runs the cases of a contract. The error is a *lang.Error if the contract does not compile, if a comment
// looks like a directive but is malformed, or if the given state is invalid.
func Run(c Source, env Environment) (Result, error) {
	start, err := newTestLedger(c, env)
	if err != nil {
		return Result{}, lineError(0, err)
	}

	var result Result
	var running *testLedger // the ledger of the current case; nil between cases
	for i, text := range strings.Split(c.Text, "\n") {
		mark, text := cutDirective(text)
		switch mark {
		case "given":
			running, err = nil, start.applyGiven(text)
		case "case":
			running = start.clone()
			fallthrough
		case "then", "emits", "has", "lacks":
			if running == nil { // outside a case this is an ordinary comment
				continue
			}
			var t LineResult
			t, err = running.runLine(mark, text)
			t.Line = i + 1
			result.Tried = append(result.Tried, t)
		default:
			running = nil
		}
		if err != nil {
			return Result{}, lineError(i+1, err)
		}
	}

	result.Lines, result.Missed = start.coverage.lines, slices.Sorted(maps.Keys(start.coverage.missed))
	return result, nil
}

// cutDirective splits a line of the form "-- mark: text". The mark is empty for other lines.
func cutDirective(line string) (mark, text string) {
	comment, isComment := strings.CutPrefix(strings.TrimSpace(line), "-- ")
	mark, text, isMarked := strings.Cut(strings.TrimSpace(comment), ":")
	if !isComment || !isMarked {
		return "", ""
	}
	return mark, strings.TrimSpace(text)
}

// lineError returns err as a *lang.Error at the given source line. Line 0 means that err belongs to no line.
func lineError(line int, err error) error {
	inner, ok := errors.AsType[*lang.Error](err)
	if ok && line == 0 {
		return inner
	}

	at := &lang.Error{Line: line, Column: min(line, 1), Message: err.Error()}
	if ok {
		at.Help = inner.Help
	}
	return at
}
