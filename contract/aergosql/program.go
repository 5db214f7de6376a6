package aergosql

import (
	"slices"
	"sync"

	"aergo/contract/aergosql/inspect"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Edition is an edition of the language. It implements lang.Language.
type Edition syntax.Edition

// Recognizes implements lang.Language.
func (Edition) Recognizes(source string) bool { return syntax.IsProgram(source) }

// Compile implements lang.Language.
func (e Edition) Compile(source string) (lang.Program, error) {
	tree, err := syntax.Parse(source, syntax.Edition(e))
	if err != nil {
		return nil, err
	}
	functions, err := linkFunctions(tree)
	if err == nil {
		err = inspect.CheckUses(tree)
	}
	if err != nil {
		return nil, err
	}

	p := &Program{Interface: lang.Interface{Comment: tree.Comment, Tables: tree.Tables, Functions: functions}, tree: tree}
	for _, f := range tree.Functions {
		p.compiled = append(p.compiled, newFunction(p, f))
	}
	return p, nil
}

// Program is a compiled source. It is safe for concurrent use.
type Program struct {
	lang.Interface
	tree     *syntax.Program
	compiled []*function
}

// function is a function of a program. It is compiled on its first call, since most commands run few
// functions or none.
type function struct {
	*syntax.Function
	parameters []valueType
	returns    valueType
	code       func() *code
}

func newFunction(p *Program, tree *syntax.Function) *function {
	f := &function{Function: tree, returns: typeNamed(tree.Head.Returns)}
	for _, parameter := range tree.Head.Parameters {
		f.parameters = append(f.parameters, typeNamed(parameter.Type))
	}
	f.code = sync.OnceValue(func() *code { return compileFunction(p, tree) })
	return f
}

// function returns the function with the given name, which must exist.
func (p *Program) function(name string) *function {
	return p.compiled[slices.IndexFunc(p.compiled, func(f *function) bool { return f.Head.Name == name })]
}

// depthPerContract is the call depth that a call from one contract to another uses up in the first edition.
// In the second edition, each contract has the full maxCallDepth.
const depthPerContract = 4

func (p *Program) machine(l lang.Ledger, in lang.Invocation) *machine {
	m := newMachine(settings{ledger: l, edition: p.tree.Edition, limit: in.Steps, loops: in.Loops})
	if !m.isSecondEdition() {
		m.frame = &m.stack[min(in.Depth*depthPerContract, maxCallDepth)]
	}
	return m
}

// Run implements lang.Program.
func (p *Program) Run(l lang.Ledger, in lang.Invocation) (lang.Value, int, error) {
	m := p.machine(l, in)
	defer m.release()
	m.isTraced = !in.SkipsLines
	v, err := m.enterFunction(p.function(in.Function.Name), in.Args)
	return v, m.steps, err
}

// CheckNames runs inspect.Names on the program.
func (p *Program) CheckNames(columnsOf func(table string) ([]string, error)) error {
	return inspect.Names(p.tree, columnsOf)
}

// InspectWith returns warnings about the program. It uses keyOf, which may be nil, to learn the key columns
// of tables that the program does not define.
func (p *Program) InspectWith(keyOf func(table string) []string) []lang.Warning {
	return inspect.Warnings(p.tree, keyOf)
}
