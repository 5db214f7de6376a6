package pgquery

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// fromContext is the context in which an item of FROM is compiled.
type fromContext struct {
	outer      *scope // the scope of the enclosing query
	before     names  // the names of the preceding items, which LATERAL can use
	isNullable bool   // an outer join may replace the item's rows with NULLs
}

func (p fromContext) lateral(clause string) *scope {
	return &scope{parent: p.outer, names: p.before, clause: clause}
}

// from adds the items of a FROM clause to a join. It returns the names that were already visible (at.before),
// together with the table and column names of the new items.
func (c *compiler) from(j *join, sources []*pgparse.Source, at fromContext) names {
	for _, s := range sources {
		at.before = at.before.join(c.source(j, s, at))
	}
	return at.before
}

func (c *compiler) source(j *join, s *pgparse.Source, at fromContext) names {
	c.countNode(1)
	name := cmp.Or(s.Alias, s.Name)
	switch {
	case s.Join != "":
		return c.aliasJoin(c.joinSources(j, s, at), s)
	case s.Query != nil && s.Lateral:
		return c.addRows(j, c.subquery(s.Query, at.lateral("")), s, at)
	case s.Query != nil:
		return c.addRows(j, c.subquery(s.Query, at.outer), s, at)
	case s.Common != nil:
		return c.addRows(j, c.commonRows(s.Common), s, at)
	}
	if r := c.history(s, at); r != nil {
		return c.addRows(j, r, s, at)
	}
	if s.Call != nil && !c.isTableCall(s) {
		if s.Revision != nil && isBuiltinName(s) {
			panic(errNoAsOf(s))
		}
		added := c.addRows(j, c.tableFunction(s, at.lateral("functions in FROM")), s, at)
		added.tables[0].isScalar = len(added.columns) == 1
		return added
	}

	revision, varying := c.revisionOf(s, at)
	found := c.findRelation(s, revision)
	switch {
	case found == nil:
		return c.addRows(j, c.builtinTable(s, revision, varying != nil), s, at)
	case found.Table != nil:
		st := c.addTable(j, found, name)
		if varying != nil {
			st.revision, st.uses = varying, varying.uses
		}
		return c.rangeOver(name, st.frame, rename(found.Columns, s.Columns, name)).of(found)
	case varying != nil:
		panic(unsupported("a revision that is computed, except for tables"))
	case found.View != nil:
		return c.addRows(j, c.view(found.View), s, at).of(found)
	}
	return c.addRows(j, c.listedRows(found), s, at).of(found)
}

// isTableCall reports whether a function call in FROM actually names a table and passes the revision to read,
// as in orders(l.block).
func (c *compiler) isTableCall(s *pgparse.Source) bool {
	if len(s.Call.Args) != 1 || c.Store == nil || pgtype.IsSetReturning(s.Name) || strings.HasPrefix(s.Name, "aergo_") {
		return false
	}
	found, err := c.Store.Relation(s.Schema, s.Name, c.revision)
	return err == nil && found != nil
}

// revisionOf returns the revision at which a table's columns are looked up. If the revision is computed, it
// also returns the expression for it.
func (c *compiler) revisionOf(s *pgparse.Source, at fromContext) (revision string, varying *expr) {
	e := s.Revision
	if s.Call != nil {
		e = s.Call.Args[0]
	}
	if e == nil {
		return c.revision, nil
	}

	x := c.convert(c.expr(e, at.lateral("AS OF")), pgtype.Text, pgtype.NoMod, pgtype.Explicit)
	if !x.isLiteral && e.Op != pgparse.Param {
		return c.revision, x
	}
	if e.Op == pgparse.Param && e.N > len(c.Values) {
		return c.revision, nil // the statement is being described, so the parameter has no value
	}
	revision, ok := x.eval().(string)
	if !ok {
		panic(errorf(codeNullValue, "the revision after AS OF is NULL"))
	}
	return revision, nil
}

func schemaOf(s *pgparse.Source) string {
	if s.IsTemporary {
		return pgparse.TemporarySchema
	}
	return s.Schema
}

