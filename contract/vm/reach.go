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

// Reach is what the functions that a call names may do, whatever its arguments and the rows are.
type Reach struct {
	Writes []string // the tables whose rows they may change, ascending
	Emits  bool     // they may emit events
	// IsOpen says that they also call contracts that are known only at run time, and which may do more.
	IsOpen bool
	// MayAnswer says that the function may be run for its answer alone: calls of the first language are
	// always recorded.
	MayAnswer bool
}

// OnlyAnswers reports whether a call of this reach, which has come to an outcome, is a question that needs no
// block.
func (r Reach) OnlyAnswers(out *execution.Outcome) bool {
	return r.MayAnswer && !r.Emits && len(r.Writes)+len(out.Effects)+len(out.Events) == 0
}

// Reach returns what a call may do.
func (rt *Runtime) Reach(view execution.Reader, call *Call) (Reach, error) {
	var r Reach
	all := []lang.ExternalFunction{{Contract: call.Contract, Function: call.Function}}
	for i := 0; i < len(all); i++ {
		c, f, err := rt.findFunction(view, all[i].Contract, all[i].Function)
		if errors.As(err, new(*lang.Refusal)) {
			continue // it is refused for that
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
