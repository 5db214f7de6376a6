package hold

import (
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
)

// The other checks reason about what authors have seen. But a call does not say which cells it changes, a
// cherry-pick brings a transaction without what its author saw, and the rules rebuild the rows of a
// transaction that is taken back from their whole history. So the last check does the bookkeeping. It starts
// from the target, books each transaction that comes or goes, and compares that with the result: for numbers
// (sums.go), and for the row under each key (rows.go).
//
// Where the two differ, the signer chooses the right value, if nothing that comes or goes is at fault.
// Otherwise what comes is held. Failing that, what goes is kept.

// auditor holds the accounts of the contested rows, except schemas.
type auditor struct {
	*round
	accounts map[cell]*account
	cells    []cell // those that have an account, in order
	keys     map[string]*rowLife
	merged   map[string][]byte // the rows that have accounts, after all calls

	isRebuilt bool // the rules have worked out rows of the target anew from their history
	isMixed   bool // there are calls, or operations that do more than change cells

	choices map[string][]execution.Effect // the signer's, by row
	kept    []cellmerge.Tx                // the transactions of the target that must stay

	// These are by fingerprint: those in effect before and after, and the last one that comes or goes.
	stable map[object.Hash][]*change
	moved  map[object.Hash]*change
}

// A posting is a transaction as the audit books it. Equal transactions of different authors are twins, and
// count once.
type posting struct {
	*change
	before        cellmerge.Block // the block that its author had
	was, is       bool            // in effect at the target, and after the merge
	isUnlike      bool            // see hasUnlikeParts
	hasStableTwin bool
	followsTwin   bool // an earlier twin comes or goes as it does
}

// traffic lists the transactions that change an account.
type traffic struct{ added, undone []*change }

// audit judges the signer's choices too, and so is the last check.
func (r *round) audit() {
	if r.IsPartial() || !r.mayHaveErred() {
		return
	}
	a := r.newAuditor()
	a.auditSums()
	if !r.hasChanged && a.kept == nil {
		for _, row := range slices.Sorted(maps.Keys(a.keys)) {
			a.auditRow(row, a.keys[row])
		}
	}
	switch {
	case a.kept == nil:
		return
	case r.sides.IsReplay:
		r.refusal = &cellwise.UndoError{Tx: a.kept[0]}
	default:
		r.keep(a.kept...)
		r.hasChanged = true
	}
}

// mayHaveErred is a quick test whether the merge needs an audit.
func (r *round) mayHaveErred() bool {
	if r.IsForced() || r.loses(r.Target()) || r.loses(r.Source()) {
		return true
	}
	deletes := func(op *cellmerge.CellOp) bool { return isAtomicWrite(op) && removesRow(op) }
	comesOrGoes := func(op *cellmerge.CellOp) bool { return makesRow(op) || removesRow(op) }
	for row := range r.ContestedRows() {
		merged, ours, theirs := r.MergedRow(row), r.past.Only(r.Target(), r.Source(), row), r.past.Only(r.Source(), r.Target(), row)
		isShown := merged.Shown() != nil
		isOurs, isTheirs := isShown == (merged.Ours.Shown() != nil), isShown == (merged.Theirs.Shown() != nil)
		// The rules can make a row come or go long after a creation or a deletion was discarded.
		isExplained := isOurs && (isTheirs || merged.Open != nil || slices.ContainsFunc(ours, comesOrGoes)) ||
			isTheirs && slices.ContainsFunc(theirs, comesOrGoes)
		survives := isShown && !isTheirs && slices.ContainsFunc(theirs, deletes)
		meetsCall := r.MayBeCalled(row) && slices.ContainsFunc(slices.Concat(ours, theirs), setsNumberAtomically)
		if !isExplained || survives || meetsCall {
			return true
		}
	}
	return false
}