func (c *compiler) findRelation(s *pgparse.Source, revision string) *Relation {
	for _, catalog := range c.Catalogs {
		if found := must(catalog.Relation(schemaOf(s), s.Name)); found != nil {
			if s.IsTemporary && s.Revision != nil {
				panic(unsupported("AS OF for a temporary table"))
			}
			return found
		}
	}
	if c.Store == nil {
		return nil
	}
	if s.Database != "" { // a table of a linked ledger may have three names; a database's name is ignored
		if found := must(c.Store.Relation(s.Database+"."+s.Schema, s.Name, revision)); found != nil {
			return found
		}
	}
	found := must(c.Store.Relation(s.Schema, s.Name, revision))
	if found == nil && len(c.views) > 0 { // the view may be older than a rename
		if name := c.Store.NewName(s.Schema, s.Name, revision); name != "" {
			return must(c.Store.Relation("", name, revision))
		}
	}
	return found
}

// builtinTable returns the rows of a built-in table such as aergo_log, which the [Store] supplies as a
// set-returning function.
func (c *compiler) builtinTable(s *pgparse.Source, revision string, isComputed bool) *relation {
	if c.Store != nil && (s.Schema == "" || s.Schema == "public" || s.Schema == "aergo") {
		for _, f := range must(c.Store.Functions("", s.Name, revision)) {
			if f.Rows != nil && s.Revision != nil && (isComputed || !f.ReadsRevision) {
				panic(errNoAsOf(s))
			}
			if f.Rows != nil {
				return c.callRows(must(pgtype.FindFunction(s.Name, nil, f)), nil)
			}
		}
	}
	if s.Schema == "" && strings.HasPrefix(s.Name, "pg_") {
		panic(unsupported("the table %s of the catalog", s.Name))
	}
	panic(MissingRelation(s.Schema, s.Name, s.At))
}

// MissingRelation returns the error for a table that does not exist. at is the position in the statement, as
// in pgparse.Error.
func MissingRelation(schema, name string, at int) error {
	if schema != "" {
		name = schema + "." + name
	}
	err := pgparse.Errorf(pgparse.CodeUndefinedTable, "relation %q does not exist", name)
	err.At, err.Missing = at, name
	return err.WithHint("SELECT * FROM aergo_tables lists the tables")
}

// listedRows compiles a Relation that is neither a Table nor a View.
func (c *compiler) listedRows(found *Relation) *relation {
	if found.Open != nil { // a join reads it only by searches
		return &relation{columns: found.Columns, open: found.Open}
	}
	return &relation{columns: found.Columns, run: c.runOf(found.Each)}
}

// runOf converts a source of rows that returns its error to a relation.run.
func (c *compiler) runOf(each func(yield func([]value) bool) error) rowFunc {
	return func(yield func([]value) bool) bool {
		more := true
		check(each(func(row []value) bool {
			c.tick()
			more = yield(row)
			return more
		}))
		return more
	}
}

const maxViewDepth = 16

// view compiles the query of a view. If the query is not valid in Postgres' dialect, it gets the view's rows
// from the function v.Fallback instead.
func (c *compiler) view(v *View) *relation {
	id := v.Name + "@" + v.Revision
	if slices.Contains(c.views, id) || len(c.views) == maxViewDepth {
		panic(errorf(pgparse.CodeLimit, "view %q refers to itself, or views are nested more than %d deep", v.Name, maxViewDepth))
	}

	r, err := c.expandView(v, id)
	if coded := new(pgparse.Error); errors.As(err, &coded) {
		coded.At = 0 // the position refers to the view's text, not the statement
		if v.Fallback != nil && coded.Code != pgparse.CodeLimit {
			if found, other := v.Fallback(); other == nil {
				return c.listedRows(found)
			}
		}
	}
	return must(r, err)
}

func (c *compiler) expandView(v *View, id string) (r *relation, err error) {
	outer := *c
	defer func() {
		c.views, c.revision, c.used, c.guarded = outer.views, outer.revision, outer.used, outer.guarded
		if err != nil {
			c.constants, c.joins = outer.constants, outer.joins
		}
	}()
	defer pgparse.Catch(&err)

	c.views, c.revision = append(c.views, id), v.Revision
	st := must(pgparse.Parse(v.Query))
	if st.Query == nil || st.Explains || st.Lock != nil {
		panic(errorf(codeWrongObject, "view %q is not a plain query", v.Name))
	}
	return c.subquery(st.Query, &scope{}), nil
}

