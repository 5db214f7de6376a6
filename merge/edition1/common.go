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

// common finds the rows that the two sides of a merge have in common.
type common struct {
	*branch.Ledger
	nodes          state.NodeReader // of states
	target, source branch.Block
	found          map[string]walked // by what the walk left out
	ancestors      map[string]bool   // by side, head and what is left out
	disputes       map[object.Hash][]branch.Dispute
}

// walked is what a walk has found.
type walked struct {
	common []ancestry.Block
	alone  map[object.Hash]ancestry.Block // what the source has and the target has not
}

func newCommon(l *branch.Ledger, nodes state.NodeReader, target, source branch.Block) *common {
	return &common{Ledger: l, nodes: nodes, target: target, source: source, found: map[string]walked{}, ancestors: map[string]bool{}, disputes: map[object.Hash][]branch.Dispute{}}
}

// state returns the state after a block.
func (c *common) state(b branch.Block) state.Tree { return state.New(c.nodes, b.Header.State) }

// rowsAt returns rows as they are after a block, nil for none.
func (c *common) rowsAt(ctx context.Context, b branch.Block, keys [][]byte) ([][]byte, error) {
	return c.state(b).GetAll(ctx, keys, c.Workers.Workers())
}

// expectedRows returns the source's rows, nil for none. They are expected to be what its transactions make
// of the common state. So most of the source's nodes can be made, which costs less than to read them from
// the store: what has their hash is what they hold.
func (c *common) expectedRows(ctx context.Context, keys, expected [][]byte) ([][]byte, error) {
	base, err := c.single(ctx)
	if err != nil {
		return nil, err
	}
	if cache, ok := c.nodes.(*state.Cache); ok && base != nil {
		edits := make([]state.Edit, len(keys))
		for i, k := range keys {
			edits[i] = state.Edit{Key: k, Value: expected[i], Delete: expected[i] == nil}
		}
		// Should it fail, as where a row would be too long, more is read.
		_, _ = c.state(*base).Update(ctx, cache.Through(state.NewOverlay(nil)), edits, c.Workers.Workers())
	}
	return c.rowsAt(ctx, c.source, keys)
}

// single returns the common block of the two sides, nil if there are several, or none.
func (c *common) single(ctx context.Context) (*branch.Block, error) {
	blocks, _, err := c.blocks(ctx, [2]map[object.Hash]bool{})
	if err != nil || len(blocks) != 1 {
		return nil, err
	}
	b, err := c.Chain.Block(ctx, blocks[0].ID)
	return &b, err
}

// changes returns a walk over the rows below a prefix that the target has changed since the common state.
// Where there are several it finds none.
func (c *common) changes(ctx context.Context) func(prefix []byte, fn func(before, now []byte) error) error {
	return func(prefix []byte, fn func(before, now []byte) error) error {
		base, err := c.single(ctx)
		if err != nil || base == nil {
			return err
		}
		within := state.Span{From: prefix, To: key.PrefixEnd(prefix)}
		return state.DiffWithin(ctx, c.state(*base), c.state(c.target), within, func(_, before, now []byte) error { return fn(before, now) })
	}
}

// blocks returns the common blocks of the two sides, whose values leave out the heads given, and
// what the source has alone.
func (c *common) blocks(ctx context.Context, without [2]map[object.Hash]bool) ([]ancestry.Block, map[object.Hash]ancestry.Block, error) {
	return c.walk(ctx, ancestry.Head{Block: c.target.Node(), Without: without[0]}, ancestry.Head{Block: c.source.Node(), Without: without[1]})
}

// walk returns the common blocks of two heads, and what the second one has alone.
func (c *common) walk(ctx context.Context, ours, theirs ancestry.Head) ([]ancestry.Block, map[object.Hash]ancestry.Block, error) {
	id := ours.ID.String() + ancestry.NameOf(ours.Without) + "/" + theirs.ID.String() + ancestry.NameOf(theirs.Without)
	w, known := c.found[id]
	if !known {
		var err error
		if w.common, w.alone, err = ancestry.Common(ctx, c.Chain.Node, ours, theirs); err != nil {
			return nil, nil, err
		}
		c.found[id] = w
	}
	return w.common, w.alone, nil
}

