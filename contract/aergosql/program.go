package aergosql

import (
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
	if err != nil {
		return nil, err
	}
	return &Program{lang.Interface{Comment: tree.Comment, Tables: tree.Tables, Functions: functions}, tree}, nil
}

// Program is a compiled source. It is immutable, and safe for concurrent use.
type Program struct {
	lang.Interface
	tree *syntax.Program
}

// callsOfContract is how many calls it counts for, in the first edition, that a contract calls another one.
// In the second each contract has maxCalls for itself.
const callsOfContract = 4

func (p *Program) machine(l lang.Ledger, in lang.Invocation) *machine {
	m := &machine{ledger: l, program: p, edition: p.tree.Edition, limit: in.Steps}
	if !m.isSecondEdition() {
		m.calls = in.Depth * callsOfContract
	}
	return m
}

// Run implements lang.Program.
func (p *Program) Run(l lang.Ledger, in lang.Invocation) (lang.Value, int, error) {
	m := p.machine(l, in)
	v, err := m.enterFunction(p.tree.Function(in.Function.Name), in.Args)
	return v, m.steps, err
}

// CheckNames is inspect.Names for the program, whose source is given again.
func (p *Program) CheckNames(_ string, columnsOf func(table string) ([]string, error)) error {
	return inspect.Names(p.tree, columnsOf)
}

// Inspect implements lang.Inspector.
func (p *Program) Inspect() []lang.Warning { return inspect.Warnings(p.tree) }

// ParseTable reads what stands behind CREATE TABLE, by the first edition. The error is an *lang.Error.
func ParseTable(text string) (*lang.Table, error) { return syntax.ParseTable(text) }

// ParseCall reads NAME(LITERAL, ...) and returns what stands behind it, which may be any words. The error is
// an *lang.Error.
func ParseCall(text string) (name string, args []lang.Value, rest string, err error) {
	return syntax.ParseCall(text)
}
