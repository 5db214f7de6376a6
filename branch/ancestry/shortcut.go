package ancestry

import (
	"context"
	"slices"
	"sync"

	"aergo/repo/object"
)

// Shortcuts make the parent chain a skip list, so that a branch that is 10,000 commits behind finds its merge
// base in about 50 steps. A block whose height is a multiple of 16 has a shortcut over 16 blocks, a multiple
// of 256 also has a shortcut over 256 blocks, and so on.
//
// The blocks that a shortcut from b passes over are its region: b and b's ancestors, except the shortcut's
// end and the ancestors of that end. Through merges the region includes blocks of other branches, which may
// be much older.
//
// A walk marks each block with the heads that reach it, and keeps a queue of blocks to visit. It takes a
// shortcut from b only if the whole region is later than every queued block whose marks differ from b's.
// Ancestors are earlier than their descendants, so these different marks can never get into the region. The
// region therefore holds no common ancestor of the heads, and leaving it unmarked changes nothing. Every
// block that the region leads to is an ancestor of the shortcut's end, and gets its marks from that end. For
// example:
//
//	master:  ... 31 - 32 - 33 ... 47 - 48 - 49
//	               \                  /
//	side:           s1 ------------ s2
//
// The shortcut from 48 to 32 passes over 33 to 48, s1 and s2. A merge of a branch that left master at 20
// takes the shortcut. A merge of a branch that left at s1 does not, since s1 is in the queue by then.

// Shortcut leads from a block to an earlier block of its parent chain.
type Shortcut struct {
	To object.Hash
	// SinceMillis is the time of the oldest block that the shortcut skips, including the blocks of merged
	// branches.
	SinceMillis uint64
	// HasOpaque is set if any block in the region that the shortcut skips is opaque.
	HasOpaque bool
	// OpaqueRows holds the rows that are touched by the opaque blocks which the shortcut skips. It is the
	// union of these blocks' own OpaqueRows.
	OpaqueRows RowSet
}

// ShortcutList holds a block's links to earlier blocks of its chain (see [Shortcut]), encoded as in the
// block's header. It is a string so that a Block is comparable.
type ShortcutList string

// maxShortcuts is the largest number of links to distant ancestors (see [Shortcut]) that a block can have. A
// block at height 1<<60 has that many.
const maxShortcuts = 15

// EncodeShortcuts encodes a list of [Shortcut] values, a block's links to distant ancestors, for storage in
// the block's header.
func EncodeShortcuts(shortcuts ...Shortcut) ShortcutList {
	if len(shortcuts) == 0 {
		return ""
	}
	data := object.AppendArray(nil, len(shortcuts))
	for _, s := range shortcuts {
		data = object.AppendHash(object.AppendArray(data, 4), s.To)
		data = object.AppendBool(object.AppendUint(data, s.SinceMillis), s.HasOpaque)
		data = object.AppendBytes(data, []byte(s.OpaqueRows))
	}
	return ShortcutList(data)
}

// Decode returns the shortcuts. A walk can do without them, so a malformed list counts as empty; validation
// rejects such a list.
func (l ShortcutList) Decode() []Shortcut {
	if l == "" {
		return nil
	}
	r := object.NewReader([]byte(l))
	out := make([]Shortcut, r.Array(maxShortcuts))
	for i := range out {
		r.ArrayOf(4)
		out[i] = Shortcut{To: r.Hash(), SinceMillis: r.Uint(), HasOpaque: r.UintMax(1) == 1}
		out[i].OpaqueRows = RowSet(r.Bytes(maxShortcutRows * fingerprintBytes))
	}
	if r.End() != nil {
		return nil
	}
	return out
}

// Stride is the number of blocks that the shortest shortcut passes on the parent chain, and the factor from
// one shortcut of a block to the next.
const Stride = 16

// Span returns how many blocks back along the parent chain a block's i-th [Shortcut] leads.
func Span(i int) uint64 { return Stride << (4 * i) }

// CountShortcuts returns how many shortcuts a block of the given height has.
func CountShortcuts(height uint64) (n int) {
	for ; height > 0 && height%Stride == 0; height /= Stride {
		n++
	}
	return n
}

// extend makes s also summarize the blocks that are skipped by another shortcut, the argument by.
func (s *Shortcut) extend(by Shortcut) {
	s.SinceMillis = min(s.SinceMillis, by.SinceMillis)
	switch {
	case !by.HasOpaque:
	case s.HasOpaque:
		s.OpaqueRows = s.OpaqueRows.union(by.OpaqueRows)
	default:
		s.HasOpaque, s.OpaqueRows = true, by.OpaqueRows
	}
}

// mayHide reports whether the blocks that s skips may have changed any of the given rows in a way that
// comparing the row's values would not reveal.
func (s Shortcut) mayHide(rows func() RowSet) bool {
	return s.HasOpaque && s.OpaqueRows.mayOverlap(rows())
}

