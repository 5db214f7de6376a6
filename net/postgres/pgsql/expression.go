package pgsql

import (
	"slices"
	"strconv"
)

// How tight operators bind.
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

// level returns how tight the operator binds that stands next, 0 if there is none.
func (p *parser) level() int {
	switch word, after := p.next().word(), p.behind(1).word(); word {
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
	if p.next().kind == tokenOperator {
		return levelOther
	}
	return 0
}

func (p *parser) expressions() []*Expr {
	var all []*Expr
	for more := true; more; more = p.accept(",") {
		all = append(all, p.expression(0))
	}
	return all
}

// expression reads an expression whose operators bind tighter than a level.
func (p *parser) expression(above int) *Expr {
	p.enter()
	defer p.leave()

	e := p.prefixed()
	for n := 0; p.level() > above; n++ {
		chain(n)
		e = p.infix(e)
	}
	return e
}

func operation(operator string, args ...*Expr) *Expr {
	return &Expr{Op: Operator, Text: operator, Args: args}
}

func negated(not bool, e *Expr) *Expr {
	if not {
		return operation("not", e)
	}
	return e
}

// prefixed reads an operand with the operators before it, and with the casts, subscripts and fields behind
// it.
func (p *parser) prefixed() *Expr {
	switch {
	case p.accept("not"):
		return operation("not", p.expression(levelNot))
	case p.is("-", "+", "~"):
		return operation(p.take().text, p.expression(levelPrefix))
	}

	e := p.primary()
	for n := 0; ; n++ {
		chain(n)
		switch {
		case p.accept("::"):
			e = &Expr{Op: Cast, Args: []*Expr{e}, Type: p.typeName()}
		case p.accept("["):
			e = &Expr{Op: Index, Args: []*Expr{e, p.expression(0)}}
			if p.is(":") {
				panic(Unsupported("slices of arrays"))
			}
			p.expect("]")
		case p.accept(".", "*"):
			panic(Unsupported("a star behind brackets"))
		case p.accept("."):
			e = &Expr{Op: Field, Args: []*Expr{e}, Text: p.label()}
		default:
			return e
		}
	}
}

// infix reads an operator and what follows it.
func (p *parser) infix(left *Expr) *Expr {
	level := p.level()
	not := p.accept("not")
	p.refuse("similar", "to")
	p.refuse("overlaps")

	operator := p.take().text
	switch operator {
	case "isnull", "notnull":
		return negated(operator == "notnull", &Expr{Op: Is, Text: "null", Args: []*Expr{left}})
	case "is":
		return negated(p.accept("not"), p.test(left))
	case "between":
		p.refuse("symmetric")
		low := p.expression(levelLike)
		p.expect("and")
		return negated(not, &Expr{Op: Between, Args: []*Expr{left, low, p.expression(levelLike)}})
	case "in":
		list, q := p.bracketed()
		return negated(not, &Expr{Op: In, Args: append([]*Expr{left}, list...), Query: q})
	case "collate":
		e := &Expr{Op: Collate, Args: []*Expr{left}, Text: p.label()}
		for p.accept(".") {
			e.Text = p.label()
		}
		return e
	case "at":
		p.expect("time", "zone")
		return &Expr{Op: Call, Text: "timezone", Args: []*Expr{p.expression(level), left}, Call: &Clauses{}}
	case "operator":
		p.expect("(")
		p.accept("pg_catalog", ".")
		if p.next().kind != tokenOperator {
			p.fail("an operator")
		}
		operator = p.take().text
		p.expect(")")
	}
	return p.binary(left, canonical(operator, not), level)
}

// canonical returns the one way in which trees have an operator.
func canonical(operator string, not bool) string {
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
	if p.is("any", "some", "all") && level >= levelCompare {
		if e.Op = Any; p.take().text == "all" {
			e.Op = All
		}
		list, q := p.bracketed()
		if len(list) > 1 {
			panic(Errorf(CodeSyntax, "ANY and ALL take one array"))
		}
		e.Args, e.Query = append(e.Args, list...), q
		return e
	}

	if e.Args = append(e.Args, p.expression(level)); level == levelLike && p.accept("escape") {
		e.Args = append(e.Args, p.expression(level))
	}
	return e
}

// test reads what stands behind IS or IS NOT.
func (p *parser) test(left *Expr) *Expr {
	e := &Expr{Op: Is, Text: "null", Args: []*Expr{left}}
	switch {
	case p.accept("distinct", "from"):
		e.Text, e.Args = "distinct", append(e.Args, p.expression(levelIs))
	case p.is("null", "true", "false"):
		e.Text = p.take().text
	case !p.accept("unknown"):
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
	switch t := p.next(); {
	case t.kind == tokenNumber:
		return &Expr{Op: Number, Text: p.take().text}
	case t.kind == tokenString:
		return &Expr{Op: String, Text: p.take().text}
	case t.kind == tokenBits:
		return &Expr{Op: Bits, Text: p.take().text}
	case t.kind == tokenParam:
		n, err := strconv.Atoi(p.take().text)
		if err != nil || n < 1 || n > maxParams {
			panic(Errorf(CodeNoParameter, "there is no parameter $%.20s", t.text))
		}
		p.found.Params = max(p.found.Params, n)
		return &Expr{Op: Param, N: n}
	case p.is("("):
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
	switch word := p.next().word(); {
	case p.accept("null"):
		return &Expr{Op: Null}
	case p.accept("default"):
		return &Expr{Op: Default}
	case p.is("true", "false"):
		return &Expr{Op: Bool, Text: p.take().text}
	case p.accept("case"):
		return p.choice()
	case p.accept("cast", "("):
		e := &Expr{Op: Cast, Args: []*Expr{p.expression(0)}}
		p.expect("as")
		e.Type = p.typeName()
		p.expect(")")
		return e
	case p.accept("exists", "("):
		e := &Expr{Op: Exists, Query: p.query()}
		p.expect(")")
		return e
	case p.accept("array", "("):
		e := &Expr{Op: Array, Query: p.query()}
		p.expect(")")
		return e
	case p.accept("array", "[", "]"):
		return &Expr{Op: Array}
	case p.accept("array", "["):
		e := &Expr{Op: Array, Args: p.expressions()}
		p.expect("]")
		return e
	case p.accept("row", "("):
		e := &Expr{Op: Row, Args: p.expressions()}
		p.expect(")")
		return e
	case p.is("left", "right", "current_schema") && p.behind(1).word() == "(":
		return p.call(p.take().text)
	case isNiladic(word):
		return &Expr{Op: Call, Text: p.take().text, Call: &Clauses{}}
	}
	return nil
}

// isNiladic says whether a word is a call without brackets.
func isNiladic(word string) bool {
	return slices.Contains([]string{
		"current_catalog", "current_date", "current_role", "current_schema", "current_time", "current_timestamp",
		"current_user", "localtime", "localtimestamp", "session_user", "user",
	}, word)
}

// typedLiteral reads a type with a string behind it, as in DATE '2026-01-31', and returns nil if there is
// none.
func (p *parser) typedLiteral() *Expr {
	isLong := p.is("time", "timestamp") && p.behind(2).word() == "time" && p.behind(3).word() == "zone"
	if !isLong && (!p.isName() || p.behind(1).kind != tokenString) {
		return nil
	}

	t := p.typeName()
	if p.next().kind != tokenString {
		p.fail("a string")
	}
	text := p.take().text
	if t.Name == "interval" && p.is("year", "month", "day", "hour", "minute", "second") {
		text += " " + p.take().text
	}
	return &Expr{Op: Cast, Args: []*Expr{{Op: String, Text: text}}, Type: t}
}

// reference reads a column, a star behind a name, or a call.
func (p *parser) reference() *Expr {
	if !p.isName() {
		p.fail("an expression")
	}
	names := []string{p.name()}
	for p.accept(".") {
		if p.accept("*") {
			return &Expr{Op: Star, Names: names}
		}
		names = append(names, p.label())
	}

	if !p.is("(") {
		return &Expr{Op: Column, Names: names}
	}
	if len(names) > 1 && slices.Contains([]string{"pg_catalog", "information_schema", "public"}, names[0]) {
		names = names[1:]
	}
	e := p.call(names[len(names)-1])
	e.Names = names[:len(names)-1] // a contract
	return e
}

// choice reads what stands behind CASE.
func (p *parser) choice() *Expr {
	e := &Expr{Op: Case, Args: []*Expr{nil}}
	if !p.is("when") {
		e.Args[0] = p.expression(0)
	}
	p.expect("when")
	for more := true; more; more = p.accept("when") {
		when := p.expression(0)
		p.expect("then")
		e.Args = append(e.Args, when, p.expression(0))
	}

	var otherwise *Expr
	if p.accept("else") {
		otherwise = p.expression(0)
	}
	e.Args = append(e.Args, otherwise)
	p.expect("end")
	return e
}
