package branch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// randomCallRuntime runs calls as well as operations. A call is a random program, seeded by its payload, that
// looks up rows, scans ranges, adds to fields, inserts and deletes. Each step depends on everything that the
// call has read so far.
type randomCallRuntime struct {
	Runtime
	rows int // rows in table t (also changed by operations) and in table o (in groups of five)
}

func (r randomCallRuntime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	linkRuntime{r.Runtime}.Declare(tx, dict, resolver, add)
}

func (r randomCallRuntime) Declarer(execution.View) execution.Declarer { return statelessDeclarer{r} }

// randomCall is a running call of a randomCallRuntime.
type randomCall struct {
	randomCallRuntime
	view     execution.View
	out      *execution.Outcome
	readHash []byte // a hash of everything that the call has read
}

func (r randomCallRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if tx.Kind != object.TransactionCall {
		return r.Runtime.Run(tx, dict, view, m, out)
	}
	out.Reset()
	c := &randomCall{randomCallRuntime: r, view: view, out: out, readHash: tx.Payload}
	for steps := 1 + c.pick(5); steps > 0; steps-- {
		if err := c.step(); err != nil {
			return err
		}
	}
	out.Result = value.AppendUint(nil, uint64(c.pick(1<<30)))
	if c.pick(10) == 0 {
		out.Exclude(object.Exclusion{Reason: object.ReasonContract})
	}
	return nil
}

func (c *randomCall) recordRead(parts ...[]byte) {
	h := fnv.New64a()
	for _, part := range append(parts, c.readHash) {
		_, _ = h.Write(part)
	}
	c.readHash = h.Sum(nil)
}

func (c *randomCall) pick(n int) int {
	c.recordRead()
	return int(binary.BigEndian.Uint64(c.readHash) >> 24 % uint64(n))
}

// keyIn returns the key of a row of the named table, or a key prefix if parts has only some of the key's
// components.
func keyIn(name string, parts ...string) []byte {
	var components []rowkey.Component
	for _, p := range parts {
		components = append(components, rowkey.Text(p))
	}
	if len(parts) == 0 {
		return rowkey.TablePrefix(name)
	}
	k, _ := rowkey.Row(name, components...)
	return k
}

func (c *randomCall) group() string { return fmt.Sprint(c.pick(1 + c.rows/5)) }

func (c *randomCall) key() []byte {
	if c.pick(2) == 0 {
		return keyIn("t", fmt.Sprintf("row%d", c.pick(c.rows)))
	}
	return keyIn("o", c.group(), fmt.Sprint(c.pick(5)))
}

func (c *randomCall) read(k []byte) error {
	row, _, err := c.view.Row(k)
	c.recordRead(row)
	return err
}

func (c *randomCall) scan(prefix []byte) error {
	left := 1 + c.pick(6)
	return c.view.Rows(prefix, func(k, row []byte) (bool, error) {
		c.recordRead(k, row)
		left--
		return left > 0, c.read(c.key())
	})
}

func (c *randomCall) step() (err error) {
	switch n := c.pick(400); {
	case n == 0: // read more rows than an access list can hold
		for i := 0; i <= object.MaxAccessList && err == nil; i++ {
			err = c.read(keyIn("t", fmt.Sprintf("row%d", i)))
		}
		return errors.Join(err, c.scan(keyIn("o", c.group())))
	case n < 3:
		return c.scan(keyIn("o"))
	case n < 60:
		return c.scan(keyIn("o", c.group()))
	case n < 180:
		return c.read(c.key())
	}

	k := c.key()
	if slices.ContainsFunc(c.out.Effects, func(e execution.Effect) bool { return bytes.Equal(e.Key, k) }) {
		return nil
	}
	switch amount := num("a", uint64(c.pick(4))); c.pick(3) {
	case 0:
		c.out.Add(k, execution.EffectDelete)
	case 1:
		c.out.Add(k, execution.EffectPut).Row, err = table.AppendRow(nil, []value.Field{amount})
	default:
		e := c.out.Add(k, execution.EffectFields)
		e.Ensure = true
		e.Fields = append(e.Fields, execution.FieldEffect{Name: "paid", Kind: execution.FieldIncr, Value: amount.Enc})
	}
	return err
}

// newRandomCallLedger returns a ledger of edition 2 with some rows, its head, and a pending batch that has
// the given number of calls, mixed with operations.
func newRandomCallLedger(t *testing.T, rng *rand.Rand, rows, calls int) (*testLedger, Block, *PendingBatch) {
	t.Helper()
	b, head := newSeededLedger(t, rng)
	b.Edition, b.Runtime = editions.Edition2, randomCallRuntime{table.RuntimeOf(editions.Edition2), rows}
	p := NewPendingBatch(head)
	b.write(func(w store.Writer) {
		people := &txGenerator{rng: rng, rows: rows, hotTenths: 1}
		for range calls {
			if rng.IntN(20) == 0 {
				people.fill(b, w, p, head, rng.IntN(20))
			}
			p.Open.Add(&object.Transaction{Kind: object.TransactionCall, Payload: binary.BigEndian.AppendUint64(nil, rng.Uint64())})
		}
	})
	return b, head, p
}

