package walk

import (
	"context"
	"iter"
	"slices"
	"sync"

	"aergo/consensus/directorytree"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// retainedTrees holds the newest snapshots of the network's refs ([directorytree.Tree]) that this node has
// seen delegates propose or accept. No ref protects their objects from garbage collection: refs lead only to
// the branch heads of the newest accepted tree, not to its tags or its Directory. The delegates may also
// still agree on another tree, whose blocks might exist only on this node.
type retainedTrees struct {
	mu    sync.Mutex
	trees []*directorytree.Tree // oldest first
	limit int
}

func retainedBy(r *plumbing.Repository) *retainedTrees {
	return plumbing.Shared(r, func(opener *plumbing.Repository) *retainedTrees {
		return &retainedTrees{limit: opener.Opts.Limits.HeldTrees}
	})
}

// Retain protects the objects that are reachable from t, a snapshot of a network's branches and tags, from
// garbage collection. The protection lasts until the repository is closed, or Limits.HeldTrees newer
// snapshots have been retained.
func Retain(r *plumbing.Repository, t *directorytree.Tree) {
	h := retainedBy(r)
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := len(h.trees); n > 0 && h.trees[n-1] == t {
		return
	}
	h.trees = append(h.trees, t)
	if len(h.trees) > h.limit {
		h.trees = append([]*directorytree.Tree(nil), h.trees[h.limit/2:]...)
	}
}

// retainedRefs returns the refs of the [retainedTrees] and of the overlays (see
// [plumbing.Repository.Overlay]) as tags, oldest first. The entry for a branch has no Object, and the entry
// for a Directory block has no Name either.
func retainedRefs(r *plumbing.Repository) iter.Seq[ref.Tag] {
	unagreed := r.OverlayRefs() // read these first: they are removed only after their tree is retained
	h := retainedBy(r)
	h.mu.Lock()
	trees := h.trees
	h.mu.Unlock()

	return func(yield func(ref.Tag) bool) {
		for _, t := range trees {
			refs := append(slices.Collect(t.Tags()), ref.Tag{Block: t.Service})
			for b := range t.Branches() {
				refs = append(refs, ref.Tag{Name: b.Name, Block: b.Head})
			}
			for _, each := range refs {
				if !yield(each) {
					return
				}
			}
		}
		slices.Values(unagreed)(yield)
	}
}

// NewestRetained returns, for each branch or tag name, the newest block that a network node keeps because the
// delegates may yet agree on it. It omits blocks that are not stored, and branches that were deleted.
func NewestRetained(ctx context.Context, r *plumbing.Repository) (map[ref.Name]object.Hash, error) {
	byName := map[ref.Name]object.Hash{}
	for t := range retainedRefs(r) {
		byName[t.Name] = t.Block
	}
	for _, name := range retainedBy(r).deletedBranches() {
		delete(byName, name)
	}
	for name, id := range byName {
		has, err := r.Store.Has(ctx, id)
		if err != nil {
			return nil, err
		}
		if !has || name == "" {
			delete(byName, name)
		}
	}
	return byName, nil
}

// deletedBranches returns the branches that some tree has, and the newest lacks.
func (h *retainedTrees) deletedBranches() (names []ref.Name) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.trees {
		for b := range t.Branches() {
			if _, exists := h.trees[len(h.trees)-1].Branch(b.Name); !exists {
				names = append(names, b.Name)
			}
		}
	}
	return names
}

// walkRetained visits the objects of the recent snapshots of the network's refs that [Retain] protects, and
// skips objects that are not stored, since other nodes have them. w must already have visited all objects
// that are reachable from the repository's own refs.
func walkRetained(ctx context.Context, r *plumbing.Repository, w *Walker) error {
	done := map[object.Hash]bool{{}: true}
	for t := range retainedRefs(r) {
		if !done[t.Block] {
			if err := IgnoreAbsent(w.visitUnknownBlocks(ctx, t.Block)); err != nil {
				return err
			}
		}
		if !done[t.Object] {
			if err := IgnoreAbsent(w.Leaf(ctx, object.KindTag, t.Object)); err != nil {
				return err
			}
		}
		done[t.Block], done[t.Object] = true, true
	}
	return ctx.Err()
}

// visitUnknownBlocks is like Blocks, but stops at known headers even in a shallow clone, because an old
// [directorytree.Tree] may name a block that has since been pruned.
func (w *Walker) visitUnknownBlocks(ctx context.Context, head object.Hash) error {
	if w.Boundary == nil {
		return w.Blocks(ctx, head)
	}
	s, err := w.Survey(ctx, []object.Hash{head}, func(id object.Hash, _ uint64) (Extent, error) {
		if known, err := w.Known(ctx, id); err != nil || known && !w.Boundary[id] {
			return ExtentStop, err
		}
		return w.extentOf(id), nil
	})
	if err == nil {
		err = w.Headers(ctx, head)
	}
	if err != nil {
		return err
	}
	return w.Range(ctx, s)
}