// tableFunction compiles a call in FROM.
func (c *compiler) tableFunction(s *pgparse.Source, sc *scope) *relation {
	calls := []*pgparse.Expr{s.Call}
	if s.Call.Text == "unnest" && len(s.Call.Args) > 1 {
		calls = nil
		for _, arg := range s.Call.Args {
			calls = append(calls, &pgparse.Expr{Op: pgparse.Call, Text: "unnest", Args: []*pgparse.Expr{arg}, Call: s.Call.Call})
		}
	}

	var all []*relation
	for _, e := range calls {
		inner := *sc
		inner.sets = newSetCalls()
		x := c.expr(e, &inner)
		c.used = c.used.without(frames{inner.sets.frame})

		r := c.computedRows([][]*expr{{x}})
		r.columns, r.uses, r.isVolatile = []Column{x.column("")}, x.uses, x.isVolatile
		if inner.sets.count() > 0 {
			r = inner.sets.calls[0]
			if x.frame == nil && x.typ != pgtype.RecordType {
				panic(errorf(pgparse.CodeUnsupported, "set-returning functions must appear at top level of FROM"))
			}
		}
		r = c.expandRecord(r)
		if len(r.columns) == 1 && r.columns[0].Name == "" {
			r.columns[0].Name = e.Text
			if len(calls) == 1 {
				r.columns[0].Name = cmp.Or(s.Alias, e.Text)
			}
		}
		all = append(all, r)
	}

	r := c.zipRelations(all)
	if s.Ordinality {
		return numberRows(r)
	}
	return r
}

// expandRecord turns a relation with a single record column into a relation with a column per field.
func (c *compiler) expandRecord(r *relation) *relation {
	if len(r.columns) != 1 || r.columns[0].Type != pgtype.RecordType {
		return r
	}
	f := newFrame(1)
	record := slot(f, 0, r.columns[0])
	out := &relation{uses: r.uses, isVolatile: r.isVolatile}
	var fields []*expr
	for _, field := range c.fieldsOf(record) {
		fields = append(fields, c.field(record, field.Name))
		out.columns = append(out.columns, fields[len(fields)-1].column(field.Name))
	}
	out.run = func(yield func([]value) bool) bool {
		return r.run(func(row []value) bool {
			f.row = row
			return yield(evalAll(nil, fields))
		})
	}
	return out
}

// numberRows adds the column of WITH ORDINALITY.
func numberRows(r *relation) *relation {
	out := *r
	out.columns = append(slices.Clone(r.columns), Column{Name: "ordinality", Type: pgtype.Int8})
	out.run = func(yield func([]value) bool) bool {
		var numbered []value
		n := int64(0)
		return r.run(func(row []value) bool {
			n++
			numbered = append(append(numbered[:0], row...), n)
			return yield(numbered)
		})
	}
	return &out
}

func (c *compiler) addTable(j *join, found *Relation, name string) *step {
	f := newFrame(2*len(found.Columns) + 1)
	f.table = found.Table
	st := &step{name: name, frame: f, frames: frames{f}, table: found.Table, open: found.Table.Open, columns: found.Columns}
	j.steps = append(j.steps, st)
	return st
}

// isCostly reports whether an expression is too large to be evaluated again for each reference to it.
func isCostly(x *expr) bool { return x.size > 64 }

// addRows adds a relation to a join. A query that only joins and filters is merged into the join instead, so
// that conditions on its columns can search its tables.
func (c *compiler) addRows(j *join, r *relation, s *pgparse.Source, at fromContext) names {
	name := cmp.Or(s.Alias, s.Name)
	columns := rename(r.columns, s.Columns, name)
	if at.isNullable {
		checkRecursion(r, "an outer join")
	}
	inner := r.simple
	if inner == nil || r.isVolatile || at.isNullable && !inner.canBeNulled() || slices.ContainsFunc(r.outputs, isCostly) {
		r.keepExceptions()
		f := newFrame(len(columns))
		j.steps = append(j.steps, &step{name: name, frame: f, frames: frames{f}, rows: r, open: r.open, uses: r.uses})
		return c.rangeOver(name, f, columns)
	}

	j.steps = append(j.steps, inner.from.steps...)
	j.conditions = append(j.conditions, inner.from.conditions...)
	inner.from.steps = nil
	t := &rangeVar{name: name}
	if at.isNullable {
		t.frame = j.steps[len(j.steps)-1].frame
	}
	for i, col := range columns {
		t.columns = append(t.columns, &column{Column: col, owner: t, value: func() *expr { return r.outputs[i] }})
	}
	return names{[]*rangeVar{t}, t.columns}
}

