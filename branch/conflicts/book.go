package conflicts

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/branch/dispute"
	"aergo/branch/law"
	"aergo/contract"
	"aergo/repo/state"
)

// Book is all that is open in a state, and keeps it up to date while transactions run. It is used by one
// goroutine, but many may ask Watches while nothing changes it.
type Book struct {
	rows      map[string]law.Row // with open cells; Fields only if the row is hidden
	standings map[law.Tx]Standing
	ending    map[string][]law.Tx // by row, those that an edit gives up, as the book was opened

	stored  map[string][]state.Edit // the records of rows that have changed since, as the state has them
	changed map[law.Tx]bool
}

// Open returns the book of a state.
func Open(ctx context.Context, tree state.Tree) (*Book, error) {
	k := &Book{rows: map[string]law.Row{}, ending: map[string][]law.Tx{}, stored: map[string][]state.Edit{}, changed: map[law.Tx]bool{}}
	err := each(ctx, tree, cellPrefix, func(_, record []byte) error {
		a, err := decodeAlternative(record)
		if k.rows[a.row].Open == nil {
			k.rows[a.row] = law.Row{Open: map[string]law.Cell{}}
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
func (k *Book) Row(row string) law.Row { return k.rows[row] }

// Standing returns the standing of a transaction, the zero value if it has never waited.
func (k *Book) Standing(tx law.Tx) Standing { return k.standings[tx] }

// IsWatching says whether Watches is true of any row.
func (k *Book) IsWatching() bool { return len(k.rows)+len(k.ending) > 0 }

// Watches says whether the book has to be told of effects on a row.
func (k *Book) Watches(row []byte) bool {
	return k.rows[string(row)].Open != nil || k.ending[string(row)] != nil
}

// SetRow notes what is open in a row from now on.
func (k *Book) SetRow(row string, r law.Row) {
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
func (k *Book) SetStanding(tx law.Tx, s Standing) {
	if !s.Waits() {
		s = Standing{Decision: s.Decision, IsAbsent: s.IsAbsent}
	}
	if k.standings[tx] != s {
		k.standings[tx], k.changed[tx] = s, true
	}
}

// Decide notes what somebody says about a transaction, if the rows have nothing of it.
func (k *Book) Decide(tx law.Tx, said law.Said) {
	if s := k.standings[tx]; s.IsAbsent && (s.Waits() || said == law.Done) {
		k.SetStanding(tx, Standing{Decision: s.Next(said), IsAbsent: said == law.GivenUp})
	}
}

// Edit notes the effect of somebody's edit, and says whether that decides anything.
func (k *Book) Edit(e *contract.Effect) (decides bool) {
	row := string(e.Key)
	for _, tx := range k.ending[row] {
		field := k.standings[tx].Field
		writes := func(f contract.FieldEffect) bool { return f.Name == field && f.Kind <= contract.FieldUnset }
		if k.standings[tx].Waits() && (field == law.Existence || e.Kind != contract.EffectFields || slices.ContainsFunc(e.Fields, writes)) {
			k.Decide(tx, law.GivenUp)
			decides = true
		}
	}
	if open := k.rows[row].Open; open != nil {
		k.SetRow(row, law.Row{Open: law.Edited(open, e)})
		decides = decides || len(k.rows[row].Open) < len(open)
	}
	return decides
}

// Call notes the effect of a call of a contract, which decides nothing: the caller has not seen the listed
// values.
func (k *Book) Call(e *contract.Effect) {
	if open := k.rows[string(e.Key)].Open; open != nil {
		k.SetRow(string(e.Key), law.Row{Open: law.Called(open, e)})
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
func Disputes(ctx context.Context, tree state.Tree) ([]dispute.Dispute, error) {
	out, err := dispute.List(ctx, tree)
	if err != nil {
		return nil, err
	}
	k, err := Open(ctx, tree)
	if err != nil {
		return nil, err
	}
	byCell := map[dispute.Cell][]dispute.LeftOut{}
	add := func(row, field string, tx law.Tx) {
		if c := (dispute.Cell{Key: row, Field: field}); tx != (law.Tx{}) {
			byCell[c] = append(byCell[c], dispute.LeftOut{Batch: tx.Batch, Index: tx.Index})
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
		slices.SortFunc(left, dispute.LeftOut.Compare)
		out = append(out, dispute.Dispute{Key: []byte(c.Key), Field: c.Field, Left: slices.Compact(left)})
	}
	slices.SortStableFunc(out, func(a, b dispute.Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, nil
}
