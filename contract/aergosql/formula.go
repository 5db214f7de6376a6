package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Formula is a compiled expression over values that its caller supplies: it reads no rows. It is immutable,
// and safe for concurrent use.
type Formula struct {
	x        syntax.Expr
	compiled expression
	names    []FormulaName
	own      map[string]FormulaFunction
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
	Run       func(given any, args []lang.Value) (lang.Value, error)
}

// CompileFormula compiles the expression that stands in a source between two offsets. The error is an
// *lang.Error.
func CompileFormula(source string, from, to int, v Vocabulary) (*Formula, error) {
	f := &Formula{own: v.Functions}
	slot := func(of, name string) (int, string, bool) {
		n := FormulaName{of, name}
		help, ok := v.Knows(n)
		if ok && !slices.Contains(f.names, n) {
			f.names = append(f.names, n)
		}
		return slices.Index(f.names, n), help, ok
	}
	arguments := func(name string) (int, bool) {
		own, ok := v.Functions[name]
		return own.Arguments, ok
	}

	var err error
	if f.x, err = syntax.ParseFormula(source, from, to, syntax.Vocabulary{Slot: slot, Arguments: arguments, Instead: v.Instead}); err != nil {
		return nil, err
	}
	f.compiled = compileExpression(f.x, len(f.names))
	return f, nil
}

// Names returns the values that the formula looks at. Run takes them in this order.
func (f *Formula) Names() []FormulaName { return slices.Clone(f.names) }

// Divides reports whether the formula divides and does not say how many digits the quotient has.
func (f *Formula) Divides() bool {
	found := false
	var walk func(syntax.Expr)
	walk = func(x syntax.Expr) {
		switch x := x.(type) {
		case *syntax.Binary:
			found = found || x.Op == "/"
		case *syntax.Cast:
			if x.To == "integer" || x.Size != nil {
				return
			}
		case *syntax.Builtin:
			if slices.Contains([]string{"round", "floor", "ceil"}, x.Name) {
				return
			}
		}
		x.Parts(walk)
	}
	walk(f.x)
	return found
}

// Run returns what the formula comes to, and the steps that it took. An error is a *lang.Refusal, or that
// of a function of the formula's own.
func (f *Formula) Run(values []lang.Value, given any, limit int) (lang.Value, int, error) {
	return f.compiled.run(settings{limit: limit, own: f.own, given: given}, values)
}

// expression is the code of a formula or a row condition.
type expression struct {
	code *code
	routine
}

func compileExpression(x syntax.Expr, variables int) expression {
	c := newCompiler(nil, variables)
	return expression{c.code, c.compileRoutine(x)}
}

// run returns the value of the expression, and the steps that it took.
func (x *expression) run(s settings, variables []lang.Value) (lang.Value, int, error) {
	m := newMachine(s)
	defer m.release()
	m.frame = m.newFrame(nil, x.code, 0)
	copy(m.variables(), variables)
	v, err := m.eval(&x.routine)
	return v, m.steps, err
}
