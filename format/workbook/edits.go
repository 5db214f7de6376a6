package workbook

import (
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// Values maps column numbers, counted from 1, to encoded values. A nil value clears the cell.
type Values map[int][]byte

// Edits holds the changes to be made to a table on a sheet.
type Edits struct {
	*Location
	Last    int                   // the table's last row
	Columns map[int]format.Column // the table's columns, by column number
	Cells   map[int]Values        // changed cells, by row number
	Gone    map[int]bool          // rows to delete
	Added   []Values
	Renamed map[int]string // new column names; empty for a dropped column
	// TextDates are the columns whose dates are texts, with their layouts.
	TextDates map[int]locale.Layout

	// DropsStaleLinks removes a hyperlink whose address contains a value from the link's own row, when that
	// value changes. A clone's copy of the workbook would lose the link too.
	DropsStaleLinks bool
	// IsForm is set when the edits fill a table's values into a stored form, a workbook from which these
	// values were removed. The fields Traits and Numbers are then copied from the form's [Gap].
	IsForm  bool
	Traits  Traits
	Numbers map[int]bool

	// Overruled is set by Apply, and describes the formulas whose results hide the table's values.
	Overruled []string

	isLossless  bool // write refuses these
	newColumns  map[int]bool
	after       []int    // see formula.Move.After
	tableSheets []string // as in Format
}

// newEdits returns empty edits for a table at p that has no rows.
func newEdits(p *Location) *Edits {
	return &Edits{
		Location: p, Last: p.Header, Columns: map[int]format.Column{}, newColumns: map[int]bool{},
		Cells: map[int]Values{}, Gone: map[int]bool{}, Renamed: map[int]string{}, TextDates: map[int]locale.Layout{},
	}
}

// span returns the first and last column of the table, including adjacent columns that have a heading.
func (e *Edits) span() (left, right int) {
	left = MaxColumns
	if e.Own != nil {
		left, right = e.Own.Area.Left.N, e.Own.Area.Right.N
	}
	for column := range e.Columns {
		left, right = min(left, column), max(right, column)
	}
	return e.widenColumns(min(left, max(right, 1)), max(right, 1))
}

// Find locates a table in the sheets and returns empty edits for it. rows is the result of calling Read with
// the same sheets and options.
func Find(all []Sheet, rows *format.Table, opt format.Options) (*Edits, error) {
	e, err := locateTable(all, rows, opt)
	if err != nil {
		return nil, err
	}
	dialect := rows.Dialect()
	return e, e.findTextDates(all[e.Sheet], dialect.Layouts())
}

// locateTable is Find without TextDates, which take a pass over the sheet.
func locateTable(all []Sheet, rows *format.Table, opt format.Options) (*Edits, error) {
	chosen, err := Choose(all, opt)
	if err != nil {
		return nil, err
	}
	p, err := locateHeader(all, chosen, opt, TitleRows)
	if err != nil {
		return nil, err
	}
	if p.Header == 0 {
		return nil, noHeaderError(all[chosen])
	}

	e := newEdits(p)
	for _, c := range rows.Columns() {
		if c.Position >= 0 {
			e.Columns[c.Position+1] = c
		}
	}
	for i := range rows.Len() {
		e.Last = max(e.Last, rows.Line(i))
	}
	return e, nil
}

func noHeaderError(s Sheet) error {
	return format.NewError(format.ErrSheet, "sheet %q has no header row that names the key columns", s.Name)
}

// columnsByName maps column names to column numbers. It includes the columns that Read skipped.
func (e *Edits) columnsByName() map[string]int {
	places := map[string]int{}
	for i, name := range slices.Backward(e.Names) {
		places[name] = i + 1
	}
	for at, c := range e.Columns {
		places[c.Name] = at
	}
	return places
}

// addRowChanges records the changed, added and removed rows in e. rows is as for Find, and must be sorted.
func (e *Edits) addRowChanges(b Book, rows *format.Table, changes []format.Change, order Order) error {
	var added [][]byte
	places, columns := e.columnsByName(), rows.Columns()
	for i := range changes {
		c := &changes[i]
		row, there := rows.Find(c.Tuple)
		if c.Removed {
			if there {
				e.Gone[rows.Line(row)] = true
			}
			continue
		}

		cells := Values{}
		for _, f := range c.Fields {
			if places[f.Name] == 0 {
				return format.NewError(format.ErrHeader, "there is no column %q", f.Name)
			}
			if err := b.Check(c.Tuple, f.Name, f.After); err != nil {
				return err
			}
			cells[places[f.Name]] = f.After
		}
		if there {
			e.Cells[rows.Line(row)] = cells
			continue
		}

		comps, err := key.Decode(c.Tuple)
		if err != nil {
			return err
		}
		for i, comp := range comps[:min(len(comps), len(columns))] {
			if columns[i].Position < 0 { // the file does not show this key
				continue
			}
			if cells[columns[i].Position+1], err = format.ValueOf(nil, comp); err != nil {
				return err
			}
		}
		e.Added, added = append(e.Added, cells), append(added, c.Tuple)
	}
	if order == nil || len(added) == 0 {
		return nil
	}

	var kept []keptRow
	err := rows.Each(func(i int, tuple, _ []byte) error {
		if !e.Gone[rows.Line(i)] {
			kept = append(kept, keptRow{slices.Clone(tuple), rows.Line(i)})
		}
		return nil
	})
	e.placeAdded(kept, added, order)
	return err
}

// addColumnChanges records the renamed, dropped and added columns in e. A column with formulas is never
// dropped.
func (e *Edits) addColumnChanges(sheet Sheet, s format.Shape) error {
	places := e.columnsByName()
	for old, name := range s.Names {
		if at := places[old]; at > 0 && name != "" {
			e.Renamed[at] = name
		}
	}
	for _, name := range s.Drop {
		if at := places[name]; at > 0 && e.Renamed[at] == "" {
			if err := e.dropColumn(sheet, at); err != nil {
				return err
			}
		}
	}
	for _, name := range s.Add {
		if at := e.unnamedPlace(name); at > 0 && places[name] == 0 {
			e.Columns[at], places[name] = format.Column{Name: name}, at
		}
	}
	for _, name := range s.Add {
		at := places[name]
		if _, leaves := e.Renamed[at]; at > 0 && !leaves {
			continue // the column exists, but Read skipped it
		}
		if _, err := e.addColumn(format.Column{Name: name}); err != nil {
			return err
		}
	}
	return nil
}

// dropColumn empties a column, unless it has formulas.
func (e *Edits) dropColumn(sheet Sheet, column int) error {
	var filled []int
	calculated := false
	err := sheet.Each(func(n int, cells []Cell) (bool, error) {
		if c := cellAt(cells, column); n > e.Header && n <= e.Last && (!c.IsEmpty || c.IsFormula) {
			filled, calculated = append(filled, n), c.IsFormula
		}
		return n < e.Last && !calculated, nil
	})
	if err != nil || calculated {
		return err
	}
	e.Renamed[column] = ""
	for _, row := range filled {
		if e.Cells[row] == nil {
			e.Cells[row] = Values{}
		}
		e.Cells[row][column] = nil
	}
	return nil
}

// unnamedPlace returns the column in which the named column is read without a heading, or 0.
func (e *Edits) unnamedPlace(name string) int {
	column := format.UnnamedNumber(name)
	if name == format.IndexName && len(e.Names) > 1 {
		column = 1
	}
	if column < max(e.left, 1) || column > min(e.right, MaxColumns) || e.ColumnName(column) != "" {
		return 0
	}
	return column
}

// IsNewColumn reports whether the table gets a column there, whose cells must be empty so far.
func (e *Edits) IsNewColumn(column int) bool { return e.newColumns[column] }

// addColumn appends a column to the table and returns its number.
func (e *Edits) addColumn(c format.Column) (column int, err error) {
	_, right := e.span()
	if last := e.Columns[right].Name; e.Own != nil && right > len(e.Names) && format.IsUnnamed(last) && e.Renamed[right] == "" {
		e.Renamed[right] = last // a native table would end at the missing heading
	}
	column = right + 1
	if column < len(e.Names) && e.Names[column] != "" { // keep the gap before neighboring columns
		column = len(e.Names) + 1
	}
	if column > MaxColumns {
		return 0, ColumnBlockedError(c.Name, column-1, e.Header)
	}
	e.Columns[column], e.Renamed[column], e.newColumns[column] = c, c.Name, true
	return column, nil
}

// Heading returns the encoded header cell of a column in e.Renamed, or nil if the column is dropped.
func (e *Edits) Heading(column int) []byte {
	if e.Renamed[column] == "" {
		return nil
	}
	return value.AppendText(nil, e.Renamed[column])
}

// ColumnBlockedError returns the error for a new column that cannot be appended because the given cell is in
// the way.
func ColumnBlockedError(name string, column, row int) error {
	return format.NewError(format.ErrRefused, "sheet has no room for a column %q: %s is in the way", name, formula.Cell(column, row))
}

// ColumnName returns the name of the column with the given number, or "" if it has none.
func (e *Edits) ColumnName(column int) string {
	if c, ok := e.Columns[column]; ok || column > len(e.Names) {
		return c.Name
	}
	return e.Names[column-1]
}

// FormulaNotes collects notes about formulas whose results differ from the table's values. The zero value is
// ready to use.
type FormulaNotes struct {
	columns, first []string
	counts         []int
}

// Add records the formula cell c if its result differs from enc, the table's value. The argument valid says
// whether a spreadsheet has calculated the result. If it has not, the cell is ignored, because enc was most
// likely calculated by a colleague's spreadsheet.
func (k *FormulaNotes) Add(column string, place formula.Ref, c Cell, valid bool, enc []byte) {
	if !valid || c.NoResult || c.Holds(enc) {
		return
	}
	note := fmt.Sprintf("%s keeps its formula, whose result is %q, but the table has %q", place, c.Text, value.AppendPlain(nil, enc))

	i := slices.Index(k.columns, column)
	if i < 0 {
		i, k.columns, k.first, k.counts = len(k.columns), append(k.columns, column), append(k.first, note), append(k.counts, 0)
	}
	k.counts[i]++
}

// Notes returns one message for the user for each column in which the results of formulas differ from the
// table's values. The message describes the first such cell, and counts the cells if there are several.
func (k *FormulaNotes) Notes() (notes []string) {
	for i, column := range k.columns {
		note := column + ": " + k.first[i]
		if k.counts[i] > 1 {
			note += fmt.Sprintf(" (%d cells of the column differ)", k.counts[i])
		}
		notes = append(notes, note)
	}
	return notes
}
