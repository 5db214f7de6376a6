package dialect

import (
	"slices"
	"strings"
)

// How tight operators bind, as in SQLite.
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

// levelOf returns how tight an operator binds that stands between two expressions, 0 if the word is none.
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

// expressions reads a list.
func (p *parser) expressions() []*expr {
	var all []*expr
	for more := true; more; more = p.accept(",") {
		all = append(all, p.expression(0))
	}
	return all
}

// node counts how deep an expression is.
func (p *parser) node(e *expr) *expr {
	for _, a := range e.args {
		if a != nil {
			e.depth = max(e.depth, a.depth+1)
		}
	}
	if e.depth > maxChain {
		p.fail("more than %d operations hang together here", maxChain)
	}
	return e
}

// expression reads an expression whose operators bind tighter than a level.
func (p *parser) expression(above int) (left *expr) {
	left = &expr{token: p.next()}
	p.nest(func() {
		left = p.operand()
		for p.fault == nil {
			level := levelOf(p.next().word)
			if level <= above || p.is("not") && !slices.Contains([]string{"null", "like", "glob", "regexp", "match", "between", "in"}, p.behind(1).word) {
				return
			}
			left = p.node(p.operator(left, level))
		}
	})
	return left
}

// operator reads what follows an expression.
func (p *parser) operator(left *expr, level int) *expr {
	t := p.take()
	e := &expr{does: opInfix, token: t, word: t.word}
	switch t.word {
	case "isnull", "notnull":
		e.does, e.args = opPostfix, []*expr{left}
		return e
	case "collate":
		e.does, e.word, e.args = opCollate, p.identifier().text, []*expr{left}
		return e
	case "is":
		if p.accept("not") {
			e.word = "is not"
		}
		if p.is("distinct") && p.behind(1).word == "from" {
			p.pos += 2
			e.word += " distinct from"
		}
	case "not":
		if p.accept("null") {
			e.does, e.word, e.args = opPostfix, "notnull", []*expr{left}
			return e
		}
		e.word = "not " + p.take().word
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
		if p.accept("escape") {
			e.args = append(e.args, p.expression(levelEscape))
		}
	default:
		e.args = []*expr{left, p.expression(level)}
	}
	return e
}

// set reads what an expression is looked for in.
func (p *parser) set(e *expr) {
	if !p.is("(") { // a table with one column
		s := p.origin("")
		e.query = &query{parts: []*part{{items: []*item{{star: true}}, from: []*source{s}}}}
		return
	}
	p.pos++
	switch {
	case p.is("select", "values", "with"):
		e.query = p.query()
	case !p.is(")"):
		e.args = append(e.args, p.expressions()...)
	}
	p.expect(")")
}

// operand reads an expression that begins with no operand of its own.
func (p *parser) operand() *expr {
	t := p.next()
	e := &expr{does: opLiteral, token: t, word: t.word}
	switch {
	case t.kind == tokenText, t.kind == tokenBytes, t.kind == tokenNumber:
		p.pos++
	case t.kind == tokenParameter:
		p.parameter(e)
	case p.is("null", "true", "false", "current_date", "current_time", "current_timestamp") && p.behind(1).word != ".":
		p.pos++
	case p.is("-", "+", "~"):
		p.pos++
		e.does, e.args = opPrefix, []*expr{p.expression(levelCollate)}
	case p.accept("not"):
		e.does, e.args = opPrefix, []*expr{p.expression(levelNot)}
	case p.accept("("):
		p.brackets(e)
	case p.is("case", "cast", "exists") && slices.Contains([]string{",", ")", "=", "from"}, p.behind(1).word):
		p.refuseKeyword()
	case p.is("case"):
		p.choice(e)
	case p.is("exists"):
		p.pos++
		p.expect("(")
		e.does, e.query = opExists, p.query()
		p.expect(")")
	case p.is("cast"):
		p.conversion(e)
	case t.kind == tokenWord && p.behind(1).word == "(" && (!isReserved(t.word) || p.is("like", "glob", "regexp", "match", "left", "right")):
		p.function(e)
	case p.isName() && p.behind(1).word == "." && p.behind(3).word == "(": // of a contract
		e.names = []token{p.take(), p.behind(1)}
		e.word = e.names[0].name() + "." + e.names[1].name()
		p.pos++
		p.function(e)
	case p.isName():
		e.does = opColumn
		e.names = []token{p.take()}
		for p.accept(".") {
			part := p.take() // behind a point any word is a name
			if part.kind != tokenWord && part.kind != tokenName {
				p.pos--
				p.fail("a name is missing before %s", p.shown())
			}
			e.names = append(e.names, part)
		}
	default:
		p.missName("an expression")
	}
	return p.node(e)
}

