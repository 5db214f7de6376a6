// Package interpreter runs AERGOSQL from its syntax tree. It is the oracle for the bytecode of
// contract/aergosql: the two must agree in every result, step, message and request to the ledger.
//
// It is the executor with which the editions were released, and it shares only the parser and the values with
// the product. Do not change it to make a test pass.
package interpreter

import (
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Program is a parsed source. It implements lang.Program and lang.Predictor.
type Program struct {
	*lang.Interface
	tree *syntax.Program
}

// New returns a Program for tree. described is the interface that the compiler has derived from the same
// tree.
func New(tree *syntax.Program, described *lang.Interface) *Program { return &Program{described, tree} }

// callsOfContract is how many levels of call depth a call to another contract uses up, under the first
// edition of the contract language.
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
