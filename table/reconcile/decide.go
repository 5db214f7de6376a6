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

// Decide compares the rows that Contest named, and returns the rulings by the numbers of
// transactions, nil for those without one, and what stays in dispute. ask, which may be nil, is
// asked what becomes of a field that both sides have changed; it learns which transaction set
// the source's value, and answers false if there is no rule. Its error stops the merge.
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

// compare decides the cells of a row by their three values.
func (r *Reconciler) compare(row *mergedRow) {
	all, apart := row.Apart[""]
	if !apart {
		all = execution.CellBase{Base: row.Base}
	}
	ours, theirs := row.Ours, row.Theirs
	changed := row.isChanged(theirs, func(at execution.CellBase) bool { return at.Decided })
	moved := row.isChanged(ours, func(at execution.CellBase) bool { return at.Kept })
	c := &mergedCell{row: row, status: execution.CellKept, moved: moved, writer: -1}
	switch {
	case ours != nil && theirs != nil && (!all.Open || roweffect.Equal(ours, theirs)):
		r.compareFields(row, all)
		return
	case ours == nil && theirs == nil:
		c.agreed = true
	case ours == nil && row.Base == nil && row.key[0] == byte(key.KindRow) &&
		len(row.Apart) == 0 && !all.Clashed && rowcodec.Count(theirs) > 0:
		r.compareFields(row, all) // a new row, of which each field comes by its own transaction
		return
	case !changed:
	case !moved && !all.Open && !r.isOld(row, "", all.Left, all.IsNews()):
		c.status, c.value = execution.CellTaken, row.withoutOpen()
		if theirs != nil && c.value == nil {
			c.status, c.reason = execution.CellDisputed, object.ReasonFieldChanged
		}
	case ours != nil:
		c.status, c.reason = execution.CellDisputed, object.ReasonRowChanged
	default:
		c.status, c.reason = execution.CellDisputed, object.ReasonRowGone
	}
	row.whole = c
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

// isOld reports whether the target has left out all that the source has done to a cell. That stays so until
// somebody does something else, such as to make the row anew. An addition to a number does not say what the
// number is; but what a transaction that stays whole has put there is held back with the rest of it anyway.
func (r *Reconciler) isOld(row *mergedRow, field string, left, isNew bool) bool {
	isTied := func(at opPosition) bool { return r.txs[at.tx].isAtomic() && r.txs[at.tx].setsField(row.key, field) }
	together := slices.ContainsFunc(row.ops, isTied)
	return left && !isNew && !slices.ContainsFunc(row.ops, func(at opPosition) bool {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		says := op.Writes(field) && (together || op.Code != operation.Incr) || op.MakesRow()
		return says && (tx.basis != execution.BasisLeft || tx.isAtomic() && r.hasNewChanges(tx))
	})
}

// carryDisputes leaves in dispute what is so on the source of a row that comes without it.
func (r *Reconciler) carryDisputes(row *mergedRow) {
	for _, name := range roweffect.FieldNames(row.Theirs) {
		if row.Apart[name].Open {
			c := &mergedCell{row: row, field: name, status: execution.CellDisputed, reason: object.ReasonFieldChanged, writer: -1}
			row.cells = append(row.cells, c)
			r.findWriter(c)
		}
	}
}

// compareFields decides the fields of a row that both sides have.
func (r *Reconciler) compareFields(row *mergedRow, all execution.CellBase) {
	for _, name := range roweffect.FieldNames(all.Base, row.Base, row.Ours, row.Theirs) {
		at, apart := row.Apart[name]
		if !apart {
			at = all
			at.Clashed = false // that is about whether there is the row
		}
		// What is in dispute as a row is so in each field. Who decides that there is the row has seen them
		// all, and has not said what is right in each.
		open := at.Open || all.Open
		at.Open = open || !all.IsNews() && r.isOld(row, name, at.Left || all.Left, at.IsNews())
		if !apart {
			at.Decided, at.Kept = false, false
		}
		c := &mergedCell{row: row, field: name, writer: -1, decided: at.Decided}
		c.compare(r.tables, at, roweffect.Value(at.Base, name), roweffect.Value(row.Ours, name), roweffect.Value(row.Theirs, name))
		r.findWriter(c)
		switch {
		case !open && (c.status != execution.CellKept || c.moved):
			r.findDeltas(c)
		case open && c.agreed: // unless the source has added to it
			probe := *c
			if r.findDeltas(&probe); probe.deltas {
				c.status, c.reason, c.agreed = execution.CellDisputed, object.ReasonFieldChanged, false
			}
		}
		row.cells = append(row.cells, c)
	}
}

// withoutOpen returns the source's row without the fields that are in dispute there: nil if nothing else is
// in it.
func (row *mergedRow) withoutOpen() []byte {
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

// compare decides a field by its three values.
func (c *mergedCell) compare(tables Schemas, at execution.CellBase, base, ours, theirs []byte) {
	c.moved = at.Clashed || at.Kept || !isUnchanged(ours, base)
	c.agreed = value.Equal(ours, theirs)
	switch {
	case c.agreed, !at.Clashed && !at.Decided && isUnchanged(theirs, base):
		return
	case !c.moved && !at.Open:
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

// findWriter finds the transaction that made what the source has in a cell: the last one that
// set it to that, else the last one that changed it, else the last one on the row, which does
// not answer for a dispute.
func (r *Reconciler) findWriter(c *mergedCell) {
	rank := 0
	for _, at := range c.row.ops {
		op := &r.txs[at.tx].ops[at.op]
		now := 1
		switch {
		case !op.Writes(c.field):
		case c.isProducedBy(op) && !op.Restates(c.field):
			now = 4
		case op.Code != operation.Remove: // which makes no list
			now = 3
		default:
			now = 2
		}
		if now >= rank {
			rank, c.writer = now, at.tx
		}
	}
	if rank == 1 && c.status == execution.CellDisputed {
		c.writer = -1
	}
}

// isProducedBy reports whether an operation by itself leaves what the source has in the cell.
func (c *mergedCell) isProducedBy(op *operation.Op) bool {
	if c.field == "" {
		return c.row.Theirs == nil && op.Code == operation.Del
	}
	i := slices.IndexFunc(op.Fields, func(a operation.Arg) bool { return a.Name == c.field })
	theirs := roweffect.Value(c.row.Theirs, c.field)
	return !op.Code.IsDelta() && (i >= 0 && value.Same(op.Fields[i].Value, theirs) || i < 0 && op.Code.IsWholeRow() && theirs == nil)
}

// resolve asks the target's merge logic about the fields in dispute, but for those that a
// transaction has set which means what it says.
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
				c.reason, c.words = object.ReasonResolver, answer.Words()
			case ruled:
				c.status, c.value, c.resolved, c.deltas = execution.CellTaken, answer.Value, true, false
			}
		}
	}
	return nil
}

// baseOf returns the row that a field is compared with.
func (row *mergedRow) baseOf(field string) []byte {
	if at, ok := row.Apart[field]; ok {
		return at.Base
	}
	if at, ok := row.Apart[""]; ok {
		return at.Base
	}
	return row.Base
}

// decidedCells returns the cells of a row that are decided by themselves.
func (row *mergedRow) decidedCells() []*mergedCell {
	if row.whole != nil {
		return append([]*mergedCell{row.whole}, row.cells...)
	}
	return row.cells
}