// joinSources adds both sides of a JOIN.
func (c *compiler) joinSources(j *join, s *pgparse.Source, at fromContext) names {
	left, right := j, j
	leftAt, rightAt := at, at
	if s.Join == "right" || s.Join == "full" {
		left, leftAt.isNullable = c.newJoin(), true
	}
	if s.Join == "left" || s.Join == "full" {
		right, rightAt.isNullable = c.newJoin(), true
	}

	leftNames := c.source(left, s.Left, leftAt)
	if left == j {
		rightAt.before = at.before.join(leftNames)
	}
	rightNames := c.source(right, s.Right, rightAt)
	all := leftNames.join(rightNames)

	var conditions []*expr
	if s.On != nil {
		sc := &scope{parent: at.outer, names: all, clause: "JOIN conditions"}
		conditions = appendConjuncts(nil, c.boolean(c.expr(s.On, sc), "JOIN/ON"))
	} else if s.Natural || s.Using != nil {
		all.columns, conditions = c.mergeColumns(s, leftNames.columns, rightNames.columns)
	}

	switch s.Join {
	case "inner":
		j.conditions = append(j.conditions, conditions...)
	case "left":
		j.addOptional(right, conditions)
	case "right":
		j.addOptional(left, conditions)
	default:
		j.addFull(left, right, conditions)
	}
	return all
}

// mergeColumns returns the columns of a join with USING or NATURAL, and its conditions.
func (c *compiler) mergeColumns(s *pgparse.Source, left, right []*column) (columns []*column, conditions []*expr) {
	shared := s.Using
	if s.Natural {
		for _, col := range left {
			if !col.IsHidden && findAmong(right, col.Name, false) != nil {
				shared = append(shared, col.Name)
			}
		}
	}

	rest := slices.Concat(left, right)
	for i, name := range shared {
		a := cmp.Or(findAmong(left, name, false), findAmong(left, name, true))
		b := cmp.Or(findAmong(right, name, false), findAmong(right, name, true))
		if a == nil || b == nil {
			panic(errorf(pgparse.CodeUndefinedColumn, "column %q specified in USING clause does not exist in both tables", name))
		}
		if slices.Contains(shared[:i], name) {
			panic(errorf(pgparse.CodeDuplicateColumn, "column name %q appears more than once in USING clause", name))
		}
		rest = slices.DeleteFunc(rest, func(col *column) bool { return col == a || col == b })

		pair := []*expr{a.value(), b.value()}
		conditions = append(conditions, c.operator("=", pair[0], pair[1]))
		c.unify("JOIN/USING", pair)
		merged, x := a, pair[0]
		switch {
		case s.Join == "full":
			merged, x = nil, firstValue(pair...)
		case s.Join == "right", s.Join == "inner" && a.Type != x.typ:
			merged, x = b, pair[1]
		}
		if merged == nil || merged.Type != x.typ {
			merged = &column{Column: x.column(a.Name), value: func() *expr { return x }}
		}
		columns = append(columns, merged)
	}
	return append(columns, rest...), conditions
}

// aliasJoin hides the tables of a parenthesized join behind the join's alias, if it has one.
func (c *compiler) aliasJoin(inner names, s *pgparse.Source) names {
	if s.Alias == "" {
		return inner
	}
	described := lists.Map(inner.columns, func(col *column) Column { return col.Column })
	t := &rangeVar{name: s.Alias}
	for i, col := range rename(described, s.Columns, s.Alias) {
		t.columns = append(t.columns, &column{Column: col, owner: t, value: inner.columns[i].value})
	}
	return names{[]*rangeVar{t}, t.columns}
}
