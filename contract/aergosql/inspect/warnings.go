package inspect

import (
	"cmp"
	"slices"
	"strings"

	"aergo/contract/aergosql/include"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Warnings returns the likely mistakes in a valid program, in source order. keyOf returns the key columns of
// a table that the program does not define, or nil if they are unknown. keyOf may be nil.
func Warnings(p *syntax.Program, keyOf func(table string) []string) []lang.Warning {
	w := &warner{Program: p, keyOf: keyOf}
	w.checkUnusedFunctions()
	for _, f := range p.Functions {
		w.checkFlow(f)
		w.checkUnusedVariables(f)
		w.checkComparisons(f)
		w.checkRecursion(f)
		w.checkLoops(f)
		w.checkComputedKeys(f)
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

// filterFunctions returns the program's functions that satisfy the predicate is.
func (w *warner) filterFunctions(is func(*syntax.Function) bool) []*syntax.Function {
	return slices.DeleteFunc(slices.Clone(w.Functions), func(f *syntax.Function) bool { return !is(f) })
}

// reachableFrom returns the given functions and all functions that they call directly or indirectly,
// including the handlers of the messages that they send.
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
	isHub := strings.Contains(w.Source, `"`+syntax.Links+`".forward`) // aergo.links calls a hub's private functions
	used := w.reachableFrom(w.filterFunctions(func(f *syntax.Function) bool {
		return !f.Head.Private || isHub && (f.Head.Name == "arrived" || f.Head.Name == "ended")
	})...)
	for _, f := range w.Functions {
		// An included file serves many contracts, so its functions may be unused here.
		if file, _ := include.Locate(w.Source, f.Line); file == "" && !slices.Contains(used, f) {
			w.warn("unused", f.Offset, "call it, or remove it", "private function %s is never called", f.Head.Name)
		}
	}
}

func (w *warner) checkUnusedVariables(f *syntax.Function) {
	isUsed := make([]bool, len(f.Variables))
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if loop, ok := s.(*syntax.ForValues); ok && loop.Last != nil { // the loop may only count iterations
			isUsed[loop.Slot] = true
		}
		eachExpression(s, func(x syntax.Expr, _ scope) {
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

// checkWritesAfterCalls warns of writes that follow a call to a contract named by a variable: the callee
// could reenter the function and see the rows before those writes. hasCalled says whether such a call may
// precede body. The result says whether such a call may have happened by the end of body.
func (w *warner) checkWritesAfterCalls(body []syntax.Statement, hasCalled bool) bool {
	for _, s := range body {
		if hasCalled && w.mayExecute(s, isWrite) {
			w.warn("reentrancy", s.Begins().Offset, "change the rows first, and call last",
				"a REENTRANT function changes rows after it has called a contract that may call it again")
		}

		before := hasCalled
		for _, inner := range syntax.Bodies(s) {
			calls := w.checkWritesAfterCalls(inner, before)
			if calls && !before && isLoop(s) { // the next iteration runs after the call
				w.checkWritesAfterCalls(inner, true)
			}
			hasCalled = hasCalled || calls && !alwaysReturns(inner)
		}
		hasCalled = hasCalled || w.mayExecute(s, isDynamicCall)
	}
	return hasCalled
}

// mayExecute reports whether executing s can run a statement for which the predicate named is returns true.
// That statement may be s itself, or may be in a function of the program that s calls directly or indirectly.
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

func isDynamicCall(s syntax.Statement) bool {
	c := syntax.CallOf(s)
	return c != nil && c.Through != nil
}
