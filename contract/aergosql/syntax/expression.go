package syntax

import (
	"slices"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// list takes expressions up to a closing round bracket.
func (p *parser) list() ([]Expr, error) { return p.listUntil(")") }

func (p *parser) listUntil(bracket string) ([]Expr, error) {
	var out []Expr
	if p.accept(bracket) {
		return nil, nil
	}
	for {
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		out = append(out, x)
		if !p.accept(",") {
			return out, p.expect(bracket)
		}
	}
}

// maxNested bounds how deep expressions and queries lie in each other.
const maxNested = 64

// expression takes an expression.
func (p *parser) expression() (Expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.now().from, "give parts of it names by LET", "the expression is nested deeper than %d", maxNested)
	}
	return p.binary(0)
}

// levels are the binary operators, the weakest first. NOT stands between AND and the comparisons.
var levels = [...][]string{{"OR"}, {"AND"}, {"=", "<>"}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "/", "%"}, {"||"}}

const comparisons = 2 // the level of = and what stands beside it

func (p *parser) binary(level int) (Expr, error) {
	if level == len(levels) {
		return p.prefixed()
	}
	if level == comparisons && p.now().is("NOT") && !p.soon(1).is("EXISTS") {
		p.take()
		x, err := p.binary(comparisons)
		return &Unary{"NOT", x}, err
	}
	x, err := p.binary(level + 1)
	for err == nil {
		i := slices.IndexFunc(levels[level], func(op string) bool { return p.now().is(op) })
		if i < 0 {
			if level != comparisons {
				return x, nil
			}
			more, found, err := p.predicate(x)
			if err != nil || !found {
				return x, err
			}
			x = more
			continue
		}
		p.take()
		var y Expr
		y, err = p.binary(level + 1)
		x = &Binary{levels[level][i], x, y}
	}
	return nil, err
}

// predicate takes what may stand behind x as = does.
func (p *parser) predicate(x Expr) (out Expr, found bool, err error) {
	if p.accept("IS") {
		not := p.accept("NOT")
		if p.accept("NULL") {
			return &IsNull{x, not}, true, nil
		}
		op := "IS"
		if not {
			op = "IS NOT"
		}
		y, err := p.binary(comparisons + 1)
		return &Binary{op, x, y}, true, err
	}
	not := p.now().is("NOT") && (p.soon(1).is("IN") || p.soon(1).is("BETWEEN") || p.soon(1).is("LIKE"))
	if not {
		p.take()
	}
	switch {
	case p.accept("IN"):
		out, err = p.inList(x, not)
	case p.accept("BETWEEN"):
		b := &Between{X: x, Not: not}
		if b.Low, err = p.binary(comparisons + 2); err == nil {
			if err = p.expect("AND"); err == nil {
				b.High, err = p.binary(comparisons + 2)
			}
		}
		out = b
	case p.accept("LIKE"):
		l := &Like{X: x, Not: not}
		l.Pattern, err = p.binary(comparisons + 1)
		out = l
	default:
		return x, false, nil
	}
	return out, true, err
}

func (p *parser) inList(x Expr, not bool) (Expr, error) {
	in := &In{X: x, Not: not}
	var err error
	if p.edition >= Second && !p.now().is("(") {
		in.Among, err = p.binary(comparisons + 1)
		return in, err
	}

	if err := p.expect("("); err != nil {
		return nil, err
	}
	if p.now().is("SELECT") {
		if in.Query, err = p.query(); err == nil {
			err = p.expect(")")
		}
		return in, err
	}
	in.List, err = p.list()
	return in, err
}

func (p *parser) prefixed() (Expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, p.errorAt(p.now().from, "", "the expression is nested deeper than %d", maxNested)
	}
	if p.accept("-") {
		x, err := p.prefixed()
		if l, ok := x.(*Literal); ok && l.Value.Kind() == lang.Number {
			return &Literal{lang.OfExact(l.Value.Number().Neg())}, nil
		}
		return &Unary{"-", x}, err
	}
	if p.accept("+") {
		return p.prefixed()
	}

	x, err := p.primary()
	for err == nil && p.accept("[") {
		e := &Element{List: x}
		if e.Place, err = p.expression(); err == nil {
			err = p.expect("]")
		}
		x = e
	}
	return x, err
}

