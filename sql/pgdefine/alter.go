package pgdefine

import (
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/ops/edit"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/sqledit"
	"aergo/table"
	"aergo/table/value"
)

func (r *runner) alterTable(c *pgparse.AlterTable) {
	if !slices.ContainsFunc(c.Actions, func(a *pgparse.Action) bool { return a.Kind != pgparse.NoChange }) {
		if r.relation(storedName(c.Name)).kind != "" { // pg_dump uses ALTER TABLE to set the owners of views and sequences too
			return
		}
	}
	name := r.find(tableKind, c.Name, c.IfExists)
	if name == "" {
		return
	}
	for _, a := range c.Actions {
		e := r.edit(name)
		if !e.keepsSoftKey(a) {
			e.releaseSoftKey()
		}
		e.alter(a)
		e.save()
	}
}

func (e *tableEdit) alter(a *pgparse.Action) {
	switch a.Kind {
	case pgparse.NoChange:
	case pgparse.AddColumn:
		if findColumn(e.t, a.Column.Name) >= 0 {
			e.failOrSkip(a.IsTolerant, codeDuplicateColumn, "column %q of relation %q already exists", a.Column.Name, e.t.Name)
			return
		}
		e.addColumn(a)
	case pgparse.AddConstraint:
		e.addConstraint(a.Constraints[0])
	case pgparse.DropConstraint, pgparse.RenameConstraint, pgparse.CheckConstraint:
		switch c := e.t.Constraint(a.Name); {
		case c == nil || c.IsIndex:
			e.failOrSkip(a.IsTolerant, pgparse.CodeUndefinedObject, "constraint %q of relation %q does not exist", a.Name, e.t.Name)
		case a.Kind == pgparse.DropConstraint:
			e.dropConstraint(c, a.Cascades)
		case a.Kind == pgparse.RenameConstraint:
			e.renameConstraint(c, a.To)
		default:
			e.validate(c)
		}
	default:
		if a.Kind == pgparse.DropColumn && findColumn(e.t, a.Name) < 0 {
			e.failOrSkip(a.IsTolerant, pgparse.CodeUndefinedColumn, "column %q of relation %q does not exist", a.Name, e.t.Name)
			return
		}
		e.alterColumn(columnsOf(e.t, a.Name)[0], a)
	}
}

func (e *tableEdit) alterColumn(at int, a *pgparse.Action) {
	c := &e.t.Columns[at]
	switch a.Kind {
	case pgparse.DropColumn:
		e.dropColumn(c.Name, a.Cascades)
	case pgparse.RenameColumn:
		e.renameColumn(c.Name, a.To)
	case pgparse.SetType:
		e.setType(at, a)
	case pgparse.SetDefault:
		if c.Identity != pgschema.NoIdentity || c.Generated != "" {
			fail(pgparse.CodeSyntax, "column %q of relation %q is an identity column or a generated column", c.Name, e.t.Name)
		}
		e.replaceDefault(at, a.Value)
	case pgparse.SetNotNull:
		e.checkNoNulls(at)
		e.requireNotNull(at)
	case pgparse.DropNotNull:
		if slices.Contains(e.t.Key, at) || c.Identity != pgschema.NoIdentity {
			fail(codeBadTable, "column %q is in a primary key, or is an identity column", c.Name)
		}
		e.dropRulesOn(at, lang.RuleRequired)
	case pgparse.AddIdentity:
		if !c.NotNull || c.Default != "" {
			fail(codeWrongState, "column %q of relation %q must be NOT NULL and have no default to become an identity", c.Name, e.t.Name)
		}
		e.addIdentity(c, a.Identity)
	default:
		e.alterIdentity(c, a)
	}
}

func (e *tableEdit) addColumn(a *pgparse.Action) {
	views := e.viewsOn(e.t.Name)
	at := e.declare(e.definedColumn(a.Column))
	e.describeColumn(at, a.Column)
	c := e.t.Columns[at]
	isFilled := slices.ContainsFunc(e.req.Rules, func(r edit.Rule) bool { return r.Kind == "default" })
	if isFilled && c.NotNull {
		e.requireNotNull(at)
	}
	e.save()

	if !isFilled && (c.Default != "" || c.Generated != "") {
		e.fillColumn(c)
	}
	at = e.t.Column(c.Name)
	if !isFilled && c.NotNull {
		e.checkNoNulls(at)
		e.requireNotNull(at)
		e.save()
	}
	for _, k := range a.Constraints {
		e.addConstraint(k)
		e.save()
	}
	for _, v := range views { // a * in a view must keep meaning the old columns
		if e.hasChanged(v) {
			e.writeView(v.Name, "SELECT "+nameList(v.columns)+" FROM ("+v.Query+") AS v")
		}
	}
}

// mentions reports whether an expression names a column of the table.
func (e *tableEdit) mentions(expression, column string) bool {
	_, columns := e.t.StoreExpression(expression)
	return slices.Contains(columns, e.t.Column(column))
}

func (e *tableEdit) dropColumn(name string, cascades bool) {
	what, views := "column "+name+" of table "+e.t.Name, e.viewsOn(e.t.Name)
	for _, c := range e.t.Columns {
		if e.mentions(c.Generated, name) {
			refuseDependents(cascades, what, "column "+c.Name)
			e.dropColumn(c.Name, cascades)
		}
	}
	e.dropReferences(cascades, what, func(r pgschema.Reference) bool { return slices.Contains(r.To, e.t.Column(name)) })
	if slices.Contains(e.t.Key, e.t.Column(name)) {
		e.dropPrimaryKey()
	}

	e.dropIncluders(name, cascades)

	// Dropping the column makes its constraints and indexes inactive. They become active again if the drop is
	// reverted.
	e.req.Drop = []string{name}
	e.save()
	for _, v := range views {
		if e.hasChanged(v) {
			refuseDependents(cascades, what, "view "+v.Name)
			e.dropView(v.Name, true)
		}
	}
}

