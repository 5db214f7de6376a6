package hold

import (
	"cmp"
	"slices"
	"sync"

	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// Each side is examined by itself, and only for what this merge leaves out. If a side already has a
// transaction without the one that it was built on, a person has picked or replayed it there.

// holdNewDependents follows up the holds of this round. If the target has changed, incoming transactions may
// wait for nothing, and must be merged again before they lead a group.
func (r *round) holdNewDependents() {
	if r.hasTakenBack {
		r.holdTargetDependents()
	} else if !r.sides.IsReplay {
		r.holdSourceDependents()
	}
}

// holdTargetDependents takes back what was built on the transactions that the target loses.
func (r *round) holdTargetDependents() {
	if !r.loses(r.Target()) {
		return
	}
	isOneSided := func(tx cellmerge.Tx) bool { return !r.past.Has(r.Target(), tx) || !r.past.Has(r.Source(), tx) }
	shared := r.readAll(slices.DeleteFunc(slices.Clone(r.list.order), isOneSided))
	own := cellwise.InOrder(r.ReadOnlyIn(r.Target(), r.Source(), nil))
	changes := cellwise.InOrder(slices.Concat(own, r.appliedSince(shared, nil), r.findSharedDependents(own)))
	if rest := r.findLostParts(changes); rest != nil {
		r.keep(rest...)
		r.hasChanged = true
		return
	}

	g := newGraph(r)
	g.addAll(changes)
	for _, group := range g.groups {
		leader := group.members[0]
		if slices.ContainsFunc(group.members, func(m *member) bool { return r.stays[m.Tx] }) && !r.stays[leader.Tx] {
			r.keep(leader.Tx)
			r.hasChanged = true
			return
		}
	}
	g.holdGroups()
}

// findSharedDependents returns transactions of both sides that may have lost their foundation, since one of
// the target's changes is left out. One that the source has picked stands on the source's own work, unless
// some of that is left out too. A revert never makes sense alone.
func (r *round) findSharedDependents(changes []*change) []*change {
	lost := slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { return !r.isLeftOut(c) })
	if r.loses(r.Source()) {
		return r.appliedSince(lost, nil)
	}
	lost = slices.DeleteFunc(lost, func(c *change) bool { return !hasAdditions(c) })
	isLost := txsOf(lost)
	return slices.DeleteFunc(r.appliedSince(lost, nil), func(c *change) bool { return !isLost[originalOf(c)] })
}

// holdSourceDependents holds the incoming transactions that were built on one that is left out.
func (r *round) holdSourceDependents() {
	if r.sides.IsReplay {
		r.holdReplayedDependents(false)
		return
	}
	if r.hasSearchedSource || !r.loses(r.Source()) {
		return
	}
	r.hasSearchedSource = true
	g := newGraph(r)
	if r.IsPartial() || r.rounds > minRoundsForForecast {
		g.foresee = r.newForecast()
	}
	g.addAll(r.incoming(nil))
	g.holdGroups()
}

// minRoundsForForecast keeps forecasts out of small merges, where the rules may find a better order.
const minRoundsForForecast = 3

// newForecast returns a function that tells, of one incoming transaction after another, whether a rule will
// refuse it once the dependents so far are held. Holding a cancellation may leave too little stock for the
// next sale, which has a cancellation too, and each would otherwise take a round. It is trusted only about
// rows whose rule is refusing something now.
func (r *round) newForecast() func(*change) *object.Exclusion {
	isRefusing := map[string]bool{}
	for _, x := range r.refusedByRules() {
		isRefusing[string(x.Key)] = true
	}
	if len(isRefusing) == 0 || r.loses(r.Target()) {
		return nil
	}
	run := r.Rehearse()
	return func(c *change) *object.Exclusion {
		if x := run(c); x != nil && x.Reason == object.ReasonRule && isRefusing[string(x.Key)] {
			return x
		}
		return nil
	}
}

// refusedByRules returns the transactions that a rule refuses, and that are not held yet.
func (r *round) refusedByRules() map[cellmerge.Tx]*object.Exclusion {
	refused := map[cellmerge.Tx]*object.Exclusion{}
	for tx, ruling := range r.Rulings {
		if _, isHeld := r.list.entries[tx]; !isHeld && ruling.Exclusion != nil && ruling.Exclusion.Reason == object.ReasonRule {
			refused[tx] = ruling.Exclusion
		}
	}
	return refused
}

func causeOfRefusal(x *object.Exclusion) object.HoldCause {
	return object.HoldCause{Reason: x.Reason, Row: string(x.Key), Field: x.Field, Words: string(x.Found)}
}

// holdUnfounded holds the preferred transactions that were built on one that stays left out. They must not
// displace anything.
func (r *round) holdUnfounded() {
	switch {
	case r.sides.IsReplay:
		r.holdReplayedDependents(true)
	case r.prefersSource():
		r.holdSourceDependents()
		r.hasSearchedSource = r.hasChanged
	}
}

func (r *round) holdReplayedDependents(isHopeful bool) {
	asked := r.incoming(nil)
	if r.missing == nil {
		var missing []cellmerge.Tx
		for _, c := range r.ends(asked) {
			missing = append(missing, r.LackedBy(r.Target(), c.Position.Block)...)
		}
		isAsked := txsOf(asked)
		slices.SortFunc(missing, cellmerge.Tx.Compare)
		r.missing = r.newRowIndex(slices.DeleteFunc(slices.Compact(missing), func(tx cellmerge.Tx) bool { return isAsked[tx] }))
	}
	g := newGraph(r)
	g.isAskedFor, g.isHopeful = true, isHopeful
	g.addAll(r.withRelated(r.missing, append(asked, r.readAll(r.list.order)...)))
	g.holdGroups()
}

