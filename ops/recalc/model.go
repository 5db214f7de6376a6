package recalc

import (
	"bytes"
	"context"
	"reflect"
	"slices"

	"aergo/format"
	"aergo/format/formula/eval"
	"aergo/format/workbook"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/hiddenkey"
	"aergo/table/rowcodec"
)

// model is a built workbook in memory, with the results of its tables' formulas. It can be updated to any
// version of the tables that has the same rows in the same order, by writing the cells that differ. Its
// results are then those of a workbook that is built from that version, or else the update fails. So a model
// is built from the keys alone, and gets its first values by an update too.
type model struct {
	*grid
	tables  []*sheetTable
	columns []*column // of all tables
}

// sheetTable is a table of a model.
type sheetTable struct {
	*bookTable
	model   *model
	at      *workbook.Edits // its place in the built workbook
	inFile  *format.Table   // as it was read from there
	gap     *workbook.Gap   // its place in the form
	placed  []*placedRow    // like rows
	topDown []*placedRow
	columns []*column // without the key
	blank   Table     // without results and lists

	// The columns and rows that the last setRows has changed.
	changed     map[string]bool
	changedRows []*placedRow
}

// placedRow is a row as the cells have it.
type placedRow struct {
	bookRow
	line   int                    // on the sheet; 0 if the workbook lacks the row
	traits map[int]workbook.Trait // by column number
}

// column is a column of a sheetTable.
type column struct {
	table.Column
	table   *sheetTable
	number  int // on the sheet; 0 if the workbook lacks the column
	trace   workbook.Calculation
	rows    []*placedRow           // those with formulas, top down
	isSaved func(derived.Row) bool // nil if all results are due
	due     []*placedRow           // the rows whose results must be computed
	results map[string]Result      // by encoded key
}

func (c *column) place(row *placedRow) eval.Place {
	return eval.Place{Sheet: c.table.at.Sheet, Column: c.number, Row: row.line}
}

func (c *column) cell(row *placedRow) *cell { return c.table.model.cell(c.place(row)) }

// hasFormula reports whether the column's cell in a row has a formula that reads something.
func (c *column) hasFormula(row *placedRow) bool {
	_, ok := c.trace.Rows[row.line]
	return ok
}

// hasAnyFormula also counts a formula such as =3+4, which has nothing to compute. No formula is overwritten,
// so an edit of such a cell would not reach the workbook.
func (c *column) hasAnyFormula(row *placedRow) bool {
	return c.cell(row) != nil && c.cell(row).IsFormula
}

// newModel builds the workbook, and returns its model without results.
func (b *book) newModel(ctx context.Context) (*model, error) {
	d, err := b.build(ctx)
	if err != nil {
		return nil, err
	}
	gaps, err := workbook.ReadGaps(b.form.Workbook)
	if err != nil {
		return nil, err
	}
	m := &model{}
	if m.grid, err = readGrid(b.format, d.Data()); err != nil {
		return nil, err
	}

	for i, from := range b.present() {
		file := d.Parts[i].File
		t := &sheetTable{bookTable: from, model: m, inFile: file.Rows, gap: gaps[slices.Index(b.tables, from)]}
		if t.at, err = workbook.Find(m.sheets, file.Rows, file.WorkbookOptions()); err != nil {
			return nil, err
		}
		t.placeRows()
		if err := t.findColumns(); err != nil {
			return nil, err
		}
		m.tables, m.columns = append(m.tables, t), append(m.columns, t.columns...)
	}
	return m, nil
}

// placeRows finds the lines and the traits of the rows.
func (t *sheetTable) placeRows() {
	lines, i := map[string]int{}, 0
	for tuple := range t.inFile.Keys {
		lines[derived.Row{Tuple: tuple}.ID()], i = t.inFile.Line(i), i+1
	}
	traits := map[string]map[int]workbook.Trait{}
	for i, line := range t.gap.Rows {
		traits[t.gap.Marks[i]] = t.gap.Traits[line]
	}
	for _, row := range t.rows {
		mark, _ := workbook.MarkOfTuple(row.Tuple) // building has checked the key
		t.placed = append(t.placed, &placedRow{row, lines[row.ID()], traits[mark]})
	}
	t.topDown = slices.SortedFunc(slices.Values(t.placed), func(a, b *placedRow) int { return a.line - b.line })
}

