package pgparse

// isAergoFunction reports whether aergo's dialect has a function of this name, and Postgres has none.
func isAergoFunction(name string) bool {
	switch name {
	case "datetime", "glob", "group_concat", "hex", "ifnull", "iif", "instr", "json_extract", "json_group_array", "json_group_object",
		"json_tree", "julianday", "median", "printf", "strftime", "total", "typeof", "unixepoch":
		return true
	}
	return false
}

// call reads the argument list after the name of a function, and the clauses after it.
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
	if isAergoFunction(name) || len(e.Args) > 1 && (name == "date" || name == "max" || name == "min") {
		p.result.IsMixed = true
	}

	if p.Accept("within", "group", "(") {
		e.Call.Within = p.ordering()
		if e.Call.Within == nil {
			p.fail("ORDER BY")
		}
		p.expect(")")
	}
	if p.Accept("filter", "(", "where") {
		e.Call.Filter = p.value()
		p.expect(")")
	}
	if p.Accept("over") {
		if p.Is("(") {
			e.Call.Over = p.window()
		} else {
			e.Call.Over = &Window{Base: p.name(), IsReference: true}
		}
	}
	return e
}

// arguments reads the arguments of an ordinary call, and the special forms of overlay and of substring(text
// FROM first FOR length).
func (p *parser) arguments(e *Expr) {
	p.refuseIfNext("variadic")
	e.Call.Distinct = !p.Accept("all") && p.Accept("distinct")
	for more := true; more; more = p.Accept(",") {
		if p.isName() && (p.Peek(1).Word == "=>" || p.Peek(1).Word == ":" && p.Peek(2).Word == "=") {
			e.Call.Names = append(e.Call.Names, make([]string, len(e.Args)-len(e.Call.Names))...)
			e.Call.Names = append(e.Call.Names, p.name())
			_ = p.Accept("=>") || p.Accept(":", "=")
		} else if e.Call.Names != nil {
			panic(p.errorHere("positional argument cannot follow named argument"))
		}
		e.Args = append(e.Args, p.value())
	}
	e.Call.Order = p.ordering()

	if e.Text == "overlay" && p.Accept("placing") {
		e.Args = append(e.Args, p.value())
		p.expect("from")
		e.Args = append(e.Args, p.value())
		if p.Accept("for") {
			e.Args = append(e.Args, p.value())
		}
	}
	if e.Text != "substring" || len(e.Args) > 1 || !p.Is("from", "for") {
		return
	}
	from := &Expr{Op: Number, Text: "1"}
	hasFrom := p.Accept("from")
	if hasFrom {
		from = p.value()
	}
	e.Args = append(e.Args, from)
	if p.Accept("for") {
		e.Args = append(e.Args, p.value())
		if !hasFrom && p.Accept("from") { // FROM may also come after FOR
			e.Args[1] = p.value()
		}
	}
}

// trim reads the arguments of trim(BOTH characters FROM text), and rewrites the call as btrim(text,
// characters).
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
