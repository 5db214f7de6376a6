package branch

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// pathCounter is a runtime that counts the transactions that take the short path.
type pathCounter struct {
	Runtime
	short atomic.Int64
}

func (c *pathCounter) Run(tx *object.Transaction, dict any, v execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	if _, ok := v.(*plainView); ok {
		c.short.Add(1)
	}
	return c.Runtime.Run(tx, dict, v, m, out)
}

// pathComparer runs blocks with and without the short path. Its table "typed" is plain and has a schema, and
// "free" is plain without one. Table "child" has a unique column, and refers to table "parent". Table "ruled"
// requires a column, and is plain too.
type pathComparer struct {
	*testLedger
	counter   *pathCounter
	head      Block
	stage     int
	sweepRows int
}

func newPathComparer(t *testing.T, edition uint64) *pathComparer {
	w := &pathComparer{testLedger: newTestLedger(t, 2), counter: &pathCounter{Runtime: vm.Of(edition)}, stage: StageTransactions}
	w.Edition = edition
	w.Runtime = w.counter
	w.head = w.root

	index := table.Index{Name: "by_a", Columns: []string{"a"}}
	w.advance(w.batchOf([][]table.Spec{
		defineTable("typed", index.Field()),
		defineTable("ruled", ruleField(rule.Rule{ID: "needed", Kind: lang.RuleRequired, Columns: []string{"b"}})),
		defineTable("parent", ruleField(rule.Rule{ID: "referenced", Kind: rule.Referenced})),
		defineTable("child",
			ruleField(rule.Rule{ID: "one", Kind: lang.RuleUnique, Columns: []string{"a"}}),
			ruleField(rule.Rule{ID: "up", Kind: lang.RuleReferences, Columns: []string{"b"}, Table: "parent"})),
	}))
	return w
}

func defineTable(name string, more ...value.Field) []table.Spec {
	schema := table.Schema{Key: []string{"id"}, Columns: []table.Column{
		{Name: "id", Type: value.TypeInteger},
		{Name: "a", Type: value.TypeInteger, Position: 1},
		{Name: "b", Type: value.TypeInteger, Position: 2, Found: true},
		{Name: "n", Type: value.TypeInteger, Position: 3, Counter: true},
		{Name: "tags", Type: value.TypeList, Position: 4},
	}}
	return []table.Spec{{Code: table.Define, Table: name, Fields: append(schema.Fields(), more...)}}
}

func ruleField(r rule.Rule) value.Field {
	return value.Field{Name: table.RuleField(r.ID), Enc: r.Field().Enc}
}

func rowOp(code table.Code, name string, id int, fields ...value.Field) table.Spec {
	return table.Spec{Code: code, Table: name, Key: []rowkey.Component{rowkey.Int(int64(id))}, Fields: fields}
}

func insertRows(name string, from, to int) (txs [][]table.Spec) {
	for id := from; id < to; id++ {
		txs = append(txs, []table.Spec{rowOp(table.Insert, name, id, num("a", uint64(id)))})
	}
	return txs
}

// batchOf signs transactions that are authored on the head, without executing them.
func (w *pathComparer) batchOf(txs [][]table.Spec) []Span {
	return w.batchFrom(txs, func() Block { return w.head }, func(payload []byte) []byte { return payload })
}

// batchFrom is like batchOf, but authors each transaction on the block that seen returns, and passes its
// payload through spoil. It leaves out transactions that cannot be authored there.
func (w *pathComparer) batchFrom(txs [][]table.Spec, seen func() Block, spoil func([]byte) []byte) []Span {
	p, views := NewPendingBatch(w.head), map[object.Hash]*Overlay{}
	author := table.NewAuthor(p.Open).Follow(w.Edition)
	w.write(func(to store.Writer) {
		for _, specs := range txs {
			at := seen()
			if views[at.ID] == nil {
				views[at.ID] = NewOverlay(w.t.Context(), w.Runtime, w.State(at))
			}
			if payload, err := author.AppendUntried(nil, views[at.ID], specs); err == nil {
				p.Open.Add(&object.Transaction{Payload: spoil(payload)})
			}
			if p.Open.Count() == portionTransactions/4 {
				must.Do(w.t, p.CloseChunk(to, true))
			}
		}
	})
	batch := w.signPending(w.ada, w.head, p, nil)
	return []Span{{Batch: batch, Count: batch.Count}}
}