// findColumns sets t.columns and t.blank.
func (t *sheetTable) findColumns() error {
	numbers, names := map[string]int{}, map[int]string{}
	for number, c := range t.at.Columns {
		numbers[c.Name], names[number] = number, c.Name
	}
	for _, c := range t.schema.Columns {
		if !slices.Contains(t.schema.Key, c.Name) {
			t.columns = append(t.columns, &column{Column: c, table: t, number: numbers[c.Name], results: map[string]Result{}})
		}
	}
	if err := t.traceColumns(); err != nil {
		return err
	}

	t.blank = Table{formulas: map[string]string{}, unknown: map[string]Result{}, isPlain: len(t.rows) > 0}
	for _, c := range t.columns {
		c.rows = slices.DeleteFunc(slices.Clone(t.topDown), func(row *placedRow) bool { return !c.hasFormula(row) })
		t.blank.isPlain = t.blank.isPlain && !slices.ContainsFunc(t.topDown, c.hasAnyFormula)
		if 2*len(c.rows) > len(t.rows) {
			last := c.rows[len(c.rows)-1]
			t.blank.formulas[c.Name] = describeFormula(c.cell(last).Formula, last.line, names)
			t.blank.unknown[c.Name] = Result{State: Outdated, Why: "the row cannot be committed as it is"}
		}
	}
	return nil
}

// traceColumns finds what the formulas of each column read.
func (t *sheetTable) traceColumns() error {
	all, err := t.at.Calculations(t.model.sheets, t.model.names, t.inFile)
	for _, c := range t.columns {
		if i := slices.IndexFunc(all, func(found workbook.Calculation) bool { return found.Column == c.Name }); i >= 0 {
			c.trace = all[i]
		}
	}
	return err
}

// fits reports whether the model has the tables, columns and rows of b, in the same order.
func (m *model) fits(b *book) bool {
	isSameRow := func(x, y bookRow) bool { return x.position == y.position && bytes.Equal(x.Tuple, y.Tuple) }
	return slices.EqualFunc(m.tables, b.present(), func(t *sheetTable, now *bookTable) bool {
		return t.id == now.id && reflect.DeepEqual(t.schema, now.schema) && slices.EqualFunc(t.rows, now.rows, isSameRow)
	})
}

// setRows writes the cells in which another version of the table differs.
func (t *sheetTable) setRows(now *bookTable) {
	if !reflect.DeepEqual(t.record, now.record) {
		for _, c := range t.model.columns {
			c.isSaved = nil
		}
	}
	t.bookTable, t.changed, t.changedRows = now, map[string]bool{}, nil
	for i, row := range t.placed {
		old := row.data
		row.bookRow = t.rows[i]
		if bytes.Equal(old, row.data) {
			continue
		}
		before, after := rowcodec.ByName(old), rowcodec.ByName(row.data)
		for _, c := range t.columns {
			if !bytes.Equal(before[c.Name], after[c.Name]) {
				c.write(row, after[c.Name])
				t.changed[c.Name] = true
			}
		}
		t.changedRows = append(t.changedRows, row)
		hasText := func(c *column) bool { return c.cell(row) != nil && c.cell(row).Text != "" && !c.cell(row).IsFormula }
		isLost := hiddenkey.Is(t.schema.Key) && !slices.ContainsFunc(t.columns, hasText) // results alone make no row
		t.model.hasGuessed = t.model.hasGuessed || isLost
	}
}

// write gives the column's cell in a row a value, which for a formula is its stored result.
func (c *column) write(row *placedRow, enc []byte) {
	g, sheet, trait := c.table.model.grid, c.table.at.Sheet, row.traits[c.number]
	if row.line == 0 || c.number == 0 { // a column without a heading is not found while it is empty
		g.hasGuessed = true
		return
	}
	cells := &g.cells[sheet][row.line-1]
	*cells, g.widths[sheet] = append(*cells, make([]cell, max(c.number-len(*cells), 0))...), max(g.widths[sheet], c.number)

	to := c.cell(row)
	if to.IsFormula {
		trait = workbook.Trait{}
	}
	to.SheetCell, to.IsMoment, to.isGuess = c.cellOf(enc, trait)
	to.value = valueOf(&to.Cell)
}
