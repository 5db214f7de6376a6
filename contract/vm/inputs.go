package vm

import (
	"bytes"
	"errors"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/repo/state/key"
)

// Input is a contract or a table on which the result of a function depends. It need not exist, since creating
// it also changes the result.
type Input struct {
	// Name is the name of the contract or table. It is empty if a function calls a contract through a
	// variable, since that can be any contract.
	Name    string
	IsTable bool
	// IsOpen is set if every writer can change or create the contract or table.
	IsOpen bool
}

// Prefixes returns the prefixes of the state keys under which the table or contract that the [Input] names is
// stored.
func (in Input) Prefixes() [][]byte {
	if in.IsTable {
		schema, err := key.Schema(in.Name)
		if err != nil {
			return nil // no table can have the name
		}
		return [][]byte{schema, key.TablePrefix(in.Name)}
	}
	if in.Name == "" {
		return [][]byte{key.TablePrefix(ContractTable)}
	}
	row, err := contractKey(in.Name)
	if err != nil {
		return nil
	}
	return [][]byte{row}
}

// Holds reports whether a state key belongs to the contract or table that the [Input] names.
func (in Input) Holds(stateKey []byte) bool {
	return slices.ContainsFunc(in.Prefixes(), func(prefix []byte) bool { return bytes.HasPrefix(stateKey, prefix) })
}

// Inputs returns the contracts and tables that the given functions of a contract can use, for any arguments
// and rows. The contract itself comes first. Built-in contracts are left out.
func (rt *Runtime) Inputs(view rowReader, contractName string, functions []string) ([]Input, error) {
	return (&inputSearch{rt: rt, view: view, followsVariables: true}).run(contractName, functions)
}

// NamedInputs is like [Runtime.Inputs]: it returns the contracts and tables that the given functions can use.
// But it leaves out the contracts that are called through a variable.
func (rt *Runtime) NamedInputs(view rowReader, contractName string, functions []string) ([]Input, error) {
	return (&inputSearch{rt: rt, view: view}).run(contractName, functions)
}

// Dependencies returns the given contracts, all their tables, and all that any of their functions use,
// transitively. A call through a variable counts for each contract that the caller's source names in quotes.
// No result has IsOpen set.
func (rt *Runtime) Dependencies(view rowReader, contracts ...string) (all []Input, err error) {
	add := func(in Input) {
		if in.Name != "" && !slices.Contains(all, in) && (in.IsTable || !rt.IsBuiltin(in.Name)) {
			all = append(all, in)
		}
	}
	for _, name := range contracts {
		add(Input{Name: name})
	}

	for i := 0; i < len(all) && err == nil; i++ {
		var c *Contract
		if !all[i].IsTable {
			c, err = rt.Find(view, all[i].Name)
		}
		if c == nil {
			continue
		}
		for _, t := range c.Tables {
			add(Input{Name: t.Name, IsTable: true})
		}
		for _, f := range c.Functions {
			for _, name := range slices.Concat(f.Reads, f.Writes) {
				add(Input{Name: name, IsTable: true})
			}
			for _, call := range f.Calls {
				add(Input{Name: call.Contract})
			}
		}
		if slices.ContainsFunc(c.Functions, func(f *lang.Function) bool { return f.CallsAny }) {
			err = rt.eachContract(view, func(other *Contract) {
				if bytes.Contains(c.row, []byte("'"+other.Name+"'")) {
					add(Input{Name: other.Name})
				}
			})
		}
	}
	return all, err
}

type inputSearch struct {
	rt     *Runtime
	view   rowReader
	calls  []lang.ExternalFunction
	inputs []Input

	followsVariables bool
}

func (s *inputSearch) run(contractName string, functions []string) ([]Input, error) {
	for _, name := range functions {
		s.addCall(lang.ExternalFunction{Contract: contractName, Function: name})
	}
	for i := 0; i < len(s.calls); i++ { //nolint:intrange // the list grows
		if err := s.followCall(s.calls[i]); err != nil {
			return nil, err
		}
	}
	return s.inputs, nil
}

func (s *inputSearch) addCall(call lang.ExternalFunction) {
	if !slices.Contains(s.calls, call) {
		s.calls = append(s.calls, call)
	}
}

// addInput adds a contract or table to the inputs found so far, and reports whether it is new.
func (s *inputSearch) addInput(in Input) bool {
	if slices.Contains(s.inputs, in) {
		return false
	}
	s.inputs = append(s.inputs, in)
	return true
}

func (s *inputSearch) followCall(call lang.ExternalFunction) error {
	if s.rt.IsBuiltin(call.Contract) {
		if call.Contract == languages.Calls && s.addInput(Input{IsOpen: true}) {
			return s.addAllFunctions()
		}
		return nil
	}
	c, err := s.rt.Find(s.view, call.Contract)
	if err != nil {
		return err
	}
	if c == nil {
		s.addInput(Input{Name: call.Contract, IsOpen: true})
		return nil
	}
	isClosed, err := s.rt.IsClosed(s.view, c)
	if err != nil {
		return err
	}
	s.addInput(Input{Name: c.Name, IsOpen: !isClosed})

	f := c.Function(call.Function)
	if f == nil {
		return nil
	}
	for _, name := range slices.Concat(f.Reads, f.Writes) {
		if err := s.addTable(name); err != nil {
			return err
		}
	}
	for _, next := range f.Calls {
		s.addCall(next)
	}
	if f.CallsAny && s.followsVariables && s.addInput(Input{IsOpen: true}) {
		return s.addAllFunctions()
	}
	return nil
}

func (s *inputSearch) addTable(name string) error {
	t, err := s.rt.open(s.view, name)
	if err != nil && !errors.As(err, new(*lang.Refusal)) {
		return err
	}
	isClosed := t != nil && t.set != nil && t.set.By != ""
	s.addInput(Input{Name: name, IsTable: true, IsOpen: !isClosed})
	return nil
}

func (s *inputSearch) addAllFunctions() error {
	return s.rt.eachContract(s.view, func(c *Contract) {
		for _, f := range c.Functions {
			s.addCall(lang.ExternalFunction{Contract: c.Name, Function: f.Name})
		}
	})
}
