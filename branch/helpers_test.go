package branch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// person returns a signer whose key is derived from name.
func person(name string) Signer {
	var seed [key.SeedSize]byte
	copy(seed[:], name)
	private := key.FromSeed(seed)
	return Signer{Identity: object.Identity{Key: private.Public(), Name: name}, Private: private}
}

// testLedger is a ledger in memory, owned by ada, with one branch.
type testLedger struct {
	*Ledger
	t          testing.TB
	mem        store.Store
	ada        Signer
	branch     object.Hash
	root       Block
	timeMillis uint64
}

func newTestLedger(t testing.TB, workers int) *testLedger {
	t.Helper()
	return newTestLedgerIn(t, memstore.New(), workers)
}

// newTestLedgerIn is like newTestLedger, but keeps the objects in the given store.
func newTestLedgerIn(t testing.TB, objects store.Store, workers int) *testLedger {
	t.Helper()
	b := &testLedger{t: t, mem: objects, ada: person("ada"), timeMillis: 1_000_000}
	pool := dtt.NewPool(workers)
	t.Cleanup(pool.Close)
	b.Ledger = &Ledger{
		Chain: Chain{Objects: b.mem}, Runtime: table.RuntimeOf(0), Workers: pool, Keys: key.NewCache(16), Directories: directory.NewSet(),
	}
	b.write(func(w store.Writer) {
		genesis, err := PutGenesis(w, b.ada, [directory.NonceSize]byte{1}, b.tick(), nil)
		must.Do(t, err)
		b.Directory, err = directory.Load(context.Background(), w, genesis.ID)
		must.Do(t, err)
		b.branch = object.BranchID(b.Directory.ID, object.Hash{}, "master", 1)
		b.root, err = b.PutRoot(context.Background(), w, b.branch, b.tick(), b.ada)
		must.Do(t, err)
	})
	return b
}

func (b *testLedger) tick() uint64 {
	b.timeMillis += 1000
	return b.timeMillis
}

// write calls fn with a writer of the ledger's store, and then commits the writer.
func (b *testLedger) write(fn func(w store.Writer)) {
	b.t.Helper()
	w, err := b.mem.Begin(context.Background())
	must.Do(b.t, err)
	defer func() { _ = w.Rollback() }()
	fn(w)
	must.Do(b.t, w.Commit(context.Background()))
}

// scratch returns a writer that can read the ledger's objects but stores nothing permanently.
func (b *testLedger) scratch() *store.Scratch {
	b.t.Helper()
	s, err := store.NewScratch(context.Background(), b.mem)
	must.Do(b.t, err)
	return s
}

// commit returns a new child of head with the given transactions, signed by ada. Each transaction is authored
// on the state of head plus the transactions before it.
func (b *testLedger) commit(head Block, transactions ...[]table.Spec) Block {
	b.t.Helper()
	block, _ := b.commitOn(b.branch, head, b.ada, transactions...)
	return block
}

func (b *testLedger) commitOn(branch object.Hash, head Block, author Signer, transactions ...[]table.Spec) (Block, Batch) {
	b.t.Helper()
	var block Block
	var batch Batch
	b.write(func(w store.Writer) {
		p := NewPendingBatch(head)
		b.addTransactions(p, NewOverlay(b.t.Context(), b.Runtime, b.State(head)), transactions...)
		var err error
		block, batch, err = b.Commit(b.t.Context(), w, p, CommitRequest{
			Branch: branch, Head: head, Author: author, Sealer: b.ada, Message: "work", Authored: b.timeMillis, Now: b.tick(),
		})
		must.Do(b.t, err)
	})
	return block, batch
}

// addTransactions authors transactions on overlay and adds them to p. It fails the test if a transaction is
// excluded.
func (b *testLedger) addTransactions(p *PendingBatch, overlay *Overlay, transactions ...[]table.Spec) {
	b.t.Helper()
	author := table.NewAuthor(p.Open)
	for _, specs := range transactions {
		payload, err := author.AppendPayload(nil, overlay, specs)
		must.Do(b.t, err)
		tx := object.Transaction{Payload: payload}
		if _, x, err := overlay.Try(&tx, b.Runtime.Prepare(p.Open.Names())); err != nil || x != nil {
			b.t.Fatalf("transaction is excluded as %v, %v", x, err)
		}
		p.Open.Add(&tx)
	}
}

// newBatch signs and stores a batch of transactions that are authored on mark, without putting it into a
// block.
func (b *testLedger) newBatch(author Signer, mark Block, change func(*object.Batch), transactions ...[]table.Spec) Batch {
	b.t.Helper()
	p := NewPendingBatch(mark)
	b.addTransactions(p, NewOverlay(b.t.Context(), b.Runtime, b.State(mark)), transactions...)
	return b.signPending(author, mark, p, change)
}

// signPending signs and stores the transactions of p as a batch. If change is not nil, it alters the batch
// before it is signed.
func (b *testLedger) signPending(author Signer, mark Block, p *PendingBatch, change func(*object.Batch)) (batch Batch) {
	b.t.Helper()
	b.write(func(w store.Writer) {
		must.Do(b.t, p.CloseChunk(w, true))
		record := &object.Batch{
			Lineage: b.Directory.Lineage, TimeMillis: b.tick(), Mark: object.Mark{Block: mark.ID, Height: mark.Height},
			Count: p.Count(), Chunks: p.Closed,
		}
		if change != nil {
			change(record)
		}
		var err error
		batch, err = PutBatch(w, record, author)
		must.Do(b.t, err)
	})
	return batch
}

