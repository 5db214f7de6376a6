package branch

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// admission checks that a block may include the transactions that its entries list, and converts the entries
// into the Spans that an Executor runs.
type admission struct {
	*Ledger
	*preparedBlock
	verdicts   VerdictTree                    // verdicts at the parent
	admitted   []admittedBatch                // one element for each of preparedBlock.batches
	orderRuns  []map[object.Hash][]object.Run // per order, the transactions that it names by batch; nil for a merge
	exclusions map[object.Hash]map[TxID]object.Reason
	spans      []Span
}

// TxID identifies a transaction by its batch and its index in the batch.
type TxID = cellmerge.Tx

// admittedBatch holds the data that is needed to check whether a block may include the transactions of one
// batch.
type admittedBatch struct {
	Batch
	decided  []object.Run // verdicts before the block
	included []object.Run // transactions in the entries checked so far
	source   []object.Run // verdicts on the source, if the block is a merge
	direct   bool         // checkDirect has passed
}

// batchesOf returns the distinct batches of a body, and for each entry the index of its batch in ids.
func batchesOf(body *object.Body) (ids []object.Hash, batchOf []int32) {
	numbers := make(map[object.Hash]int32, len(body.Entries))
	ids = make([]object.Hash, 0, len(body.Entries))
	batchOf = make([]int32, len(body.Entries))
	for i := range body.Entries {
		id := body.Entries[i].Batch
		n, known := numbers[id]
		if !known {
			n = int32(len(ids))
			numbers[id] = n
			ids = append(ids, id)
		}
		batchOf[i] = n
	}
	return ids, batchOf
}

// checkEntries checks that all transactions of a block may enter it, and returns them as spans to run.
func (l *Ledger) checkEntries(ctx context.Context, p *preparedBlock) ([]Span, error) {
	body := p.body
	a := admission{
		Ledger: l, preparedBlock: p, verdicts: VerdictTree{Tree: state.New(l.Objects, state.EmptyRoot())},
		admitted: make([]admittedBatch, len(p.batches)), exclusions: map[object.Hash]map[TxID]object.Reason{},
		spans: make([]Span, 0, len(body.Entries)),
	}
	if p.parent != nil {
		a.verdicts = l.CachedVerdicts(*p.parent)
	}

	if err := a.load(ctx); err != nil {
		return nil, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		if i > 0 && e.Batch == body.Entries[i-1].Batch && e.Order == body.Entries[i-1].Order {
			return nil, fmt.Errorf("batch %s: %w: entry %d should be part of the previous entry", e.Batch.Short(), FaultEntrySplit, i)
		}
		if err := a.admitEntry(ctx, &a.admitted[p.batchOf[i]], e); err != nil {
			return nil, fmt.Errorf("batch %s: %w", e.Batch.Short(), err)
		}
	}
	return a.spans, nil
}

// CachedVerdicts is like Verdicts, but reads through the ledger's node cache.
func (l *Ledger) CachedVerdicts(b Block) VerdictTree {
	if l.Nodes == nil {
		return l.Verdicts(b)
	}
	return VerdictTree{Tree: state.New(l.Nodes.Over(l.Objects), b.Header.Account)}
}

// CachedState is like State, but reads through the ledger's node cache.
func (l *Ledger) CachedState(b Block) state.Tree {
	if l.Nodes == nil {
		return l.State(b)
	}
	return state.New(l.Nodes.Over(l.Objects), b.Header.State)
}

// load looks up the earlier verdicts of the block's batches, and the transactions that each order covers.
func (a *admission) load(ctx context.Context) error {
	have, err := a.verdicts.RunsOf(ctx, a.batches, a.Workers.Workers())
	if err != nil {
		return err
	}
	for i, batch := range a.batches {
		if err := CheckBatchScope(batch, a.scope(), a.Height); err != nil {
			return err
		}
		a.admitted[i] = admittedBatch{Batch: batch, decided: have[i]}
	}

	for _, order := range a.orders {
		if order.Kind != object.OrderMerge {
			byBatch, all := make(map[object.Hash][]object.Run, len(order.Items)), make([]object.Run, len(order.Items))
			for i, item := range order.Items {
				all[i] = object.Run{First: item.First, Count: item.Count}
				before := byBatch[item.Batch]
				if before != nil {
					byBatch[item.Batch] = append(before, all[i])
				} else {
					byBatch[item.Batch] = all[i : i+1 : i+1]
				}
			}
			for id, runs := range byBatch {
				if len(runs) > 1 {
					byBatch[id] = runset.Union(runs)
				}
			}
			a.orderRuns = append(a.orderRuns, byBatch)
			continue
		}
		a.orderRuns = append(a.orderRuns, nil)
		source, err := a.Ledger.Block(ctx, order.Source)
		if err != nil {
			return err
		}
		runs, err := a.CachedVerdicts(source).RunsOf(ctx, a.batches, a.Workers.Workers())
		if err != nil {
			return err
		}
		for j := range a.admitted {
			a.admitted[j].source = runs[j]
		}
	}
	return nil
}

