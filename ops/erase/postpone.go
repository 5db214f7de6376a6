package erase

import (
	"context"
	"reflect"
	"slices"

	"aergo/branch"
	"aergo/ops/merging"
	"aergo/repo/object"
)

// A rule may refuse any edit of a row that has the erasure's text, until the origin's correction is merged.
// Such a commit is postponed to the end of its branch, behind that merge. The other commits stay before the
// merge, so that it finds their conflicts: behind it, they would overwrite values that their author never
// saw.
type postponed struct {
	old, batch branch.Batch
	entry      object.Entry
}

// postpone postpones p, a commit of the stale block id, if fewer than the given number of its transactions
// then wait. It reports whether it has.
func (x *recommit) postpone(ctx context.Context, id object.Hash, head branch.Block, p postponed, waiting int) bool {
	newer, ok := x.mergeOrigin(ctx, head)
	if !ok {
		return false
	}
	var err error
	for _, earlier := range x.postponed[id] {
		if newer, _, err = x.commit(ctx, newer, earlier.batch, earlier.entry.Runs); err != nil {
			return false
		}
	}
	if _, left, err := x.commit(ctx, newer, p.batch, p.entry.Runs); err != nil || left >= waiting {
		return false
	}

	if len(x.postponed[id]) > 0 && p.batch.ID != p.old.ID && !x.isUsed[p.batch.ID] { // its author had seen the earlier ones
		if p.batch, err = x.signAgain(ctx, p.old, newer); err != nil {
			return false
		}
		x.batches[p.old.ID], x.authors[p.batch.ID] = p.batch, x.authors[p.old.ID]
	}
	x.postponed[id], x.isUsed[p.batch.ID] = append(slices.Clone(x.postponed[id]), p), true
	return true
}

// inheritPostponed gives the stale block id the postponed commits of its parent or source.
func (x *recommit) inheritPostponed(id, from object.Hash) {
	for _, p := range x.postponed[from] {
		if !slices.ContainsFunc(x.postponed[id], func(q postponed) bool { return reflect.DeepEqual(p.entry, q.entry) }) {
			x.postponed[id] = append(x.postponed[id], p)
		}
	}
}

// remakeHead is like remake for a block that a ref names, and also makes its postponed commits.
func (x *recommit) remakeHead(ctx context.Context, id object.Hash) (branch.Block, error) {
	head, err := x.remake(ctx, id)
	if err != nil || len(x.postponed[id]) == 0 {
		return head, err
	}
	if made, ok := x.finished[id]; ok {
		return made, nil
	}
	if newer, ok := x.mergeOrigin(ctx, head); ok {
		head, x.isOnOrigin = newer, true
		x.notef("merged the origin's %s before the commit %q, which does not apply to the erased row", x.on.Name, x.postponed[id][0].old.Message)
	}
	for _, p := range x.postponed[id] {
		made, waiting, err := x.commit(ctx, head, p.batch, p.entry.Runs)
		if err != nil {
			return head, err
		}
		if err := x.accept(ctx, p, head, made, waiting); err != nil {
			return head, err
		}
		head = made
	}
	x.finished[id] = head
	return head, nil
}

// mergeOrigin merges the origin's head of the branch into head, and reports whether that was possible.
func (x *recommit) mergeOrigin(ctx context.Context, head branch.Block) (branch.Block, bool) {
	at := slices.IndexFunc(x.heads, func(b branch.Block) bool { return b.ID == x.from.Branches[x.on.Name] })
	if at < 0 {
		return head, false
	}
	merged, err := x.merge(ctx, head, x.heads[at], merging.FromOrigin, merging.Request{Message: "Merge the origin's " + string(x.on.Name)})
	return merged, err == nil
}
