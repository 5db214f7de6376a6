package pgdefine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/ops/edit"
	rowkey "aergo/repo/state/key"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// isNameTaken reports whether a name is unavailable for a new constraint, index or sequence.
func (e *tableEdit) isNameTaken(name string) bool {
	return e.t.Constraint(name) != nil || e.relation(pgschema.StoredName(e.splitName(e.t.Name).Schema, name)).kind != ""
}

func (e *tableEdit) addConstraint(k *pgparse.Constraint) {
	c := &pgschema.Constraint{Name: k.Name, Kind: pgschema.Kind(k.Kind), Columns: columnsOf(e.t, k.Columns...)}
	c.Included = e.t.IDs(columnsOf(e.t, k.Included...))
	switch {
	case k.Index != "":
		index := e.t.Constraint(k.Index)
		if index == nil || !index.IsIndex {
			fail(pgparse.CodeUndefinedObject, "table %q has no unique index %q on plain columns", e.t.Name, k.Index)
		}
		c.Name, c.Columns, c.Included = cmp.Or(c.Name, index.Name), index.Columns, index.Included
		e.detach(index)
		e.save()
	case c.Kind == pgschema.Check:
		c.Check = k.Check.Source
		e.compile(k.Check.Expr, pgquery.Column{Name: "CHECK", Type: pgtype.Bool})
		_, c.Columns = e.t.StoreExpression(c.Check)
	case c.Kind == pgschema.ForeignKey:
		e.resolveReference(c, k)
	}

	own := e.splitName(e.t.Name)
	switch {
	case c.Name == "":
		c.Name = pgschema.ConstraintName(own.Name, c.Kind, append(e.t.Names(c.Columns), k.Included...), e.isNameTaken)
	case e.t.Constraint(c.Name) != nil && !c.IsUnique():
		fail(codeDuplicateObject, "constraint %q for relation %q already exists", c.Name, own.Name)
	case c.IsUnique() && e.isNameTaken(c.Name):
		fail(codeDuplicateTable, "relation %q already exists", c.Name)
	}
	e.attach(c)
}

func (e *tableEdit) resolveReference(c *pgschema.Constraint, k *pgparse.Constraint) {
	parent := e.t
	if storedName(k.Table) != e.t.Name {
		parent = e.edit(e.find(tableKind, k.Table, false)).t
	}
	to := columnsOf(parent, k.Key...)
	if to == nil && parent.HasPrimaryKey() {
		to = parent.Key
	}
	isTarget := func(u *pgschema.Constraint) bool { return u.IsUnique() && pgschema.SameColumns(u.Columns, to) }
	if !slices.ContainsFunc(parent.Constraints, isTarget) {
		fail(codeBadForeignKey, "there is no unique constraint matching given keys for referenced table %q", parent.Name)
	}
	if len(to) != len(c.Columns) {
		fail(codeBadForeignKey, "number of referencing and referenced columns for foreign key disagree")
	}
	c.Options = pgschema.Options{
		Table: parent.ID, Key: parent.IDs(to), OnDelete: pgschema.Action(k.OnDelete), OnUpdate: pgschema.Action(k.OnUpdate),
		IsDeferrable: k.IsDeferrable, IsDeferred: k.IsDeferred,
	}
}

// attach checks the existing rows against a constraint, and adds the constraint to the table. If one of
// aergo's schema rules can enforce the constraint, attach adds that rule. The properties that no rule
// expresses are stored in a schema note.
func (e *tableEdit) attach(c *pgschema.Constraint) {
	record := pgschema.ConstraintRecord{Kind: c.Kind, Columns: e.t.IDs(c.Columns), IsIndex: c.IsIndex, Options: c.Options}
	var r *edit.Rule
	switch c.Kind {
	case pgschema.PrimaryKey:
		e.setPrimaryKey(c)
		return
	case pgschema.Unique:
		e.checkDistinct(c)
		r = &edit.Rule{Kind: "unique", Columns: e.t.Names(c.Columns)}
	case pgschema.ForeignKey:
		r = e.referenceRule(c)
	case pgschema.Check:
		e.checkRows(c)
		record.Check, _ = e.t.StoreExpression(c.Check)
		text, class := e.translate(must(pgparse.ParseExpr(c.Check)))
		if _, err := aergosql.CompileCheck(text); class == truthClass && c.Columns != nil && err == nil {
			r = &edit.Rule{Kind: "check", Check: text}
		}
	}

	if r != nil {
		r.Name, record.HasRule = c.Name, true
		e.req.Rules = append(e.req.Rules, *r)
	}
	e.note(pgschema.NoteName(pgschema.ConstraintNote, c.Name), pgschema.Encode(record))
	e.note(pgschema.NoteName(pgschema.RemarkNote, c.Name), c.Comment)
	e.t.Constraints = append(e.t.Constraints, c)
}

