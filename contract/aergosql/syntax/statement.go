package syntax

import (
	"slices"
	"strings"
)

// parseStatements parses statements up to any of the keywords in until, which it does not consume.
func (p *parser) parseStatements(until ...string) ([]Statement, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.current().from, "", "statements are nested deeper than %d", maxNested)
	}
	seen := len(p.inScope)
	var out []Statement
	for !slices.ContainsFunc(until, p.current().is) {
		at := p.position()
		s, err := p.parseStatement()
		if err != nil {
			return nil, err
		}
		*s.Begins() = at
		out = append(out, s)
		if err := p.expect(";"); err != nil {
			return nil, err
		}
	}
	clear(p.inScope[seen:]) // the block's variables go out of scope
	return out, nil
}

func (p *parser) parseStatement() (Statement, error) {
	switch {
	case p.accept("REQUIRE"):
		return p.parseRequire()
	case p.accept("LET"):
		return p.parseLet()
	case p.accept("IF"):
		return p.parseIf()
	case p.accept("FOR"):
		return p.parseFor()
	case p.accept("INSERT", "INTO"):
		s, err := p.parseInsert()
		if err == nil && p.current().is("ON") {
			err = p.errorAt(p.current().from, "write IF EXISTS (SELECT ...) THEN UPDATE ...; ELSE INSERT ...; END IF",
				"ON CONFLICT is not supported in functions")
		}
		return s, err
	case p.accept("UPDATE"):
		return p.parseUpdate()
	case p.accept("DELETE", "FROM"):
		s, err := p.parseTableRef(nil)
		if err != nil {
			return nil, err
		}
		d := &Delete{Source: s}
		if p.accept("WHERE") {
			d.Where, err = p.parseConjuncts()
		}
		return d, err
	case p.accept("EMIT"):
		name, err := p.parseName("an event")
		if err != nil {
			return nil, err
		}
		args, err := p.parseArguments()
		return &Emit{Name: name, Args: args}, err
	case p.accept("CALL"):
		return p.parseCall()
	case p.acceptSecondEdition("SEND"):
		return p.parseSend()
	case p.acceptSecondEdition("TRY"):
		return p.parseTry()
	case p.accept("RETURN"):
		if p.edition >= Second && p.current().is(";") {
			return &Return{}, nil
		}
		x, err := p.parseExpr()
		return &Return{X: x}, err
	case p.edition >= Second:
		return nil, p.expected("a statement (REQUIRE, LET, IF, FOR, TRY, INSERT, UPDATE, DELETE, EMIT, CALL, SEND or RETURN)")
	}
	return nil, p.expected("a statement (REQUIRE, LET, IF, FOR, INSERT, UPDATE, DELETE, EMIT, CALL or RETURN)")
}

func (p *parser) parseRequire() (Statement, error) {
	from := p.current().from
	x, err := p.parseExpr()
	if err != nil {
		return nil, err
	}
	r := &Require{Condition: x, Text: p.sourceSince(from)}
	if p.accept("ELSE") {
		r.Words, err = p.parseExpr()
	}
	return r, err
}

// oneLine collapses each run of white space in s to a single space.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

func (p *parser) parseLet() (Statement, error) {
	at := p.current().from
	name, err := p.parseName("a variable")
	if err != nil {
		return nil, err
	}
	if err := p.expect("="); err != nil {
		return nil, err
	}
	l := &Let{}
	if pos := p.position(); p.accept("CALL") {
		if l.Call, err = p.parseCall(); err == nil {
			l.Call.Position = pos
		}
	} else {
		l.X, err = p.parseExpr()
	}
	if err != nil {
		return nil, err
	}
	l.Slot = p.lookupVariable(name)
	if l.Slot < 0 {
		l.Slot = p.declare(name, at)
	}
	return l, nil
}

func (p *parser) parseIf() (Statement, error) {
	s := &If{}
	for {
		x, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		if err := p.expect("THEN"); err != nil {
			return nil, err
		}
		body, err := p.parseStatements("ELSEIF", "ELSIF", "ELSE", "END")
		if err != nil {
			return nil, err
		}
		s.Conditions, s.Bodies = append(s.Conditions, x), append(s.Bodies, body)
		if p.accept("ELSEIF") || p.accept("ELSIF") || p.accept("ELSE", "IF") {
			continue
		}
		var otherwise []Statement
		if p.accept("ELSE") {
			if otherwise, err = p.parseStatements("END"); err != nil {
				return nil, err
			}
		}
		s.Bodies = append(s.Bodies, otherwise)
		s.Assigns = assignedSlots(s.Bodies...)
		if err := p.expect("END"); err != nil {
			return nil, err
		}
		return s, p.expect("IF")
	}
}

// parseFor parses a loop after the keyword FOR.
func (p *parser) parseFor() (Statement, error) {
	at := p.current().from
	name, err := p.parseName("a name for each row")
	if err != nil {
		return nil, err
	}
	if err := p.expect("IN"); err != nil {
		return nil, err
	}
	if p.edition >= Second && !p.isLoopOverRows() {
		return p.parseForValues(name, at)
	}

	s := &ForRows{Name: name}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	if s.Query, err = p.parseSubquery(); err != nil {
		return nil, err
	}
	s.Body, err = p.parseLoopBody()
	s.Assigns = assignedSlots(s.Body)
	return s, err
}

