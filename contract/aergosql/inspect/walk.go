package inspect

import (
	"slices"

	"aergo/contract/aergosql/syntax"
)

// QueriedTables returns the tables that the queries and subqueries of s read, not counting its nested
// statements. A table can appear more than once.
func QueriedTables(s syntax.Statement) []string {
	var names []string
	eachQuery(s, func(q *syntax.Query) {
		for _, source := range q.From {
			names = append(names, source.Table)
		}
	})
	return names
}

// CallsBuiltin reports whether the expressions of a statement call the named built-in function.
func CallsBuiltin(s syntax.Statement, name string) (found bool) {
	eachExpression(s, func(x syntax.Expr, _ []syntax.Source) { found = found || isBuiltin(x, name) })
	return found
}

// eachQuery calls fn for each SELECT in s, including subqueries. It does not descend into nested statements.
func eachQuery(s syntax.Statement, fn func(*syntax.Query)) {
	add := func(q *syntax.Query) {
		for ; q != nil; q = q.Union {
			fn(q)
		}
	}

	switch s := s.(type) {
	case *syntax.ForRows:
		add(s.Query)
	case *syntax.Insert:
		add(s.Query)
	}
	eachExpression(s, func(x syntax.Expr, _ []syntax.Source) { add(syntax.QueryOf(x)) })
}

// visitor is called for an expression with the tables in scope, innermost last.
type visitor func(x syntax.Expr, tables []syntax.Source)

// eachExpression calls fn for each expression and subexpression of s. It does not descend into nested
// statements.
func eachExpression(s syntax.Statement, fn visitor) {
	if c := syntax.CallOf(s); c != nil {
		if c.Through != nil {
			fn(c.Through, nil)
		}
		fn.visitAll(nil, c.Args...)
	}

	switch s := s.(type) {
	case *syntax.Require:
		fn.visitAll(nil, s.Condition, s.Words)
	case *syntax.Let:
		fn.visitAll(nil, s.X)
	case *syntax.If:
		fn.visitAll(nil, s.Conditions...)
	case *syntax.ForRows:
		fn.visitQuery(nil, s.Query)
	case *syntax.ForValues:
		fn.visitAll(nil, s.Over, s.Last)
	case *syntax.Insert:
		fn.visitQuery(nil, s.Query)
		fn.visitAll(nil, slices.Concat(s.Rows...)...)
	case *syntax.Update:
		fn.visitAll([]syntax.Source{s.Source}, slices.Concat(s.Values, s.Where)...)
	case *syntax.Delete:
		fn.visitAll([]syntax.Source{s.Source}, s.Where...)
	case *syntax.Emit:
		fn.visitAll(nil, s.Args...)
	case *syntax.Return:
		fn.visitAll(nil, s.X)
	}
}

func (fn visitor) visitAll(tables []syntax.Source, list ...syntax.Expr) {
	syntax.Each(func(x syntax.Expr) {
		fn(x, tables)
		fn.visitQuery(tables, syntax.QueryOf(x))
		x.Parts(func(part syntax.Expr) { fn.visitAll(tables, part) })
	}, list...)
}

func (fn visitor) visitQuery(tables []syntax.Source, q *syntax.Query) {
	for ; q != nil; q = q.Union {
		fn.visitAll(tables, q.Limit, q.Offset)
		inside := slices.Concat(tables, q.From)
		q.Parts(func(x syntax.Expr) { fn.visitAll(inside, x) })
	}
}
