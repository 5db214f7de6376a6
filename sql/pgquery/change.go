package pgquery

import (
	"cmp"
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// change is a compiled INSERT, UPDATE or DELETE. It reads the state from before the statement, so it can
// write each row as soon as the row is found.
type change struct {
	*relation // the rows of RETURNING; running the relation executes the change
	compiler  *compiler
	target    *Target
	alias     string
	frame     *frame // the row being changed; holds the new values after the write
	rereads   bool   // a subquery or join reads the table too, and may find that row

	generated []assignment // the generated columns, evaluated over generator
	generator *frame
	returning []*expr
	count     uint64
	hasRun    bool
}

// assignment gives a column a value.
type assignment struct {
	Assigned
	value *expr
}

// rowID identifies a row across all tables.
type rowID struct{ table, id string }

func (c *compiler) change(st *pgparse.Change, outer *scope, isTop bool) *change {
	c.with(st.With, outer, isTop)
	written := slices.Clone(st.Columns)
	for _, set := range st.Set {
		written = append(written, set.Columns...)
	}
	ch := &change{compiler: c, relation: &relation{isVolatile: true}, alias: cmp.Or(st.Table.Alias, st.Table.Name)}
	ch.target = c.findTarget(st.Table, written)
	ch.rereads = slices.ContainsFunc(c.sources, func(s *pgparse.Source) bool { return s != st.Table && s.Name == st.Table.Name })
	ch.compileGenerated()
	var rows loop
	var sc *scope
	if st.Verb == "insert" {
		rows, sc = ch.insert(st, outer)
	} else {
		rows, sc = ch.updateOrDelete(st, outer)
	}

	sc = sc.in("RETURNING")
	for _, item := range c.expandItems(st.Returning, sc) {
		x := c.resolveUnknown(c.expr(item.Value, sc))
		ch.returning, ch.columns = append(ch.returning, x), append(ch.columns, c.resultColumn(item, x, sc))
	}

	// Buffer the rows of RETURNING until the end, so that a statement that fails returns no rows.
	ch.run = func(yield func([]value) bool) bool {
		ch.hasRun = true
		kept := c.newAccount()
		defer kept.release()
		var returned [][]value
		var values []value
		rows(func() bool {
			ch.count++
			if ch.returning != nil {
				values = evalAll(values, ch.returning)
				returned = append(returned, kept.copyRow(values))
			}
			return true
		})
		return c.yieldRows(returned, yield)
	}
	return ch
}

// findTarget returns the table in which a statement writes the named columns.
func (c *compiler) findTarget(s *pgparse.Source, columns []string) *Target {
	if c.Store == nil {
		panic(unsupported("changes here"))
	}
	for _, catalog := range c.Catalogs {
		switch found := must(catalog.Relation(schemaOf(s), s.Name)); {
		case found == nil:
		case found.Target == nil:
			panic(errorf("42501", "permission denied for table %s", s.Name))
		default:
			return must(found.Target())
		}
	}
	return must(c.Store.Target(s.Schema, s.Name, columns))
}

// finish executes a data-modifying WITH query if nothing has read it yet.
func (ch *change) finish() {
	if !ch.hasRun {
		ch.run(func([]value) bool { return true })
	}
}

// findColumn returns the index of the named column in the table that the statement changes.
func (ch *change) findColumn(name string) int {
	all := ch.target.Columns
	at := slices.IndexFunc(all, func(col Column) bool { return col.Name == name })
	if at < 0 {
		at = slices.IndexFunc(all, func(col Column) bool { return col.IgnoresCase && strings.EqualFold(col.Name, name) })
	}
	if at < 0 {
		panic(errorf(pgparse.CodeUndefinedColumn, "column %q of relation %q does not exist", name, ch.target.Name))
	}
	return at
}

// storedExpr compiles the default or generation expression of a column, and converts it to the column's type.
func (ch *change) storedExpr(text string, column int, sc *scope) *expr {
	c := ch.compiler
	var x *expr
	c.guard(func() { x = c.assign(c.expr(must(pgparse.ParseExpr(text)), sc), ch.target.Columns[column]) })
	return x
}

func (ch *change) defaultOf(column int) *expr {
	text := ch.target.Rules[column].Default
	if text == "" {
		return constant(ch.target.Columns[column].Type, nil)
	}
	return ch.storedExpr(text, column, &scope{clause: "DEFAULT expressions"})
}

func (ch *change) compileGenerated() {
	for i, rule := range ch.target.Rules {
		if rule.Generated == "" {
			continue
		}
		if ch.generator == nil {
			ch.generator = newFrame(len(ch.target.Columns))
		}
		sc := &scope{names: ch.compiler.rangeOver(ch.target.Name, ch.generator, ch.target.Columns), clause: "generated columns"}
		ch.generated = append(ch.generated, assignment{Assigned{Column: i}, ch.storedExpr(rule.Generated, i, sc)})
	}
}

// generate computes the generated columns of a row.
func (ch *change) generate(row []value) {
	for _, a := range ch.generated {
		ch.generator.row = row
		row[a.Column] = a.value.eval()
	}
}

// assign converts the expression x to the type of the given column of the table that is being changed.
func (ch *change) assign(x *expr, column int) *expr {
	c, to := ch.compiler, ch.target.Columns[column]
	if !ch.target.Rules[column].NeverRounds || !isInteger(to.Type) || x.typ == pgtype.Unknown || isInteger(x.typ) {
		return c.assign(x, to)
	}
	x, set := shareEvaluation(x)
	rounded := c.assign(x, to)
	differs := c.operator("<>", rounded, x)
	return derive(to.Type, func() value {
		set()
		if isTrue(differs.eval()) {
			shown := pgtype.Show(c.Env, x.typ, x.eval())
			err := pgparse.Errorf(pgparse.CodeInvalidText, "column %q holds integers, and %s is not one", to.Name, shown)
			panic(err.WithHint("use round(), or change the column's type to numeric with ALTER TABLE"))
		}
		return rounded.eval()
	}, x)
}

// checkWritable refuses a value for a column that only the server may set.
func (ch *change) checkWritable(column int, overrides bool) {
	if rule := ch.target.Rules[column]; rule.Generated != "" || rule.IsAlways && !overrides {
		panic(errorf(codeGenerated, "column %q can only be set to DEFAULT", ch.target.Columns[column].Name))
	}
}

// markWritten records that the statement writes row, and reports whether the row was already written.
func (ch *change) markWritten(row []value) (isAgain bool) {
	c := ch.compiler
	id, _ := row[len(row)-1].(string)
	key := rowID{ch.target.Name, id}
	if c.written[key] {
		return true
	}
	if c.written == nil {
		c.written = map[rowID]bool{}
	}
	c.memory.charge(int64(entryBytes + len(id)))
	c.written[key] = true
	return false
}

// exposeReturning reloads a written row from the table, and makes it the current row for the RETURNING
// clause.
func (ch *change) exposeReturning(row []value) {
	if ch.returning != nil {
		check(ch.target.Writer.Reload(row))
		ch.frame.row = row
	}
}

func (ch *change) updateOrDelete(st *pgparse.Change, outer *scope) (loop, *scope) {
	c, j := ch.compiler, ch.compiler.newJoin()
	ch.frame = c.addTable(j, &ch.target.Relation, ch.alias).frame
	own := c.rangeOver(ch.alias, ch.frame, ch.target.Columns).of(&ch.target.Relation)
	sc := &scope{parent: outer, names: own.join(c.from(j, st.From, fromContext{outer: outer}))}
	if st.Where != nil {
		j.where(c.boolean(c.expr(st.Where, sc.in("WHERE")), "WHERE"))
	}
	var update func() []value
	if st.Verb == "update" {
		update = ch.assignments(st.Set, sc.in("UPDATE"))
	}

	return func(yield func() bool) bool {
		ch.readWholeRows()
		mayRepeat := st.From != nil || c.changes != nil
		return j.run(func() bool {
			old := ch.frame.row
			if mayRepeat && ch.markWritten(old) || !must(ch.target.Writer.Claim(old, update == nil)) {
				return true
			}
			if update == nil {
				check(ch.target.Writer.Delete(old))
				return yield()
			}
			ch.exposeReturning(update())
			more := yield()
			ch.frame.row = old
			return more
		})
	}, sc
}

// readWholeRows marks every column and the row ID as read, because the [Writer] needs them. If the table has
// no generated columns, it also requests the exception slot (see [Table]) of each column that the statement
// does not read. A stored value that fits no Postgres type then cannot fail the statement.
func (ch *change) readWholeRows() {
	f, n := ch.frame, len(ch.target.Columns)
	for at := range n {
		if !slices.Contains(f.read, at) && ch.generated == nil {
			f.markRead(n + at)
		}
		f.markRead(at)
	}
	f.markRead(f.width - 1)
}

// assignments compiles a SET clause. It returns a function that applies the assignments to the current row
// (ch.frame.row), and returns the new row.
func (ch *change) assignments(list []pgparse.Assignment, sc *scope) func() []value {
	var all []assignment
	var assigned []Assigned
	for _, set := range list {
		sources, values := ch.assignedValues(set, sc)
		for i, name := range set.Columns {
			a := assignment{Assigned: Assigned{Column: ch.findColumn(name)}}
			if slices.ContainsFunc(all, func(other assignment) bool { return other.Column == a.Column }) {
				panic(errorf(pgparse.CodeSyntax, "multiple assignments to same column %q", name))
			}
			if values[i] == nil {
				a.value = ch.defaultOf(a.Column)
			} else {
				ch.checkWritable(a.Column, false)
				a.value = ch.assign(values[i], a.Column)
				a.ReadsRow = slices.Contains(a.value.uses, ch.frame)
				a.ReadsOwn = (a.ReadsRow || ch.rereads) && (sources == nil || ch.readsColumn(sources[i], a.Column, sc)) ||
					ch.rereads && slices.ContainsFunc(a.value.uses, func(f *frame) bool { return f != ch.frame })
				a.IsAddition = a.ReadsOwn && sources != nil && sources[i].Op != pgparse.Column && ch.isAddition(sources[i], a.Column, sc)
			}
			all, assigned = append(all, a), append(assigned, a.Assigned)
		}
	}
	for _, a := range ch.generated {
		assigned = append(slices.DeleteFunc(assigned, func(other Assigned) bool { return other.Column == a.Column }), a.Assigned)
	}

	return func() []value {
		old := ch.frame.row
		next := slices.Clone(old)
		for _, a := range all {
			next[a.Column] = a.value.eval()
		}
		ch.generate(next)
		check(ch.target.Writer.Update(old, next, assigned))
		return next
	}
}

// assignedValues returns the compiled value for each column of an assignment, with nil for DEFAULT. It also
// returns the parsed expressions, or nil if the values come from a subquery.
func (ch *change) assignedValues(set pgparse.Assignment, sc *scope) (sources []*pgparse.Expr, values []*expr) {
	switch {
	case !set.IsList:
		sources = []*pgparse.Expr{set.Value}
	case set.Value.Op == pgparse.Row:
		sources = set.Value.Args
	case set.Value.Op == pgparse.Subquery:
		values = ch.compiler.rowSubquery(set.Value.Query, sc)
	default:
		panic(errorf(pgparse.CodeUnsupported, "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression"))
	}
	for _, e := range sources {
		var x *expr
		if e.Op != pgparse.Default {
			x = ch.compiler.expr(e, sc)
		}
		values = append(values, x)
	}
	if len(values) != len(set.Columns) {
		panic(errorf(pgparse.CodeSyntax, "number of columns does not match number of values"))
	}
	return sources, values
}
