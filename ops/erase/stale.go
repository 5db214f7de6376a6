package erase

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// findStale fills in x.stale for the history of all refs.
func (x *recommit) findStale(ctx context.Context) error {
	heads, err := walk.Heads(ctx, x.change.Repo)
	if err != nil {
		return err
	}
	for _, id := range heads {
		if _, err := x.isStale(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// isStale reports whether a repository with the erasures would refuse a block, or one that is sent with it.
func (x *recommit) isStale(ctx context.Context, id object.Hash) (bool, error) {
	if is, known := x.stale[id]; known || id.IsZero() || x.shared[id] {
		return is, nil
	}
	x.stale[id] = false
	b, err := x.ledger.Block(ctx, id)
	if err != nil || b.Branch.IsZero() {
		return false, err
	}
	batches, body, err := x.ledger.Batches(ctx, b)
	if err != nil {
		return false, plumbing.IgnoreLacking(err)
	}
	cited, err := x.ledger.DirectoryAt(ctx, b.Directory)
	if err != nil {
		return false, err
	}

	is := false
	for _, before := range [...]object.Hash{b.Parent, b.Absorbed} {
		stale, err := x.isStale(ctx, before)
		if err != nil {
			return false, err
		}
		is = is || stale
	}
	for i, batch := range batches {
		stale, err := x.isBatchStale(ctx, batch)
		if err != nil {
			return false, err
		}
		is = is || stale
		if cited.Genesis == x.ledger.Directory.Genesis && b.Absorbed.IsZero() && x.isFirstCommit(ctx, body, body.Entries[i], batch) {
			x.noteAuthor(ctx, b, batch)
		}
	}
	holds, err := x.holdsValue(ctx, b.Header.State)
	if err != nil {
		return false, err
	}
	is = is || holds
	if !is {
		is, err = x.isInvalid(ctx, b, cited)
	}

	x.stale[id] = is
	x.hasStale = x.hasStale || is
	x.hasClones = x.hasClones || is && isCloneOf(cited, x.ledger.Directory)
	return is, err
}

func isCloneOf(d, origin *directory.Directory) bool { return d.Upstream.Answers(origin.Genesis) != nil }

// holdsValue reports whether a state has an erased value that no accepted tag removes.
func (x *recommit) holdsValue(ctx context.Context, root object.Hash) (bool, error) {
	holds := x.abandoned.Resolve(root) != root
	for _, d := range x.redactions {
		edits, err := d.stateEdits(ctx, x.ledger.Objects, root)
		if plumbing.IgnoreLacking(err) != nil {
			return false, err
		}
		holds = holds || len(edits) > 0
	}
	return holds, nil
}

// isInvalid reports whether a block no longer executes as it was signed, and no accepted tag excuses that.
func (x *recommit) isInvalid(ctx context.Context, b branch.Block, cited *directory.Directory) (bool, error) {
	if x.ledger.Erased.Now().Of(b.ID) != nil && x.abandoned.Of(b.ID) == nil {
		return false, nil
	}
	l := *x.ledger
	if !l.Directory.Native(cited, b.Header) {
		l.Directory = cited
	}
	err := plumbing.IgnoreLacking(l.Validate(ctx, b))
	if errors.Is(err, branch.ErrInvalid) {
		return true, nil
	}
	return false, err
}

// isBatchStale reports whether a batch can never reach the origin, because it holds an erased value or names
// a stale block as the one that its author saw.
func (x *recommit) isBatchStale(ctx context.Context, batch branch.Batch) (bool, error) {
	for _, head := range x.heads {
		runs, err := x.ledger.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
		if plumbing.IgnoreLacking(err) != nil || len(runs) > 0 {
			return false, err
		}
	}
	if is, err := x.isStale(ctx, batch.Mark.Block); err != nil || is {
		return is, err
	}
	for _, chunk := range batch.Chunks {
		if x.abandoned.Resolve(chunk.Hash) != chunk.Hash {
			return true, nil
		}
		for _, d := range x.redactions {
			if data, err := d.loadRedactedChunk(ctx, x.ledger.Objects, chunk.Hash); err != nil || data != nil {
				return true, err
			}
		}
	}
	return false, nil
}
