package reconcile

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Decide compares the rows that Contest returned. Its first result holds each transaction's outcome in the
// merge ([execution.Ruling]), indexed by transaction number; the entry is nil for a transaction that runs
// unchanged. Its second result lists the cells that stay in conflict.
//
// ask, which may be nil, is called to resolve each field that both sides have changed. It receives the number
// of the transaction that set the source's value, and returns false if no rule applies. An error from ask
// stops the merge.
func (r *Reconciler) Decide(rows []execution.RowVersions, ask func(int, *execution.Conflict) (execution.Resolution, bool, error)) (
	[]*execution.Ruling, []execution.DisputedCell, error) {
	for i, row := range r.compared {
		row.RowVersions = rows[i]
	}
	for _, row := range r.compared {
		r.compare(row)
		if err := r.disputeEditedColumns(row); err != nil {
			return nil, nil, err
		}
	}
	if ask != nil {
		if err := r.resolve(ask); err != nil {
			return nil, nil, err
		}
	}
	r.enforceAtomicity()
	rulings := make([]*execution.Ruling, len(r.txs))
	for i := range r.txs {
		if r.txs[i].needsRuling() {
			rulings[i] = r.makeRuling(int32(i))
		}
	}
	return rulings, r.disputes(), nil
}

// compare decides the cells of a row by a three-way comparison of base, ours and theirs.
func (r *Reconciler) compare(row *mergedRow) {
	all, apart := row.Apart[""]
	if !apart {
		all = execution.CellBase{Base: row.Base}
	}
	ours, theirs := row.Ours, row.Theirs
	changed := row.isChanged(theirs, func(at execution.CellBase) bool { return at.Decided })
	moved := row.isChanged(ours, func(at execution.CellBase) bool { return at.Kept })
	c := &mergedCell{row: row, status: execution.CellKept, changedOnTarget: moved, writer: -1}
	switch {
	case ours != nil && theirs != nil && (!all.Open || roweffect.Equal(ours, theirs)):
		r.compareFields(row, all)
		return
	case ours == nil && theirs == nil:
		c.agreed = true
	case ours == nil && row.Base == nil && row.key[0] == byte(key.KindRow) &&
		len(row.Apart) == 0 && !all.Clashed && rowcodec.Count(theirs) > 0:
		r.compareFields(row, all) // a new row: each field comes from its own transaction
		return
	case !changed:
	case !moved && !all.Open && !r.isAlreadyExcluded(row, "", all.Left, all.IsNews()):
		c.status, c.value = execution.CellTaken, row.theirsWithoutDisputes()
		if theirs != nil && c.value == nil {
			c.status, c.reason = execution.CellDisputed, object.ReasonFieldChanged
		}
	case ours != nil:
		c.status, c.reason = execution.CellDisputed, object.ReasonRowChanged
	default:
		c.status, c.reason = execution.CellDisputed, object.ReasonRowGone
	}
	row.rowCell = c
	r.findWriter(c)
	if c.status == execution.CellTaken && theirs != nil {
		r.carryDisputes(row)
	}
}

// isChanged reports whether a side has changed any cell of a row since the common state, or has decided a
// dispute about it.
func (row *mergedRow) isChanged(side []byte, decided func(execution.CellBase) bool) bool {
	if len(row.Apart) == 0 {
		return !roweffect.Equal(side, row.Base)
	}
	rows := [][]byte{side, row.Base}
	for _, at := range row.Apart {
		if at.Clashed || decided(at) {
			return true
		}
		rows = append(rows, at.Base)
	}
	isOther := func(name string) bool {
		return !value.Equal(roweffect.Value(side, name), roweffect.Value(row.baseOf(name), name))
	}
	return (side == nil) != (row.baseOf("") == nil) || slices.ContainsFunc(roweffect.FieldNames(rows...), isOther)
}

