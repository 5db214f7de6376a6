package cellwise

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// buildResult fills p.found from the merged rows and from t, the trial run that has found which transactions
// the rules or contracts reject.
func (p *planner) buildResult(t *trial) {
	for row, r := range p.ours.converted {
		p.conflicts.SetRow(row, r)
	}
	for _, row := range slices.Sorted(maps.Keys(p.contested)) {
		if merged := p.merge.Row(row); !t.frozen[row] {
			p.conflicts.SetRow(row, merged.Row)
			p.addChoices(row, merged)
		}
	}
	for i := range p.txs {
		p.addExclusion(t, &p.txs[i])
	}
	maps.Copy(p.clashes, p.found.Rulings) // the two have no transaction in common
	p.found.Rulings = p.clashes
	p.recordStatuses(t)
	p.orderSpans(t)

	earlier, err := conflictsv1.Removal(p.ctx, p.ours.state)
	p.fail(err)
	records, err := conflicts.RecordsOf(p.ctx, p.clashCells, p.ledger.Workers.Workers())
	p.fail(err)
	edits := slices.Concat(p.conflicts.Edits(), earlier, slices.Collect(maps.Values(t.rest)))
	byKey := func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) }
	slices.SortFunc(edits, byKey)
	p.found.Edits = lists.Merge(records, edits, byKey)
	p.openCells = append(slices.Clip(p.clashCells), p.conflicts.ListKnown()...)
	if p.hasCleanSides() { // otherwise the target may have open cells already
		p.found.Opened = p.openCells
	}
}

// addExclusion marks a transaction as excluded in the outcome that the merge computes for it
// ([execution.Ruling]). It does so if the transaction waits, or if its value is only listed as an alternative
// in a cell with an unresolved conflict.
func (p *planner) addExclusion(t *trial, in *incomingTx) {
	obstacle, waits := p.waiting[in.Tx]
	switch {
	case waits && obstacle == nil:
		p.found.Rulings[in.Tx] = &execution.Ruling{Exclusion: t.refusals[in.Tx]}
		return
	case waits:
		p.found.Rulings[in.Tx] = &execution.Ruling{Exclusion: p.cellExclusion(in, obstacle.Row, obstacle.Field)}
		return
	}
	ruling := p.found.Rulings[in.Tx]
	if ruling == nil || p.IsReplay {
		return
	}
	for _, row := range slices.Sorted(slices.Values(in.rowKeys())) {
		merged := p.merge.Row(row)
		for _, field := range slices.Sorted(maps.Keys(merged.Open)) { // an operation may write fields that it does not name
			isListed := slices.ContainsFunc(merged.Open[field].Listed(), func(a cellmerge.Alternative) bool { return a.By == in.Tx })
			if isListed { // for a hidden row, only the newest edit is listed
				ruling.Exclusion = p.cellExclusion(in, row, field)
				return
			}
		}
	}
}

// cellExclusion returns the exclusion for a transaction that a conflict in the given cell affects: the
// transaction waits, or its value is not the value that the cell shows.
func (p *planner) cellExclusion(in *incomingTx, row, field string) *object.Exclusion {
	shown := p.merge.Row(row).Shown()
	if _, waits := p.waiting[in.Tx]; !waits && field != cellmerge.Existence { // the value is listed, perhaps in a hidden row
		shown = p.merge.Row(row).Fields
	}
	x := &object.Exclusion{Reason: object.ReasonFieldChanged, Key: []byte(row), Field: field}
	switch resolution := p.resolver.answers[[2]string{row, field}]; {
	case resolution.Exclude && resolution.tx == in.Tx:
		x.Reason, x.Found = object.ReasonResolver, []byte(resolution.Words())
	case shown == nil:
		x.Reason, x.Field = object.ReasonRowGone, cellmerge.Existence
	case field == cellmerge.Existence:
		x.Reason, x.Found = object.ReasonRowChanged, rowcodec.VersionOf(shown)
	default:
		v, _ := rowcodec.Lookup(shown, field)
		x.Found = operation.SeenHash(v)
	}
	isOnRow := func(op operation.Op) bool { return string(op.Key) == row }
	at := slices.IndexFunc(in.ops, func(op operation.Op) bool { return isOnRow(op) && slices.Contains(op.Names(), x.Field) })
	if at < 0 {
		at = max(0, slices.IndexFunc(in.ops, isOnRow))
	}
	x.Op = uint64(at)
	return x
}

