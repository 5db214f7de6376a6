package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
)

// flow warns of statements that never run, and of ways on which a function gives no answer though it declares
// one.
func (w *warner) flow(f *syntax.Function) {
	w.unreachable(f.Body)
	if f.Head.Returns == "" {
		return
	}

	const help = "write RETURN with an answer, which may be NULL"
	if !ends(f.Body) {
		w.warn("no-answer", f.Offset, help, "%s may end without the answer that it declares", f.Head.Name)
	}
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if r, ok := s.(*syntax.Return); ok && r.X == nil {
			w.warn("no-answer", r.Offset, help, "%s ends here without the answer that it declares", f.Head.Name)
		}
	})
}

func (w *warner) unreachable(body []syntax.Statement) {
	for i, s := range body {
		for j, inner := range syntax.Bodies(s) {
			if len(inner) > 0 && isNeverChosen(s, j) {
				w.warn("unreachable", inner[0].Begins().Offset, "mend the condition, or take it out", "this statement never runs: its condition is never true")
				continue
			}
			w.unreachable(inner)
		}

		if i+1 < len(body) && ends(body[i:i+1]) {
			w.warn("unreachable", body[i+1].Begins().Offset, "move it up, or take it out", "this statement never runs: the one before it always ends the function")
			return
		}
	}
}

// isNeverChosen says whether literals keep IF from a body, by its place.
func isNeverChosen(s syntax.Statement, body int) bool {
	choice, ok := s.(*syntax.If)
	if !ok {
		return false
	}
	return body < len(choice.Conditions) && isAlways(choice.Conditions[body], false) ||
		slices.ContainsFunc(choice.Conditions[:body], func(x syntax.Expr) bool { return isAlways(x, true) })
}

// isAlways says whether a condition is a literal that holds, or one that does not.
func isAlways(condition syntax.Expr, holds bool) bool {
	l, ok := condition.(*syntax.Literal)
	return ok && l.Value.IsTrue() == holds
}

// ends says whether statements return or refuse on every way through them.
func ends(body []syntax.Statement) bool {
	return slices.ContainsFunc(body, func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.Return:
			return true
		case *syntax.Require:
			return isAlways(s.Condition, false)
		case *syntax.If, *syntax.Try:
			for i, inner := range syntax.Bodies(s) {
				if !isNeverChosen(s, i) && !ends(inner) {
					return false
				}
			}
			return true
		}
		return false
	})
}
