package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// In the first edition, a search uses only equalities between the leading key columns and values that are
// known in advance. It reads the rows with that key prefix, in key order.

// keyOf returns the values that the conditions require for the leading columns of t's key. matchesNothing is
// true if no row can meet the conditions.
func (m *machine) keyOf(t *lang.Table, name string, conditions []*condition) (key []lang.Value, matchesNothing bool, err error) {
	for _, column := range t.Key {
		var to *routine
		for _, c := range conditions {
			if b, ok := c.tree.(*syntax.Binary); ok && b.Op == "=" {
				switch {
				case isColumn(b.X, name, column) && m.isKnownBeforeScan(b.Y, t, name):
					to = &c.sides[1]
				case isColumn(b.Y, name, column) && m.isKnownBeforeScan(b.X, t, name):
					to = &c.sides[0]
				}
			}
			if to != nil {
				break
			}
		}
		if to == nil {
			return key, false, nil
		}
		v, err := m.eval(to)
		switch {
		case err != nil:
			return nil, false, err
		case v.Kind() == lang.Unknown:
			return key, false, nil
		case v.Kind() == lang.Null:
			return nil, true, nil
		}
		if err := checkComparable(&t.Columns[t.ColumnIndex(column)], v); err != nil {
			return nil, false, err
		}
		key = append(key, v)
	}
	return key, false, nil
}

// isColumn reports whether x refers to the given column, either unqualified or qualified by the table alias
// name.
func isColumn(x syntax.Expr, name, column string) bool {
	c, ok := x.(*syntax.Column)
	return ok && c.Name == column && (c.Table == name || c.Table == "")
}

// isKnownBeforeScan reports whether x can be evaluated before the rows of t are read: x contains no subquery
// or aggregate, and uses no column of t or of a table that is read later.
func (m *machine) isKnownBeforeScan(x syntax.Expr, t *lang.Table, name string) bool {
	known := true
	var walk func(syntax.Expr)
	walk = func(x syntax.Expr) {
		switch x := x.(type) {
		case *syntax.Scalar, *syntax.Exists, *syntax.Aggregate:
			known = false
		case *syntax.In:
			known = known && x.Query == nil
		case *syntax.Column:
			known = known && x.Table != name && (x.Table != "" || t.ColumnIndex(x.Name) < 0) && slices.ContainsFunc(m.scopes, func(s scope) bool {
				return x.Table == s.name || x.Table == "" && !s.qualifiedOnly && s.table.ColumnIndex(x.Name) >= 0
			})
		}
		x.Parts(walk)
	}
	walk(x)
	return known
}
