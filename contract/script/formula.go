package script

import "slices"

// Formula is a compiled expression on values that whoever runs it has: it asks for no rows. It is immutable, and safe
// for concurrent use.
type Formula struct {
	x     expr
	names []FormulaName
}

// FormulaName is a value that a formula looks at: price, or ours.price.
type FormulaName struct{ Of, Name string }

// Vocabulary is what formulas of a kind may say besides the language.
type Vocabulary struct {
	// Knows returns what to write instead of a name, and whether there is a value of the name.
	Knows func(n FormulaName) (help string, ok bool)
	// Functions are the formulas' own.
	Functions map[string]FormulaFunction
	// Instead says what to write in place of functions that there are none of.
	Instead map[string]string
}

// FormulaFunction is a function of a kind of formulas. given is what Run is given; an error ends the run.
type FormulaFunction struct {
	Arguments int
	Run       func(given any, args []Value) (Value, error)
}

// formulaParser is what a parser knows of the formula that it reads.
type formulaParser struct {
	Vocabulary
	names []FormulaName
}

type ownFunction struct {
	run  func(given any, args []Value) (Value, error)
	args []expr
}

func (x *ownFunction) parts(fn func(expr)) { each(fn, x.args...) }

func (x *ownFunction) eval(m *machine) (Value, error) {
	if err := m.spend(2); err != nil {
		return Value{}, err
	}
	args, err := m.evaluated(x.args)
	if err != nil {
		return Value{}, err
	}
	return x.run(m.given, args)
}

// CompileFormula compiles the expression that stands in a source between two places. The error is an *engine.Error.
func CompileFormula(source string, from, to int, v Vocabulary) (*Formula, error) {
	tokens, err := lexFrom(source[:to], from)
	if err != nil {
		return nil, err
	}
	p := &parser{source: source, tokens: tokens, formula: &formulaParser{Vocabulary: v}}
	x, err := p.expression()
	if err != nil {
		return nil, err
	}
	if p.now().kind != tokenEnd {
		return nil, p.wrong("an operator or the end of the rule")
	}
	if err := p.checkConditions(x, from); err != nil {
		return nil, err
	}
	return &Formula{x, p.formula.names}, nil
}

// checkConditions refuses what surely is no bool where one is wanted: it would be found when the formula runs.
func (p *parser) checkConditions(x expr, at int) (err error) {
	conditions := func(list ...expr) {
		for _, c := range list {
			if err == nil && neverBool(c) {
				err = errorAt(p.source, at, "compare it with something, as in instr(ours, 'x') > 0", "a condition here is true or false, and not a number or a text")
			}
		}
	}
	switch x := x.(type) {
	case *binary:
		if x.op == "AND" || x.op == "OR" {
			conditions(x.x, x.y)
		}
	case *unary:
		if x.op == "NOT" {
			conditions(x.x)
		}
	case *choice:
		if x.operand == nil {
			conditions(x.when...)
		}
	}
	x.parts(func(part expr) {
		if err == nil {
			err = p.checkConditions(part, at)
		}
	})
	return err
}

// Names returns the values that the formula looks at. Run takes them in this order.
func (f *Formula) Names() []FormulaName { return slices.Clone(f.names) }

// Divides says whether the formula divides and does not say how many digits the quotient has.
func (f *Formula) Divides() bool {
	found := false
	var walk func(expr)
	walk = func(x expr) {
		switch x := x.(type) {
		case *binary:
			found = found || x.op == "/"
		case *cast:
			if x.to == "integer" || x.size != nil {
				return
			}
		case *function:
			if slices.Contains([]string{"round", "floor", "ceil"}, x.name) {
				return
			}
		}
		x.parts(walk)
	}
	walk(f.x)
	return found
}

// Run returns what the formula comes to, and the steps that it took. An error is a *engine.Refusal, or that of a function of
// the formula's own.
func (f *Formula) Run(values []Value, given any, limit int) (Value, int, error) {
	m := &machine{limit: limit, variables: values, given: given}
	v, err := f.x.eval(m)
	return v, m.steps, err
}

// value takes a name of a formula.
func (f *formulaParser) value(p *parser, of, name string, t token) (expr, error) {
	n := FormulaName{of, name}
	help, ok := f.Knows(n)
	if !ok {
		return nil, errorAt(p.source, t.from, help, "there is no value %s here", p.source[t.from:p.tokens[p.at-1].to])
	}
	slot := slices.Index(f.names, n)
	if slot < 0 {
		slot = len(f.names)
		f.names = append(f.names, n)
	}
	return &variable{slot: slot, name: name, at: t.from}, nil
}

// function takes a function of the formula's own, nil if it has none of the name.
func (f *formulaParser) function(p *parser, name string, args []expr, t token) (expr, error) {
	if help, ok := f.Instead[name]; ok {
		return nil, errorAt(p.source, t.from, help, "a rule may not use %s", t.text)
	}
	own, ok := f.Functions[name]
	if !ok {
		return nil, nil
	}
	if len(args) != own.Arguments {
		return nil, errorAt(p.source, t.from, "", "%s takes other than %d arguments", t.text, len(args))
	}
	return &ownFunction{own.Run, args}, nil
}

// exactly returns what a function stands for that computes with decimals, of the time when operators could not; nil
// for any other.
func exactly(name string, args []expr) expr {
	if len(args) != 2 {
		return nil
	}
	x, y := &cast{x: args[0], to: "decimal"}, &cast{x: args[1], to: "decimal"}
	switch name {
	case "decimal_add":
		return &binary{"+", x, y}
	case "decimal_sub":
		return &binary{"-", x, y}
	case "decimal_mul":
		return &binary{"*", x, y}
	case "decimal_cmp":
		return &function{name: "sign", args: []expr{&binary{"-", x, y}}}
	case "decimal_min":
		return &function{name: "least", args: []expr{x, y}}
	case "decimal_max":
		return &function{name: "greatest", args: []expr{x, y}}
	}
	return nil
}
