package syntax

import (
	"slices"
	"strings"
)

// statements takes statements up to one of the words, which it leaves.
func (p *parser) statements(until ...string) ([]Statement, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.now().from, "", "statements are nested deeper than %d", maxNested)
	}
	seen := len(p.inSight)
	var out []Statement
	for !slices.ContainsFunc(until, p.now().is) {
		at := p.place()
		s, err := p.statement()
		if err != nil {
			return nil, err
		}
		*s.Begins() = at
		out = append(out, s)
		if err := p.expect(";"); err != nil {
			return nil, err
		}
	}
	clear(p.inSight[seen:]) // what a block names is out of sight behind it
	return out, nil
}

func (p *parser) statement() (Statement, error) {
	switch {
	case p.accept("REQUIRE"):
		return p.require()
	case p.accept("LET"):
		return p.let()
	case p.accept("IF"):
		return p.conditional()
	case p.accept("FOR"):
		return p.loop()
	case p.accept("INSERT", "INTO"):
		s, err := p.insert()
		if err == nil && p.now().is("ON") {
			err = p.errorAt(p.now().from, "write IF EXISTS (SELECT ...) THEN UPDATE ...; ELSE INSERT ...; END IF", "a function knows no ON CONFLICT")
		}
		return s, err
	case p.accept("UPDATE"):
		return p.update()
	case p.accept("DELETE", "FROM"):
		s, err := p.table(nil)
		if err != nil {
			return nil, err
		}
		d := &Delete{Source: s}
		if p.accept("WHERE") {
			d.Where, err = p.conditions()
		}
		return d, err
	case p.accept("EMIT"):
		name, err := p.name("an event")
		if err != nil {
			return nil, err
		}
		if err := p.expect("("); err != nil {
			return nil, err
		}
		args, err := p.list()
		return &Emit{Name: name, Args: args}, err
	case p.accept("CALL"):
		return p.call()
	case p.acceptNew("SEND"):
		return p.send()
	case p.acceptNew("TRY"):
		return p.try()
	case p.accept("RETURN"):
		if p.edition >= Second && p.now().is(";") {
			return &Return{}, nil
		}
		x, err := p.expression()
		return &Return{X: x}, err
	case p.edition >= Second:
		return nil, p.wrong("a statement (REQUIRE, LET, IF, FOR, TRY, INSERT, UPDATE, DELETE, EMIT, CALL, SEND or RETURN)")
	}
	return nil, p.wrong("a statement (REQUIRE, LET, IF, FOR, INSERT, UPDATE, DELETE, EMIT, CALL or RETURN)")
}

func (p *parser) require() (Statement, error) {
	from := p.now().from
	x, err := p.expression()
	if err != nil {
		return nil, err
	}
	r := &Require{Condition: x, Text: oneLine(p.source[from:p.tokens[p.at-1].to])}
	if p.accept("ELSE") {
		r.Words, err = p.expression()
	}
	return r, err
}

// oneLine returns a text with single spaces.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

func (p *parser) let() (Statement, error) {
	at := p.now().from
	name, err := p.name("a variable")
	if err != nil {
		return nil, err
	}
	if err := p.expect("="); err != nil {
		return nil, err
	}
	l := &Let{}
	if place := p.place(); p.accept("CALL") {
		if l.Call, err = p.call(); err == nil {
			l.Call.Place = place
		}
	} else {
		l.X, err = p.expression()
	}
	if err != nil {
		return nil, err
	}
	if l.Slot = p.find(name); l.Slot < 0 {
		l.Slot = p.declare(name, at)
	}
	return l, nil
}

func (p *parser) conditional() (Statement, error) {
	s := &If{}
	for {
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		if err := p.expect("THEN"); err != nil {
			return nil, err
		}
		body, err := p.statements("ELSEIF", "ELSIF", "ELSE", "END")
		if err != nil {
			return nil, err
		}
		s.Conditions, s.Bodies = append(s.Conditions, x), append(s.Bodies, body)
		if p.accept("ELSEIF") || p.accept("ELSIF") || p.accept("ELSE", "IF") {
			continue
		}
		var otherwise []Statement
		if p.accept("ELSE") {
			if otherwise, err = p.statements("END"); err != nil {
				return nil, err
			}
		}
		s.Bodies = append(s.Bodies, otherwise)
		s.Assigns = assigned(s.Bodies...)
		if err := p.expect("END"); err != nil {
			return nil, err
		}
		return s, p.expect("IF")
	}
}

// loop takes what follows FOR.
func (p *parser) loop() (Statement, error) {
	at := p.now().from
	name, err := p.name("a name for each row")
	if err != nil {
		return nil, err
	}
	if err := p.expect("IN"); err != nil {
		return nil, err
	}
	if p.edition >= Second && !p.isLoopOverRows() {
		return p.loopOverValues(name, at)
	}

	s := &ForRows{Name: name}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	if s.Query, err = p.inner(); err != nil {
		return nil, err
	}
	s.Body, err = p.loopBody()
	s.Assigns = assigned(s.Body)
	return s, err
}

