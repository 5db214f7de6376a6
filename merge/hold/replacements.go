package hold

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// A revert names the original transaction, and knows nothing of a replacement (see repeated.go):
//
//	ours:   t is discarded, for s: incr 1 fee=5
//	theirs: t: incr 1 fee=5; incr 2 fee=5
//	        r: revert of t
//
// t and r cancel out, and are discarded together. s would then keep in effect what somebody has reverted,
// and nobody would be asked. So s waits, on whichever side it is.

const wordsReverted = "it splits or amends a change that has been reverted meanwhile"

// Replacement is a transaction that was signed in the place of another.
type Replacement struct {
	Original, By cellmerge.Tx
	change       *change
	row          string // both are on it
}

// holdReplacementsOfReverted holds the replacements whose original the other side has reverted.
func (r *round) holdReplacementsOfReverted() {
	if r.sides.IsReplay {
		return
	}
	switch r.sides.Mode {
	case object.ModeOurs:
		r.holdRevertedOn(r.Target(), r.Source(), object.FateDiscarded)
	case object.ModeTheirs:
		r.holdRevertedOn(r.Source(), r.Target(), object.FateDisplaced)
	default: // a revert is a person's decision, so the hold must spread to the side of the replacement
		r.holdRevertedOn(r.Target(), r.Source(), object.FateDisplaced)
		r.holdRevertedOn(r.Source(), r.Target(), object.FateDisplaced)
	}
}

// holdRevertedOn does that for the reverts on one side.
func (r *round) holdRevertedOn(reverter, replacer cellmerge.Block, fate object.Fate) {
	isGivenUp := func(tx cellmerge.Tx) bool { return r.Status(tx).IsAbsent && r.Status(tx).Said == cellmerge.GivenUp }
	lost := slices.DeleteFunc(r.LackedBy(replacer, reverter), func(tx cellmerge.Tx) bool { return !isGivenUp(tx) })
	if len(lost) == 0 {
		return
	}
	candidates := r.applied(r.ReadReplacements(replacer, reverter))
	if len(candidates) == 0 {
		return
	}

	originals := r.readAll(lost)
	reverts := r.findCancelled(originals, r.ReadOnlyIn(reverter, replacer, rowsOf(originals)))
	originals = slices.DeleteFunc(originals, func(c *change) bool {
		// A revert that waits is a conflict already, and one that the replacer knows has been decided.
		revert := reverts[c.Tx]
		return revert == nil || !isGivenUp(revert.Tx) || r.past.Lacks(replacer, revert.Tx)
	})
	for _, found := range r.pairReplacements(originals, candidates) {
		e := cell{row: found.row}.explain(wordsReverted)
		e.Fate = fate
		r.hold(found.change, e)
	}
}

// FindReplacements returns the replacements of some discarded transactions that are in effect at head, and
// have not been reverted.
func FindReplacements(ctx context.Context, l *branch.Ledger, head branch.Block, discarded []cellmerge.Tx) ([]Replacement, error) {
	r, err := Policy{}.compare(ctx, l, head, head)
	if err != nil {
		return nil, err
	}
	originals := r.readAll(discarded)
	later := r.appliedSince(originals, rowsOf(originals))
	found := r.pairReplacements(originals, later)

	replacements := lists.Map(found, func(x Replacement) *change { return x.change })
	reverts := r.findCancelled(replacements, later)
	return slices.DeleteFunc(found, func(x Replacement) bool { return reverts[x.By] != nil }), r.Err()
}

// findCancelled returns, for those of some transactions that later ones cancel out, the last of these.
func (r *round) findCancelled(changes, later []*change) map[cellmerge.Tx]*change {
	leads := txsOf(changes)
	g := newGraph(r)
	for _, c := range cellwise.InOrder(slices.Concat(changes, later)) {
		if leads[c.Tx] {
			g.add(c, link{})
		} else if l := g.findLink(c); l.on != nil {
			g.tryClose(g.add(c, l))
		}
	}

	closers := map[cellmerge.Tx]*change{}
	for _, group := range g.groups {
		if group.closer != nil {
			closers[group.members[0].Tx] = group.closer.change
		}
	}
	return closers
}

// pairReplacements returns those of candidates that have replaced one of originals. A block may replace many
// transactions, and does not say which by which, so a common row must do.
func (r *round) pairReplacements(originals, candidates []*change) (found []Replacement) {
	byRow := map[string][]*change{}
	for _, c := range originals {
		for _, op := range c.Ops {
			byRow[string(op.Key)] = append(byRow[string(op.Key)], c)
		}
	}
	index := formIndex{r.Outcome, map[object.Hash]runset.Set{}, nil}
	for _, c := range cellwise.InOrder(slices.Clone(candidates)) {
		replaced := index.listOriginals(c)
		if len(replaced) == 0 || r.lives.IsChoice(c) {
			continue
		}
		isReplaced := func(x *change) bool { return runset.Has(replaced[x.Batch], x.Index) }
		for _, row := range slices.Sorted(maps.Keys(rowsOf([]*change{c}))) {
			if at := slices.IndexFunc(byRow[row], isReplaced); at >= 0 {
				found = append(found, Replacement{byRow[row][at].Tx, c.Tx, c, row})
				break
			}
		}
	}
	return found
}

func rowsOf(changes []*change) map[string]bool {
	rows := map[string]bool{}
	for _, c := range changes {
		for _, op := range c.Ops {
			rows[string(op.Key)] = true
		}
	}
	return rows
}