func (w *pathComparer) advance(spans []Span) {
	w.head = w.makeBlock(blockPlan{parent: new(w.head), spans: spans})
}

func (w *pathComparer) newExecutor(declaresAll bool) *Executor {
	l := *w.Ledger
	l.DeclaresAll = declaresAll
	x := l.NewExecutor(w.scratch(), After(w.head, 0))
	x.stageTransactions, x.sweepRows = w.stage, w.sweepRows
	return x
}

// compare produces a block on both paths, and validates the resulting trees and the given trees on both. It
// returns the number of transactions that the producer has run on the short path.
func (w *pathComparer) compare(spans []Span, trees ...dtt.Tree) int {
	w.t.Helper()
	general, short := w.newExecutor(true), w.newExecutor(false)
	w.counter.short.Store(0)
	must.Do(w.t, general.Propose(w.t.Context(), spans))
	if w.counter.short.Load() > 0 {
		w.t.Fatal("DeclaresAll has left the short path on")
	}
	must.Do(w.t, short.Propose(w.t.Context(), spans))
	taken := int(w.counter.short.Load())
	isSame := func(x *Executor) bool { return resultOf(x).equal(resultOf(general)) && x.isOpaque == general.isOpaque }
	if !isSame(short) {
		w.t.Fatalf("the paths give different blocks; %d of %d transactions took the short one", taken, short.Count())
	}
	if taken == short.Count() && !bytes.Equal(short.Tree().Append(nil), general.Tree().Append(nil)) {
		w.t.Fatalf("the short path plans %v, and the general path %v", short.Tree(), general.Tree())
	}

	for i, tree := range append([]dtt.Tree{short.Tree(), general.Tree()}, trees...) {
		a, b := w.newExecutor(true), w.newExecutor(false)
		want, got := a.Follow(w.t.Context(), spans, tree), b.Follow(w.t.Context(), spans, tree)
		switch {
		case fmt.Sprint(got) != fmt.Sprint(want), i < 2 && want != nil:
			w.t.Fatalf("tree %d: the short path returns %v, and the general path %v", i, got, want)
		case want == nil && (!isSame(a) || !isSame(b)):
			w.t.Fatalf("tree %d gives another block", i)
		}
	}
	return taken
}

// randomOp returns a random operation on a row. The operation need not fit the table's schema.
func randomOp(rng *rand.Rand, name string, id int) table.Spec {
	fields := []value.Field{num("a", rng.Uint64N(3)), num("b", rng.Uint64N(3))}[:1+rng.IntN(2)]
	switch rng.IntN(30) {
	case 0:
		fields[len(fields)-1].Enc = value.AppendText(nil, "word")
	case 1:
		fields[0].Name = "added"
	}

	s := rowOp(table.Put, name, id, fields...)
	switch rng.IntN(12) {
	case 0, 1:
		s.Code = table.Insert
	case 2:
		s.Code = table.Replace
	case 3:
		s.Code, s.Fields = table.Del, nil
	case 4, 5:
		s.Code, s.Fields = table.Incr, []value.Field{num("n", rng.Uint64N(3))}
	case 6:
		s.Code, s.Fields = []table.Code{table.Append, table.Remove}[rng.IntN(2)], []value.Field{text("tags", "x")}
	case 7:
		s.Flags = []table.Flags{table.Force, table.Exact}[rng.IntN(2)]
	case 8:
		s.Unset = []string{"n"}
	}
	return s
}

