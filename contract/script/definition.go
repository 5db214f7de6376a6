package script

import (
	"errors"
	"slices"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/exact"
)

// ParseTable reads what stands behind CREATE TABLE. The error is an *engine.Error.
func ParseTable(text string) (*engine.Table, error) {
	p, err := newParser(text)
	if err != nil {
		return nil, err
	}
	t, err := p.definition()
	if err == nil && p.now().kind != tokenEnd {
		err = p.wrong("the end of the table")
	}
	return t, err
}

// definition takes what follows CREATE TABLE.
func (p *parser) definition() (*engine.Table, error) {
	t := &engine.Table{}
	at := p.now().from
	var err error
	if t.Name, err = p.name("a table"); err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	for {
		if err := p.part(t); err != nil {
			return nil, err
		}
		if !p.accept(",") {
			break
		}
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	t.Closed = p.accept("CLOSED")
	if len(t.Key) == 0 {
		return nil, errorAt(p.source, at, "write PRIMARY KEY behind a column, or PRIMARY KEY (...)", "table %s has no key", t.Name)
	}
	named := append(slices.Clone(t.Key), columnsOf(t.Rules)...)
	for _, name := range named {
		if !slices.ContainsFunc(t.Columns, func(c engine.Column) bool { return c.Name == name }) {
			return nil, errorAt(p.source, at, "", "table %s has no column %s", t.Name, name)
		}
	}
	return t, nil
}

func columnsOf(rules []engine.Rule) (names []string) {
	for _, r := range rules {
		names = append(names, r.Columns...)
		if r.Kind == engine.RuleCheck {
			if c, err := CompileCheck(r.Check); err == nil {
				names = append(names, c.Columns()...)
			}
		}
	}
	return names
}

// part takes a column of a table, or a rule of it.
func (p *parser) part(t *engine.Table) error {
	name := ""
	if p.accept("CONSTRAINT") {
		var err error
		if name, err = p.name("a name"); err != nil {
			return err
		}
	}
	from := p.now().from
	switch {
	case p.accept("PRIMARY", "KEY"):
		columns, err := p.names()
		if err == nil && len(t.Key) > 0 {
			err = errorAt(p.source, from, "", "the table has two keys")
		}
		t.Key = columns
		return err
	case p.now().is("UNIQUE") && p.soon(1).is("("):
		p.take()
		columns, err := p.names()
		t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleUnique, Name: name, Columns: columns})
		return err
	case p.accept("FOREIGN", "KEY"):
		columns, err := p.names()
		if err != nil {
			return err
		}
		if err := p.expect("REFERENCES"); err != nil {
			return err
		}
		return p.references(t, name, columns)
	case p.now().is("CHECK") && p.soon(1).is("("):
		return p.check(t, name)
	case name != "":
		return p.wrong("a rule")
	}
	return p.column(t)
}

func (p *parser) column(t *engine.Table) error {
	at := p.now().from
	c := engine.Column{}
	var err error
	if c.Name, err = p.name("a column"); err != nil {
		return err
	}
	if slices.ContainsFunc(t.Columns, func(o engine.Column) bool { return o.Name == c.Name }) {
		return errorAt(p.source, at, "", "column %s stands twice", c.Name)
	}
	typ, size, err := p.typeName()
	if err != nil {
		return err
	}
	if c.Type = typ; size != nil {
		c.Digits = size.scale
	}
	t.Columns = append(t.Columns, c)
	if size != nil {
		t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleCheck, Check: size.rule(c.Name)})
	}
	own := []string{c.Name}
	for err == nil {
		name := ""
		if p.accept("CONSTRAINT") {
			if name, err = p.name("a name"); err != nil {
				return err
			}
		}
		switch {
		case p.accept("PRIMARY", "KEY"):
			if len(t.Key) > 0 {
				return errorAt(p.source, at, "write PRIMARY KEY (...) for a key of several columns", "the table has two keys")
			}
			t.Key = own
		case p.accept("NOT", "NULL"):
			t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleRequired, Name: name, Columns: own})
		case p.accept("UNIQUE"):
			t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleUnique, Name: name, Columns: own})
		case p.accept("REFERENCES"):
			err = p.references(t, name, own)
		case p.now().is("CHECK"):
			err = p.check(t, name)
		case p.accept("DEFAULT"):
			err = p.defaults(t, own)
		case p.accept("NULL"):
		case name != "":
			return p.wrong("a rule")
		default:
			return nil
		}
	}
	return err
}

func (p *parser) defaults(t *engine.Table, own []string) error {
	at := p.now().from
	x, err := p.prefixed()
	l, ok := x.(*literal)
	if err != nil || !ok {
		return errorAt(p.source, at, "an INSERT says what is computed", "a default is a number, a text, true, false or NULL")
	}
	t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleDefault, Columns: own, Default: l.value})
	return nil
}

func (p *parser) references(t *engine.Table, name string, columns []string) error {
	r := engine.Rule{Kind: engine.RuleReferences, Name: name, Columns: columns}
	var err error
	if r.Table, err = p.name("a table"); err != nil {
		return err
	}
	if p.now().is("(") {
		if r.Key, err = p.names(); err != nil {
			return err
		}
	}
	t.Rules = append(t.Rules, r)
	return nil
}

