package pgparse

import (
	"cmp"
	"strings"

	"aergo/sql/lexer"
)

// maxTableColumns is the number of columns that a table of Postgres can have.
const maxTableColumns = 1600

func (p *parser) createTable(isTemporary bool) *Definition {
	t := &CreateTable{IfNotExists: p.Accept("if", "not", "exists"), Name: p.objectName()}
	if isTemporary && cmp.Or(t.Name.Schema, TemporarySchema) != TemporarySchema {
		panic(Errorf(codeBadTable, "cannot create temporary relation in non-temporary schema"))
	} else if isTemporary {
		t.Name.Schema = TemporarySchema
	}
	p.refuseIfNext("partition", "of")
	p.refuseIfNext("of")
	if !p.Is("(") || p.Peek(2).Word == "," || p.Peek(2).Word == ")" {
		t.ColumnNames = p.names()
		p.skipStorage()
		p.onCommit(t)
		p.expect("as")
		t.Query = p.query()
		t.HasNoData = !p.Accept("with", "data") && p.Accept("with", "no", "data")
		return &Definition{Tag: "CREATE TABLE AS", Command: t}
	}

	p.expect("(")
	for more := !p.Is(")"); more; more = p.Accept(",") {
		if t.Name.Schema == TemporarySchema && t.Columns == nil && t.Like == nil && p.Accept("like") {
			t.Like = p.like()
			continue
		}
		p.refuseIfNext("like")
		if p.isTableConstraint() {
			t.Constraints = append(t.Constraints, p.tableConstraint())
			continue
		}
		if len(t.Columns) == maxTableColumns {
			panic(Errorf("54011", "tables can have at most %d columns", maxTableColumns))
		}
		column, constraints := p.columnDefinition()
		t.Columns = append(t.Columns, column)
		t.Constraints = append(t.Constraints, constraints...)
	}
	p.expect(")")
	p.refuseIfNext("inherits")
	p.refuseIfNext("partition", "by")
	p.Accept("using", "heap")
	p.skipStorage()
	p.onCommit(t)
	return &Definition{Tag: "CREATE TABLE", Command: t}
}

const codeBadTable = "42P16"

func (p *parser) onCommit(t *CreateTable) {
	switch {
	case !p.Accept("on", "commit"):
	case t.Name.Schema != TemporarySchema:
		panic(Errorf(codeBadTable, "ON COMMIT can only be used on temporary tables"))
	case p.Accept("drop"):
		t.OnCommit = "drop"
	case p.Accept("delete", "rows"):
		t.OnCommit = "delete"
	default:
		p.expect("preserve", "rows")
	}
}

// like reads the table and the options after LIKE.
func (p *parser) like() *Like {
	name := p.objectName()
	like := &Like{Table: &Source{Schema: name.Schema, Name: name.Name}, Including: map[string]bool{}}
	p.result.Tables = append(p.result.Tables, like.Table)
	options := strings.Fields("all comments compression constraints defaults generated identity indexes statistics storage")
	for p.Is("including", "excluding") {
		includes := p.text() == "including"
		if !p.Is(options...) {
			p.fail("an option of LIKE")
		}
		word := p.text()
		for _, option := range options {
			if word == option || word == "all" {
				like.Including[option] = includes
			}
		}
	}
	return like
}

func (p *parser) isTableConstraint() bool {
	return p.Is("constraint", "primary", "unique", "foreign", "check") || p.Has("exclude", "using") || p.Has("exclude", "(")
}

