//go:build ethereum

package machine_test

import (
	"maps"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/holiman/uint256"

	"aergo/contract/evm"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// world is an in-memory set of rows on which the contract runtime executes calls. Unlike a repository, it
// lets a test choose the block in which they run. It implements execution.View.
type world struct {
	execution.View // nil: these calls use none of its other methods

	t       *testing.T
	runtime *vm.Runtime
	rows    map[string][]byte
	block   execution.Block
}

func (w *world) copy() *world {
	return &world{t: w.t, runtime: w.runtime, rows: maps.Clone(w.rows), block: w.block}
}

func (w *world) Identity([object.PublicSize]byte) (string, bool, error) { return "ada", true, nil }
func (w *world) Bearer([object.PublicSize]byte) (string, uint64)        { return "ada", math.MaxUint64 }
func (w *world) Administers() bool                                      { return true }
func (w *world) Block() execution.Block                                 { return w.block }
func (w *world) CallSteps() uint64                                      { return lang.MaxSteps }
func (w *world) Exists(k []byte) (bool, error)                          { return w.rows[string(k)] != nil, nil }

func (w *world) Row(k []byte) ([]byte, bool, error) {
	return w.rows[string(k)], w.rows[string(k)] != nil, nil
}

func (w *world) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	for _, k := range slices.Sorted(maps.Keys(w.rows)) {
		if !strings.HasPrefix(k, string(prefix)) {
			continue
		}
		if more, err := fn([]byte(k), w.rows[k]); err != nil || !more {
			return err
		}
	}
	return nil
}

// call calls a function of aergo.evm, and applies its effects to the rows.
func (w *world) call(function string, args ...any) *execution.Outcome {
	c, names, out := callOf(w.t, evm.Name+"."+function, args...), object.NewChunkBuilder(), &execution.Outcome{}
	tx, err := w.runtime.Draft(w, &c, [object.PublicSize]byte{}, 0, names)
	must.Do(w.t, err)
	must.Do(w.t, w.runtime.Run(&tx, w.runtime.Prepare(names.Names()), w, nil, out))

	for i := range out.Effects {
		k := string(out.Effects[i].Key)
		row, exists, err := w.runtime.Apply(w.rows[k], w.rows[k] != nil, &out.Effects[i])
		must.Do(w.t, err)
		w.rows[k] = append([]byte{}, row...)
		if !exists {
			delete(w.rows, k)
		}
	}
	return out
}

func (w *world) do(function string, args ...any) {
	if out := w.call(function, args...); out.Exclusion != nil {
		w.t.Fatalf("%s", out.Exclusion.Found)
	}
}

func (w *world) value(enc []byte) lang.Value {
	v, err := lang.Of(enc)
	must.Do(w.t, err)
	return v
}

func (w *world) logs(out *execution.Outcome) (logs []*types.Log) {
	for _, e := range out.Events {
		if e.Name != evm.LogEvent {
			continue
		}
		l := &types.Log{Address: common.HexToAddress(w.value(e.Values[0]).Text()), Data: []byte(w.value(e.Values[2]).Text())}
		for _, topic := range elements(w.t, e.Values[1]) {
			l.Topics = append(l.Topics, common.HexToHash(topic.Text()))
		}
		logs = append(logs, l)
	}
	return logs
}

// each calls fn for the rows of a table.
func (w *world) each(name string, fn func(key []key.Component, field func(string) lang.Value)) {
	must.Do(w.t, w.Rows(key.TablePrefix(name), func(k, row []byte) (bool, error) {
		_, _, tuple, err := key.Split(k)
		must.Do(w.t, err)
		components, err := key.Decode(tuple)
		fn(components, func(field string) (v lang.Value) {
			if enc, ok := table.Lookup(row, field); ok {
				v = w.value(enc)
			}
			return v
		})
		return true, err
	}))
}

// accounts returns the accounts that the tables of aergo.evm describe.
func (w *world) accounts() types.GenesisAlloc {
	all, code := types.GenesisAlloc{}, map[string]string{}
	w.each(evm.CodeTable, func(k []key.Component, field func(string) lang.Value) { code[k[0].String()] = field("code").Text() })
	w.each(evm.AccountTable, func(k []key.Component, field func(string) lang.Value) {
		all[common.HexToAddress(k[0].String())] = types.Account{
			Balance: field("balance").Number().Coefficient(), Nonce: field("nonce").Number().Coefficient().Uint64(),
			Code: []byte(code[field("code_hash").Text()]), Storage: map[common.Hash]common.Hash{},
		}
	})
	w.each(evm.StorageTable, func(k []key.Component, field func(string) lang.Value) {
		address := common.HexToAddress(k[0].String())
		if _, ok := all[address]; !ok {
			all[address] = types.Account{Balance: new(big.Int), Storage: map[common.Hash]common.Hash{}}
		}
		all[address].Storage[common.HexToHash(k[1].String())] = common.HexToHash(field("value").Text())
	})
	return all
}

// stateOf returns a go-ethereum state with the given accounts.
func stateOf(accounts types.GenesisAlloc) *state.StateDB {
	s, _ := state.New(types.EmptyRootHash, state.NewDatabaseForTesting()) // the empty root always exists
	for address, a := range accounts {
		s.SetBalance(address, uint256.MustFromBig(a.Balance), tracing.BalanceChangeUnspecified)
		s.SetNonce(address, a.Nonce, tracing.NonceChangeUnspecified)
		s.SetCode(address, a.Code, tracing.CodeChangeUnspecified)
		for slot, v := range a.Storage {
			s.SetState(address, slot, v)
		}
	}
	return s
}
