package walk

import (
	"context"
	"sync"

	"aergo/consensus/directorytree"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// retainedTrees are the newest trees that delegates have proposed or accepted here. No ref keeps their
// objects: refs lead to the blocks of the newest accepted tree only, and not to its tags or its Directory,
// and the delegates may still agree on another tree, whose blocks no other node may have.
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

// Retain protects the objects of a tree from garbage collection, until the repository is closed or
// Limits.HeldTrees newer trees have been retained.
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

// walkRetained finds the objects of the retained trees, as far as they are here.
func walkRetained(ctx context.Context, r *plumbing.Repository, w *Walker) error {
	h := retainedBy(r)
	h.mu.Lock()
	trees := h.trees
	h.mu.Unlock()
	done := map[object.Hash]bool{}
	for _, t := range trees {
		roots := &Roots{}
		for b := range t.Branches() {
			roots.Blocks = append(roots.Blocks, b.Head)
		}
		for g := range t.Tags() {
			roots.Blocks, roots.tags = append(roots.Blocks, g.Block), append(roots.tags, g.Object)
		}
		for _, id := range append(roots.Blocks, t.Service) {
			if !done[id] {
				done[id] = true
				_ = w.Blocks(ctx, id) // an error means that an object is not here: then other nodes have it
			}
		}
		for _, id := range roots.tags {
			if !done[id] {
				done[id] = true
				_ = w.Leaf(ctx, object.KindTag, id)
			}
		}
	}
	return ctx.Err()
}
