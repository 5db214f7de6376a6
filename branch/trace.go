package branch

import (
	"bytes"
	"context"
	"fmt"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Traced is one applied transaction of a block with what it did to each row.
type Traced struct {
	Batch   Batch
	Index   uint64
	Effects []execution.Effect
	Before  [][]byte        // the row of each effect before it; nil for none
	After   [][]byte        // and after
	Told    *execution.Told // by a call of a contract, nil for nothing
}

// Trace runs a block's transactions again, one by one in block order, and calls fn for
// each that applied. fn may keep what it is given.
func (l *Ledger) Trace(ctx context.Context, b Block, fn func(Traced) error) error {
	p, err := l.prepare(ctx, b)
	if err != nil {
		return err
	}
	if err := p.seals.wait(); err != nil {
		return err
	}
	spans, err := l.checkEntries(ctx, p)
	if err != nil {
		return err
	}
	base := state.New(l.Objects, p.next().before())
	spans, resolving, err := l.foresee(ctx, p, base, l.Objects, spans)
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	overlay := NewOverlay(ctx, l.RuntimeOf(p.edition), base).In(p.next())
	if p.merging != nil {
		overlay.Edit(p.merging.Edits)
	}
	for i := range spans {
		if spans[i].Decided {
			continue
		}
		overlay.By(spans[i].Batch.Author.Key, p.cited)
		if err := l.traceSpan(ctx, overlay, &spans[i], fn); err != nil {
			return err
		}
	}
	return nil
}

func (l *Ledger) traceSpan(ctx context.Context, overlay *Overlay, span *Span, fn func(Traced) error) error {
	return l.Transactions(ctx, span.Batch, span.First, span.Count, WithNames(overlay.runtime, func(index uint64, tx *object.Transaction, dict any) error {
		out := &execution.Outcome{}
		if err := overlay.run(tx, dict, span.merging(index, &execution.Merging{}), out); err != nil {
			return fmt.Errorf("transaction %s.%d: %w", span.Batch.ID.Short(), index, err)
		}
		if len(out.Effects)+len(out.Events)+len(out.Result) == 0 {
			return nil
		}
		t := Traced{Batch: span.Batch, Index: index, Effects: out.Effects, Told: out.Told()}
		for i := range out.Effects {
			before := overlay.rows[string(out.Effects[i].Key)]
			t.Before = append(t.Before, rowOrNil(before.Data, before.Exists))
			t.After = append(t.After, rowOrNil(overlay.after[i].Data, overlay.after[i].Exists))
		}
		overlay.take(out)
		return fn(t)
	}))
}

func rowOrNil(row []byte, exists bool) []byte {
	if !exists {
		return nil
	}
	return bytes.Clone(row)
}
