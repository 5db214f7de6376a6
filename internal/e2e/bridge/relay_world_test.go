package bridge_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/tidwall/btree"

	"aergo/branch"
	"aergo/bridge/links"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/relation"
	"aergo/contract/vm"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// The simulation runs the real contracts and the real relay on ledgers that are in-memory maps. It has no
// hashes or signatures: a proof names a block, and is valid if that block is final. Forged proofs are tested
// with package link.

// world is a set of simulated ledgers that share a clock. It also implements link.Kind for the links between
// them.
type world struct {
	runtime *vm.Runtime
	chains  []*simChain
	millis  uint64
	blocks  map[uint64]*mockBlock // the final blocks, by serial number
	serial  uint64
	tables  map[string]*relation.Table // cached by table name and schema row
	// submit decides the fate of the calls that a relay submits.
	submit func(at *simChain, calls []*table.Call) error
}

const simulated = "simulated"

func newWorld() *world {
	w := &world{runtime: vm.New(), blocks: map[uint64]*mockBlock{}, tables: map[string]*relation.Table{}}
	kinds := link.Kinds{simulated: w}
	w.runtime.ReplaceBuiltin(languages.Builtin{Name: link.Contract, New: func(name string) *builtin.Contract {
		return builtin.New(name, "", kinds.Part(), message.Part(kinds))
	}})
	return w
}

// mockBlock is the state after a block. It implements execution.View while the block is executed.
type mockBlock struct {
	execution.View // nil: no call uses the other methods

	w       *world
	serial  uint64
	at      execution.Block
	rows    *btree.Map[string, []byte]
	caller  string
	records map[string][]message.Row // cache of whole tables, filled by all
}

func (b *mockBlock) Row(k []byte) ([]byte, bool, error) {
	row, ok := b.rows.Get(string(k))
	return row, ok, nil
}

func (b *mockBlock) Exists(k []byte) (bool, error) {
	_, ok := b.rows.Get(string(k))
	return ok, nil
}

func (b *mockBlock) Field(k []byte, name string) ([]byte, bool, error) {
	row, _ := b.rows.Get(string(k))
	enc, ok := table.Lookup(row, name)
	return enc, ok, nil
}

func (b *mockBlock) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) (err error) {
	visit := func(k string, row []byte) (more bool) {
		if strings.HasPrefix(k, string(prefix)) {
			more, err = fn([]byte(k), row)
		}
		return more && err == nil
	}
	b.rows.Ascend(string(prefix), visit)
	seek, ok := errors.AsType[*execution.Seek](err)
	if !ok {
		return err
	}

	err = nil
	if from := string(seek.Key); seek.Back {
		b.rows.Descend(from, func(k string, row []byte) bool { return k == from || visit(k, row) })
	} else {
		b.rows.Ascend(from, visit)
	}
	return err
}

func (b *mockBlock) Identity([object.PublicSize]byte) (string, bool, error) {
	return b.caller, true, nil
}
func (b *mockBlock) Bearer([object.PublicSize]byte) (string, uint64) { return b.caller, math.MaxUint64 }
func (b *mockBlock) Administers() bool                               { return b.caller == "ada" }
func (b *mockBlock) Block() execution.Block                          { return b.at }
func (b *mockBlock) CallSteps() uint64                               { return 0 }

// run executes a call and applies its effects. The error wraps repo.ErrRefused if the call is refused.
func (b *mockBlock) run(call *table.Call) error {
	rt, names, out := b.w.runtime, object.NewChunkBuilder(), &execution.Outcome{}
	tx, err := rt.Draft(b, call, [object.PublicSize]byte{}, b.at.TimeMillis, names)
	if err == nil {
		err = rt.Run(&tx, rt.Prepare(names.Names()), b, nil, out)
	}
	if err != nil {
		return err
	}
	if out.Exclusion != nil {
		return fmt.Errorf("%w: %s", repo.ErrRefused, out.Exclusion.Found)
	}

	for i, e := range out.Effects {
		before, existed := b.rows.Get(string(e.Key))
		row, exists, err := rt.Apply(before, existed, &out.Effects[i])
		if err != nil {
			return err
		}
		b.rows.Set(string(e.Key), row)
		if !exists {
			b.rows.Delete(string(e.Key))
		}
	}
	return nil
}

func (b *mockBlock) table(name string) *relation.Table {
	k, _ := rowkey.Schema(name)
	row, _ := b.rows.Get(string(k))
	if row != nil && b.w.tables[name+string(row)] == nil {
		schema, _ := table.ParseSchema(row)
		b.w.tables[name+string(row)] = relation.Of(name, schema)
	}
	return b.w.tables[name+string(row)]
}

// each calls fn for every row of a table whose key has the prefix key.
func (b *mockBlock) each(name string, key []lang.Value, fn func(t *relation.Table, tuple, data []byte) error) error {
	t := b.table(name)
	if t == nil {
		return nil
	}
	tuple, _, _ := t.Tuple(key)
	skip := len(rowkey.TablePrefix(name))
	return b.Rows(rowkey.RowFromEncoded(name, tuple), func(k, data []byte) (bool, error) { return true, fn(t, k[skip:], data) })
}

// Records implements relay.Reader.
func (b *mockBlock) Records(_ context.Context, name string, key []lang.Value, fn func(link.Record) error) error {
	return b.each(name, key, func(t *relation.Table, tuple, data []byte) (err error) {
		r, row := make(link.Record, len(t.Columns)), &relation.Row{Table: t, Tuple: tuple, Data: data}
		for i, c := range t.Columns {
			if r[c.Name], err = row.Value(i); err != nil {
				return err
			}
		}
		return fn(r)
	})
}