func (p *parser) check(t *engine.Table, name string) error {
	p.take()
	if err := p.expect("("); err != nil {
		return err
	}
	from := p.now().from
	if _, err := p.expression(); err != nil {
		return err
	}
	text := oneLine(p.source[from:p.tokens[p.at-1].to])
	if _, err := CompileCheck(text); err != nil {
		wrong := &engine.Error{}
		errors.As(err, &wrong)
		return errorAt(p.source, from, "", "the check cannot hold for rows: %s", wrong.Message)
	}
	t.Rules = append(t.Rules, engine.Rule{Kind: engine.RuleCheck, Name: name, Check: text})
	return p.expect(")")
}

// Check is a compiled condition that rows have to meet.
type Check struct {
	text    string
	x       expr
	columns []*columnRef
}

// CompileCheck compiles a condition on the columns of one row. The error is an *engine.Error.
func CompileCheck(text string) (*Check, error) {
	p, err := newParser(text)
	if err != nil {
		return nil, err
	}
	c := &Check{text: text}
	if c.x, err = p.expression(); err != nil {
		return nil, err
	}
	if p.now().kind != tokenEnd {
		return nil, p.wrong("the end of the condition")
	}
	var walk func(expr)
	walk = func(x expr) {
		switch x := x.(type) {
		case *scalar, *exists:
			err = errorAt(text, 0, "a function's REQUIRE may ask for other rows", "a condition on rows looks at one row alone")
		case *inList:
			if x.query != nil {
				err = errorAt(text, 0, "a function's REQUIRE may ask for other rows", "a condition on rows looks at one row alone")
			}
		case *function:
			if x.name == "caller" || x.name == "signed_at" {
				err = errorAt(text, x.at, "a function's REQUIRE may ask for it", "a condition on rows does not know who changes them, and when")
			}
		case *columnRef:
			if x.table != "" { // a field inside another one
				x.name, x.table = x.table+"."+x.name, ""
			}
			c.columns = append(c.columns, x)
		}
		x.parts(walk)
	}
	walk(c.x)
	slices.SortFunc(c.columns, func(a, b *columnRef) int { return a.at - b.at })
	if err == nil && neverBool(c.x) {
		err = errorAt(text, 0, "compare it with something", "that is no condition")
	}
	if err == nil && len(c.columns) == 0 {
		err = errorAt(text, 0, "", "the condition names no column")
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// neverBool says whether an expression surely comes to something else than true, false or NULL.
func neverBool(x expr) bool {
	switch x := x.(type) {
	case *literal:
		return x.value.Kind() != Bool && x.value.Kind() != Null
	case *binary:
		return slices.Contains([]string{"+", "-", "*", "/", "%", "||"}, x.op)
	case *unary:
		return x.op != "NOT"
	case *cast:
		return true
	case *function:
		return !slices.Contains([]string{"coalesce", "ifnull", "nullif", "least", "greatest"}, x.name)
	}
	return false
}

// Column returns the name of the column that the condition is, if it is nothing else.
func (c *Check) Column() (name string, alone bool) {
	x, alone := c.x.(*columnRef)
	if !alone {
		return "", false
	}
	return x.name, true
}

// Columns returns the names of the columns that the condition looks at, each once.
func (c *Check) Columns() []string {
	var names []string
	for _, x := range c.columns {
		if !slices.Contains(names, x.name) {
			names = append(names, x.name)
		}
	}
	return names
}

// Renamed returns the condition with other names of columns.
func (c *Check) Renamed(to func(name string) string) string {
	out, from := "", 0
	for _, x := range c.columns {
		out += c.text[from:x.at] + quoteName(to(x.name))
		from = x.end
	}
	return out + c.text[from:]
}

// quoteName returns a name as a program writes it.
func quoteName(name string) string {
	if t, err := lex(name); err == nil && len(t) == 2 && t[0].kind == tokenWord && !isReserved(t[0]) {
		return name
	}
	out := []byte{'"'}
	for i := range len(name) {
		if name[i] == '"' {
			out = append(out, '"')
		}
		out = append(out, name[i])
	}
	return string(append(out, '"'))
}

// Never returns why no row of a table can meet the condition, whatever it has, and nothing if one may. typeOf returns the type
// of a column.
func (c *Check) Never(typeOf func(name string) string) string {
	why := ""
	for _, try := range []struct{ number, text string }{{"7", "a"}, {"0", "7"}, {"-30", "2026-01-01"}} {
		_, err := c.Holds(func(name string) (Value, error) {
			switch typeOf(name) {
			case "text":
				return engine.OfText(try.text), nil
			case "integer", "decimal":
				n, _ := exact.Read([]byte(strings.TrimPrefix(try.number, "-")))
				if try.number[0] == '-' {
					n = n.Neg()
				}
				return engine.OfExact(n), nil
			case "bool":
				return engine.OfBool(try.number == "0"), nil
			case "bytes":
				return engine.OfBytes(try.text), nil
			}
			return Value{}, nil
		})
		refused := new(engine.Refusal)
		if !errors.As(err, &refused) {
			return ""
		}
		why = refused.Words
	}
	return why
}

// Holds says whether a row meets the condition; as in SQL it does where that is unknown. look returns the content of a
// column. An error is a *engine.Refusal, or that of look.
func (c *Check) Holds(look func(name string) (Value, error)) (bool, error) {
	m := &machine{limit: MaxCheckSteps, look: look}
	v, err := c.x.eval(m)
	if err != nil {
		return false, err
	}
	if v.Kind() != Null && v.Kind() != Bool {
		return false, refuse("the condition comes to %s, not to a bool", v.Kind())
	}
	return v.Kind() == Null || v.IsTrue(), nil
}
