package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
)

// checkFlow warns of unreachable statements, and of paths on which a function that declares a result returns
// no value.
func (w *warner) checkFlow(f *syntax.Function) {
	w.checkUnreachable(f.Body)
	if f.Head.Returns == "" {
		return
	}

	const help = "add RETURN with a value, which may be NULL"
	if !alwaysReturns(f.Body) {
		w.warn("no-answer", f.Offset, help, "%s may end without returning a value", f.Head.Name)
	}
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if r, ok := s.(*syntax.Return); ok && r.X == nil {
			w.warn("no-answer", r.Offset, help, "%s returns here without a value", f.Head.Name)
		}
	})
}

func (w *warner) checkUnreachable(body []syntax.Statement) {
	for i, s := range body {
		for j, inner := range syntax.Bodies(s) {
			if len(inner) > 0 && isNeverChosen(s, j) {
				w.warn("unreachable", inner[0].Begins().Offset, "fix the condition, or remove the statement",
					"this statement never runs: its condition is never true")
				continue
			}
			w.checkUnreachable(inner)
		}

		if i+1 < len(body) && alwaysReturns(body[i:i+1]) {
			w.warn("unreachable", body[i+1].Begins().Offset, "move it up, or remove it",
				"this statement never runs: the previous statement always ends the function")
			return
		}
	}
}

// isNeverChosen reports whether s is an IF whose literal conditions make the body with the given index
// unreachable.
func isNeverChosen(s syntax.Statement, body int) bool {
	choice, ok := s.(*syntax.If)
	if !ok {
		return false
	}
	return body < len(choice.Conditions) && isAlways(choice.Conditions[body], false) ||
		slices.ContainsFunc(choice.Conditions[:body], func(x syntax.Expr) bool { return isAlways(x, true) })
}

// isAlways reports whether condition is a literal whose truth value is the given bool.
func isAlways(condition syntax.Expr, holds bool) bool {
	l, ok := condition.(*syntax.Literal)
	return ok && l.Value.IsTrue() == holds
}

// alwaysReturns reports whether every path through body returns or refuses the call.
func alwaysReturns(body []syntax.Statement) bool {
	return slices.ContainsFunc(body, func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.Return:
			return true
		case *syntax.Require:
			return isAlways(s.Condition, false)
		case *syntax.If, *syntax.Try:
			for i, inner := range syntax.Bodies(s) {
				if !isNeverChosen(s, i) && !alwaysReturns(inner) {
					return false
				}
			}
			return true
		}
		return false
	})
}