// checkRows fails if a row breaks a check.
func (e *tableEdit) checkRows(c *pgschema.Constraint) {
	if !e.isNew && e.hasRow(e.t.Name, "NOT ("+c.Check+")") {
		check(&pgschema.Error{Code: pgschema.CodeCheck, Table: e.t.Name, Constraint: c.Name,
			Message: fmt.Sprintf("check constraint %q of relation %q is violated by some row", c.Name, e.t.Name)})
	}
}

// validate fails if an existing row breaks the constraint c. That can happen if no rule of the table enforces
// c, because release 0.4 checked it only in the port.
func (e *tableEdit) validate(c *pgschema.Constraint) {
	switch {
	case c.IsUnique():
		fail(codeWrongKind, "constraint %q of relation %q is not a foreign key or check constraint", c.Name, e.t.Name)
	case c.Rule != "":
	case c.Kind == pgschema.Check:
		e.checkRows(c)
	default:
		parent := e.edit(must(e.w.Script.Schemas()).TableName(c.Table)).t
		if to, ok := parent.ReferencedColumns(c); ok {
			e.checkParents(c, parent, to)
		}
	}
}

func (e *tableEdit) checkParents(c *pgschema.Constraint, parent *pgschema.Table, to []int) {
	e.withRows(func(db *pgtable.Database) {
		check(db.CheckReference(pgschema.Reference{From: e.t, Constraint: c, To: to}, parent))
	})
}

// detach removes a constraint other than the primary key.
func (e *tableEdit) detach(c *pgschema.Constraint) {
	if c.Rule != "" {
		e.req.DropRules = append(e.req.DropRules, c.Rule)
	}
	e.note(pgschema.NoteName(pgschema.ConstraintNote, c.Name), "")
	e.note(pgschema.NoteName(pgschema.RemarkNote, c.Name), "")
}

// checkDistinct fails unless the columns' types support the unique constraint c, and the existing rows
// satisfy it.
func (e *tableEdit) checkDistinct(c *pgschema.Constraint) {
	for _, at := range c.Columns {
		column := e.t.Columns[at]
		if column.Storage == value.TypeList || slices.Contains([]pgtype.Type{pgtype.JSON, pgtype.JSONB, pgtype.Interval}, column.Type) {
			check(pgparse.Unsupported("a unique constraint on values of type %s", column.Type))
		}
	}
	if e.isNew {
		return
	}
	list := e.t.List(c.Columns)
	sql := fmt.Sprintf("SELECT concat_ws(', ', %[1]s) FROM %[2]s WHERE (%[1]s) IS NOT NULL GROUP BY %[1]s HAVING count(*) > 1 LIMIT 1",
		list, lexer.Quote(e.t.Name))
	e.query(sql, func(row []pgtype.Value) {
		check(&pgschema.Error{Code: pgschema.CodeUnique, Table: e.t.Name, Constraint: c.Name,
			Message: fmt.Sprintf("could not create unique index %q", c.Name), Detail: fmt.Sprintf("Key (%s)=(%.200s) is duplicated.", list, row[0])})
	})
}

// referenceRule checks a foreign key, and returns its rule. A rule can refer only to a primary key with the
// same storage types. For any other foreign key it marks the parent table as referenced, and returns nil.
func (e *tableEdit) referenceRule(c *pgschema.Constraint) *edit.Rule {
	parent := e
	if c.Table != e.t.ID {
		parent = e.edit(must(e.w.Script.Schemas()).TableName(c.Table))
	}
	to, _ := parent.t.ReferencedColumns(c)
	isRule := pgschema.SameColumns(to, parent.t.Key)
	for i, at := range to {
		a, b := e.t.Columns[c.Columns[i]], parent.t.Columns[at]
		if _, err := pgtype.FindOperator("=", a.Type, b.Type); err != nil {
			fail(pgparse.CodeTypeMismatch, "foreign key constraint %q cannot be implemented: %s and %s are incompatible", c.Name, a.Type, b.Type)
		}
		isRule = isRule && areStoredAlike(a, b)
	}
	if !e.isNew {
		e.checkParents(c, parent.t, to)
	}

	if !isRule {
		c.Key = parent.t.IDs(to)
		parent.note(pgschema.ReferencedNote, "true")
		if parent != e {
			parent.save()
		}
		return nil
	}
	r := &edit.Rule{Kind: "references", Table: parent.t.Name}
	for _, at := range parent.t.Key {
		r.Columns = append(r.Columns, e.t.Columns[c.Columns[slices.Index(to, at)]].Name)
	}
	return r
}