// brackets reads what stands in brackets: a query, an expression or several.
func (p *parser) brackets(e *expr) {
	if p.is("select", "values", "with") {
		e.does, e.query = opQuery, p.query()
	} else {
		e.does, e.args = opList, p.expressions()
	}
	p.expect(")")
}

// choice reads CASE ... END. Its first argument is what it compares with, its last what ELSE says; both may be nil.
func (p *parser) choice(e *expr) {
	p.expect("case")
	e.does, e.args = opCase, []*expr{nil}
	if !p.is("when") {
		e.args[0] = p.expression(0)
	}
	for p.accept("when") {
		when := p.expression(0)
		p.expect("then")
		e.args = append(e.args, when, p.expression(0))
	}
	if len(e.args) == 1 {
		p.fail("WHEN is missing before %s", p.shown())
	}
	var otherwise *expr
	if p.accept("else") {
		otherwise = p.expression(0)
	}
	e.args = append(e.args, otherwise)
	p.expect("end")
}

// conversion reads CAST(value AS type), with what the type has in brackets as further arguments.
func (p *parser) conversion(e *expr) {
	p.expect("cast")
	p.expect("(")
	e.does, e.args = opCast, []*expr{p.expression(0)}
	p.expect("as")
	var words []string
	for p.next().kind == tokenWord || p.next().kind == tokenName {
		words = append(words, strings.ToLower(p.take().name()))
	}
	e.word = strings.Join(words, " ")
	if p.accept("(") {
		e.args = append(e.args, p.expressions()...)
		p.expect(")")
	}
	p.expect(")")
}

// function reads a call.
func (p *parser) function(e *expr) {
	p.take()
	p.expect("(")
	e.does, e.call = opCall, &call{}
	if e.call.distinct = p.accept("distinct"); !e.call.distinct {
		p.accept("all") // which is what is meant anyhow
	}
	if p.accept("*") {
		e.call.star = true
	} else if !p.is(")") {
		e.args = p.expressions()
		e.call.order = p.ordering()
	}
	p.expect(")")
	if p.is("filter") && p.behind(1).word == "(" {
		p.pos += 2
		p.expect("where")
		e.call.filter = p.expression(0)
		p.expect(")")
	}
	if p.accept("over") {
		if p.is("(") {
			e.call.over = p.window()
			return
		}
		name := p.identifier()
		e.call.over = &window{name: &name, plain: true}
	}
}

// ordering reads ORDER BY, if it stands next.
func (p *parser) ordering() []*term {
	if !p.acceptBy("order") {
		return nil
	}
	var all []*term
	for more := true; more; more = p.accept(",") {
		t := &term{value: p.expression(0)}
		for p.is("asc", "desc", "nulls", "first", "last") {
			t.words += " " + strings.ToUpper(p.take().text)
		}
		all = append(all, t)
	}
	return all
}

// window reads what a window is, in brackets.
func (p *parser) window() *window {
	w := &window{}
	p.expect("(")
	if t := p.next(); (t.kind == tokenName || t.kind == tokenWord && !isReserved(t.word)) && !p.is("partition", "rows", "range", "groups") {
		w.base = new(p.take())
	}
	if p.accept("partition") {
		p.expect("by")
		w.partition = p.expressions()
	}
	w.order = p.ordering()
	for depth := 0; depth > 0 || !p.is(")"); { // ROWS BETWEEN ...: nothing in it is ours
		if p.next().kind == tokenEnd || p.is(";") {
			break
		}
		if p.is("(") {
			depth++
		} else if p.is(")") {
			depth--
		}
		w.frame = append(w.frame, p.take())
	}
	p.expect(")")
	return w
}
