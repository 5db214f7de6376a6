package edition1

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflictsv1"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/roweffect"
)

// baseFinder finds the common state of the two sides of a merge, and caches its walks.
type baseFinder struct {
	*branch.Ledger
	nodes          state.NodeReader // reads states
	target, source branch.Block
	walks          map[string]walkResult // keyed by the walk's heads and the heads that it ignored
	ancestors      map[string]bool       // results of includes
	disputes       map[object.Hash][]branch.Dispute
}

// walkResult is the result of ancestry.Common.
type walkResult struct {
	common []ancestry.Block
	alone  map[object.Hash]ancestry.Block // blocks that only the source has
}

func newBaseFinder(l *branch.Ledger, nodes state.NodeReader, target, source branch.Block) *baseFinder {
	return &baseFinder{
		Ledger: l, nodes: nodes, target: target, source: source, walks: map[string]walkResult{},
		ancestors: map[string]bool{}, disputes: map[object.Hash][]branch.Dispute{},
	}
}

// state returns the state after a block.
func (c *baseFinder) state(b branch.Block) state.Tree { return state.New(c.nodes, b.Header.State) }

// rowsAt returns the rows with the given keys in the state after block b. An absent row is nil.
func (c *baseFinder) rowsAt(ctx context.Context, b branch.Block, keys [][]byte) ([][]byte, error) {
	return c.state(b).GetAll(ctx, keys, c.Workers.Workers())
}

// expectedRows returns the source's rows with the given keys, nil for absent rows. expected holds the values
// that these rows probably have. expectedRows first writes these values into an in-memory copy of the merge
// base's state. That usually reproduces most nodes of the source's state tree, which is cheaper than reading
// them, and safe since nodes are found by hash.
func (c *baseFinder) expectedRows(ctx context.Context, keys, expected [][]byte) ([][]byte, error) {
	base, err := c.singleBase(ctx)
	if err != nil {
		return nil, err
	}
	if cache, ok := c.nodes.(*state.Cache); ok && base != nil {
		edits := make([]state.Edit, len(keys))
		for i, k := range keys {
			edits[i] = state.Edit{Key: k, Value: expected[i], Delete: expected[i] == nil}
		}
		// The update only fills the cache with the tree nodes that the source is expected to have. If it
		// fails, for instance on a row that is too long, these nodes are read from the store instead.
		_, _ = c.state(*base).Update(ctx, cache.Through(state.NewOverlay(nil)), edits, c.Workers.Workers())
	}
	return c.rowsAt(ctx, c.source, keys)
}

// singleBase returns the merge base, or nil if there is not exactly one.
func (c *baseFinder) singleBase(ctx context.Context) (*branch.Block, error) {
	blocks, _, err := c.mergeBases(ctx, [2]map[object.Hash]bool{})
	if err != nil || len(blocks) != 1 {
		return nil, err
	}
	b, err := c.Chain.Block(ctx, blocks[0].ID)
	return &b, err
}

// changes returns an iterator over the rows under a prefix that the target has changed since the merge base.
// It yields nothing unless there is exactly one base.
func (c *baseFinder) changes(ctx context.Context) func(prefix []byte, fn func(before, now []byte) error) error {
	return func(prefix []byte, fn func(before, now []byte) error) error {
		base, err := c.singleBase(ctx)
		if err != nil || base == nil {
			return err
		}
		within := state.Span{From: prefix, To: key.PrefixEnd(prefix)}
		return state.DiffWithin(ctx, c.state(*base), c.state(c.target), within, func(_, before, now []byte) error { return fn(before, now) })
	}
}

// mergeBases returns the merge bases, and the blocks that only the source has. without lists, for the target
// and for the source, the heads of earlier merges that the search ignores on that side.
func (c *baseFinder) mergeBases(
	ctx context.Context, without [2]map[object.Hash]bool,
) ([]ancestry.Block, map[object.Hash]ancestry.Block, error) {
	return c.walk(ctx, ancestry.Head{Block: c.target.Node(), Without: without[0]}, ancestry.Head{Block: c.source.Node(), Without: without[1]})
}

// walk returns the result of ancestry.Common for two heads, and caches it.
func (c *baseFinder) walk(ctx context.Context, ours, theirs ancestry.Head) ([]ancestry.Block, map[object.Hash]ancestry.Block, error) {
	id := ours.ID.String() + ancestry.SetKey(ours.Without) + "/" + theirs.ID.String() + ancestry.SetKey(theirs.Without)
	w, known := c.walks[id]
	if !known {
		var err error
		if w.common, w.alone, err = ancestry.Common(ctx, c.Chain.Node, ours, theirs); err != nil {
			return nil, nil, err
		}
		c.walks[id] = w
	}
	return w.common, w.alone, nil
}