// addChoices adds the conflict resolutions in row that the merge's author has to sign. These are the values
// of forced transactions and, with --ours or --theirs, that side's value wherever the two sides show
// different values. Conflicts that the sides have only inherited from other branches stay unresolved, unless
// Sides.Settle decides them.
func (p *planner) addChoices(row string, merged *cellmerge.RowResult) {
	if p.chooseRival(row, merged) {
		return
	}
	chosen := map[string][]byte{}
	if p.Settle != nil && len(merged.Open) > 0 {
		maps.Copy(chosen, p.Settle(row, merged))
	}
	for field, cell := range merged.Open {
		if field == cellmerge.Existence && cell.HasRivals() {
			continue
		}
		if slices.Contains(merged.Forced, field) {
			chosen[field] = cell.Shown()
		} else if p.choosesSide() {
			ours, isOurs := merged.SideValue(0, field)
			theirs, isTheirs := merged.SideValue(1, field)
			if isOurs && isTheirs && !value.Equal(ours, theirs) {
				chosen[field] = map[object.Mode][]byte{object.ModeOurs: ours, object.ModeTheirs: theirs}[p.Mode]
			}
		}
	}
	p.noteOverridden(row, merged, chosen)
	existence, isChosen := chosen[cellmerge.Existence]
	switch {
	case isChosen && existence == nil:
		p.found.Carried = append(p.found.Carried, execution.Effect{Key: []byte(row), Kind: execution.EffectDelete})
		return
	case isChosen && merged.IsHidden():
		p.found.Carried = append(p.found.Carried, execution.Effect{Key: []byte(row), Kind: execution.EffectPut, Row: merged.Fields})
	case merged.IsHidden():
		return
	}
	e := execution.Effect{Key: []byte(row), Ensure: true}
	for _, field := range slices.Sorted(maps.Keys(chosen)) {
		if field != cellmerge.Existence {
			roweffect.AddField(&e, field, chosen[field])
		}
	}
	if len(e.Fields) > 0 || isChosen && !merged.IsHidden() {
		p.found.Carried = append(p.found.Carried, e)
	}
}

// recordStatuses updates the status of each transaction that waits, or has waited on either side.
func (p *planner) recordStatuses(t *trial) {
	for _, tx := range slices.Concat(p.statusesToMerge(), sortedTxs(p.merge.Left), sortedTxs(p.merge.Forced)) {
		s := cmp.Or(p.status(p.ours, tx), p.status(p.theirs, tx))
		if d, is := p.decisions[tx]; is {
			s.Decision = d
		}
		isAbsentOnBoth := p.status(p.ours, tx).IsAbsent && !p.Has(p.theirs.ID, tx) || p.status(p.theirs, tx).IsAbsent && !p.Has(p.ours.ID, tx)
		s.IsAbsent = isAbsentOnBoth || p.merge.Left[tx]
		p.conflicts.SetStatus(tx, p.completeStatus(t, tx, s))
	}
}

// completeStatus adds to the status s the cell whose conflict makes tx wait in this merge. It also adds the
// decision that the merge's author has made about tx, if any.
func (p *planner) completeStatus(t *trial, tx cellmerge.Tx, s conflicts.Status) conflicts.Status {
	if h := p.held[tx]; h != nil {
		return p.heldStatus(tx, h, s)
	}
	if _, waits := p.waiting[tx]; !waits {
		if p.merge.Forced[tx] {
			s.Decision, s.IsAbsent = s.Next(cellmerge.Done), false
		}
		return s
	}
	if p.Mode == object.ModeOurs && p.isInConflict(t, tx) {
		s.Decision = s.Next(cellmerge.GivenUp)
	}
	s.IsAbsent = true
	if p.status(p.ours, tx).Waits() { // keep the cell that the first exclusion recorded
		return s
	}
	x := p.found.Rulings[tx].Exclusion
	s.Row, s.Field = string(x.Key), x.Field
	// For a new rule that a row breaks, the cell to decide is the rule, not the row.
	ops := t.byTx[tx].ops
	isOnRow := func(op operation.Op) bool { return string(op.Key) == s.Row }
	if at := slices.IndexFunc(ops, func(op operation.Op) bool {
		return key.Kind(op.Key[0]) == key.KindSchema
	}); at >= 0 && !slices.ContainsFunc(ops, isOnRow) {
		s.Row, s.Field = string(ops[at].Key), append(ops[at].Names(), cellmerge.Existence)[0]
	}
	return s
}

