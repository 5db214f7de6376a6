package pgparse

import (
	"slices"
	"strconv"

	"aergo/sql/lexer"
)

// Operator precedence.
const (
	levelOr = iota + 1
	levelAnd
	levelNot
	levelIs
	levelCompare
	levelLike
	levelOther
	levelAdd
	levelMultiply
	levelPower
	levelZone
	levelCollate
	levelPrefix
)

// level returns the precedence of the next operator, or 0 if none comes next.
func (p *parser) level() int {
	switch word, after := p.Next().Word, p.Peek(1).Word; word {
	case "or":
		return levelOr
	case "and":
		return levelAnd
	case "is", "isnull", "notnull":
		return levelIs
	case "=", "==", "<>", "!=", "<", "<=", ">", ">=":
		return levelCompare
	case "between", "in", "like", "ilike", "similar", "overlaps":
		return levelLike
	case "not":
		if slices.Contains([]string{"between", "in", "like", "ilike", "similar"}, after) {
			return levelLike
		}
	case "operator":
		if after == "(" {
			return levelOther
		}
	case "+", "-":
		return levelAdd
	case "*", "/", "%":
		return levelMultiply
	case "^":
		return levelPower
	case "at":
		if after == "time" {
			return levelZone
		}
	case "collate":
		return levelCollate
	}
	if p.Next().IsOperator() {
		return levelOther
	}
	return 0
}

// value reads a whole expression.
func (p *parser) value() *Expr { return p.expression(0) }

func (p *parser) expressions() []*Expr { return lexer.List(&p.Cursor, p.value) }

// clause reads the expression after a keyword, and returns nil if the keyword does not come next.
func (p *parser) clause(keyword string) *Expr {
	if !p.Accept(keyword) {
		return nil
	}
	return p.value()
}

// expression reads an expression whose operators bind tighter than a level.
func (p *parser) expression(above int) *Expr {
	p.enter()
	defer p.leave()

	e := p.unary()
	for n := 0; p.level() > above; n++ {
		p.checkChain(n)
		e = p.infix(e)
	}
	return e
}

func operation(operator string, args ...*Expr) *Expr {
	return &Expr{Op: Operator, Text: operator, Args: args}
}

func negateIf(not bool, e *Expr) *Expr {
	if not {
		return operation("not", e)
	}
	return e
}

// unary reads an operand with the operators before it, and with the casts, subscripts and fields after
// it.
func (p *parser) unary() *Expr {
	switch {
	case p.Accept("not"):
		return operation("not", p.expression(levelNot))
	case p.Is("-", "+", "~"):
		return operation(p.text(), p.expression(levelPrefix))
	}

	e := p.primary()
	for n := 0; ; n++ {
		p.checkChain(n)
		switch {
		case p.Accept("::"):
			e = &Expr{Op: Cast, Args: []*Expr{e}, Type: p.typeName()}
		case p.Accept("["):
			e = &Expr{Op: Index, Args: []*Expr{e, p.value()}}
			if p.Is(":") {
				panic(Unsupported("slices of arrays"))
			}
			p.expect("]")
		case p.Accept(".", "*"):
			panic(Unsupported(".* after brackets"))
		case p.Accept("."):
			e = &Expr{Op: Field, Args: []*Expr{e}, Text: p.label()}
		default:
			return e
		}
	}
}

