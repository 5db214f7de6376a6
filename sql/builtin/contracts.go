package builtin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/table"
	"aergo/table/value"
)

// This file lets queries call read-only contract functions, on the state that the query reads.
//
// Such a call has no caller identity, so its result is the same for every user. Its effects are discarded,
// and the calls of one statement share a budget of steps.

// StatementSteps is the default step budget of a statement.
const StatementSteps = 1_000_000_000

// ErrStepBudget says that the calls of a statement have used up its steps.
var ErrStepBudget = errors.New("the contract functions take too many steps")

// Contracts provides the contracts of one state.
type Contracts struct {
	ctx     context.Context
	repo    *plumbing.Repository
	state   query.Snapshot
	runtime *vm.Runtime // nil if this repository cannot run contracts
	view    *branch.Overlay
}

// ContractsAt returns the contracts at a revision. ctx applies to all later use of the result.
func ContractsAt(ctx context.Context, reader *query.Reader, revision string) (*Contracts, error) {
	state, err := reader.State(ctx, revision)
	if err != nil {
		return nil, err
	}
	c := &Contracts{ctx: ctx, repo: reader.Repository(), state: state, view: branch.NewOverlay(ctx, state.Ledger.Runtime, state.Tree)}
	c.state.Next.Now = max(state.Next.Now, c.repo.Now())
	if c.repo.CheckCanExecute() == nil {
		c.runtime, _ = state.Ledger.Runtime.(*vm.Runtime)
	}
	return c, nil
}

// ContractFunction is a function that a query may call.
type ContractFunction struct {
	*lang.Function
	Contract string

	contracts *Contracts
}

// All returns the functions that a query may call, ordered by contract name.
func (c *Contracts) All() (all []ContractFunction, err error) {
	names, err := c.names()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		found, err := c.runtime.Find(c.view, name)
		if err != nil {
			return nil, err
		}
		if found == nil {
			continue
		}
		for _, declared := range found.Functions {
			if f, err := c.Find(name, declared.Name); err == nil {
				all = append(all, f)
			} else if !errors.As(err, new(*dialect.Error)) {
				return nil, err
			}
		}
	}
	return all, nil
}

// names returns the keys of the contract table, which are the possible names of contracts.
func (c *Contracts) names() (names []string, err error) {
	if c.runtime == nil {
		return nil, nil
	}
	prefix, rows := key.TablePrefix(vm.ContractTable), c.state.Tree.Cursor(c.ctx)
	for ok := rows.Seek(prefix); ok && bytes.HasPrefix(rows.Key(), prefix); ok = rows.Next() {
		if name, err := key.Decode(rows.Key()[len(prefix):]); err == nil && len(name) == 1 {
			names = append(names, name[0].String())
		}
	}
	return names, rows.Err()
}

// Find returns a function, ignoring the case of the names. The error is a *dialect.Error if queries cannot
// call it.
func (c *Contracts) Find(contract, name string) (ContractFunction, error) {
	if err := c.repo.CheckCanExecute(); err != nil {
		return ContractFunction{}, err
	}
	names, err := c.names()
	if err != nil {
		return ContractFunction{}, err
	}
	if c.runtime != nil && c.runtime.IsBuiltin(contract) {
		names = append(names, contract)
	}
	var found *vm.Contract
	if at := indexFold(contract, names); at >= 0 {
		if found, err = c.runtime.Find(c.view, names[at]); err != nil {
			return ContractFunction{}, err
		}
	}
	const list = "SELECT * FROM aergo_functions lists the functions that a query can call"
	if found == nil {
		return ContractFunction{}, &dialect.Error{Detail: "there is no contract " + contract, Help: list, Mistake: dialect.NoFunction}
	}

	at := indexFold(name, lists.Map(found.Functions, func(f *lang.Function) string { return f.Name }))
	if at < 0 || found.Functions[at].Private {
		why := fmt.Sprintf("contract %s has no function %s that others may call", found.Name, name)
		return ContractFunction{}, &dialect.Error{Detail: why, Help: list, Mistake: dialect.NoFunction}
	}

	f := ContractFunction{Function: found.Functions[at], Contract: found.Name, contracts: c}
	reach, err := c.runtime.Reach(c.view, &vm.Call{Contract: f.Contract, Function: f.Name})
	if err == nil && (len(reach.Writes) > 0 || reach.Emits || f.Upgrade) {
		err = f.refuseWriting()
	}
	return f, err
}

// indexFold returns the index of name in names, falling back to a case-insensitive match, or -1.
func indexFold(name string, names []string) int {
	if at := slices.Index(names, name); at >= 0 {
		return at
	}
	return slices.IndexFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

func (f ContractFunction) refuseWriting() error {
	command := []string{"aergo call", f.Contract + "." + f.Name}
	for _, p := range f.Parameters {
		command = append(command, strings.ToUpper(p.Name))
	}
	return &dialect.Error{Detail: command[1] + " changes data, so a query cannot call it", Help: strings.Join(command, " ") + " calls it"}
}

// Call converts encoded arguments to the types of the parameters, calls the function, and subtracts its steps
// from leftSteps. The error wraps edit.ErrRefused if the function refuses, and is a *dialect.Error if it
// turns out to write.
func (f ContractFunction) Call(args [][]byte, leftSteps *int64) ([]byte, error) {
	c := f.contracts
	if err := c.ctx.Err(); err != nil {
		return nil, err
	}

	for i, enc := range args {
		args[i], _ = convert(enc, TypeByName(f.Parameters[i].Type)) // the function rejects what does not fit
	}
	var nobody [object.PublicSize]byte
	out, err := edit.TryCall(c.ctx, c.repo, c.state, &table.Call{Contract: f.Contract, Function: f.Name, Args: args}, &nobody)
	if err != nil {
		return nil, err
	}
	if len(out.Changes)+len(out.Events) > 0 { // through a contract that only the arguments name
		return nil, f.refuseWriting()
	}
	*leftSteps -= int64(out.Steps)
	if *leftSteps < 0 {
		return nil, ErrStepBudget
	}
	return out.Result, nil
}

// routineRows yields the rows of aergo_functions.
func (cat *Catalog) routineRows(arguments []string, yield Yield) error {
	contracts, err := ContractsAt(cat.ctx, cat.reader, arguments[0])
	if err != nil {
		return err
	}
	all, err := contracts.All()
	for _, f := range all {
		parameters := lists.Map(f.Parameters, func(p lang.Column) [2]string { return [2]string{p.Name, p.Type} })
		list, _ := json.Marshal(parameters) // marshaling strings cannot fail
		if err := yield(text(f.Contract), text(f.Name), text(string(list)), text(cmp.Or(f.Returns, "any")), text(f.Comment)); err != nil {
			return err
		}
	}
	return err
}

// TypeByName returns the value type with the given name, or TypeAny if the name is not that of a type.
func TypeByName(name string) value.Type {
	if typ, err := value.ParseType(name); err == nil {
		return typ
	}
	return value.TypeAny
}
