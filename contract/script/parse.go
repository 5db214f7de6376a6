package script

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/exact"
)

// parser reads a source by recursive descent: a method for each rule of the grammar.
type parser struct {
	source string
	tokens []token
	at     int
	depth  int

	variables []string // names of the function's variables by slot, empty once they are out of sight
	slots     int
	queries   []*query // that the parser is in
	inside    int      // aggregates that it is in
	formula   *formulaParser
	places    map[statement]int
}

// reserved are the keywords that name neither a table, a column nor a variable, unless they stand in quotes.
const reserved = ` all and as asc between by call case cast check create delete desc distinct else end exists false for from function group having if in inner insert into is join let like limit loop not null offset on or order outer primary references require return select set then true union unique update values when where `

func isReserved(t token) bool {
	return t.kind == tokenWord && strings.Contains(reserved, " "+strings.ToLower(t.text)+" ")
}

// reserved says whether the present token names nothing: LEFT does, unless it begins a join, and so does CROSS.
func (p *parser) reserved(t token) bool {
	return isReserved(t) || (t.is("LEFT") || t.is("CROSS")) && (p.soon(1).is("JOIN") || p.soon(1).is("OUTER"))
}

func newParser(source string) (*parser, error) {
	tokens, err := lex(source)
	return &parser{source: source, tokens: tokens, places: map[statement]int{}}, err
}

func (p *parser) now() token { return p.tokens[p.at] }

// soon returns a token behind the present one.
func (p *parser) soon(n int) token { return p.tokens[min(p.at+n, len(p.tokens)-1)] }

func (p *parser) take() {
	if p.now().kind != tokenEnd {
		p.at++
	}
}

// accept takes the words, if they stand here one after another.
func (p *parser) accept(words ...string) bool {
	for i, w := range words {
		if !p.soon(i).is(w) {
			return false
		}
	}
	p.at += len(words)
	return true
}

func (p *parser) expect(word string) error {
	if p.accept(word) {
		return nil
	}
	return p.wrong("%s", word)
}

// wrong says what is wanted in place of the present token.
func (p *parser) wrong(format string, args ...any) *engine.Error {
	t := p.now()
	is := "%.40q stands"
	if t.kind == tokenEnd {
		return errorAt(p.source, t.from, "", "the source ends where "+format+" is wanted", args...)
	}
	return errorAt(p.source, t.from, p.adviceOn(fmt.Sprintf(format, args...)), is+" where "+format+" is wanted", append([]any{p.source[t.from:t.to]}, args...)...)
}

// name takes a name of what.
func (p *parser) name(what string) (string, error) {
	t := p.now()
	if t.kind != tokenQuoted && t.kind != tokenWord || p.reserved(t) || t.text == "" {
		err := p.wrong("%s", what)
		if isReserved(t) && what != "an expression" {
			err.Help = "the word has a meaning in SQL: choose another name, or write it in quotes, as \"" + t.text + "\""
		}
		if t.is("IF") && p.soon(1).is("NOT") {
			err.Help = "leave IF NOT EXISTS out: contract set keeps the rows of a table that is there"
		}
		return "", err
	}
	p.at++
	return t.text, nil
}

// names takes names of columns in brackets.
func (p *parser) names() ([]string, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var out []string
	for {
		n, err := p.name("a column")
		if err != nil {
			return nil, err
		}
		if slices.Contains(out, n) {
			return nil, errorAt(p.source, p.tokens[p.at-1].from, "", "%s stands twice", n)
		}
		out = append(out, n)
		if !p.accept(",") {
			return out, p.expect(")")
		}
	}
}

// list takes expressions up to a closing bracket.
func (p *parser) list() ([]expr, error) {
	var out []expr
	if p.accept(")") {
		return nil, nil
	}
	for {
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		out = append(out, x)
		if !p.accept(",") {
			return out, p.expect(")")
		}
	}
}

// maxNested bounds how deep expressions and queries lie in each other.
const maxNested = 64

// expression takes an expression.
func (p *parser) expression() (expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, errorAt(p.source, p.now().from, "give parts of it names by LET", "the expression is nested deeper than %d", maxNested)
	}
	return p.binary(0)
}

// levels are the binary operators, the weakest first. NOT stands between AND and the comparisons.
var levels = [...][]string{{"OR"}, {"AND"}, {"=", "<>"}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "/", "%"}, {"||"}}

const comparisons = 2 // the level of = and what stands beside it