// unresolvedCells returns the cells in which row (nil if absent) still conflicts with the block passed as
// head. One side has merged that block, but has not taken that block's value for the given cell.
//
// A cell conflicts if merging that block would still change the cell, or if that block has resolved a
// conflict in the cell in favour of another value. The base of the comparison is the history that either side
// shares with that block. A conflict about a whole row that exists on both sides becomes conflicts about the
// row's fields. The argument left lists excluded transactions. Their additions to a number count as changes,
// even if the row has reached the same number without them.
func (c *baseFinder) unresolvedCells(
	ctx context.Context, cell conflictsv1.Cell, row []byte, head object.Hash, left []branch.DisputedTx, without [2]map[object.Hash]bool,
) ([]conflictsv1.Cell, error) {
	b, err := c.Chain.Block(ctx, head)
	if err != nil {
		return nil, err
	}
	key := [][]byte{[]byte(cell.Key)}
	then, err := c.rowsAt(ctx, b, key)
	if err != nil {
		return nil, err
	}
	both, err := c.sharedWith(ctx, cell, b, without)
	if err != nil {
		return nil, err
	}
	base, err := c.rowsOf(ctx, key, both, 0)
	if err != nil {
		return nil, err
	}
	joined, changed, clashes := roweffect.Join(base[0].Base, row, then[0])
	sums, err := c.missingSums(ctx, left, key[0], execution.RowVersions{Base: base[0].Base, Ours: row, Theirs: then[0]})
	if err != nil {
		return nil, err
	}
	changed = slices.Concat(changed, clashes, sums)
	if cell.Field == "" && len(changed) == 0 && (row == nil) != (then[0] == nil) {
		if open, err := c.decidedOtherwise(ctx, cell, b, row, both); !open || err != nil {
			return nil, err
		}
		return []conflictsv1.Cell{cell}, nil
	}
	switch {
	case row == nil || joined == nil || slices.Contains(clashes, ""):
		if len(changed) == 0 || joined != nil && row != nil && cell.Field != "" {
			return nil, nil
		}
		return []conflictsv1.Cell{cell}, nil
	case cell.Field != "":
		if !slices.Contains(changed, cell.Field) {
			if open, err := c.decidedOtherwise(ctx, cell, b, row, both); !open || err != nil {
				return nil, err
			}
		}
		changed = []string{cell.Field}
	}
	cells := make([]conflictsv1.Cell, len(changed))
	for i, field := range changed {
		cells[i] = conflictsv1.Cell{Key: cell.Key, Field: field}
	}
	return cells, nil
}

// missingSums considers the additions that the excluded transactions in left would make to row. It returns
// the fields that already have the value that these additions would give, although the additions were never
// applied.
func (c *baseFinder) missingSums(ctx context.Context, left []branch.DisputedTx, key []byte, row execution.RowVersions) ([]string, error) {
	with := newReconciler(c.Runtime)
	for _, l := range left {
		batch, err := c.Batch(ctx, l.Batch)
		if err != nil {
			return nil, err
		}
		span := branch.Span{Batch: batch, First: l.Index, Count: 1, Merged: true}
		err = branch.EachMerged(ctx, c.Chain, c.Runtime, []branch.Span{span}, func(_ *branch.Span, _ uint64, tx *object.Transaction, dict any) {
			with.Add(tx, dict, execution.BasisOther, true)
		})
		if err != nil {
			return nil, err
		}
	}
	return with.MissingSums(key, row), nil
}

// decidedOtherwise reports whether two things hold for block b: its history has resolved a conflict about
// cell since the blocks listed in before, and its value of that cell differs from the value in the argument
// row.
func (c *baseFinder) decidedOtherwise(
	ctx context.Context, cell conflictsv1.Cell, b branch.Block, row []byte, before []ancestry.Block,
) (bool, error) {
	then, err := conflictsv1.Lookup(ctx, cell, c.state(b))
	if err != nil || len(then.Said) == 0 {
		return false, err
	}
	known, err := c.recordsAt(ctx, cell, before)
	if err != nil || !then.HasMore(known) {
		return false, err
	}
	same, err := c.sameCell(ctx, b, row, []byte(cell.Key), cell.Field)
	return !same, err
}

// recordsAt returns the combined conflict records of cell in the given blocks.
func (c *baseFinder) recordsAt(ctx context.Context, cell conflictsv1.Cell, blocks []ancestry.Block) (conflictsv1.CellRecords, error) {
	trees := make([]state.Tree, len(blocks))
	for i := range blocks {
		b, err := c.Chain.Block(ctx, blocks[i].ID)
		if err != nil {
			return conflictsv1.CellRecords{}, err
		}
		trees[i] = c.state(b)
	}
	return conflictsv1.Lookup(ctx, cell, trees...)
}

