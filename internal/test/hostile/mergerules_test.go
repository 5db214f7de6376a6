package hostile

import (
	"bytes"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/value"
)

// A merge that does not follow the merge rules is refused, even though it is executed as its body says and is
// internally consistent.
func TestMergeAgainstMergeRulesIsRefused(t *testing.T) {
	v := newVictims(t)
	v.run(t, withoutTags(slices.Concat(horizonForgeries(), takingForgeries(), recordForgeries())))
	v.checkStillWorking(t)
}

// forgeMerge returns a forgery of the history's merge, in which change alters the merger's result before the
// block is executed.
func forgeMerge(name string, fault branch.Fault, change func(f *forger, h *history, found *branch.Reconciliation)) forgery {
	return forgePlan(name, fault, func(f *forger, h *history) plan {
		p := f.mergePlan(h.ours, h.dropped)
		change(f, h, p.found)
		p.spans = p.found.Spans
		return p
	})
}

func horizonForgeries() []forgery {
	horizon := func(data []byte) object.Extension {
		return object.Extension{ID: object.ExtensionHorizon, Critical: true, Data: data}
	}
	form := branch.FaultExtensionForm
	return []forgery{
		forgeMerge("horizon too late", form, func(_ *forger, _ *history, r *branch.Reconciliation) { r.HorizonMillis++ }),
		forgeMerge("horizon too early", form, func(_ *forger, _ *history, r *branch.Reconciliation) { r.HorizonMillis-- }),
		forgeMerge("horizon left out", form, func(_ *forger, _ *history, r *branch.Reconciliation) { r.HorizonMillis = 0 }),
		forgeMergeHeader("horizon that is no time", form, func(_ *forger, _ *history, b *object.Header) { setExtension(b, horizon(object.AppendText(nil, "x"))) }),
		forgeMergeHeader("horizon of 0", form, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, horizon(object.AppendUint(nil, 0)))
		}),
		forgeHeader("horizon without a merge", form, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, horizon(object.AppendUint(nil, 1)))
		}),
		forgeHeader("opaque or not, against what it does", form, func(_ *forger, _ *history, b *object.Header) {
			if at := slices.IndexFunc(b.Extensions, func(e object.Extension) bool { return e.ID == object.ExtensionOpaque }); at >= 0 {
				b.Extensions = slices.Delete(b.Extensions, at, at+1)
			} else {
				setExtension(b, object.Extension{ID: object.ExtensionOpaque, Critical: true})
			}
		}),
	}
}

// takingForgeries returns merges that include the wrong transactions, or give them wrong outcomes.
func takingForgeries() []forgery {
	return []forgery{
		forgeMerge("another order", branch.FaultEntryForm, func(_ *forger, _ *history, r *branch.Reconciliation) { slices.Reverse(r.Spans) }),
		forgeMerge("transaction left out", branch.FaultUndecided, func(_ *forger, _ *history, r *branch.Reconciliation) { r.Spans[0].Count-- }),
		forgeMerge("transaction that waits without cause", branch.FaultVerdict, func(_ *forger, h *history, r *branch.Reconciliation) {
			x := &object.Exclusion{Reason: object.ReasonFieldChanged, Key: []byte(rowOf("d")), Field: "n"}
			r.Rulings[branch.TxID{Batch: h.theirsBatch.ID, Index: 3}] = &execution.Ruling{Exclusion: x}
		}),
		forgeMerge("conflict that is not said", branch.FaultVerdict, func(_ *forger, h *history, r *branch.Reconciliation) {
			r.Rulings[branch.TxID{Batch: h.theirsBatch.ID, Index: 1}].Exclusion = nil
		}),
		{"work before the merge", transfer.CodeInvalid, branch.FaultEntryForm, func(f *forger, h *history) object.Hash {
			p := f.mergePlan(h.ours, h.dropped)
			p.spans = append(wholeBatch(f.batch(f.ada, h.ours, nil, set("new", 1)), 0), p.spans...)
			return f.make(p).ID
		}},
	}
}

func rowOf(k string) string {
	return string(rowkey.RowFromEncoded("t", rowkey.Append(nil, rowkey.Text(k))))
}

// recordForgeries returns merges whose conflict records differ from the result of the merge rules. The valid
// merge has one conflict, between 5 and 7 in row a.
func recordForgeries() []forgery {
	tampered := func(name string, change func(h *history, k *conflicts.Set, a cellmerge.Cell)) forgery {
		return forgeMerge(name, branch.FaultStateRoot, func(f *forger, h *history, r *branch.Reconciliation) {
			k, err := conflicts.Open(f.t.Context(), f.State(h.merged))
			must.Do(f.t, err)
			change(h, k, slices.Clone(k.Row(rowOf("a")).Open["n"]))
			for _, e := range k.Edits() {
				r.Edits = append(slices.DeleteFunc(r.Edits, func(x state.Edit) bool { return bytes.Equal(x.Key, e.Key) }), e)
			}
			slices.SortFunc(r.Edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
		})
	}
	open := func(c cellmerge.Cell) cellmerge.Row { return cellmerge.Row{Open: map[string]cellmerge.Cell{"n": c}} }
	return []forgery{
		tampered("open cell that is decided", func(_ *history, k *conflicts.Set, _ cellmerge.Cell) { k.SetRow(rowOf("a"), cellmerge.Row{}) }),
		tampered("another value on the list", func(_ *history, k *conflicts.Set, a cellmerge.Cell) {
			a[1].Value = value.AppendUint(nil, 8)
			k.SetRow(rowOf("a"), open(a))
		}),
		tampered("another author on the list", func(h *history, k *conflicts.Set, a cellmerge.Cell) {
			a[1].By = cellmerge.Tx{Batch: h.thirdBatch.ID}
			k.SetRow(rowOf("a"), open(a))
		}),
		tampered("cell that is open without cause", func(_ *history, k *conflicts.Set, a cellmerge.Cell) { k.SetRow(rowOf("e"), open(a)) }),
		tampered("what was done is said to wait", func(h *history, k *conflicts.Set, _ cellmerge.Cell) {
			k.SetStatus(cellmerge.Tx{Batch: h.oursBatch.ID}, conflicts.Status{IsAbsent: true})
		}),
	}
}