// randomIrregularTx returns a transaction that is not plain, or that is on a row which other transactions may
// also change.
func randomIrregularTx(rng *rand.Rand, rows int) []table.Spec {
	id := rng.IntN(rows)
	switch rng.IntN(8) {
	case 0:
		column := table.Column{Name: "added", Type: []value.Type{value.TypeInteger, value.TypeList}[rng.IntN(2)], Position: 5}
		return []table.Spec{{Code: table.Define, Table: []string{"typed", "ruled"}[rng.IntN(2)], Fields: []value.Field{column.Cell()}}}
	case 1:
		return defineTable("free", ruleField(rule.Rule{ID: "needed", Kind: lang.RuleRequired, Columns: []string{"a"}}))
	case 2:
		return []table.Spec{randomOp(rng, "typed", id), randomOp(rng, "free", id)}
	case 3:
		return []table.Spec{randomOp(rng, vm.ContractTable, id)}
	case 4, 5:
		return []table.Spec{randomOp(rng, []string{"parent", "child"}[rng.IntN(2)], rng.IntN(3))}
	}
	return []table.Spec{randomOp(rng, "typed", id)}
}

// randomTransactions returns operations on distinct rows of the plain tables, often mixed with a few
// irregular transactions.
func randomTransactions(rng *rand.Rand) (txs [][]table.Spec) {
	const rows = 1000
	ids, isSorted := rng.Perm(rows), rng.IntN(2) == 0
	names := []string{"typed", "ruled", "free"}[:1+rng.IntN(3)]
	for i := range 700 + rng.IntN(rows-700) {
		if !isSorted {
			i = ids[i]
		}
		txs = append(txs, []table.Spec{randomOp(rng, names[rng.IntN(len(names))], i)})
	}
	within := []int{20, 20, len(txs)}[rng.IntN(3)]
	for range rng.IntN(3) * (1 + rng.IntN(2)) {
		txs[rng.IntN(within)] = randomIrregularTx(rng, rows)
	}
	return txs
}

// withRulings makes the span part of a merge that prescribes the effects of some transactions.
func (w *pathComparer) withRulings(rng *rand.Rand, span *Span) {
	span.Merged, span.Mode = true, []object.Mode{object.ModeOurs, object.ModeTheirs}[rng.IntN(2)]
	span.Reconciled = &Reconciliation{Rulings: map[TxID]*execution.Ruling{}}
	err := EachMerged(w.t.Context(), w.Chain, w.Runtime, []Span{*span}, func(_ *Span, index uint64, tx *object.Transaction, dict any) {
		w.Runtime.Operations(tx, dict, func(ops []table.Op) {
			if len(ops) != 1 || ops[0].Table != "typed" || ops[0].Code == table.Define || rng.IntN(4) > 0 {
				return
			}
			k, ruling := bytes.Clone(ops[0].Key), &execution.Ruling{Wide: true}
			if rng.IntN(2) == 0 {
				set := execution.FieldEffect{Name: "b", Value: value.AppendUint(nil, 7)}
				ruling.Effects = []execution.Effect{{Key: k, Ensure: true, Fields: []execution.FieldEffect{set}}}
			}
			if rng.IntN(2) == 0 {
				ruling.Exclusion = &object.Exclusion{Reason: object.ReasonFieldChanged, Key: k, Field: "a"}
			}
			span.Reconciled.Rulings[TxID{Batch: span.Batch.ID, Index: index}] = ruling
		})
	})
	must.Do(w.t, err)
}

// arbitraryTree returns a series of parallel leaves for n transactions, which may hide conflicts.
func arbitraryTree(rng *rand.Rand, n, stage int) dtt.Tree {
	var parts []dtt.Tree
	for at := 0; at < n; {
		count := 1 + rng.IntN(min(n-at, stage-at%stage))
		left := rng.IntN(count)
		parts = append(parts, dtt.Par(dtt.Serial(left), dtt.Serial(count-left)))
		at += count
	}
	return dtt.Seq(parts...)
}

