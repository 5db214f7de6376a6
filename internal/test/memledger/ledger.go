// Package memledger runs contracts on rows in memory, with the runtime, the rules and the steps of a real
// block, but without keys, blocks or files. So a test can make many thousands of calls, as any caller.
package memledger

import (
	"errors"
	"fmt"
	"maps"
	"math/big"
	"strings"
	"sync"

	"github.com/tidwall/btree"

	"aergo/contract/lang"
	"aergo/contract/templates"
	"aergo/contract/vm"
	"aergo/internal/test/contracttest"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/decimal"
	"aergo/table/execution"
)

// Ledger is the state of one branch. Tests change its exported fields between calls. Only Clone is safe for
// concurrent use.
type Ledger struct {
	Block   execution.Block             // the block in which the next call runs
	Members map[string]execution.Member // the Directory, as contracts see it
	Steps   uint64                      // the step limit of a call; 0 means the default

	runtime *vm.Runtime // shared with clones, so that a contract is compiled once
	cloning sync.Mutex  // copying a B-tree modifies the original
	rows    *btree.Map[string, []byte]
}

// Result is the outcome of a call that was not refused.
type Result struct {
	Value  lang.Value
	Steps  uint64
	Events []execution.Event
}

// New returns a ledger without contracts, in the newest edition.
func New() *Ledger {
	return &Ledger{Members: map[string]execution.Member{}, runtime: vm.New(), rows: new(btree.Map[string, []byte])}
}

// Clone returns an independent copy. The two share their rows until either changes them.
func (l *Ledger) Clone() *Ledger {
	l.cloning.Lock()
	defer l.cloning.Unlock()
	return &Ledger{Block: l.Block, Members: maps.Clone(l.Members), Steps: l.Steps, runtime: l.runtime, rows: l.rows.Copy()}
}

// Install makes a member an administrator, and then sets each named template as a contract of the same name.
func (l *Ledger) Install(administrator string, names ...string) error {
	for _, name := range names {
		source, ok := templates.Source(name, name)
		if !ok {
			return fmt.Errorf("there is no template %s", name)
		}
		if err := l.Set(administrator, name, source); err != nil {
			return err
		}
	}
	return nil
}

// Set makes a member an administrator. As that member, it then stores a contract that only administrators may
// change, and runs the contract's upgrade functions.
func (l *Ledger) Set(administrator, name, source string) error {
	member := l.Members[administrator]
	member.Permission = "admin"
	l.Members[administrator] = member

	language, _ := l.runtime.Languages().ForSource(source)
	rows, err := l.runtime.Install(name, source, language.Number, true)
	if err != nil {
		return fmt.Errorf("contract %s: %w", name, err)
	}
	for k, row := range rows {
		l.rows.Set(k, row)
	}

	contract, err := l.runtime.Find(view{Ledger: l}, name)
	if err != nil {
		return err
	}
	for _, upgrade := range contract.Waits {
		if _, err := l.Call(administrator, name+"."+upgrade.Name); err != nil {
			return err
		}
	}
	return nil
}

// Call calls CONTRACT.FUNCTION. caller is the value of caller(), and may be any text, such as ada,
// contract:stake or network:. Value converts the arguments. A refused call changes nothing, and its error is
// a *lang.Refusal.
func (l *Ledger) Call(caller, function string, args ...any) (Result, error) {
	call := &table.Call{Steps: l.Steps, Args: make([][]byte, len(args))}
	call.Contract, call.Function, _ = strings.Cut(function, ".")
	for i, arg := range args {
		var err error
		if call.Args[i], err = Value(arg).Append(nil); err != nil {
			return Result{}, err
		}
	}

	state, names := view{l, caller}, object.NewChunkBuilder()
	tx, err := l.runtime.Draft(state, call, callerKey, l.Block.TimeMillis, names)
	if err != nil {
		return Result{}, errors.New(err.Error()) // not a refusal: the test has named an unknown function
	}
	var out execution.Outcome
	if err := l.runtime.Run(&tx, l.runtime.Prepare(names.Names()), state, nil, &out); err != nil {
		return Result{}, err
	}
	if out.Exclusion != nil {
		return Result{}, lang.Refuse("%s", out.Exclusion.Found)
	}

	result := Result{Steps: out.CostUnits, Events: out.Events}
	if out.Result != nil {
		if result.Value, err = lang.OfAny(out.Result); err != nil {
			return Result{}, err
		}
	}
	return result, l.apply(out.Effects)
}

// callerKey signs every call. It must not be the key of system calls, whose refusals are only events.
var callerKey = [object.PublicSize]byte{1}

func (l *Ledger) apply(effects []execution.Effect) error {
	for i := range effects {
		k := string(effects[i].Key)
		before, existed := l.rows.Get(k)
		row, exists, err := l.runtime.Apply(before, existed, &effects[i])
		switch {
		case err != nil:
			return err
		case exists:
			l.rows.Set(k, row)
		default:
			l.rows.Delete(k)
		}
	}
	return nil
}

// Rows returns some columns of all rows of a table, in key order.
func (l *Ledger) Rows(table string, columns ...string) (rows [][]lang.Value, err error) {
	err = l.runtime.Select(view{Ledger: l}, table, columns, func(row []lang.Value) { rows = append(rows, row) })
	return rows, err
}

// Value converts nil, a bool, an integer, a *big.Int, a string, a []byte, a lang.Value or a []any of these.
func Value(v any) lang.Value {
	switch v := v.(type) {
	case int64:
		return lang.OfInt(v)
	case uint64:
		return Value(new(big.Int).SetUint64(v))
	case *big.Int:
		return lang.OfExact(decimal.NewFromBig(v, 0))
	case []any:
		elements := make([]any, len(v))
		for i, element := range v {
			elements[i] = Value(element)
		}
		return contracttest.Value(elements)
	}
	return contracttest.Value(v)
}
