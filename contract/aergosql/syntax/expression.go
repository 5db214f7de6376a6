package syntax

import (
	"slices"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// parseArguments parses comma-separated expressions in parentheses.
func (p *parser) parseArguments() ([]Expr, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	return p.parseList()
}

// parseList parses comma-separated expressions, and the closing parenthesis.
func (p *parser) parseList() ([]Expr, error) { return p.parseListUntil(")") }

func (p *parser) parseListUntil(bracket string) ([]Expr, error) {
	var out []Expr
	if p.accept(bracket) {
		return nil, nil
	}
	for {
		x, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		out = append(out, x)
		if !p.accept(",") {
			return out, p.expect(bracket)
		}
	}
}

// maxNested is the maximum nesting depth of expressions, queries and statements.
const maxNested = 64

// parseExpr parses an expression.
func (p *parser) parseExpr() (Expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.current().from, "split it into parts with LET", "the expression is nested deeper than %d", maxNested)
	}
	return p.parseBinary(0)
}

// levels lists the binary operators by precedence, lowest first. NOT binds tighter than AND and looser than
// the comparisons.
var levels = [...][]string{{"OR"}, {"AND"}, {"=", "<>"}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "/", "%"}, {"||"}}

const comparisons = 2 // index in levels of = and <>

func (p *parser) parseBinary(level int) (Expr, error) {
	if level == len(levels) {
		return p.parseUnary()
	}
	if level == comparisons && p.current().is("NOT") && !p.peek(1).is("EXISTS") {
		p.advance()
		x, err := p.parseBinary(comparisons)
		return &Unary{"NOT", x}, err
	}
	x, err := p.parseBinary(level + 1)
	for err == nil {
		i := slices.IndexFunc(levels[level], func(op string) bool { return p.current().is(op) })
		if i < 0 {
			if level != comparisons {
				return x, nil
			}
			more, found, err := p.parsePredicate(x)
			if err != nil || !found {
				return x, err
			}
			x = more
			continue
		}
		p.advance()
		var y Expr
		y, err = p.parseBinary(level + 1)
		x = &Binary{levels[level][i], x, y}
	}
	return nil, err
}

// parsePredicate parses an IS, IN, BETWEEN or LIKE whose left operand is x. found is false if none of them
// follows.
func (p *parser) parsePredicate(x Expr) (out Expr, found bool, err error) {
	if p.accept("IS") {
		not := p.accept("NOT")
		if p.accept("NULL") {
			return &IsNull{x, not}, true, nil
		}
		op := "IS"
		if not {
			op = "IS NOT"
		}
		y, err := p.parseBinary(comparisons + 1)
		return &Binary{op, x, y}, true, err
	}
	not := p.current().is("NOT") && (p.peek(1).is("IN") || p.peek(1).is("BETWEEN") || p.peek(1).is("LIKE"))
	if not {
		p.advance()
	}
	switch {
	case p.accept("IN"):
		out, err = p.parseInList(x, not)
	case p.accept("BETWEEN"):
		b := &Between{X: x, Not: not}
		if b.Low, err = p.parseBinary(comparisons + 2); err == nil {
			if err = p.expect("AND"); err == nil {
				b.High, err = p.parseBinary(comparisons + 2)
			}
		}
		out = b
	case p.accept("LIKE"):
		l := &Like{X: x, Not: not}
		l.Pattern, err = p.parseBinary(comparisons + 1)
		out = l
	default:
		return x, false, nil
	}
	return out, true, err
}

func (p *parser) parseInList(x Expr, not bool) (Expr, error) {
	in := &In{X: x, Not: not}
	var err error
	if p.edition >= Second && !p.current().is("(") {
		in.Among, err = p.parseBinary(comparisons + 1)
		return in, err
	}

	if err := p.expect("("); err != nil {
		return nil, err
	}
	if p.current().is("SELECT") {
		in.Query, err = p.parseSubquery()
		return in, err
	}
	in.List, err = p.parseList()
	return in, err
}

func (p *parser) parseUnary() (Expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.current().from, "", "the expression is nested deeper than %d", maxNested)
	}
	if p.accept("-") {
		x, err := p.parseUnary()
		if err != nil && p.edition >= Third { // earlier editions are frozen with a fault: they accept -(1
			return nil, err
		}
		if l, ok := x.(*Literal); ok && l.Value.Kind() == lang.Number {
			return &Literal{lang.OfExact(l.Value.Number().Neg())}, nil
		}
		return &Unary{"-", x}, err
	}
	if p.accept("+") {
		return p.parseUnary()
	}

	x, err := p.parsePrimary()
	for err == nil && p.accept("[") {
		e := &Element{List: x}
		if e.Index, err = p.parseExpr(); err == nil {
			err = p.expect("]")
		}
		x = e
	}
	return x, err
}

