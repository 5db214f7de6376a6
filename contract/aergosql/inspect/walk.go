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
	eachExpression(s, func(x syntax.Expr, _ scope) { found = found || isBuiltin(x, name) })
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
	eachExpression(s, func(x syntax.Expr, _ scope) { add(syntax.QueryOf(x)) })
}

// scope holds the tables that an expression can name.
type scope struct {
	tables []syntax.Source // innermost last
	own    []syntax.Source // those of the query or statement that the expression is directly in
}

// with returns the scope inside a query or statement that has the given tables.
func (s scope) with(own ...syntax.Source) scope { return scope{slices.Concat(s.tables, own), own} }

// visitor is called for an expression with its scope.
type visitor func(x syntax.Expr, in scope)

// eachExpression calls fn for each expression and subexpression of s. It does not descend into nested
// statements.
func eachExpression(s syntax.Statement, fn visitor) {
	var top scope
	if c := syntax.CallOf(s); c != nil {
		if c.Through != nil {
			fn(c.Through, top)
		}
		fn.visitAll(top, c.Args...)
	}

	switch s := s.(type) {
	case *syntax.Require:
		fn.visitAll(top, s.Condition, s.Words)
	case *syntax.Let:
		fn.visitAll(top, s.X)
	case *syntax.If:
		fn.visitAll(top, s.Conditions...)
	case *syntax.ForRows:
		fn.visitQuery(top, s.Query)
	case *syntax.ForValues:
		fn.visitAll(top, s.Over, s.Last)
	case *syntax.Insert:
		fn.visitQuery(top, s.Query)
		fn.visitAll(top, slices.Concat(s.Rows...)...)
	case *syntax.Update:
		fn.visitAll(top.with(s.Source), slices.Concat(s.Values, s.Where)...)
	case *syntax.Delete:
		fn.visitAll(top.with(s.Source), s.Where...)
	case *syntax.Emit:
		fn.visitAll(top, s.Args...)
	case *syntax.Return:
		fn.visitAll(top, s.X)
	}
}

func (fn visitor) visitAll(in scope, list ...syntax.Expr) {
	syntax.Each(func(x syntax.Expr) {
		fn(x, in)
		fn.visitQuery(in, syntax.QueryOf(x))
		x.Parts(func(part syntax.Expr) { fn.visitAll(in, part) })
	}, list...)
}

func (fn visitor) visitQuery(outer scope, q *syntax.Query) {
	for ; q != nil; q = q.Union {
		fn.visitAll(outer.with(), q.Limit, q.Offset)
		inside := outer.with(q.From...)
		q.Parts(func(x syntax.Expr) { fn.visitAll(inside, x) })
	}
}
