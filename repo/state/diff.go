package state

import (
	"bytes"
	"context"
	"errors"
)

// Diff calls fn, in key order, for each key whose value differs between a and b. For an added key old is nil;
// for a removed key new is nil. The key is valid only during the call, while the values stay valid. An error
// from fn ends the walk.
//
// Shared subtrees are skipped, so the cost is the number of changes times the height of the trees.
func Diff(ctx context.Context, a, b Tree, fn func(key, old, new []byte) error) error {
	return DiffWithin(ctx, a, b, Span{}, fn)
}

// DiffWithin is like Diff, but limited to the keys of a span. It does not read subtrees outside the span.
func DiffWithin(ctx context.Context, a, b Tree, within Span, fn func(key, old, new []byte) error) error {
	d := differ{trees: [2]Tree{a, b}}
	return d.start(ctx, within, fn)
}

// DiffOnce is like DiffWithin, for a caller that will not read the rows again. A large diff adds no leaves to
// the trees' cache. The values may be slices of much larger buffers, so fn should copy any value that it
// keeps.
func DiffOnce(ctx context.Context, a, b Tree, within Span, fn func(key, old, new []byte) error) error {
	d := differ{trees: [2]Tree{a, b}, isOnce: true}
	return d.start(ctx, within, fn)
}

// Differs reports whether DiffWithin finds a difference that counts. If counts is nil, any does.
func Differs(ctx context.Context, a, b Tree, within Span, counts func(key, old, new []byte) bool) (bool, error) {
	err := DiffWithin(ctx, a, b, within, func(key, old, new []byte) error {
		if counts == nil || counts(key, old, new) {
			return errDiffers
		}
		return nil
	})
	if errors.Is(err, errDiffers) {
		return true, nil
	}
	return false, err
}

var errDiffers = errors.New("the states differ")

func (d *differ) start(ctx context.Context, within Span, fn func(key, old, new []byte) error) error {
	if d.trees[0].root == d.trees[1].root {
		return nil
	}
	for i, t := range d.trees {
		root, err := t.rootNode(ctx)
		if err != nil {
			return err
		}
		d.roots[i] = root
	}
	return d.forSpan(ctx, within, fn).runAdaptive()
}

// differ merges two trees like sorted lists whose elements are rows or unopened subtrees.
//
// The invariant is that all differences before the two heads have been reported. Two subtrees with the same
// hash hold the same rows, so both are skipped. Otherwise the higher head is replaced by its children, or
// both heads if they are on the same level, until two rows can be compared by key.
//
// Say a has the leaves [a-d] [e-g] [h-k], and b changes the value of f. The first and last leaves are skipped
// by their hashes, and only the two versions of [e-g] are read. If b had split that leaf, the sides would be
// aligned again at [h-k], because boundaries depend only on nearby keys.
type differ struct {
	trees  [2]Tree
	roots  [2]*node
	isOnce bool // see DiffOnce
	within Span
	ctx    context.Context
	fn     func(key, old, new []byte) error
	sides  [2]diffCursor
	key    []byte
}

// forSpan returns a new differ over the same trees, positioned at the start of the span.
func (d *differ) forSpan(ctx context.Context, within Span, fn func(key, old, new []byte) error) *differ {
	out := &differ{trees: d.trees, roots: d.roots, isOnce: d.isOnce, within: within, ctx: ctx, fn: fn}
	for i, t := range d.trees {
		out.sides[i] = diffCursor{tree: t, within: within, path: []frame{{n: d.roots[i]}}}
		out.sides[i].normalize()
	}
	return out
}

// diffCursor is a position in one tree of a diff. Its head, the current item of the last node in path, is a
// row or an unopened subtree.
type diffCursor struct {
	tree   Tree
	within Span
	path   []frame
}

func (s *diffCursor) done() bool   { return len(s.path) == 0 }
func (s *diffCursor) head() *frame { return &s.path[len(s.path)-1] }

// normalize moves the cursor forward, if necessary, until it is at a row or subtree within the key range
// s.within. It pops the nodes whose entries have all been visited, skips the entries before the range, and
// ends the walk at the end of the range.
func (s *diffCursor) normalize() {
	for len(s.path) > 0 {
		h := s.head()
		switch {
		case h.i == h.n.len():
			s.path = s.path[:len(s.path)-1]
			if len(s.path) == 0 {
				return
			}
			s.head().i++
		case len(s.within.From) > 0 && h.n.compare(h.i, s.within.From) < 0:
			h.i, _ = h.n.find(s.within.From)
		case s.within.To != nil && s.isPastSpan(h):
			s.path = nil
		default:
			return
		}
	}
}

