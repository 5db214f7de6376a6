package syntax

// Vocabulary is what a formula may say besides the language.
type Vocabulary struct {
	// Slot returns the slot of a value, such as price or ours.price; or what to write instead, and false.
	Slot func(of, name string) (slot int, help string, ok bool)
	// Arguments returns how many a function of the formula's own takes, and whether there is one of the name.
	Arguments func(function string) (int, bool)
	// Instead says what to write in place of functions that there are none of.
	Instead map[string]string
}

// ParseFormula reads the expression that stands in a source between two offsets. The error is an
// *lang.Error.
func ParseFormula(source string, from, to int, v Vocabulary) (Expr, error) {
	tokens, err := lex(source[:to], from, First)
	if err != nil {
		return nil, err
	}
	p := &parser{source: source, edition: First, tokens: tokens, formula: &v}
	x, err := p.parseExpr()
	if err != nil {
		return nil, err
	}
	if p.current().kind != tokenEnd {
		return nil, p.expected("an operator or the end of the rule")
	}
	return x, p.checkConditions(x, from)
}

// parseFormulaValue parses a name of a formula.
func (p *parser) parseFormulaValue(of, name string, t token) (Expr, error) {
	slot, help, ok := p.formula.Slot(of, name)
	if !ok {
		return nil, p.errorAt(t.from, help, "there is no value %s here", p.source[t.from:p.tokens[p.at-1].to])
	}
	return &Variable{Slot: slot, Name: name, At: t.from}, nil
}

// parseFormulaFunction parses a function of the formula's own, nil if it has none of the name.
func (p *parser) parseFormulaFunction(name string, args []Expr, t token) (Expr, error) {
	if help, ok := p.formula.Instead[name]; ok {
		return nil, p.errorAt(t.from, help, "a rule may not use %s", t.text)
	}
	wanted, ok := p.formula.Arguments(name)
	if !ok {
		return nil, nil
	}
	if len(args) != wanted {
		return nil, p.errorAt(t.from, "", "%s cannot be called with %d arguments", t.text, len(args))
	}
	return &OwnFunction{name, args}, nil
}

// checkConditions refuses a condition that is certainly not a bool: it would be found when the formula
// runs.
func (p *parser) checkConditions(x Expr, at int) (err error) {
	conditions := func(list ...Expr) {
		for _, c := range list {
			if err == nil && NeverBool(c) {
				err = p.errorAt(at, "compare it with something, as in instr(ours, 'x') > 0",
					"a condition must be true or false, not a number or text")
			}
		}
	}
	switch x := x.(type) {
	case *Binary:
		if x.Op == "AND" || x.Op == "OR" {
			conditions(x.X, x.Y)
		}
	case *Unary:
		if x.Op == "NOT" {
			conditions(x.X)
		}
	case *Case:
		if x.Operand == nil {
			conditions(x.When...)
		}
	}
	x.Parts(func(part Expr) {
		if err == nil {
			err = p.checkConditions(part, at)
		}
	})
	return err
}

// expandDecimalFunction returns what a function stands for that computes with decimals, of the time when
// operators could not; nil for any other.
func expandDecimalFunction(name string, args []Expr) Expr {
	if len(args) != 2 {
		return nil
	}
	x, y := &Cast{X: args[0], To: "decimal"}, &Cast{X: args[1], To: "decimal"}
	switch name {
	case "decimal_add":
		return &Binary{"+", x, y}
	case "decimal_sub":
		return &Binary{"-", x, y}
	case "decimal_mul":
		return &Binary{"*", x, y}
	case "decimal_cmp":
		return &Builtin{Name: "sign", Args: []Expr{&Binary{"-", x, y}}}
	case "decimal_min":
		return &Builtin{Name: "least", Args: []Expr{x, y}}
	case "decimal_max":
		return &Builtin{Name: "greatest", Args: []Expr{x, y}}
	}
	return nil
}
