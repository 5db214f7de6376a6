package inspect

import (
	"cmp"
	"slices"
	"strings"

	"aergo/contract/aergosql/include"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Warnings returns what compiles and is probably wrong, in the order of the source. keyOf returns the key of
// a table that the program does not make, or nil if it is unknown. It may be nil itself.
func Warnings(p *syntax.Program, keyOf func(table string) []string) []lang.Warning {
	w := &warner{Program: p, keyOf: keyOf}
	w.checkUnusedFunctions()
	for _, f := range p.Functions {
		w.checkFlow(f)
		w.checkUnusedVariables(f)
		w.checkComparisons(f)
		w.checkRecursion(f)
		w.checkLoops(f)
		w.checkQuotedSearches(f)
	}
	for _, f := range w.reachableFrom(w.filterFunctions(func(f *syntax.Function) bool { return f.Head.Reentrant })...) {
		w.checkWritesAfterCalls(f.Body, false)
	}

	slices.SortStableFunc(w.found, func(a, b lang.Warning) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) })
	return slices.Compact(w.found)
}

// warner collects warnings.
type warner struct {
	*syntax.Program
	keyOf func(table string) []string
	found []lang.Warning
}

func (w *warner) warn(kind string, at int, help, format string, args ...any) {
	e := lang.ErrorAt(w.Source, at, help, format, args...)
	w.found = append(w.found, lang.Warning{Kind: kind, Line: e.Line, Column: e.Column, Message: e.Message, Help: e.Help})
}

// filterFunctions returns the functions of a sort.
func (w *warner) filterFunctions(is func(*syntax.Function) bool) []*syntax.Function {
	return slices.DeleteFunc(slices.Clone(w.Functions), func(f *syntax.Function) bool { return !is(f) })
}

// reachableFrom returns some functions and all that they run, also when a message of theirs ends.
func (w *warner) reachableFrom(from ...*syntax.Function) []*syntax.Function {
	all := slices.Clone(from)
	for i := 0; i < len(all); i++ {
		syntax.EachStatement(all[i].Body, func(s syntax.Statement) {
			call := syntax.CallOf(s)
			if call == nil {
				return
			}
			for _, c := range append([]*syntax.Call{call}, call.Handlers...) {
				if c.IsOwn() && !slices.Contains(all, w.Function(c.Name)) {
					all = append(all, w.Function(c.Name))
				}
			}
		})
	}
	return all
}

func (w *warner) checkUnusedFunctions() {
	isHub := strings.Contains(w.Source, `"`+syntax.Links+`".forward`) // whose functions that contract calls
	used := w.reachableFrom(w.filterFunctions(func(f *syntax.Function) bool {
		return !f.Head.Private || isHub && (f.Head.Name == "arrived" || f.Head.Name == "ended")
	})...)
	for _, f := range w.Functions {
		// A file that is included has functions for many contracts.
		if file, _ := include.Locate(w.Source, f.Line); file == "" && !slices.Contains(used, f) {
			w.warn("unused", f.Offset, "call it, or remove it", "private function %s is never called", f.Head.Name)
		}
	}
}

func (w *warner) checkUnusedVariables(f *syntax.Function) {
	isUsed := make([]bool, len(f.Variables))
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if loop, ok := s.(*syntax.ForValues); ok && loop.Last != nil { // it may only count the rounds
			isUsed[loop.Slot] = true
		}
		eachExpression(s, func(x syntax.Expr, _ []syntax.Source) {
			if v, ok := x.(*syntax.Variable); ok {
				isUsed[v.Slot] = true
			}
		})
	})

	for _, v := range f.Variables {
		what := "variable"
		if v.Slot < len(f.Head.Parameters) {
			what = "parameter"
		}
		if !isUsed[v.Slot] && !strings.HasPrefix(v.Name, "_") {
			w.warn("unused", v.At, "remove it, or rename it to _"+v.Name+" if this is intended", "%s %s is never used", what, v.Name)
		}
	}
}

// checkWritesAfterCalls warns of changes that follow a call of a contract which the caller has chosen: that
// one may call the function again, and finds the rows as they were. It says whether there may have been such
// a call behind the statements.
func (w *warner) checkWritesAfterCalls(body []syntax.Statement, hasCalled bool) bool {
	for _, s := range body {
		if hasCalled && w.mayExecute(s, isWrite) {
			w.warn("reentrancy", s.Begins().Offset, "change the rows first, and call last",
				"a REENTRANT function changes rows after it has called a contract that may call it again")
		}

		before := hasCalled
		for _, inner := range syntax.Bodies(s) {
			calls := w.checkWritesAfterCalls(inner, before)
			if calls && !before && isLoop(s) { // the next round comes after the call
				w.checkWritesAfterCalls(inner, true)
			}
			hasCalled = hasCalled || calls && !alwaysReturns(inner)
		}
		hasCalled = hasCalled || w.mayExecute(s, isCallOfAny)
	}
	return hasCalled
}

// mayExecute reports whether a statement is of a sort, or calls a function of the program that runs such a
// one.
func (w *warner) mayExecute(s syntax.Statement, is func(syntax.Statement) bool) bool {
	found := is(s)
	if c := syntax.CallOf(s); c != nil && c.IsOwn() {
		for _, f := range w.reachableFrom(w.Function(c.Name)) {
			syntax.EachStatement(f.Body, func(s syntax.Statement) { found = found || is(s) })
		}
	}
	return found
}

func isWrite(s syntax.Statement) bool { return writtenTable(s) != "" }

func isLoop(s syntax.Statement) bool {
	switch s.(type) {
	case *syntax.ForRows, *syntax.ForValues:
		return true
	}
	return false
}

func isCallOfAny(s syntax.Statement) bool {
	c := syntax.CallOf(s)
	return c != nil && c.Through != nil
}
