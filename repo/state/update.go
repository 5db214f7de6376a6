package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"aergo/internal/hint"
	"aergo/internal/parallel"
	"aergo/internal/problem"
	"aergo/repo/object"
)

var (
	// ErrUnsorted is wrapped when keys are not strictly ascending.
	ErrUnsorted = errors.New("keys do not ascend")
	// ErrTooLarge is wrapped when a key or a value is above its limit, or a key is empty.
	ErrTooLarge = problem.New("state.too-large", "above the limit")
)

// Edit sets the value of a key, or deletes the key.
type Edit struct {
	Key, Value []byte
	Delete     bool

	rows uint64 // number of rows below the item; only in inner nodes
}

// CheckRow returns an error unless the key has 1 to MaxKeyBytes bytes and the value at most MaxValueBytes.
func CheckRow(key, value []byte) error {
	switch {
	case len(key) == 0 || len(key) > MaxKeyBytes:
		return hint.With(fmt.Errorf("key of %d bytes: %w: 1 to %d", len(key), ErrTooLarge, MaxKeyBytes),
			fmt.Sprintf("a row's key and its table's name can have at most %d bytes together; use a shorter key", MaxKeyBytes))
	case len(value) > MaxValueBytes:
		return hint.With(fmt.Errorf("value of %d bytes: %w of %d", len(value), ErrTooLarge, MaxValueBytes),
			"the row is too large to store; shorten its values, or store large contents with aergo file put")
	}
	return nil
}

func checkEdits(edits []Edit) error {
	for i := range edits {
		if err := CheckRow(edits[i].Key, edits[i].Value); err != nil {
			return fmt.Errorf("edit %d: %w", i, err)
		}
		if i > 0 && bytes.Compare(edits[i-1].Key, edits[i].Key) >= 0 {
			return fmt.Errorf("edit %d: %w", i, ErrUnsorted)
		}
	}
	return nil
}

// Update applies the edits, whose keys must be strictly ascending, and returns the new tree. The tree's root
// depends only on its content. New nodes go to w, concurrently if there is more than one worker. They need
// not be readable during Update, but the reader of t must find them once the new tree is used.
//
// Each edited leaf is read once, and its neighbours only if the boundary between two leaves may move. Inner
// nodes are read again for each level, unless the reader is a Cache. If the edits change nothing, Update
// writes nothing and returns t. After a failure t is still valid, and the nodes written so far are garbage.
func (t Tree) Update(ctx context.Context, w NodeWriter, edits []Edit, workers int) (Tree, error) {
	if err := checkEdits(edits); err != nil {
		return Tree{}, err
	}
	return newUpdater(t, w, workers).update(ctx, 0, edits)
}

func newUpdater(t Tree, w NodeWriter, workers int) *updater {
	u := &updater{tree: t, w: w, workers: max(1, workers), windowEdits: windowEdits, chunkEdits: chunkEdits}
	if through, ok := w.(throughWriter); ok {
		u.w, u.cache = through.next, through.cache
	}
	return u
}

// update applies validated edits to the given level, and continues upwards, one level per pass.
//
// A pass groups its edits into regions, rechunks each region and writes the new nodes. An inner item maps the
// last key of a child to the child's hash, so replacing nodes is again a sorted list of edits, which is the
// input of the next pass. Every pass leaves its level exactly as a build from scratch would, because no
// boundary outside a region can move. The loop ends when a level needs no edits, or is reduced to one item,
// which names the new root.
//
// In the example of boundary.go, inserting h turns the leaf [e f g] into [e f] and [g h]. The edits for level
// 1 are then: set f, delete g, set h. The leaf [a b c d] is not rewritten.
func (u *updater) update(ctx context.Context, level int, edits []Edit) (Tree, error) {
	t := u.tree
	root, err := t.rootNode(ctx)
	if err != nil {
		return Tree{}, err
	}
	top := &nodePath{n: root}
	child := item{key: root.lastKey(), val: t.root[:], rows: root.rows}
	for ; len(edits) > 0; level++ {
		if level > maxLevel {
			return Tree{}, fmt.Errorf("%w: more than %d levels", ErrCorrupt, maxLevel)
		}
		if level > root.level {
			// The tree grows taller. Pretend that the old tree continues upwards with single-item nodes.
			if top, err = virtualNode(level, child); err != nil {
				return Tree{}, err
			}
			child.val = make([]byte, object.HashSize)
		}
		p := planner{tree: t, level: level, root: top, edits: edits}
		var done bool
		if edits, done, err = u.updateLevel(ctx, &p); err != nil {
			return Tree{}, err
		}
		if done {
			return u.finish(edits)
		}
	}
	return t, nil
}

// virtualNode returns an unstored tree node whose only entry is the given [item], or an empty node if that
// entry has no key.
func virtualNode(level int, it item) (*nodePath, error) {
	if len(it.key) == 0 {
		return &nodePath{n: &node{level: level}}, nil
	}
	data, _ := appendNode(nil, level, []item{it})
	n, err := decode(data)
	if err != nil {
		return nil, err
	}
	return &nodePath{n: n}, nil
}

// finish returns the updated tree, given the edits that rewriting the tree's top level has produced. At most
// one of these edits is not a deletion, and its value is the hash of the new root. If all are deletions, the
// tree is empty.
func (u *updater) finish(last []Edit) (Tree, error) {
	for _, e := range last {
		if !e.Delete {
			return New(u.tree.reader, object.Hash(e.Value)), nil
		}
	}
	h, err := WriteEmpty(u.w)
	return New(u.tree.reader, h), err
}

