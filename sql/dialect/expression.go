package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// Operator precedence, as in SQLite.
const (
	levelOr = iota + 1
	levelAnd
	levelNot
	levelEqual
	levelCompare
	levelEscape
	levelBits
	levelAdd
	levelMultiply
	levelConcat
	levelCollate
)

// levelOf returns the precedence of an infix operator, or 0 if the word is not one.
func levelOf(word string) int {
	switch word {
	case "or":
		return levelOr
	case "and":
		return levelAnd
	case "=", "==", "<>", "!=", "is", "in", "like", "glob", "regexp", "match", "between", "isnull", "notnull", "not":
		return levelEqual
	case "<", "<=", ">", ">=":
		return levelCompare
	case "&", "|", "<<", ">>":
		return levelBits
	case "+", "-":
		return levelAdd
	case "*", "/", "%":
		return levelMultiply
	case "||", "->", "->>":
		return levelConcat
	case "collate":
		return levelCollate
	}
	return 0
}

// parseValue reads a whole expression.
func (p *parser) parseValue() *expr { return p.parseExpr(0) }

func (p *parser) parseExprList() []*expr { return lexer.List(&p.Cursor, p.parseValue) }

// parseClause reads the expression after a keyword, and returns nil if the keyword does not come next.
func (p *parser) parseClause(keyword string) *expr {
	if !p.Accept(keyword) {
		return nil
	}
	return p.parseValue()
}

// checkDepth records the depth of an expression, and fails if it exceeds maxChain.
func (p *parser) checkDepth(e *expr) *expr {
	for _, a := range e.args {
		if a != nil {
			e.depth = max(e.depth, a.depth+1)
		}
	}
	if e.depth > maxChain {
		p.refuseComplexity("more than %d operations are chained here", maxChain)
	}
	return e
}

// parseExpr reads an expression. It stops at the first operator whose precedence is at most the value of the
// parameter named above.
func (p *parser) parseExpr(above int) *expr {
	p.enter()
	defer p.leave()

	for left := p.parseOperand(); ; {
		level := levelOf(p.Next().Word)
		if level <= above || p.Is("not") &&
			!slices.Contains([]string{"null", "like", "glob", "regexp", "match", "between", "in"}, p.Peek(1).Word) {
			return left
		}
		left = p.checkDepth(p.parseOperator(left, level))
	}
}

// parseOperator reads an infix or postfix operator, and its other operands.
func (p *parser) parseOperator(left *expr, level int) *expr {
	t := p.Take()
	e := &expr{op: opInfix, token: t, word: t.Word}
	switch t.Word {
	case "isnull", "notnull":
		e.op, e.args = opPostfix, []*expr{left}
		return e
	case "collate":
		e.op, e.word, e.args = opCollate, p.parseIdentifier().Text, []*expr{left}
		return e
	case "is":
		if p.Accept("not") {
			e.word = "is not"
		}
		if p.Accept("distinct", "from") {
			e.word += " distinct from"
		}
	case "not":
		if p.Accept("null") {
			e.op, e.word, e.args = opPostfix, "notnull", []*expr{left}
			return e
		}
		e.word = "not " + p.Take().Word
	}
	switch strings.TrimPrefix(e.word, "not ") {
	case "between":
		e.op = opBetween
		low := p.parseExpr(levelEqual)
		p.expect("and")
		e.args = []*expr{left, low, p.parseExpr(levelEqual)}
	case "in":
		e.op = opIn
		e.args = []*expr{left}
		p.parseInSet(e)
	case "match":
		search := &expr{op: opCall, token: t, word: "matches", call: &call{}, args: []*expr{left, p.parseExpr(level)}}
		if e.word == "match" {
			return search
		}
		e.op, e.word, e.args = opList, "", []*expr{
			p.checkDepth(&expr{op: opPrefix, token: t, word: "not", args: []*expr{p.checkDepth(search)}}),
		}
	case "like", "glob", "regexp":
		e.args = []*expr{left, p.parseExpr(level)}
		if p.Accept("escape") {
			e.args = append(e.args, p.parseExpr(levelEscape))
		}
	default:
		e.args = []*expr{left, p.parseExpr(level)}
	}
	return e
}

// parseInSet reads the right side of IN.
func (p *parser) parseInSet(e *expr) {
	switch {
	case !p.Is("("): // IN followed by the name of a one-column table
		e.query = &query{parts: []*selectCore{{items: []*item{{star: true}}, from: []*source{p.parseSource("")}}}}
	case p.atSubquery():
		e.query = p.parseSubquery()
	case !p.Accept("(", ")"):
		e.args = append(e.args, parseBracketed(p, p.parseValue)...)
	}
}

