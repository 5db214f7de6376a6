package pgparse

// call reads the brackets after the name of a function, and the clauses after them.
func (p *parser) call(name string) *Expr {
	e := &Expr{Op: Call, Text: name, Call: &Clauses{}}
	p.expect("(")
	switch {
	case p.Is(")"):
	case p.Accept("*"):
		e.Call.Star = true
	case name == "extract" && p.Peek(1).Word == "from":
		field := p.text()
		p.expect("from")
		e.Args = []*Expr{{Op: String, Text: field}, p.value()}
	case name == "position":
		part := p.expression(levelLike)
		p.expect("in")
		e.Args = []*Expr{p.value(), part}
	case name == "trim":
		p.trim(e)
	default:
		p.arguments(e)
	}
	p.expect(")")

	p.refuse("within", "group")
	if p.Accept("filter", "(", "where") {
		e.Call.Filter = p.value()
		p.expect(")")
	}
	if p.Accept("over") {
		if p.Is("(") {
			e.Call.Over = p.window()
		} else {
			e.Call.Over = &Window{Base: p.name()}
		}
	}
	return e
}

// arguments reads those of an ordinary call, and of substring(text FROM first FOR length).
func (p *parser) arguments(e *Expr) {
	p.refuse("variadic")
	if e.Call.Distinct = p.Accept("distinct"); !e.Call.Distinct {
		p.Accept("all")
	}
	e.Args = p.expressions()
	e.Call.Order = p.ordering()

	if e.Text != "substring" || len(e.Args) > 1 || !p.Is("from", "for") {
		return
	}
	from := &Expr{Op: Number, Text: "1"}
	if p.Accept("from") {
		from = p.value()
	}
	if e.Args = append(e.Args, from); p.Accept("for") {
		e.Args = append(e.Args, p.value())
	}
}

// trim reads the arguments of trim(BOTH characters FROM text), and makes it btrim(text, characters).
func (p *parser) trim(e *Expr) {
	switch {
	case p.Accept("leading"):
		e.Text = "ltrim"
	case p.Accept("trailing"):
		e.Text = "rtrim"
	default:
		p.Accept("both")
		e.Text = "btrim"
	}

	if !p.Is("from") {
		e.Args = p.expressions()
	}
	if p.Accept("from") {
		e.Args = append(p.expressions(), e.Args...)
	}
}
