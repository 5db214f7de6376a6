package erase

import (
	"context"
	"errors"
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

// errNoGain means that postponing a commit would not let more of it apply.
var errNoGain = errors.New("the commit applies no better after the merge")

// postpone postpones p, a commit of the stale block id. It fails, and changes nothing, unless fewer than the
// given number of its transactions then wait.
func (x *recommit) postpone(ctx context.Context, id object.Hash, head branch.Block, p postponed, waiting int) error {
	newer, err := x.mergeOrigin(ctx, head)
	if err != nil {
		return err
	}
	for _, earlier := range x.postponed[id] {
		if newer, _, err = x.commit(ctx, newer, earlier.batch, earlier.entry.Runs); err != nil {
			return err
		}
	}
	_, left, err := x.commit(ctx, newer, p.batch, p.entry.Runs)
	if err != nil {
		return err
	}
	if left >= waiting {
		return errNoGain
	}

	if len(x.postponed[id]) > 0 && p.batch.ID != p.old.ID && !x.isUsed[p.batch.ID] { // its author had seen the earlier ones
		if p.batch, err = x.signAgain(ctx, p.old, newer); err != nil {
			return err
		}
		x.batches[p.old.ID], x.authors[p.batch.ID] = p.batch, x.authors[p.old.ID]
	}
	x.postponed[id], x.isUsed[p.batch.ID] = append(slices.Clone(x.postponed[id]), p), true
	return nil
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
	newer, err := x.mergeOrigin(ctx, head)
	if isDiskFailure(err) {
		return head, err
	}
	if err == nil {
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

// mergeOrigin merges the origin's head of the branch into head.
func (x *recommit) mergeOrigin(ctx context.Context, head branch.Block) (branch.Block, error) {
	at := slices.IndexFunc(x.heads, func(b branch.Block) bool { return b.ID == x.from.Branches[x.on.Name] })
	if at < 0 {
		return head, errors.New("the origin has no such branch")
	}
	return x.merge(ctx, head, x.heads[at], merging.FromOrigin, merging.Request{Message: "Merge the origin's " + string(x.on.Name)})
}