// isPastSpan reports whether the item at h lies entirely after s.within, the range of keys that is compared.
// The key of an inner node's item is the last key of its subtree, so that subtree's lower bound is the key of
// the previous item.
func (s *diffCursor) isPastSpan(h *frame) bool {
	at := h.i
	if h.n.level > 0 {
		at--
	}
	return at >= 0 && h.n.compare(at, s.within.To) >= 0
}

// advance moves the cursor past the current entry of a tree node.
func (s *diffCursor) advance() { s.skip(1) }

// skip moves the cursor past n entries, rows or subtrees, of the tree node that it is in.
func (s *diffCursor) skip(n int) {
	s.head().i += n
	s.normalize()
}

// open descends into the subtree at the cursor's position, so that the subtree's rows or children are visited
// next. The cursor must not be at a row.
func (s *diffCursor) open(ctx context.Context) error {
	h := s.head()
	c, err := s.tree.child(ctx, h.n, h.i)
	if err != nil {
		return err
	}
	s.path = append(s.path, frame{n: c})
	s.normalize()
	return nil
}

func (d *differ) run() error {
	a, b := &d.sides[0], &d.sides[1]
	for !a.done() || !b.done() {
		var err error
		switch {
		case a.done():
			err = d.stepOneSide(1)
		case b.done():
			err = d.stepOneSide(0)
		default:
			err = d.step(a, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// stepOneSide handles the row or subtree at the cursor of tree i, when the other tree has no counterpart to
// it. It descends into a subtree, or reports a row as removed (i is 0) or added (i is 1).
func (d *differ) stepOneSide(i int) error {
	s := &d.sides[i]
	h := *s.head()
	if h.n.level > 0 {
		return s.open(d.ctx)
	}
	if err := d.ctx.Err(); err != nil {
		return err
	}
	d.key = h.n.appendKey(d.key[:0], h.i)
	s.advance()
	if i == 0 {
		return d.fn(d.key, h.n.value(h.i), nil)
	}
	return d.fn(d.key, nil, h.n.value(h.i))
}

func (d *differ) step(a, b *diffCursor) error {
	x, y := a.head(), b.head()
	switch {
	case x.n.level == y.n.level && x.n.level > 0 && bytes.Equal(x.n.value(x.i), y.n.value(y.i)):
		a.advance()
		b.advance()
		return nil
	case x.n.level == 0 && y.n.level == 0:
		return d.compareRows(a, b)
	}
	return d.openHigher(x.n.level, y.n.level)
}

// openHigher descends into the current subtree of whichever of the two cursors is on the higher level of its
// tree, or of both cursors if the levels are equal. x and y are the levels of the cursors' positions.
func (d *differ) openHigher(x, y int) error {
	if x >= y {
		if err := d.sides[0].open(d.ctx); err != nil {
			return err
		}
	}
	if y >= x {
		return d.sides[1].open(d.ctx)
	}
	return nil
}

func (d *differ) compareRows(a, b *diffCursor) error {
	x, y := *a.head(), *b.head()
	switch c := compareKeys(x.n, x.i, y.n, y.i); {
	case c < 0:
		return d.stepOneSide(0)
	case c > 0:
		return d.stepOneSide(1)
	}
	if bytes.Equal(x.n.value(x.i), y.n.value(y.i)) {
		equal := 1 + countEqualRows(x.n, x.i+1, y.n, y.i+1)
		a.skip(equal)
		b.skip(equal)
		return nil
	}
	a.advance()
	b.advance()
	d.key = x.n.appendKey(d.key[:0], x.i)
	return d.fn(d.key, x.n.value(x.i), y.n.value(y.i))
}

// countEqualRows returns the number of consecutive rows that are equal in the leaves x and y, starting at row
// i of x and row j of y. It returns 0 if the two leaves store different common prefixes for their keys, which
// is rare.
func countEqualRows(x *node, i int, y *node, j int) (n int) {
	if !bytes.Equal(x.prefix, y.prefix) {
		return 0
	}
	for i+n < x.len() && j+n < y.len() && bytes.Equal(x.value(i+n), y.value(j+n)) && bytes.Equal(x.suffix(i+n), y.suffix(j+n)) {
		n++
	}
	return n
}
