package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
)

// ComputedKey is the kind of the warning about a key that depends on the order of calls.
const ComputedKey = "computed-key"

// checkComputedKeys warns of an INSERT whose key comes from max, count or a stored number. Two branches give
// such a key to different rows.
func (w *warner) checkComputedKeys(f *syntax.Function) {
	numbers := storedNumbers{function: f, inVariable: make([]bool, len(f.Variables))}
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		switch s := s.(type) {
		case *syntax.Let:
			numbers.inVariable[s.Slot] = numbers.inVariable[s.Slot] || numbers.areIn(s.X, nil)
		case *syntax.Insert:
			key := w.keyColumns(s.Table)
			if w.isLog(f, s.Table) {
				return
			}
			for i, column := range s.Columns {
				inRow := func(row []syntax.Expr) bool { return i < len(row) && numbers.areIn(row[i], nil) }
				inQuery := s.Query != nil && i < len(s.Query.Items) && numbers.areIn(s.Query.Items[i].X, s.Query.From)
				if slices.Contains(key, column) && (inQuery || slices.ContainsFunc(s.Rows, inRow)) {
					w.warn(ComputedKey, s.Offset, "let the caller choose the key",
						"key %s of %s is computed from stored rows, so a merge may change it, and is refused if a later call uses it", column, s.Table)
				}
			}
		}
	})
}

// isLog reports whether the numbers in a table's key are only positions in a history: no function updates its
// rows, and they belong to something else that the key names, or f deletes the old ones.
func (w *warner) isLog(f *syntax.Function, name string) bool {
	is := len(w.keyColumns(name)) > 1
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		deletion, ok := s.(*syntax.Delete)
		is = is || ok && deletion.Table == name
	})
	return is && !slices.ContainsFunc(w.Functions, func(f *syntax.Function) bool { return len(updatedColumns(f, name)) > 0 })
}

// storedNumbers follows the values of max, of count, and of the columns that a function counts up.
type storedNumbers struct {
	function   *syntax.Function
	inVariable []bool // by slot
}

// areIn reports whether x is computed from such a number. from has the tables of its columns.
func (n storedNumbers) areIn(x syntax.Expr, from []syntax.Source) (found bool) {
	switch x := x.(type) {
	case nil:
		return false
	case *syntax.Variable:
		return n.inVariable[x.Slot]
	case *syntax.Aggregate:
		return x.Name == "max" || x.Name == "count"
	case *syntax.Scalar:
		return n.areIn(x.Query.Items[0].X, x.Query.From)
	case *syntax.Column:
		return slices.ContainsFunc(from, func(s syntax.Source) bool { return slices.Contains(updatedColumns(n.function, s.Table), x.Name) })
	}
	x.Parts(func(part syntax.Expr) { found = found || n.areIn(part, from) })
	return found
}

func updatedColumns(f *syntax.Function, name string) (columns []string) {
	syntax.EachStatement(f.Body, func(s syntax.Statement) {
		if update, ok := s.(*syntax.Update); ok && update.Table == name {
			columns = append(columns, update.Columns...)
		}
	})
	return columns
}

func (w *warner) keyColumns(name string) []string {
	for _, t := range w.Tables {
		if t.Name == name {
			return t.Key
		}
	}
	if w.keyOf == nil {
		return nil
	}
	return w.keyOf(name)
}
