package pgdefine

import (
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// tableEdit collects changes to one table, which save writes as a single schema change. Until save is called,
// the field t reflects new columns and constraints, but no other changes.
type tableEdit struct {
	*runner
	t     *pgschema.Table
	req   edit.SchemaChange
	isNew bool // the table has not been saved yet
}

// edit starts an edit of an existing table.
func (r *runner) edit(name string) *tableEdit {
	e := &tableEdit{runner: r}
	e.load(name)
	return e
}

func (e *tableEdit) load(name string) {
	e.withRows(func(db *pgtable.Database) { e.t = must(db.Definition(name)) })
	if e.t == nil {
		fail(pgparse.CodeUndefinedTable, "relation %q does not exist", name)
	}
	e.t.ID = must(must(e.w.Script.Schemas()).TableID(name))
	e.req, e.isNew = edit.SchemaChange{Table: name}, false
}

func (e *tableEdit) save() {
	check(e.w.ChangeSchema(e.req))
	e.load(e.t.Name)
}

// note sets a named note in the table's schema, or removes the note if text is empty.
func (e *tableEdit) note(name, text string) {
	lists.Put(&e.req.Notes, name, text)
}

func (e *tableEdit) columnNote(topic string, c *pgschema.Column, text string) {
	e.note(pgschema.NoteName(topic, c.ID), text)
}

// findColumn returns the position of the named column, or -1. As in queries, the name is matched
// case-insensitively if the column has no declared Postgres type.
func findColumn(t *pgschema.Table, name string) int {
	if at := t.Column(name); at >= 0 {
		return at
	}
	return slices.IndexFunc(t.Columns, func(c pgschema.Column) bool { return !c.IsDeclared && strings.EqualFold(c.Name, name) })
}

func columnsOf(t *pgschema.Table, names ...string) (columns []int) {
	for _, name := range names {
		at := findColumn(t, name)
		if at < 0 || t.Columns[at].IsHidden {
			fail(pgparse.CodeUndefinedColumn, "column %q of relation %q does not exist", name, t.Name)
		}
		if slices.Contains(columns, at) {
			fail(codeDuplicateColumn, "column %q appears twice", name)
		}
		columns = append(columns, at)
	}
	return columns
}

func (r *runner) createTable(c *pgparse.CreateTable) {
	if !r.checkNameIsFree(c.Name, c.IfNotExists) {
		return
	}
	name := storedName(c.Name)
	r.vacate(name, name)
	schemas := must(r.w.Script.Schemas())
	t := &pgschema.Table{Name: name, ID: name, Schema: must(schemas.Of(name)).Copy()}
	e := &tableEdit{runner: r, t: t, req: edit.SchemaChange{Table: name}, isNew: true}

	isPrimary := func(k *pgparse.Constraint) bool { return pgschema.Kind(k.Kind) == pgschema.PrimaryKey }
	if c.Query != nil {
		e.fillFromQuery(c)
		return
	}

	columns := lists.Map(c.Columns, e.definedColumn)
	switch {
	case slices.ContainsFunc(c.Constraints, isPrimary):
		e.declareAll(columns)
	case isPlainTable(c):
		e.declareKeyless(columns)
	default:
		e.declareAll(append([]pgschema.Column{hiddenKey()}, columns...))
	}
	for _, k := range c.Constraints {
		if isPrimary(k) {
			e.addConstraint(k)
		}
	}
	e.req.Key = t.Names(t.Key)
	for _, d := range c.Columns {
		at := t.Column(d.Name)
		e.describeColumn(at, d)
		if t.Columns[at].NotNull {
			e.requireNotNull(at)
		}
	}
	for _, kind := range []pgschema.Kind{pgschema.Check, pgschema.Unique, pgschema.ForeignKey} {
		for _, k := range c.Constraints {
			if pgschema.Kind(k.Kind) == kind {
				e.addConstraint(k)
			}
		}
	}
	e.save()
}

func hiddenKey() pgschema.Column {
	return pgschema.Column{Name: hiddenkey.Column, Storage: value.TypeText, Type: pgtype.Text, Mod: pgtype.NoMod, IsHidden: true}
}

func (e *tableEdit) fillFromQuery(c *pgparse.CreateTable) {
	e.withRows(func(source *pgtable.Database) {
		plan := must(source.Compile(&pgparse.Statement{Query: c.Query}, nil))
		declare := func(col pgquery.Column) pgschema.Column { return e.newColumn(col.Name, col.Type, col.Mod) }
		e.declareKeyless(lists.Map(renameColumns(plan.Columns, c.ColumnNames), declare))
		e.req.Key = e.t.Names(e.t.Key)
		e.save()
		if c.HasNoData {
			return
		}

		const batchRows = 1000
		e.withRows(func(db *pgtable.Database) {
			var rows [][]pgtype.Value
			e.count = must(plan.Run(nil, func(row []pgtype.Value) (err error) {
				rows = append(rows, slices.Clone(row))
				if len(rows) == batchRows {
					_, err = db.Insert(e.t.Name, nil, rows)
					rows = nil
				}
				return err
			}))
			check(source.Quotes().Refuse())
			must(db.Insert(e.t.Name, nil, rows))
		})
		exceptions, _, err := source.LeftOut()
		check(err)
		for _, left := range exceptions {
			e.notice("the exceptions in column " + left.Column + " of " + left.Table + " have become NULL")
		}
	})
}

// renameColumns returns a copy of a query's columns in which the first columns have the given names.
func renameColumns(columns []pgquery.Column, names []string) []pgquery.Column {
	if len(names) > len(columns) {
		fail(pgparse.CodeSyntax, "too many column names were specified")
	}
	columns = slices.Clone(columns)
	for i, name := range names {
		columns[i].Name = name
	}
	for i, c := range columns {
		if slices.ContainsFunc(columns[:i], func(o pgquery.Column) bool { return o.Name == c.Name }) {
			fail(codeDuplicateColumn, "column %q specified more than once", c.Name)
		}
	}
	return columns
}

// newColumn returns a column of type t. It fails if columns of that type are not supported.
func (r *runner) newColumn(name string, t pgtype.Type, mod pgtype.Mod) pgschema.Column {
	c := pgschema.Column{Name: name, Storage: t.Storage(), Type: t, Mod: mod, IsDeclared: true}
	switch t.Scalar() {
	case pgtype.Bool, pgtype.Bytea, pgtype.Name, pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.OID, pgtype.Float4, pgtype.Float8,
		pgtype.Numeric, pgtype.Text, pgtype.Varchar, pgtype.BPChar, pgtype.UUID, pgtype.JSON, pgtype.JSONB, pgtype.Date, pgtype.Time,
		pgtype.Timestamp, pgtype.TimestampZ, pgtype.Interval, pgtype.Inet:
		return c
	}
	c.Enum = must(r.definitions().Enum(t.Scalar()))
	if c.Enum == nil {
		check(pgparse.Unsupported("columns of type %s", t))
	}
	return c
}

// serialType returns the integer type of a serial type, or 0 for other types.
func serialType(t *pgparse.Type) pgtype.Type {
	return map[string]pgtype.Type{"int2": pgtype.Int2, "int4": pgtype.Int4, "int8": pgtype.Int8}[t.SerialBase()]
}

// columnOf returns a column of the type that a statement names. A column of one of aergo's own types has no
// declared Postgres type.
func (r *runner) columnOf(name string, t *pgparse.Type) pgschema.Column {
	typ, mod, err := pgtype.Lookup(t.Name, t.Modifiers, t.IsArray)
	if err != nil || t.Schema != "" {
		if enum := r.enum(pgschema.StoredName(t.Schema, t.Name)); enum != nil && t.IsArray && t.Modifiers == nil {
			return r.newColumn(name, enum.Type.Array(), pgtype.NoMod)
		} else if enum != nil && t.Modifiers == nil {
			return r.newColumn(name, enum.Type, pgtype.NoMod)
		}
	}
	if t.Schema != "" {
		r.checkSchema(pgparse.ObjectName{Schema: t.Schema})
		fail(pgparse.CodeUndefinedObject, "type %q does not exist", t.Schema+"."+t.Name)
	}

	own := map[string]value.Type{
		"any": value.TypeAny, "list": value.TypeList, "bytes": value.TypeBytes, "blob": value.TypeBytes, "datetime": value.TypeTimestamp,
	}
	if storage, ok := own[t.Name]; ok && !t.IsArray {
		return pgschema.Column{Name: name, Storage: storage, Type: pgtype.Of(storage), Mod: pgtype.NoMod}
	}
	check(err)
	return r.newColumn(name, typ, mod)
}

// declareAll adds the columns of a new table.
func (e *tableEdit) declareAll(columns []pgschema.Column) {
	e.reviveColumns(columns)
	for _, c := range columns {
		at := e.declare(c)
		if c.IsHidden {
			e.t.Key = []int{at}
		}
	}
}

// definedColumn returns a column with only its name and type.
func (e *tableEdit) definedColumn(d *pgparse.ColumnDefinition) pgschema.Column {
	if d.Name == hiddenkey.Column {
		fail(codeDuplicateColumn, "column name %q conflicts with a system column name", d.Name)
	}
	if serial := serialType(d.Type); serial != 0 {
		return e.newColumn(d.Name, serial, pgtype.NoMod)
	}
	return e.columnOf(d.Name, d.Type)
}

func (e *tableEdit) declare(c pgschema.Column) int {
	if e.t.Column(c.Name) >= 0 {
		fail(codeDuplicateColumn, "column %q of relation %q already exists", c.Name, e.t.Name)
	}
	stored := table.Column{Name: c.Name, ID: e.t.Schema.NewID(c.Name), Type: c.Storage}
	if revived, ok := e.t.Schema.Column(c.Name); ok && e.isNew {
		stored = revived
	}
	c.ID = stored.Field()
	e.t.Schema = e.t.Schema.With(stored)
	e.t.Columns = append(e.t.Columns, c)
	e.declareType(&c)
	return len(e.t.Columns) - 1
}

// maxStoredDigits is the precision of the longest stored number.
const maxStoredDigits = 76

// storedDigits returns the precision and the scale of a numeric column, or zeros if no rule can bound them.
func storedDigits(c *pgschema.Column) (precision, scale int) {
	precision, scale = int(c.Mod-4)>>16, int(c.Mod-4)&0x7ff
	if c.Type != pgtype.Numeric || c.Mod <= 0 || scale > precision || precision > maxStoredDigits {
		return 0, 0
	}
	return precision, scale
}

// declareType records the storage type and the declared type of a column.
func (e *tableEdit) declareType(c *pgschema.Column) {
	stored := table.Column{Name: c.Name, Type: c.Storage}
	e.columnNote(pgschema.TypeNote, c, c.TypeNoteText())

	if precision, scale := storedDigits(c); precision > 0 {
		stored.Digits = uint64(scale)
		e.req.Rules = append(e.req.Rules, edit.Rule{Kind: "check", Check: pgschema.PrecisionCheck(ruleName(c.Name), precision, scale)})
	}
	e.req.Columns = append(e.req.Columns, stored)
}

// describeColumn sets how a new column gets its values: from a sequence, a generation expression or a
// default.
func (e *tableEdit) describeColumn(at int, d *pgparse.ColumnDefinition) {
	c, isSerial := &e.t.Columns[at], serialType(d.Type) != 0
	c.NotNull = d.NotNull || isSerial || d.Identity != nil
	switch {
	case isSerial && (d.Default != nil || d.Identity != nil || d.Generated != nil):
		fail(pgparse.CodeSyntax, "multiple default values specified for column %q", c.Name)
	case isSerial:
		c.Default = pgschema.NextValueCall(e.addSequence(c, pgparse.SequenceOptions{}).Name)
		e.columnNote(pgschema.DefaultNote, c, c.Default)
	case d.Identity != nil:
		e.addIdentity(c, d.Identity)
	case d.Generated != nil:
		c.Generated = d.Generated.Source
		checkImmutable(d.Generated.Expr, "generation expression")
		e.compile(d.Generated.Expr, c.ForQuery())
		stored, columns := e.t.StoreExpression(c.Generated)
		if slices.ContainsFunc(columns, func(i int) bool { return e.t.Columns[i].Generated != "" }) {
			fail(codeBadDefinition, "cannot use a generated column in a generation expression")
		}
		e.columnNote(pgschema.GeneratedNote, c, stored)
	case d.Default != nil:
		e.setDefault(at, d.Default)
	}
}

// requireNotNull makes a column NOT NULL.
func (e *tableEdit) requireNotNull(at int) {
	if !slices.Contains(e.t.Key, at) {
		e.req.Rules = append(e.req.Rules, edit.Rule{Kind: "required", Columns: e.t.Names([]int{at})})
	}
}

// replaceDefault replaces the default of a column by x, or removes it if x is nil.
func (e *tableEdit) replaceDefault(at int, x *pgparse.Expression) {
	e.dropRulesOn(at, lang.RuleDefault)
	e.columnNote(pgschema.DefaultNote, &e.t.Columns[at], "")
	if x != nil {
		e.setDefault(at, x)
	}
}

// setDefault gives a column a default. A constant default is stored as a schema rule, so that it applies to
// all writes, not only to Postgres statements.
func (e *tableEdit) setDefault(at int, x *pgparse.Expression) {
	c := &e.t.Columns[at]
	if pgschema.Contains(x.Expr, func(n *pgparse.Expr) bool { return n.Op == pgparse.Column || n.Query != nil }) {
		fail(pgparse.CodeUnsupported, "cannot use a column or a subquery in a DEFAULT expression")
	}
	as := c.ForQuery()
	e.compile(x.Expr, as)
	c.Default = e.showDefault(c, x)
	if name := must(pgschema.DrawnSequence(x.Expr)); name != nil {
		c.Default = pgschema.NextValueCall(e.find(sequenceKind, *name, false))
	}

	if isConstant(x.Expr) && !slices.Contains(e.t.Key, at) && c.Storage != value.TypeList && c.Storage != value.TypeAny {
		v := e.evaluate(x.Expr, as)
		if v == nil {
			c.Default = ""
			return
		}
		if enc, err := pgtype.Encode(nil, c.Type, v); err == nil {
			e.req.Rules = append(e.req.Rules, edit.Rule{Kind: "default", Columns: []string{c.Name}, Default: enc})
			if c.Storage.IsNumber() {
				e.columnNote(pgschema.LiteralNote, c, pgschema.LiteralNoteText(enc, c.Default))
			}
			return
		}
	}
	e.columnNote(pgschema.DefaultNote, c, c.Default)
}