func (p *parser) columnDefinition() (c *ColumnDefinition, constraints []*Constraint) {
	c = &ColumnDefinition{Name: p.nonEmptyName(), Type: &Type{Name: "any"}}
	if !p.Accept("any") { // ANY is aergo's own type
		c.Type = p.typeName()
	}
	mayBeNull, defaults := false, 0
	for {
		p.collation()
		name := ""
		if p.Accept("constraint") {
			name = p.truncatedName()
		}

		switch {
		case p.Accept("not", "null"):
			c.NotNull = true
		case p.Accept("null"):
			mayBeNull = true
		case p.Accept("default"):
			c.Default = p.withSource(p.value)
			defaults++
		case p.Has("generated", "always", "as", "("):
			p.expect("generated", "always", "as")
			c.Generated = p.inBrackets()
			p.expect("stored")
			defaults++
		case p.Accept("generated"):
			c.Identity = p.identity()
			defaults++
		case p.Is("primary", "unique", "references", "check"):
			constraints = append(constraints, p.constraint(name, []string{c.Name}))
		case name != "":
			p.fail("a constraint")
		case defaults > 1:
			panic(Errorf(CodeSyntax, "multiple default values specified for column %q", c.Name))
		case mayBeNull && (c.NotNull || c.Identity != nil):
			panic(Errorf(CodeSyntax, "conflicting NULL/NOT NULL declarations for column %q", c.Name))
		default:
			return c, constraints
		}
	}
}

// identity reads an identity clause, after GENERATED.
func (p *parser) identity() *Identity {
	id := &Identity{IsAlways: p.Accept("always")}
	if !id.IsAlways {
		p.expect("by", "default")
	}
	p.expect("as", "identity")
	if p.Is("(") {
		id.SequenceOptions = enclosed(p, p.sequenceOptions)
	}
	return id
}

func (p *parser) tableConstraint() *Constraint {
	name := ""
	if p.Accept("constraint") {
		name = p.truncatedName()
	}
	return p.constraint(name, nil)
}

// constraint reads a constraint after its name. column holds the column's name for a column constraint, and
// is nil for a table constraint.
func (p *parser) constraint(name string, column []string) *Constraint {
	c := &Constraint{Name: name, Columns: column}
	readColumns := func() {
		switch {
		case column != nil:
		case c.Kind != "f" && p.Accept("using", "index"):
			c.Index = p.truncatedName()
		case p.Is("("):
			c.Columns = p.names()
		default:
			p.fail("(")
		}
	}

	p.refuseIfNext("exclude")
	switch {
	case p.Accept("check"):
		c.Kind, c.Check, c.Columns = "c", p.inBrackets(), nil
		p.Accept("no", "inherit")
	case p.Accept("primary", "key"):
		c.Kind = "p"
		readColumns()
	case p.Accept("unique"):
		c.Kind = "u"
		p.refuseIfNext("nulls", "not", "distinct")
		p.Accept("nulls", "distinct")
		readColumns()
		c.Included = p.includedColumns()
	case column != nil, p.Accept("foreign", "key"):
		c.Kind = "f"
		readColumns()
		p.references(c)
	default:
		p.fail("a constraint")
	}
	p.refuseIfNext("include")
	p.skipStorage()
	p.constraintTiming(c)
	return c
}

func (p *parser) references(c *Constraint) {
	p.expect("references")
	c.Table, c.Key = p.objectName(), p.names()
	if len(c.Columns) == 1 {
		p.Accept("match", "full") // the same as MATCH SIMPLE for one column
	}
	if p.Accept("match") && !p.Accept("simple") {
		p.refuseNext("MATCH")
	}
	for p.Accept("on") {
		if p.Accept("delete") {
			c.OnDelete = p.referenceAction()
		} else {
			p.expect("update")
			c.OnUpdate = p.referenceAction()
		}
	}
}

func (p *parser) referenceAction() string {
	switch {
	case p.Accept("no", "action"):
		return ""
	case p.Is("cascade", "restrict"):
		return strings.ToUpper(p.text())
	case p.Accept("set") && p.Is("null", "default"):
		action := "SET " + strings.ToUpper(p.text())
		if p.Is("(") {
			panic(Unsupported("%s with a list of columns", action))
		}
		return action
	}
	p.fail("CASCADE, RESTRICT, NO ACTION, SET NULL or SET DEFAULT")
	return ""
}

