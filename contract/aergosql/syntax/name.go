package syntax

import (
	"slices"
	"strings"
)

// parseNameExpr parses a variable, a column or a function.
func (p *parser) parseNameExpr() (Expr, error) {
	t := p.current()
	if p.formula != nil && (t.is("SELECT") || t.is("WITH") || t.is("VALUES")) {
		_, err := p.parseQuery()
		return nil, err
	}
	first, err := p.parseName("an expression")
	if err != nil {
		return nil, err
	}
	if t.kind == tokenWord && p.accept("(") {
		return p.parseFunctionCall(t)
	}
	if p.accept(".") {
		field, err := p.parseNameAfterDot()
		if err == nil && p.formula != nil {
			return p.parseFormulaValue(first, field, t)
		}
		return &Column{Table: first, Name: field, At: t.from, End: p.tokens[p.at-1].to}, err
	}
	if p.formula != nil {
		return p.parseFormulaValue("", first, t)
	}
	if slot := p.lookupVariable(first); slot >= 0 {
		return &Variable{Slot: slot, Name: first, At: t.from}, nil
	}
	return &Column{Name: first, At: t.from, End: t.to}, nil
}

// parseTableName parses a table name, which may contain dots, as in acme.orders. It returns the full name and
// its last component.
func (p *parser) parseTableName() (whole, last string, err error) {
	whole, err = p.parseName("a table")
	for last = whole; err == nil && p.edition >= Second && p.accept("."); whole += "." + last {
		last, err = p.parseNameAfterDot()
	}
	return whole, last, err
}

// parseNameAfterDot parses the name after a dot, where keywords are allowed as names.
func (p *parser) parseNameAfterDot() (string, error) {
	if t := p.current(); t.kind == tokenWord {
		p.advance()
		return t.text, nil
	}
	return p.parseName("a column")
}

// lookupVariable returns the index (slot) of the named variable among the variables in scope, or -1 if no
// such variable is in scope.
func (p *parser) lookupVariable(name string) int {
	for i, v := range slices.Backward(p.inScope) {
		if v == name {
			return i
		}
	}
	return -1
}

// declare adds a variable, declared at the source offset at, and returns its slot.
func (p *parser) declare(name string, at int) int {
	slot := len(p.variables)
	p.inScope, p.variables = append(p.inScope, name), append(p.variables, Variable{Slot: slot, Name: name, At: at})
	return slot
}

func (p *parser) parseFunctionCall(t token) (Expr, error) {
	name := strings.ToLower(t.text)
	if isAggregate(name) {
		if a, err := p.parseAggregate(name, t); a != nil || err != nil {
			return a, err
		}
	}
	args, err := p.parseList()
	if err != nil {
		return nil, err
	}
	if p.formula != nil {
		if x, err := p.parseFormulaFunction(name, args, t); x != nil || err != nil {
			return x, err
		}
		if x := expandDecimalFunction(name, args); x != nil {
			return x, nil
		}
	}
	if (name == "iif" || name == "if") && len(args) == 3 {
		return &Case{When: args[:1], Then: args[1:2], Otherwise: args[2]}, nil
	}
	if name == "min" || name == "max" {
		name = map[string]string{"min": "least", "max": "greatest"}[name]
	}
	b, ok := SignatureOf(name)
	if !ok || b.Since > p.edition || p.formula != nil && b.AsksLedger {
		help := "to call a contract's function, write CALL " + t.text + "(...), on its own or after LET NAME ="
		if said := AdviceForFunction(name, p.edition); said != "" {
			help = said
		}
		if p.formula != nil {
			help = "available are abs ceil char coalesce floor greatest ifnull iif instr least length lower ltrim max min nullif replace round rtrim sign substr trim upper"
		}
		return nil, p.errorAt(t.from, help, "no function is called %s", t.text)
	}
	if len(args) < b.Least || len(args) > b.Most {
		return nil, p.errorAt(t.from, "", "%s cannot be called with %d arguments", t.text, len(args))
	}
	return &Builtin{Name: name, Args: args, At: t.from}, nil
}

func isAggregate(name string) bool {
	return slices.Contains([]string{"count", "sum", "avg", "min", "max"}, name)
}

// parseAggregate parses the arguments of an aggregate function. It returns nil for the scalar forms of min
// and max, which compare their arguments.
func (p *parser) parseAggregate(name string, t token) (Expr, error) {
	from := p.at
	a := &Aggregate{Name: name}
	if len(p.queries) == 0 || p.aggregateDepth > 0 {
		if name == "min" || name == "max" {
			return nil, nil
		}
		return nil, p.errorAt(t.from, "use it in a SELECT", "the aggregate function %s is not allowed here", t.text)
	}
	if name == "count" && p.accept("*", ")") {
		return p.registerAggregate(a), nil
	}
	a.Distinct = p.accept("DISTINCT")
	p.aggregateDepth++
	defer func() { p.aggregateDepth-- }()
	var err error
	if a.Arg, err = p.parseExpr(); err != nil {
		return nil, err
	}
	if (name == "min" || name == "max") && p.current().is(",") && !a.Distinct {
		p.at = from
		return nil, nil
	}
	return p.registerAggregate(a), p.expect(")")
}

func (p *parser) registerAggregate(a *Aggregate) Expr {
	q := p.queries[len(p.queries)-1]
	a.Number = len(q.Aggregates)
	q.Aggregates = append(q.Aggregates, a)
	return a
}
