package aergosql

import "aergo/contract/aergosql/syntax"

// compileSubquery emits an instruction that runs a query. It is followed by the code of the expressions that
// the query evaluates on demand ([routine]), such as its condition.
func (c *compiler) compileSubquery(in instruction, q *syntax.Query) {
	at := c.emit(in)
	index := add(&c.queries, c.compileQuery(q))
	c.instructions[at].c = index
	c.patch(at)
}

func (c *compiler) compileQuery(tree *syntax.Query) *query {
	if tree == nil {
		return nil
	}

	q := &query{
		Query: tree, items: make([]routine, len(tree.Items)), order: make([]routine, len(tree.Order)),
		arguments: make([]routine, len(tree.Aggregates)),
	}
	for i := range tree.From {
		q.from = append(q.from, source{&tree.From[i], c.compileConditions(tree.From[i].On)})
	}
	q.where = c.compileConditions(tree.Where)
	for _, by := range tree.Group {
		q.group = append(q.group, c.compileRoutine(by.X))
	}
	for i, a := range tree.Aggregates {
		if a.Arg != nil {
			q.arguments[i] = c.compileRoutine(a.Arg)
		}
	}
	q.having = c.compileOptional(tree.Having)
	for i, item := range tree.Items {
		if item.X != nil {
			q.items[i] = c.compileRoutine(item.X)
		}
	}
	for i, o := range tree.Order {
		if o.Item < 0 {
			q.order[i] = c.compileRoutine(o.X)
		}
	}
	q.limit, q.offset = c.compileOptional(tree.Limit), c.compileOptional(tree.Offset)
	q.union = c.compileQuery(tree.Union)
	return q
}

func (c *compiler) compileConditions(terms []syntax.Expr) []*condition {
	conditions := make([]*condition, len(terms))
	for i, x := range terms {
		var sides []syntax.Expr
		switch x := x.(type) {
		case *syntax.Binary:
			if _, _, ok := relationOf(x.Op); ok {
				sides = []syntax.Expr{x.X, x.Y}
			}
		case *syntax.Between:
			sides = []syntax.Expr{x.Low, x.High}
		}

		free := c.free
		conditions[i] = &condition{tree: x}
		for j, side := range sides {
			conditions[i].sides[j] = c.compileShared(side)
		}
		conditions[i].test = c.compileRoutine(x)
		c.free = free
	}
	return conditions
}

// compileShared compiles the expression x to a [routine], which an instruction evaluates on demand. A later
// expression that contains x can reuse that code.
func (c *compiler) compileShared(x syntax.Expr) routine {
	c.share(x)
	if at, ok := c.shared[x]; ok {
		return c.routines[at]
	}
	return c.compileRoutine(x)
}

func (c *compiler) compileWrite(
	op opcode, table *syntax.Source, columns []string, rows [][]syntax.Expr, q *syntax.Query, where []syntax.Expr,
) {
	w := &write{from: []source{{Source: table}}, columns: columns}
	at := c.emit(instruction{op: op, c: add(&c.writes, w)})
	w.query, w.where = c.compileQuery(q), c.compileConditions(where)
	for _, row := range rows {
		values := make([]routine, len(row))
		for i, x := range row {
			values[i] = c.compileRoutine(x)
		}
		w.rows = append(w.rows, values)
	}
	c.patch(at)
}
