package pgdefine

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

const typeKind = "type"

// enum returns the enum type of a stored name, or nil.
func (r *runner) enum(name string) *pgtype.Enum {
	if e := must(r.definitions().Enum(pgtype.EnumType(name))); e != nil && e.Name == name {
		return e
	}
	return nil
}

// findEnum returns an enum type. If the type does not exist, it fails, or returns nil if isTolerant is set.
func (r *runner) findEnum(n pgparse.ObjectName, isTolerant bool) *pgtype.Enum {
	e := r.enum(storedName(n))
	if e == nil {
		r.failOrSkip(isTolerant, pgparse.CodeUndefinedObject, "type %q does not exist", storedName(n))
	}
	return e
}

// checkTypeIsFree fails unless a new type can have a name. In Postgres each table and view is also a type.
func (r *runner) checkTypeIsFree(n pgparse.ObjectName) {
	r.checkSchema(n)
	name := storedName(n)
	if kind := r.relation(name).kind; kind == tableKind || kind == viewKind || r.enum(name) != nil {
		fail(codeDuplicateObject, "type %q already exists", n.Name)
	}
	if other := must(r.definitions().Enum(pgtype.EnumType(name))); other != nil || strings.Contains(n.Name, ".") {
		check(pgparse.Unsupported("the name %q for a type", n.Name).WithHint("choose another name"))
	}
}

func (r *runner) writeEnum(name string, labels []string) {
	isTaken := map[string]bool{}
	for _, label := range labels {
		if len(label) > pgparse.MaxNameBytes {
			fail("42602", "invalid enum label %.80q: labels must be %d bytes or less", label, pgparse.MaxNameBytes)
		}
		if isTaken[label] {
			fail(pgschema.CodeUnique, "enum label %q is listed twice", label)
		}
		isTaken[label] = true
	}
	r.writeObject(pgschema.EnumObject, name, pgschema.Encode(append([]string{}, labels...)))
}

func (r *runner) createEnum(c *pgparse.CreateEnum) {
	r.checkTypeIsFree(c.Name)
	r.writeEnum(storedName(c.Name), c.Labels)
}

func (r *runner) alterEnum(c *pgparse.AlterEnum) {
	enum := r.findEnum(c.Name, false)
	at := len(enum.Labels)
	if c.Other != nil {
		at = slices.Index(enum.Labels, *c.Other)
	}
	switch {
	case slices.Contains(enum.Labels, c.Label):
		r.failOrSkip(c.IfNotExists, codeDuplicateObject, "enum label %q already exists", c.Label)
	case at < 0:
		fail(pgparse.CodeInvalidArgument, "%q is not an existing enum label", *c.Other)
	case c.Place == pgparse.InsteadOfLabel:
		r.renameLabel(enum, at, c.Label)
	case c.Place == pgparse.AfterLabel:
		r.writeEnum(enum.Name, slices.Insert(slices.Clone(enum.Labels), at+1, c.Label))
	default:
		r.writeEnum(enum.Name, slices.Insert(slices.Clone(enum.Labels), at, c.Label))
	}
}

// enumColumn is a column of an enum type, or of arrays of it.
type enumColumn struct{ table, name string }

func (r *runner) columnsOfEnum(enum *pgtype.Enum) (all []enumColumn) {
	for _, t := range must(r.definitions().Tables()) {
		for _, c := range t.Columns {
			if c.Type.Scalar() == enum.Type {
				all = append(all, enumColumn{t.Name, c.Name})
			}
		}
	}
	return all
}

// findExpression returns a description of the first view, check, index or computed value whose text satisfies
// test, or "". It skips the constant defaults of columns of the type enum. Expressions are stored as they
// were written, so they cannot be updated when the type changes.
func (r *runner) findExpression(enum *pgtype.Enum, test func(text string) bool) string {
	for _, v := range must(r.definitions().Views()) {
		if test(v.Query) {
			return "view " + v.Name
		}
	}
	for _, t := range must(r.definitions().Tables()) {
		for _, c := range t.Columns {
			if test(c.Generated) || test(c.Default) && (c.Type.Scalar() != enum.Type || !isConstant(must(pgparse.ParseExpr(c.Default)))) {
				return "column " + c.Name + " of table " + t.Name
			}
		}
		for _, c := range t.Constraints {
			if test(c.Check) {
				return "constraint " + c.Name
			}
		}
		for _, x := range t.Indexes {
			if test(x.Where) || slices.ContainsFunc(x.Elements, func(e pgschema.IndexElement) bool { return test(e.Value) }) {
				return "index " + x.Name
			}
		}
	}
	return ""
}

// findCast is like findExpression, and looks for an expression that contains a cast to the given enum type.
func (r *runner) findCast(enum *pgtype.Enum) string {
	return r.findExpression(enum, func(text string) (found bool) {
		pgschema.ReplaceTypes(text, func(name string) string {
			found = found || name == enum.Name
			return ""
		})
		return found
	})
}

