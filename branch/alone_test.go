package branch

import (
	"fmt"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// linkRuntime runs calls as well as operations. A call names a row, whose field "next" names another row, and
// so on; the call adds one to the field "n" of the last row. So the rows that it touches are known only when
// it runs.
type linkRuntime struct{ Runtime }

func (w linkRuntime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	if tx.Kind == object.TransactionCall {
		add(execution.Access{Part: execution.PartAll})
		return
	}
	w.Runtime.Declare(tx, dict, resolver, add)
}

func (w linkRuntime) Declarer(execution.View) execution.Declarer { return statelessDeclarer{w} }

func (w linkRuntime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	if tx.Kind != object.TransactionCall {
		return w.Runtime.Run(tx, dict, view, m, out)
	}
	out.Reset()
	name := string(tx.Payload)
	for range 10 {
		id, err := rowkey.Row("t", rowkey.Text(name))
		if err != nil {
			return err
		}
		next, ok, err := view.Field(id, "next")
		if err != nil {
			return err
		}
		if text, isText := value.AsText(next); ok && isText && string(text) != name {
			name = string(text)
			continue
		}
		e := out.Add(id, execution.EffectFields)
		e.Ensure = true
		e.Fields = append(e.Fields, execution.FieldEffect{Name: "n", Kind: execution.FieldIncr, Value: value.AppendUint(nil, 1)})
		return nil
	}
	out.Exclude(object.Exclusion{Reason: object.ReasonLimit})
	return nil
}

// A transaction that discovers its rows while it runs must give the same result as in serial execution,
// whichever transactions come before and after it.
func TestTransactionsThatDeclareNothingRunAlone(t *testing.T) {
	rng := random.New(t)
	for _, calls := range []int{1, 10, 100} {
		b, head := newSeededLedger(t, rng)
		b.Runtime = linkRuntime{table.NewRuntime()}
		p := NewPendingBatch(head)
		b.write(func(w store.Writer) {
			people := &txGenerator{rng: rng, rows: 60, hotTenths: 2}
			for range calls {
				people.fill(b, w, p, head, rng.IntN(400/calls))
				author := table.NewAuthor(p.Open)
				from, to := fmt.Sprintf("row%d", rng.IntN(60)), fmt.Sprintf("row%d", rng.IntN(90))
				payload, err := author.AppendPayload(nil, NewOverlay(t.Context(), b.Runtime, b.State(head)),
					singleOp(table.Put, from, table.Force, text("next", to)))
				must.Do(t, err)
				p.Open.Add(&object.Transaction{Payload: payload})
				p.Open.Add(&object.Transaction{Kind: object.TransactionCall, Payload: []byte(from)})
			}
			must.Do(t, p.CloseChunk(w, true))
		})
		batch := b.signPending(b.ada, head, p, nil)
		spans := []Span{{Batch: batch, Count: batch.Count}}

		overlay := NewOverlay(t.Context(), b.Runtime, b.State(head))
		var verdicts1 []object.Verdict
		must.Do(t, b.Transactions(t.Context(), batch, 0, batch.Count, func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error {
			_, _, err := overlay.Try(tx, b.Runtime.Prepare(chunk.Names))
			verdicts1 = append(verdicts1, overlay.out.Verdict)
			return err
		}))
		serial := b.executor(head, 1)
		must.Do(t, serial.Propose(t.Context(), spans))
		if got := verdicts(serial.Entries()); fmt.Sprint(got) != fmt.Sprint(verdicts1) {
			t.Fatalf("%d calls: verdicts are not those of the overlay", calls)
		}
		for k, want := range overlay.rows {
			row, ok, err := serial.State().Get(t.Context(), []byte(k))
			if err != nil || ok != want.Exists || string(row) != string(want.Data) {
				t.Fatalf("%d calls: row %q is %x, %v, on the overlay %x, %v", calls, k, row, ok, want.Data, want.Exists)
			}
		}
		trees := []dtt.Tree{serial.Tree(), dtt.Serial(int(batch.Count))}
		for _, workers := range []int{2, 3, 8} {
			for _, stage := range []int{40, StageTransactions} {
				x := b.executor(head, workers)
				x.stageTransactions, x.cutTransactions, x.options.MinLeaf = stage, 8, 2
				must.Do(t, x.Propose(t.Context(), splitSpans(rng, spans)))
				if !resultOf(x).equal(resultOf(serial)) {
					t.Errorf("%d calls, %d workers, stages of %d: another result", calls, workers, stage)
				}
				if stage == StageTransactions {
					trees = append(trees, x.Tree())
				}
			}
		}
		for i, tree := range trees {
			x, err := b.runByTree(head, spans, tree, 1+i)
			must.Do(t, err)
			if !resultOf(x).equal(resultOf(serial)) {
				t.Errorf("%d calls: tree %d comes to another result", calls, i)
			}
		}
		if _, err := b.runByTree(head, spans, dtt.Even(int(batch.Count), 2), 2); err == nil {
			t.Errorf("%d calls: one of them runs beside others", calls)
		}
	}
}
