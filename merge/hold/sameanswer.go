package hold

import (
	"bytes"
	"maps"
	"slices"

	"aergo/branch/runset"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// Two people may each say that both of two equal sales count. Each answer replaces the waiting sale by the
// same increment, and one of them must go. Nobody needs to choose which, so the later one is discarded. That
// must not depend on who merges: two clones that each discarded the other's would lose the sale.

// discardSameAnswers does that for the clashes of findRepetitions, and returns the other clashes.
func (r *round) discardSameAnswers(clashes []clash) []clash {
	if r.sides.IsReplay || r.sides.Mode == object.ModeOurs || r.sides.Mode == object.ModeTheirs {
		return clashes
	}
	isSettled := map[[2]object.Hash]bool{} // by the blocks of the two answers
	return slices.DeleteFunc(clashes, func(c clash) bool {
		if c.ours == nil {
			return false
		}
		blocks := [2]object.Hash{c.incoming.Position.Block, c.ours.Position.Block}
		if _, isKnown := isSettled[blocks]; !isKnown {
			spare := r.findSpareAnswer(c)
			for _, x := range spare {
				e := cell{row: string(x.Ops[0].Key)}.explain(wordsRepeated)
				e.Fate = object.FateDiscarded
				r.hold(x, e)
			}
			isSettled[blocks] = spare != nil
		}
		return isSettled[blocks]
	})
}

// findSpareAnswer returns the transactions of the later of a clash's two blocks. It returns nil unless these
// are the same answer, and nothing is built on the later one.
func (r *round) findSpareAnswer(c clash) []*change {
	kept, spare, keeper, loser := c.ours, c.incoming, r.Target(), r.Source()
	if spare.Position.Compare(kept.Position) < 0 {
		kept, spare, keeper, loser = spare, kept, loser, keeper
	}
	originals := r.ListReplaced(spare)
	if r.KeepsTarget && spare == c.ours || !maps.EqualFunc(originals, r.ListReplaced(kept), slices.Equal) || r.haveAdditions(originals) {
		return nil
	}

	blockOf := func(of *change, side, other cellmerge.Block) []*change {
		isElsewhere := func(x *change) bool { return x.Position.Block != of.Position.Block }
		return cellwise.InOrder(slices.DeleteFunc(r.ReadReplacements(side, other), isElsewhere))
	}
	stays, goes := blockOf(kept, keeper, loser), blockOf(spare, loser, keeper)
	isSame := func(a, b *change) bool {
		_, isHeld := r.list.entries[a.Tx]
		mayStay := !isHeld && r.Status(a.Tx).Said != cellmerge.GivenUp
		return a.Ops != nil && mayStay && r.mayHold(b) && slices.EqualFunc(a.Ops, b.Ops, isSameEdit)
	}
	isLater := func(x *change) bool { return x.Position.Block != spare.Position.Block && r.past.Saw(x.Tx, spare.Tx) }
	rows := rowsOf(goes)
	for _, work := range lineage.GroupByKey(r.ReadOnlyIn(loser, keeper, rows), rows) {
		if slices.ContainsFunc(work, func(s step) bool { return isLater(s.Change) }) {
			return nil
		}
	}
	if len(goes) == 0 || !slices.EqualFunc(stays, goes, isSame) {
		return nil
	}
	return goes
}

// haveAdditions reports whether one of some transactions adds to a cell. Their replacement is then a split
// or an amendment, and no answer.
func (r *round) haveAdditions(all runset.Set) bool {
	var txs []cellmerge.Tx
	for batch, runs := range all {
		for _, run := range runs {
			for i := range run.Count {
				txs = append(txs, cellmerge.Tx{Batch: batch, Index: run.First + i})
			}
		}
	}
	return slices.ContainsFunc(r.readAll(txs), hasAdditions)
}

// isSameEdit reports whether two operations do the same to an existing row.
func isSameEdit(a, b operation.Op) bool {
	isSameArg := func(x, y operation.Arg) bool { return x.Name == y.Name && bytes.Equal(x.Value, y.Value) }
	isEdit := a.Code == operation.Incr || a.Code == operation.Put && a.SawRow
	return isEdit && a.Code == b.Code && bytes.Equal(a.Key, b.Key) && slices.EqualFunc(a.Fields, b.Fields, isSameArg)
}
