package cases

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/contract/vm"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// defaultCaller is the caller of automatic upgrades, and of calls whose directive names no caller.
const defaultCaller = "somebody"

// testLedger is a ledger in memory. It implements execution.View.
type testLedger struct {
	runtime   *vm.Runtime
	tested    string // name of the contract under test
	schema    func(table string) (*table.Schema, error)
	coverage  *coverage // shared by all copies
	contracts []string

	rows    map[string][]byte // by state key
	members map[string]execution.Member
	block   execution.Block
	caller  string
	events  []execution.Event // the last call's events that no directive has matched yet
}

// coverage tracks the lines of the tested contract that no call has reached.
type coverage struct {
	lines  int
	missed map[int]bool
}

// newTestLedger returns a ledger with the tested contract and the contracts of env, whose tables are empty.
func newTestLedger(tested Source, env Environment) (*testLedger, error) {
	w := &testLedger{
		runtime: vm.New(), tested: tested.Name, schema: env.Schema, coverage: &coverage{missed: map[int]bool{}},
		rows: map[string][]byte{}, members: map[string]execution.Member{},
	}
	w.runtime.ReplaceBuiltin(fakeLinks())
	for _, c := range env.Contracts {
		if c.Name != tested.Name {
			_ = w.install(c) // an invalid contract fails only the cases that call it
		}
	}
	if err := w.install(tested); err != nil {
		return nil, err
	}

	c, err := w.runtime.Find(w, tested.Name)
	if err != nil {
		return nil, err
	}
	for _, f := range c.Functions {
		for _, line := range f.Lines {
			w.coverage.missed[line] = true
		}
	}
	w.coverage.lines = len(w.coverage.missed)
	return w, w.closeCalled(c, env.Contracts, map[string]bool{})
}

// install stores a contract, and creates its tables.
func (w *testLedger) install(c Source) error {
	rows, err := w.runtime.Install(c.Name, c.Text, c.Language, c.Closed)
	if err != nil {
		return err
	}
	maps.Copy(w.rows, rows)
	if !slices.Contains(w.contracts, c.Name) {
		w.contracts = append(slices.Clip(w.contracts), c.Name)
	}
	return nil
}

// closeCalled marks as closed (changeable only by an administrator) the contracts that c calls by name,
// directly or indirectly, and that have no tables. Deploying a closed contract does the same.
func (w *testLedger) closeCalled(c *vm.Contract, sources []Source, seen map[string]bool) error {
	for _, f := range c.Functions {
		for _, out := range f.Calls {
			called, err := w.runtime.Find(w, out.Contract)
			at := slices.IndexFunc(sources, func(s Source) bool { return s.Name == out.Contract })
			if err != nil {
				return err
			}
			if called == nil || at < 0 || len(called.Tables) > 0 || seen[called.Name] || called.Name == w.tested {
				continue
			}

			source := sources[at]
			source.Closed, seen[source.Name] = true, true
			if err := w.install(source); err != nil {
				return err
			}
			if err := w.closeCalled(called, sources, seen); err != nil {
				return err
			}
		}
	}
	return nil
}

// clone returns a copy of the ledger with its own rows and members.
func (w *testLedger) clone() *testLedger {
	c := *w
	c.rows, c.members = maps.Clone(w.rows), maps.Clone(w.members)
	return &c
}

// apply applies a transaction's row changes to the ledger's rows.
func (w *testLedger) apply(effects []execution.Effect) error {
	for i := range effects {
		k := string(effects[i].Key)
		before, existed := w.rows[k]
		row, exists, err := w.runtime.Apply(before, existed, &effects[i])
		if err != nil {
			return err
		}
		w.rows[k] = row
		if !exists {
			delete(w.rows, k)
		}
	}
	return nil
}

// Row implements execution.View.
func (w *testLedger) Row(k []byte) ([]byte, bool, error) {
	if row, ok := w.rows[string(k)]; ok || w.schema == nil || len(k) == 0 || key.Kind(k[0]) != key.KindSchema {
		return row, ok, nil
	}

	_, name, _, err := key.Split(k)
	if err != nil {
		return nil, false, err
	}
	schema, err := w.schema(name)
	if err != nil || schema == nil {
		return nil, false, err
	}
	row, err := table.AppendRow(nil, schema.Fields())
	if err != nil {
		return nil, false, fmt.Errorf("table %s: %w", name, err)
	}
	w.rows[string(k)] = row
	return row, true, nil
}

// Exists implements execution.View.
func (w *testLedger) Exists(k []byte) (bool, error) {
	_, ok, err := w.Row(k)
	return ok, err
}

// Field implements execution.View.
func (w *testLedger) Field(k []byte, name string) ([]byte, bool, error) {
	row, _, err := w.Row(k)
	v, ok := table.Lookup(row, name)
	return v, ok, err
}

// Rows implements execution.View.
func (w *testLedger) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(w.rows)), func(k string) bool { return !strings.HasPrefix(k, string(prefix)) })
	slices.Sort(keys)
	each := func(keys []string) error {
		for _, k := range keys {
			if more, err := fn([]byte(k), w.rows[k]); err != nil || !more {
				return err
			}
		}
		return nil
	}

	err := each(keys)
	seek, ok := errors.AsType[*execution.Seek](err)
	if !ok {
		return err
	}
	at, _ := slices.BinarySearch(keys, string(seek.Key))
	if seek.Back {
		slices.Reverse(keys)
		at = len(keys) - at
	}
	return each(keys[at:])
}

// Identity implements execution.View.
func (w *testLedger) Identity([object.PublicSize]byte) (string, bool, error) {
	return w.caller, true, nil
}

// Bearer implements execution.View.
func (w *testLedger) Bearer([object.PublicSize]byte) (string, uint64) {
	return w.caller, math.MaxUint64
}

// Administers implements execution.View: any caller in a case may run an upgrade.
func (w *testLedger) Administers() bool { return true }

// Block implements execution.View.
func (w *testLedger) Block() execution.Block { return w.block }

// Member implements execution.View.
func (w *testLedger) Member(name string) (execution.Member, bool) {
	m, ok := w.members[name]
	return m, ok
}

// CallSteps implements execution.View.
func (w *testLedger) CallSteps() uint64 { return 0 }