// regionOf returns a [Shortcut] that summarizes only the block b, with its destination (To) left unset.
func regionOf(b Block) Shortcut {
	return Shortcut{SinceMillis: b.TimeMillis, HasOpaque: b.IsOpaque, OpaqueRows: b.OpaqueRows}
}

// NewShortcuts computes the shortcuts of b, which has the given height. It ignores b.Shortcuts, but relies on
// the shortcuts that b's ancestors have.
func NewShortcuts(ctx context.Context, read Reader, b Block, height uint64) (ShortcutList, error) {
	var out []Shortcut
	all, passed := regionOf(b), uint64(0)
	b.Shortcuts = ""
	for i := range CountShortcuts(height) {
		for passed < Span(i) {
			step, span, err := longestStep(ctx, read, b, Span(i)-passed)
			if err != nil {
				return "", err
			}
			all.extend(step)
			passed += span
			if b, err = read(ctx, step.To); err != nil {
				return "", err
			}
		}
		all.To = b.ID
		out = append(out, all)
	}
	return EncodeShortcuts(out...), nil
}

// longestStep returns the longest shortcut of b that spans at most limit blocks. If there is none, it returns
// a shortcut to b's parent.
func longestStep(ctx context.Context, read Reader, b Block, limit uint64) (step Shortcut, span uint64, err error) {
	for i, s := range slices.Backward(b.Shortcuts.Decode()) {
		if Span(i) <= limit {
			return s, Span(i), nil
		}
	}

	step = regionOf(b)
	step.To = b.Parent
	if b.Absorbed.IsZero() {
		return step, 1, nil
	}
	w := &walk{read: read, skipsTheirs: func(s Shortcut) bool {
		step.extend(s)
		return true
	}}
	if w.ours.Block, err = read(ctx, b.Parent); err != nil {
		return step, 0, err
	}
	if w.theirs.Block, err = read(ctx, b.Absorbed); err != nil {
		return step, 0, err
	}
	_, merged, err := w.run(ctx)
	for _, m := range merged {
		step.extend(regionOf(m))
	}
	return step, 1, err
}

// chooseShortcut returns the longest [Shortcut] to an earlier block that the walk may take from b. s says
// from which of the two heads the walk has reached b.
func (w *walk) chooseShortcut(b Block, s side) (Shortcut, bool) {
	if b.Shortcuts == "" || len(w.ours.Without)+len(w.theirs.Without) > 0 || s == fromTheirs && w.skipsTheirs == nil {
		return Shortcut{}, false
	}
	var otherMillis uint64
	for _, queued := range w.queue.Items {
		if w.marks[queued.ID] != s {
			otherMillis = max(otherMillis, queued.TimeMillis)
		}
	}
	for _, shortcut := range slices.Backward(b.Shortcuts.Decode()) {
		if shortcut.SinceMillis > otherMillis && (s != fromTheirs || w.skipsTheirs(shortcut)) {
			return shortcut, true
		}
	}
	return Shortcut{}, false
}

// Opaque returns, in no particular order, the opaque blocks that are reachable from head but not from the
// block other, and that may have changed any of the rows with the given keys, or any row if there are none.
func Opaque(ctx context.Context, read Reader, head, other Block, keys ...string) ([]Block, error) {
	rows := sync.OnceValue(func() RowSet { return NewRowSet(keys...) }) // most walks meet no opaque block
	w := &walk{read: read, ours: Head{Block: other}, theirs: Head{Block: head}}
	w.skipsTheirs = func(s Shortcut) bool { return !s.mayHide(rows) }
	_, alone, err := w.run(ctx)
	var out []Block
	for _, b := range alone {
		if regionOf(b).mayHide(rows) {
			out = append(out, b)
		}
	}
	return out, err
}

// IsAncestor reports whether a is b or an ancestor of b.
func IsAncestor(ctx context.Context, read Reader, a, b Block) (bool, error) {
	seen := map[object.Hash]bool{{}: true}
	for stack := []Block{b}; len(stack) > 0 && a.ID != b.ID; {
		at := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if at.TimeMillis <= a.TimeMillis {
			continue
		}

		next := [...]object.Hash{at.Parent, at.Absorbed}
		for _, s := range at.Shortcuts.Decode() {
			if s.SinceMillis > a.TimeMillis {
				next = [...]object.Hash{s.To, {}}
			}
		}
		for _, id := range next {
			if id == a.ID {
				return true, nil
			}
			if seen[id] {
				continue
			}
			seen[id] = true
			ancestor, err := read(ctx, id)
			if err != nil {
				return false, err
			}
			stack = append(stack, ancestor)
		}
	}
	return a.ID == b.ID, nil
}