// infix reads an operator and what follows it.
func (p *parser) infix(left *Expr) *Expr {
	level := p.level()
	not := p.Accept("not")
	p.refuse("similar", "to")
	p.refuse("overlaps")

	operator := p.text()
	switch operator {
	case "isnull", "notnull":
		return negateIf(operator == "notnull", &Expr{Op: Is, Text: "null", Args: []*Expr{left}})
	case "is":
		return negateIf(p.Accept("not"), p.isTest(left))
	case "between":
		p.refuse("symmetric")
		low := p.expression(levelLike)
		p.expect("and")
		return negateIf(not, &Expr{Op: Between, Args: []*Expr{left, low, p.expression(levelLike)}})
	case "in":
		list, q := p.bracketed()
		return negateIf(not, &Expr{Op: In, Args: append([]*Expr{left}, list...), Query: q})
	case "collate":
		e := &Expr{Op: Collate, Args: []*Expr{left}, Text: p.label()}
		for p.Accept(".") {
			e.Text = p.label()
		}
		return e
	case "at":
		p.expect("time", "zone")
		return &Expr{Op: Call, Text: "timezone", Args: []*Expr{p.expression(level), left}, Call: &Clauses{}}
	case "operator":
		p.expect("(")
		p.Accept("pg_catalog", ".")
		if !p.Next().IsOperator() {
			p.fail("an operator")
		}
		operator = p.text()
		p.expect(")")
	}
	return p.binary(left, canonicalOperator(operator, not), level)
}

// canonicalOperator returns the one way in which trees have an operator.
func canonicalOperator(operator string, not bool) string {
	switch operator {
	case "==":
		return "="
	case "!=":
		return "<>"
	case "like":
		operator = "~~"
	case "ilike":
		operator = "~~*"
	}
	if not {
		return "!" + operator
	}
	return operator
}

// binary reads the right side of an operator.
func (p *parser) binary(left *Expr, operator string, level int) *Expr {
	e := operation(operator, left)
	if p.Is("any", "some", "all") && level >= levelCompare {
		if e.Op = Any; p.text() == "all" {
			e.Op = All
		}
		list, q := p.bracketed()
		if len(list) > 1 {
			panic(Errorf(CodeSyntax, "ANY and ALL take one array"))
		}
		e.Args, e.Query = append(e.Args, list...), q
		return e
	}

	if e.Args = append(e.Args, p.expression(level)); level == levelLike && p.Accept("escape") {
		e.Args = append(e.Args, p.expression(level))
	}
	return e
}

// isTest reads what follows IS or IS NOT.
func (p *parser) isTest(left *Expr) *Expr {
	e := &Expr{Op: Is, Text: "null", Args: []*Expr{left}}
	switch {
	case p.Accept("distinct", "from"):
		e.Text, e.Args = "distinct", append(e.Args, p.expression(levelIs))
	case p.Is("null", "true", "false"):
		e.Text = p.text()
	case !p.Accept("unknown"):
		p.fail("NULL, TRUE, FALSE or DISTINCT FROM")
	}
	return e
}

// bracketed reads expressions in brackets, or a query.
func (p *parser) bracketed() (list []*Expr, q *Query) {
	p.expect("(")
	if p.isQuery() {
		q = p.query()
	} else if list = p.expressions(); len(list) == 1 && list[0].Op == Subquery && p.continuesQuery() {
		list, q = nil, p.queryFrom(list[0].Query)
	}
	p.expect(")")
	return list, q
}

// primary reads an expression that has no operator outside brackets.
func (p *parser) primary() *Expr {
	switch t := p.Next(); {
	case t.Kind == lexer.Number:
		return &Expr{Op: Number, Text: p.text()}
	case t.Kind == lexer.String:
		return &Expr{Op: String, Text: p.text()}
	case t.Kind == lexer.Bytes:
		return &Expr{Op: Bits, Text: p.text()}
	case t.Kind == lexer.Parameter:
		n, err := strconv.Atoi(p.take().Text[1:])
		if err != nil || n < 1 || n > maxParams {
			panic(Errorf(CodeNoParameter, "there is no parameter %.21s", t.Text))
		}
		p.found.Params = max(p.found.Params, n)
		return &Expr{Op: Param, N: n}
	case p.Is("("):
		list, q := p.bracketed()
		if q != nil {
			return &Expr{Op: Subquery, Query: q}
		} else if len(list) > 1 {
			return &Expr{Op: Row, Args: list}
		}
		return list[0]
	}

	if e := p.keyword(); e != nil {
		return e
	}
	if e := p.typedLiteral(); e != nil {
		return e
	}
	return p.reference()
}

