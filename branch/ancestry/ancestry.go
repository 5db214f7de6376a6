// Package ancestry finds common ancestors in the graph of blocks. Its edges lead from a block to its parent,
// and from a merge block also to the head that it merges.
//
// A valid block is at least a millisecond later than its parent and than the head that it merges. So time is
// a topological order of the graph, and a walk in that order visits a block after all its descendants. The
// package needs only the headers of blocks. Where headers have shortcuts, which are links to earlier blocks,
// a walk skips the stretches of history that cannot change its answer; see shortcut.go.
package ancestry

import (
	"context"
	"slices"

	"aergo/internal/minheap"
	"aergo/repo/object"
)

// Block is a block as a node of the graph of ancestors.
type Block struct {
	ID, Parent, Absorbed object.Hash // zero for none
	TimeMillis           uint64
	// IsOpaque is set if the block may have changed a row in a way that comparing the row's values does not
	// reveal, such as two increments that cancel.
	IsOpaque bool
	// OpaqueRows holds the rows that the block may have changed in the way that IsOpaque describes.
	OpaqueRows RowSet
	// Shortcuts lead to earlier blocks of the parent chain, the nearest first.
	Shortcuts ShortcutList
}

// Reader loads a block by its ID.
type Reader func(ctx context.Context, id object.Hash) (Block, error)

// Head is a starting point of a walk.
type Head struct {
	Block
	// Without lists the heads of merged branches that the walk from this head does not follow, as if they had
	// not been merged.
	Without map[object.Hash]bool
}

// side is the set of heads from which a walk has reached a block.
type side uint8

const (
	fromOurs side = 1 << iota
	fromTheirs
	stale // an ancestor of a common ancestor
	both  = fromOurs | fromTheirs
)

// latestFirst is the order in which a walk visits blocks.
func latestFirst(a, b Block) bool {
	if a.TimeMillis != b.TimeMillis {
		return a.TimeMillis > b.TimeMillis
	}
	return a.ID.Compare(b.ID) < 0
}

// walk holds the state of a traversal from two heads, which records for each ancestor which of the two heads
// it is reachable from.
type walk struct {
	read         Reader
	ours, theirs Head
	marks        map[object.Hash]side
	blocks       map[object.Hash]Block
	queue        minheap.Heap[Block]
	oneSided     int // queued blocks that only one head has reached
	// skipsTheirs reports whether the walk may take a shortcut over blocks that only the head theirs reaches.
	// It is nil if the caller needs all such blocks.
	skipsTheirs func(Shortcut) bool
}

// Common returns the best common ancestors of two heads, latest first: the common ancestors that are not
// ancestors of another common ancestor. There may be several after criss-cross merges, and none for unrelated
// branches. The second result, named alone, holds the blocks that are reachable from theirs but not from
// ours. The cost is proportional to the number of these blocks, plus the number of blocks that are reachable
// only from ours and that have no shortcuts.
func Common(ctx context.Context, read Reader, ours, theirs Head) (common []Block, alone map[object.Hash]Block, err error) {
	return (&walk{read: read, ours: ours, theirs: theirs}).run(ctx)
}

// run visits the blocks, latest first, until all that remain are ancestors of a common ancestor.
func (w *walk) run(ctx context.Context) (common []Block, alone map[object.Hash]Block, err error) {
	w.marks = map[object.Hash]side{}
	w.blocks = map[object.Hash]Block{}
	w.queue.Less = latestFirst
	w.mark(w.ours.Block, fromOurs)
	w.mark(w.theirs.Block, fromTheirs)
	alone = map[object.Hash]Block{}
	for len(w.queue.Items) > 0 && w.oneSided > 0 || w.hasCandidates() {
		b := w.queue.Pop()
		s := w.marks[b.ID]
		switch {
		case s&both != both:
			w.oneSided--
			if s&fromTheirs != 0 {
				alone[b.ID] = b
			}
		case s&stale == 0:
			common = append(common, b)
			s |= stale
		}
		if err := w.visitParents(ctx, b, s); err != nil {
			return nil, nil, err
		}
	}
	return common, alone, nil
}

// Newest returns, without duplicates, the given blocks that are not ancestors of any other given block.
func Newest(ctx context.Context, read Reader, blocks []Block) ([]Block, error) {
	var newest []Block
	for i, b := range blocks {
		older := false
		for j, other := range blocks {
			if b.ID == other.ID {
				older = older || j < i
				continue
			}
			common, _, err := Common(ctx, read, Head{Block: b}, Head{Block: other})
			if err != nil {
				return nil, err
			}
			older = older || len(common) == 1 && common[0].ID == b.ID
		}
		if !older {
			newest = append(newest, b)
		}
	}
	return newest, nil
}

// visitParents continues the walk from b to b's parent and to the head that b has merged, and passes on s,
// the set of heads from which b is reachable. If a suitable [Shortcut] leads from b to an earlier ancestor,
// the walk continues there instead.
func (w *walk) visitParents(ctx context.Context, b Block, s side) error {
	if shortcut, ok := w.chooseShortcut(b, s); ok {
		return w.visit(ctx, shortcut.To, s)
	}
	for _, up := range [...]object.Hash{b.Parent, b.Absorbed} {
		if up.IsZero() {
			continue
		}
		on := s
		if up == b.Absorbed {
			on = w.sidesFollowing(up, s)
		}
		if on&both == 0 {
			continue
		}
		if err := w.visit(ctx, up, on); err != nil {
			return err
		}
	}
	return nil
}

// visit records that the walk has reached the block id from the heads in s.
func (w *walk) visit(ctx context.Context, id object.Hash, s side) error {
	b, known := w.blocks[id]
	if !known {
		var err error
		if b, err = w.read(ctx, id); err != nil {
			return err
		}
	}
	w.mark(b, s)
	return nil
}

// sidesFollowing takes s, the set of sides (ours, theirs) from which the walk has reached a merge block, and
// returns the sides from which the walk continues to head, the block that was merged. It drops each side
// whose Head.Without lists head.
func (w *walk) sidesFollowing(head object.Hash, s side) side {
	if w.ours.Without[head] {
		s &^= fromOurs
	}
	if w.theirs.Without[head] {
		s &^= fromTheirs
	}
	if s&both != both {
		s &^= stale
	}
	return s
}

func (w *walk) mark(b Block, s side) {
	before, known := w.marks[b.ID]
	if before|s == before {
		return
	}
	if known && before&both != both && (before|s)&both == both {
		w.oneSided--
	}
	if !known {
		w.blocks[b.ID] = b
		w.queue.Push(b)
		if s&both != both {
			w.oneSided++
		}
	}
	w.marks[b.ID] = before | s
}

// hasCandidates reports whether the queue has a block that may be a best common ancestor, because it is not
// marked as an ancestor of a common ancestor (stale).
func (w *walk) hasCandidates() bool {
	return slices.ContainsFunc(w.queue.Items, func(b Block) bool { return w.marks[b.ID]&stale == 0 })
}
