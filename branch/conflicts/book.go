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

// Book is all that is open in a state, and keeps it up to date while transactions run. It is used by one
// goroutine, but many may ask Watches while nothing changes it.
type Book struct {
	rows      map[string]cellmerge.Row // with open cells; Fields only if the row is hidden
	standings map[cellmerge.Tx]Standing
	ending    map[string][]cellmerge.Tx // by row, those that an edit gives up, as the book was opened

	stored  map[string][]state.Edit // the records of rows that have changed since, as the state has them
	changed map[cellmerge.Tx]bool
}

// Open returns the book of a state.
func Open(ctx context.Context, tree state.Tree) (*Book, error) {
	k := &Book{rows: map[string]cellmerge.Row{}, ending: map[string][]cellmerge.Tx{}, stored: map[string][]state.Edit{}, changed: map[cellmerge.Tx]bool{}}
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
	k.standings, err = Standings(ctx, tree)
	for tx, s := range k.standings {
		if s.Waits() && s.EndsByEdit {
			k.ending[s.Row] = append(k.ending[s.Row], tx)
		}
	}
	return k, err
}

// Rows returns the state keys of the rows with open cells, ascending.
func (k *Book) Rows() []string { return slices.Sorted(maps.Keys(k.rows)) }

// Row returns the open cells of a row, and its fields if it is hidden.
func (k *Book) Row(row string) cellmerge.Row { return k.rows[row] }

// Standing returns the standing of a transaction, the zero value if it has never waited.
func (k *Book) Standing(tx cellmerge.Tx) Standing { return k.standings[tx] }

// IsWatching says whether Watches is true of any row.
func (k *Book) IsWatching() bool { return len(k.rows)+len(k.ending) > 0 }

// Watches says whether the book has to be told of effects on a row.
func (k *Book) Watches(row []byte) bool {
	return k.rows[string(row)].Open != nil || k.ending[string(row)] != nil
}

// SetRow notes what is open in a row from now on.
func (k *Book) SetRow(row string, r cellmerge.Row) {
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

// SetStanding notes the standing of a transaction. Only one that waits has a cell in its way.
func (k *Book) SetStanding(tx cellmerge.Tx, s Standing) {
	if !s.Waits() {
		s = Standing{Decision: s.Decision, IsAbsent: s.IsAbsent}
	}
	if k.standings[tx] != s {
		k.standings[tx], k.changed[tx] = s, true
	}
}

// Decide notes what somebody says about a transaction, if the rows have nothing of it.
func (k *Book) Decide(tx cellmerge.Tx, said cellmerge.Said) {
	if s := k.standings[tx]; s.IsAbsent && (s.Waits() || said == cellmerge.Done) {
		k.SetStanding(tx, Standing{Decision: s.Next(said), IsAbsent: said == cellmerge.GivenUp})
	}
}

// Edit notes the effect of somebody's edit, and says whether that decides anything.
func (k *Book) Edit(e *execution.Effect) (decides bool) {
	row := string(e.Key)
	for _, tx := range k.ending[row] {
		field := k.standings[tx].Field
		writes := func(f execution.FieldEffect) bool { return f.Name == field && f.Kind <= execution.FieldUnset }
		if k.standings[tx].Waits() && (field == cellmerge.Existence || e.Kind != execution.EffectFields || slices.ContainsFunc(e.Fields, writes)) {
			k.Decide(tx, cellmerge.GivenUp)
			decides = true
		}
	}
	if open := k.rows[row].Open; open != nil {
		k.SetRow(row, cellmerge.Row{Open: cellmerge.Edited(open, e)})
		decides = decides || len(k.rows[row].Open) < len(open)
	}
	return decides
}

// Call notes the effect of a call of a contract, which decides nothing: the caller has not seen the listed
// values.
func (k *Book) Call(e *execution.Effect) {
	if open := k.rows[string(e.Key)].Open; open != nil {
		k.SetRow(string(e.Key), cellmerge.Row{Open: cellmerge.Called(open, e)})
	}
}

// Edits returns what has changed in the state since the last call, in the order of keys.
func (k *Book) Edits() []state.Edit {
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
		if s := k.standings[tx]; s == (Standing{}) {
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

// Disputes returns what is left to decide in a state, in the order of rows and fields: each cell with the
// transactions whose values it does not show, or that wait because of it. Those that edition 1 has recorded
// are among them.
func Disputes(ctx context.Context, tree state.Tree) ([]conflictsv1.Dispute, error) {
	out, err := conflictsv1.List(ctx, tree)
	if err != nil {
		return nil, err
	}
	k, err := Open(ctx, tree)
	if err != nil {
		return nil, err
	}
	byCell := map[conflictsv1.Cell][]conflictsv1.LeftOut{}
	add := func(row, field string, tx cellmerge.Tx) {
		if c := (conflictsv1.Cell{Key: row, Field: field}); tx != (cellmerge.Tx{}) {
			byCell[c] = append(byCell[c], conflictsv1.LeftOut{Batch: tx.Batch, Index: tx.Index})
		}
	}
	for row, r := range k.rows {
		for field, cell := range r.Open {
			for _, a := range cell.Listed() {
				add(row, field, a.By)
			}
		}
	}
	for tx, s := range k.standings {
		if s.Waits() && s.Row != "" {
			add(s.Row, s.Field, tx)
		}
	}
	for c, left := range byCell {
		slices.SortFunc(left, conflictsv1.LeftOut.Compare)
		out = append(out, conflictsv1.Dispute{Key: []byte(c.Key), Field: c.Field, Left: slices.Compact(left)})
	}
	slices.SortStableFunc(out, func(a, b conflictsv1.Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, nil
}
