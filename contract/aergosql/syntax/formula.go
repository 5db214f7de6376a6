package syntax

// Vocabulary defines the names and functions that a formula may use in addition to those of the language.
type Vocabulary struct {
	// Slot returns the index by which a formula refers to a named value, such as price or ours.price. For an
	// unknown name, ok is false and help may suggest a replacement.
	Slot func(of, name string) (slot int, help string, ok bool)
	// Arguments returns the number of arguments of a function that the Vocabulary adds to the language, and
	// whether that function exists.
	Arguments func(function string) (int, bool)
	// Instead maps the names of functions that do not exist to advice on replacing them.
	Instead map[string]string
}

// ParseFormula parses the expression in source[from:to]. The error is a *lang.Error.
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

// parseFormulaValue resolves the name of a value in a formula.
func (p *parser) parseFormulaValue(of, name string, t token) (Expr, error) {
	slot, help, ok := p.formula.Slot(of, name)
	if !ok {
		return nil, p.errorAt(t.from, help, "there is no value %s here", p.source[t.from:p.tokens[p.at-1].to])
	}
	return &Variable{Slot: slot, Name: name, At: t.from}, nil
}

// parseFormulaFunction resolves a call to one of the extra functions that the formula may use, which its
// [Vocabulary] defines. It returns nil if the Vocabulary has no such function.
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

// checkConditions rejects conditions in x that cannot be bools, which would otherwise fail only when the
// formula runs.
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

// expandDecimalFunction rewrites a legacy function for decimal arithmetic, such as decimal_add, to the
// equivalent expression. It returns nil for other functions.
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
