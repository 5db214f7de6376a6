package contracts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/execution"
)

// EventsRequest asks for the events that calls have emitted on a branch, the earliest first.
type EventsRequest struct {
	At       string // last revision to include; empty for HEAD
	After    string // Place of the last known event, or a block ID; empty for none
	Contract string // empty for all
	Event    string // empty for all
	// Partly allows a shallow clone to start at its boundary, omitting earlier events.
	Partly bool `json:",omitempty"`
}

// TracedEvent is an event with the call that emitted it.
type TracedEvent struct {
	execution.Event
	Block       object.Hash
	Height      uint64
	Time        time.Time // time of the block
	Transaction exchange.TxID
	Author      object.Identity
	// Place is the event's position. A request with After set to it resumes without missing or repeating an
	// event.
	Place string
}

// Events calls fn for each matching event, in the order in which they were emitted. It executes the blocks
// that contain calls again. Unless req.Partly is set, it fails with plumbing.ErrBeyond, before the first
// event, if a shallow clone lacks blocks that may have events.
func (v Service) Events(ctx context.Context, req EventsRequest, fn func(TracedEvent) error) error {
	head, err := v.repo.Resolve(ctx, plumbing.RevisionOrHead(req.At))
	if err != nil {
		return err
	}
	positions, err := parsePositions(req.After)
	if err != nil {
		return err
	}

	t := &eventStream{EventsRequest: req, repo: v.repo, ledger: v.repo.Loaded(), fn: fn}
	from, err := t.resumePosition(ctx, head, positions)
	if err != nil {
		return err
	}
	blocks, err := t.blocksSince(ctx, head, from)
	if err != nil {
		return err
	}

	for _, b := range slices.Backward(blocks) {
		emitted := 0
		if b.ID == from.block {
			emitted = from.emitted
		}
		if err := t.emitBlock(ctx, b, emitted); err != nil {
			return err
		}
	}
	return nil
}

// eventStream holds the state of one Events request.
type eventStream struct {
	EventsRequest
	repo   *plumbing.Repository
	ledger *branch.Ledger
	fn     func(TracedEvent) error
	merged []mergedChain
}

// mergedChain is a chain of blocks that the branch used to follow and has since merged. Its events up to a
// position have already been delivered to the caller.
type mergedChain struct {
	eventPosition
	before branch.Block          // the last block whose events were all emitted
	inPart map[exchange.TxID]int // events already emitted, per call in the following block
}

// resumePosition returns the position, on the chain that ends at head, after which the caller has not yet
// received the events. The zero position is the start of the chain.
func (s *eventStream) resumePosition(ctx context.Context, head branch.Block, positions []eventPosition) (from eventPosition, err error) {
	for i, at := range positions {
		isKnown, err := s.repo.IsAncestor(ctx, at.block, head.ID)
		if err != nil {
			return from, err
		}
		if !isKnown {
			return from, fmt.Errorf("block %s: %w", at.block.Short(), ErrPosition)
		}
		b, err := s.ledger.Block(ctx, at.block)
		if err != nil {
			return from, err
		}

		if i == 0 {
			_, shared, err := s.ledger.Fork(ctx, head, b)
			if err != nil {
				return from, err
			}
			from = at
			if shared == at.block {
				continue
			}
			from = eventPosition{shared, allEmitted}
		}
		if err := s.recordMergedChain(ctx, b, at); err != nil {
			return from, err
		}
	}
	return from, nil
}

// recordMergedChain records that the caller has already received the events of the chain that ends at b, up
// to the given position.
func (s *eventStream) recordMergedChain(ctx context.Context, b branch.Block, at eventPosition) (err error) {
	chain := mergedChain{eventPosition: at, before: b, inPart: map[exchange.TxID]int{}}
	if at.emitted != allEmitted && !b.Parent.IsZero() {
		if chain.before, err = s.ledger.Block(ctx, b.Parent); err != nil {
			return err
		}
		err = eachEvent(ctx, s.ledger, b, func(n, _ int, e TracedEvent) error {
			if n <= at.emitted {
				chain.inPart[e.Transaction]++
			}
			return nil
		})
	}
	s.merged = append(s.merged, chain)
	return err
}

