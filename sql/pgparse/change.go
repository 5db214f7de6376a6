package pgparse

import (
	"strings"

	"aergo/sql/lexer"
)

func (p *parser) isChange() bool {
	return p.Is("insert", "update", "delete") || p.Has("replace", "into")
}

// change reads an INSERT, an UPDATE or a DELETE after its WITH.
func (p *parser) change(common []*CommonTable) *Change {
	p.enter()
	defer p.leave()

	c := &Change{With: common, Verb: p.text()}
	p.result.Writes = true
	switch c.Verb {
	case "insert", "replace":
		p.result.IsMixed = p.result.IsMixed || c.Verb == "replace" || p.Is("or")
		if c.Verb == "replace" || p.Accept("or", "replace") {
			c.Verb, c.OnKey = "insert", "replace"
		} else if p.Accept("or", "ignore") {
			c.OnKey = "ignore"
		} else { // any error ends the statement, as these ask
			_ = p.Accept("or", "abort") || p.Accept("or", "fail") || p.Accept("or", "rollback")
		}
		p.expect("into")
		c.Table = p.changedTable(false)
		p.insert(c)
	case "update":
		c.Table = p.changedTable(true)
		c.Set = p.assignments()
		if p.Accept("from") {
			c.From = p.sources()
		}
	default:
		p.expect("from")
		c.Table = p.changedTable(true)
		if p.Accept("using") {
			c.From = p.sources()
		}
	}

	if c.Verb != "insert" {
		p.refuseIfNext("where", "current", "of")
		c.Where = p.clause("where")
	}
	if p.Accept("returning") {
		c.Returning = p.items()
	}
	return c
}

// changedTable reads the target table of a change, and its alias. The alias needs AS unless allowsBareAlias
// is set.
func (p *parser) changedTable(allowsBareAlias bool) *Source {
	p.Accept("only")
	s := &Source{At: p.Next().At + 1}
	for s.Name = p.name(); p.Accept("."); {
		s.Schema, s.Name = s.Name, p.label()
	}
	p.result.Tables, p.result.Targets = append(p.result.Tables, s), append(p.result.Targets, s)
	if p.Has("as", "of") {
		panic(Unsupported("changing an earlier revision"))
	}
	if p.Accept("as") || allowsBareAlias && p.isName() && !p.Is("set") {
		s.Alias = p.name()
	}
	return s
}

// changedColumn reads the name of a column to write. The name of a nested field contains dots.
func (p *parser) changedColumn() string {
	names := p.dotted(p.name())
	if p.Is("[") {
		panic(Unsupported("assignments to elements of arrays"))
	}
	return strings.Join(names, ".")
}

func (p *parser) changedColumns() []string {
	p.expect("(")
	names := lexer.List(&p.Cursor, p.changedColumn)
	checkColumnCount(len(names) - 1)
	p.expect(")")
	return names
}

// insert reads the part of an INSERT between the table and RETURNING.
func (p *parser) insert(c *Change) {
	if next := p.Peek(1).Word; p.Is("(") && next != "select" && next != "with" && next != "(" && (next != "values" || p.Peek(2).Word != "(") {
		c.Columns = p.changedColumns()
	}
	if p.Accept("overriding", "system", "value") {
		c.Overriding = "system"
	} else if p.Accept("overriding", "user", "value") {
		c.Overriding = "user"
	}
	if !p.Accept("default", "values") {
		c.Query = p.query()
	}
	if c.OnKey != "" || !p.Accept("on", "conflict") {
		return
	}

	c.Conflict = &Conflict{}
	if p.Accept("on", "constraint") {
		c.Conflict.Constraint = p.name()
	} else if p.Accept("(") {
		c.Conflict.Elements = lexer.List(&p.Cursor, p.primary)
		checkColumnCount(len(c.Conflict.Elements) - 1)
		p.expect(")")
		c.Conflict.Where = p.clause("where")
	}
	p.expect("do")
	if p.Accept("nothing") {
		return
	}
	if c.Conflict.Elements == nil && c.Conflict.Constraint == "" {
		panic(p.errorHere("ON CONFLICT DO UPDATE requires inference specification or constraint name"))
	}
	p.expect("update")
	c.Set = p.assignments()
	c.Where = p.clause("where")
}

// assignments reads a SET clause.
func (p *parser) assignments() []Assignment {
	p.expect("set")
	all := lexer.List(&p.Cursor, func() (a Assignment) {
		a.IsList = p.Is("(")
		if a.IsList {
			a.Columns = p.changedColumns()
		} else {
			a.Columns = []string{p.changedColumn()}
		}
		p.expect("=")
		a.Value = p.value()
		return a
	})
	checkColumnCount(len(all) - 1)
	return all
}
