package branch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/dirtyrows"
	"aergo/dtt"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// workerState is the memory that one worker reuses from transaction to transaction.
type workerState struct {
	out          execution.Outcome
	view         view
	ids          []uint32 // slot of each effect
	locked       []uint32 // ids in ascending order
	cells        []*cell  // cell of each effect
	mergeContext execution.MergeContext
	exclusive    *exclusiveView // replaces view for a transaction that runs alone
	discovery    discoveryView  // replaces view and exclusive during access discovery
	after        []dirtyrows.Row

	plain  plainView // replaces view on the short path
	buffer []byte    // the row after the last effect on the short path
	rows   arena     // backs the rows that the short path produces in this stage
}

// writableSlot returns the index, among the rows loaded for execution, of the row that e changes. It returns
// an error if the transaction has not declared the change.
func (h *workerState) writableSlot(e *execution.Effect) (uint32, error) {
	if h.exclusive != nil {
		return h.exclusive.slotOf(e.Key)
	}
	return h.view.writableSlot(e)
}

// runLeaf runs the transactions [first, first+count) serially.
func (s *stage) runLeaf(ctx context.Context, spans []Span, worker int, at dtt.Space, first, count int) error {
	h := &s.workers[worker]
	for i := first; i < first+count; i++ {
		if i&0x3ff == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err := s.runOne(ctx, &spans[s.txs[i].span], i, at, h); err != nil {
			return s.wrapError(spans, i, err)
		}
	}
	return nil
}

// wrapError adds the name of transaction i to err. An undeclared access is a bug in the runtime, unless the
// transaction has a published access list: then the block is at fault.
func (s *stage) wrapError(spans []Span, i int, err error) error {
	if s.txs[i].list != nil && errors.Is(err, execution.ErrUndeclared) {
		err = FaultAccessOutside.Of(err)
	}
	if spans[s.txs[i].span].Batch.ID.IsZero() { // a pending transaction has no name
		return err
	}
	return fmt.Errorf("transaction %s: %w", s.txName(spans, i), err)
}

// txName returns the name of transaction i as users see it, such as "3f2a9c1e.17".
func (s *stage) txName(spans []Span, i int) string {
	it := &s.txs[i]
	return fmt.Sprintf("%s.%d", spans[it.span].Batch.ID.Short(), it.index)
}

func (s *stage) runOne(ctx context.Context, span *Span, i int, at dtt.Space, h *workerState) error {
	it, d := &s.txs[i], &s.results[i]
	if span.Decided {
		d.verdict = span.Verdict
		if d.verdict == object.VerdictExcluded {
			d.exclusion = &object.Exclusion{Reason: object.ReasonInherited, Block: span.Block}
			if span.Block.IsZero() {
				d.exclusion.Reason = object.ReasonRevoked
			}
		}
		return nil
	}

	h.out.Reset()
	h.out.HasDeltas = false
	var txView execution.View = &h.view
	by := txContext{directory: s.directory, author: authorOf(&span.Batch), block: s.block}
	h.view = view{stage: s, space: at, declared: s.accesses[s.starts[i]:s.starts[i+1]], ctx: ctx, prefixes: it.prefixes, txContext: by}
	h.exclusive = nil
	apply := (*stage).apply
	switch {
	case h.discovery.View != nil:
		h.discovery.txContext = by
		txView = &h.discovery
		apply = (*stage).applyDiscovered
	case it.alone:
		h.exclusive = &exclusiveView{ctx: ctx, stage: s, txContext: by}
		txView = h.exclusive
	case it.reserved != nil:
		h.view.reserved = it.reserved
		apply = (*stage).applyReserved
	}

	if err := s.runtime.Run(it.tx, it.dict, txView, span.mergeContext(it.index, it.ruling, &h.mergeContext), &h.out); err != nil {
		return err
	}
	if len(h.out.Effects) > 0 {
		if err := apply(s, h); err != nil {
			return err
		}
	}
	s.setResult(span, i, &h.out)
	return nil
}

// setResult stores the outcome of transaction i, whose row changes have been applied.
func (s *stage) setResult(span *Span, i int, out *execution.Outcome) {
	d := &s.results[i]
	*d = txResult{
		verdict:   out.Verdict,
		exclusion: out.Exclusion,
		cost:      out.CostUnits,
		written:   writtenBytes(s.txs[i].tx, out),
		hasDeltas: out.HasDeltas,
		isTimed:   out.Timed,
		watched:   watchedEffects(s.conflicts, out.Effects),
	}
	output := out.Output()
	if output != nil {
		hash := object.Sum(output.Encode())
		d.resultHash = &hash
	}
	if d.exclusion != nil {
		d.exclusion.Reason = reasonUnder(span.Mode, d.exclusion.Reason)
	}
}

// reasonUnder returns the reason to record when a merge with the given mode excludes a transaction. If the
// mode prefers ours or theirs, a conflict is recorded as a result of that preference. Reasons other than
// conflicts do not depend on the branch, and are returned unchanged.
func reasonUnder(mode object.Mode, reason object.Reason) object.Reason {
	if !reason.Conflict() {
		return reason
	}
	switch mode {
	case object.ModeOurs:
		return object.ReasonOurs
	case object.ModeTheirs:
		return object.ReasonSuperseded
	}
	return reason
}

// apply applies a transaction's changes to rows, which are in h.out, either all or none. If a change cannot
// be applied to its row, the transaction is excluded.
func (s *stage) apply(h *workerState) error {
	h.ids = h.ids[:0]
	for i := range h.out.Effects {
		id, err := h.writableSlot(&h.out.Effects[i])
		if err != nil {
			return err
		}
		h.ids = append(h.ids, id)
	}

	// Parallel transactions may change different fields of one row. The locks make each row update atomic,
	// and are taken in ascending order of the rows' numbers (h.ids) to avoid deadlock. The transaction tree
	// ensures that the order of updates does not matter.
	h.locked = append(h.locked[:0], h.ids...)
	slices.Sort(h.locked)
	at := h.view.space
	for _, id := range h.locked {
		s.cell(at, id).mu.Lock()
	}
	defer func() {
		for _, id := range h.locked {
			s.cell(at, id).mu.Unlock()
		}
	}()
	h.after = h.after[:0]
	h.cells = h.cells[:0]
	for i, id := range h.ids {
		c, e := s.cell(at, id), &h.out.Effects[i]
		row, exists, err := applyEffect(s.runtime, nil, c.row, c.exists, e)
		if errors.Is(err, execution.ErrEffect) {
			h.out.Exclude(tooLarge(e))
			return nil
		}
		if err != nil {
			return err
		}
		h.after = append(h.after, dirtyrows.Row{Data: row, Exists: exists})
		h.cells = append(h.cells, c)
	}

	for i, c := range h.cells {
		c.row, c.exists = h.after[i].Data, h.after[i].Exists
		s.indexes.Add(h.out.Effects[i].Key, h.after[i])
	}
	clear(h.after)
	return nil
}

// applyEffect returns the row after the change e. buffer must be empty, and backs the result if it is large
// enough. The error wraps execution.ErrEffect if the row becomes too large.
func applyEffect(rt Runtime, buffer, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	after, existsAfter, err := rt.AppendApplied(buffer, row, exists, e)
	if err == nil && len(after) > state.MaxValueBytes {
		err = execution.ErrEffect
	}
	return after, existsAfter, err
}

// tooLarge returns the exclusion of a transaction whose change e would make a row too large.
func tooLarge(e *execution.Effect) object.Exclusion {
	return object.Exclusion{Reason: object.ReasonLimit, Op: e.Op, Key: bytes.Clone(e.Key)}
}