// The short path must give the same blocks as the general path. The transactions are authored on random
// recent blocks, so some preconditions fail, and later blocks edit the rows for which excluded transactions
// wait.
func TestShortPathEqualsTheGeneralPath(t *testing.T) {
	rng := random.New(t)
	var whole, partial, none int
	for round := range max(2, tier.Rounds(t, 21)) {
		w := newPathComparer(t, editions.Edition2+uint64(round)%(editions.Latest-1))
		history := []Block{w.head}
		seen := func() Block { return history[max(0, len(history)-1-rng.IntN(3)*rng.IntN(2))] }
		spoil := func(payload []byte) []byte {
			if rng.IntN(100) == 0 {
				return payload[:len(payload)-1]
			}
			return payload
		}

		for range 5 {
			spans := w.batchFrom(randomTransactions(rng), seen, spoil)
			if rng.IntN(3) == 0 {
				w.withRulings(rng, &spans[0])
			}
			n := CountTransactions(spans)
			w.stage = []int{StageTransactions, StageTransactions, 200 + rng.IntN(500)}[rng.IntN(3)]
			w.sweepRows = []int{sweepRows, 3, 40}[round%3]
			switch w.compare(spans, arbitraryTree(rng, n, w.stage)) {
			case n:
				whole++
			case 0:
				none++
			default:
				partial++
			}
			w.advance(spans)
			history = append(history, w.head)
		}
	}
	t.Logf("the short path ran %d blocks wholly, %d in part, and %d not at all", whole, partial, none)
}

func TestWhichTransactionsTakeTheShortPath(t *testing.T) {
	const n = portionTransactions + minParallelTransactions
	rows := func(name string) [][]table.Spec { return insertRows(name, 0, n) }
	then := func(first []table.Spec, rest [][]table.Spec) [][]table.Spec {
		return append([][]table.Spec{first}, rest[1:]...)
	}
	putRow := func(id int) []table.Spec { return []table.Spec{rowOp(table.Put, "typed", id, num("b", 1))} }
	required := ruleField(rule.Rule{ID: "needed", Kind: lang.RuleRequired, Columns: []string{"b"}})
	column := table.Column{Name: "added", Type: value.TypeInteger, Position: 5}
	newColumn := []table.Spec{{Code: table.Define, Table: "ruled", Fields: []value.Field{column.Cell()}}}

	w := newPathComparer(t, editions.Latest)
	for name, test := range map[string]struct {
		txs  [][]table.Spec
		want int
	}{
		"a single row":                        {insertRows("typed", 0, 1), 1},
		"two tables":                          {append(rows("typed"), insertRows("free", 0, 9)...), n + 9},
		"behind a new table":                  {then(defineTable("new"), rows("new")), minParallelTransactions},
		"too few behind a new table":          {then(defineTable("new"), rows("new")[:n-1]), 0},
		"behind a new rule":                   {then(defineTable("new", required), rows("new")), 0},
		"before a new table":                  {append(rows("typed"), defineTable("new")), 0},
		"a required column":                   {rows("ruled"), n},
		"a required column, behind a new one": {then(newColumn, rows("ruled")), 0},
		"a unique column":                     {insertRows("child", 0, 9), 0},
		"a table that another refers to":      {insertRows("parent", 0, 9), 0},
		"contracts":                           {insertRows(vm.ContractTable, 0, 9), 0},
		"the last row again":                  {append(insertRows("typed", 0, 9), putRow(8)), 0},
		"an earlier row again":                {append(rows("typed"), putRow(3)), 0},
		"a row of a declared transaction":     {then(append(putRow(n-1), putRow(n)...), rows("typed")), 0},
	} {
		spans := w.batchOf(test.txs)
		count := CountTransactions(spans)
		if got := w.compare(spans, dtt.Par(dtt.Serial(count/2), dtt.Serial(count-count/2)), dtt.Serial(count+1)); got != test.want {
			t.Errorf("%s: %d transactions take the short path, want %d", name, got, test.want)
		}
	}

	spans := w.batchOf(insertRows("typed", 0, 9))
	spans[0].Decided, spans[0].Verdict = true, object.VerdictDropped
	if got := w.compare(spans); got != 0 {
		t.Errorf("%d transactions run although their verdict is decided", got)
	}

	w.Edition = editions.Edition1
	if got := w.compare(w.batchOf(insertRows("free", 0, 9))); got != 0 {
		t.Errorf("%d transactions take the short path in edition 1", got)
	}
}