// admitEntry checks one entry of a block's body, and adds the ranges of transactions that the entry lists to
// the transactions to run.
func (a *admission) admitEntry(ctx context.Context, batch *admittedBatch, e *object.Entry) error {
	runs := e.Runs
	if len(runs) > 1 {
		runs = runset.Sorted(runs)
	}
	end := runset.End(runs[len(runs)-1])
	if end > batch.Count {
		return fmt.Errorf("%w: it has no transaction %d", FaultNoTransaction, end-1)
	}

	both := runs
	if len(batch.included) > 0 {
		both = runset.Sorted(slices.Concat(runs, batch.included))
	}
	if index, twice := runset.Overlap(both); twice {
		return fmt.Errorf("%w: transaction %d is included twice", FaultTwice, index)
	}

	batch.included = both
	if len(both) > 1 {
		batch.included = runset.Union(both)
	}
	if batch.IsSystem() {
		if err := a.checkSystemEntry(e); err != nil {
			return err
		}
	}
	if e.Order == 0 {
		return a.admitDirect(ctx, batch, e, runs)
	}

	order := a.orders[e.Order-1]
	allows := a.coveredByOrder(batch, e.Order)
	if order.Kind == object.OrderReplay && order.Holds != nil {
		return a.admitHoldingReplay(batch, e, allows)
	}
	left := runset.SubtractSorted(runs, allows)
	if len(left) > 0 {
		return fmt.Errorf("%w: transaction %d is not covered by the order to %s", FaultOrderItems, left[0].First, order.Kind)
	}
	switch order.Kind {
	case object.OrderMerge:
		return a.admitMerged(ctx, batch, e, order, allows)
	case object.OrderPick:
		if err := checkUndecided(runs, batch.decided); err != nil {
			return err
		}
	default:
		if err := checkExcluded(runs, batch.decided); err != nil {
			return err
		}
	}
	return a.admitUnmerged(batch, e, order)
}

// admitHoldingReplay adds an entry of a replay that has holds. Only the replayed transactions must be
// excluded so far. reconcileAndCheck later refuses all others, unless the Merger has taken them back.
func (a *admission) admitHoldingReplay(batch *admittedBatch, e *object.Entry, replayed []object.Run) error {
	for _, run := range e.Runs {
		a.add(Span{Batch: batch.Batch, Order: e.Order, First: run.First, Count: run.Count})
	}
	return checkExcluded(replayed, batch.decided)
}

// coveredByOrder returns the transactions of batch that one of the block's signed orders lets in, as
// ascending runs. Orders are numbered from 1. A pick, replay or drop names its transactions. A merge covers
// the transactions that have a verdict on its source, and the runs carry these verdicts.
//
// From edition 3 on, a merge may drop a repeated revert that only its target has, so it also covers the
// target's transactions. reconcileAndCheck later refuses all but the transactions that the Merger lists.
func (a *admission) coveredByOrder(batch *admittedBatch, number uint64) []object.Run {
	switch {
	case a.orders[number-1].Kind != object.OrderMerge:
		return a.orderRuns[number-1][batch.ID]
	case len(batch.decided) > 0 && editions.Of(a.edition).MarkedReverts:
		return runset.Merge(batch.decided, batch.source)
	default:
		return batch.source
	}
}

// checkUndecided fails if a transaction of runs already has a verdict in have. Both lists must be ascending.
func checkUndecided(runs, have []object.Run) error {
	open := runset.SubtractSorted(runs, have)
	if runset.Count(open) != runset.Count(runs) {
		index := runset.SubtractSorted(runs, open)[0].First
		verdict, _ := runset.VerdictOf(have, index)
		return fmt.Errorf("%w: transaction %d is already %s on this branch", FaultDecided, index, verdict)
	}
	return nil
}

// checkExcluded fails unless all transactions in runs are excluded according to the existing verdicts, which
// are in the list have. Both lists must be ascending.
func checkExcluded(runs, have []object.Run) error {
	left := runset.SubtractSorted(runs, runset.Only(have, object.VerdictExcluded))
	if len(left) > 0 {
		return fmt.Errorf("%w: transaction %d is not excluded on this branch", FaultNotExcluded, left[0].First)
	}
	return nil
}

