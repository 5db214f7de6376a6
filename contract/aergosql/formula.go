package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Formula is a compiled expression over values that its caller supplies: it reads no rows. It is immutable,
// and safe for concurrent use.
type Formula struct {
	x         syntax.Expr
	compiled  expression
	names     []FormulaName
	functions map[string]FormulaFunction
}

// FormulaName names a value that a formula reads, such as price or ours.price.
type FormulaName struct{ Of, Name string }

// Vocabulary defines the names and functions that one kind of formula may use in addition to the built-in
// functions of the language.
type Vocabulary struct {
	// Knows reports whether n names a value. If n names no value, the result help may suggest another name to
	// use.
	Knows func(n FormulaName) (help string, ok bool)
	// Functions holds the additional functions, by name.
	Functions map[string]FormulaFunction
	// Instead maps the names of functions that do not exist to advice on replacing them.
	Instead map[string]string
}

// FormulaFunction is a function that a Vocabulary adds to the language. The first argument of its field Run
// is the value that the caller passed to [Formula.Run]. An error from the function ends the evaluation of the
// formula.
type FormulaFunction struct {
	Arguments int
	Run       func(given any, args []lang.Value) (lang.Value, error)
}

// CompileFormula compiles the expression in source[from:to]. The error is a *lang.Error.
func CompileFormula(source string, from, to int, v Vocabulary) (*Formula, error) {
	f := &Formula{functions: v.Functions}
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

// Names returns the names of the values that the formula reads. Run takes the values in this order.
func (f *Formula) Names() []FormulaName { return slices.Clone(f.names) }

// Divides reports whether the formula contains a division whose quotient is not rounded to a fixed number of
// digits.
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

// Run evaluates the formula, and returns its value and the number of steps taken. The error is a
// *lang.Refusal or comes from a FormulaFunction.
func (f *Formula) Run(values []lang.Value, given any, limit int) (lang.Value, int, error) {
	return f.compiled.run(settings{limit: limit, formulaFunctions: f.functions, given: given}, values)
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