// sharedWith returns the newest common ancestors of head and either side of the merge. It does not follow the
// merges whose value for cell was excluded.
func (c *baseFinder) sharedWith(
	ctx context.Context, cell conflictsv1.Cell, head branch.Block, without [2]map[object.Hash]bool,
) ([]ancestry.Block, error) {
	theirs, err := c.headAt(ctx, head, cell)
	if err != nil {
		return nil, err
	}
	var all []ancestry.Block
	for i, side := range []branch.Block{c.target, c.source} {
		blocks, _, err := c.walk(ctx, ancestry.Head{Block: side.Node(), Without: without[i]}, theirs)
		if err != nil {
			return nil, err
		}
		all = append(all, blocks...)
	}
	return ancestry.Newest(ctx, c.Chain.Node, all)
}

// headAt returns b as the start of a walk through its ancestors. If a merge brought a value for cell that is
// still excluded at b, the walk does not follow that merge into its source.
func (c *baseFinder) headAt(ctx context.Context, b branch.Block, cell conflictsv1.Cell) (ancestry.Head, error) {
	head := ancestry.Head{Block: b.Node(), Without: map[object.Hash]bool{}}
	list, err := c.disputesAt(ctx, b)
	for i := range list {
		if at := list[i].Cell(); at == cell || at == cell.Row() {
			list[i].AddHeads(head.Without)
		}
	}
	return head, err
}

// disputesAt returns the cells that have unresolved conflicts after a block.
func (c *baseFinder) disputesAt(ctx context.Context, b branch.Block) (list []branch.Dispute, err error) {
	list, known := c.disputes[b.ID]
	if !known {
		list, err = c.Disputes(ctx, b)
		c.disputes[b.ID] = list
	}
	return list, err
}

// authorBases classifies the blocks that the source's batches may name as seen by their authors
// ([object.Mark]), by each block's relation to the merge base. A block that is missing from the result is
// execution.BasisOther.
func (c *baseFinder) authorBases(ctx context.Context) (map[object.Hash]execution.Basis, error) {
	base, err := c.singleBase(ctx)
	if err != nil || base == nil {
		return nil, err
	}
	_, alone, err := c.mergeBases(ctx, [2]map[object.Hash]bool{})
	if err != nil {
		return nil, err
	}
	out := map[object.Hash]execution.Basis{base.ID: execution.BasisCommon}
	for _, b := range slices.SortedFunc(maps.Values(alone), func(a, b ancestry.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }) {
		_, after := out[b.Parent]
		if _, took := out[b.Absorbed]; after || took {
			out[b.ID] = execution.BasisCommon
		}
	}
	// If the source gives a transaction another verdict than the merge base does, then the source and the
	// merge base have conflicted in some row.
	hasConflicted := false
	err = branch.EachDecidedInBoth(ctx, c.Chain.Verdicts(*base), c.Chain.Verdicts(c.source),
		func(_ uint64, _ object.Hash, ours, theirs []object.Run) error {
			for _, run := range ours {
				hasConflicted = hasConflicted || slices.ContainsFunc(runset.Clip(theirs, run), func(other object.Run) bool {
					return other.Verdict != run.Verdict
				})
			}
			return nil
		})
	for at := c.source.Node(); err == nil && !hasConflicted; at, err = c.Chain.Node(ctx, at.Parent) {
		if _, after := out[at.ID]; !after {
			out[at.ID] = execution.BasisOlder
		}
		if _, only := alone[at.ID]; !only || at.Parent.IsZero() {
			break
		}
	}
	return out, err
}

// baseRows returns the rows with the given keys as they are in the merge base. The argument without has a set
// of blocks for each side of the merge. The search for the merge base does not follow that side's merges of
// these blocks. If there are several merge bases, the cells on which they disagree are listed in the field
// Apart of each result.
func (c *baseFinder) baseRows(ctx context.Context, keys [][]byte, without [2]map[object.Hash]bool) ([]execution.RowVersions, error) {
	blocks, _, err := c.mergeBases(ctx, without)
	if err != nil {
		return nil, err
	}
	return c.rowsOf(ctx, keys, blocks, 0)
}

// maxBaseDepth bounds the recursion in which disagreeing merge bases are compared with their own bases.
// Beyond that depth they count as conflicting.
const maxBaseDepth = 8