func (e *tableEdit) renameColumn(from, to string) {
	if e.t.Column(to) >= 0 || to == hiddenKey().Name {
		fail(codeDuplicateColumn, "column %q of relation %q already exists", to, e.t.Name)
	}
	views := e.viewsOn(e.t.Name)
	e.req.Rename = []edit.ColumnRename{{From: from, To: to}}
	e.save()

	var list []string
	for _, c := range e.t.Columns {
		switch {
		case c.Name == to:
			list = append(list, lexer.Quote(to)+" AS "+lexer.Quote(from))
		case !c.IsHidden:
			list = append(list, lexer.Quote(c.Name))
		}
	}
	for _, v := range views {
		if e.hasChanged(v) {
			e.writeView(v.Name, v.Redirect(e.t.Name, "(SELECT "+strings.Join(list, ", ")+" FROM "+e.qualify(e.t.Name)+")"))
		}
	}
}

// setType changes the type of a column. It rewrites only the values whose stored form changes.
func (e *tableEdit) setType(at int, a *pgparse.Action) {
	old, views := e.t.Columns[at], e.viewsOn(e.t.Name)
	next := e.columnOf(old.Name, a.Type)
	using := a.Value
	if using == nil {
		using = &pgparse.Expression{Expr: &pgparse.Expr{Op: pgparse.Column, Names: []string{old.Name}}, Source: lexer.Quote(old.Name)}
	}
	e.compile(using.Expr, next.ForQuery())
	if slices.ContainsFunc(e.t.Columns, func(c pgschema.Column) bool { return e.mentions(c.Generated, old.Name) }) {
		fail(pgparse.CodeUnsupported, "cannot alter type of a column used by a generated column")
	}

	next.ID = old.ID
	conversion := e.describeConversion(next, using.Source)
	if sqledit.HashesLiteral(using.Source) {
		conversion.Using = ""
	}
	changes := e.changesValues(old, next, using.Source)
	switch key := e.t.Constraints; {
	case !changes && old.Storage == next.Storage && classOf(old.Type) == classOf(next.Type):
		e.retype(old, next, "")
	case slices.Contains(e.t.Key, at):
		primary, names := key[0], e.t.Names(e.t.Key)
		e.suspendConstraints(func([]int) bool { return true }, func() {
			e.dropPrimaryKey()
			e.retype(old, next, using.Source)
			primary.Columns = columnsOf(e.t, names...)
			e.setPrimaryKey(primary)
		})
	default:
		e.suspendConstraints(func(columns []int) bool { return slices.Contains(columns, at) }, func() { e.retype(old, next, using.Source) })
	}
	if changes || !keepsValues(old, next, using.Expr) {
		e.noteConversion(conversion)
	}
	for _, v := range views {
		if e.hasChanged(v) {
			fail(pgparse.CodeUnsupported, "cannot alter type of a column used by a view or rule")
		}
	}
}

// retype changes the type of a column. If using is not empty, it also sets the column to the values of that
// expression.
func (e *tableEdit) retype(old, next pgschema.Column, using string) {
	puts := e.w.Script.NewConversion()
	if using != "" {
		puts = e.convertValues(old, next, using)
	}
	e.dropRulesOn(e.t.Column(old.Name), lang.RuleCheck, lang.RuleDefault)
	if stored, _ := e.t.Schema.Column(old.Name); !puts.IsEmpty() || stored.Digits > 0 && !slices.Contains(e.t.Key, e.t.Column(old.Name)) {
		e.req.Columns = []table.Column{{Name: old.Name, Type: value.TypeAny}} // temporary; fits old and new values
		e.save()
	}
	e.writeValues(puts)

	e.declareType(&next)
	at := e.t.Column(old.Name)
	e.t.Columns[at] = next
	switch {
	case old.Identity != pgschema.NoIdentity:
		e.changeSequence(old.Sequence, pgparse.SequenceOptions{Type: &pgparse.Type{Name: next.Type.Info().Name}})
		e.columnNote(pgschema.SequenceNote, &next, pgschema.Encode(old.Sequence))
	case old.Default != "":
		e.columnNote(pgschema.DefaultNote, &next, "")
		e.setDefault(at, parseExpression(old.Default))
	}
	e.save()
}

func (r *runner) rename(c *pgparse.Rename) {
	if c.Kind == typeKind {
		r.renameEnum(c)
		return
	}
	kind := c.Kind
	if found := r.relation(storedName(c.Name)).kind; kind == tableKind && found != "" {
		kind = found
	}
	from, to := r.find(kind, c.Name, c.IfExists), pgparse.ObjectName{Schema: c.Name.Schema, Name: c.To}
	if from == "" || !r.checkNameIsFree(to, false) {
		return
	}

	views := r.viewsOn(from)
	switch kind {
	case tableKind:
		r.renameTable(from, storedName(to))
	case indexKind:
		e := r.edit(r.relation(from).table.Name)
		if k := e.t.Constraint(c.Name.Name); k != nil {
			e.renameConstraint(k, c.To)
		} else {
			x := e.index(c.Name.Name)
			e.removeIndex(x)
			x.Name = c.To
			e.addIndex(x)
		}
		e.save()
	case viewKind:
		renamed := r.view(from)
		renamed.Name = storedName(to)
		r.storeView(renamed)
		r.writeView(from, "")
		r.moveComment(pgschema.ViewObject, from, storedName(to))
	case sequenceKind:
		r.renameSequence(from, storedName(to))
	}
	for _, v := range views {
		r.writeView(v.Name, v.Redirect(from, r.qualify(storedName(to))))
	}
}
