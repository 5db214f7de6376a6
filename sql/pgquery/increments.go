package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// isAddition reports whether an expression is a column of the changed row plus an amount that does not depend
// on that row, as long as the column is not NULL.
func (ch *change) isAddition(e *pgparse.Expr, column int, sc *scope) bool {
	if t := ch.target.Columns[column].Type; e == nil || !isInteger(t) && t != pgtype.Numeric {
		return false
	}
	adds := func(e *pgparse.Expr) bool { return ch.isAddition(e, column, sc) }
	switch e.Op {
	case pgparse.Column:
		return ch.isColumn(e, column, sc)
	case pgparse.Call:
		return e.Text == "coalesce" && len(e.Args) > 0 && adds(e.Args[0])
	case pgparse.Cast:
		to, _, _ := pgtype.Lookup(e.Type.Name, nil, e.Type.IsArray) // the statement has compiled
		return (to == pgtype.Numeric && e.Type.Modifiers == nil || isInteger(to) && isInteger(ch.target.Columns[column].Type)) && adds(e.Args[0])
	case pgparse.Case:
		return ch.isAddingCase(e.Args, column, sc)
	case pgparse.Operator:
		return len(e.Args) == 2 && ((e.Text == "+" || e.Text == "-") && adds(e.Args[0]) && ch.isIndependent(e.Args[1], column, sc) ||
			e.Text == "+" && adds(e.Args[1]) && ch.isIndependent(e.Args[0], column, sc))
	default:
		return false
	}
}

// isAddingCase is isAddition for the arguments of a CASE.
func (ch *change) isAddingCase(args []*pgparse.Expr, column int, sc *scope) bool {
	if ch.readsColumn(args[0], column, sc) {
		return false
	}
	for i := 1; i+1 < len(args); i += 2 {
		when, then := args[i], args[i+1]
		tests := func(what string) bool {
			return args[0] == nil && when.Op == pgparse.Is && when.Text == what && ch.isColumn(when.Args[0], column, sc)
		}
		switch {
		case tests("null"):
		case tests("not null"):
			return ch.isAddition(then, column, sc)
		case ch.readsColumn(when, column, sc) || !ch.isAddition(then, column, sc):
			return false
		}
	}
	return ch.isAddition(args[len(args)-1], column, sc)
}

func (ch *change) isColumn(e *pgparse.Expr, column int, sc *scope) bool {
	if e.Op != pgparse.Column {
		return false
	}
	col := ch.compiler.findColumn(e, sc).column
	return col != nil && col.owner != nil && col.owner.frame == ch.frame && col.value().at == column
}

// readsColumn reports whether an expression may read a column of the changed row.
func (ch *change) readsColumn(e *pgparse.Expr, column int, sc *scope) bool {
	return e != nil && (e.Query != nil || ch.isColumn(e, column, sc) ||
		slices.ContainsFunc(e.Args, func(arg *pgparse.Expr) bool { return ch.readsColumn(arg, column, sc) }))
}

// isIndependent reports whether an expression reads neither the changed row nor a query, which may find that
// row. As in isAddingCase, the tests of a CASE may read the row's other columns.
func (ch *change) isIndependent(e *pgparse.Expr, column int, sc *scope) bool {
	switch {
	case e == nil:
		return true
	case e.Query != nil:
		return false
	case e.Op == pgparse.Column:
		col := ch.compiler.findColumn(e, sc).column
		return col != nil && !slices.Contains(col.value().uses, ch.frame)
	case e.Op == pgparse.Case:
		for i, arg := range e.Args {
			isResult := i > 0 && i%2 == 0 || i == len(e.Args)-1
			if isResult && !ch.isIndependent(arg, column, sc) || ch.readsColumn(arg, column, sc) {
				return false
			}
		}
		return true
	}
	return !slices.ContainsFunc(e.Args, func(arg *pgparse.Expr) bool { return !ch.isIndependent(arg, column, sc) })
}
