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
	levelPrefix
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

// value reads a whole expression.
func (p *parser) value() *expr { return p.expression(0) }

func (p *parser) expressions() []*expr { return lexer.List(&p.Cursor, p.value) }

// clause reads the expression after a keyword, and returns nil if the keyword does not come next.
func (p *parser) clause(keyword string) *expr {
	if !p.Accept(keyword) {
		return nil
	}
	return p.value()
}

// node records the depth of an expression, and refuses one that is too deep.
func (p *parser) node(e *expr) *expr {
	for _, a := range e.args {
		if a != nil {
			e.depth = max(e.depth, a.depth+1)
		}
	}
	if e.depth > maxChain {
		p.fail("more than %d operations are chained here", maxChain)
	}
	return e
}

// expression reads an expression whose operators bind tighter than a level.
func (p *parser) expression(above int) *expr {
	p.enter()
	defer p.leave()

	for left := p.operand(); ; {
		level := levelOf(p.Next().Word)
		if level <= above || p.Is("not") && !slices.Contains([]string{"null", "like", "glob", "regexp", "match", "between", "in"}, p.Peek(1).Word) {
			return left
		}
		left = p.node(p.operator(left, level))
	}
}

// operator reads an infix or postfix operator, and its other operands.
func (p *parser) operator(left *expr, level int) *expr {
	t := p.Take()
	e := &expr{does: opInfix, token: t, word: t.Word}
	switch t.Word {
	case "isnull", "notnull":
		e.does, e.args = opPostfix, []*expr{left}
		return e
	case "collate":
		e.does, e.word, e.args = opCollate, p.identifier().Text, []*expr{left}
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
			e.does, e.word, e.args = opPostfix, "notnull", []*expr{left}
			return e
		}
		e.word = "not " + p.Take().Word
	}
	switch strings.TrimPrefix(e.word, "not ") {
	case "between":
		e.does = opBetween
		low := p.expression(levelEqual)
		p.expect("and")
		e.args = []*expr{left, low, p.expression(levelEqual)}
	case "in":
		e.does = opIn
		e.args = []*expr{left}
		p.set(e)
	case "match":
		search := &expr{does: opCall, token: t, word: "matches", call: &call{}, args: []*expr{left, p.expression(level)}}
		if e.word == "match" {
			return search
		}
		e.does, e.word, e.args = opList, "", []*expr{p.node(&expr{does: opPrefix, token: t, word: "not", args: []*expr{p.node(search)}})}
	case "like", "glob", "regexp":
		e.args = []*expr{left, p.expression(level)}
		if p.Accept("escape") {
			e.args = append(e.args, p.expression(levelEscape))
		}
	default:
		e.args = []*expr{left, p.expression(level)}
	}
	return e
}

// set reads the right side of IN.
func (p *parser) set(e *expr) {
	switch {
	case !p.Is("("): // a table with one column
		e.query = &query{parts: []*part{{items: []*item{{star: true}}, from: []*source{p.origin("")}}}}
	case p.atSubquery():
		e.query = p.subquery()
	case !p.Accept("(", ")"):
		e.args = append(e.args, bracketed(p, p.value)...)
	}
}