// addAll finds the groups among the ordered transactions of one side.
func (g *graph) addAll(changes []*change) {
	twins := sync.OnceValue(g.findAppliedReverts)
	isOut := func(c *change) bool { return g.isLeftOut(c) && !(g.isHopeful && g.mayYetApply(c)) }
	for unit := range g.split(changes) {
		c := unit[0]
		if mark, ok := c.Body.Revert(); ok && g.Status(c.Tx).Said == cellmerge.GivenUp && g.hasTwin(c, twins()[mark]) {
			continue
		}
		if g.isReplacedMigration(unit) {
			continue
		}
		l := g.findUnitLink(unit)
		switch culprit := g.scripts[c.Tx].findInWhole(unit, isOut); {
		case culprit != nil:
			g.addUnit(unit, l).culprit = culprit
		case l.on != nil && !(g.isAskedFor && len(unit) == 1 && g.standsAlone(c, l)):
			g.addUnit(unit, l)
		case len(unit) > 1:
			g.foresee = nil // it would have to follow the migration
		case g.foresee != nil:
			if x := g.foresee(c); x != nil {
				g.addUnit(unit, l).refusal = x
			}
		}
	}
}

// standsAlone reports whether c is a single value, which a person may well want without the one that it has
// replaced.
func (g *graph) standsAlone(c *change, l link) bool {
	return !c.IsAtomic && l.kind < editsNewRow && !g.lives.IsChoice(c)
}

// findAppliedReverts returns the reverts that one side has, and that are in effect after the merge.
func (r *round) findAppliedReverts() map[object.Revert][]*change {
	byMark := map[object.Revert][]*change{}
	for _, c := range r.applied(append(r.incoming(nil), r.unseen(nil)...)) {
		if mark, ok := c.Body.Revert(); ok {
			byMark[mark] = append(byMark[mark], c)
		}
	}
	return byMark
}

// hasTwin reports whether one of others has done the work of the revert c, which is then not missing.
func (r *round) hasTwin(c *change, others []*change) bool {
	return slices.ContainsFunc(others, func(x *change) bool { return r.areConcurrent(c.Tx, x.Tx) })
}

// holdGroups holds each group that has a dependent, under its leader's cell. It holds the leader too, which
// might otherwise apply in the next round, and leave its dependents waiting for nothing.
func (g *graph) holdGroups() {
	for _, group := range g.groups {
		leader := group.members[0]
		if len(group.members) == 1 && leader.link.on == nil {
			continue
		}
		cause := g.causeOf(leader)
		dependent := entry{object.HoldCause{Reason: object.ReasonDependent, Row: cause.Row, Field: cause.Field}, leader.Tx}
		if cause.Fate == object.FateDisplaced {
			dependent.Fate = cause.Fate
		}
		// A clone does not discard what its origin has applied, and a replay what a person has asked for.
		if group.closer != nil && g.Retry != RetryAll && (!g.sides.IsReplay || g.past.Has(g.Target(), leader.Tx)) {
			cause.Fate, cause.Words, dependent.Fate = object.FateDiscarded, "", object.FateDiscarded
		}
		for _, m := range group.members {
			switch s := g.Status(m.Tx); {
			case s.Said == cellmerge.GivenUp && (s.IsAbsent || m.link.on == nil):
				if g.sides.Mode == object.ModeOurs && g.Rulings[m.Tx] != nil { // this merge has given it up
					g.holdAlone(m.change, entry{HoldCause: object.HoldCause{Fate: object.FateDiscarded, Reason: object.ReasonOurs}})
				}
			case m.link.on == nil:
				g.holdAlone(m.change, entry{HoldCause: cause})
			case cause.Fate == object.FateDiscarded && areOne(m.change, leader.change),
				cause.Fate == object.FateDiscarded && !g.sides.IsReplay && g.lives.IsChoice(m.change): // nothing is left to choose
				g.holdAlone(m.change, entry{object.HoldCause{Fate: cause.Fate, Reason: object.ReasonDependent}, leader.Tx})
			default:
				g.holdAlone(m.change, dependent)
			}
		}
	}
}

// causeOf returns why the leader of a group is left out.
func (g *graph) causeOf(leader *member) object.HoldCause {
	tx := cmp.Or(leader.culprit, leader.change).Tx
	if e, ok := g.list.entries[tx]; ok {
		return e.HoldCause
	}
	if leader.refusal != nil {
		return causeOfRefusal(leader.refusal)
	}
	s := g.Status(tx)
	cause := object.HoldCause{Reason: object.ReasonHeld, Row: s.Row, Field: s.Field}
	if s.Said == cellmerge.GivenUp {
		cause.Fate = object.FateDiscarded
	}
	if ruling := g.Rulings[tx]; ruling != nil && ruling.Exclusion != nil {
		cause.Reason = ruling.Exclusion.Reason
		if cause.Reason == object.ReasonRule {
			cause.Words = string(ruling.Exclusion.Found)
		}
	}
	if at := slices.IndexFunc(leader.group.members, func(m *member) bool { return m.link.row != "" }); cause.Row == "" && at >= 0 {
		cause.Row = leader.group.members[at].link.row
	}
	return cause
}

func hasAdditions(c *change) bool {
	return slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return op.Code.IsDelta() })
}
