package cellwise

import (
	"slices"

	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// Most of the time of a large merge goes into reading leaves. But if each side is a line of ordinary commits
// without calls, a row changes only by the operations that name it. Joining the two sides' operations by key
// then tells, for a row whose only incoming operation is a put, what its leaf would:
//
//	ours:   t1: put ada city=Bergen
//	theirs: t2: put ada city=Paris   which saw Oslo
//	        t3: put bob city=Milan   which saw Rome
//
// Row ada is contested, since t1 has written another value than t2 saw. The target does not name bob, so t3
// finds the very row on which the source has applied it. It is plain, and no rule about that row alone can
// refuse it. The invariant is that of the sieve: the planner gives the same Reconciliation, horizon included.

// A targetEdit stands for the target's new operations on a row.
type targetEdit struct {
	cellmerge.Tx
	// fields is nil unless there is only one, a put that is in no group.
	fields  []operation.Arg
	arePuts bool
}

// written returns what the put writes to a field, or nil.
func (e *targetEdit) written(field string) []byte {
	if at := slices.IndexFunc(e.fields, func(f operation.Arg) bool { return f.Name == field }); at >= 0 {
		return e.fields[at].Value
	}
	return nil
}

// readTarget calls noteTargetEdit for the target's new transactions, unless it has done so before.
func (p *planner) readTarget() {
	if p.targetPieces == nil {
		p.targetPieces, p.hasReadTarget = p.surveyOnlyOnTarget(p.noteTargetEdit), true
	}
}

// noteTargetEdit is a visitor that sets the field ours in the rows of one of the target's transactions.
func (p *planner) noteTargetEdit(_ *piece, id cellmerge.Tx, tx *object.Transaction, ops []operation.Op) {
	p.targetHasCalls = p.targetHasCalls || p.runsAgain(tx)
	for i := range ops {
		row := p.findRow(string(ops[i].Key))
		if row == nil {
			continue
		}
		edit := &allocate(&p.editSlab, 1)[0]
		edit.Tx, edit.arePuts = id, isPlainPut(&ops[i]) && (row.ours == nil || row.ours.arePuts)
		if row.ours == nil && len(ops) == 1 && tx.Group() == "" && edit.arePuts {
			edit.fields = slices.Clone(ops[i].Fields)
		}
		row.ours = edit
	}
}

// meetTarget is readTarget for a window.
func (w *window) meetTarget(pieces []piece) {
	w.eachWithin(pieces, w.keys, func(c *piece, in *incomingTx, ops []operation.Op) { w.noteTargetEdit(c, in.Tx, in.tx, ops) })
}

// mayJoin reads the target's transactions if that costs less than the leaves for so many incoming ones, and
// reports whether joinSides may be called. A merge that hardly fills a window has nothing to gain.
func (p *planner) mayJoin(incoming, window int) bool {
	if window == 0 || incoming < window/128 || len(p.Holds) > 0 {
		return false
	}
	rows, err := p.ours.state.Count(p.ctx)
	return !p.fail(err) && p.readLines(min(2*uint64(incoming), rows/4))
}

// readLines reports whether both sides are clean lines of ordinary commits without calls, and the target has
// at most limit transactions. It has then read these.
func (p *planner) readLines(limit uint64) bool {
	if p.hasCalls || !p.hasCleanSides() {
		return false
	}
	for b := p.ours.Block; p.err == nil && b.ID != p.common[0].ID; b = p.header(b.Parent) {
		if !p.isCommit(b) {
			return false
		}
		body, err := p.ledger.Body(p.ctx, b)
		if p.fail(err) || len(body.Orders) > 0 || body.Transactions() > limit {
			return false
		}
		limit -= body.Transactions()
	}
	p.readTarget()
	return !p.targetHasCalls && p.err == nil
}

// joinSides classifies the rows that need no leaf, and finds the transactions that need no trial. defined
// has the tables whose schemas change by incoming transactions that p.txs lacks.
func (p *planner) joinSides(defined map[string]bool) {
	sawBase, tables := p.descendantsOfBase(), map[string]plainTable{}
	for name := range p.tables {
		if k, _ := key.Schema(name); !defined[name] && p.findRow(string(k)) == nil { // the decoder has checked the name
			tables[name] = p.readPlainTable(name)
		}
	}
	p.fail(parallel.Each(p.ctx, p.ledger.Workers.Workers(), len(p.txs), func(i int) error {
		in := &p.txs[i]
		if in.isAlone() && in.tx.IsOrdinary() && sawBase[in.span.Batch.Mark.Block] && !p.contested[in.rows[0].key] {
			p.withOperations(in.tx, in.dict, func(ops []operation.Op) { in.join(&ops[0], tables[ops[0].Table]) })
		}
		return nil
	}))
	for _, row := range p.sortedRows {
		if row.isOverwritten() {
			p.contested[row.key] = true
		}
	}
}

// join is joinSides for op, the only operation of t and the only incoming one on its row.
func (t *incomingTx) join(op *operation.Op, table plainTable) {
	row := t.rows[0]
	if isPlainPut(op) && row.ours == nil {
		t.needsNoTrial = table.isPlain(t.tx, t.dict)
		// A put of several fields is applied even if some have their new values already.
		row.isUnread, row.isWritten = t.needsNoTrial && len(op.Fields) == 1, true
	} else if isPlainPut(op) {
		row.isUnread = slices.ContainsFunc(op.Fields, func(f operation.Arg) bool {
			ours := row.ours.written(f.Name)
			return ours != nil && !operation.SeenMatches(f.Seen, ours)
		})
	}
}

// isOverwritten reports whether joinSides has found that the target replaced a value which the source saw.
func (row *touchedRow) isOverwritten() bool { return row.isUnread && row.ours != nil }