// wants returns the cells in which a head that one of the sides has left out at a cell would still change a
// row, nil for none, or has decided otherwise. What it is compared with is what either side has in common
// with it. If that is about a row, and both have it, it is about fields of it. What the transactions left out
// have added to a number counts also where the row has come to the same number.
func (c *common) wants(ctx context.Context, cell conflictsv1.Cell, row []byte, head object.Hash, left []branch.LeftOut, without [2]map[object.Hash]bool) ([]conflictsv1.Cell, error) {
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
	sums, err := c.missingSums(ctx, left, key[0], execution.Compared{Base: base[0].Base, Ours: row, Theirs: then[0]})
	if err != nil {
		return nil, err
	}
	changed = slices.Concat(changed, clashes, sums)
	if cell.Field == "" && len(changed) == 0 && (row == nil) != (then[0] == nil) {
		if open, err := c.decided(ctx, cell, b, row, both); !open || err != nil {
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
			if open, err := c.decided(ctx, cell, b, row, both); !open || err != nil {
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

// missingSums returns the fields in which a row has by itself what transactions that were left out have made
// by adding.
func (c *common) missingSums(ctx context.Context, left []branch.LeftOut, key []byte, row execution.Compared) ([]string, error) {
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

// decided says whether somebody has decided a dispute about a field between some blocks and a later one, and
// otherwise than a row has it.
func (c *common) decided(ctx context.Context, cell conflictsv1.Cell, b branch.Block, row []byte, before []ancestry.Block) (bool, error) {
	then, err := conflictsv1.Look(ctx, cell, c.state(b))
	if err != nil || len(then.Said) == 0 {
		return false, err
	}
	known, err := c.known(ctx, cell, before)
	if err != nil || !then.HasMore(known) {
		return false, err
	}
	same, err := c.sameCell(ctx, b, row, []byte(cell.Key), cell.Field)
	return !same, err
}

// known returns what some blocks record about a cell, together.
func (c *common) known(ctx context.Context, cell conflictsv1.Cell, blocks []ancestry.Block) (conflictsv1.Known, error) {
	trees := make([]state.Tree, len(blocks))
	for i := range blocks {
		b, err := c.Chain.Block(ctx, blocks[i].ID)
		if err != nil {
			return conflictsv1.Known{}, err
		}
		trees[i] = c.state(b)
	}
	return conflictsv1.Look(ctx, cell, trees...)
}

// sharedWith returns the newest blocks that a cell has taken into account both at a head and on either side.
func (c *common) sharedWith(ctx context.Context, cell conflictsv1.Cell, head branch.Block, without [2]map[object.Hash]bool) ([]ancestry.Block, error) {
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

// headAt returns a block as the head of what a cell has taken into account there.
func (c *common) headAt(ctx context.Context, b branch.Block, cell conflictsv1.Cell) (ancestry.Head, error) {
	head := ancestry.Head{Block: b.Node(), Without: map[object.Hash]bool{}}
	list, err := c.disputesAt(ctx, b)
	for i := range list {
		if at := list[i].Cell(); at == cell || at == cell.Row() {
			list[i].AddHeads(head.Without)
		}
	}
	return head, err
}

// disputesAt returns the cells that are in open dispute after a block.
func (c *common) disputesAt(ctx context.Context, b branch.Block) (list []branch.Dispute, err error) {
	list, known := c.disputes[b.ID]
	if !known {
		list, err = c.Disputes(ctx, b)
		c.disputes[b.ID] = list
	}
	return list, err
}

// bases says on what the source has done its transactions, by the blocks that their authors saw. What is not
// in it is of BasisOther.
func (c *common) bases(ctx context.Context) (map[object.Hash]execution.Basis, error) {
	base, err := c.single(ctx)
	if err != nil || base == nil {
		return nil, err
	}
	_, alone, err := c.blocks(ctx, [2]map[object.Hash]bool{})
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
	// Where the source has given another verdict than the common block, the two have met in some row.
	met := false
	err = branch.Decided(ctx, c.Chain.Account(*base), c.Chain.Account(c.source), func(_ uint64, _ object.Hash, ours, theirs []object.Run) error {
		for _, run := range ours {
			met = met || slices.ContainsFunc(runset.Clip(theirs, run), func(other object.Run) bool { return other.Verdict != run.Verdict })
		}
		return nil
	})
	for at := c.source.Node(); err == nil && !met; at, err = c.Chain.Node(ctx, at.Parent) {
		if _, after := out[at.ID]; !after {
			out[at.ID] = execution.BasisOlder
		}
		if _, only := alone[at.ID]; !only || at.Parent.IsZero() {
			break
		}
	}
	return out, err
}

// rows returns the rows of the common state, with the cells on which several common blocks
// disagree apart. The sides' values leave out the heads given.
func (c *common) rows(ctx context.Context, keys [][]byte, without [2]map[object.Hash]bool) ([]execution.Compared, error) {
	blocks, _, err := c.blocks(ctx, without)
	if err != nil {
		return nil, err
	}
	return c.rowsOf(ctx, keys, blocks, 0)
}

// deepestBase is how often common blocks that disagree are compared with what they have in
// common themselves. Beyond it they count as disagreeing.
const deepestBase = 8

// rowsOf returns the rows of blocks merged with each other: what one of them has changed since
// what they have in common counts, and what several have changed differently is a clash.
func (c *common) rowsOf(ctx context.Context, keys [][]byte, blocks []ancestry.Block, depth int) ([]execution.Compared, error) {
	out := make([]execution.Compared, len(keys))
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

// join merges the rows of one more common block into those of the others.
func (c *common) join(ctx context.Context, keys [][]byte, out []execution.Compared, rows [][]byte, pair [2]branch.Block, depth int) error {
	first, next := pair[0], pair[1]
	differ := map[string][]int{} // by what they have in common
	before := map[string][]ancestry.Block{}
	for i := range rows {
		if bytes.Equal(out[i].Base, rows[i]) && (out[i].Base == nil) == (rows[i] == nil) {
			continue
		}
		var common []ancestry.Block
		if depth < deepestBase {
			var err error
			if common, err = c.between(ctx, conflictsv1.Cell{Key: string(keys[i])}, first, next); err != nil {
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
	for id, places := range differ {
		older, err := c.rowsOf(ctx, chosen(keys, places), before[id], depth+1)
		if err != nil {
			return err
		}
		for n, i := range places {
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

// withFields returns a row that two blocks have in common with the fields that have a history of their own
// there.
func (c *common) withFields(ctx context.Context, row, base []byte, first, next branch.Block, depth int) ([]byte, error) {
	for _, b := range []branch.Block{first, next} {
		list, err := c.disputesAt(ctx, b)
		if err != nil {
			return nil, err
		}
		for i := range list {
			cell := list[i].Cell()
			if cell.Key != string(row) || cell.Field == "" || base == nil || depth >= deepestBase {
				continue
			}
			blocks, err := c.between(ctx, cell, first, next)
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

// between returns the newest blocks that a cell has taken into account both in one block and in another.
func (c *common) between(ctx context.Context, cell conflictsv1.Cell, a, b branch.Block) ([]ancestry.Block, error) {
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

// has says whether the value of a cell on one side of the merge takes a head into account, given what
// it leaves out. No head is part of everything.
func (c *common) has(ctx context.Context, side branch.Block, without map[object.Hash]bool, head object.Hash) (bool, error) {
	if head.IsZero() {
		return true, nil
	}
	id := side.ID.String() + head.String() + ancestry.NameOf(without)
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