// parseListLiteral parses a list after its opening bracket. A list of literals is folded into one literal.
func (p *parser) parseListLiteral(at int) (Expr, error) {
	if p.current().is("SELECT") {
		q, err := p.parseQuery()
		if err != nil {
			return nil, err
		}
		return &List{Query: q}, p.expect("]")
	}

	elements, err := p.parseListUntil("]")
	if err != nil {
		return nil, err
	}
	values, areLiterals := literalValues(elements)
	if !areLiterals {
		return &List{Elements: elements}, nil
	}
	list, err := lang.OfList(values)
	if err != nil {
		return nil, p.errorAt(at, "", "%s", err)
	}
	return &Literal{list}, nil
}

// literalValues returns the values of expressions, and whether all are literals.
func literalValues(list []Expr) (values []lang.Value, ok bool) {
	for _, x := range list {
		l, ok := x.(*Literal)
		if !ok {
			return nil, false
		}
		values = append(values, l.Value)
	}
	return values, true
}

func (p *parser) parsePrimary() (Expr, error) {
	t := p.current()
	switch {
	case t.kind == tokenNumber:
		p.advance()
		n, ok := decimal.ParseLenient([]byte(t.text))
		if !ok {
			return nil, p.errorAt(t.from, "", "%.40q is not a number", t.text)
		}
		return &Literal{lang.OfExact(n)}, nil
	case t.kind == tokenText:
		p.advance()
		return &Literal{lang.OfText(t.text)}, nil
	case t.kind == tokenBytes:
		p.advance()
		return &Literal{lang.OfBytes(t.text)}, nil
	case p.accept("NULL"):
		return &Literal{}, nil
	case p.accept("TRUE"), p.accept("FALSE"):
		return &Literal{lang.OfBool(t.is("TRUE"))}, nil
	case p.accept("("):
		if p.current().is("SELECT") {
			q, err := p.parseSubquery()
			return &Scalar{q, t.from}, err
		}
		x, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		return x, p.expect(")")
	case p.accept("["):
		return p.parseListLiteral(t.from)
	case p.accept("NOT", "EXISTS", "("):
		q, err := p.parseSubquery()
		return &Unary{"NOT", &Exists{q}}, err
	case p.accept("EXISTS", "("):
		q, err := p.parseSubquery()
		return &Exists{q}, err
	case p.accept("CASE"):
		return p.parseCase()
	case p.accept("CAST", "("):
		return p.parseCast()
	case t.is("IF") && p.peek(1).is("("):
		p.at += 2
		return p.parseFunctionCall(token{kind: tokenWord, text: "iif", from: t.from, to: t.to})
	}
	return p.parseNameExpr()
}

// parseSubquery parses a query and its closing parenthesis.
func (p *parser) parseSubquery() (*Query, error) {
	q, err := p.parseQuery()
	if err != nil {
		return nil, err
	}
	return q, p.expect(")")
}

func (p *parser) parseCase() (Expr, error) {
	c := &Case{}
	var err error
	if !p.current().is("WHEN") {
		if c.Operand, err = p.parseExpr(); err != nil {
			return nil, err
		}
	}
	for p.accept("WHEN") {
		when, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		if err := p.expect("THEN"); err != nil {
			return nil, err
		}
		then, err := p.parseExpr()
		if err != nil {
			return nil, err
		}
		c.When, c.Then = append(c.When, when), append(c.Then, then)
	}
	if len(c.When) == 0 {
		return nil, p.expected("WHEN")
	}
	if p.accept("ELSE") {
		if c.Otherwise, err = p.parseExpr(); err != nil {
			return nil, err
		}
	}
	return c, p.expect("END")
}

func (p *parser) parseCast() (Expr, error) {
	x, err := p.parseExpr()
	if err != nil {
		return nil, err
	}
	if err := p.expect("AS"); err != nil {
		return nil, err
	}
	to, size, err := p.parseType()
	if err != nil {
		return nil, err
	}
	return &Cast{x, to, size}, p.expect(")")
}
