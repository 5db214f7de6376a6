package conflicts

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/branch/conflictsv1"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

// Set holds the conflict records of a state in memory, and keeps them up to date while transactions run. It
// is not safe for concurrent use, except for calls of Watches while nothing modifies it.
type Set struct {
	rows     map[string]cellmerge.Row // rows with open cells; Fields is set only for hidden rows
	statuses map[cellmerge.Tx]Status
	ending   map[string][]cellmerge.Tx // by row, the transactions that an edit gives up; fixed by Open

	stored  map[string][]state.Edit // for each modified row, its records in the state
	changed map[cellmerge.Tx]bool
}

// Open loads the conflict records of a state.
func Open(ctx context.Context, tree state.Tree) (*Set, error) {
	k := &Set{
		rows: map[string]cellmerge.Row{}, ending: map[string][]cellmerge.Tx{},
		stored: map[string][]state.Edit{}, changed: map[cellmerge.Tx]bool{},
	}
	err := each(ctx, tree, cellPrefix, func(_, record []byte) error {
		a, err := decodeAlternative(record)
		if k.rows[a.row].Open == nil {
			k.rows[a.row] = cellmerge.Row{Open: map[string]cellmerge.Cell{}}
		}
		k.rows[a.row].Open[a.field] = append(k.rows[a.row].Open[a.field], a.Alternative)
		return err
	})
	for row, r := range k.rows {
		if err == nil && r.IsHidden() {
			k.rows[row], err = RowOf(ctx, tree, row, nil, r.Open)
		}
	}
	if err != nil {
		return nil, err
	}
	k.statuses, err = Statuses(ctx, tree)
	for tx, s := range k.statuses {
		if s.Waits() && s.EndsByEdit {
			k.ending[s.Row] = append(k.ending[s.Row], tx)
		}
	}
	return k, err
}

// Rows returns the state keys of the rows with open cells, ascending.
func (k *Set) Rows() []string { return slices.Sorted(maps.Keys(k.rows)) }

// Row returns the open cells of a row, and its fields if it is hidden.
func (k *Set) Row(row string) cellmerge.Row { return k.rows[row] }

// Status returns the status of tx, or the zero value if it has never waited.
func (k *Set) Status(tx cellmerge.Tx) Status { return k.statuses[tx] }

// IsWatching reports whether Watches is true for any row.
func (k *Set) IsWatching() bool { return len(k.rows)+len(k.ending) > 0 }

// Watches reports whether effects on row must be passed to ApplyEdit or ApplyCall.
func (k *Set) Watches(row []byte) bool {
	return k.rows[string(row)].Open != nil || k.ending[string(row)] != nil
}

// SetRow replaces the open cells of a row.
func (k *Set) SetRow(row string, r cellmerge.Row) {
	if _, known := k.stored[row]; !known {
		k.stored[row] = Records(row, k.rows[row])
	}
	if !r.IsHidden() {
		r.Fields = nil
	}
	if k.rows[row] = r; len(r.Open) == 0 {
		delete(k.rows, row)
	}
}

// SetStatus sets the status of tx. The blocking cell is kept only if tx waits.
func (k *Set) SetStatus(tx cellmerge.Tx, s Status) {
	if !s.Waits() {
		s = Status{Decision: s.Decision, IsAbsent: s.IsAbsent}
	}
	if k.statuses[tx] != s {
		k.statuses[tx], k.changed[tx] = s, true
	}
}

// Decide records a decision on tx, if tx is not in effect.
func (k *Set) Decide(tx cellmerge.Tx, kind cellmerge.DecisionKind) {
	if s := k.statuses[tx]; s.IsAbsent && (s.Waits() || kind == cellmerge.Done) {
		k.SetStatus(tx, Status{Decision: s.Next(kind), IsAbsent: kind == cellmerge.GivenUp})
	}
}

// ApplyEdit updates the records for an effect of a user's edit, and reports whether that resolves a conflict.
func (k *Set) ApplyEdit(e *execution.Effect) (decides bool) {
	row := string(e.Key)
	for _, tx := range k.ending[row] {
		field := k.statuses[tx].Field
		writes := func(f execution.FieldEffect) bool { return f.Name == field && f.Kind <= execution.FieldUnset }
		if k.statuses[tx].Waits() && (field == cellmerge.Existence || e.Kind != execution.EffectFields || slices.ContainsFunc(e.Fields, writes)) {
			k.Decide(tx, cellmerge.GivenUp)
			decides = true
		}
	}
	if open := k.rows[row].Open; open != nil {
		k.SetRow(row, cellmerge.Row{Open: cellmerge.OpenAfterEdit(open, e)})
		decides = decides || len(k.rows[row].Open) < len(open)
	}
	return decides
}

// ApplyCall updates the records for an effect of a contract call. A call resolves nothing, since it has not
// seen the listed values.
func (k *Set) ApplyCall(e *execution.Effect) {
	if open := k.rows[string(e.Key)].Open; open != nil {
		k.SetRow(string(e.Key), cellmerge.Row{Open: cellmerge.OpenAfterCall(open, e)})
	}
}

// Edits returns the changes to the records since the last call, in key order.
func (k *Set) Edits() []state.Edit {
	var edits []state.Edit
	for row, was := range k.stored {
		gone := make(map[string][]byte, len(was))
		for _, e := range was {
			gone[string(e.Key)] = e.Value
		}
		for _, e := range Records(row, k.rows[row]) {
			if !bytes.Equal(gone[string(e.Key)], e.Value) {
				edits = append(edits, e)
			}
			delete(gone, string(e.Key))
		}
		for id := range gone {
			edits = append(edits, state.Edit{Key: []byte(id), Delete: true})
		}
	}
	for tx := range k.changed {
		if s := k.statuses[tx]; s == (Status{}) {
			edits = append(edits, state.Edit{Key: waitKey(tx), Delete: true})
		} else {
			edits = append(edits, state.Edit{Key: waitKey(tx), Value: s.encode()})
		}
	}
	clear(k.stored)
	clear(k.changed)
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits
}

// Disputes returns the open conflicts of a state, including those of edition 1, sorted by row and field. Each
// cell comes with the transactions whose values it lists but does not show, or that wait because of it.
func Disputes(ctx context.Context, tree state.Tree) ([]conflictsv1.Dispute, error) {
	out, err := conflictsv1.List(ctx, tree)
	if err != nil {
		return nil, err
	}
	k, err := Open(ctx, tree)
	if err != nil {
		return nil, err
	}
	byCell := map[conflictsv1.Cell][]conflictsv1.ExcludedTx{}
	add := func(row, field string, tx cellmerge.Tx) {
		if c := (conflictsv1.Cell{Key: row, Field: field}); tx != (cellmerge.Tx{}) {
			byCell[c] = append(byCell[c], conflictsv1.ExcludedTx{Batch: tx.Batch, Index: tx.Index})
		}
	}
	for row, r := range k.rows {
		for field, cell := range r.Open {
			for _, a := range cell.Listed() {
				add(row, field, a.By)
			}
		}
	}
	for tx, s := range k.statuses {
		if s.Waits() && s.Row != "" {
			add(s.Row, s.Field, tx)
		}
	}
	for c, left := range byCell {
		slices.SortFunc(left, conflictsv1.ExcludedTx.Compare)
		out = append(out, conflictsv1.Dispute{Key: []byte(c.Key), Field: c.Field, Left: slices.Compact(left)})
	}
	slices.SortStableFunc(out, func(a, b conflictsv1.Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, nil
}