// isAlreadyExcluded reports whether the target has excluded all the source's changes to a cell in an earlier
// merge. That remains true until a new transaction writes the cell or recreates the row. An increment
// normally does not count as such a write, because it does not determine the cell's value. But an increment
// does count if an atomic transaction sets the same field, since the value that was set is held back with the
// rest of that transaction anyway.
func (r *Reconciler) isAlreadyExcluded(row *mergedRow, field string, left, isNew bool) bool {
	setsAtomically := func(at opPosition) bool { return r.txs[at.tx].isAtomic() && r.txs[at.tx].setsField(row.key, field) }
	isSetAtomically := slices.ContainsFunc(row.ops, setsAtomically)
	return left && !isNew && !slices.ContainsFunc(row.ops, func(at opPosition) bool {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		determinesValue := op.Writes(field) && (isSetAtomically || op.Code != operation.Incr) || op.MakesRow()
		return determinesValue && (tx.basis != execution.BasisLeft || tx.isAtomic() && r.hasNewChanges(tx))
	})
}

// carryDisputes handles a row that the merge copies from the source except for the fields that are in
// conflict there. It marks these fields as in conflict on the target too.
func (r *Reconciler) carryDisputes(row *mergedRow) {
	for _, name := range roweffect.FieldNames(row.Theirs) {
		if row.Apart[name].Open {
			c := &mergedCell{row: row, field: name, status: execution.CellDisputed, reason: object.ReasonFieldChanged, writer: -1}
			row.cells = append(row.cells, c)
			r.findWriter(c)
		}
	}
}

// compareFields determines the outcome of the merge for each field of a row that exists on both sides.
func (r *Reconciler) compareFields(row *mergedRow, all execution.CellBase) {
	for _, name := range roweffect.FieldNames(all.Base, row.Base, row.Ours, row.Theirs) {
		at, apart := row.Apart[name]
		if !apart {
			at = all
			at.Clashed = false // the row's clash concerns only its existence
		}
		// If a row is in dispute as a whole, so is each of its fields. A user who decides that the row exists
		// has seen all its fields, but has not decided their values.
		open := at.Open || all.Open
		at.Open = open || !all.IsNews() && r.isAlreadyExcluded(row, name, at.Left || all.Left, at.IsNews())
		if !apart {
			at.Decided, at.Kept = false, false
		}
		c := &mergedCell{row: row, field: name, writer: -1, decided: at.Decided}
		c.compare(r.tables, at, roweffect.Value(at.Base, name), roweffect.Value(row.Ours, name), roweffect.Value(row.Theirs, name))
		r.findWriter(c)
		switch {
		case !open && (c.status != execution.CellKept || c.changedOnTarget):
			r.findDeltas(c)
		case open && c.agreed: // equal values agree, unless the source's comes from deltas
			probe := *c
			r.findDeltas(&probe)
			if probe.deltas {
				c.status, c.reason, c.agreed = execution.CellDisputed, object.ReasonFieldChanged, false
			}
		}
		row.cells = append(row.cells, c)
	}
}

// theirsWithoutDisputes returns the source's row without the fields that have an unresolved conflict on the
// source, or nil if that removes all its fields.
func (row *mergedRow) theirsWithoutDisputes() []byte {
	e := execution.Effect{Kind: execution.EffectFields}
	for _, name := range roweffect.FieldNames(row.Theirs) {
		if row.Apart[name].Open {
			roweffect.AddField(&e, name, nil)
		}
	}
	if len(e.Fields) == 0 {
		return row.Theirs
	}
	rest, _, err := roweffect.Apply(nil, row.Theirs, true, &e)
	if err != nil || rowcodec.Count(rest) == 0 {
		return nil
	}
	return rest
}