// rowsOf returns the rows with the given keys, as they result from merging the given blocks with each other.
// A change that only one block has made since the blocks' common ancestor is kept, and different changes by
// several blocks are a conflict.
func (c *baseFinder) rowsOf(ctx context.Context, keys [][]byte, blocks []ancestry.Block, depth int) ([]execution.RowVersions, error) {
	out := make([]execution.RowVersions, len(keys))
	if len(keys) == 0 {
		return out, nil
	}
	var first branch.Block
	for n, at := range blocks {
		b, err := c.Chain.Block(ctx, at.ID)
		if err != nil {
			return nil, err
		}
		rows, err := c.rowsAt(ctx, b, keys)
		if err != nil {
			return nil, err
		}
		if n == 0 {
			first = b
			for i := range rows {
				out[i].Base, out[i].Joined = rows[i], len(blocks) > 1
			}
			continue
		}
		if err := c.join(ctx, keys, out, rows, [2]branch.Block{first, b}, depth); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// join merges rows, read from the merge base pair[1], into out, which holds the merged rows of the earlier
// bases. pair[0] is the first base.
func (c *baseFinder) join(
	ctx context.Context, keys [][]byte, out []execution.RowVersions, rows [][]byte, pair [2]branch.Block, depth int,
) error {
	first, next := pair[0], pair[1]
	differ := map[string][]int{} // row indices, grouped by their bases
	before := map[string][]ancestry.Block{}
	for i := range rows {
		if bytes.Equal(out[i].Base, rows[i]) && (out[i].Base == nil) == (rows[i] == nil) {
			continue
		}
		var common []ancestry.Block
		if depth < maxBaseDepth {
			var err error
			if common, err = c.cellBases(ctx, conflictsv1.Cell{Key: string(keys[i])}, first, next); err != nil {
				return err
			}
		}
		var ids []byte
		for _, b := range common {
			ids = append(ids, b.ID[:]...)
		}
		id := string(ids)
		differ[id], before[id] = append(differ[id], i), common
	}
	for id, indices := range differ {
		older, err := c.rowsOf(ctx, keysAt(keys, indices), before[id], depth+1)
		if err != nil {
			return err
		}
		for n, i := range indices {
			from, err := c.withFields(ctx, keys[i], older[n].Base, first, next, depth)
			if err != nil {
				return err
			}
			row, _, clashes := roweffect.Join(from, out[i].Base, rows[i])
			out[i].Join(row, clashes)
		}
	}
	return nil
}

// withFields takes base, the version of a row that the blocks first and next have in common, and replaces
// each field that is in conflict in either block. Such a field has a merge base of its own, and gets its
// value from there.
func (c *baseFinder) withFields(ctx context.Context, row, base []byte, first, next branch.Block, depth int) ([]byte, error) {
	for _, b := range []branch.Block{first, next} {
		list, err := c.disputesAt(ctx, b)
		if err != nil {
			return nil, err
		}
		for i := range list {
			cell := list[i].Cell()
			if cell.Key != string(row) || cell.Field == "" || base == nil || depth >= maxBaseDepth {
				continue
			}
			blocks, err := c.cellBases(ctx, cell, first, next)
			if err != nil {
				return nil, err
			}
			older, err := c.rowsOf(ctx, [][]byte{row}, blocks, depth+1)
			if err != nil {
				return nil, err
			}
			if base, err = roweffect.WithField(base, older[0].Base, cell.Field); err != nil {
				return nil, err
			}
		}
	}
	return base, nil
}

// cellBases returns the newest common ancestors of a and b for one cell. The search ignores an earlier merge
// if the value that this merge brought for the cell is excluded at a or at b.
func (c *baseFinder) cellBases(ctx context.Context, cell conflictsv1.Cell, a, b branch.Block) ([]ancestry.Block, error) {
	ours, err := c.headAt(ctx, a, cell)
	if err != nil {
		return nil, err
	}
	theirs, err := c.headAt(ctx, b, cell)
	if err != nil {
		return nil, err
	}
	blocks, _, err := c.walk(ctx, ours, theirs)
	return blocks, err
}

// includes reports whether head is an ancestor of the block side, if the walk does not follow merges into the
// source heads listed in without. It returns true for the zero head.
func (c *baseFinder) includes(ctx context.Context, side branch.Block, without map[object.Hash]bool, head object.Hash) (bool, error) {
	if head.IsZero() {
		return true, nil
	}
	id := side.ID.String() + head.String() + ancestry.SetKey(without)
	if known, ok := c.ancestors[id]; ok {
		return known, nil
	}
	at, err := c.Chain.Node(ctx, head)
	if err != nil {
		return false, err
	}
	common, _, err := ancestry.Common(ctx, c.Chain.Node, ancestry.Head{Block: at}, ancestry.Head{Block: side.Node(), Without: without})
	c.ancestors[id] = len(common) == 1 && common[0].ID == head
	return c.ancestors[id], err
}