// isLoopOverRows says whether a query in brackets follows that is not part of a longer expression.
func (p *parser) isLoopOverRows() bool {
	if !p.now().is("(") || !p.soon(1).is("SELECT") {
		return false
	}

	behind := 1
	for open := 1; open > 0 && p.soon(behind).kind != tokenEnd; behind++ {
		if t := p.soon(behind); t.is("(") {
			open++
		} else if t.is(")") {
			open--
		}
	}
	return p.soon(behind).kind != tokenSymbol
}

func (p *parser) loopOverValues(name string, at int) (Statement, error) {
	s := &ForValues{}
	var err error
	if s.Over, err = p.expression(); err != nil {
		return nil, err
	}
	if p.accept("..") {
		if s.Last, err = p.expression(); err != nil {
			return nil, err
		}
	}

	s.Slot = p.declare(name, at)
	s.Body, err = p.loopBody()
	s.Assigns, p.inSight[s.Slot] = assigned(s.Body), ""
	return s, err
}

// loopBody takes LOOP ... END LOOP.
func (p *parser) loopBody() ([]Statement, error) {
	if err := p.expect("LOOP"); err != nil {
		return nil, err
	}
	return p.block("LOOP")
}

// block takes statements, END and a word.
func (p *parser) block(word string) ([]Statement, error) {
	body, err := p.statements("END")
	if err != nil {
		return nil, err
	}
	p.take()
	return body, p.expect(word)
}

// try takes what follows TRY.
func (p *parser) try() (Statement, error) {
	s := &Try{Slot: -1}
	var err error
	if s.Body, err = p.statements("CATCH", "END"); err != nil {
		return nil, err
	}
	if err := p.expect("CATCH"); err != nil {
		return nil, err
	}

	if p.accept("(") {
		at := p.now().from
		name, err := p.name("a name for the words")
		if err != nil {
			return nil, err
		}
		if err := p.expect(")"); err != nil {
			return nil, err
		}
		s.Slot = p.declare(name, at)
		defer func() { p.inSight[s.Slot] = "" }()
	}
	s.Handler, err = p.block("TRY")
	s.Assigns = assigned(s.Body, s.Handler)
	return s, err
}

// assigned returns the slots of the variables that statements set.
func assigned(bodies ...[]Statement) (slots []int) {
	EachStatement(slices.Concat(bodies...), func(s Statement) {
		if l, ok := s.(*Let); ok {
			slots = append(slots, l.Slot)
		}
	})
	return slots
}

func (p *parser) insert() (Statement, error) {
	s := &Insert{}
	var err error
	if s.Table, _, err = p.tableName(); err != nil {
		return nil, err
	}
	if s.Columns, err = p.names(); err != nil {
		return nil, err
	}
	if p.now().is("SELECT") {
		s.Query, err = p.query()
		return s, err
	}
	if err := p.expect("VALUES"); err != nil {
		return nil, err
	}
	for {
		from := p.now().from
		if err := p.expect("("); err != nil {
			return nil, err
		}
		row, err := p.list()
		if err != nil {
			return nil, err
		}
		if len(row) != len(s.Columns) {
			return nil, p.errorAt(from, "", "%d values stand for %d columns", len(row), len(s.Columns))
		}
		s.Rows = append(s.Rows, row)
		if !p.accept(",") {
			return s, nil
		}
	}
}

func (p *parser) update() (Statement, error) {
	t, err := p.table(nil)
	if err != nil {
		return nil, err
	}
	s := &Update{Source: t}
	if err := p.expect("SET"); err != nil {
		return nil, err
	}
	for {
		at := p.now().from
		name, err := p.name("a column")
		if err != nil {
			return nil, err
		}
		if slices.Contains(s.Columns, name) {
			return nil, p.errorAt(at, "", "column %s is set twice", name)
		}
		if err := p.expect("="); err != nil {
			return nil, err
		}
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		s.Columns, s.Values = append(s.Columns, name), append(s.Values, x)
		if !p.accept(",") {
			break
		}
	}
	if p.accept("WHERE") {
		s.Where, err = p.conditions()
	}
	return s, err
}

// call takes what follows CALL.
func (p *parser) call() (*Call, error) {
	c, first := &Call{}, p.now()
	var err error
	if c.Name, err = p.name("a function"); err != nil {
		return nil, err
	}
	if p.accept(".") {
		if slot := p.find(c.Name); slot >= 0 && first.kind == tokenWord && p.edition >= Second {
			c.Through = &Variable{Slot: slot, Name: c.Name, At: first.from}
		} else {
			c.Contract = c.Name
		}
		if c.Name, err = p.name("a function"); err != nil {
			return nil, err
		}
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	c.Args, err = p.list()
	return c, err
}