// isLoopOverRows reports whether a parenthesized query follows that is not part of a longer expression.
func (p *parser) isLoopOverRows() bool {
	if !p.current().is("(") || !p.peek(1).is("SELECT") {
		return false
	}

	ahead := 1
	for open := 1; open > 0 && p.peek(ahead).kind != tokenEnd; ahead++ {
		if t := p.peek(ahead); t.is("(") {
			open++
		} else if t.is(")") {
			open--
		}
	}
	return p.peek(ahead).kind != tokenSymbol
}

func (p *parser) parseForValues(name string, at int) (Statement, error) {
	s := &ForValues{}
	var err error
	if s.Over, err = p.parseExpr(); err != nil {
		return nil, err
	}
	if p.accept("..") {
		if s.Last, err = p.parseExpr(); err != nil {
			return nil, err
		}
	}

	s.Slot = p.declare(name, at)
	s.Body, err = p.parseLoopBody()
	s.Assigns, p.inScope[s.Slot] = assignedSlots(s.Body), ""
	return s, err
}

// parseLoopBody parses LOOP ... END LOOP.
func (p *parser) parseLoopBody() ([]Statement, error) {
	if err := p.expect("LOOP"); err != nil {
		return nil, err
	}
	return p.parseBlock("LOOP")
}

// parseBlock parses statements followed by END and the given keyword.
func (p *parser) parseBlock(word string) ([]Statement, error) {
	body, err := p.parseStatements("END")
	if err != nil {
		return nil, err
	}
	p.advance()
	return body, p.expect(word)
}

// parseTry parses a statement after the keyword TRY.
func (p *parser) parseTry() (Statement, error) {
	s := &Try{Slot: -1}
	var err error
	if s.Body, err = p.parseStatements("CATCH", "END"); err != nil {
		return nil, err
	}
	if err := p.expect("CATCH"); err != nil {
		return nil, err
	}

	if p.accept("(") {
		at := p.current().from
		name, err := p.parseName("a name for the error message")
		if err != nil {
			return nil, err
		}
		if err := p.expect(")"); err != nil {
			return nil, err
		}
		s.Slot = p.declare(name, at)
		defer func() { p.inScope[s.Slot] = "" }()
	}
	s.Handler, err = p.parseBlock("TRY")
	s.Assigns = assignedSlots(s.Body, s.Handler)
	return s, err
}

// assignedSlots returns the indexes of the variables that the given statements assign to.
func assignedSlots(bodies ...[]Statement) (slots []int) {
	EachStatement(slices.Concat(bodies...), func(s Statement) {
		if l, ok := s.(*Let); ok {
			slots = append(slots, l.Slot)
		}
	})
	return slots
}

func (p *parser) parseInsert() (Statement, error) {
	s := &Insert{}
	var err error
	if s.Table, _, err = p.parseTableName(); err != nil {
		return nil, err
	}
	if s.Columns, err = p.parseNames(); err != nil {
		return nil, err
	}
	if p.current().is("SELECT") {
		s.Query, err = p.parseQuery()
		return s, err
	}
	if err := p.expect("VALUES"); err != nil {
		return nil, err
	}
	for {
		from := p.current().from
		row, err := p.parseArguments()
		if err != nil {
			return nil, err
		}
		if len(row) != len(s.Columns) {
			return nil, p.errorAt(from, "", "%d values are given for %d columns", len(row), len(s.Columns))
		}
		s.Rows = append(s.Rows, row)
		if !p.accept(",") {
			return s, nil
		}
	}
}

func (p *parser) parseUpdate() (Statement, error) {
	t, err := p.parseTableRef(nil)
	if err != nil {
		return nil, err
	}
	s := &Update{Source: t}
	if err := p.expect("SET"); err != nil {
		return nil, err
	}
	for {
		at := p.current().from
		name, err := p.parseName("a column")
		if err != nil {
			return nil, err
		}
		if slices.Contains(s.Columns, name) {
			return nil, p.errorAt(at, "", "column %s is set twice", name)
		}
		if err := p.expect("="); err != nil {
			return nil, err
		}
		x, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		s.Columns, s.Values = append(s.Columns, name), append(s.Values, x)
		if !p.accept(",") {
			break
		}
	}
	if p.accept("WHERE") {
		s.Where, err = p.parseConjuncts()
	}
	return s, err
}

// parseCall parses a call after the keyword CALL.
func (p *parser) parseCall() (*Call, error) {
	c, first := &Call{}, p.current()
	var err error
	if c.Name, err = p.parseName("a function"); err != nil {
		return nil, err
	}
	if p.accept(".") {
		if slot := p.lookupVariable(c.Name); slot >= 0 && first.kind == tokenWord && p.edition >= Second {
			c.Through = &Variable{Slot: slot, Name: c.Name, At: first.from}
		} else {
			c.Contract = c.Name
		}
		if c.Name, err = p.parseName("a function"); err != nil {
			return nil, err
		}
	}
	c.Args, err = p.parseArguments()
	return c, err
}