// all returns the rows of a table, which the caller must not change.
func (b *mockBlock) all(name string) []message.Row {
	if _, isRead := b.records[name]; !isRead {
		b.records[name] = nil
		_ = b.Records(context.Background(), name, nil, func(r link.Record) error {
			b.records[name] = append(b.records[name], message.Row(r))
			return nil
		})
	}
	return b.records[name]
}

// source is a block as a relay reads it. It implements relay.Reader.
type source struct {
	links.Source // nil: relays do not use the other methods
	*mockBlock
}

func (s source) Block() link.Block {
	return link.Block{Height: s.at.Height, TimeMillis: s.at.TimeMillis, ID: object.Sum(fmt.Append(nil, s.serial))}
}

func (s source) Close() error { return nil }

// mockProof stands in for a proof. It names a row and the serial number of a block.
type mockProof struct {
	Serial uint64
	Table  string
	Tuple  []byte
}

func (s source) Prove(_ context.Context, name string, keys ...[]lang.Value) ([]byte, error) {
	tuple, _, _ := s.table(name).Tuple(keys[0])
	return json.Marshal(mockProof{s.serial, name, tuple})
}

func (*world) CheckTrust(*builtin.Call, *link.Link) error { return nil }
func (*world) Table([]byte) *lang.Table                   { return nil }

// Check implements link.Kind.
func (w *world) Check(_ *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	var c mockProof
	_ = json.Unmarshal(proof, &c) // a malformed proof names no block
	b := w.blocks[c.Serial]
	if b == nil || b.at.Lineage != l.Lineage {
		return nil, lang.Refuse("that is no final block of %s", l.Name)
	}

	t := b.table(c.Table)
	key, err := t.KeyOf(c.Tuple)
	if err != nil {
		return nil, err
	}
	f := &link.Facts{Block: source{mockBlock: b}.Block(), Table: t.Table, Rows: []link.Row{{Key: key}}, IsBuiltIn: true}
	return f, b.Records(context.Background(), c.Table, key, func(r link.Record) error {
		f.Rows[0].Values = r
		return nil
	})
}

// simChain is a simulated ledger, whose blocks after the final one may still be dropped. It implements the
// part of repo.API that relays use.
type simChain struct {
	repo.API // nil: relays do not use the other methods

	w           *world
	name        string
	final, head *mockBlock
}

// next appends a block with the given calls. If a call is refused, it returns the refusal and adds no block.
func (c *simChain) next(caller string, calls ...*table.Call) error {
	w := c.w
	w.serial, w.millis = w.serial+1, w.millis+1
	b := &mockBlock{w: w, serial: w.serial, rows: c.head.rows.Copy(), caller: caller, records: map[string][]message.Row{}}
	b.at = execution.Block{Height: c.head.at.Height + 1, TimeMillis: w.millis, Lineage: c.head.at.Lineage}
	for _, call := range calls {
		if err := b.run(call); err != nil {
			return err
		}
	}
	c.head = b
	return nil
}

func (c *simChain) certify() { c.final, c.w.blocks[c.head.serial] = c.head, c.head }

// client returns a client that reads the final blocks of other ledgers, or their heads if isHasty is set.
func (c *simChain) client(isHasty bool) *links.Client {
	open := func(_ context.Context, _ *links.Client, l *link.Link) (links.Source, error) {
		if isHasty {
			return source{mockBlock: c.w.chain(l.Address).head}, nil
		}
		return source{mockBlock: c.w.chain(l.Address).final}, nil
	}
	clock := func() time.Time { return time.UnixMilli(int64(c.w.millis)) }
	return &links.Client{API: c, Options: repo.Options{Clock: clock}, Kinds: map[string]links.Opener{simulated: open}}
}

func (w *world) chain(name string) *simChain {
	for _, c := range w.chains {
		if c.name == name {
			return c
		}
	}
	return nil
}

func (c *simChain) Directory(context.Context) (repo.DirectoryInfo, error) {
	return repo.DirectoryInfo{Lineage: c.head.at.Lineage}, nil
}

func (c *simChain) Resolve(context.Context, string) (branch.Block, error) {
	return branch.Block{Header: &object.Header{Height: c.head.at.Height}}, nil
}

func (c *simChain) Schema(_ context.Context, name, _ string) (*table.Schema, error) {
	if t := c.head.table(name); t != nil {
		return t.Schema, nil
	}
	return nil, nil
}

func (c *simChain) Rows(_ context.Context, name, _ string, fn func(repo.Row) error) error {
	return c.head.each(name, nil, func(_ *relation.Table, tuple, data []byte) error { return fn(repo.Row{Tuple: tuple, Data: data}) })
}

// Get finds only rows with a single text key, as the inbox has. Relays look up other rows only for their
// reports.
func (c *simChain) Get(_ context.Context, name, key, _ string) (repo.Row, error) {
	tuple := rowkey.Append(nil, rowkey.Text(key))
	if data, ok := c.head.rows.Get(string(rowkey.RowFromEncoded(name, tuple))); ok {
		return repo.Row{Key: []rowkey.Component{rowkey.Text(key)}, Data: data}, nil
	}
	return repo.Row{}, repo.ErrNoRow
}

func (c *simChain) SubmitLines(_ context.Context, _ io.Reader, req repo.SubmitRequest) (out repo.SubmittedLines, err error) {
	var calls []*table.Call
	for _, specs := range req.Transactions {
		calls = append(calls, specs[0].Call)
	}
	out.State = repo.SubmissionFinal
	return out, c.w.submit(c, calls)
}
