package workbook

import (
	"fmt"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/formula"
)

// Patch holds the state that Book.Apply needs while it edits a table, as far as that state does not depend on
// how the file format stores cells.
type Patch struct {
	*Edits
	SheetName   string
	Left, Right int // the table's columns, and adjacent ones that move with its rows
	Move        formula.Move
	Touched     formula.CellSet // nil if the workbook has no formulas
	Wishes      []PendingValue
	Notes       []string

	emptied []int // deleted rows that are cleared instead, by their old numbers
}

// PendingValue is the value that the ledger's table has for a cell in which the workbook has a formula.
type PendingValue struct {
	Column, Row int
	Enc         []byte
}

// NewPatch returns a patch that applies e to the named sheet. No row moves until PlanMove is called.
func NewPatch(e *Edits, sheet string) Patch {
	left, right := e.span()
	return Patch{Edits: e, SheetName: sheet, Left: left, Right: right}
}

// PlanMove fills in p.Move, which describes how the sheet's rows shift, from the rows that the edits delete
// and add.
func (p *Patch) PlanMove() {
	p.Move = formula.Move{Sheet: p.SheetName, Header: p.Header, Last: p.Last, Gone: slices.Sorted(maps.Keys(p.Gone)), Added: len(p.Added)}
	p.Move.After = p.after
}

// KeepArray appends the new rows if inserting them would split an array formula or displace its first cell.
func (p *Patch) KeepArray(area formula.Ref) {
	area.Top.N = max(area.Top.N-1, 1)
	if p.Move.Splits(area) {
		p.Move.After = nil
	}
}

// Within reports whether a column is one of the table's.
func (p *Patch) Within(column int) bool { return column >= p.Left && column <= p.Right }

// A CellTest reports something about the cell at a place. Row 0 stands for any cell of the sheet.
type CellTest = func(sheet string, column, row int) bool

// HasCell reports whether a cell is in the table's header or rows, once the rows have moved.
func (p *Patch) HasCell(sheet string, column, row int) bool {
	isHeading := row == p.Header || row == p.Header-1 && p.isUpper != nil
	isRow := row > p.Header && row <= p.Last-len(p.Move.Gone)+p.Move.Added
	return sheet == p.SheetName && (row == 0 || p.Within(column) && (isHeading || isRow))
}

// MayBeRead reports whether a cell is in the table, or on a sheet that may hold another.
func (p *Patch) MayBeRead(sheet string, column, row int) bool {
	isUnknown := p.tableSheets == nil || len(p.tableSheets) > 1 && slices.Contains(p.tableSheets, "") // the default sheet has no name
	return p.HasCell(sheet, column, row) || sheet != p.SheetName && (isUnknown || slices.Contains(p.tableSheets, sheet))
}

// CheckLength returns an error if the rows that p adds would push the last used row off the sheet.
func (p *Patch) CheckLength(lastUsed int) error {
	if p.Move.Row(max(lastUsed, p.Last)+1) > MaxRows+1 {
		return format.NewError(format.ErrRefused, "table has too many rows for a sheet")
	}
	return nil
}

// RetainRow keeps a deleted row on the sheet; the caller must clear it. If why is not empty, it is reported
// in a note.
func (p *Patch) RetainRow(row int, why string) {
	p.Move.Gone = slices.DeleteFunc(p.Move.Gone, func(n int) bool { return n == row })
	p.emptied = append(p.emptied, row)
	if why != "" {
		p.Notes = append(p.Notes, fmt.Sprintf("row %d was cleared instead of deleted, because %s", row, why))
	}
}

// SetCells calls rename for each column whose name changes. It then calls set for each changed or new row,
// with the number that the row has once rows are inserted and deleted. It adds to p.Touched the rows that are
// new, emptied, or next to a deleted row.
func (p *Patch) SetCells(rename func(column int), set func(row int, values Values)) {
	m := &p.Move
	for _, row := range m.Gone {
		p.TouchRow(m.Row(row) - 1)
		p.TouchRow(m.Row(row))
	}
	for _, row := range p.emptied {
		p.TouchRow(m.Row(row))
	}

	for _, column := range slices.Sorted(maps.Keys(p.Renamed)) {
		rename(column)
	}
	for _, row := range slices.Sorted(maps.Keys(p.Cells)) {
		set(m.Row(row), p.Cells[row])
	}
	for i, values := range p.Added {
		row := m.NewRow(i)
		set(row, values)
		p.TouchRow(row)
	}
}

// TouchRow adds the cells of one of the table's rows to p.Touched.
func (p *Patch) TouchRow(row int) {
	for column := p.Left; column <= p.Right && row > p.Header && row <= p.Move.NewLast(); column++ {
		p.Touched.Add(p.SheetName, column, row)
	}
}
