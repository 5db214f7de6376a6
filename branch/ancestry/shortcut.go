package ancestry

import (
	"context"
	"slices"

	"aergo/repo/object"
)

// Shortcuts make the parent chain a skip list, so that a branch that is 10,000 commits behind finds its merge
// base in about 50 steps. A block whose height is a multiple of 16 has a shortcut over 16 blocks, a multiple
// of 256 also has one over 256, and so on.
//
// A shortcut from b passes over its region: b and its ancestors, except the block that it leads to and the
// ancestors of that. Through merges the region includes blocks of other branches, which may be much older.
//
// A walk takes a shortcut only if the whole region is later than every queued block with other marks than b.
// Ancestors are earlier than their descendants, so those other marks can never get into the region. It
// therefore has no common ancestor, and leaving it unmarked changes nothing. Every block that the region
// leads to is an ancestor of the shortcut's end, and gets its marks from there. For example:
//
//	master:  ... 31 - 32 - 33 ... 47 - 48 - 49
//	               \                  /
//	side:           s1 ------------ s2
//
// The shortcut from 48 to 32 passes over 33 to 48, s1 and s2. A merge of a branch that left master at 20
// takes it. A merge of a branch that left at s1 does not, since s1 is in the queue by then.

// Shortcut leads from a block to an earlier block of its parent chain.
type Shortcut struct {
	To object.Hash
	// SinceMillis is the time of the oldest block in the region.
	SinceMillis uint64
	// HasOpaque is set if any block in the region is opaque.
	HasOpaque bool
	// OpaqueRows is the union of the OpaqueRows of the opaque blocks in the region.
	OpaqueRows RowSet
}

// ShortcutList holds the shortcuts of a block as its header encodes them. It is a string so that a Block is
// comparable.
type ShortcutList string

// maxShortcuts is the largest number of shortcuts that a block can have, which it reaches at height 1<<60.
const maxShortcuts = 15

// EncodeShortcuts encodes shortcuts for a header.
func EncodeShortcuts(shortcuts ...Shortcut) ShortcutList {
	if len(shortcuts) == 0 {
		return ""
	}
	data := object.AppendArray(nil, len(shortcuts))
	for _, s := range shortcuts {
		flags := uint64(0)
		if s.HasOpaque {
			flags = 1
		}
		data = object.AppendHash(object.AppendArray(data, 4), s.To)
		data = object.AppendUint(object.AppendUint(data, s.SinceMillis), flags)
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

// Span returns the difference in height between the ends of the shortcut with index i.
func Span(i int) uint64 { return Stride << (4 * i) }

// CountShortcuts returns the number of shortcuts that a block has at a height.
func CountShortcuts(height uint64) (n int) {
	for ; height > 0 && height%Stride == 0; height /= Stride {
		n++
	}
	return n
}

// extend adds the region of the shortcut by to the region of s.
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

// mayHide reports whether the region may have changed one of rows in a way that its values do not show.
func (s Shortcut) mayHide(rows RowSet) bool { return s.HasOpaque && s.OpaqueRows.mayOverlap(rows) }

// regionOf returns a shortcut that passes over b alone, with its destination (To) left unset.
func regionOf(b Block) Shortcut {
	return Shortcut{SinceMillis: b.TimeMillis, HasOpaque: b.IsOpaque, OpaqueRows: b.OpaqueRows}
}

// NewShortcuts computes the shortcuts of b, which has the given height. It ignores b.Shortcuts, and relies on
// those of the ancestors that have any.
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

// chooseShortcut returns the longest shortcut that the walk may take from b, which has the marks s.
func (w *walk) chooseShortcut(b Block, s side) (Shortcut, bool) {
	if b.Shortcuts == "" || len(w.ours.Without)+len(w.theirs.Without) > 0 || s == fromTheirs && w.skipsTheirs == nil {
		return Shortcut{}, false
	}
	var otherMillis uint64
	for _, queued := range w.queue {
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

// Opaque returns the opaque blocks that head reaches and other does not, and that may have changed one of
// rows, in no particular order.
func Opaque(ctx context.Context, read Reader, head, other Block, rows RowSet) ([]Block, error) {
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