// admitDirect checks and adds the transactions of the block entry e, when the entry is authorized by its
// author's own write permission and not by an [object.Order] such as a merge.
func (a *admission) admitDirect(ctx context.Context, batch *admittedBatch, e *object.Entry, runs []object.Run) error {
	if !batch.direct && !batch.IsSystem() {
		if err := a.checkDirect(ctx, a.preparedBlock, batch.Batch); err != nil {
			return err
		}
		batch.direct = true
	}
	if err := checkUndecided(runs, batch.decided); err != nil {
		return err
	}
	return a.admitUnmerged(batch, e, nil)
}

// admitUnmerged adds the transactions of a block's entry that does not come from a merge, as [Span] values.
// order is nil if the author's own permission authorizes the entry. Otherwise it is the signed instruction to
// cherry-pick, replay or drop the transactions.
func (a *admission) admitUnmerged(batch *admittedBatch, e *object.Entry, order *object.Order) error {
	span := Span{Batch: batch.Batch, Order: e.Order}
	drops := order != nil && order.Kind == object.OrderDrop
	if order != nil {
		span.Mode = order.Mode
		span.Replayed = order.Kind == object.OrderReplay
	}
	if !drops && a.isRevoked(batch) {
		return a.admitRevoked(span, e)
	}

	for _, run := range e.Runs {
		if drops != (run.Verdict == object.VerdictDropped) {
			return fmt.Errorf("%w: transaction %d is %s without a matching order", FaultVerdictOrder, run.First, run.Verdict)
		}
		one := span
		one.First = run.First
		one.Count = run.Count
		one.Decided = drops
		if drops {
			one.Verdict = run.Verdict
		}
		a.add(one)
	}

	for i := range e.Excluded {
		if e.Excluded[i].Reason == object.ReasonInherited {
			return fmt.Errorf("%w: transaction %d is inherited without a merge", FaultInherited, e.Excluded[i].Index)
		}
	}
	return nil
}