// parseOperand reads an expression that does not begin with another expression.
func (p *parser) parseOperand() *expr {
	t := p.Next()
	e := &expr{op: opLiteral, token: t, word: t.Word}
	switch {
	case t.Kind == lexer.String, t.Kind == lexer.Bytes, t.Kind == lexer.Number:
		p.Pos++
	case p.Is("null", "true", "false", "current_date", "current_time", "current_timestamp") && p.Peek(1).Word != ".":
		p.Pos++
	case p.Is("-", "+", "~"):
		p.Pos++
		e.op, e.args = opPrefix, []*expr{p.parseExpr(levelCollate)}
	case p.Accept("not"):
		e.op, e.args = opPrefix, []*expr{p.parseExpr(levelNot)}
	case p.atSubquery():
		e.op, e.query = opQuery, p.parseSubquery()
	case p.Is("("):
		e.op, e.args = opList, parseBracketed(p, p.parseValue)
	case p.Accept("case"):
		p.parseCase(e)
	case p.Accept("exists"):
		e.op, e.query = opExists, p.parseSubquery()
	case p.Accept("cast"):
		p.parseCast(e)
	case t.Kind == lexer.Word && p.Peek(1).Word == "(" && (!isReserved(t.Word) || p.Is("like", "glob", "regexp", "match", "left", "right")):
		p.parseCall(e)
	case p.isName() && p.Peek(1).Word == "." && p.Peek(3).Word == "(": // a call of a contract's function
		e.names = []token{p.Take(), p.Peek(1)}
		e.word = e.names[0].Unquoted() + "." + e.names[1].Unquoted()
		p.Pos++
		p.parseCall(e)
	case p.isName():
		e.op = opColumn
		e.names = []token{p.Take()}
		for p.Accept(".") {
			if kind := p.Next().Kind; kind != lexer.Word && kind != lexer.Name { // after a dot any word is a name
				p.failExpected("a name")
			}
			e.names = append(e.names, p.Take())
		}
	default:
		p.failExpected("an expression")
	}
	return p.checkDepth(e)
}

// parseCase reads CASE ... END. The first argument is the operand and the last is the ELSE; either may be
// nil.
func (p *parser) parseCase(e *expr) {
	e.op, e.args = opCase, []*expr{nil}
	if !p.Is("when") {
		e.args[0] = p.parseValue()
	}
	p.expect("when")
	for more := true; more; more = p.Accept("when") {
		when := p.parseValue()
		p.expect("then")
		e.args = append(e.args, when, p.parseValue())
	}
	e.args = append(e.args, p.parseClause("else"))
	p.expect("end")
}

// parseCast reads CAST(value AS type). Parameters of the type, as in DECIMAL(10, 2), become further
// arguments.
func (p *parser) parseCast(e *expr) {
	p.expect("(")
	e.op, e.args = opCast, []*expr{p.parseValue()}
	p.expect("as")
	var words []string
	for p.Next().Kind == lexer.Word || p.Next().Kind == lexer.Name {
		words = append(words, strings.ToLower(p.Take().Unquoted()))
	}
	e.word = strings.Join(words, " ")
	if p.Is("(") {
		e.args = append(e.args, parseBracketed(p, p.parseValue)...)
	}
	p.expect(")")
}

// parseCall reads a call.
func (p *parser) parseCall(e *expr) {
	p.Take()
	p.expect("(")
	e.op, e.call = opCall, &call{}
	e.call.distinct = p.Accept("distinct")
	if !e.call.distinct {
		p.Accept("all") // ALL is the default
	}
	if p.Accept("*") {
		e.call.star = true
	} else if !p.Is(")") {
		e.args = p.parseExprList()
		e.call.order = p.parseOrderBy()
	}
	p.expect(")")
	if p.Accept("filter", "(") {
		p.expect("where")
		e.call.filter = p.parseValue()
		p.expect(")")
	}
	if p.Accept("over") {
		if p.Is("(") {
			e.call.over = p.parseWindow()
			return
		}
		name := p.parseIdentifier()
		e.call.over = &window{name: &name, plain: true}
	}
}

// parseOrderBy reads ORDER BY, if it comes next.
func (p *parser) parseOrderBy() []*term {
	if !p.Accept("order", "by") {
		return nil
	}
	return lexer.List(&p.Cursor, func() *term {
		t := &term{value: p.parseValue()}
		for p.Is("asc", "desc", "nulls", "first", "last") {
			t.words += " " + strings.ToUpper(p.Take().Text)
		}
		return t
	})
}

// parseWindow reads the definition of a window, in brackets.
func (p *parser) parseWindow() *window {
	w := &window{}
	p.expect("(")
	if isPlainName(p.Next()) && !p.Is("partition", "rows", "range", "groups") {
		w.base = new(p.Take())
	}
	if p.Accept("partition") {
		p.expect("by")
		w.partition = p.parseExprList()
	}
	w.order = p.parseOrderBy()
	for depth := 0; !p.atEnd() && (depth > 0 || !p.Is(")")); { // ROWS BETWEEN ... goes to SQLite unchanged
		if p.Is("(") {
			depth++
		} else if p.Is(")") {
			depth--
		}
		w.frame = append(w.frame, p.Take())
	}
	p.expect(")")
	return w
}