func (p *parser) binary(level int) (expr, error) {
	if level == len(levels) {
		return p.prefixed()
	}
	if level == comparisons && p.now().is("NOT") && !p.soon(1).is("EXISTS") {
		p.take()
		x, err := p.binary(comparisons)
		return &unary{"NOT", x}, err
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
		var y expr
		y, err = p.binary(level + 1)
		x = &binary{levels[level][i], x, y}
	}
	return nil, err
}

// predicate takes what may stand behind x as = does.
func (p *parser) predicate(x expr) (out expr, found bool, err error) {
	if p.accept("IS") {
		not := p.accept("NOT")
		if p.accept("NULL") {
			return &isNull{x, not}, true, nil
		}
		op := "IS"
		if not {
			op = "IS NOT"
		}
		y, err := p.binary(comparisons + 1)
		return &binary{op, x, y}, true, err
	}
	not := p.now().is("NOT") && (p.soon(1).is("IN") || p.soon(1).is("BETWEEN") || p.soon(1).is("LIKE"))
	if not {
		p.take()
	}
	switch {
	case p.accept("IN"):
		out, err = p.inList(x, not)
	case p.accept("BETWEEN"):
		b := &between{x: x, not: not}
		if b.low, err = p.binary(comparisons + 2); err == nil {
			if err = p.expect("AND"); err == nil {
				b.high, err = p.binary(comparisons + 2)
			}
		}
		out = b
	case p.accept("LIKE"):
		l := &like{x: x, not: not}
		l.pattern, err = p.binary(comparisons + 1)
		out = l
	default:
		return x, false, nil
	}
	return out, true, err
}

func (p *parser) inList(x expr, not bool) (expr, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	in := &inList{x: x, not: not}
	var err error
	if p.now().is("SELECT") {
		if in.query, err = p.query(); err == nil {
			err = p.expect(")")
		}
		return in, err
	}
	in.list, err = p.list()
	return in, err
}

func (p *parser) prefixed() (expr, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > maxNested {
		return nil, errorAt(p.source, p.now().from, "", "the expression is nested deeper than %d", maxNested)
	}
	if p.accept("-") {
		x, err := p.prefixed()
		if l, ok := x.(*literal); ok && l.value.Kind() == Number {
			return &literal{engine.OfExact(l.value.Number().Neg())}, nil
		}
		return &unary{"-", x}, err
	}
	if p.accept("+") {
		return p.prefixed()
	}
	return p.primary()
}

func (p *parser) primary() (expr, error) {
	t := p.now()
	switch {
	case t.kind == tokenNumber:
		p.take()
		n, ok := exact.Read([]byte(t.text))
		if !ok {
			return nil, errorAt(p.source, t.from, "", "%.40q is no number", t.text)
		}
		return &literal{engine.OfExact(n)}, nil
	case t.kind == tokenText:
		p.take()
		return &literal{engine.OfText(t.text)}, nil
	case t.kind == tokenBytes:
		p.take()
		return &literal{engine.OfBytes(t.text)}, nil
	case p.accept("NULL"):
		return &literal{}, nil
	case p.accept("TRUE"), p.accept("FALSE"):
		return &literal{engine.OfBool(t.is("TRUE"))}, nil
	case p.accept("("):
		if p.now().is("SELECT") {
			q, err := p.inner()
			return &scalar{q, t.from}, err
		}
		x, err := p.expression()
		if err != nil {
			return nil, err
		}
		return x, p.expect(")")
	case p.accept("NOT", "EXISTS", "("):
		q, err := p.inner()
		return &unary{"NOT", &exists{q}}, err
	case p.accept("EXISTS", "("):
		q, err := p.inner()
		return &exists{q}, err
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
func (p *parser) inner() (*query, error) {
	q, err := p.query()
	if err != nil {
		return nil, err
	}
	return q, p.expect(")")
}

func (p *parser) choice() (expr, error) {
	c := &choice{}
	var err error
	if !p.now().is("WHEN") {
		if c.operand, err = p.expression(); err != nil {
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
		c.when, c.then = append(c.when, when), append(c.then, then)
	}
	if len(c.when) == 0 {
		return nil, p.wrong("WHEN")
	}
	if p.accept("ELSE") {
		if c.otherwise, err = p.expression(); err != nil {
			return nil, err
		}
	}
	return c, p.expect("END")
}

func (p *parser) cast() (expr, error) {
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
	return &cast{x, to, size}, p.expect(")")
}
