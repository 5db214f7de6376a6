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

// hand is what a worker needs to run transactions, one after another.
type hand struct {
	out     execution.Outcome
	view    view
	ids     []uint32 // the slots of the effects
	locked  []uint32 // the same, ascending
	cells   []*cell  // of the ids
	merging execution.Merging
	alone   *aloneView // in place of view, for a transaction that runs alone
	open    openView   // in place of both, while the stage is discovered
	after   []dirtyrows.Row
}

// writable returns the slot of an effect's row, if the transaction may make the effect.
func (h *hand) writable(e *execution.Effect) (uint32, error) {
	if h.alone != nil {
		return h.alone.slotOf(e.Key)
	}
	return h.view.writable(e)
}

// runLeaf runs consecutive transactions, one after another.
func (s *stage) runLeaf(ctx context.Context, spans []Span, worker int, at dtt.Space, first, count int) error {
	h := &s.hands[worker]
	for i := first; i < first+count; i++ {
		if i&0x3ff == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err := s.runOne(ctx, &spans[s.items[i].span], i, at, h); err != nil {
			return s.failure(spans, i, err)
		}
	}
	return nil
}

// failure names the transaction of an item in its error. To reach beyond a declaration is a mistake of the
// runtime, to reach beyond a published list one of the block.
func (s *stage) failure(spans []Span, i int, err error) error {
	if s.items[i].list != nil && errors.Is(err, execution.ErrUndeclared) {
		err = FaultAccessOutside.Of(err)
	}
	return fmt.Errorf("transaction %s: %w", s.nameOf(spans, i), err)
}

// nameOf returns how people name the transaction of an item.
func (s *stage) nameOf(spans []Span, i int) string {
	it := &s.items[i]
	return fmt.Sprintf("%s.%d", spans[it.span].Batch.ID.Short(), it.index)
}

func (s *stage) runOne(ctx context.Context, span *Span, i int, at dtt.Space, h *hand) error {
	it, d := &s.items[i], &s.decisions[i]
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
	var seen execution.View = &h.view
	by := authorship{known: s.known, author: authorOf(&span.Batch), block: s.block}
	h.view, h.alone = view{stage: s, space: at, declared: s.reaches[s.starts[i]:s.starts[i+1]], ctx: ctx, below: it.below, authorship: by}, nil
	apply := (*stage).apply
	switch {
	case h.open.View != nil:
		h.open.authorship = by
		seen, apply = &h.open, (*stage).applyOpenly
	case it.alone:
		h.alone = &aloneView{ctx: ctx, stage: s, authorship: by}
		seen = h.alone
	}
	if err := s.runtime.Run(it.tx, it.dict, seen, span.merging(it.index, &h.merging), &h.out); err != nil {
		return err
	}
	d.cost, d.hasDeltas, d.isTimed = h.out.CostUnits, h.out.HasDeltas, h.out.Timed
	if len(h.out.Effects) > 0 {
		if err := apply(s, h); err != nil {
			return err
		}
	}
	d.verdict, d.exclusion, d.told, d.watched = h.out.Verdict, h.out.Exclusion, nil, watched(s.open, h.out.Effects)
	if told := h.out.Told(); told != nil {
		hash := object.Sum(told.Encode())
		d.told = &hash
	}
	if d.exclusion != nil {
		d.exclusion.Reason = reasonUnder(span.Mode, d.exclusion.Reason)
	}
	return nil
}

// reasonUnder turns the reason of a conflict into what the order said of conflicts. What
// could apply nowhere keeps its own reason.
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

// apply makes a transaction's effects, all or none. If one does not fit, the verdict
// becomes excluded.
func (s *stage) apply(h *hand) error {
	h.ids = h.ids[:0]
	for i := range h.out.Effects {
		id, err := h.writable(&h.out.Effects[i])
		if err != nil {
			return err
		}
		h.ids = append(h.ids, id)
	}
	// Transactions that run side by side may share rows, in fields of their own: locks in
	// slot order keep each row whole, and the tree keeps the result the same.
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
	h.after, h.cells = h.after[:0], h.cells[:0]
	for i, id := range h.ids {
		c, e := s.cell(at, id), &h.out.Effects[i]
		row, exists, err := applyEffect(s.runtime, c.row, c.exists, e)
		if errors.Is(err, execution.ErrEffect) {
			h.out.Exclude(tooLarge(e))
			return nil
		}
		if err != nil {
			return err
		}
		h.after, h.cells = append(h.after, dirtyrows.Row{Data: row, Exists: exists}), append(h.cells, c)
	}
	for i, c := range h.cells {
		c.row, c.exists = h.after[i].Data, h.after[i].Exists
	}
	clear(h.after)
	return nil
}

// applyEffect returns a row after an effect. If no row may be so long, the error wraps
// execution.ErrEffect.
func applyEffect(rt Runtime, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	after, there, err := rt.Apply(row, exists, e)
	if err == nil && len(after) > state.MaxValueBytes {
		err = execution.ErrEffect
	}
	return after, there, err
}

// tooLarge says why a transaction with an effect that does not fit is excluded.
func tooLarge(e *execution.Effect) object.Exclusion {
	return object.Exclusion{Reason: object.ReasonLimit, Op: e.Op, Key: bytes.Clone(e.Key)}
}
