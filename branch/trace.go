package branch

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// TxTrace is an applied transaction with its effects on rows.
type TxTrace struct {
	Batch   Batch
	Index   uint64
	Effects []execution.Effect
	Before  [][]byte              // row before each effect; nil if absent
	After   [][]byte              // row after each effect; nil if absent
	Read    []string              // keys of the existing rows that it has looked up
	Output  *execution.CallOutput // result and events of a call, or nil
	Revert  *object.Revert        // set if the transaction is marked as a revert
	// IsOfContract is set for a contract call, and for a transaction that is marked as the revert of a call.
	IsOfContract bool
	IsTied       bool   // see object.ExtensionTied
	Group        string // see object.Transaction.Group
	// Statements has the transaction's object.ExtensionStatements, if any.
	Statements []object.Extension
}

// ErrErased is returned for a merge that an erasure lists, and that cannot be executed again without the
// erased values. The refusal of a new merge that would bring such a value back wraps it too.
var ErrErased = problem.New("branch.erased", "it was made with values that have been erased, so its changes cannot be followed")

// Trace executes the transactions of b again, in order, and calls fn for each transaction that changes rows,
// emits events or returns a result. fn may retain its argument.
func (l *Ledger) Trace(ctx context.Context, b Block, fn func(TxTrace) error) error {
	var ahead *Lookahead
	return l.replay(ctx, b, func(overlay *Overlay, rest []Span) error {
		if ahead == nil {
			ahead = l.NewLookahead(overlay)
		}
		return l.traceSpan(ctx, ahead, rest, fn)
	})
}

// Replay prepares an overlay on which the transactions of b run as they did in b, and calls run for each span
// that b executes. run must run the span's transactions, and keep their changes.
//
// A block of a clone is judged by that clone's Directory. Such a block can be on a branch of this repository
// if the owner made it and has changed their key since.
func (l *Ledger) Replay(ctx context.Context, b Block, run func(*Overlay, *Span) error) error {
	return l.replay(ctx, b, func(overlay *Overlay, rest []Span) error { return run(overlay, &rest[0]) })
}

// replay is like Replay, but passes each span together with all later ones.
func (l *Ledger) replay(ctx context.Context, b Block, run func(*Overlay, []Span) error) error {
	cited, err := l.DirectoryAt(ctx, b.Directory)
	if err == nil && !l.Directory.Native(cited, b.Header) {
		clone := *l
		clone.Directory = cited
		l = &clone
	}

	p, err := l.prepare(ctx, b)
	if err != nil {
		return err
	}
	if err := p.signatures.wait(); err != nil {
		return err
	}

	spans, err := l.checkEntries(ctx, p)
	if err != nil {
		return err
	}
	base := state.New(l.Objects, p.next().parentState())
	spans, resolving, err := l.prepareMerge(ctx, p, base, l.Objects, spans)
	if errors.Is(err, ErrInvalid) && l.IsVouchedFor(ctx, b) {
		return fmt.Errorf("commit %s: %w", b.ID.Short(), ErrErased)
	}
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	overlay := NewOverlay(ctx, l.RuntimeOf(p.edition), base).WithBlock(p.next())
	if p.reconciliation != nil {
		overlay.Edit(p.reconciliation.Edits)
	}
	for i := range spans {
		if spans[i].Decided {
			continue
		}
		overlay.WithAuthor(spans[i].Batch.Actor(), p.cited)
		if err := run(overlay, spans[i:]); err != nil {
			return err
		}
	}
	return nil
}

// TraceBatch is like Trace, but runs the transactions of a batch as their author saw them run: on the batch's
// mark.
func (l *Ledger) TraceBatch(ctx context.Context, batch Batch, fn func(TxTrace) error) error {
	mark, err := l.Block(ctx, batch.Mark.Block)
	if err != nil {
		return err
	}
	overlay := NewOverlay(ctx, l.Runtime, l.State(mark)).WithBlock(After(mark, batch.TimeMillis)).WithAuthor(batch.Actor(), l.Directory)
	return l.traceSpan(ctx, l.NewLookahead(overlay), []Span{{Batch: batch, Count: batch.Count}}, fn)
}

// traceSpan runs the first of spans on the overlay of ahead.
func (l *Ledger) traceSpan(ctx context.Context, ahead *Lookahead, spans []Span, fn func(TxTrace) error) error {
	overlay, span := ahead.overlay, &spans[0]
	trace := func(index uint64, tx *object.Transaction, dict any) error {
		var read []string
		overlay.read = &read
		out := &execution.Outcome{}
		if err := overlay.run(tx, dict, span.mergeContext(index, span.ruling(index), &execution.MergeContext{}), out); err != nil {
			return fmt.Errorf("transaction %s.%d: %w", span.Batch.ID.Short(), index, err)
		}
		if tx.Kind == object.TransactionCall { // the next calls should see this one's changes
			defer ahead.After(out, func(n int) []UpcomingCall { return l.callsFrom(ctx, overlay.runtime, spans, index+1, n) })
		}
		if len(out.Effects)+len(out.Events)+len(out.Result) == 0 {
			return nil
		}
		t := TxTrace{Batch: span.Batch, Index: index, Effects: out.Effects, Read: read, Output: out.Output(), IsTied: tx.IsTied()}
		if data, has := object.FindExtension(tx.Extensions, object.ExtensionStatements); has {
			t.Statements = []object.Extension{{ID: object.ExtensionStatements, Data: bytes.Clone(data)}}
		}
		t.Group = tx.Group()
		t.IsOfContract = tx.Kind == object.TransactionCall || tx.RevertsCall()
		if mark, ok := tx.Revert(); ok {
			t.Revert = &mark
		}
		for i := range out.Effects {
			before := overlay.rows[string(out.Effects[i].Key)]
			t.Before = append(t.Before, rowOrNil(before.Data, before.Exists))
			t.After = append(t.After, rowOrNil(overlay.after[i].Data, overlay.after[i].Exists))
		}
		overlay.commitEffects(out)
		return fn(t)
	}
	return l.Transactions(ctx, span.Batch, span.First, span.Count, WithNames(overlay.runtime, trace))
}

func rowOrNil(row []byte, exists bool) []byte {
	if !exists {
		return nil
	}
	return bytes.Clone(row)
}