// constraintTiming reads the clauses that say when a constraint is checked. NOT VALID is ignored: existing
// rows are always checked immediately.
func (p *parser) constraintTiming(c *Constraint) {
	for {
		switch {
		case p.Accept("deferrable"):
			c.IsDeferrable = true
		case p.Accept("initially", "deferred"):
			c.IsDeferrable, c.IsDeferred = true, true
		case p.Accept("not", "deferrable"), p.Accept("initially", "immediate"), p.Accept("not", "valid"):
		case c.IsDeferrable && c.Kind != "f":
			panic(Unsupported("DEFERRABLE except for foreign keys"))
		default:
			return
		}
	}
}

// action reads one action of ALTER TABLE.
func (p *parser) action() *Action {
	a := &Action{}
	switch {
	case p.Accept("add"):
		if p.isTableConstraint() {
			return &Action{Kind: AddConstraint, Constraints: []*Constraint{p.tableConstraint()}}
		}
		p.Accept("column")
		a.Kind, a.IsTolerant = AddColumn, p.Accept("if", "not", "exists")
		a.Column, a.Constraints = p.columnDefinition()
	case p.Accept("drop", "constraint"):
		a = &Action{Kind: DropConstraint, IsTolerant: p.Accept("if", "exists"), Name: p.truncatedName(), Cascades: p.cascades()}
	case p.Accept("drop", "column"), p.Accept("drop"):
		a = &Action{Kind: DropColumn, IsTolerant: p.Accept("if", "exists"), Name: p.name(), Cascades: p.cascades()}
	case p.Accept("rename", "constraint"):
		a = &Action{Kind: RenameConstraint, Name: p.truncatedName()}
		p.expect("to")
		a.To = p.truncatedName()
	case p.Accept("rename", "column"), p.Accept("rename"):
		a = &Action{Kind: RenameColumn, Name: p.name()}
		p.expect("to")
		a.To = p.nonEmptyName()
	case p.Accept("validate", "constraint"):
		a = &Action{Kind: CheckConstraint, Name: p.truncatedName()}
	case p.Has("alter", "constraint"):
		p.refuseIfNext("alter", "constraint")
	case p.Accept("alter", "column"), p.Accept("alter"):
		a.Name = p.name()
		p.columnAction(a)
	case p.Accept("owner", "to"), p.Accept("cluster", "on"):
		p.label()
	case p.Accept("set", "("), p.Accept("reset", "("):
		for !p.Accept(")") {
			p.take()
		}
	default:
		p.refuseNext("ALTER TABLE ...")
	}
	return a
}

// columnAction reads the action after ALTER COLUMN and the column's name.
func (p *parser) columnAction(a *Action) {
	switch {
	case p.Accept("type"), p.Accept("set", "data", "type"):
		a.Kind, a.Type = SetType, p.typeName()
		p.collation()
		if p.Accept("using") {
			a.Value = p.withSource(p.value)
		}
	case p.Accept("set", "default"):
		a.Kind, a.Value = SetDefault, p.withSource(p.value)
	case p.Accept("drop", "default"):
		a.Kind = SetDefault
	case p.Accept("set", "not", "null"):
		a.Kind = SetNotNull
	case p.Accept("drop", "not", "null"):
		a.Kind = DropNotNull
	case p.Accept("add", "generated"):
		a.Kind, a.Identity = AddIdentity, p.identity()
	case p.Accept("drop", "identity"):
		a.Kind, a.IsTolerant = DropIdentity, p.Accept("if", "exists")
	case p.Accept("set", "statistics"):
		p.signedInteger()
	case p.Accept("set", "storage"), p.Accept("set", "compression"):
		p.label()
	case p.Is("set", "restart"):
		p.identityChanges(a)
	case p.Next().Kind == lexer.Word:
		p.refuseNext("ALTER COLUMN ...")
	default:
		p.fail("TYPE, SET or DROP")
	}
}

func (p *parser) identityChanges(a *Action) {
	a.Kind, a.Identity = SetIdentity, &Identity{}
	for p.Is("restart") || p.Accept("set") {
		switch {
		case p.Accept("generated", "always"):
			a.To = "always"
		case p.Accept("generated", "by", "default"):
			a.To = "by default"
		case !p.sequenceOption(&a.Identity.SequenceOptions):
			p.refuseNext("ALTER COLUMN ... SET")
		}
	}
}
