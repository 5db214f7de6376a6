package hold

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// Retry says whether a merge asks for the transactions that wait on its target. One that applies unasked may
// do harm: its author may have paid in another way since.
type Retry int

// The kinds of Retry. A person's decision about a transaction or its rival counts in all of them.
const (
	RetrySameBranch Retry = iota // those that came from the branch which is now merged again
	RetryNone
	RetryAll
)

// followDisplacements holds the transactions that someone has displaced on one side, where the other side
// does not know that yet.
func (r *round) followDisplacements() {
	for _, d := range r.Decided() {
		decider, other := r.source(), r.target()
		if d.Ours.Round > d.Theirs.Round {
			decider, other = other, decider
		}
		s := r.StatusAt(decider, d.Tx)
		isOverruled := other == r.source() && r.prefersSource() || other == r.target() && r.sides.Mode == object.ModeOurs
		if d.Ours.Join(d.Theirs).Said != cellmerge.Displaced || !s.IsAbsent || !r.past.Has(other, d.Tx) || isOverruled {
			continue
		}
		if c := r.Read(d.Tx); c != nil {
			r.hold(c, cell{s.Row, s.Field}.conflict(object.FateWaits))
		}
	}
}

// holdUnasked keeps transactions waiting that the merge would apply although nobody has asked for that.
func (r *round) holdUnasked() {
	unasked := r.findUnasked()
	if !slices.ContainsFunc(unasked, func(tx cellmerge.Tx) bool { return !r.Status(tx).IsAbsent }) {
		return
	}
	for _, c := range r.readAll(unasked) { // all of them, since holding one may make room for the next
		if r.isApplied(c) && r.KeepsTarget && c.IsAtomic {
			r.condemn(r.StatusAt(r.target(), c.Tx).Row, "a change that was refused earlier would be applied unasked")
		}
		r.hold(c, entry{HoldCause: object.HoldCause{Reason: object.ReasonHeld, Words: "it waits for a decision"}})
	}
}

// findUnasked returns the transactions that wait on the target, are in effect on the source, and must not be
// tried again.
func (r *round) findUnasked() []cellmerge.Tx {
	if r.Retry == RetryAll || r.prefersSource() || r.sides.Mode == object.ModeOurs && r.Retry == RetrySameBranch {
		return nil
	}
	decidedRows := sync.OnceValue(r.findDecidedRows)
	return slices.DeleteFunc(r.LackedBy(r.target(), r.source()), func(tx cellmerge.Tx) bool {
		s := r.StatusAt(r.target(), tx)
		isDecided := r.StatusAt(r.source(), tx).Round > s.Round || r.Status(tx).Said == cellmerge.GivenUp
		return !s.Waits() || isDecided || r.Retry == RetrySameBranch && r.cameFromSource(tx) || decidedRows()[s.Row]
	})
}

// cameFromSource reports whether tx was made on the source's branch, or came with a merge of that branch.
func (r *round) cameFromSource(tx cellmerge.Tx) bool {
	isOfSource := func(b cellmerge.Block) bool { return r.Header(b).Branch == r.sides.Source.Branch && r.past.Has(b, tx) }
	if slices.ContainsFunc(r.past.Bases(r.target(), r.source()), isOfSource) {
		return true
	}
	c := r.Read(tx)
	return c != nil && isOfSource(c.Position.Block)
}

// findDecidedRows returns the rows on which the source brings a decision against the target: it has taken
// back a transaction, or resolved an open cell.
func (r *round) findDecidedRows() map[string]bool {
	rows := map[string]bool{}
	for _, d := range r.Decided() {
		if r.past.Has(r.target(), d.Tx) && r.Status(d.Tx).IsAbsent {
			for _, row := range d.Rows {
				rows[row] = true
			}
		}
	}
	for _, c := range r.incoming(nil) {
		if r.past.Lacks(r.target(), c.Tx) {
			continue
		}
		for _, op := range c.Ops {
			row := string(op.Key)
			if c.ByMerge || len(r.past.Open(r.past.Before(c.Tx), row)) > len(r.past.Open(c.Position.Block, row)) {
				rows[row] = true
			}
		}
	}
	return rows
}

// AllowsForward reports whether the target may take the place of source, its descendant, without applying a
// waiting transaction unasked.
func (p Policy) AllowsForward(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	if p.Retry == RetryAll || !editions.Of(l.Edition).CellMerge {
		return true, nil
	}
	outcome, err := cellwise.TryForward(ctx, l, target, source)
	if err != nil {
		return false, err
	}
	j := &job{Policy: p, sides: branch.Sides{Target: target, Source: source}}
	r := &round{job: j, Outcome: outcome, past: outcome.History(), onlyJudges: true}
	if !editions.Of(l.Edition).Holds {
		r.holdUnasked()
		return r.wrong == nil, r.Err()
	}
	unasked := r.findUnasked()
	return len(unasked) == 0, r.Err()
}

// holdOverridden takes back the whole of a transaction if a choice replaces one of its values, and its other
// parts may exist for the sake of that value.
func (r *round) holdOverridden() {
	claims := slices.Concat(r.Displaced, r.Overridden())
	slices.SortFunc(claims, func(a, b cellwise.Claim) int {
		return cmp.Or(a.Compare(b.Tx), cmp.Compare(a.Row, b.Row), cmp.Compare(a.Field, b.Field))
	})
	for _, claim := range slices.CompactFunc(claims, func(a, b cellwise.Claim) bool { return a.Tx == b.Tx }) {
		c := r.Read(claim.Tx)
		if c == nil || !c.IsAtomic || !r.isApplied(c) || !hasUnlikeParts(c.Ops) {
			continue
		}
		r.condemn(claim.Row, halved)
		at := cell{claim.Row, claim.Field}
		if r.mayHold(c) {
			r.hold(c, at.conflict(object.FateDisplaced))
			continue
		}
		rows := map[string]bool{claim.Row: true} // it cannot be taken back, so its rivals must wait
		for _, rival := range r.applied(append(r.incoming(rows), r.appliedSince([]*change{c}, rows)...)) {
			if !r.past.Saw(rival.Tx, c.Tx) && !r.past.Saw(c.Tx, rival.Tx) {
				r.hold(rival, at.conflict(object.FateWaits))
			}
		}
	}
}

const halved = "a change would be left half applied"

// hasUnlikeParts is true for a cancellation that returns stock, and false for a statement that treats many
// rows alike, one of which may well be overruled. Changes of schemas have their own conflicts.
func hasUnlikeParts(ops []operation.Op) bool {
	isDefinition := func(op operation.Op) bool { return op.Code == operation.Define }
	isUnlike := func(op operation.Op) bool {
		return op.Table != ops[0].Table || op.Code.IsDelta() != ops[0].Code.IsDelta()
	}
	return slices.ContainsFunc(ops, isUnlike) && !slices.ContainsFunc(ops, isDefinition)
}
