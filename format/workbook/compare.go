package workbook

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
	"aergo/repo/state/key"
)

// updater is a format.RowWriter that matches the rows of a table with the rows of an existing sheet by key,
// and writes the workbook with the differences applied.
type updater struct {
	*Edits
	book          Book
	out           io.Writer
	columns       []format.Column
	values        *format.Values
	positions     []int // sheet column of each table column; 0 if not shown
	id            func(tuple []byte) (string, error)
	unmatched     map[string]oldRow // the sheet's rows by id; WriteRow removes its matches
	lastTotalsRow int               // number of the last totals row
	order         Order
	kept          []keptRow
	added         [][]byte // the keys of Added
	notes         []string
	closed        bool
	err           error
}

// oldRow is a row of the sheet before the update.
type oldRow struct {
	number int
	cells  []Cell
	isSum  bool
}

// readSheet locates the table on an existing sheet, and records its rows.
func (u *updater) readSheet(chosen int) error {
	all := u.book.Sheets()
	p, err := locateHeader(all, chosen, format.Options{Key: format.KeyNames(u.columns)}, MaxRows)
	if err != nil {
		return err
	}
	if p.Header == 0 {
		return noHeaderError(all[chosen])
	}

	u.Edits = newEdits(p)
	if err := u.assignColumns(p.Column); err != nil {
		return err
	}
	if err := u.findTextDates(all[chosen], nil); err != nil {
		return err
	}
	_, err = p.eachRow(all[chosen], u.recordRow)
	return err
}

// assignColumns looks up each column's position on the sheet with find, and appends the missing columns,
// except key columns.
func (u *updater) assignColumns(find func(name string) int) (err error) {
	for _, c := range u.columns {
		at := cmp.Or(find(c.Name), u.unnamedPlace(c.Name))
		u.positions = append(u.positions, at)
		if at > 0 {
			u.Columns[at] = c
		}
	}
	for i, c := range u.columns {
		if u.positions[i] == 0 && !c.Key {
			if u.positions[i], err = u.addColumn(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// recordRow adds row n of the sheet to u.unmatched. It fails if the row's key is a duplicate, or a formula
// without a result.
func (u *updater) recordRow(n int, cells []Cell) (bool, error) {
	if n <= u.Header {
		return true, nil
	}
	var parts []string
	for i, c := range u.columns {
		if !c.Key {
			continue
		}
		cell := cellAt(cells, u.positions[i])
		if cell.NoResult {
			why := format.NewError(ErrNoResult, "the formula in %s has no result", formula.Cell(u.positions[i], n))
			return false, &format.Error{Line: n, Column: u.positions[i], Name: c.Name, Err: why}
		}
		parts = append(parts, u.isoOf(u.positions[i], cell))
	}

	id := strings.Join(parts, "\x00")
	isSum := len(parts) > 0 && format.IsTotal(parts[0]) || isTotalRow(cells, n, u.Header)
	if isSum {
		u.lastTotalsRow = n
	}
	if _, twice := u.unmatched[id]; twice && !isSum {
		return false, &format.Error{Line: n, Err: format.NewError(format.ErrDuplicate, "key %s occurs twice on the sheet", parts)}
	} else if !twice && strings.Trim(id, "\x00") != "" {
		u.unmatched[id] = oldRow{n, slices.Clone(cells), isSum}
	}
	return true, nil
}

// isTotalRow reports whether a row has a formula that reads a range of its own column from the table's first
// row, such as a sum.
func isTotalRow(cells []Cell, row, header int) bool {
	for i := range cells {
		for _, r := range formula.Refs(cells[i].Formula) {
			if r.IsRange && r.Sheet == "" && r.HasColumn(i+1) && r.HasRow(header+1) && !r.HasRow(row) {
				return true
			}
		}
	}
	return false
}

// keyText returns the text of each component of an encoded key, joined by NUL bytes.
func keyText(tuple []byte) (string, error) {
	comps, err := key.Decode(tuple)
	parts := lists.Map(comps, key.Component.String)
	return strings.Join(parts, "\x00"), err
}

// WriteRow implements format.RowWriter.
func (u *updater) WriteRow(tuple, row []byte) error {
	if u.err == nil {
		u.err = u.compare(tuple, row)
	}
	return u.err
}

func (u *updater) compare(tuple, row []byte) error {
	values, err := u.values.Of(tuple, row)
	if err != nil {
		return err
	}
	id, err := u.id(tuple)
	if err != nil {
		return err
	}
	old, found := u.unmatched[id]
	delete(u.unmatched, id)

	cells := Values{}
	for i, enc := range values {
		if err := u.book.Check(tuple, u.columns[i].Name, enc); err != nil {
			return err
		}
		// The key of a matched row keeps the spelling that it has on the sheet.
		same := found && old.cells != nil && u.columns[i].Key
		cell := cellAt(old.cells, u.positions[i])
		cell.Text = u.isoOf(u.positions[i], cell)
		if u.positions[i] > 0 && !same && (old.cells == nil || !cell.Holds(enc)) {
			cells[u.positions[i]] = bytes.Clone(enc)
		}
	}
	if found && u.order != nil {
		u.kept = append(u.kept, keptRow{bytes.Clone(tuple), old.number})
	}
	switch u.Last = max(u.Last, old.number); {
	case !found:
		u.Added, u.added = append(u.Added, cells), append(u.added, bytes.Clone(tuple))
	case len(cells) > 0:
		u.Cells[old.number] = cells
	}
	return nil
}

// Close implements format.RowWriter.
func (u *updater) Close() error {
	if u.err != nil || u.closed {
		return u.err
	}
	u.closed = true

	// If a totals row lies below all of the table's known rows, the rows below the last totals row count as
	// remarks, and are not deleted.
	end := MaxRows
	if u.lastTotalsRow > u.Last {
		end = u.lastTotalsRow
	}
	for _, old := range u.unmatched {
		if !old.isSum && old.number <= end {
			u.Gone[old.number], u.Last = true, max(u.Last, old.number)
		}
	}
	if u.order != nil && len(u.added) > 0 {
		u.placeAdded(u.kept, u.added, u.order)
	}
	u.notes, u.err = u.write(u.book, u.out)
	return u.err
}

// Notes returns messages for the user about how the workbook was written. It must be called after Close.
func (u *updater) Notes() []string { return u.notes }
