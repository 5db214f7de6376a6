package hold

import (
	"bytes"
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// When a transaction is taken back, the rules rebuild its rows from their whole history. That can undo what
// was settled long ago, such as the deletion of an older row with the same key. No hold helps, since nothing
// that comes or goes is at fault. So the signer settles it again, by a choice in the merge's block.

// mendRebuiltRows adds these choices. It relies on the earlier checks for all that a hold can mend.
func (r *round) mendRebuiltRows() {
	if r.IsPartial() || r.onlyJudges || !r.IsForced() && !r.loses(r.Target()) {
		return
	}
	rows := map[string]bool{}
	for row := range r.ContestedRows() {
		rows[row] = !isSchema(row)
	}
	for _, e := range r.Carried {
		delete(rows, string(e.Key))
	}
	work := lineage.GroupByKey(r.applied(cellwise.InOrder(append(r.unseen(rows), r.incoming(rows)...))), rows)
	beforeCreation := r.findLostCreations()

	for _, row := range slices.Sorted(maps.Keys(rows)) {
		if !rows[row] {
			continue
		}
		choice := execution.Effect{Key: []byte(row)}
		earlier, isLost := beforeCreation[row]
		if isLost && r.isRevived(row, earlier, work[row]) || r.listsOnlyLostRows(row) {
			choice.Kind = execution.EffectDelete
		} else {
			r.closeHalvingCells(&choice)
		}
		if choice.Fields == nil && choice.Kind != execution.EffectDelete {
			r.restoreCreatedValues(&choice, work[row])
		}
		if choice.Fields != nil || choice.Kind == execution.EffectDelete {
			r.Carried = append(r.Carried, choice)
		}
	}
}

// findLostCreations returns the rows that the target has created by a transaction which it now loses, each
// with the block before that. It leaves out those whose earlier deletion is lost too.
func (r *round) findLostCreations() map[string]cellmerge.Block {
	lost := slices.Clone(r.list.order)
	for _, d := range r.Decided() {
		lost = append(lost, d.Tx)
	}
	lost = slices.DeleteFunc(lost, func(tx cellmerge.Tx) bool { return !r.Status(tx).IsAbsent || !r.past.Has(r.Target(), tx) })

	before, isKnown := map[string]cellmerge.Block{}, map[string]bool{}
	for _, c := range r.readAll(lost) {
		for i := range c.Ops {
			row, n := string(c.Ops[i].Key), r.lives.EventOf(step{Change: c, Op: &c.Ops[i]}).Gain()
			if n > 0 && !isKnown[row] {
				before[row] = r.past.Before(c.Tx)
			}
			isKnown[row] = isKnown[row] || n != 0
		}
	}
	return before
}

// isRevived reports whether the merge shows or lists a row that was gone for good at an earlier block,
// although nothing in effect has created it since, and nothing incoming edits it.
func (r *round) isRevived(row string, earlier cellmerge.Block, work rowWork) bool {
	if r.MergedRow(row).Shown() == nil && r.OpenCells(row) == nil {
		return false
	}
	comes := func(s step) bool { return s.Op.Code != operation.Del && !r.past.Has(r.Target(), s.Tx) }
	creates := func(op *cellmerge.CellOp) bool { return op.Makes && !r.Status(op.Tx).IsAbsent }
	return r.past.Row(earlier, row).Fields == nil && r.past.Open(earlier, row) == nil && !r.MayBeCalled(row) &&
		!slices.ContainsFunc(work, comes) && !slices.ContainsFunc(r.past.Only(r.Target(), earlier, row), creates)
}

// listsOnlyLostRows reports whether a key shows no row, and lists only rows whose creators are left out.
func (r *round) listsOnlyLostRows(row string) bool {
	rows := r.OpenCells(row)[cellmerge.Existence]
	isLive := func(a cellmerge.Alternative) bool { return a.By == (cellmerge.Tx{}) || !r.Status(a.By).IsAbsent }
	return rows.HasRivals() && rows.Shown() == nil && !slices.ContainsFunc(rows[1:], isLive)
}

// closeHalvingCells chooses the value of a transaction that would be halved in a cell which the merge opens.
func (r *round) closeHalvingCells(choice *execution.Effect) {
	row := string(choice.Key)
	open, inherited := r.OpenCells(row), r.past.Open(r.Target(), row)
	for _, field := range slices.Sorted(maps.Keys(open)) {
		if inherited[field] != nil || listsRivals(open, field) {
			continue
		}
		at := slices.IndexFunc(open[field], func(a cellmerge.Alternative) bool { return r.needsValue(a, cell{row, field}) })
		switch {
		case at < 0:
		case field == cellmerge.Existence:
			choice.Kind = execution.EffectDelete
			return
		case !r.MergedRow(row).IsHidden():
			roweffect.AddField(choice, field, open[field][at].Value)
		}
	}
}

// needsValue reports whether a value of an open cell is a deletion or an edit on which the other parts of
// its transaction depend.
func (r *round) needsValue(a cellmerge.Alternative, at cell) bool {
	if a.By == (cellmerge.Tx{}) || at.field == cellmerge.Existence && a.Value != nil {
		return false
	}
	c := r.Read(a.By)
	return c != nil && !lineage.AddsRowAt(c, at.row) && r.wouldHalve(c, cellwise.Claim{Row: at.row, Field: at.field})
}

// restoreCreatedValues chooses the values with which a row was last created, where the merge shows others
// although nothing that is in effect has changed them since.
func (r *round) restoreCreatedValues(choice *execution.Effect, work rowWork) {
	row := string(choice.Key)
	merged, last := r.MergedRow(row), -1
	for i, s := range work {
		if s.AddsRow() {
			last = i
		}
	}
	if last < 0 || merged.Shown() == nil || bytes.Equal(merged.Shown(), merged.Ours.Shown()) || r.OpenCells(row) != nil {
		return
	}
	if r.MayBeCalled(row) || r.past.Options(row).HasLogic || !r.keepsSchema(work[last]) { // these change values too
		return
	}
	creation := work[last]
	unseen := r.past.Only(r.Target(), r.past.Before(creation.Tx), row)
	for _, f := range creation.Op.Fields {
		changes := func(s step) bool {
			return (s.Op.ValueOf(f.Name) != nil || s.Op.Code.IsWholeRow()) && !r.past.Saw(creation.Tx, s.Tx) && s.Op != creation.Op
		}
		stays := func(op *cellmerge.CellOp) bool {
			return op.Field == f.Name && op.Tx != creation.Tx && !r.Status(op.Tx).IsAbsent
		}
		shown, _ := rowcodec.Lookup(merged.Shown(), f.Name)
		if !value.Equal(shown, f.Value) && !slices.ContainsFunc(work, changes) && !slices.ContainsFunc(unseen, stays) {
			roweffect.AddField(choice, f.Name, f.Value)
		}
	}
}

// keepsSchema reports whether both sides have the schema that the author of a step had, so that the merge
// converts none of its values.
func (r *round) keepsSchema(s step) bool {
	schema, err := key.Schema(s.Op.Table)
	at := func(b cellmerge.Block) []byte { return r.past.Row(b, string(schema)).Fields }
	seen := at(r.past.Before(s.Tx))
	return err == nil && bytes.Equal(seen, at(r.Target())) && (r.sides.IsReplay || bytes.Equal(seen, at(r.Source())))
}
