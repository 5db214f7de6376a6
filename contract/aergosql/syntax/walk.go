package syntax

import "slices"

// Each calls fn for each non-nil expression in list.
func Each(fn func(Expr), list ...Expr) {
	for _, x := range list {
		if x != nil {
			fn(x)
		}
	}
}

// Parts implements Expr.
func (*Literal) Parts(func(Expr)) {}

// Parts implements Expr.
func (*Variable) Parts(func(Expr)) {}

// Parts implements Expr.
func (*Column) Parts(func(Expr)) {}

// Parts implements Expr.
func (*Scalar) Parts(func(Expr)) {}

// Parts implements Expr.
func (*Exists) Parts(func(Expr)) {}

// Parts implements Expr.
func (x *Unary) Parts(fn func(Expr)) { Each(fn, x.X) }

// Parts implements Expr.
func (x *Binary) Parts(fn func(Expr)) { Each(fn, x.X, x.Y) }

// Parts implements Expr.
func (x *IsNull) Parts(fn func(Expr)) { Each(fn, x.X) }

// Parts implements Expr.
func (x *Between) Parts(fn func(Expr)) { Each(fn, x.X, x.Low, x.High) }

// Parts implements Expr.
func (x *In) Parts(fn func(Expr)) { Each(fn, slices.Concat([]Expr{x.X, x.Among}, x.List)...) }

// Parts implements Expr.
func (x *Like) Parts(fn func(Expr)) { Each(fn, x.X, x.Pattern) }

// Parts implements Expr.
func (x *Case) Parts(fn func(Expr)) {
	Each(fn, slices.Concat([]Expr{x.Operand}, x.When, x.Then, []Expr{x.Otherwise})...)
}

// Parts implements Expr.
func (x *Cast) Parts(fn func(Expr)) { Each(fn, x.X) }

// Parts implements Expr.
func (x *Builtin) Parts(fn func(Expr)) { Each(fn, x.Args...) }

// Parts implements Expr.
func (x *OwnFunction) Parts(fn func(Expr)) { Each(fn, x.Args...) }

// Parts implements Expr.
func (x *Aggregate) Parts(fn func(Expr)) { Each(fn, x.Arg) }

// Parts implements Expr.
func (x *List) Parts(fn func(Expr)) { Each(fn, x.Elements...) }

// Parts implements Expr.
func (x *Element) Parts(fn func(Expr)) { Each(fn, x.List, x.Index) }

// QueryOf returns the subquery that x directly contains, or nil.
func QueryOf(x Expr) *Query {
	switch x := x.(type) {
	case *Scalar:
		return x.Query
	case *Exists:
		return x.Query
	case *In:
		return x.Query
	case *List:
		return x.Query
	}
	return nil
}

// Parts calls fn for the expressions of one SELECT that can refer to its rows: all but LIMIT and OFFSET.
func (q *Query) Parts(fn func(Expr)) {
	Each(fn, q.Where...)
	Each(fn, q.Having)
	for i := range q.Items {
		Each(fn, q.Items[i].X)
	}
	for i := range q.From {
		Each(fn, q.From[i].On...)
	}
	for i := range q.Group {
		Each(fn, q.Group[i].X)
	}
	for _, o := range q.Order {
		if o.Item < 0 {
			fn(o.X)
		}
	}
}

// Bodies returns the statement lists that are nested directly in s.
func Bodies(s Statement) [][]Statement {
	switch s := s.(type) {
	case *If:
		return s.Bodies
	case *ForRows:
		return [][]Statement{s.Body}
	case *ForValues:
		return [][]Statement{s.Body}
	case *Try:
		return [][]Statement{s.Body, s.Handler}
	}
	return nil
}

// EachStatement calls fn for each statement in body, including nested statements, in source order.
func EachStatement(body []Statement, fn func(Statement)) {
	for _, s := range body {
		fn(s)
		for _, inner := range Bodies(s) {
			EachStatement(inner, fn)
		}
	}
}

// CallOf returns the call if s is a CALL or a LET ... = CALL, and otherwise nil.
func CallOf(s Statement) *Call {
	switch s := s.(type) {
	case *Call:
		return s
	case *Let:
		return s.Call
	}
	return nil
}
