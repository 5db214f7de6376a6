package merging

import (
	"context"
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Keeping both of two new rows gives one of them another key. Its author may have edited it meanwhile:
//
//	ours:   3: Moss; merge 3: Elm; resolve --both, which moves Elm to 4
//	theirs: 3: Elm; then 3: paid
//
// The payment belongs to row 4, and row 3 stays as the resolution has left it.

// movedRowsName names the correction. No file has such a path.
const movedRowsName = ""

// followMovedRows returns the correction, if any, that takes edits to the rows which the other side has
// moved.
func (m *job) followMovedRows(sides *cellwise.Outcome, tracer *lineage.Tracer) []correction {
	past, heads, keys := sides.History(), [...]cellmerge.Block{sides.Target(), sides.Source()}, map[string]bool{}
	if !m.mayLift(movedRowsName) {
		return nil
	}
	for key := range sides.ContestedRows() {
		for i, head := range heads {
			choosesRow := func(op *cellmerge.CellOp) bool {
				return op.Replaces && op.Field == cellmerge.Existence && past.Open(past.Before(op.Tx), key)[op.Field].HasRivals()
			}
			if slices.ContainsFunc(past.Only(head, heads[1-i], key), choosesRow) {
				keys[key] = true
			}
		}
	}
	if len(keys) == 0 {
		return nil
	}

	lines := tracer.TraceKeys(keys)
	var txs [][]execution.Effect
	for _, key := range slices.Sorted(maps.Keys(lines)) {
		count := len(txs)
		for mover := range heads {
			move := movedRow{past: past, from: key, mover: heads[mover], editor: heads[1-mover], edits: lines[key][1-mover]}
			if move.findDestination(tracer, lines[key][mover]) {
				txs = move.appendTransaction(txs)
			}
		}
		if len(txs) == count {
			delete(lines, key)
		}
	}
	if txs == nil {
		return nil
	}
	find := func(context.Context, state.Tree) ([][]execution.Effect, error) { return txs, nil }
	return []correction{{name: movedRowsName, message: "Take edits to the rows that have moved", lines: lines, find: find}}
}

// movedRow is a row that one side has moved, and the other has edited under its old key.
type movedRow struct {
	past          cellmerge.History
	from, to      string
	mover, editor cellmerge.Block // the sides' heads
	edits         lineage.Line
}

// findDestination sets r.to, and reports whether all of r.edits can follow the row there.
func (r *movedRow) findDestination(tracer *lineage.Tracer, moves lineage.Line) bool {
	isOther := func(s lineage.Step) bool { return s.Event != lineage.Edits && s.Event != lineage.Deletes }
	if len(r.edits) == 0 || slices.ContainsFunc(r.edits, isOther) || r.past.Open(r.mover, r.from) != nil {
		return false
	}
	for _, s := range moves {
		if arrival := tracer.FindMove(s, r.edits[0]); arrival != nil {
			r.to = string(arrival.Op.Key)
			return r.past.Open(r.mover, r.to) == nil && r.past.Row(r.editor, r.to).Fields == nil
		}
	}
	return false
}

// appendTransaction adds the transaction that moves the edits, unless they conflict with later changes of the
// row. It writes both keys, so that it depends on the edits, and is taken back if they are.
func (r *movedRow) appendTransaction(txs [][]execution.Effect) [][]execution.Effect {
	seen, edited := r.past.Row(r.past.Before(r.edits[0].Tx), r.from).Shown(), r.past.Row(r.editor, r.from).Shown()
	moved := r.past.Row(r.mover, r.to).Shown()
	effect := execution.Effect{Key: []byte(r.to)}
	switch {
	case edited == nil && (moved == nil || cellmerge.SameFields(seen, moved)):
		effect.Kind = execution.EffectDelete
	case edited == nil || moved == nil:
		return txs
	}

	for _, name := range listEditedFields(seen, edited) {
		was, _ := table.Lookup(seen, name)
		wanted, _ := table.Lookup(edited, name)
		there, _ := table.Lookup(moved, name)
		if !value.Equal(was, there) && (!value.Equal(wanted, there) || value.IsNumber(there)) { // equal numbers may be two changes
			return txs
		}
		roweffect.AddField(&effect, name, wanted)
	}
	kept := replaceRow(r.from, r.past.Row(r.mover, r.from).Shown())
	if effect.Kind != execution.EffectDelete && effect.Fields == nil {
		return append(txs, []execution.Effect{kept})
	}
	return append(txs, []execution.Effect{kept, effect})
}

func listEditedFields(seen, edited []byte) []string {
	if edited == nil {
		return nil
	}
	names := slices.Compact(slices.Sorted(slices.Values(append(fieldNames(seen), fieldNames(edited)...))))
	return slices.DeleteFunc(names, func(name string) bool { return !differIn(seen, edited, name) })
}