// orderSpans lists the merge block's transactions in three groups:
//
//   - the transactions that run in the source's order;
//   - the transactions that had to be postponed until later transactions had run;
//   - the transactions that already have a verdict on the target, and that this merge takes back or drops.
func (p *planner) orderSpans(t *trial) {
	isLate := map[*incomingTx]bool{}
	for _, in := range t.late {
		isLate[in] = true
	}
	rest := p.txs
	addNext := func() {
		if in := &rest[0]; !isLate[in] {
			p.addTx(in)
		}
		rest = rest[1:]
	}
	for i := 0; p.sieve != nil && i < len(p.sieve.pieces); i++ {
		c := &p.sieve.pieces[i]
		for j, m := range c.marks {
			if m.hasPassed() {
				p.addSpan(branch.Span{Batch: c.batch, First: c.first + uint64(j), Count: 1, Merged: true})
			} else {
				addNext()
			}
		}
	}
	for len(rest) > 0 {
		addNext()
	}
	for _, in := range t.late {
		p.addTx(in)
	}
	for _, tx := range p.takenBack {
		p.addHeld(tx, p.held[tx])
	}
	isListed := map[cellmerge.Tx]bool{} // a repeated revert may have two entries
	for _, d := range p.decided {
		if isListed[d.Tx] || p.held[d.Tx] != nil {
			continue
		}
		isListed[d.Tx] = true
		ours, isDecided := p.verdict(p.ours, d.Tx)
		theirs, _ := p.verdict(p.theirs, d.Tx)
		if isDecided && ours != object.VerdictDropped && (p.undone[d.Tx] != nil || theirs == object.VerdictDropped) && p.isGivenUp(d.Tx) {
			p.addSpan(branch.Span{
				Batch: p.batch(d.Batch), First: d.Index, Count: 1, Merged: true, Again: true, Decided: true, Verdict: object.VerdictDropped,
			})
		}
	}
}

func (p *planner) isGivenUp(tx cellmerge.Tx) bool {
	s := p.conflicts.Status(tx)
	return s.IsAbsent && s.Said == cellmerge.GivenUp
}

// addTx adds a transaction to the block, unless it was already waiting on the target and keeps its verdict.
func (p *planner) addTx(in *incomingTx) {
	if h := p.held[in.Tx]; h != nil {
		p.addHeld(in.Tx, h)
		return
	}
	s := branch.Span{Batch: in.span.Batch, First: in.Index, Count: 1, Merged: in.span.Merged, Replayed: in.span.Replayed}
	_, waits := p.waiting[in.Tx]
	s.Again = s.Merged && p.Lacks(p.ours.ID, in.Tx)
	if s.Again {
		verdict, _ := p.verdict(p.ours, in.Tx)
		if p.merge.Left[in.Tx] && (!waits || verdict != object.VerdictDropped) {
			return
		}
	}
	isIdle := func(r *execution.Ruling) bool {
		return !waits && !s.Again && r != nil && len(r.Effects) == 0 && !p.merge.Forced[in.Tx]
	}
	switch excludedThere := s.Merged && in.span.Verdict == object.VerdictExcluded; {
	case s.Merged && in.span.Verdict == object.VerdictDropped:
		s.Decided, s.Verdict = true, object.VerdictDropped
	case excludedThere && (in.isOmitted || isIdle(p.found.Rulings[in.Tx]) || p.isInherited(in)):
		s.Decided, s.Verdict, s.Block = true, object.VerdictExcluded, in.span.Block
	case in.isOmitted: // the author's key is revoked
		s.Decided, s.Verdict = true, object.VerdictExcluded
	case p.merge.Left[in.Tx] && !waits:
		s.Decided, s.Verdict = true, object.VerdictDropped
	case p.hasOriginal(in):
		s.Decided, s.Verdict = true, object.VerdictNoop
	}
	p.addSpan(s)
}

// addSpan appends s, a [branch.Span] that holds a single transaction, to the planned merge block.
func (p *planner) addSpan(s branch.Span) {
	s.Order, s.Mode = 1, p.Mode
	if !s.Decided {
		s.Reconciled, s.Resolving = p.found, p.Resolving
	}
	p.found.Spans = branch.AppendSpan(p.found.Spans, s)
}
