package remote

import (
	"bytes"
	"context"
	"errors"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"aergo/branch"
	"aergo/internal/parallel"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

var errUnpublished = errors.New("an object has unpublished values")

// publishedCacheBytes is enough for the upper levels of a state.
const publishedCacheBytes = 4 << 20

// checkPublished fails unless the clone's history has every value in the packs of its source. Uncommitted,
// stashed and amended changes leave others.
func (cl *cloneJob) checkPublished(ctx context.Context, objects store.Reader, packs *store.SharedPacks) error {
	marks := packs.NewMarks()
	heads := slices.Concat(headsOf(cl.refs.Branches), blocksOf(cl.refs.Tags), []object.Hash{cl.refs.Directory})
	if err := markHistory(ctx, objects, marks, heads); err != nil {
		return err
	}

	var nodes []object.Hash
	err := marks.EachUnmarked(func(o store.Info) error {
		if o.Kind == object.KindChunk || o.Kind == object.KindBlob {
			return errUnpublished
		}
		if o.Kind == object.KindStateNode {
			nodes = append(nodes, o.Hash)
		}
		return nil
	})
	if err != nil {
		return err
	}

	start, err := cl.chooseBranch()
	if err != nil {
		return err
	}
	head, err := branch.Chain{Objects: objects}.Block(ctx, start.Head)
	if err != nil {
		return err
	}
	published := state.New(state.NewBriefCache(objects, publishedCacheBytes), head.Header.State)
	return parallel.For(ctx, runtime.GOMAXPROCS(0), len(nodes), func(_, i int) error {
		return checkRowsIn(ctx, objects, nodes[i], published)
	})
}

// markHistory marks the objects that are reachable from heads.
func markHistory(ctx context.Context, objects store.Reader, marks *store.Marks, heads []object.Hash) error {
	helpers, helpCtx := errgroup.WithContext(ctx)
	helpers.SetLimit(runtime.GOMAXPROCS(0))
	trees := treeMarker{objects: objects, marks: marks, helpers: helpers}

	seen := walk.HashSet{}
	w := walk.Walker{From: objects, Known: seen.Has, Rebuilt: true} // trees visits the states
	w.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		seen[h] = struct{}{}
		if kind == object.KindStateNode { // of the Directory; trees takes a marked node for one that it has visited
			return nil
		}
		marks.Mark(h)
		if kind != object.KindHeader {
			return nil
		}
		b, err := w.Chain().Block(ctx, h)
		if err != nil {
			return err
		}
		return errors.Join(trees.mark(ctx, b.Header.State), trees.mark(ctx, b.Header.Account))
	}
	err := w.BlocksNewestFirst(helpCtx, heads...)
	return errors.Join(helpers.Wait(), err)
}

// treeMarker marks the nodes of states and verdict trees, which are nearly all objects of a large table. The
// goroutine that marks an inner node sees to the nodes below it. Leaves are not read.
type treeMarker struct {
	objects store.Reader
	marks   *store.Marks
	helpers *errgroup.Group
}

// sharedLevel is the lowest level of a node whose children are worth a goroutine each.
const sharedLevel = 3

// mark marks a subtree, or leaves parts of it to t.helpers.
func (t treeMarker) mark(ctx context.Context, node object.Hash) error {
	if !t.marks.Mark(node) {
		return nil
	}
	data, err := t.objects.Get(ctx, node)
	if err != nil {
		return err
	}
	level, children, err := state.ChildrenWithin(data, []state.Span{{}})
	if err != nil {
		return err
	}

	for _, child := range children {
		if level == 1 {
			t.marks.Mark(child)
			continue
		}
		if level >= sharedLevel && t.helpers.TryGo(func() error { return t.mark(ctx, child) }) {
			continue
		}
		if err := t.mark(ctx, child); err != nil {
			return err
		}
	}
	return nil
}

// checkRowsIn fails if node is a leaf with a row that the published state lacks. A large import leaves
// nodes of its intermediate states behind, which hold nothing else.
func checkRowsIn(ctx context.Context, objects store.Reader, node object.Hash, published state.Tree) error {
	data, err := objects.Get(ctx, node)
	if err != nil {
		return err
	}
	if level, _, err := state.ChildrenWithin(data, nil); err != nil || level > 0 {
		return err
	}
	var keys, rows [][]byte
	err = state.New(objects, node).Range(ctx, nil, nil, func(key, row []byte) error {
		keys, rows = append(keys, bytes.Clone(key)), append(rows, bytes.Clone(row))
		return nil
	})
	if err != nil {
		return err
	}
	found, err := published.GetAll(ctx, keys, 1)
	if err == nil && !slices.EqualFunc(rows, found, bytes.Equal) {
		return errUnpublished
	}
	return err
}