func TestEditsBesideTiedColumnsTakeTheShortPath(t *testing.T) {
	const n = portionTransactions + minParallelTransactions
	w := newPathComparer(t, editions.Latest)
	w.advance(w.batchOf(append(insertRows("parent", 0, n), insertRows("child", 0, n)...)))
	edit := func(code table.Code, name string, from int, field string) (txs [][]table.Spec) {
		for id := from; id < from+n; id++ {
			txs = append(txs, []table.Spec{rowOp(code, name, id, num(field, uint64(n-1-id%n)))})
		}
		return txs
	}
	unique := ruleField(rule.Rule{ID: "two", Kind: lang.RuleUnique, Columns: []string{"b"}})
	newRule := [][]table.Spec{{{Code: table.Define, Table: "parent", Fields: []value.Field{unique}}}}
	for name, test := range map[string]struct {
		txs  [][]table.Spec
		want int
	}{
		"an addition":                    {edit(table.Incr, "child", 0, "n"), n},
		"a table that another refers to": {edit(table.Put, "parent", 0, "b"), n},
		"a unique column":                {edit(table.Put, "child", 0, "a"), 0},
		"a reference":                    {edit(table.Put, "child", 0, "b"), 0},
		"new rows":                       {edit(table.Put, "parent", n, "b"), 0},
		"behind a new rule":              {append(newRule, edit(table.Put, "parent", 0, "b")...), 0},
	} {
		spans := w.batchOf(test.txs)
		count := CountTransactions(spans)
		if got := w.compare(spans, dtt.Par(dtt.Serial(count/2), dtt.Serial(count-count/2))); got != test.want {
			t.Errorf("%s: %d transactions take the short path, want %d", name, got, test.want)
		}
	}

	spans := w.batchOf(edit(table.Incr, "child", 0, "n")[:1])
	row := rowkey.RowFromEncoded("child", rowkey.Append(nil, rowkey.Int(0)))
	set := execution.Effect{Key: row, Fields: []execution.FieldEffect{{Name: "a", Value: value.AppendUint(nil, n)}}}
	rulings := map[TxID]*execution.Ruling{{Batch: spans[0].Batch.ID}: {Wide: true, Effects: []execution.Effect{set}}}
	spans[0].Merged, spans[0].Reconciled = true, &Reconciliation{Rulings: rulings}
	if got := w.compare(spans); got != 0 {
		t.Error("a transaction takes the short path, although a merge lets it write a unique column")
	}
}

// A validator runs the rows of an import on the short path, although the first transaction defines the table.
func TestValidatorSplitsThePublishedTree(t *testing.T) {
	const n = 3 * portionTransactions
	w := newPathComparer(t, editions.Edition2)
	spans := w.batchOf(append([][]table.Spec{defineTable("new")}, insertRows("new", 1, n)...))
	pair := dtt.Par(dtt.Serial(300), dtt.Serial(300))

	x := w.newExecutor(false)
	w.counter.short.Store(0)
	must.Do(t, x.Follow(t.Context(), spans, dtt.Seq(dtt.Serial(n-1200), pair, pair)))
	if got := w.counter.short.Load(); got != 600 {
		t.Errorf("%d transactions take the short path, want the 600 of the last child", got)
	}
}