// recordingView is a view that records each key and prefix that is read, without duplicates.
type recordingView struct {
	*Overlay
	read, prefixes []string
}

func appendUnique(keys []string, k []byte) []string {
	if slices.Contains(keys, string(k)) {
		return keys
	}
	return append(keys, string(k))
}

func (w *recordingView) Row(k []byte) ([]byte, bool, error) {
	w.read = appendUnique(w.read, k)
	return w.Overlay.Row(k)
}

func (w *recordingView) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	w.prefixes = appendUnique(w.prefixes, prefix)
	return w.Overlay.Rows(prefix, fn)
}

// serialAccessLists runs a batch serially on an overlay, and returns the access lists of its calls as text.
func (b *testLedger) serialAccessLists(head Block, batch Batch) (lists []string) {
	b.t.Helper()
	overlay := NewOverlay(b.t.Context(), b.Runtime, b.State(head))
	must.Do(b.t, b.Transactions(b.t.Context(), batch, 0, batch.Count, func(place uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if tx.Kind == object.TransactionCall {
			w, out, written := &recordingView{Overlay: overlay}, &execution.Outcome{}, []string(nil)
			must.Do(b.t, b.Runtime.Run(tx, nil, w, nil, out))
			for _, e := range out.Effects {
				written = appendUnique(written, e.Key)
			}
			w.read = slices.DeleteFunc(w.read, func(k string) bool { return slices.Contains(written, k) })
			if len(w.read)+len(written)+len(w.prefixes) <= object.MaxAccessList {
				lists = append(lists, fmt.Sprintf("%d %q %q %q", place, w.read, written, w.prefixes))
			}
		}
		_, _, err := overlay.Decide(tx, b.Runtime.Prepare(chunk.Names))
		return err
	}))
	return lists
}

// formatAccessLists formats the access lists of a block in the same way as serialAccessLists.
func formatAccessLists(a *object.Access) (lists []string) {
	keys := func(indices []uint64) (all []string) {
		for _, i := range indices {
			all = append(all, string(a.Keys[i]))
		}
		return all
	}
	for _, l := range a.Lists {
		lists = append(lists, fmt.Sprintf("%d %q %q %q", l.Place, keys(l.Read), keys(l.Written), keys(l.Below)))
	}
	return lists
}

// checkDiscovery checks, for each number of workers, that a producer that discovers access lists and a
// validator that follows them both get the same result as serial execution.
func checkDiscovery(t *testing.T, rng *rand.Rand, rows, calls int, workers ...int) {
	t.Helper()
	b, head, p := newRandomCallLedger(t, rng, rows, calls)
	batch := b.signPending(b.ada, head, p, nil)
	spans := []Span{{Batch: batch, Count: batch.Count}}

	alone := b.executor(head, 1)
	alone.discoveryCalls = calls + 1
	must.Do(t, alone.Propose(t.Context(), spans))
	if alone.Access() != nil {
		t.Fatal("too few calls have lists")
	}
	want := b.serialAccessLists(head, batch)

	for i, n := range workers {
		x := b.executor(head, n)
		x.discoveryCalls, x.options.MinLeaf = 1, 2
		parts := spans
		if i%2 == 1 {
			x.stageTransactions, parts = 300, splitSpans(rng, spans)
		}
		must.Do(t, x.Propose(t.Context(), parts))
		if !resultOf(x).equal(resultOf(alone)) {
			t.Fatalf("%d rows, %d workers: another result than alone", rows, n)
		}
		if got := formatAccessLists(x.Access()); i%2 == 0 && !slices.Equal(got, want) {
			t.Fatalf("%d rows, %d workers: %d other lists than the %d of one after another", rows, n, len(got), len(want))
		}
		if tree := x.Tree(); rows > 1000 && int(tree.CriticalPath(nil)) == tree.Len() {
			t.Errorf("%d rows, %d workers: nothing runs side by side", rows, n)
		}

		follower := b.executor(head, workers[len(workers)-1-i])
		follower.stageTransactions = x.stageTransactions
		follower.SetAccessLists(x.Access())
		must.Do(t, follower.Follow(t.Context(), spans, x.Tree()))
		if !resultOf(follower).equal(resultOf(alone)) {
			t.Fatalf("%d rows, %d workers: who follows comes to another result", rows, n)
		}
	}
}

