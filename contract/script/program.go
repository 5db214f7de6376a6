package script

import (
	"aergo/contract/engine"
	"aergo/contract/script/inspect"
	"aergo/contract/script/syntax"
)

// Edition is an edition of the language. It implements engine.Language.
type Edition syntax.Edition

// Recognizes implements engine.Language.
func (Edition) Recognizes(source string) bool { return syntax.IsProgram(source) }

// Compile implements engine.Language.
func (e Edition) Compile(source string) (engine.Program, error) {
	tree, err := syntax.Parse(source, syntax.Edition(e))
	if err != nil {
		return nil, err
	}
	functions, err := link(tree)
	if err != nil {
		return nil, err
	}
	return &Program{engine.Interface{Comment: tree.Comment, Tables: tree.Tables, Functions: functions}, tree}, nil
}

// Program is a compiled source. It is immutable, and safe for concurrent use.
type Program struct {
	engine.Interface
	tree *syntax.Program
}

// callsOfContract is how many calls it counts for, in the first edition, that a contract calls another one.
// In the second each contract has maxCalls for itself.
const callsOfContract = 4

func (p *Program) machine(l engine.Ledger, in engine.Invocation) *machine {
	m := &machine{ledger: l, program: p, edition: p.tree.Edition, limit: in.Steps}
	if !m.isSecond() {
		m.calls = in.Depth * callsOfContract
	}
	return m
}

// Run implements engine.Program.
func (p *Program) Run(l engine.Ledger, in engine.Invocation) (engine.Value, int, error) {
	m := p.machine(l, in)
	v, err := m.enter(p.tree.Function(in.Function.Name), in.Args)
	return v, m.steps, err
}

// CheckNames is inspect.Names for the program, whose source is given again.
func (p *Program) CheckNames(_ string, columnsOf func(table string) ([]string, error)) error {
	return inspect.Names(p.tree, columnsOf)
}

// Inspect implements engine.Inspector.
func (p *Program) Inspect() []engine.Warning { return inspect.Warnings(p.tree) }

// ParseTable reads what stands behind CREATE TABLE, by the first edition. The error is an *engine.Error.
func ParseTable(text string) (*engine.Table, error) { return syntax.ParseTable(text) }

// ParseCall reads NAME(LITERAL, ...) and returns what stands behind it, which may be any words. The error is
// an *engine.Error.
func ParseCall(text string) (name string, args []engine.Value, rest string, err error) {
	return syntax.ParseCall(text)
}