const (
	windowEdits = 16384
	chunkEdits  = 512
)

type updater struct {
	tree    Tree
	w       NodeWriter
	cache   *Cache // receives the written nodes; may be nil
	workers int

	// windowEdits is the number of edits that are planned before their nodes are written, which bounds
	// memory. It is independent of the number of workers, so that the set of written nodes is too. chunkEdits
	// is the number of edits in one planning task.
	windowEdits, chunkEdits int
}

// outcome is the result of rewriting a [region], a run of adjacent nodes on one level of the tree: the edits
// to make on the level above. Unlike the region, it does not hold the old nodes in memory.
type outcome struct {
	lo, hi  int    // range of the region's edits
	lastKey []byte // last key of the region's last node
	above   []Edit
}

// updateLevel applies the edits of one level, writes the new nodes, and returns the edits for the level
// above. If an inner level is reduced to at most one item, it writes nothing, and returns that item as an
// edit with done set.
func (u *updater) updateLevel(ctx context.Context, p *planner) (above []Edit, done bool, err error) {
	var outcomes []outcome
	var held *region // the last region, held back because the next window may overlap it
	for lo := 0; lo < len(p.edits); {
		hi := min(lo+u.windowEdits, len(p.edits))
		regions, err := u.planWindow(ctx, p, lo, hi)
		if err != nil {
			return nil, false, err
		}
		if outcomes, regions, err = u.rejoin(ctx, p, outcomes, held, regions); err != nil {
			return nil, false, err
		}
		lo = hi
		held = nil
		if n := len(regions); n > 0 {
			lo = max(lo, regions[n-1].hi)
			if lo < len(p.edits) {
				held, regions = regions[n-1], regions[:n-1]
			}
		}
		if p.level > 0 && len(regions) == 1 && regions[0].isWholeLevel() {
			if items := p.applyEdits(regions[0]); len(items) <= 1 {
				return lastEdits(items), true, nil
			}
		}
		if outcomes, err = u.writeRegions(ctx, p, outcomes, regions); err != nil {
			return nil, false, err
		}
	}
	count := 0
	for i := range outcomes {
		count += len(outcomes[i].above)
	}
	above = make([]Edit, 0, count)
	for i := range outcomes {
		above = append(above, outcomes[i].above...)
	}
	return above, false, nil
}

func lastEdits(items []item) []Edit {
	if len(items) == 0 {
		return nil
	}
	return []Edit{{Key: items[0].key, Value: items[0].val, rows: items[0].rows}}
}

// isWholeLevel reports whether r covers every node of its level.
func (r *region) isWholeLevel() bool {
	_, before := r.first().keyBefore(nil)
	return !before && !r.last().closed
}

func (u *updater) planWindow(ctx context.Context, p *planner, lo, hi int) ([]*region, error) {
	chunks := make([][]*region, (hi-lo+u.chunkEdits-1)/u.chunkEdits)
	// A region grows over a whole run of deleted rows. Later tasks skip the edits that it has reached, or
	// each would walk the run again.
	reached := make([]atomic.Int64, len(chunks))
	err := parallel.For(ctx, u.workers, len(chunks), func(_, i int) (err error) {
		from, to := lo+i*u.chunkEdits, min(lo+(i+1)*u.chunkEdits, hi)
		for earlier := range i {
			if int(reached[earlier].Load()) >= to {
				return nil
			}
		}
		if chunks[i], err = p.plan(ctx, from, to); len(chunks[i]) > 0 {
			reached[i].Store(int64(chunks[i][len(chunks[i])-1].hi))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var all []*region
	for _, c := range chunks {
		for _, r := range c {
			if all, err = p.join(ctx, all, r); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// rejoin prepends held to regions. A [region] is a run of tree nodes that must be rewritten. Edits are
// processed in groups (see windowEdits), and held is the last region of the previous group, which that group
// left unwritten. In rare cases the first region then grows backwards into a region that is already written.
// rejoin then discards the result for the written region, and plans that region again.
func (u *updater) rejoin(
	ctx context.Context, p *planner, outcomes []outcome, held *region, regions []*region,
) ([]outcome, []*region, error) {
	if held == nil {
		return outcomes, regions, nil
	}
	all := []*region{held}
	for _, r := range regions {
		var err error
		if all, err = p.join(ctx, all, r); err != nil {
			return nil, nil, err
		}
		for len(all) == 1 && len(outcomes) > 0 && all[0].reaches(outcomes[len(outcomes)-1].lastKey) {
			last := outcomes[len(outcomes)-1]
			outcomes = outcomes[:len(outcomes)-1]
			again, err := p.plan(ctx, last.lo, last.hi)
			if err != nil {
				return nil, nil, err
			}
			if all, err = p.join(ctx, again, all[0]); err != nil {
				return nil, nil, err
			}
		}
	}
	return outcomes, all, nil
}

// reaches reports whether r, a run of adjacent tree nodes, begins at or before the node whose last key is
// lastKey.
func (r *region) reaches(lastKey []byte) bool {
	first := r.first()
	return first.isEmpty() || first.n.compare(first.lastItem(), lastKey) <= 0
}
