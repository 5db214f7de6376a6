package links

import (
	"context"
	"errors"
	"fmt"

	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

// ErrPruned is returned when the other ledger has pruned the block to which a link would advance: it has the
// block's header, but not its rows.
var ErrPruned = problem.New("links.pruned", "the other ledger has pruned the rows of that block")

// prunableSource wraps the objects of a linked ledger, for reading the state of the block that the link would
// accept next. It turns a missing object into ErrPruned if that state was pruned, so that every reader of the
// state reports the same cause and fix.
type prunableSource struct {
	repo.Source
	ledger *Ledger
	link   *link.Link
}

// Get implements repo.Source.
func (p prunableSource) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	data, err := p.Source.Get(ctx, id)
	if !errors.Is(err, store.ErrNotFound) {
		return data, err
	}
	if _, rootErr := p.Source.Get(ctx, p.ledger.block.State); !errors.Is(rootErr, store.ErrNotFound) {
		return nil, err // the state is damaged or withheld
	}
	err = fmt.Errorf("%s at height %d: %w", p.link.Name, p.ledger.block.Height, ErrPruned)
	return nil, hint.With(err, p.advise(ctx))
}

// advise returns a hint on how to move the link to a block whose rows are not pruned.
func (p prunableSource) advise(ctx context.Context) string {
	kept := 0 // blocks that still have their state, from the head down
	for _, raw := range p.ledger.proof.Headers {
		h, err := object.DecodeHeader(raw)
		if err == nil {
			_, err = p.Source.Get(ctx, h.State)
		}
		if err != nil {
			break
		}
		kept++
	}
	if kept == 0 {
		return "the ledgers on the route are behind; run aergo link follow in each of them"
	}

	command := fmt.Sprintf("aergo link set %s --depth %d", p.link.Name, min(uint64(kept-1), p.link.Depth))
	if p.link.DelayMillis > 0 {
		command += " --delay 0s"
	}
	return "run " + command + "; or wait for more commits, and ask its owner to keep more of them with aergo gc --keep"
}
