package hold

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// A person may discard a waiting transaction, and sign a changed copy in the same block, as a split does.
// That copy is a replacement. Another person may meanwhile apply the original, or sign a replacement too:
//
//	waits:  t: incr 1 fee=5; incr 2 fee=5
//	ours:   t is discarded, for s: incr 1 fee=5
//	theirs: t is applied
//
// Values that both set clash anyway, but additions would count twice. So of a transaction and its
// replacements, at most one that adds is in effect.

const wordsRepeated = "the same change has been applied already, in another form, and would count twice"

// holdRepeated holds the loser of each two forms of one transaction.
func (r *round) holdRepeated() {
	incoming := r.findRepeatable()
	f := newClashFinder(r, r.prefersSource())
	for _, c := range r.discardSameAnswers(r.findRepetitions(incoming, r.unseen)) {
		if c.ours == nil {
			r.hold(c.incoming, c.explain(c.words))
		} else {
			f.found = append(f.found, c)
		}
	}
	f.holdLosers(incoming)
}

// findRepeatable returns the incoming transactions of which the target may have another form.
func (r *round) findRepeatable() []*change {
	if r.sides.IsReplay {
		return r.incoming(nil)
	}
	revived := slices.DeleteFunc(r.LackedBy(r.Target(), r.Source()), func(tx cellmerge.Tx) bool { return r.Status(tx).IsAbsent })
	return cellwise.InOrder(append(r.ReadReplacements(r.Source(), r.Target()), r.readAll(revived)...))
}

// FindRepeated returns those of some waiting transactions whose additions are in effect at head in another
// form, or repeat those of an earlier one. They must not be replaced once more.
func FindRepeated(ctx context.Context, l *branch.Ledger, head branch.Block, waiting []cellmerge.Tx) (map[cellmerge.Tx]bool, error) {
	r, err := Policy{}.compare(ctx, l, head, head)
	if err != nil {
		return nil, err
	}
	changes, isRepeated := r.readAll(waiting), map[cellmerge.Tx]bool{}
	for _, c := range r.findRepetitions(changes, func(rows map[string]bool) []*change { return r.appliedSince(changes, rows) }) {
		isRepeated[c.incoming.Tx] = true
	}
	return isRepeated, r.Err()
}

// findRepetitions returns a clash for each row to which one of incoming adds, and another form of it too.
// The clash has no ours if that form is an earlier one of incoming. readOurs returns the target's
// transactions on some rows.
func (r *round) findRepetitions(incoming []*change, readOurs func(rows map[string]bool) []*change) (found []clash) {
	rows := map[string]bool{}
	for _, c := range incoming {
		for _, op := range c.Ops {
			if op.Code.IsDelta() {
				rows[string(op.Key)] = true
			}
		}
	}
	if len(rows) == 0 {
		return nil
	}

	theirs, ours := lineage.GroupByKey(incoming, rows), lineage.GroupByKey(r.applied(readOurs(rows)), rows)
	index := formIndex{r.Outcome, map[object.Hash]runset.Set{}, map[[2]object.Hash]bool{}}
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		onTarget, earlier := newAdders(index), newAdders(index)
		for _, s := range ours[row] {
			onTarget.add(s)
		}
		for _, s := range theirs[row] {
			if rival := onTarget.findForm(s); rival != nil || earlier.findForm(s) != nil {
				found = append(found, clash{cell: cell{row: row}, incoming: s.Change, ours: rival, words: wordsRepeated})
			}
			earlier.add(s)
		}
	}
	return found
}

// adders holds transactions that add to one row. There may be very many, so it compares only one replacement
// of each block, and each such block with the others only once.
type adders struct {
	formIndex
	plain, replacements []*change
	searched            map[object.Hash]int // by block, how many of plain it has not replaced
}

func newAdders(index formIndex) *adders {
	return &adders{formIndex: index, searched: map[object.Hash]int{}}
}

func (a *adders) add(s step) {
	switch last := len(a.replacements) - 1; {
	case !s.Op.Code.IsDelta(): // it cannot count twice
	case len(a.listOriginals(s.Change)) == 0:
		a.plain = append(a.plain, s.Change)
	case last < 0 || a.replacements[last].Position.Block != s.Position.Block:
		a.replacements = append(a.replacements, s.Change)
	}
}

// findForm returns another form of the transaction of s, or nil.
func (a *adders) findForm(s step) *change {
	if !s.Op.Code.IsDelta() {
		return nil
	}
	isForm := func(c *change) bool { return a.haveOneOriginal(s.Change, c) }
	if at := slices.IndexFunc(a.replacements, isForm); at >= 0 {
		return a.replacements[at]
	}
	for block := s.Position.Block; a.searched[block] < len(a.plain) && len(a.listOriginals(s.Change)) > 0; a.searched[block]++ {
		if c := a.plain[a.searched[block]]; isForm(c) {
			return c
		}
	}
	return nil
}

// formIndex tells which transactions are forms of one another. Its caches are by block.
type formIndex struct {
	*cellwise.Outcome
	originals map[object.Hash]runset.Set
	overlaps  map[[2]object.Hash]bool
}

func (x formIndex) listOriginals(c *change) runset.Set {
	if x.originals[c.Position.Block] == nil {
		x.originals[c.Position.Block] = x.ListReplaced(c)
	}
	return x.originals[c.Position.Block]
}

// haveOneOriginal reports whether one of two transactions has replaced the other, or both a third. A block
// may replace many transactions, and does not say which by which. So this may be true by chance.
func (x formIndex) haveOneOriginal(a, b *change) bool {
	ofA, ofB := x.listOriginals(a), x.listOriginals(b)
	if isAmong(b, ofA) || isAmong(a, ofB) {
		return true
	}
	blocks := [2]object.Hash{a.Position.Block, b.Position.Block}
	if len(ofA) == 0 || len(ofB) == 0 || blocks[0] == blocks[1] {
		return false
	}
	if _, isKnown := x.overlaps[blocks]; !isKnown {
		x.overlaps[blocks] = overlap(ofA, ofB)
	}
	return x.overlaps[blocks]
}

// isAmong reports whether c is one of originals, or restores one by reverting its revert.
func isAmong(c *change, originals runset.Set) bool {
	if mark, ok := c.Body.Revert(); ok && mark.Restores && originals.Has(mark.Original.Batch, mark.Original.Index) {
		return true
	}
	return originals.Has(c.Batch, c.Index)
}

// overlap reports whether two sets have a transaction in common.
func overlap(a, b runset.Set) bool {
	for batch, runs := range a {
		if both := slices.Concat(runs, b[batch]); runset.Count(runset.Union(both)) < runset.Count(both) {
			return true
		}
	}
	return false
}