// newAuditor books the transactions on the contested rows that only one side has, or that are taken back.
func (r *round) newAuditor() *auditor {
	a := &auditor{
		round: r, accounts: map[cell]*account{}, keys: map[string]*rowLife{}, choices: map[string][]execution.Effect{},
		stable: map[object.Hash][]*change{}, moved: map[object.Hash]*change{}, isRebuilt: r.IsForced() || r.loses(r.Target()),
	}
	rows := map[string]bool{}
	for row := range r.ContestedRows() {
		if !isSchema(row) {
			rows[row], a.keys[row] = true, &rowLife{}
		}
	}
	for _, e := range r.Carried {
		a.choices[string(e.Key)] = append(a.choices[string(e.Key)], e)
	}

	takenBack := slices.DeleteFunc(slices.Clone(r.list.order), func(tx cellmerge.Tx) bool { return !r.past.Has(r.Target(), tx) })
	incoming := r.incoming(rows)
	changes := cellwise.InOrder(slices.Concat(r.unseen(rows), r.findOverruledValues(incoming, rows), incoming, r.readAll(takenBack)))
	for _, c := range atomic(r.applied(changes)) {
		if r.past.Has(r.Target(), c.Tx) {
			a.stable[fingerprint(c)] = append(a.stable[fingerprint(c)], c)
		}
	}
	for _, c := range changes {
		a.book(c)
	}
	a.bookCalls()
	return a
}

// findOverruledValues returns the single values that both sides have, although the author of an incoming
// transaction had not. That transaction has waited on the target, and the source has chosen it since.
func (r *round) findOverruledValues(incoming []*change, rows map[string]bool) []*change {
	revived := slices.DeleteFunc(slices.Clone(incoming), func(c *change) bool { return !r.past.Lacks(r.Target(), c.Tx) })
	return slices.DeleteFunc(r.appliedSince(revived, rows), func(c *change) bool { return c.IsAtomic || !r.past.Has(r.Source(), c.Tx) })
}

func (a *auditor) book(c *change) {
	p := posting{change: c, before: a.past.Before(c.Tx), was: a.past.Has(a.Target(), c.Tx), is: a.isApplied(c)}
	p.isUnlike = a.hasUnlikeParts(c)
	isChoice := a.lives.IsChoice(c)
	if p.was != p.is && !isChoice {
		id := fingerprint(c)
		twin := a.moved[id]
		p.hasStableTwin = a.hasTwin(c, a.stable[id])
		p.followsTwin = twin != nil && a.areConcurrent(twin.Tx, c.Tx) && a.isApplied(twin) == p.is
		a.moved[id] = c
	}
	for i := range c.Ops {
		s := step{Change: c, Op: &c.Ops[i]}
		life, isEdit := a.keys[string(s.Op.Key)], s.Op.Code == operation.Incr || s.Op.Code == operation.Put && s.Op.SawRow
		a.isMixed = a.isMixed || !isEdit && !isChoice
		if life == nil {
			continue
		}
		life.book(s, a.lives.EventOf(s), p)
		switch {
		case isChoice:
			continue
		case isEdit:
			a.bookNumbers(s.Op, p)
		case p.was || p.is:
			life.isReset = true
		}
	}
}

// book enters a transaction that comes or goes.
func (t *traffic) book(p posting) {
	if p.is {
		t.added = append(t.added, p.change)
	} else {
		t.undone = append(t.undone, p.change)
	}
}

// stop holds what comes into an account, with the entry e. If nothing comes, it keeps what goes.
func (a *auditor) stop(t traffic, e entry) {
	for _, c := range t.added {
		a.hold(c, e)
	}
	if t.added != nil {
		return
	}
	for _, c := range t.undone {
		a.kept = append(a.kept, c.Tx, a.list.leaderOf(c.Tx))
	}
}

// choose lets the signer write a row after the merge.
func (a *auditor) choose(e execution.Effect) {
	a.Carried, a.choices[string(e.Key)] = append(a.Carried, e), append(a.choices[string(e.Key)], e)
}

// finalValues returns the values that a row shows after the signer's choices, or nil if there is no row.
func (a *auditor) finalValues(row string) map[string][]byte {
	merged := a.MergedRow(row)
	values, isShown := map[string][]byte{}, merged.Shown() != nil
	for name, v := range rowcodec.Fields(merged.Fields) {
		values[string(name)] = v
	}
	for _, e := range a.choices[row] {
		isShown = e.Kind != execution.EffectDelete
		for name, v := range rowcodec.Fields(e.Row) {
			values[string(name)] = v
		}
		for _, f := range e.Fields {
			values[f.Name] = f.Value
		}
	}
	if !isShown {
		return nil
	}
	return values
}