// compare decides a field by a three-way comparison of base, ours and theirs.
func (c *mergedCell) compare(tables Schemas, at execution.CellBase, base, ours, theirs []byte) {
	c.changedOnTarget = at.Clashed || at.Kept || !isUnchanged(ours, base)
	c.agreed = value.Equal(ours, theirs)
	switch {
	case c.agreed, !at.Clashed && !at.Decided && isUnchanged(theirs, base):
		return
	case !c.changedOnTarget && !at.Open:
		c.status, c.value = execution.CellTaken, theirs
		return
	}
	if !at.Clashed && !at.Open && c.row.key[0] == byte(key.KindRow) {
		if merged, ok := value.MergeLists(base, ours, theirs); ok {
			c.status, c.value = execution.CellTaken, merged
			return
		}
	}
	if !at.Clashed && !at.Open && c.row.key[0] == byte(key.KindSchema) {
		if merged, ok := tables.MergeColumn(c.field, base, ours, theirs); ok {
			c.status, c.value = execution.CellTaken, merged
			return
		}
	}
	c.status, c.reason = execution.CellDisputed, object.ReasonFieldChanged
}

// findWriter sets c.writer to the transaction that produced the source's value of the cell. It prefers the
// last transaction that set the cell to that value, then the last transaction that changed the cell, and then
// the last transaction that touched the row. A transaction that did not change the cell is never made the
// writer of a disputed cell.
func (r *Reconciler) findWriter(c *mergedCell) {
	rank := 0
	for _, at := range c.row.ops {
		op := &r.txs[at.tx].ops[at.op]
		opRank := 1
		switch {
		case !op.Writes(c.field):
		case c.isProducedBy(op) && !op.Restates(c.field):
			opRank = 4
		case op.Code != operation.Remove: // a Remove ranks lower, since it never creates a list
			opRank = 3
		default:
			opRank = 2
		}
		if opRank >= rank {
			rank, c.writer = opRank, at.tx
		}
	}
	if rank == 1 && c.status == execution.CellDisputed {
		c.writer = -1
	}
}

// isProducedBy reports whether op alone yields the source's value of the cell.
func (c *mergedCell) isProducedBy(op *operation.Op) bool {
	if c.field == "" {
		return c.row.Theirs == nil && op.Code == operation.Del
	}
	i := slices.IndexFunc(op.Fields, func(a operation.Arg) bool { return a.Name == c.field })
	theirs := roweffect.Value(c.row.Theirs, c.field)
	return !op.Code.IsDelta() && (i >= 0 && value.Same(op.Fields[i].Value, theirs) || i < 0 && op.Code.IsWholeRow() && theirs == nil)
}

// resolve asks the target's merge logic about the fields in conflict. It skips the fields set by a
// transaction with the flag [operation.Exact] or [operation.Force], since the author of such a transaction
// wants exactly the values that it writes.
func (r *Reconciler) resolve(ask func(int, *execution.Conflict) (execution.Resolution, bool, error)) error {
	for _, row := range r.compared {
		kind, table, tuple, err := key.Split(row.key)
		if err != nil || kind != key.KindRow {
			continue
		}
		for _, c := range row.cells {
			if c.status != execution.CellDisputed || c.writer < 0 || r.txs[c.writer].has(operation.Exact|operation.Force) {
				continue
			}
			answer, ruled, err := ask(int(c.writer), &execution.Conflict{
				Table: table, Tuple: tuple, Field: c.field, Base: row.baseOf(c.field), Ours: row.Ours, Theirs: row.Theirs,
			})
			switch {
			case err != nil:
				return err
			case ruled && answer.Exclude:
				c.reason, c.resolverReason = object.ReasonResolver, answer.Words()
			case ruled:
				c.status, c.value, c.resolved, c.deltas = execution.CellTaken, answer.Value, true, false
			}
		}
	}
	return nil
}

// baseOf returns the row that holds the base value of a field.
func (row *mergedRow) baseOf(field string) []byte {
	if at, ok := row.Apart[field]; ok {
		return at.Base
	}
	if at, ok := row.Apart[""]; ok {
		return at.Base
	}
	return row.Base
}

// decidedCells returns all cells of a row that the merge decides, beginning with the cell for the whole row
// if there is one.
func (row *mergedRow) decidedCells() []*mergedCell {
	if row.rowCell != nil {
		return append([]*mergedCell{row.rowCell}, row.cells...)
	}
	return row.cells
}
