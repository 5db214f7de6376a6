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

// Source is a contract with functions.
type Source struct {
	Name     string
	Text     string
	Language uint64 // its number in package languages
	Closed   bool   // though it may close no table
}

// Environment is what cases may reach beside their own contract. The zero value has nothing.
type Environment struct {
	Contracts []Source
	// Schema returns the columns and rules of a table that no contract makes, nil if there is none. It may be
	// nil itself.
	Schema func(table string) (*table.Schema, error)
}

// LineResult is a line of a case, and what came of it.
type LineResult struct {
	Line      int    // in the source, from 1
	Case      string // the call, with who makes it and when; of other lines "emits", "has" or "lacks"
	Want, Got string // of a call they begin with "answers" or "refuses"
	IsCall    bool
	Steps     int
	Holds     bool
}

// Result is what the cases of a contract come to.
type Result struct {
	Tried []LineResult
	// Lines is how many lines of its functions begin a statement, and Missed are those that no call has
	// reached, ascending.
	Lines  int
	Missed []int
}

// Run runs the cases of a contract. The error is an *lang.Error if the contract does not compile, if a
// comment looks like a line of a case but is malformed, or if the given state is invalid.
func Run(c Source, around Environment) (Result, error) {
	start, err := newWorld(c, around)
	if err != nil {
		return Result{}, lineError(0, err)
	}

	var result Result
	var running *testLedger // of the case that the line before belongs to
	for i, text := range strings.Split(c.Text, "\n") {
		mark, text := cutDirective(text)
		switch mark {
		case "given":
			running, err = nil, start.applyGiven(text)
		case "case":
			running = start.clone()
			fallthrough
		case "then", "emits", "has", "lacks":
			if running == nil { // then it is somebody's prose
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

// cutDirective cuts a line of the form "-- mark: text". The mark is empty for other lines.
func cutDirective(line string) (mark, text string) {
	comment, isComment := strings.CutPrefix(strings.TrimSpace(line), "-- ")
	mark, text, isMarked := strings.Cut(strings.TrimSpace(comment), ":")
	if !isComment || !isMarked {
		return "", ""
	}
	return mark, strings.TrimSpace(text)
}

// lineError says what is wrong with a line of a source; 0 is none.
func lineError(line int, err error) error {
	var inner *lang.Error
	if errors.As(err, &inner) && line == 0 {
		return inner
	}

	at := &lang.Error{Line: line, Column: min(line, 1), Message: err.Error()}
	if inner != nil {
		at.Help = inner.Help
	}
	return at
}
