package workbook

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/repo/state/key"
)

// updater compares the rows of a table with those of a sheet, by their keys. It is a format.RowWriter.
type updater struct {
	*Edits
	book      Book
	out       io.Writer
	columns   []format.Column
	values    *format.Values
	positions []int // of the columns on the sheet; 0 for one that it does not show
	id        func(tuple []byte) (string, error)
	old       map[string]oldRow // by id, until the table has named them
	sums      int               // the last row that sums up others
	notes     []string
	closed    bool
	err       error
}

// oldRow is a row that the sheet has.
type oldRow struct {
	number int
	cells  []Cell
	isSum  bool
}

// readSheet finds the table on a sheet that has it already, and remembers its rows.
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
	find := func(name string) int {
		if at := p.Column(name); at > 0 || name != format.IndexName || p.Names[0] != "" {
			return at
		}
		return 1
	}
	if err := u.assignColumns(find); err != nil {
		return err
	}
	if err := u.findTextDates(all[chosen], nil); err != nil {
		return err
	}
	_, err = p.eachRow(all[chosen], u.recordRow)
	return err
}

// assignColumns finds the columns on the sheet, and gives new ones a place behind them.
func (u *updater) assignColumns(find func(name string) int) (err error) {
	for _, c := range u.columns {
		at := find(c.Name)
		if u.positions = append(u.positions, at); at > 0 {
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

// recordRow notes a row of the sheet.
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
		u.sums = n
	}
	if _, twice := u.old[id]; twice && !isSum {
		return false, &format.Error{Line: n, Err: format.NewError(format.ErrDuplicate, "key %s occurs twice on the sheet", parts)}
	} else if !twice && strings.Trim(id, "\x00") != "" {
		u.old[id] = oldRow{n, slices.Clone(cells), isSum}
	}
	return true, nil
}

// isTotalRow reports whether a row has a formula that reads a range of the cells above it, from the table's
// top.
func isTotalRow(cells []Cell, row, header int) (found bool) {
	for i := range cells {
		formula.Rewrite(cells[i].Formula, func(r formula.Ref) string {
			found = found || r.IsRange && r.Sheet == "" && r.HasColumn(i+1) && r.HasRow(header+1) && !r.HasRow(row)
			return ""
		})
	}
	return found
}

// keyText returns a key as its cells show it.
func keyText(tuple []byte) (string, error) {
	comps, err := key.Decode(tuple)
	parts := make([]string, len(comps))
	for i, c := range comps {
		parts[i] = c.String()
	}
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
	old, found := u.old[id]
	delete(u.old, id)

	cells := Values{}
	for i, enc := range values {
		if err := u.book.Check(tuple, u.columns[i].Name, enc); err != nil {
			return err
		}
		// A key that has been found is right as the sheet writes it.
		same := found && old.cells != nil && u.columns[i].Key
		cell := cellAt(old.cells, u.positions[i])
		if cell.Text = u.isoOf(u.positions[i], cell); u.positions[i] > 0 && !same && (old.cells == nil || !cell.Holds(enc)) {
			cells[u.positions[i]] = bytes.Clone(enc)
		}
	}
	switch u.Last = max(u.Last, old.number); {
	case !found:
		u.Added = append(u.Added, cells)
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

	// What stands below the last totals is a note, unless a row of the table is among it.
	end := MaxRows
	if u.sums > u.Last {
		end = u.sums
	}
	for _, old := range u.old {
		if !old.isSum && old.number <= end {
			u.Gone[old.number], u.Last = true, max(u.Last, old.number)
		}
	}
	u.notes, u.err = u.write(u.book, u.out)
	return u.err
}

// Notes returns what people should know of how the workbook was written, after Close.
func (u *updater) Notes() []string { return u.notes }