// bracketed takes what follows [. A list of literals is one itself.
func (p *parser) bracketed(at int) (Expr, error) {
	if p.now().is("SELECT") {
		q, err := p.query()
		if err != nil {
			return nil, err
		}
		return &List{Query: q}, p.expect("]")
	}

	elements, err := p.listUntil("]")
	if err != nil {
		return nil, err
	}
	values, areLiterals := literals(elements)
	if !areLiterals {
		return &List{Elements: elements}, nil
	}
	list, err := lang.OfList(values)
	if err != nil {
		return nil, p.errorAt(at, "", "%s", err)
	}
	return &Literal{list}, nil
}

// literals returns the values of expressions, and whether all are literals.
func literals(list []Expr) (values []lang.Value, ok bool) {
	for _, x := range list {
		l, ok := x.(*Literal)
		if !ok {
			return nil, false
		}
		values = append(values, l.Value)
	}
	return values, true
}

func (p *parser) primary() (Expr, error) {
	t := p.now()
	switch {
	case t.kind == tokenNumber:
		p.take()
		n, ok := decimal.Read([]byte(t.text))
		if !ok {
			return nil, p.errorAt(t.from, "", "%.40q is no number", t.text)
		}
		return &Literal{lang.OfExact(n)}, nil
	case t.kind == tokenText:
		p.take()
		return &Literal{lang.OfText(t.text)}, nil
	case t.kind == tokenBytes:
		p.take()
		return &Literal{lang.OfBytes(t.text)}, nil
	case p.accept("NULL"):
		return &Literal{}, nil
	case p.accept("TRUE"), p.accept("FALSE"):
		return &Literal{lang.OfBool(t.is("TRUE"))}, nil
	case p.accept("("):
		if p.now().is("SELECT") {
			q, err := p.inner()
			return &Scalar{q, t.from}, err
		}
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		return x, p.expect(")")
	case p.accept("["):
		return p.bracketed(t.from)
	case p.accept("NOT", "EXISTS", "("):
		q, err := p.inner()
		return &Unary{"NOT", &Exists{q}}, err
	case p.accept("EXISTS", "("):
		q, err := p.inner()
		return &Exists{q}, err
	case p.accept("CASE"):
		return p.choice()
	case p.accept("CAST", "("):
		return p.cast()
	case t.is("IF") && p.soon(1).is("("):
		p.at += 2
		return p.function(token{kind: tokenWord, text: "iif", from: t.from, to: t.to})
	}
	return p.named()
}

// inner takes a query up to a closing bracket.
func (p *parser) inner() (*Query, error) {
	q, err := p.query()
	if err != nil {
		return nil, err
	}
	return q, p.expect(")")
}

func (p *parser) choice() (Expr, error) {
	c := &Case{}
	var err error
	if !p.now().is("WHEN") {
		if c.Operand, err = p.expression(); err != nil {
			return nil, err
		}
	}
	for p.accept("WHEN") {
		when, err := p.expression()
		if err != nil {
			return nil, err
		}
		if err := p.expect("THEN"); err != nil {
			return nil, err
		}
		then, err := p.expression()
		if err != nil {
			return nil, err
		}
		c.When, c.Then = append(c.When, when), append(c.Then, then)
	}
	if len(c.When) == 0 {
		return nil, p.wrong("WHEN")
	}
	if p.accept("ELSE") {
		if c.Otherwise, err = p.expression(); err != nil {
			return nil, err
		}
	}
	return c, p.expect("END")
}

func (p *parser) cast() (Expr, error) {
	x, err := p.expression()
	if err != nil {
		return nil, err
	}
	if err := p.expect("AS"); err != nil {
		return nil, err
	}
	to, size, err := p.typeName()
	if err != nil {
		return nil, err
	}
	return &Cast{x, to, size}, p.expect(")")
}
