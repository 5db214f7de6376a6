package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// In the first edition, a statement's equality conditions on known values may determine a prefix of the key.
// The statement scans the rows that have this prefix, in key order.

// keyOf returns the prefix of t's key that the conditions fix by equality. isEmpty is true if no row can
// satisfy the conditions.
func (m *machine) keyOf(t *lang.Table, name string, conditions []syntax.Expr) (key []lang.Value, isEmpty bool, err error) {
	for _, column := range t.Key {
		var to syntax.Expr
		for _, x := range conditions {
			if b, ok := x.(*syntax.Binary); ok && b.Op == "=" {
				switch {
				case isColumn(b.X, name, column) && m.isKnownBeforeScan(b.Y, t, name):
					to = b.Y
				case isColumn(b.Y, name, column) && m.isKnownBeforeScan(b.X, t, name):
					to = b.X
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

// isColumn reports whether x refers to the given column of the table with the given name.
func isColumn(x syntax.Expr, name, column string) bool {
	c, ok := x.(*syntax.Column)
	return ok && c.Name == column && (c.Table == name || c.Table == "")
}

// isKnownBeforeScan reports whether x can be evaluated before the rows of t are read: it contains no query,
// and uses no column of t or of a table that is read later.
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
				return x.Table == s.name || x.Table == "" && !s.needsQualifier && s.table.ColumnIndex(x.Name) >= 0
			})
		}
		x.Parts(walk)
	}
	walk(x)
	return known
}
