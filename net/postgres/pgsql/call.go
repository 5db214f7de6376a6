package pgsql

// call reads the brackets behind the name of a function, and the clauses behind them.
func (p *parser) call(name string) *Expr {
	e := &Expr{Op: Call, Text: name, Call: &Clauses{}}
	p.expect("(")
	switch {
	case p.is(")"):
	case p.accept("*"):
		e.Call.Star = true
	case name == "extract" && p.behind(1).word() == "from":
		field := p.take().text
		p.expect("from")
		e.Args = []*Expr{{Op: String, Text: field}, p.expression(0)}
	case name == "position":
		part := p.expression(levelLike)
		p.expect("in")
		e.Args = []*Expr{p.expression(0), part}
	case name == "trim":
		p.trim(e)
	default:
		p.arguments(e)
	}
	p.expect(")")

	p.refuse("within", "group")
	if p.accept("filter", "(", "where") {
		e.Call.Filter = p.expression(0)
		p.expect(")")
	}
	if p.accept("over") {
		if p.is("(") {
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
	if e.Call.Distinct = p.accept("distinct"); !e.Call.Distinct {
		p.accept("all")
	}
	e.Args = p.expressions()
	e.Call.Order = p.ordering()

	if e.Text != "substring" || len(e.Args) > 1 || !p.is("from", "for") {
		return
	}
	from := &Expr{Op: Number, Text: "1"}
	if p.accept("from") {
		from = p.expression(0)
	}
	if e.Args = append(e.Args, from); p.accept("for") {
		e.Args = append(e.Args, p.expression(0))
	}
}

// trim reads the arguments of trim(BOTH characters FROM text), and makes it btrim(text, characters).
func (p *parser) trim(e *Expr) {
	switch {
	case p.accept("leading"):
		e.Text = "ltrim"
	case p.accept("trailing"):
		e.Text = "rtrim"
	default:
		p.accept("both")
		e.Text = "btrim"
	}

	if !p.is("from") {
		e.Args = p.expressions()
	}
	if p.accept("from") {
		e.Args = append(p.expressions(), e.Args...)
	}
}