// singleOp returns a transaction with one operation.
func singleOp(code table.Code, k string, flags table.Flags, fields ...value.Field) []table.Spec {
	return []table.Spec{spec(code, k, flags, fields...)}
}

func spec(code table.Code, k string, flags table.Flags, fields ...value.Field) table.Spec {
	return table.Spec{Code: code, Table: "t", Key: []rowkey.Component{rowkey.Text(k)}, Flags: flags, Fields: fields}
}

func put(k string, fields ...value.Field) []table.Spec { return singleOp(table.Put, k, 0, fields...) }

func num(name string, n uint64) value.Field {
	return value.Field{Name: name, Enc: value.AppendUint(nil, n)}
}

func text(name, s string) value.Field {
	return value.Field{Name: name, Enc: value.AppendText(nil, s)}
}

// field returns the number in a field of row k of table t. It returns false if the field is missing or is not
// an unsigned integer.
func (b *testLedger) field(at Block, k, name string) (uint64, bool) {
	b.t.Helper()
	id, err := rowkey.Row("t", rowkey.Text(k))
	must.Do(b.t, err)
	v, ok, err := NewOverlay(b.t.Context(), b.Runtime, b.State(at)).Field(id, name)
	must.Do(b.t, err)
	n, isNumber := value.AsUint(v)
	return n, ok && isNumber
}

// txGenerator generates random transactions, as if from several authors who do not see each other's changes.
type txGenerator struct {
	rng           *rand.Rand
	rows          int
	hotTenths     int // of every ten operations, how many go to the three hot rows
	changesSchema bool
	oneFieldOnly  bool // only put one field, so that all writes of a row must run in order
}

func (c *txGenerator) key() string {
	if c.rng.IntN(10) < c.hotTenths {
		return fmt.Sprintf("hot%d", c.rng.IntN(3))
	}
	return fmt.Sprintf("row%d", c.rng.IntN(c.rows))
}

func (c *txGenerator) fields(delta bool) []value.Field {
	var out []value.Field
	for _, name := range []string{"a", "b", "c"} {
		switch {
		case c.rng.IntN(2) == 0 && (len(out) > 0 || name != "c"):
		case delta:
			out = append(out, num("n"+name, uint64(c.rng.IntN(9))))
		case c.rng.IntN(6) == 0:
			out = append(out, text(name, "word"))
		default:
			out = append(out, num(name, uint64(c.rng.IntN(4))))
		}
	}
	return out
}

func (c *txGenerator) spec() table.Spec {
	k, flags := c.key(), table.Flags(0)
	if c.oneFieldOnly {
		if c.rng.IntN(2) == 0 {
			flags = table.Force
		}
		return spec(table.Put, k, flags, num("a", uint64(c.rng.IntN(4))))
	}
	switch c.rng.IntN(14) {
	case 0:
		return spec(table.Insert, k, 0, c.fields(false)...)
	case 1:
		return spec(table.Replace, k, 0, c.fields(false)...)
	case 2:
		return spec(table.Del, k, 0)
	case 3, 4, 5:
		if c.rng.IntN(2) == 0 {
			flags = table.Create
		}
		return spec(table.Incr, k, flags, c.fields(true)...)
	case 6:
		return spec(table.Append, k, table.Create, text("tags", fmt.Sprint(c.rng.IntN(5))))
	case 7:
		return spec(table.Remove, k, table.Create, text("tags", fmt.Sprint(c.rng.IntN(5))))
	case 8:
		return spec(table.Put, k, table.Force, c.fields(false)...)
	case 9:
		if c.changesSchema && c.rng.IntN(10) == 0 {
			typ := []string{"integer", "text", "any"}[c.rng.IntN(3)]
			cell := value.AppendList(nil, value.AppendText(nil, typ), value.AppendUint(nil, 1))
			return table.Spec{Code: table.Define, Table: "t", Fields: []value.Field{{Name: "col.a", Enc: cell}}}
		}
	}
	return spec(table.Put, k, 0, c.fields(false)...)
}

// fill adds n transactions to p and returns their verdicts in serial execution. Some are authored on the
// result of the earlier ones and some on the state of head, so they often conflict.
func (c *txGenerator) fill(b *testLedger, w store.Writer, p *PendingBatch, head Block, n int) []object.Verdict {
	b.t.Helper()
	stale, live := NewOverlay(b.t.Context(), b.Runtime, b.State(head)), NewOverlay(b.t.Context(), b.Runtime, b.State(head))
	var verdicts []object.Verdict
	for len(verdicts) < n {
		specs := []table.Spec{c.spec()}
		for c.rng.IntN(5) == 0 {
			specs = append(specs, c.spec())
		}
		seen := live
		if c.rng.IntN(3) == 0 {
			seen = stale
		}
		payload, err := table.NewAuthor(p.Open).AppendPayload(nil, seen, specs)
		if err != nil {
			continue // for example, deleting a row that does not exist
		}
		tx := object.Transaction{Payload: payload}
		if c.rng.IntN(200) == 0 {
			tx.Payload = tx.Payload[:len(payload)/2]
		}
		_, _, err = live.Try(&tx, b.Runtime.Prepare(p.Open.Names()))
		must.Do(b.t, err)
		verdicts = append(verdicts, live.out.Verdict)
		p.Open.Add(&tx)
		if p.Open.Count() >= 100 {
			must.Do(b.t, p.CloseChunk(w, true))
		}
	}
	return verdicts
}