// operand reads an expression that does not begin with another expression.
func (p *parser) operand() *expr {
	t := p.Next()
	e := &expr{does: opLiteral, token: t, word: t.Word}
	switch {
	case t.Kind == lexer.String, t.Kind == lexer.Bytes, t.Kind == lexer.Number:
		p.Pos++
	case t.Kind == lexer.Parameter:
		p.parameter(e)
	case p.Is("null", "true", "false", "current_date", "current_time", "current_timestamp") && p.Peek(1).Word != ".":
		p.Pos++
	case p.Is("-", "+", "~"):
		p.Pos++
		e.does, e.args = opPrefix, []*expr{p.expression(levelCollate)}
	case p.Accept("not"):
		e.does, e.args = opPrefix, []*expr{p.expression(levelNot)}
	case p.atSubquery():
		e.does, e.query = opQuery, p.subquery()
	case p.Is("("):
		e.does, e.args = opList, bracketed(p, p.value)
	case p.Is("case", "cast", "exists") && slices.Contains([]string{",", ")", "=", "from"}, p.Peek(1).Word):
		p.refuseKeyword()
	case p.Accept("case"):
		p.choice(e)
	case p.Accept("exists"):
		e.does, e.query = opExists, p.subquery()
	case p.Accept("cast"):
		p.conversion(e)
	case t.Kind == lexer.Word && p.Peek(1).Word == "(" && (!isReserved(t.Word) || p.Is("like", "glob", "regexp", "match", "left", "right")):
		p.function(e)
	case p.isName() && p.Peek(1).Word == "." && p.Peek(3).Word == "(": // of a contract
		e.names = []token{p.Take(), p.Peek(1)}
		e.word = e.names[0].Unquoted() + "." + e.names[1].Unquoted()
		p.Pos++
		p.function(e)
	case p.isName():
		e.does = opColumn
		e.names = []token{p.Take()}
		for p.Accept(".") {
			if kind := p.Next().Kind; kind != lexer.Word && kind != lexer.Name { // after a dot any word is a name
				p.miss("a name")
			}
			e.names = append(e.names, p.Take())
		}
	default:
		p.missName("an expression")
	}
	return p.node(e)
}

// choice reads CASE ... END. The first argument is the operand and the last is the ELSE; either may be nil.
func (p *parser) choice(e *expr) {
	e.does, e.args = opCase, []*expr{nil}
	if !p.Is("when") {
		e.args[0] = p.value()
	}
	p.expect("when")
	for more := true; more; more = p.Accept("when") {
		when := p.value()
		p.expect("then")
		e.args = append(e.args, when, p.value())
	}
	e.args = append(e.args, p.clause("else"))
	p.expect("end")
}

// conversion reads CAST(value AS type), with what the type has in brackets as further arguments.
func (p *parser) conversion(e *expr) {
	p.expect("(")
	e.does, e.args = opCast, []*expr{p.value()}
	p.expect("as")
	var words []string
	for p.Next().Kind == lexer.Word || p.Next().Kind == lexer.Name {
		words = append(words, strings.ToLower(p.Take().Unquoted()))
	}
	e.word = strings.Join(words, " ")
	if p.Is("(") {
		e.args = append(e.args, bracketed(p, p.value)...)
	}
	p.expect(")")
}

// function reads a call.
func (p *parser) function(e *expr) {
	p.Take()
	p.expect("(")
	e.does, e.call = opCall, &call{}
	if e.call.distinct = p.Accept("distinct"); !e.call.distinct {
		p.Accept("all") // which is what is meant anyhow
	}
	if p.Accept("*") {
		e.call.star = true
	} else if !p.Is(")") {
		e.args = p.expressions()
		e.call.order = p.ordering()
	}
	p.expect(")")
	if p.Accept("filter", "(") {
		p.expect("where")
		e.call.filter = p.value()
		p.expect(")")
	}
	if p.Accept("over") {
		if p.Is("(") {
			e.call.over = p.window()
			return
		}
		name := p.identifier()
		e.call.over = &window{name: &name, plain: true}
	}
}

// ordering reads ORDER BY, if it comes next.
func (p *parser) ordering() []*term {
	if !p.acceptBy("order") {
		return nil
	}
	return lexer.List(&p.Cursor, func() *term {
		t := &term{value: p.value()}
		for p.Is("asc", "desc", "nulls", "first", "last") {
			t.words += " " + strings.ToUpper(p.Take().Text)
		}
		return t
	})
}

// window reads the definition of a window, in brackets.
func (p *parser) window() *window {
	w := &window{}
	p.expect("(")
	if isPlainName(p.Next()) && !p.Is("partition", "rows", "range", "groups") {
		w.base = new(p.Take())
	}
	if p.Accept("partition") {
		p.expect("by")
		w.partition = p.expressions()
	}
	w.order = p.ordering()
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