func refuseWhileUsed(change, user string) {
	if user != "" {
		check(pgparse.Unsupported("%s that %s names", change, user).WithHint("drop that definition first, and make it again afterwards"))
	}
}

// renameLabel renames a label, and rewrites the rows and defaults that use it, since they store its text.
// Both labels exist during the rewrite.
func (r *runner) renameLabel(enum *pgtype.Enum, at int, to string) {
	from := enum.Labels[at]
	refuseWhileUsed("renaming a label", r.findExpression(enum, func(text string) bool {
		for t := range lexer.Postgres.Tokens(text) {
			if t.Kind == lexer.String && (t.Unquoted() == from || strings.HasPrefix(t.Unquoted(), "{") && strings.Contains(t.Unquoted(), from)) {
				return true
			}
		}
		return false
	}))
	r.writeEnum(enum.Name, append(slices.Clone(enum.Labels), to))

	replace := func(c pgschema.Column, operand string) string {
		if c.Type.IsEnum() {
			return "CASE WHEN " + operand + " = " + lexer.Literal(from) + " THEN " + lexer.Literal(to) + " ELSE " + operand + " END"
		}
		return "array_replace(" + operand + ", " + lexer.Literal(from) + ", " + lexer.Literal(to) + ")"
	}
	rewrite := func(each enumColumn) {
		e := r.edit(each.table)
		position := e.t.Column(each.name)
		c, name := e.t.Columns[position], lexer.Quote(each.name)
		if c.Default != "" && isConstant(must(pgparse.ParseExpr(c.Default))) {
			renamed := e.evaluate(must(pgparse.ParseExpr(replace(c, c.Default))), c.ForQuery())
			e.replaceDefault(position, parseExpression(lexer.Literal(pgtype.Show(nil, c.Type, renamed))))
			e.save()
		}
		r.query("UPDATE "+lexer.Quote(each.table)+" SET "+name+" = "+replace(c, name)+" WHERE "+name+" <> "+replace(c, name), nil)
	}
	columns := r.columnsOfEnum(enum)
	r.withoutConstraints(columns, func() {
		for _, each := range columns {
			rewrite(each)
		}
	})
	r.writeEnum(enum.Name, slices.Replace(slices.Clone(enum.Labels), at, at+1, to))
}

// withoutConstraints runs change with the constraints on columns suspended, so that it triggers no foreign
// key action.
func (r *runner) withoutConstraints(columns []enumColumn, change func()) {
	if len(columns) == 0 {
		change()
		return
	}
	e := r.edit(columns[0].table)
	at := e.t.Column(columns[0].name)
	e.suspendConstraints(func(used []int) bool { return slices.Contains(used, at) }, func() { r.withoutConstraints(columns[1:], change) })
}

func (r *runner) renameEnum(c *pgparse.Rename) {
	old, to := r.findEnum(c.Name, false), pgparse.ObjectName{Schema: r.splitName(storedName(c.Name)).Schema, Name: c.To}
	r.checkTypeIsFree(to)
	refuseWhileUsed("renaming a type", r.findCast(old))

	next := pgtype.NewEnum(storedName(to), old.Labels)
	r.writeEnum(next.Name, next.Labels)
	for _, each := range r.columnsOfEnum(old) {
		e := r.edit(each.table)
		column := &e.t.Columns[e.t.Column(each.name)]
		column.Enum = next
		e.columnNote(pgschema.TypeNote, column, column.TypeNoteText())
		if text := e.t.Schema.Note(pgschema.NoteName(pgschema.DefaultNote, column.ID)); text != "" && isConstant(must(pgparse.ParseExpr(text))) {
			e.columnNote(pgschema.DefaultNote, column, pgschema.ReplaceTypes(text, func(string) string { return pgschema.QuoteStored(next.Name) }))
		}
		e.save()
	}
	r.writeObject(pgschema.EnumObject, old.Name, "")
	r.moveComment(pgschema.EnumObject, old.Name, next.Name)
}

func (r *runner) dropEnum(enum *pgtype.Enum, cascades bool) {
	for _, each := range r.columnsOfEnum(enum) {
		refuseDependents(cascades, "type "+enum.Name, "column "+each.name+" of table "+each.table)
		if e := r.edit(each.table); e.t.Column(each.name) >= 0 { // a generated column may have been dropped along with another column
			e.dropColumn(each.name, true)
		}
	}
	if user := r.findCast(enum); user != "" {
		refuseDependents(cascades, "type "+enum.Name, user)
		refuseWhileUsed("dropping a type", user)
	}
	r.writeObject(pgschema.EnumObject, enum.Name, "")
	r.setComment(pgschema.EnumObject, enum.Name, "")
}