// areStoredAlike reports whether a reference rule can find the parent row by using the child column's stored
// value as a key. That lookup fails for padded texts of different lengths. It also fails for decimals, whose
// keys keep their trailing zeros.
func areStoredAlike(child, parent pgschema.Column) bool {
	isSame := child.Type == parent.Type && child.Mod == parent.Mod
	if child.Storage != parent.Storage || child.Storage == value.TypeDecimal {
		return false
	}
	return isSame || child.Type != pgtype.BPChar && parent.Type != pgtype.BPChar
}

// rulesOn returns the IDs of the rules of the given kind that involve only the column with index at, and that
// belong to no named constraint. Among rules of the kind "check", only the limits on the column's digits meet
// these conditions.
func (e *tableEdit) rulesOn(at int, kind lang.RuleKind) (ids []string) {
	set := rule.Of(e.t.Name, e.t.Schema)
	if set == nil {
		return nil
	}
	for _, r := range set.Rules {
		isListed := slices.ContainsFunc(e.t.Constraints, func(c *pgschema.Constraint) bool { return c.Rule == r.ID })
		if r.Kind == kind && !isListed && slices.Equal(r.Columns, []string{e.t.Columns[at].ID}) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

func (e *tableEdit) dropRulesOn(at int, kinds ...lang.RuleKind) {
	for _, kind := range kinds {
		e.req.DropRules = append(e.req.DropRules, e.rulesOn(at, kind)...)
	}
}

func (e *tableEdit) checkNoNulls(at int) {
	name := e.t.Columns[at].Name
	if e.hasRow(e.t.Name, lexer.Quote(name)+" IS NULL") {
		check(&pgschema.Error{Code: pgschema.CodeNotNull, Table: e.t.Name, Column: name,
			Message: fmt.Sprintf("column %q of relation %q contains null values", name, e.t.Name)})
	}
}

// suspendConstraints runs change with some constraints temporarily removed: the table's constraints, and the
// foreign keys of other tables, whose columns satisfy isAffected. Rules keep index entries for the values and
// keys of rows, and change could not update these entries.
func (e *tableEdit) suspendConstraints(isAffected func(columns []int) bool, change func()) {
	type held struct {
		table   string
		c       *pgschema.Constraint
		columns []string
	}
	var all []held
	for _, r := range must(e.definitions().ReferencesTo(e.t)) {
		if r.From.Name != e.t.Name && isAffected(r.To) {
			r.Key = e.t.IDs(r.To)
			all = append(all, held{r.From.Name, r.Constraint, r.From.Names(r.Columns)})
		}
	}
	for _, c := range e.t.Constraints {
		to, _ := e.t.ReferencedColumns(c)
		if c.Kind != pgschema.PrimaryKey && (isAffected(c.Columns) || c.Table == e.t.ID && isAffected(to)) {
			all = append(all, held{e.t.Name, c, e.t.Names(c.Columns)})
		}
	}
	for _, h := range all {
		owner := e.edit(h.table)
		owner.detach(h.c)
		owner.save()
	}

	e.load(e.t.Name)
	change()
	for _, h := range all {
		owner := e.edit(h.table)
		h.c.Columns = columnsOf(owner.t, h.columns...)
		owner.attach(h.c)
		owner.save()
	}
	e.load(e.t.Name)
}

// keepOrder records the current order of the columns, so that clients see the same order after the key
// changes.
func (e *tableEdit) keepOrder() {
	if e.t.Schema.Note(pgschema.OrderNote) == "" {
		e.note(pgschema.OrderNote, "true")
		for _, c := range e.t.Columns {
			if !c.IsHidden && !e.isNew {
				e.req.Order = append(e.req.Order, c.Name)
			}
		}
	}
}

func (e *tableEdit) setPrimaryKey(c *pgschema.Constraint) {
	if e.t.HasPrimaryKey() {
		fail(codeBadTable, "multiple primary keys for table %q are not allowed", e.t.Name)
	}
	names := e.t.Names(c.Columns)
	if e.isSoftKey(names) { // the rows are stored under this key already
		e.note(pgschema.SoftKeyNote, "")
		e.note(pgschema.KeyNote, c.Name)
		return
	}
	checkRows := func() {
		c.Columns = columnsOf(e.t, names...)
		e.checkDistinct(c)
		for _, at := range c.Columns {
			e.checkNoNulls(at)
		}
	}
	state := func() {
		e.keepOrder()
		e.note(pgschema.KeyNote, c.Name)
		e.req.Key = names
	}
	if e.isNew {
		e.checkDistinct(c)
		state()
		e.t.Key, e.t.Constraints = c.Columns, append(e.t.Constraints, c)
		return
	}

	if slices.ContainsFunc(c.Columns, func(at int) bool { return !hasOneSpelling(e.t.Columns[at]) }) {
		checkRows()
	}
	e.suspendConstraints(func([]int) bool { return true }, func() {
		for _, at := range columnsOf(e.t, names...) {
			if column := &e.t.Columns[at]; e.rulesOn(at, lang.RuleDefault) != nil {
				e.columnNote(pgschema.DefaultNote, column, column.Default)
			}
			e.dropRulesOn(at, lang.RuleRequired, lang.RuleDefault)
		}
		state()
		err := catchFailure(e.save)
		if errors.As(err, new(*edit.MisfitsError)) {
			checkRows() // for Postgres' error
		}
		check(err)
		e.req.Drop = []string{hiddenkey.Column}
		e.save()
	})
}

// hasOneSpelling reports whether equal values of a column become equal keys, so that moving the rows to their
// keys finds all duplicates.
func hasOneSpelling(c pgschema.Column) bool {
	return c.IsDeclared && slices.Contains([]pgtype.Type{pgtype.Int2, pgtype.Int4, pgtype.Int8, pgtype.Text}, c.Type)
}

// dropPrimaryKey removes the primary key, and gives the rows generated keys.
func (e *tableEdit) dropPrimaryKey() {
	names := e.t.Names(e.t.Key)
	e.suspendConstraints(func([]int) bool { return true }, func() {
		e.keepOrder()
		e.req.Key = []string{hiddenkey.Column}
		e.note(pgschema.KeyNote, "")
		e.save()
		for _, at := range columnsOf(e.t, names...) {
			e.requireNotNull(at)
		}
		e.save()
	})
}

// eachKey calls fn with the key of each row that a table has now, in the order of a scan.
func (r *runner) eachKey(tableName string, fn func(key []rowkey.Component)) {
	ctx := must(r.w.Latest(r.ctx))
	rows := must(r.w.Source.Reader().Table(ctx, tableName, "")).Rows(ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		fn(must(rowkey.Decode(slices.Clone(rows.Tuple()))))
	}
	check(rows.Err())
}

func refuseDependents(cascades bool, what, dependent string) {
	if !cascades {
		check(pgparse.Errorf(codeDependents, "cannot drop %s because %s depends on it", what, dependent).
			WithHint("use DROP ... CASCADE to drop the dependent objects too"))
	}
}

// dropReferences drops the foreign keys to the table that satisfy test. If there are any and cascades is
// false, it fails.
func (e *tableEdit) dropReferences(cascades bool, what string, test func(pgschema.Reference) bool) {
	for _, r := range must(e.definitions().ReferencesTo(e.t)) {
		if test(r) {
			refuseDependents(cascades, what, "constraint "+r.Name+" on table "+r.From.Name)
			child := e.edit(r.From.Name)
			child.detach(r.Constraint)
			child.save()
		}
	}
	e.load(e.t.Name)
}

func (e *tableEdit) dropConstraint(c *pgschema.Constraint, cascades bool) {
	hasTwin := slices.ContainsFunc(e.t.Constraints, func(o *pgschema.Constraint) bool {
		return o.Name != c.Name && o.IsUnique() && pgschema.SameColumns(o.Columns, c.Columns)
	})
	if c.IsUnique() && !hasTwin {
		e.dropReferences(cascades, "constraint "+c.Name, func(r pgschema.Reference) bool { return pgschema.SameColumns(r.To, c.Columns) })
	}
	if c.Kind == pgschema.PrimaryKey {
		e.dropPrimaryKey()
		return
	}
	e.detach(c)
	e.save()
}

func (e *tableEdit) renameConstraint(c *pgschema.Constraint, to string) {
	if e.isNameTaken(to) {
		fail(codeDuplicateObject, "constraint %q for relation %q already exists", to, e.t.Name)
	}
	if c.Kind == pgschema.PrimaryKey {
		e.note(pgschema.KeyNote, to)
		return
	}
	e.detach(c)
	e.save()
	c.Name = to
	e.attach(c)
}

func (r *runner) createIndex(c *pgparse.CreateIndex) {
	e := r.edit(r.find(tableKind, c.Table, false))
	if c.IsUnique {
		e.releaseSoftKey()
	}
	x := &pgschema.Index{Name: c.Name, IndexRecord: pgschema.IndexRecord{Method: c.Method, IsUnique: c.IsUnique}}
	if !slices.Contains([]string{"", "hash", "gin", "gist", "spgist", "brin"}, c.Method) {
		fail(pgparse.CodeUndefinedObject, "access method %q does not exist", c.Method)
	}
	var names []string
	for _, element := range c.Elements {
		checkImmutable(element.Value.Expr, "index expression")
		e.compile(element.Value.Expr, pgquery.Column{})
		at, text := -1, element.Value.Source
		if element.Value.Op == pgparse.Column {
			at = columnsOf(e.t, element.Value.Names[0])[0]
			text = pgparse.Identifier(e.t.Columns[at].Name)
		}
		names = append(names, strings.Replace(pgparse.Item{Value: element.Value.Expr}.Name(), "?column?", "expr", 1))
		x.Columns, x.Elements = append(x.Columns, at), append(x.Elements, pgschema.IndexElement{Value: text, Options: element.Options})
	}
	x.Included, names = e.t.IDs(columnsOf(e.t, c.Included...)), append(names, c.Included...)
	if c.Where != nil {
		checkImmutable(c.Where.Expr, "index predicate")
		e.compile(c.Where.Expr, pgquery.Column{Name: "WHERE", Type: pgtype.Bool})
		x.Where = c.Where.Source
	}

	own := r.splitName(e.t.Name)
	if x.Name == "" {
		x.Name = pgschema.ChooseName(own.Name, names, "idx", e.isNameTaken)
	}
	if r.checkNameIsFree(pgparse.ObjectName{Schema: own.Schema, Name: x.Name}, c.IfNotExists) {
		e.addIndex(x)
		e.save()
	}
}

// addIndex adds an index. Queries use it only if it consists of distinct plain columns.
func (e *tableEdit) addIndex(x *pgschema.Index) {
	isPlain := !slices.Contains(x.Columns, -1) && len(slices.Compact(slices.Sorted(slices.Values(x.Columns)))) == len(x.Columns)
	if isPlain && x.IsUnique && x.Where == "" {
		options := pgschema.Options{Included: x.Included}
		e.attach(&pgschema.Constraint{Name: x.Name, Kind: pgschema.Unique, Columns: x.Columns, IsIndex: true, Options: options})
		return
	}
	e.withRows(func(db *pgtable.Database) { check(db.CheckUnique(e.t, x)) })

	record, needsNote := x.IndexRecord, !isPlain || x.Where != "" || x.Method != "" || x.Included != nil
	record.HasIndex, record.Elements = isPlain && (x.Method == "" || x.Method == "hash"), nil
	record.Where, _ = e.t.StoreExpression(x.Where)
	for _, element := range x.Elements {
		element.Value, _ = e.t.StoreExpression(element.Value)
		record.Elements, needsNote = append(record.Elements, element), needsNote || element.Options != ""
	}
	if record.HasIndex {
		e.req.Indexes = append(e.req.Indexes, table.Index{Name: x.Name, Columns: e.t.Names(x.Columns)})
	}
	if x.IsUnique || !record.HasIndex || needsNote {
		e.note(pgschema.NoteName(pgschema.IndexNote, x.Name), pgschema.Encode(record))
	}
	e.note(pgschema.NoteName(pgschema.RemarkNote, x.Name), x.Comment)
}

func (e *tableEdit) index(name string) *pgschema.Index {
	return e.t.Indexes[slices.IndexFunc(e.t.Indexes, func(x *pgschema.Index) bool { return x.Name == name })]
}

func (e *tableEdit) removeIndex(x *pgschema.Index) {
	if x.IsStored {
		e.req.DropIndexes = append(e.req.DropIndexes, x.Name)
	}
	e.note(pgschema.NoteName(pgschema.IndexNote, x.Name), "")
	e.note(pgschema.NoteName(pgschema.RemarkNote, x.Name), "")
}

// dropIncluders drops the indexes and constraints that have a column after INCLUDE.
func (e *tableEdit) dropIncluders(name string, cascades bool) {
	id := e.t.Columns[e.t.Column(name)].ID
	for _, c := range e.t.Constraints {
		if slices.Contains(c.Included, id) {
			e.dropConstraint(c, cascades)
		}
	}
	for _, x := range e.t.Indexes {
		if slices.Contains(x.Included, id) {
			e.removeIndex(x)
		}
	}
}
