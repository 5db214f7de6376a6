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

// admission checks what a block takes, entry by entry, and turns it into spans to run.
type admission struct {
	*Ledger
	*prepared
	account  Account                        // of the parent
	admitted []admitted                     // by batch
	items    []map[object.Hash][]object.Run // of each order but merges, by batch
	deciders map[object.Hash]map[TxID]object.Reason
	spans    []Span
}

// TxID names a transaction: by its batch, and its place there.
type TxID = cellmerge.Tx

// admitted is a batch of which a block takes something.
type admitted struct {
	Batch
	have   []object.Run // decided before the block
	taken  []object.Run // by the block's entries so far
	source []object.Run // decided on the source of the block's merge, if it has one
	direct bool         // it has been checked that it may enter without an order
}

// batchesOf returns the batches that a block names, each once, and which of them each entry
// is of.
func batchesOf(body *object.Body) (ids []object.Hash, batchOf []int32) {
	numbers := make(map[object.Hash]int32, len(body.Entries))
	ids, batchOf = make([]object.Hash, 0, len(body.Entries)), make([]int32, len(body.Entries))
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

// checkEntries checks that everything a block takes may enter it, and returns it as spans
// to run.
func (l *Ledger) checkEntries(ctx context.Context, p *prepared) ([]Span, error) {
	body := p.body
	a := admission{
		Ledger: l, prepared: p, account: Account{Tree: state.New(l.Objects, state.EmptyRoot())},
		admitted: make([]admitted, len(p.batches)), deciders: map[object.Hash]map[TxID]object.Reason{},
		spans: make([]Span, 0, len(body.Entries)),
	}
	if p.parent != nil {
		a.account = l.AccountAt(*p.parent)
	}
	if err := a.load(ctx); err != nil {
		return nil, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		if i > 0 && e.Batch == body.Entries[i-1].Batch && e.Order == body.Entries[i-1].Order {
			return nil, fmt.Errorf("batch %s: %w: entry %d goes on with the one before it", e.Batch.Short(), FaultEntrySplit, i)
		}
		if err := a.entry(ctx, &a.admitted[p.batchOf[i]], e); err != nil {
			return nil, fmt.Errorf("batch %s: %w", e.Batch.Short(), err)
		}
	}
	return a.spans, nil
}

// AccountAt is Account that reads through what the ledger keeps in memory.
func (l *Ledger) AccountAt(b Block) Account {
	if l.Nodes == nil {
		return l.Account(b)
	}
	return Account{Tree: state.New(l.Nodes.Over(l.Objects), b.Header.Account)}
}

// load looks up what has been decided of the batches that the block names, and what its
// orders are about.
func (a *admission) load(ctx context.Context) error {
	have, err := a.account.RunsOf(ctx, a.batches, a.Workers.Workers())
	if err != nil {
		return err
	}
	for i, batch := range a.batches {
		if err := MayEnter(batch, a.place(), a.Height); err != nil {
			return err
		}
		a.admitted[i] = admitted{Batch: batch, have: have[i]}
	}
	for _, order := range a.orders {
		if order.Kind != object.OrderMerge {
			byBatch, all := make(map[object.Hash][]object.Run, len(order.Items)), make([]object.Run, len(order.Items))
			for i, item := range order.Items {
				all[i] = object.Run{First: item.First, Count: item.Count}
				if before := byBatch[item.Batch]; before != nil {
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
			a.items = append(a.items, byBatch)
			continue
		}
		a.items = append(a.items, nil)
		source, err := a.Ledger.Block(ctx, order.Source)
		if err != nil {
			return err
		}
		runs, err := a.AccountAt(source).RunsOf(ctx, a.batches, a.Workers.Workers())
		if err != nil {
			return err
		}
		for j := range a.admitted {
			a.admitted[j].source = runs[j]
		}
	}
	return nil
}

// entry checks one entry and adds its spans.
func (a *admission) entry(ctx context.Context, batch *admitted, e *object.Entry) error {
	runs := e.Runs
	if len(runs) > 1 {
		runs = runset.Sorted(runs)
	}
	if end := runset.End(runs[len(runs)-1]); end > batch.Count {
		return fmt.Errorf("%w: it has no transaction %d", FaultNoTransaction, end-1)
	}
	both := runs
	if len(batch.taken) > 0 {
		both = runset.Sorted(slices.Concat(runs, batch.taken))
	}
	if index, twice := runset.Overlap(both); twice {
		return fmt.Errorf("%w: transaction %d is taken twice", FaultTwice, index)
	}
	batch.taken = both
	if len(both) > 1 {
		batch.taken = runset.Union(both)
	}
	if e.Order == 0 {
		return a.direct(ctx, batch, e, runs)
	}
	order := a.orders[e.Order-1]
	allows := a.allowed(batch, e.Order)
	if left := runset.SubtractSorted(runs, allows); len(left) > 0 {
		return fmt.Errorf("%w: transaction %d is not what the order to %s is about", FaultOrderItems, left[0].First, order.Kind)
	}
	switch order.Kind {
	case object.OrderMerge:
		return a.merged(ctx, batch, e, order, allows)
	case object.OrderPick:
		if err := undecided(runs, batch.have); err != nil {
			return err
		}
	default:
		if err := excludedBefore(runs, batch.have); err != nil {
			return err
		}
	}
	return a.ordered(batch, e, order)
}

// allowed returns, ascending, the transactions of a batch that an order is about: those
// that it names or, with the source's verdicts, those that the source of a merge decided.
func (a *admission) allowed(batch *admitted, number uint64) []object.Run {
	if a.orders[number-1].Kind == object.OrderMerge {
		return batch.source
	}
	return a.items[number-1][batch.ID]
}

// undecided refuses transactions that have a verdict here. Both ascend.
func undecided(runs, have []object.Run) error {
	if open := runset.SubtractSorted(runs, have); runset.Count(open) != runset.Count(runs) {
		index := runset.SubtractSorted(runs, open)[0].First
		verdict, _ := runset.VerdictOf(have, index)
		return fmt.Errorf("%w: transaction %d is %s here already", FaultDecided, index, verdict)
	}
	return nil
}

// excludedBefore refuses transactions that are not excluded here. Both ascend.
func excludedBefore(runs, have []object.Run) error {
	if left := runset.SubtractSorted(runs, runset.Only(have, object.VerdictExcluded)); len(left) > 0 {
		return fmt.Errorf("%w: transaction %d is not excluded here", FaultNotExcluded, left[0].First)
	}
	return nil
}

// direct adds what a batch's author takes to the branch directly.
func (a *admission) direct(ctx context.Context, batch *admitted, e *object.Entry, runs []object.Run) error {
	if !batch.direct {
		if err := a.checkDirect(ctx, a.prepared, batch.Batch); err != nil {
			return err
		}
		batch.direct = true
	}
	if err := undecided(runs, batch.have); err != nil {
		return err
	}
	return a.ordered(batch, e, nil)
}

// ordered adds the spans of an entry that comes by no merge.
func (a *admission) ordered(batch *admitted, e *object.Entry, order *object.Order) error {
	span := Span{Batch: batch.Batch, Order: e.Order}
	drops := order != nil && order.Kind == object.OrderDrop
	if order != nil {
		span.Mode, span.Replayed = order.Mode, order.Kind == object.OrderReplay
	}
	if !drops && a.revoked(batch) {
		return a.leaveOut(span, e)
	}
	for _, run := range e.Runs {
		if drops != (run.Verdict == object.VerdictDropped) {
			return fmt.Errorf("%w: transaction %d is %s, and not by the order for it", FaultVerdictOrder, run.First, run.Verdict)
		}
		one := span
		one.First, one.Count, one.Decided = run.First, run.Count, drops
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

// merged adds the spans of an entry that comes by a merge: what the source applied is run
// again, what it excluded or dropped is taken over. source is its verdicts, ascending.
func (a *admission) merged(ctx context.Context, batch *admitted, e *object.Entry, order *object.Order, source []object.Run) error {
	have := batch.have
	if editions.Of(a.edition).CellMerge { // the law says what a merge decides again: see prepared.followLaw
		have = nil
	} else if editions.Of(a.edition).RevisitsExclusions { // a merge may decide again what was excluded: see checkAgain
		have = runset.Subtract(have, slices.Concat(runset.Only(have, object.VerdictExcluded), runset.Only(have, object.VerdictPartial)))
	}
	if err := undecided(runset.Sorted(e.Runs), have); err != nil {
		return err
	}
	excluded := e.Excluded
	for _, run := range e.Runs {
		var reasons []object.Exclusion
		if run.Verdict.Explained() {
			reasons, excluded = excluded[:run.Count], excluded[run.Count:]
		}
		for _, there := range runset.Split(runset.Clip(source, run), batch.have) {
			_, again := runset.VerdictOf(batch.have, there.First)
			span := Span{
				Batch: batch.Batch, Order: e.Order, First: there.First, Count: there.Count, Mode: order.Mode, Merged: true,
				Partly: there.Verdict != object.VerdictApplied, Again: again,
			}
			var err error
			switch {
			case editions.Of(a.edition).CellMerge:
				a.add(span)
			case there.Verdict == object.VerdictExcluded && run.Verdict == there.Verdict:
				from := there.First - run.First
				err = a.inherit(ctx, span, reasons[from:from+there.Count])
			case there.Verdict == object.VerdictDropped && run.Verdict == there.Verdict:
				span.Decided, span.Verdict = true, there.Verdict
				a.add(span)
			case there.Verdict.Applied() && a.revoked(batch):
				from := there.First - run.First
				err = a.leaveOutRun(span, run, reasons, from)
			case there.Verdict.Applied() && run.Verdict != object.VerdictDropped:
				a.add(span)
			default:
				err = fmt.Errorf("%w: transaction %d is %s, and %s on the source", FaultVerdictSource, there.First, run.Verdict, there.Verdict)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// inherit adds the transactions of a span as excluded by the blocks that the reasons name,
// and checks that those did.
func (a *admission) inherit(ctx context.Context, span Span, reasons []object.Exclusion) error {
	for i := range reasons {
		x := &reasons[i]
		if x.Reason != object.ReasonInherited {
			return fmt.Errorf("%w: transaction %d is excluded as %s, but was on the source already", FaultInheritedReason, x.Index, x.Reason)
		}
		by, err := a.excludedIn(ctx, x.Block)
		if err != nil {
			return err
		}
		if reason := by[TxID{Batch: span.Batch.ID, Index: x.Index}]; reason == object.ReasonNone || reason == object.ReasonInherited {
			return fmt.Errorf("%w: block %s did not exclude transaction %d", FaultInheritedBlock, x.Block.Short(), x.Index)
		}
		one := span
		one.First, one.Count, one.Decided, one.Verdict, one.Block = x.Index, 1, true, object.VerdictExcluded, x.Block
		a.add(one)
	}
	return nil
}

// revoked says whether the key of a batch's author is revoked: then no order takes anything of
// it in any more. What it has done before stays.
func (a *admission) revoked(batch *admitted) bool {
	return a.cited.KeyState(batch.Author.Key) == directory.Revoked
}

// leaveOut adds the spans of an entry of a revoked author.
func (a *admission) leaveOut(span Span, e *object.Entry) error {
	excluded := e.Excluded
	for _, run := range e.Runs {
		one := span
		one.First, one.Count = run.First, run.Count
		var reasons []object.Exclusion
		if run.Verdict.Explained() {
			reasons, excluded = excluded[:run.Count], excluded[run.Count:]
		}
		if err := a.leaveOutRun(one, run, reasons, 0); err != nil {
			return err
		}
	}
	return nil
}

// leaveOutRun adds the transactions of a span, which are part of a run from there on, as
// excluded because their author's key is revoked.
func (a *admission) leaveOutRun(span Span, run object.Run, reasons []object.Exclusion, from uint64) error {
	for i := range span.Count {
		if run.Verdict != object.VerdictExcluded || reasons[from+i].Reason != object.ReasonRevoked {
			return fmt.Errorf("%w: transaction %d is %s, and its author's key is revoked", FaultRevoked, span.First+i, run.Verdict)
		}
	}
	span.Decided, span.Verdict = true, object.VerdictExcluded
	a.add(span)
	return nil
}

// excludedIn returns what a block's body excludes, and why.
func (a *admission) excludedIn(ctx context.Context, block object.Hash) (map[TxID]object.Reason, error) {
	if known := a.deciders[block]; known != nil {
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
	a.deciders[block] = reasons
	return reasons, nil
}

func (a *admission) add(s Span) { a.spans = AppendSpan(a.spans, s) }

// AppendSpan appends a span, or lengthens the last one in place if s continues it.
func AppendSpan(spans []Span, s Span) []Span {
	if n := len(spans); n > 0 && spans[n-1].GoesOn(&s) {
		spans[n-1].Count += s.Count
		return spans
	}
	return append(spans, s)
}

// GoesOn says whether next directly follows s in its batch, and is taken in the same way.
func (s *Span) GoesOn(next *Span) bool {
	return s.Batch.ID == next.Batch.ID && s.First+s.Count == next.First && s.Order == next.Order && s.Mode == next.Mode &&
		s.Merged == next.Merged && s.Partly == next.Partly && s.Again == next.Again && s.Decided == next.Decided && s.Verdict == next.Verdict && s.Block == next.Block
}

// CountOf returns how many transactions spans claim to have. It is not verified, and serves to size buffers.
func CountOf(spans []Span) int {
	n := uint64(0)
	for i := range spans {
		n += min(spans[i].Count, object.MaxSizeBytes)
	}
	return int(n)
}

// LeaveOut marks the spans whose authors' keys are revoked as excluded for that reason.
func (l *Ledger) LeaveOut(spans []Span) {
	for i := range spans {
		if s := &spans[i]; !s.Decided && l.Directory.KeyState(s.Batch.Author.Key) == directory.Revoked {
			s.Decided, s.Verdict = true, object.VerdictExcluded
		}
	}
}