// After a pending transaction has dropped a table's last rule, a validator still runs each transaction on
// that table alone. A producer that resumes from the stored result must do the same, even if the rows arrive
// in small chunks.
func TestShortPathSeesTheRulesOfAStoredResult(t *testing.T) {
	w := newPathComparer(t, editions.Edition2)
	to, p := w.scratch(), NewPendingBatch(w.head)
	drop := table.Spec{Code: table.Define, Table: "parent", Unset: []string{table.RuleField("referenced")}}
	w.ingest(to, p, [][]table.Spec{{drop}}, 1)
	w.ingest(to, p, insertRows("parent", 0, 2*minParallelTransactions), minParallelTransactions/2)
	w.checkPending(to, p)
}

// ingest adds transactions to p in chunks of the given size, and returns the number of updates of the state.
func (w *pathComparer) ingest(to store.Writer, p *PendingBatch, txs [][]table.Spec, perChunk int) int {
	ctx := w.t.Context()
	in, err := w.NewScatteredIngest(ctx, to, p, w.head, len(txs))
	must.Do(w.t, err)
	author, view := table.NewAuthor(in.Names()).Follow(w.Edition), NewOverlay(ctx, w.Runtime, in.State())
	for _, specs := range txs {
		payload, err := author.AppendUntried(nil, view, specs)
		must.Do(w.t, err)
		_, err = in.Add(ctx, &object.Transaction{Payload: payload})
		must.Do(w.t, err)
		if in.Names().Count() == perChunk {
			must.Do(w.t, in.CloseChunk(ctx))
		}
	}
	must.Do(w.t, in.Finish(ctx))
	return len(in.x.stageTrees)
}

// checkPending validates the stored result of p on the general path.
func (w *pathComparer) checkPending(to store.Writer, p *PendingBatch) {
	w.t.Helper()
	general := *w.Ledger
	general.DeclaresAll = true
	x := general.NewExecutor(to, After(w.head, 0))
	batch, _ := p.unsignedBatch()
	must.Do(w.t, x.Follow(w.t.Context(), []Span{{Batch: batch, Count: batch.Count}}, p.Done.Tree))
	if x.State().Root() != p.Done.State || !slices.Equal(x.Receipts().Runs, p.Done.Receipts.Runs) {
		w.t.Error("the general path gives another result")
	}
}

func TestShortPathExcludesARowThatGrowsTooLarge(t *testing.T) {
	w := newPathComparer(t, editions.Latest)
	half := strings.Repeat("x", table.MaxRowBytes/2)
	w.advance(w.batchOf([][]table.Spec{{rowOp(table.Put, "free", 1, text("a", half))}}))
	spans := w.batchOf([][]table.Spec{{rowOp(table.Put, "free", 1, text("b", half))}})
	if w.compare(spans) != 1 {
		t.Fatal("the transaction does not take the short path")
	}

	x := w.newExecutor(false)
	must.Do(t, x.Propose(t.Context(), spans))
	if got := x.Entries()[0].Excluded; len(got) != 1 || got[0].Reason != object.ReasonLimit {
		t.Errorf("exclusions are %v, want one for the limit", got)
	}
}

// strayRuntime is a faulty runtime that makes an undeclared access after each transaction.
type strayRuntime struct {
	Runtime
	stray func(execution.View, *execution.Outcome) error
}

func (r strayRuntime) Run(tx *object.Transaction, dict any, v execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	return errors.Join(r.Runtime.Run(tx, dict, v, m, out), r.stray(v, out))
}