// Calls whose rows are discovered by running them must give the same state, verdicts and access lists as
// serial execution.
func TestDiscoveryMatchesSerialExecution(t *testing.T) {
	rng := random.New(t)
	for _, rows := range []int{10, 100, 5000} {
		checkDiscovery(t, rng, rows, 600, 1, 3, 16, 8, 2)
	}
}

// blockWithAccessLists returns a ledger, and a valid block that has access lists.
func blockWithAccessLists(t *testing.T) (*testLedger, Block) {
	t.Helper()
	b, head, p := newRandomCallLedger(t, random.New(t), 5000, 2*discoveryCalls)
	batch := b.signPending(b.ada, head, p, nil)
	block := b.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: batch, Count: batch.Count}}})
	must.Do(t, b.Validate(t.Context(), block))
	return b, block
}

func TestValidateRejectsFalseAccessLists(t *testing.T) {
	b, block := blockWithAccessLists(t)
	first := func(a *object.Access, has func(*object.AccessList) bool) *object.AccessList {
		return &a.Lists[slices.IndexFunc(a.Lists, func(l object.AccessList) bool { return has(&l) })]
	}
	writes := func(l *object.AccessList) bool { return len(l.Written) > 0 }
	count := b.splitBlock(block).tree.Len()

	for _, test := range []struct {
		name  string
		fault Fault
		lie   func(a *object.Access, d *blockParts)
	}{
		{"a row too many", "", func(a *object.Access, _ *blockParts) {
			a.Keys = append(a.Keys, keyIn("nobody", "has it"))
			a.Lists[0].Written = append(a.Lists[0].Written, uint64(len(a.Keys)-1))
		}},
		{"without a row that is read", FaultAccessOutside, func(a *object.Access, _ *blockParts) {
			first(a, func(l *object.AccessList) bool { return len(l.Read) > 0 && len(l.Below) == 0 }).Read = nil
		}},
		{"without a row that is written", FaultAccessOutside, func(a *object.Access, _ *blockParts) { first(a, writes).Written = nil }},
		{"a written row as read", FaultAccessOutside, func(a *object.Access, _ *blockParts) {
			l := first(a, writes)
			l.Read, l.Written = append(l.Read, l.Written...), nil
		}},
		{"without a range", FaultAccessOutside, func(a *object.Access, _ *blockParts) {
			first(a, func(l *object.AccessList) bool { return len(l.Below) > 0 }).Below = nil
		}},
		{"a conflict that the tree hides", FaultTreeConflict, func(a *object.Access, d *blockParts) {
			last := &a.Lists[len(a.Lists)-1]
			last.Read, d.tree = append(last.Read, first(a, writes).Written[0]), dtt.Even(count, 2)
		}},
		{"a call without its list", FaultTreeConflict, func(a *object.Access, d *blockParts) {
			a.Lists, d.tree = a.Lists[:1], dtt.Even(count, 2)
		}},
		{"a list of an operation", FaultAccess, func(a *object.Access, _ *blockParts) {
			a.Lists = nil
			for place := range count {
				a.Lists = append(a.Lists, object.AccessList{Place: uint64(place)})
			}
		}},
		{"a list behind the block", FaultAccess, func(a *object.Access, _ *blockParts) {
			a.Lists = append(a.Lists, object.AccessList{Place: uint64(count)})
		}},
		{"no list", FaultAccess, func(a *object.Access, d *blockParts) { a.Lists, d.tree = nil, dtt.Serial(count) }},
		{"no key", FaultAccessRecord, func(a *object.Access, _ *blockParts) { a.Keys = nil }},
		{"edition 1", FaultReserved, func(_ *object.Access, d *blockParts) { d.header.Extensions = withEdition(nil, 1) }},
	} {
		lists, err := b.Access(t.Context(), block)
		must.Do(t, err)
		d := b.splitBlock(block)
		test.lie(lists, d)
		b.write(func(w store.Writer) {
			d.header.Access, err = putLarge(w, object.KindAccess, lists.Encode())
			must.Do(t, err)
		})
		if err := b.Validate(t.Context(), b.sealParts(d, b.ada)); FaultOf(err) != test.fault || test.fault == "" && err != nil {
			t.Errorf("%s: fault %q, want %q: %v", test.name, string(FaultOf(err)), string(test.fault), err)
		}
	}
}