// keyword reads an expression that begins with a keyword, and returns nil if none does.
func (p *parser) keyword() *Expr {
	switch word := p.Next().Word; {
	case p.Accept("null"):
		return &Expr{Op: Null}
	case p.Accept("default"):
		return &Expr{Op: Default}
	case p.Is("true", "false"):
		return &Expr{Op: Bool, Text: p.text()}
	case p.Accept("case"):
		return p.caseExpr()
	case p.Accept("cast", "("):
		e := &Expr{Op: Cast, Args: []*Expr{p.value()}}
		p.expect("as")
		e.Type = p.typeName()
		p.expect(")")
		return e
	case p.Has("exists", "(") && p.Accept("exists"):
		return &Expr{Op: Exists, Query: p.subquery()}
	case p.Has("array", "(") && p.Accept("array"):
		return &Expr{Op: Array, Query: p.subquery()}
	case p.Accept("array", "[", "]"):
		return &Expr{Op: Array}
	case p.Accept("array", "["):
		e := &Expr{Op: Array, Args: p.expressions()}
		p.expect("]")
		return e
	case p.Accept("row", "("):
		e := &Expr{Op: Row, Args: p.expressions()}
		p.expect(")")
		return e
	case p.Is("left", "right", "current_schema") && p.Peek(1).Word == "(":
		return p.call(p.text())
	case isNiladic(word):
		return &Expr{Op: Call, Text: p.text(), Call: &Clauses{}}
	}
	return nil
}

// isNiladic reports whether a word is a call without brackets.
func isNiladic(word string) bool {
	return slices.Contains([]string{
		"current_catalog", "current_date", "current_role", "current_schema", "current_time", "current_timestamp",
		"current_user", "localtime", "localtimestamp", "session_user", "user",
	}, word)
}

// typedLiteral reads a type with a string after it, as in DATE '2026-01-31', and returns nil if there is
// none.
func (p *parser) typedLiteral() *Expr {
	isLong := p.Is("time", "timestamp") && p.Peek(2).Word == "time" && p.Peek(3).Word == "zone"
	if !isLong && (!p.isName() || p.Peek(1).Kind != lexer.String) {
		return nil
	}

	t := p.typeName()
	if p.Next().Kind != lexer.String {
		p.fail("a string")
	}
	text := p.text()
	if t.Name == "interval" && p.Is("year", "month", "day", "hour", "minute", "second") {
		text += " " + p.text()
	}
	return &Expr{Op: Cast, Args: []*Expr{{Op: String, Text: text}}, Type: t}
}

// reference reads a column, a star after a name, or a call.
func (p *parser) reference() *Expr {
	if !p.isName() {
		p.fail("an expression")
	}
	names := []string{p.name()}
	for p.Accept(".") {
		if p.Accept("*") {
			return &Expr{Op: Star, Names: names}
		}
		names = append(names, p.label())
	}

	if !p.Is("(") {
		return &Expr{Op: Column, Names: names}
	}
	if len(names) > 1 && slices.Contains([]string{"pg_catalog", "information_schema", "public"}, names[0]) {
		names = names[1:]
	}
	e := p.call(names[len(names)-1])
	e.Names = names[:len(names)-1] // a contract
	return e
}

// caseExpr reads what follows CASE.
func (p *parser) caseExpr() *Expr {
	e := &Expr{Op: Case, Args: []*Expr{nil}}
	if !p.Is("when") {
		e.Args[0] = p.value()
	}
	p.expect("when")
	for more := true; more; more = p.Accept("when") {
		when := p.value()
		p.expect("then")
		e.Args = append(e.Args, when, p.value())
	}
	e.Args = append(e.Args, p.clause("else"))
	p.expect("end")
	return e
}