// blocksSince returns the blocks on the chain of b that may have events after the position from, newest
// first.
func (s *eventStream) blocksSince(ctx context.Context, b branch.Block, from eventPosition) (blocks []branch.Block, err error) {
	boundary := s.repo.Boundary()
	for !b.Parent.IsZero() && (b.ID != from.block || from.emitted != allEmitted) {
		if boundary[b.ID] && s.Partly {
			break
		}
		if boundary[b.ID] {
			err := fmt.Errorf("cannot read the events up to commit %s at height %d: %w", b.ID.Short(), b.Height, plumbing.ErrBeyond)
			return nil, hint.With(err, "run aergo fetch --unshallow to get them, or list only later events with aergo events --after "+b.ID.String())
		}
		receipts, err := s.ledger.Receipts(ctx, b)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(receipts.Runs, func(r object.ReceiptRun) bool { return !r.Receipt.Result.IsZero() }) {
			blocks = append(blocks, b)
		}

		if b.ID == from.block {
			break
		}
		if b, err = s.ledger.Block(ctx, b.Parent); err != nil {
			return nil, err
		}
	}
	return blocks, nil
}

// emitBlock calls s.fn for the events of a block that match the stream's filter. emitted is the number of
// events to skip at the start of the block. It also skips events that the stream has already delivered from
// another chain of blocks (see [mergedChain]).
func (s *eventStream) emitBlock(ctx context.Context, b branch.Block, emitted int) error {
	var merged []mergedChain
	for _, chain := range s.merged {
		isPassed, err := s.repo.IsAncestor(ctx, chain.block, b.Parent)
		if err != nil {
			return err
		}
		if !isPassed {
			merged = append(merged, chain)
		}
	}
	s.merged = merged

	return eachEvent(ctx, s.ledger, b, func(n, ofCall int, e TracedEvent) error {
		if n <= emitted || s.Contract != "" && e.Contract != s.Contract || s.Event != "" && e.Name != s.Event {
			return nil
		}
		if was, err := s.wasEmitted(ctx, e.Transaction, ofCall); was || err != nil {
			return err
		}
		e.Place = formatPositions(eventPosition{b.ID, n}, s.merged)
		return s.fn(e)
	})
}

// wasEmitted reports whether the n-th event of the call tx was already delivered to the caller, from a chain
// of blocks that the branch used to follow and has since merged ([mergedChain]).
func (s *eventStream) wasEmitted(ctx context.Context, tx exchange.TxID, n int) (bool, error) {
	for _, chain := range s.merged {
		runs, err := s.ledger.RunsAt(ctx, chain.before, tx.Batch)
		if err != nil {
			return false, err
		}
		if verdict, has := runset.VerdictOf(runs, tx.Index); has && verdict == object.VerdictApplied || n <= chain.inPart[tx] {
			return true, nil
		}
	}
	return false, nil
}

// eachEvent executes a block again and calls fn for its events, without setting their Place. n is the event's
// number within the block and ofCall its number within the call, both counted from 1.
func eachEvent(ctx context.Context, l *branch.Ledger, b branch.Block, fn func(n, ofCall int, e TracedEvent) error) error {
	n := 0
	return l.Trace(ctx, b, func(t branch.TxTrace) error {
		if t.Output == nil {
			return nil
		}
		for i, e := range t.Output.Events {
			n++
			err := fn(n, i+1, TracedEvent{
				Event: e, Block: b.ID, Height: b.Height, Time: exchange.TimeOf(b.TimeMillis), Author: t.Batch.Author,
				Transaction: exchange.TxID{Batch: t.Batch.ID, Index: t.Index},
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}
