package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"aergo/ops/display"
	"aergo/ops/draft"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/recalc"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// Action is the kind of an Edit.
type Action string

// The actions that an edit in a sheet can request.
const (
	Set     Action = "set"     // sets a cell; without a column, creates an empty new row
	Revert  Action = "revert"  // discards the draft's edit of a cell, or of a row if there is no column
	Delete  Action = "delete"  // deletes a row
	Restore Action = "restore" // undoes the deletion of a row, and keeps its edited cells
	Number  Action = "number"  // gives a new row without a key the next number, if the table's keys count up
	Recall  Action = "recall"  // sets a cell, or without a column a row, to its values in the block From
)

// Edit is one change of a draft.
type Edit struct {
	Do     Action `json:"do"`
	Row    string `json:"row"` // Row.ID; for a new row, "new-" followed by any name
	Column string `json:"column,omitempty"`
	Text   string `json:"text,omitempty"`
	// Formatted is true if Text is in the cell's number format, as when a person types it: in a column of
	// percentages, 31 then means 31%. See display.Format.
	Formatted bool `json:"formatted,omitempty"`
	// At is the block in which the author saw the row; zero means the head.
	At object.Hash `json:"at,omitzero"`
	// From is the block whose values Recall takes.
	From object.Hash `json:"from,omitzero"`
}

// maxIDBytes limits the length of a new row's ID.
const maxIDBytes = 64

