package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// checkRecursion warns of a function that recurses until it exceeds the limit on call depth.
func (w *warner) checkRecursion(f *syntax.Function) {
	if w.alwaysCalls(f.Body, f, map[*syntax.Function]bool{}) {
		w.warn("recursion", f.Offset, "add a case in which it returns without that call", "%s always calls itself again", f.Head.Name)
		return
	}

	// With equal arguments and unchanged rows, the recursive call takes the same path.
	hasProgress := false
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		let, isLet := s.(*syntax.Let)
		hasProgress = hasProgress || isLet && let.Slot < len(f.Head.Parameters) ||
			w.mayExecute(s, isWrite) || w.mayExecute(s, isOutsideCall)
	})
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if c := syntax.CallOf(s); c != nil && c.IsOwn() && c.Name == f.Head.Name && !hasProgress && passesParameters(c) {
			w.warn("recursion", s.Begins().Offset, "pass an argument that brings it closer to its end",
				"%s calls itself with the same arguments, and changes nothing in between", f.Head.Name)
		}
	})
}

// alwaysCalls reports whether every path through body calls target before it can return. known caches the
// result for each visited function; the entry is false while that function is being analyzed.
func (w *warner) alwaysCalls(body []syntax.Statement, target *syntax.Function, known map[*syntax.Function]bool) bool {
	for _, s := range body {
		if c := syntax.CallOf(s); c != nil && c.IsOwn() {
			called := w.Function(c.Name)
			if _, ok := known[called]; !ok && called != target {
				known[called] = false
				known[called] = w.alwaysCalls(called.Body, target, known)
			}
			if called == target || known[called] {
				return true
			}
		}

		skips := func(inner []syntax.Statement) bool { return !w.alwaysCalls(inner, target, known) }
		if choice, ok := s.(*syntax.If); ok && !slices.ContainsFunc(choice.Bodies, skips) {
			return true
		}
		if mayReturn(s) {
			return false
		}
	}
	return false
}

func mayReturn(s syntax.Statement) (found bool) {
	syntax.EachStatement([]syntax.Statement{s}, func(s syntax.Statement) {
		_, isReturn := s.(*syntax.Return)
		found = found || isReturn
	})
	return found
}

// passesParameters reports whether each argument is the caller's parameter of the same position.
func passesParameters(c *syntax.Call) bool {
	for i, x := range c.Args {
		if v, ok := x.(*syntax.Variable); !ok || v.Slot != i {
			return false
		}
	}
	return true
}

func isOutsideCall(s syntax.Statement) bool {
	c := syntax.CallOf(s)
	return c != nil && !c.IsOwn()
}

// checkLoops warns of loops whose number of iterations users control, so that users can make them exceed the
// step limit.
func (w *warner) checkLoops(f *syntax.Function) {
	if f.Head.Upgrade {
		return
	}

	// A parameter of a public function is free, that is unbounded, until a condition tests it or a LET
	// assigns to it.
	isFree := make([]bool, len(f.Variables))
	for i := range f.Head.Parameters {
		isFree[i] = !f.Head.Private
	}
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		switch s := s.(type) {
		case *syntax.Require, *syntax.If:
			eachExpression(s, func(x syntax.Expr, _ scope) {
				if v, ok := x.(*syntax.Variable); ok {
					isFree[v.Slot] = false
				}
			})
		case *syntax.Let:
			isFree[s.Slot] = freeVariable(s.X, isFree) != nil
		case *syntax.ForValues:
			if v := freeVariable(s.Last, isFree); v != nil {
				w.warn("unbounded", s.Offset, "write REQUIRE "+v.Name+" <= 100 before it, with a limit that suits you",
					"the caller decides how often this loop runs")
			}
		case *syntax.ForRows:
			if table := w.growingTable(s.Query); table != "" {
				w.warn("unbounded", s.Offset, "add a LIMIT, and continue in a later call",
					"anyone can add rows to %s, until this loop always runs out of steps", table)
			}
		}
	})
}

// freeVariable returns an unbounded variable that can make x arbitrarily large, or nil.
func freeVariable(x syntax.Expr, isFree []bool) *syntax.Variable {
	switch x := x.(type) {
	case *syntax.Variable:
		if isFree[x.Slot] {
			return x
		}
	case *syntax.Binary:
		if v := freeVariable(x.X, isFree); v != nil && x.Op != "%" {
			return v
		}
		if x.Op == "+" || x.Op == "*" {
			return freeVariable(x.Y, isFree)
		}
	}
	return nil
}

// growingTable returns the first table of q if any user can make the result longer by adding rows to that
// table, and otherwise "".
func (w *warner) growingTable(q *syntax.Query) string {
	isOneRow := len(q.Aggregates) > 0 && len(q.Group) == 0
	if len(q.From) == 0 || q.Limit != nil || isOneRow || selectsRange(q.Where) {
		return ""
	}

	name := q.From[0].Table
	isClosed := slices.ContainsFunc(w.Tables, func(t *lang.Table) bool { return t.Name == name && t.Closed })
	if !isClosed || slices.ContainsFunc(w.Functions, func(f *syntax.Function) bool { return w.letsAnyoneInsert(f, name) }) {
		return name
	}
	return ""
}

// letsAnyoneInsert reports whether entry is a public function that inserts into table without checking the
// caller or counting rows.
func (w *warner) letsAnyoneInsert(entry *syntax.Function, table string) bool {
	if entry.Head.Private || entry.Head.Upgrade {
		return false
	}

	inserts, isGuarded := false, false
	for _, f := range w.reachableFrom(entry) {
		syntax.EachStatement(f.Body, func(s syntax.Statement) {
			insert, isInsert := s.(*syntax.Insert)
			inserts = inserts || isInsert && insert.Table == table
			_, isRequire := s.(*syntax.Require)
			eachExpression(s, func(x syntax.Expr, _ scope) {
				a, isAggregate := x.(*syntax.Aggregate)
				isGuarded = isGuarded || isAggregate && a.Name == "count" || isRequire && contextOf(x) == "CALLER"
			})
		})
	}
	return inserts && !isGuarded
}

// selectsRange reports whether conditions contain an equality, or both a lower and an upper bound. Such
// conditions are assumed to select few rows.
func selectsRange(conditions []syntax.Expr) bool {
	hasLower, hasUpper := false, false
	for _, x := range conditions {
		switch x := x.(type) {
		case *syntax.Between:
			if !x.Not {
				return true
			}
		case *syntax.Binary:
			hasLower = hasLower || x.Op == "=" || x.Op == ">" || x.Op == ">="
			hasUpper = hasUpper || x.Op == "=" || x.Op == "<" || x.Op == "<="
		}
	}
	return hasLower && hasUpper
}
