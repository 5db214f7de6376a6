package rewrite

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/table"
)

// ApplyStash is like PopStash, but keeps the stash. It applies all transactions or none, because nothing
// would record which of them a later attempt must skip.
func (v Service) ApplyStash(ctx context.Context, n uint64) (Stash, error) {
	var out Stash
	err := v.repo.Update(ctx, "stash", func(c *plumbing.Change) error {
		c.Repeatable = true
		s, contents, err := v.loadStash(ctx, n)
		if err != nil {
			return err
		}
		on, err := edit.ReadCurrent(ctx, c)
		if err != nil {
			return err
		}
		if err := checkNotApplied(ctx, c, on, s, contents.Pending); err != nil {
			return err
		}
		events, err := listEvents(ctx, c, contents.Pending)
		if err != nil {
			return err
		}
		out, out.HasEvents = s, len(events) > 0
		return appendWhole(ctx, c, on, contents.Pending)
	})
	return out, err
}

// checkNotApplied fails if the additions and calls of a stash are pending because it was applied before.
// Writing a value again does no harm, but these would count twice.
func checkNotApplied(ctx context.Context, c *plumbing.Change, on edit.Current, s Stash, stashed *branch.PendingBatch) error {
	if on.Pending == nil {
		return nil
	}
	if was, err := mayHaveApplied(ctx, c.Repo, s); err != nil || !was {
		return err
	}
	events, err := listEvents(ctx, c, stashed)
	if err != nil || len(events) == 0 {
		return err
	}
	pending, err := listEvents(ctx, c, on.Pending)
	if err != nil {
		return err
	}
	for e := range events {
		if !pending[e] {
			return nil
		}
	}
	return hint.With(
		fmt.Errorf("stash %d: %w: it is applied already, and its additions or calls would count twice", s.N, plumbing.ErrNothing),
		fmt.Sprintf("run aergo stash drop %d if you no longer need it; to repeat them, run aergo commit first", s.N))
}

// mayHaveApplied reports whether ApplyStash has run since s was made. Of the operations on stashes, it alone
// changes no stash.
func mayHaveApplied(ctx context.Context, r *plumbing.Repository, s Stash) (bool, error) {
	isOwn := func(pool oplog.Change) bool { return pool.Name == string(stashName(s.N)) }
	isStash := func(pool oplog.Change) bool { return strings.HasPrefix(pool.Name, stashPrefix) }
	for entry, err := range r.Log.List(ctx) {
		switch {
		case err != nil:
			return false, err
		case entry.Verb != "stash":
		case len(entry.Pools) > 1 && slices.ContainsFunc(entry.Pools, isOwn):
			return false, nil
		case !slices.ContainsFunc(entry.Pools, isStash):
			return true, nil
		}
	}
	return false, nil
}

// listEvents returns the hashes of the payloads of the pending calls, and of the transactions that add to a
// number.
func listEvents(ctx context.Context, c *plumbing.Change, p *branch.PendingBatch) (map[object.Hash]bool, error) {
	events := map[object.Hash]bool{}
	var decoder table.ChunkDecoder
	return events, edit.EachPending(ctx, c.Ledger, p, func(_ uint64, tx *object.Transaction, in *object.Chunk) error {
		ops, err := decoder.Decode(tx, in)
		if edit.IsEvent(tx, ops) {
			events[object.Sum(tx.Payload)] = true
		}
		return err
	})
}
