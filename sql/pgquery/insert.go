package pgquery

import (
	"context"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

func (ch *change) insert(st *pgparse.Change, outer *scope) (loop, *scope) {
	c := ch.compiler
	ch.frame = newFrame(2*len(ch.target.Columns) + 1)
	sc := &scope{parent: outer, names: c.rangeOver(ch.alias, ch.frame, ch.target.Columns).of(&ch.target.Relation)}

	columns := ch.insertedColumns(st.Columns)
	source := ch.insertedRows(st, columns, outer)
	complete := ch.rowCompleter(columns[:len(source.columns)])
	write := func(row []value) bool {
		check(ch.target.Writer.Insert(row))
		ch.exposeReturning(row)
		return true
	}
	if st.Conflict != nil {
		write = ch.upsert(st, sc)
	}
	if st.OnKey != "" {
		write = ch.onExistingKey(st.OnKey == "replace", write)
	}

	return func(yield func() bool) bool {
		return source.run(func(values []value) bool { return !write(complete(nil, values)) || yield() })
	}, sc
}

// insertedColumns returns the indexes of the named columns, or of all visible ones if there are no names.
func (ch *change) insertedColumns(names []string) (columns []int) {
	for _, name := range names {
		at := ch.findColumn(name)
		if slices.Contains(columns, at) {
			panic(errorf(pgparse.CodeDuplicateColumn, "column %q specified more than once", name))
		}
		columns = append(columns, at)
	}
	for i, col := range ch.target.Columns {
		if names == nil && !col.IsHidden {
			columns = append(columns, i)
		}
	}
	return columns
}

// insertedRows returns the rows of an INSERT, with the ith value converted for columns[i].
func (ch *change) insertedRows(st *pgparse.Change, columns []int, outer *scope) *relation {
	c, q := ch.compiler, st.Query
	checkWidth := func(n int) {
		if n > len(columns) {
			panic(errorf(pgparse.CodeSyntax, "INSERT has more expressions than target columns"))
		}
		if n < len(columns) && st.Columns != nil {
			panic(errorf(pgparse.CodeSyntax, "INSERT has more target columns than expressions"))
		}
	}
	defaults := make([]*expr, len(columns))
	convert := func(i int, x *expr) *expr {
		if x != nil && (st.Overriding != "user" || !ch.target.Rules[columns[i]].IsIdentity) {
			ch.checkWritable(columns[i], st.Overriding == "system")
			return ch.assign(x, columns[i])
		}
		if defaults[i] == nil {
			defaults[i] = ch.defaultOf(columns[i])
		}
		return defaults[i]
	}

	if q == nil { // DEFAULT VALUES
		return c.computedRows([][]*expr{nil})
	}
	if q.Values == nil || q.With != nil || q.Order != nil || q.Limit != nil || q.Offset != nil {
		r := c.query(q, outer)
		checkWidth(len(r.columns))
		return c.convertColumns(r, convert)
	}

	checkWidth(len(q.Values[0]))
	sc := &scope{parent: outer, clause: "VALUES"}
	rows := make([][]*expr, len(q.Values))
	for n, row := range q.Values {
		if len(row) != len(q.Values[0]) {
			panic(errorf(pgparse.CodeSyntax, "VALUES lists must all be the same length"))
		}
		rows[n] = make([]*expr, len(row))
		for i, e := range row {
			var x *expr
			if e.Op != pgparse.Default {
				x = c.expr(e, sc)
			}
			rows[n][i] = convert(i, x)
		}
	}
	r := c.computedRows(rows)
	r.columns = make([]Column, len(rows[0]))
	return r
}

// rowCompleter returns a function that builds a full row from values for the given columns, filling in
// defaults and generated columns. It reuses the memory of row.
func (ch *change) rowCompleter(columns []int) func(row, values []value) []value {
	var defaults []assignment
	for i, rule := range ch.target.Rules {
		if rule.Default != "" && !slices.Contains(columns, i) {
			defaults = append(defaults, assignment{Assigned{Column: i}, ch.defaultOf(i)})
		}
	}
	return func(row, values []value) []value {
		row = append(row[:0], make([]value, 2*len(ch.target.Columns)+1)...)
		for i, at := range columns {
			row[at] = values[i]
		}
		for _, a := range defaults {
			row[a.Column] = a.value.eval()
		}
		ch.generate(row)
		return row
	}
}

// upsert compiles ON CONFLICT. It returns a function that inserts a row or updates the conflicting row, and
// reports whether it did either.
func (ch *change) upsert(st *pgparse.Change, sc *scope) func(row []value) bool {
	c, on := ch.compiler, st.Conflict
	var columns []int
	for _, e := range on.Elements {
		if e.Op != pgparse.Column {
			columns = nil
			break
		}
		columns = append(columns, ch.findColumn(e.Names[len(e.Names)-1]))
	}
	find := must(ch.target.Writer.Conflicts(columns, on, st.Set != nil))

	excluded := newFrame(ch.frame.width)
	var update func() []value
	var conditions []*expr
	if st.Set != nil {
		sc = sc.with(c.rangeOver("excluded", excluded, ch.target.Columns)).in("ON CONFLICT")
		update = ch.assignments(st.Set, sc)
		if st.Where != nil {
			conditions = append(conditions, c.boolean(c.expr(st.Where, sc), "WHERE"))
		}
	}

	return func(row []value) bool {
		existing := must(find(row))
		switch {
		case existing == nil:
			check(ch.target.Writer.Insert(row))
		case update == nil:
			return false
		default:
			id, _ := existing[len(existing)-1].(string)
			if c.written[rowID{ch.target.Name, id}] {
				panic(errorf(pgparse.CodeCardinality, "ON CONFLICT DO UPDATE command cannot affect row a second time"))
			}
			ch.frame.row, excluded.row = existing, row
			if !passes(conditions) {
				check(ch.target.Table.Lock(id))
				return false
			}
			row = update()
		}
		if update != nil {
			ch.markWritten(row)
		}
		ch.exposeReturning(row)
		return true
	}
}

// Insert adds rows to a table, as COPY does. Each row has a value for each named column, in that column's
// type.
func Insert(ctx context.Context, table *pgparse.Source, names []string, rows [][]pgtype.Value, opts Options) (err error) {
	defer pgparse.Catch(&err)

	c := newCompiler(ctx, opts)
	defer c.memory.close()
	ch := &change{compiler: c, target: c.findTarget(table, names)}
	ch.compileGenerated()
	columns := ch.insertedColumns(names)
	f := newFrame(len(columns))
	converted := make([]*expr, len(columns))
	for i, at := range columns {
		ch.checkWritable(at, true)
		col := ch.target.Columns[at]
		converted[i] = c.assign(slot(f, i, Column{Type: col.Type, Mod: pgtype.NoMod}), col)
	}

	complete := ch.rowCompleter(columns)
	var values, row []value
	for _, f.row = range rows {
		c.tick()
		values = evalAll(values, converted)
		row = complete(row, values)
		check(ch.target.Writer.Insert(row))
	}
	return nil
}
