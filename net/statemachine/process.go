package statemachine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/branch"
	"aergo/consensus/directorytree"
	"aergo/ops/exchange"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ProcessProposal returns nil if producer may propose the change from the sandbox's Tree of Life to the tree
// next. It fetches missing blocks from an untrusted source, executes them all, and stores them if the
// proposal is valid. The sandbox stays at its current tree.
//
// An error that wraps directorytree.ErrInvalid proves that the proposal is invalid, and no other source can
// help. After any other error the proposal may still be valid. An AbsentFilesError means that the proposal
// names files whose contents this node lacks; TakeFiles fetches them. An error that wraps branch.ErrAhead
// means that the proposal is dated in the future, and must be retried later.
func (s *Sandbox) ProcessProposal(ctx context.Context, next *directorytree.Tree, producer key.Public, from exchange.Source) error {
	return s.process(ctx, next, producer, from, func(rc *remote.Receiver, heads []object.Hash) error {
		if err := rc.CheckTimes(ctx, s.home, heads...); err != nil {
			return err
		}
		return rc.CheckFiles(ctx, s.home)
	})
}

// ProcessFinal is ProcessProposal for a proposal that other nodes have made final without this one. It
// ignores the local clock, and the contents of files may be fetched later: see remote.CompleteFiles.
func (s *Sandbox) ProcessFinal(ctx context.Context, next *directorytree.Tree, producer key.Public, from exchange.Source) error {
	return s.process(ctx, next, producer, from, func(rc *remote.Receiver, _ []object.Hash) error { return rc.DeferFiles(ctx, s.home) })
}

// process checks a proposal. ready is called with the received blocks and their heads, and returns an error
// if they cannot be accepted yet.
func (s *Sandbox) process(
	ctx context.Context, next *directorytree.Tree, producer key.Public, from exchange.Source, ready func(
		*remote.Receiver, []object.Hash,
	) error,
) error {
	defer mempool.MeterOf(s.home).Begin(mempool.StageExecute)()

	change := directorytree.Diff(s.at, next)
	if change.IsEmpty() {
		return nil
	}
	if erasing, err := s.IsErasing(ctx); err != nil || erasing {
		return cmp.Or(err, ErrUnsettled)
	}
	r := s.home
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	if err := mempool.RelayedTo(r).Verify(ctx, l); err != nil {
		return err
	}
	from = mempool.RelayedTo(r).Over(from)
	if err := remote.Prefetch(ctx, r, from, headsOf(&change)...); err != nil {
		return sourceError(err)
	}
	var rc *remote.Receiver
	began := time.Now()
	err = remote.UpdateReceived(ctx, r, "examine", func(c *plumbing.Change) error {
		err := s.beginBlocks(ctx, c)
		if err == nil {
			err = putRelayed(ctx, c, from, change.Branches)
		}
		if err != nil {
			return err
		}
		if rc, err = receive(ctx, r, c, from, &change); err != nil {
			return err
		}
		if err := ready(rc, headsOf(&change)); err != nil {
			return err
		}
		t := transition{ledger: rc.Ledger, repo: r, from: s.at, to: next, producer: producer, maxBlocks: r.Opts.Limits.TurnBlocks, due: s.due}
		t.seated = s.seated
		if err := t.check(ctx, &change); err != nil {
			return err
		}
		tags, err := receiveTags(ctx, rc, &change)
		if err != nil {
			return err
		}
		if len(tags) < len(change.Tags) {
			return fmt.Errorf("%w: a tag points to a block that this node does not have", directorytree.ErrInvalid)
		}
		if err := s.checkErasures(ctx, c, rc.Ledger.Objects, &change); err != nil {
			return err
		}
		if err := t.checkSystemCalls(ctx, &change); err != nil {
			return err
		}
		walk.Retain(r, next)
		s.sizer.record(t.transactions, time.Since(began))
		return nil
	})
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	case rc != nil && rc.From.Failed.Load():
		return sourceError(err)
	case isInvalid(err):
		return fmt.Errorf("%w: %w", directorytree.ErrInvalid, err)
	}
	return err
}

// putRelayed stores the relayed batches that the new heads of branches contain. It is only an optimization:
// receive fetches every batch that putRelayed skips, and reports unreadable blocks.
func putRelayed(ctx context.Context, c *plumbing.Change, from exchange.Source, branches []ref.Branch) error {
	r := c.Repo
	if !r.Capabilities().WholeHistory {
		return nil
	}
	chain := (&walk.Walker{From: remote.CheckedSource{From: from}}).Chain()
	for _, b := range branches {
		if has, err := c.Writer.Has(ctx, b.Head); has || err != nil {
			continue
		}
		body, err := chain.BodyOf(ctx, b.Head)
		if err != nil {
			continue
		}
		if err := mempool.RelayedTo(r).Put(ctx, c.Writer, body.Entries); err != nil {
			return err
		}
	}
	return nil
}

// sourceError returns an error with the same text that wraps nothing: the answer of another node must not
// pass for proof that a proposal is invalid.
func sourceError(err error) error { return errors.New("source: " + err.Error()) }

// isInvalid reports whether err proves that an object is invalid. The object matched its hash, so every other
// source would serve the same bytes.
func isInvalid(err error) bool {
	return errors.Is(err, directorytree.ErrInvalid) || errors.Is(err, branch.ErrInvalid) ||
		branch.FaultOf(err) != "" || errors.Is(err, object.ErrMalformed) ||
		errors.Is(err, governance.ErrDenied) || errors.Is(err, governance.ErrNeedsVote) || governance.IsFeeRefusal(err)
}