// A block has no access lists before edition 2, or if it has fewer than discoveryCalls calls that cannot
// declare their rows.
func TestAccessListsNeedEdition2AndEnoughCalls(t *testing.T) {
	for _, test := range []struct {
		edition uint64
		calls   int
		has     bool
	}{{editions.Edition2, discoveryCalls, true}, {editions.Edition2, discoveryCalls - 1, false}, {1, discoveryCalls, false}} {
		b, head, p := newRandomCallLedger(t, random.New(t), 100, test.calls)
		b.Edition = test.edition
		batch := b.signPending(b.ada, head, p, nil)
		block := b.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: batch, Count: batch.Count}}})
		must.Do(t, b.Validate(t.Context(), block))
		if block.Header.Access.IsZero() == test.has {
			t.Errorf("edition %d, %d calls: access lists %q", test.edition, test.calls, block.Header.Access.Short())
		}
	}
}

// An access list does not say how much its call enlarges a row, so later operations that grow the same row
// must run in block order.
func TestRowsThatAListedCallWritesGrowInBlockOrder(t *testing.T) {
	b, head, _ := newRandomCallLedger(t, random.New(t), 100, 0)
	call := func() Span {
		p := NewPendingBatch(head)
		p.Open.Add(&object.Transaction{Kind: object.TransactionCall})
		return Span{Batch: b.signPending(b.ada, head, p, nil), Count: 1}
	}
	head = b.commit(head, put("r", num("a", 1)))
	spans := []Span{call(), {Batch: b.growRowBatch(head, 2, 10), Count: 2}, call()}
	tree := dtt.Par(dtt.Seq(dtt.Serial(1), dtt.Even(2, 2)), dtt.Serial(1))

	x := b.executor(head, 2)
	x.SetAccessLists(&object.Access{Keys: [][]byte{keyIn("t", "r")}, Lists: []object.AccessList{{Written: []uint64{0}}, {Place: 3}}})
	if err := x.Follow(t.Context(), spans, tree); FaultOf(err) != FaultTreeConflict {
		t.Errorf("error is %v", err)
	}
}

// In edition 1, the accesses that transactions declare decide disputes. So a block may not replace
// declarations with access lists while a dispute is open.
func TestNoListsBesideDisputes(t *testing.T) {
	b, head, calls := newRandomCallLedger(t, random.New(t), 100, discoveryCalls)
	b.Edition = 1
	disputed := b.newBatch(b.ada, head, nil, put("disputed", num("a", 1)))
	head = b.commit(head, put("disputed", num("a", 2)))
	head = b.makeBlock(blockPlan{parent: &head, spans: []Span{{Batch: disputed, Count: 1}}})

	b.Edition = editions.Edition2
	batch := b.signPending(b.ada, head, calls, nil)
	spans := []Span{{Batch: batch, Count: batch.Count}}
	if block := b.makeBlock(blockPlan{parent: &head, spans: spans}); !block.Header.Access.IsZero() {
		t.Error("the block has lists")
	}

	var place uint64
	must.Do(t, b.Transactions(t.Context(), batch, 0, batch.Count, func(index uint64, tx *object.Transaction, _ *object.Chunk) error {
		if tx.Kind == object.TransactionCall {
			place = index
		}
		return nil
	}))
	b.Runtime = noopRuntime{b.Runtime}
	x := b.executor(head, 2)
	x.SetAccessLists(&object.Access{Lists: []object.AccessList{{Place: place}}})
	if err := x.Follow(t.Context(), spans, dtt.Serial(int(batch.Count))); FaultOf(err) != FaultAccess {
		t.Errorf("error is %v", err)
	}
}

// noopRuntime runs every transaction without touching any row.
type noopRuntime struct{ Runtime }

func (noopRuntime) Run(*object.Transaction, any, execution.View, *execution.MergeContext, *execution.Outcome) error {
	return nil
}

// undeclaredReadRuntime makes every operation read a row that it has not declared.
type undeclaredReadRuntime struct{ Runtime }

func (s undeclaredReadRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if tx.Kind != object.TransactionCall {
		if _, _, err := view.Row(keyIn("elsewhere", "row")); err != nil {
			return err
		}
	}
	return s.Runtime.Run(tx, dict, view, m, out)
}

// Discovery does not confine transactions to their declared rows, but it must still refuse to make a block if
// a transaction accesses an undeclared row.
func TestDiscoveryFindsWhatIsUndeclared(t *testing.T) {
	b, head, p := newRandomCallLedger(t, random.New(t), 100, discoveryCalls)
	b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(head)), put("last", num("a", 1)))
	batch := b.signPending(b.ada, head, p, nil)
	b.Runtime = undeclaredReadRuntime{b.Runtime}
	err := b.executor(head, 2).Propose(t.Context(), []Span{{Batch: batch, Count: batch.Count}})
	if !errors.Is(err, execution.ErrUndeclared) || errors.Is(err, ErrInvalid) {
		t.Errorf("error is %v", err)
	}
}