// admitMerged adds a [Span] for each range of transactions in e, a merge block's entry for one batch.
// Transactions that the source applied run again; transactions that it excluded or dropped inherit that
// verdict. source holds the source's verdicts, in ascending order of transaction.
func (a *admission) admitMerged(
	ctx context.Context, batch *admittedBatch, e *object.Entry, order *object.Order, source []object.Run,
) error {
	have := batch.decided
	if editions.Of(a.edition).CellMerge { // the Merger chooses the transactions to decide again; see reconcileAndCheck
		have = nil
	} else if editions.Of(a.edition).RevisitsExclusions { // excluded transactions may be decided again; see checkRetried
		have = runset.Subtract(have, slices.Concat(runset.Only(have, object.VerdictExcluded), runset.Only(have, object.VerdictPartial)))
	}

	if err := checkUndecided(runset.Sorted(e.Runs), have); err != nil {
		return err
	}
	excluded := e.Excluded
	for _, run := range e.Runs {
		var reasons []object.Exclusion
		if run.Verdict.Explained() {
			reasons, excluded = excluded[:run.Count], excluded[run.Count:]
		}
		for _, part := range runset.Split(runset.Clip(source, run), batch.decided) {
			_, again := runset.VerdictOf(batch.decided, part.First)
			span := Span{
				Batch: batch.Batch, Order: e.Order, First: part.First, Count: part.Count, Mode: order.Mode, Merged: true,
				Partly: part.Verdict != object.VerdictApplied, Again: again,
			}
			var err error
			switch {
			case editions.Of(a.edition).CellMerge:
				a.add(span)
			case part.Verdict == object.VerdictExcluded && run.Verdict == part.Verdict:
				from := part.First - run.First
				err = a.admitInherited(ctx, span, reasons[from:from+part.Count])
			case part.Verdict == object.VerdictDropped && run.Verdict == part.Verdict:
				span.Decided, span.Verdict = true, part.Verdict
				a.add(span)
			case part.Verdict.Applied() && a.isRevoked(batch):
				from := part.First - run.First
				err = a.admitRevokedRun(span, run, reasons, from)
			case part.Verdict.Applied() && run.Verdict != object.VerdictDropped:
				a.add(span)
			default:
				err = fmt.Errorf("%w: transaction %d is %s, but %s on the source",
					FaultVerdictSource, part.First, run.Verdict, part.Verdict)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// admitInherited adds the transactions of span to a merge's block as excluded, because the merge's source had
// already excluded them. It checks that each block named in the argument reasons really excluded the
// corresponding transaction.
func (a *admission) admitInherited(ctx context.Context, span Span, reasons []object.Exclusion) error {
	for i := range reasons {
		x := &reasons[i]
		if x.Reason != object.ReasonInherited {
			return fmt.Errorf("%w: transaction %d is excluded as %s, but the source had already excluded it",
				FaultInheritedReason, x.Index, x.Reason)
		}
		by, err := a.exclusionsOf(ctx, x.Block)
		if err != nil {
			return err
		}
		if reason := by[TxID{Batch: span.Batch.ID, Index: x.Index}]; reason == object.ReasonNone || reason == object.ReasonInherited {
			return fmt.Errorf("%w: block %s did not exclude transaction %d", FaultInheritedBlock, x.Block.Short(), x.Index)
		}
		one := span
		one.First = x.Index
		one.Count = 1
		one.Decided = true
		one.Verdict = object.VerdictExcluded
		one.Block = x.Block
		a.add(one)
	}
	return nil
}

// isRevoked reports whether the key of the batch's author is revoked. No merge, pick or replay can then apply
// further transactions of the batch; transactions that were applied earlier stay.
func (a *admission) isRevoked(batch *admittedBatch) bool {
	return a.cited.KeyState(batch.Actor()) == directory.Revoked
}

// admitRevoked adds the ranges of transactions ([Span]) that e lists, where e is a block's entry for a batch
// whose author's key is revoked.
func (a *admission) admitRevoked(span Span, e *object.Entry) error {
	excluded := e.Excluded
	for _, run := range e.Runs {
		one := span
		one.First, one.Count = run.First, run.Count
		var reasons []object.Exclusion
		if run.Verdict.Explained() {
			reasons, excluded = excluded[:run.Count], excluded[run.Count:]
		}
		if err := a.admitRevokedRun(one, run, reasons, 0); err != nil {
			return err
		}
	}
	return nil
}

// admitRevokedRun checks that the block excludes the transactions of span because their author's key is
// revoked, and adds span to the transactions that a has collected. The argument from is the offset of span in
// run.
func (a *admission) admitRevokedRun(span Span, run object.Run, reasons []object.Exclusion, from uint64) error {
	for i := range span.Count {
		if run.Verdict != object.VerdictExcluded || reasons[from+i].Reason != object.ReasonRevoked {
			return fmt.Errorf("%w: transaction %d is %s, but its author's key is revoked", FaultRevoked, span.First+i, run.Verdict)
		}
	}
	span.Decided, span.Verdict = true, object.VerdictExcluded
	a.add(span)
	return nil
}

// exclusionsOf returns the transactions that a block excludes, with the reasons.
func (a *admission) exclusionsOf(ctx context.Context, block object.Hash) (map[TxID]object.Reason, error) {
	known := a.exclusions[block]
	if known != nil {
		return known, nil
	}
	b, err := a.Ledger.Block(ctx, block)
	if err != nil {
		return nil, err
	}
	body, err := a.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	reasons := map[TxID]object.Reason{}
	for i := range body.Entries {
		for j := range body.Entries[i].Excluded {
			x := &body.Entries[i].Excluded[j]
			reasons[TxID{Batch: body.Entries[i].Batch, Index: x.Index}] = x.Reason
		}
	}
	a.exclusions[block] = reasons
	return reasons, nil
}

func (a *admission) add(s Span) { a.spans = AppendSpan(a.spans, s) }

// AppendSpan appends s to spans, or extends the last span in place if s continues it.
func AppendSpan(spans []Span, s Span) []Span {
	n := len(spans)
	if n > 0 && spans[n-1].IsContinuedBy(&s) {
		spans[n-1].Count += s.Count
		return spans
	}
	return append(spans, s)
}

// IsContinuedBy reports whether next directly follows s in its batch and enters the block in the same way.
func (s *Span) IsContinuedBy(next *Span) bool {
	return s.Batch.ID == next.Batch.ID && s.First+s.Count == next.First && s.Order == next.Order && s.Mode == next.Mode &&
		s.Merged == next.Merged && s.Partly == next.Partly && s.Again == next.Again &&
		s.Decided == next.Decided && s.Verdict == next.Verdict && s.Block == next.Block
}

// CountTransactions returns the number of transactions in spans. The counts are not verified, so the result
// is only suitable for sizing buffers.
func CountTransactions(spans []Span) int {
	n := uint64(0)
	for i := range spans {
		n += min(spans[i].Count, object.MaxSizeBytes)
	}
	return int(n)
}

// ExcludeRevoked marks each range of transactions in spans as excluded if its author's key is revoked.
func (l *Ledger) ExcludeRevoked(spans []Span) {
	for i := range spans {
		s := &spans[i]
		if !s.Decided && l.Directory.KeyState(s.Batch.Actor()) == directory.Revoked {
			s.Decided, s.Verdict = true, object.VerdictExcluded
		}
	}
}
