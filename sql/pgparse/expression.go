package pgparse

import (
	"slices"
	"strconv"
	"strings"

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
	case "match", "glob":
		if p.isSearchOperator(0) {
			return levelLike
		}
	case "not":
		if slices.Contains([]string{"between", "in", "like", "ilike", "similar"}, after) || p.isSearchOperator(1) {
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

// isSearchOperator reports whether the nth next token is aergo's operator MATCH or GLOB. Without an operand
// after it, the word is a column's alias, as in Postgres.
func (p *parser) isSearchOperator(n int) bool {
	if word := p.Peek(n).Word; word != "match" && word != "glob" {
		return false
	}
	t := p.Peek(n + 1)
	return t.Kind == lexer.String || t.Kind == lexer.Parameter || t.Kind == lexer.Name || t.Word == "(" ||
		t.Kind == lexer.Word && !isReserved(t.Word)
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

// expression reads an expression. It stops at the first operator whose precedence is at most the value of the
// parameter named above.
func (p *parser) expression(above int) *Expr {
	p.enter()
	defer p.leave()

	e := p.unary()
	for n := 0; p.level() > above; n++ {
		p.checkChain(n)
		level := p.level()
		e = p.infix(e)
		if level == levelCompare && e.Op == Operator && p.level() == level {
			panic(p.errorHere("comparisons cannot be chained; put one in brackets"))
		}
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
	case p.Is("-", "+"):
		e := operation(p.text(), p.expression(levelPrefix))
		if n := e.Args[0]; e.Text == "-" && n.Op == Number && n.Text[0] != '-' { // fold the sign, so that -2147483648 is an int4
			return &Expr{Op: Number, Text: "-" + n.Text}
		}
		return e
	case p.Is("~", "@", "|/", "||/"):
		return operation(p.text(), p.expression(levelOther))
	}

	e := p.primary()
	for n := 0; ; n++ {
		p.checkChain(n)
		switch {
		case p.Accept("::"):
			e = &Expr{Op: Cast, Args: []*Expr{e}, Type: p.typeName()}
		case p.Accept("["):
			e = p.subscript(e)
		case p.Accept(".", "*"):
			e = &Expr{Op: Field, Args: []*Expr{e}}
		case p.Accept("."):
			e = &Expr{Op: Field, Args: []*Expr{e}, Text: p.label()}
		default:
			return e
		}
	}
}

// subscript reads an index or a slice, after the opening square bracket.
func (p *parser) subscript(array *Expr) *Expr {
	e := &Expr{Op: Index, Args: []*Expr{array, nil}}
	if !p.Is(":") {
		e.Args[1] = p.value()
	}
	if p.Accept(":") {
		e.Op, e.Args = Slice, append(e.Args, nil)
		if !p.Is("]") {
			e.Args[2] = p.value()
		}
	}
	p.expect("]")
	return e
}

func callOf(name string, args ...*Expr) *Expr {
	return &Expr{Op: Call, Text: name, Args: args, Call: &Clauses{}}
}

// infix reads an infix or postfix operator, and its other operands.
func (p *parser) infix(left *Expr) *Expr {
	level := p.level()
	not := p.Accept("not")

	operator := p.text()
	switch operator {
	case "isnull":
		return &Expr{Op: Is, Text: "null", Args: []*Expr{left}}
	case "notnull":
		return &Expr{Op: Is, Text: "not null", Args: []*Expr{left}}
	case "is":
		if p.Accept("not", "null") { // for a row, this is not the negation of IS NULL
			return &Expr{Op: Is, Text: "not null", Args: []*Expr{left}}
		}
		return negateIf(p.Accept("not"), p.parseIs(left))
	case "between":
		return negateIf(not, p.between(left))
	case "similar":
		if !p.Accept("to") {
			panic(Unsupported("SIMILAR without TO"))
		}
		pattern := callOf("similar_to_escape", p.expression(level))
		if p.Accept("escape") {
			pattern.Args = append(pattern.Args, p.expression(level))
		}
		return operation(canonicalOperator("~", not), left, pattern)
	case "match":
		p.result.IsMixed = true
		return negateIf(not, callOf("matches", left, p.expression(level)))
	case "glob":
		p.result.IsMixed = true
		return negateIf(not, callOf("glob", p.expression(level), left))
	case "overlaps":
		right := p.expression(level)
		if left.Op != Row || right.Op != Row || len(left.Args) != 2 || len(right.Args) != 2 {
			panic(Errorf(CodeSyntax, "OVERLAPS needs two pairs of values"))
		}
		return callOf("overlaps", slices.Concat(left.Args, right.Args)...)
	case "in":
		list, q := p.bracketed()
		return negateIf(not, &Expr{Op: In, Args: append([]*Expr{left}, list...), Query: q})
	case "collate":
		names := p.dotted(p.label())
		return &Expr{Op: Collate, Args: []*Expr{left}, Text: names[len(names)-1]}
	case "at":
		p.expect("time", "zone")
		return callOf("timezone", p.expression(level), left)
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

// between reads the bounds after BETWEEN.
func (p *parser) between(left *Expr) *Expr {
	isSymmetric := !p.Accept("asymmetric") && p.Accept("symmetric")
	low := p.expression(levelLike)
	p.expect("and")
	high := p.expression(levelLike)

	// Each BETWEEN uses its operands twice, so nesting doubles the work of whoever walks the tree.
	p.height += maxHeight / (maxBetween + 1)
	if p.height > maxHeight {
		panic(Errorf(CodeLimit, "more than %d levels of BETWEEN are nested", maxBetween))
	}

	e := &Expr{Op: Between, Args: []*Expr{left, low, high}}
	if isSymmetric {
		return operation("or", e, &Expr{Op: Between, Args: []*Expr{left, high, low}})
	}
	return e
}

// canonicalOperator returns the spelling under which an operator is stored in syntax trees. If the argument
// not is true, it returns the negated operator.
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

// binary parses the right operand of a binary operator, and returns the whole expression.
func (p *parser) binary(left *Expr, operator string, level int) *Expr {
	e := operation(operator, left)
	if p.Is("any", "some", "all") && level >= levelCompare {
		e.Op = Any
		if p.text() == "all" {
			e.Op = All
		}
		list, q := p.bracketed()
		if len(list) > 1 {
			panic(Errorf(CodeSyntax, "ANY and ALL take one array"))
		}
		e.Args, e.Query = append(e.Args, list...), q
		return e
	}

	right := p.expression(level)
	if level == levelLike && p.Accept("escape") {
		right = callOf("like_escape", right, p.expression(level))
	}
	e.Args = append(e.Args, right)
	return e
}

// parseIs reads the test after IS or IS NOT.
func (p *parser) parseIs(left *Expr) *Expr {
	e := &Expr{Op: Is, Text: "null", Args: []*Expr{left}}
	switch {
	case p.Accept("distinct", "from"):
		e.Text, e.Args = "distinct", append(e.Args, p.expression(levelIs))
	case p.Is("null", "true", "false", "unknown"):
		e.Text = p.text()
	default:
		p.refuseIfNext("normalized")
		p.refuseIfNext("document")
		p.fail("NULL, TRUE, FALSE or DISTINCT FROM")
	}
	return e
}

// bracketed reads expressions in brackets, or a query.
func (p *parser) bracketed() (list []*Expr, q *Query) {
	p.expect("(")
	start := p.Pos
	if p.isQuery() {
		q = p.query()
	} else if list = p.expressions(); len(list) == 1 && list[0].Op == Subquery { // x IN ((SELECT ...)) is a query, not a list
		list, q = nil, p.queryFrom(list[0].Query)
		q.tokens = p.Tokens[start:p.Pos]
	}
	p.expect(")")
	return list, q
}

// primary reads an expression that has no operator outside brackets.
func (p *parser) primary() *Expr {
	switch t := p.Next(); {
	case t.Kind == lexer.Number:
		return &Expr{Op: Number, Text: p.text()}
	case t.Kind == lexer.String && strings.EqualFold(t.Text[:1], "n"): // short for NCHAR 'text'
		return &Expr{Op: Cast, Args: []*Expr{{Op: String, Text: p.quoted()}}, Type: &Type{Name: "bpchar"}}
	case t.Kind == lexer.String:
		return &Expr{Op: String, Text: p.quoted()}
	case t.Kind == lexer.Bytes:
		return &Expr{Op: Bits, Text: p.text()}
	case t.Kind == lexer.Parameter:
		n, err := strconv.Atoi(p.take().Text[1:])
		if err != nil || n < 1 || n > maxParams {
			panic(Errorf(CodeNoParameter, "there is no parameter %.21s", t.Text))
		}
		p.result.Params = max(p.result.Params, n)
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

// quoted reads a string. As in Postgres, a following string that begins on a later line is appended to it.
func (p *parser) quoted() string {
	var text strings.Builder
	text.WriteString(p.text())
	for p.Next().Kind == lexer.String && strings.Contains(p.Source[p.Peek(-1).After():p.Next().At], "\n") {
		text.WriteString(p.text())
	}
	return text.String()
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
		if p.Is("[") {
			panic(Unsupported("arrays with several dimensions"))
		}
		e := &Expr{Op: Array, Args: p.expressions()}
		p.expect("]")
		return e
	case p.Has("row", "(") && p.Accept("row"):
		return &Expr{Op: Row, Args: enclosed(p, p.expressions)}
	case p.Is("left", "right", "current_schema") && p.Peek(1).Word == "(":
		return p.call(p.text())
	case isNiladic(word):
		return p.niladic()
	case p.Has("b") && p.Peek(1).Kind == lexer.String && p.Peek(1).At == p.Next().After():
		panic(Unsupported("bit strings"))
	}
	return nil
}

// niladic reads a call that needs no brackets, such as CURRENT_DATE. The functions that return a time may
// have a precision.
func (p *parser) niladic() *Expr {
	e := callOf(p.text())
	types := map[string]string{"current_timestamp": "timestamptz", "localtimestamp": "timestamp", "localtime": "time"}
	if types[e.Text] == "" || !p.Is("(") {
		return e
	}
	return &Expr{Op: Cast, Args: []*Expr{e}, Type: &Type{Name: types[e.Text], Modifiers: []int{enclosed(p, p.integer)}}}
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
	if !p.isName() || !p.isTypedLiteral() {
		return nil
	}

	t := p.typeName()
	if p.Next().Kind != lexer.String {
		p.fail("a string")
	}
	e := &Expr{Op: Cast, Args: []*Expr{{Op: String, Text: p.quoted()}}, Type: t}
	if t.Name == "interval" {
		p.intervalFields(t)
	}
	if t.Name == "bpchar" && slices.Equal(t.Modifiers, []int{1}) { // CHAR 'ab' has no length limit
		t.Modifiers = nil
	}
	return e
}

// isTypedLiteral reports whether the next tokens are a type name followed by a string, as in date
// '2024-01-13'.
func (p *parser) isTypedLiteral() bool {
	n := 1
	if p.Has("double", "precision") || p.Has("character", "varying") {
		n++
	}
	if p.Peek(n).Word == "(" && p.Peek(n+1).Kind == lexer.Number && p.Peek(n+2).Word == ")" {
		n += 3
	} else if p.Is("numeric", "decimal") && p.Peek(n+2).Word == "," && p.Peek(n+4).Word == ")" {
		n += 5
	}
	if p.Is("time", "timestamp") && p.Peek(n+1).Word == "time" && p.Peek(n+2).Word == "zone" {
		n += 3
	}
	return p.Peek(n).Kind == lexer.String
}

// reference reads a column, a star after a name, or a call.
func (p *parser) reference() *Expr {
	if !p.isName() {
		p.fail("an expression")
	}
	at := p.Next().At + 1
	names := []string{p.name()}
	for p.Accept(".") {
		if p.Accept("*") {
			return &Expr{Op: Star, Names: names}
		}
		names = append(names, p.label())
	}

	if !p.Is("(") {
		return &Expr{Op: Column, Names: names, At: at}
	}
	if len(names) > 1 && slices.Contains([]string{"pg_catalog", "information_schema", "public"}, names[0]) {
		names = names[1:]
	}
	e := p.call(names[len(names)-1])
	e.Names = names[:len(names)-1] // the qualifier is the name of a contract
	return e
}

// caseExpr reads a CASE expression, after CASE.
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