func TestShortPathConfinesTransactions(t *testing.T) {
	w := newPathComparer(t, editions.Latest)
	spans, other := w.batchOf(insertRows("typed", 0, 1)), []byte("other")
	for name, stray := range map[string]func(execution.View, *execution.Outcome) error{
		"read":         func(v execution.View, _ *execution.Outcome) error { _, _, err := v.Field(other, "a"); return err },
		"scan":         func(v execution.View, _ *execution.Outcome) error { return v.Rows(other, nil) },
		"write":        func(_ execution.View, out *execution.Outcome) error { out.Effects[0].Key = other; return nil },
		"second write": func(_ execution.View, out *execution.Outcome) error { out.Add(out.Effects[0].Key, 0); return nil },
	} {
		w.Runtime = strayRuntime{w.counter, stray}
		if err := w.newExecutor(false).Propose(t.Context(), spans); !errors.Is(err, execution.ErrUndeclared) {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}

// An Ingest executes rows that arrive in key order while they are still being authored. For rows in any other
// order it waits until a stage is full.
func TestIngestRunsAscendingRowsEarly(t *testing.T) {
	const perChunk = 20
	w := newPathComparer(t, editions.Edition2)
	rows := insertRows("typed", 0, (ingestChunks+1)*perChunk)
	for _, want := range []int{2, 1} {
		to, p := w.scratch(), NewPendingBatch(w.head)
		if got := w.ingest(to, p, rows, perChunk); got != want {
			t.Errorf("%d updates of the state, want %d", got, want)
		}
		w.checkPending(to, p)
		slices.Reverse(rows)
	}
}

// The calls that charge fees come last in a block. They must not keep the block's other transactions off the
// short path.
func TestShortPathEndsBeforeASystemBatch(t *testing.T) {
	const n = 2 * portionTransactions
	w := newPathComparer(t, editions.Edition3)
	spans := slices.Concat(w.batchOf(insertRows("free", 0, n)), w.batchOf(insertRows("child", 0, 1)))
	rows := dtt.Par(dtt.Serial(n/2), dtt.Serial(n/2))

	for _, c := range []struct {
		isSystem bool
		tree     dtt.Tree
		want     int64
	}{
		{false, dtt.Seq(rows, dtt.Serial(1)), 0}, {true, dtt.Seq(rows, dtt.Serial(1)), n}, {true, dtt.Serial(n + 1), 0},
	} {
		if c.isSystem {
			spans[1].Batch.Extensions = []object.Extension{{ID: object.ExtensionSystem, Critical: true}}
		}
		w.counter.short.Store(0)
		must.Do(t, w.newExecutor(false).Follow(t.Context(), spans, c.tree))
		if got := w.counter.short.Load(); got != c.want {
			t.Errorf("%+v: %d transactions take the short path", c, got)
		}
	}
}

// A validator checks a tree a second time if a row may overflow, with lists that lack the claimed rows.
func TestCutsAreValidBesideARowThatMayOverflow(t *testing.T) {
	w := newPathComparer(t, editions.Latest)
	w.advance(w.batchOf(insertRows("typed", 0, 3)))
	var chain [][]table.Spec
	for i := range uint64(8 * cutTransactions) {
		put := rowOp(table.Put, "typed", 0, num("a", i))
		put.Flags = table.Force
		chain = append(chain, []table.Spec{put})
	}
	add := []table.Spec{rowOp(table.Incr, "typed", 1, num("n", 1))}
	alone := defineTable("free", ruleField(rule.Rule{ID: "needed", Kind: lang.RuleRequired, Columns: []string{"a"}}))
	growth := [][]table.Spec{add, add, alone} // a transaction that runs alone may grow any row
	first, second := w.batchOf(chain), w.batchOf(growth)
	all := slices.Concat(first, second)

	apart, together := w.newExecutor(true), w.newExecutor(true)
	must.Do(t, apart.Propose(t.Context(), first))
	must.Do(t, apart.Propose(t.Context(), second))
	must.Do(t, together.Propose(t.Context(), all))
	if apart.Tree().Cuts() == 0 || together.Tree().Cuts() > 0 {
		t.Errorf("%d cuts before the growth is known, and %d with it", apart.Tree().Cuts(), together.Tree().Cuts())
	}
	must.Do(t, w.newExecutor(true).Follow(t.Context(), all, apart.Tree()))
}