// Edit applies edits to the user's draft, all or none, and makes them durable. It returns the edits that undo
// them.
func (d *Session) Edit(ctx context.Context, tableName string, edits []Edit) (undo []Edit, err error) {
	if IsReserved(tableName) {
		return nil, userErrorf("aergo help lists the commands that change it", "table %s is internal and cannot be edited", tableName)
	}
	tooMany := userError{plumbing.ErrTooLarge, fmt.Sprintf("a draft can hold at most %d cells", MaxCells), "commit first, or use aergo import"}
	if len(edits) > 2*MaxCells {
		return nil, tooMany
	}
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(edits, func(e Edit) bool { return e.Do == Set || e.Do == Recall }) {
		if g.results, err = g.readResults(ctx, recalc.Request{Wait: formulasWait}); err != nil {
			return nil, err
		}
	}

	err = d.updateDraft(ctx, func(f *draft.Draft) error {
		e, bytesBefore := newEditor(g, f), f.SizeBytes()
		for _, edit := range edits {
			if err := e.apply(ctx, edit); err != nil {
				return err
			}
		}

		f.Rows = slices.DeleteFunc(f.Rows, e.isObsolete)
		undo = e.undo
		if f.Size() > MaxCells {
			return tooMany
		}
		if f.SizeBytes() > max(MaxBytes, bytesBefore) { // a draft that is already too large may still shrink
			return userError{plumbing.ErrTooLarge, fmt.Sprintf("a draft can hold at most %d MiB", MaxBytes>>20), tooMany.hint}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Reverse(undo)
	return undo, nil
}

// editor applies edits to a draft's rows of one table.
type editor struct {
	*grid
	draft  *draft.Draft
	rows   map[string]*draft.Row
	undo   []Edit  // edits that undo the changes, to be applied in reverse order
	series *series // set by the first Number
}

func newEditor(g *grid, f *draft.Draft) *editor {
	e := &editor{grid: g, draft: f, rows: make(map[string]*draft.Row, len(f.Rows)), undo: []Edit{}}
	for _, r := range f.Rows {
		if r.Table == g.Name {
			e.rows[r.ID] = r
		}
	}
	return e
}

// isObsolete reports whether a row of the draft has been reverted, or has no edits left.
func (e *editor) isObsolete(r *draft.Row) bool {
	return r.Table == e.Name && (e.rows[r.ID] != r || !r.IsNew() && len(r.Cells) == 0 && r.Deleted.IsZero())
}

func (e *editor) apply(ctx context.Context, edit Edit) error {
	r, err := e.row(edit.Row)
	if err != nil {
		return err
	}
	edit.At = cmp.Or(edit.At, e.session.head.ID)

	switch {
	case edit.Do == Set && edit.Column == "" && r.IsNew():
		return nil
	case edit.Do == Revert && edit.Column == "", edit.Do == Delete && r.IsNew():
		e.removeRow(r)
		return nil
	case edit.Do == Delete:
		e.setDeleted(r, edit.At)
		return nil
	case edit.Do == Restore:
		e.setDeleted(r, object.Hash{})
		return nil
	case edit.Do == Number:
		return e.number(ctx, r, edit)
	case edit.Do == Recall:
		return e.recall(ctx, r, edit)
	case edit.Do != Set && edit.Do != Revert:
		return userErrorf("use set, revert, delete, restore, number or recall", "unknown action %.40q", edit.Do)
	}

	c, err := e.column(edit.Column)
	if err != nil {
		return err
	}
	if edit.Do == Revert {
		e.setCell(r, c, nil)
		return nil
	}
	return e.typeInto(ctx, r, c, edit)
}

// row returns the draft's row with the given ID, adding it if necessary.
func (e *editor) row(id string) (*draft.Row, error) {
	if r, known := e.rows[id]; known {
		return r, nil
	}

	r := &draft.Row{Table: e.Name, ID: id}
	if r.IsNew() && len(id) <= maxIDBytes {
		e.undo = append(e.undo, Edit{Do: Revert, Row: id})
	} else if _, err := tupleOf(id); err != nil {
		return nil, err
	}
	e.rows[id], e.draft.Rows = r, append(e.draft.Rows, r)
	return r, nil
}

// removeRow takes a row out of the draft.
func (e *editor) removeRow(r *draft.Row) {
	e.setDeleted(r, object.Hash{})
	for _, c := range e.columns {
		e.setCell(r, c, nil)
	}
	if r.IsNew() {
		e.undo = append(e.undo, Edit{Do: Set, Row: r.ID})
	}
	delete(e.rows, r.ID)
}

func (e *editor) setDeleted(r *draft.Row, at object.Hash) {
	switch {
	case r.Deleted == at:
	case r.Deleted.IsZero():
		e.undo = append(e.undo, Edit{Do: Restore, Row: r.ID})
	default:
		e.undo = append(e.undo, Edit{Do: Delete, Row: r.ID, At: r.Deleted})
	}
	r.Deleted = at
}

// setCell sets a cell of a draft's row, or removes it if cell is nil.
func (e *editor) setCell(r *draft.Row, c *Column, cell *draft.Cell) {
	if old, had := r.Cell(c.field); had {
		e.undo = append(e.undo, Edit{Do: Set, Row: r.ID, Column: c.Name, Text: c.text(old.Value), At: old.At})
	} else if cell != nil {
		e.undo = append(e.undo, Edit{Do: Revert, Row: r.ID, Column: c.Name})
	}

	r.Unset(c.field)
	if cell != nil {
		r.Cells = append(r.Cells, *cell)
	}
	if c.Key && r.IsNew() {
		r.Key = e.describeAdded(r).tuple // lets an erasure find the row
	}
}

// typeInto parses the text of an edit and stores it in the draft. Entering the value that the author saw
// removes the cell from the draft instead.
func (e *editor) typeInto(ctx context.Context, r *draft.Row, c *Column, edit Edit) error {
	seen, name, err := e.cellAt(ctx, r, c, edit.At)
	if err != nil {
		return err
	}
	tuple, _ := hex.DecodeString(r.ID) // a new row's ID is not a key
	f := c.typingFormat(tuple, edit.Formatted)
	if edit.Text == f.Exact(seen) {
		e.setCell(r, c, nil)
		return nil
	}

	enc, err := c.parse(f, edit.Text, seen)
	switch {
	case err != nil:
	case sameValue(enc, seen):
		e.setCell(r, c, nil)
	case e.hasFormula(r, c):
		err = formulaError(c)
	case !isTypable(seen):
		err = userErrorf("change it with aergo put", "%s is too large to edit here", c.Name)
	default:
		e.setCell(r, c, &draft.Cell{Field: c.field, Value: enc, At: edit.At})
	}

	if why, ok := errors.AsType[userError](err); ok {
		why.message = name + ": " + why.message
		return why
	}
	return err
}

// hasFormula reports whether a formula of the table's workbook fills a cell. A value that is written there
// would never reach the workbook.
func (e *editor) hasFormula(r *draft.Row, c *Column) bool {
	tuple, _ := hex.DecodeString(r.ID)
	if r.IsNew() {
		tuple = nil
	}
	return e.results.Result(tuple, c.Name).State != ""
}

func formulaError(c *Column) error {
	return userErrorf("to change the formula, edit the workbook", "%s is computed by a formula", c.Name)
}

// recall puts earlier values of a row into the draft.
func (e *editor) recall(ctx context.Context, r *draft.Row, edit Edit) error {
	tuple, err := tupleOf(r.ID)
	if err != nil {
		return err
	}
	columns := e.columns
	if edit.Column != "" {
		c, err := e.column(edit.Column)
		if err != nil {
			return err
		}
		columns = []*Column{c}
	}
	then, err := e.storedRow(ctx, edit.From, tuple)
	if err != nil {
		return err
	}
	if then == nil {
		return userErrorf("choose another version", "the row did not exist in that version")
	}

	open, err := e.openRows(ctx)
	if err != nil {
		return err
	}

	e.setDeleted(r, object.Hash{})
	for _, c := range columns {
		seen, name, err := e.cellAt(ctx, r, c, edit.At)
		if err != nil {
			return err
		}
		enc, _ := table.Lookup(then, c.field)
		if display.IsBlank(enc) {
			enc = value.AppendNull(nil)
		}
		switch {
		case c.Key || sameValue(enc, seen):
			e.setCell(r, c, nil)
		case e.hasFormula(r, c) && edit.Column != "":
			return formulaError(c)
		case e.hasFormula(r, c): // its result follows from the row's other cells
		case slices.ContainsFunc(open[r.ID], func(o *explain.OpenRecord) bool { return o.Field == c.field }): // a commit would end it unseen
			return userErrorf("resolve the conflict first", "%s: %s has an open conflict", name, c.Name)
		case !isTypable(enc) || !isTypable(seen):
			return userErrorf("open the row, and restore it there", "%s: %s is too large to restore here", name, c.Name)
		case !display.IsBlank(enc) && !c.declared.Type.Fits(enc) && !c.declared.Found:
			return userErrorf("type the value instead", "%s: column %s had another type in that version", name, c.Name)
		default:
			e.setCell(r, c, &draft.Cell{Field: c.field, Value: enc, At: edit.At})
		}
	}
	return nil
}

// cellAt returns the value of a cell as of block at, and the name of its row for messages.
func (e *editor) cellAt(ctx context.Context, r *draft.Row, c *Column, at object.Hash) (enc []byte, name string, err error) {
	if r.IsNew() {
		return nil, "a new row", nil
	}
	tuple, err := tupleOf(r.ID)
	if err != nil {
		return nil, "", err
	}
	row, err := e.storedRow(ctx, at, tuple)
	if err != nil {
		return nil, "", err
	}

	name = e.rowName(tuple, row)
	if row == nil {
		return nil, name, userErrorf("add it as a new row", "table %s has no %s", e.Name, name)
	}
	if !c.Key {
		enc, _ = table.Lookup(row, c.field)
		return enc, name, nil
	}
	values, err := e.values(tuple, row)
	if err != nil {
		return nil, "", err
	}
	return values[slices.Index(e.columns, c)], name, nil
}
