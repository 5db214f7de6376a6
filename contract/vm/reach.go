package vm

import (
	"errors"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// Reach describes the possible effects of a call's function and its callees, for any arguments and rows.
type Reach struct {
	Writes []string // tables that the functions may change, ascending
	Emits  bool     // the functions may emit events
	// IsOpen is set if the functions also call contracts that are known only at run time, and which may have
	// other effects.
	IsOpen bool
	// MayAnswer is set if the function may be run only for its result, without recording the call. Upgrades
	// and calls of contracts in languages.First are always recorded.
	MayAnswer bool
}

// OnlyAnswers reports whether a call is a read-only query, which needs no block. r describes the call's
// possible effects, and out is its actual outcome.
func (r Reach) OnlyAnswers(out *execution.Outcome) bool {
	return r.MayAnswer && !r.Emits && len(r.Writes)+len(out.Effects)+len(out.Events) == 0
}

// Reach returns the possible effects of a call.
func (rt *Runtime) Reach(view execution.Reader, call *Call) (Reach, error) {
	var r Reach
	all := []lang.ExternalFunction{{Contract: call.Contract, Function: call.Function}}
	for i := 0; i < len(all); i++ {
		c, f, err := rt.findFunction(view, all[i].Contract, all[i].Function)
		if errors.As(err, new(*lang.Refusal)) {
			continue // the call is refused if it gets there
		}
		if err != nil {
			return Reach{}, err
		}

		if i == 0 {
			r.MayAnswer = !c.isFirstLanguage() && !f.Upgrade
		}
		r.Writes, r.Emits, r.IsOpen = append(r.Writes, f.Writes...), r.Emits || f.Tells, r.IsOpen || f.CallsAny
		for _, next := range f.Calls {
			if !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	slices.Sort(r.Writes)
	r.Writes = slices.Compact(r.Writes)
	return r, nil
}

// Written returns the tables whose rows the functions of any contract may change, in any order and
// perhaps repeatedly.
func (rt *Runtime) Written(view execution.View) (tables []string, err error) {
	if tables, err = rt.BuiltinTables(view); err != nil {
		return nil, err
	}

	err = rt.eachContract(view, func(c *Contract) {
		for _, f := range c.Functions {
			tables = append(tables, f.Writes...)
		}
	})
	return tables, err
}

// rowReader reads single rows and ranges of rows.
type rowReader interface {
	execution.Reader
	Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error
}

// eachContract calls fn for every contract with functions that is not built in.
func (rt *Runtime) eachContract(view rowReader, fn func(*Contract)) error {
	return view.Rows(key.TablePrefix(ContractTable), func(k, _ []byte) (bool, error) {
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		name, err := key.Decode(tuple)
		if err != nil || len(name) != 1 {
			return true, err
		}

		c, err := rt.Find(view, name[0].String())
		if c != nil {
			fn(c)
		}
		return true, err
	})
}

// RuleColumns implements branch.Runtime.
func (*Runtime) RuleColumns(f value.Field) []string {
	r, err := rule.Parse(f)
	if err != nil {
		return nil
	}
	return r.Columns
}
