package workbook

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/problem"
)

// Location is the position of a table on its sheet. Rows and columns are counted from 1.
type Location struct {
	Sheet  int      // index of the sheet, from 0
	Header int      // the row with the columns' names; 0 if there is none
	Names  []string // the header's texts, by column from 0
	Own    *Table   // the native spreadsheet table that holds it, or nil

	// left, right and end are the bounds of Own, the spreadsheet program's native table. Columns with numbers
	// below left or above right lie beside that table. Rows with numbers from end on lie below it.
	left, right, end int
	// isUpper is not nil if the header includes the row above Header. It has the columns named there.
	isUpper map[int]bool
}

// Column returns the number of the named column, or 0 if there is no such column.
func (p *Location) Column(name string) int { return slices.Index(p.Names, name) + 1 }

// locateHeader finds the columns' names among the first rows of a sheet: in the first row that names the key.
// The header of a native table wins over a row above it, unless that names as many of the known columns.
func locateHeader(all []Sheet, chosen int, opt format.Options, rows int) (*Location, error) {
	probe, err := format.NewSheet(opt)
	if err != nil {
		return nil, err
	}
	p, declared := &Location{Sheet: chosen, left: 1, right: MaxColumns, end: MaxRows + 1}, all[chosen].declaredHeader()
	texts := map[int][]string{} // by row, down to the row below the header
	err = all[chosen].Each(func(n int, cells []Cell) (bool, error) {
		texts[n] = trimmedTexts(cells)
		if p.Header > 0 && (n != declared || opt.HeaderRow > 0) {
			return n < declared && opt.HeaderRow == 0, nil
		}
		if n < opt.HeaderRow || n > opt.HeaderRow && !probe.HasKey(appendSheetCells(nil, cells)) {
			return n <= max(rows, opt.HeaderRow), nil
		}
		names := format.ColumnNames(texts[n])
		if known := countKnown(p.Names, opt); p.Header == 0 || known == 0 || known < countKnown(names, opt) {
			p.Header, p.Names = n, names
		}
		return true, nil
	})
	if err == nil && p.Header > 0 {
		p.findNativeTable(all[chosen].Tables, opt)
		if p.Own == nil {
			p.joinHeaderRows(texts, opt)
		}
	}
	return p, err
}

// countKnown returns the number of names to which opt gives a type.
func countKnown(names []string, opt format.Options) (n int) {
	for _, name := range names {
		_, isStated := opt.Types[name]
		if _, isFound := opt.Found[name]; isStated || isFound {
			n++
		}
	}
	return n
}

// chooseNativeTable returns the native table that begins in the header row and has the key, or nil. Among
// several it goes by the known columns, and then by size: each program lists tables in its own order.
func (p *Location) chooseNativeTable(tables []Table, opt format.Options) (best *Table) {
	mostKnown := 0
	for i, t := range tables {
		names := p.Names[min(t.Area.Left.N-1, len(p.Names)):min(t.Area.Right.N, len(p.Names))]
		hasKey := len(opt.Key) == 0 || slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, opt.Key[0]) })
		if t.Area.Top.N != p.Header || !hasKey {
			continue
		}
		known := countKnown(names, opt)
		if best == nil || cmp.Or(known-mostKnown, t.cells()-best.cells(), best.Area.Left.N-t.Area.Left.N) > 0 {
			best, mostKnown = &tables[i], known
		}
	}
	return best
}

// findNativeTable sets p.Own to the native spreadsheet table that contains the key column, if any. Not every
// spreadsheet program extends such a table when text is typed at its edge. So adjacent columns count as part
// of the table, and so do the rows below it, down to a totals row or another table.
func (p *Location) findNativeTable(tables []Table, opt format.Options) {
	p.Own = p.chooseNativeTable(tables, opt)
	if p.Own == nil {
		return
	}

	own := p.Own.Area
	p.left, p.right = p.widenColumns(own.Left.N, own.Right.N)
	p.left, p.right = p.left-1, p.right+1 // so that unnamed cells at the edge are reported
	if p.Own.Totals {
		p.end = own.Bottom.N
	}
	for _, t := range tables {
		switch a := t.Area; {
		case a.Top.N > own.Bottom.N && a.Left.N <= own.Right.N && a.Right.N >= own.Left.N:
			p.end = min(p.end, a.Top.N)
		case a.HasRow(p.Header) && a.Left.N > own.Right.N:
			p.right = min(p.right, a.Left.N-1)
		case a.HasRow(p.Header) && a.Right.N < own.Left.N:
			p.left = max(p.left, a.Right.N+1)
		}
	}
	p.Names = p.Names[:min(len(p.Names), p.right)]
	clear(p.Names[:max(0, min(len(p.Names), p.left-1))])
}

// widenColumns extends the column range [left, right] on both sides to include adjacent columns that have a
// heading, and returns the new range.
func (p *Location) widenColumns(left, right int) (int, int) {
	for left > 1 && left-1 <= len(p.Names) && p.Names[left-2] != "" {
		left--
	}
	for right < len(p.Names) && p.Names[right] != "" {
		right++
	}
	return left, right
}

// eachRow calls fn for each row of the sheet. If the spreadsheet itself defines a table there (p.Own), it
// omits the cells beside and below that table. It returns the address of the first non-blank cell that it
// omitted, not counting the totals row.
func (p *Location) eachRow(s Sheet, fn Row) (outside string, err error) {
	err = s.Each(func(n int, cells []Cell) (bool, error) {
		if p.Own == nil || n < p.Header {
			return fn(n, cells)
		}
		for i := range cells {
			if i+1 >= p.left && i+1 <= p.right && n < p.end {
				continue
			}
			if outside == "" && !cells[i].isBlank() && n != p.end {
				outside = formula.Cell(i+1, n).String()
			}
			cells[i] = Empty()
		}
		if n >= p.end {
			return outside == "", nil
		}
		return fn(n, cells[:min(len(cells), p.right)])
	})
	return outside, err
}

// isFillerRow reports whether a row has only formulas and an empty key. Such a row holds totals, or formulas
// prepared for a future row, and is not part of the table.
func (p *Location) isFillerRow(cells []Cell, key []string) bool {
	if slices.ContainsFunc(cells, func(c Cell) bool { return !c.IsFormula && c.Text != "" }) {
		return false
	}
	for i, name := range p.Names {
		isKey := len(key) == 0 || strings.EqualFold(name, key[0])
		if name != "" && isKey && cellAt(cells, i+1).Text == "" && !cellAt(cells, i+1).NoResult {
			return true
		}
	}
	return false
}

// ErrNoResult is wrapped when a table needs the result of a formula that no spreadsheet has calculated.
var ErrNoResult = problem.Register("sheets.no-result", fmt.Errorf("%w: formula without a result", format.ErrForeign))

// Read reads the table of a workbook. A column of formulas without results is skipped, with a note. If such a
// formula is in a key column or in a column that also has manually entered values, Read fails with
// ErrNoResult.
func Read(all []Sheet, opt format.Options) (*format.Table, error) {
	chosen, err := Choose(all, opt)
	if err != nil {
		return nil, err
	}
	p, err := locateHeader(all, chosen, opt, TitleRows)
	if err != nil {
		return nil, err
	}
	if opt.RefusesHidden && p.Header > 0 {
		if err := p.checkVisible(all[chosen], opt); err != nil {
			return nil, err
		}
	}

	r := reader{Location: p, sheet: all[chosen], opt: opt}
	if opt.Sheet == "" && len(all) > 1 {
		r.notes = []string{fmt.Sprintf("the table is on sheet %q", r.sheet.Name)}
	}
	t, err := r.read()
	if !errors.Is(err, ErrNoResult) {
		return t, err
	}
	if err := r.findUncalculated(); err != nil {
		return nil, err
	}
	return r.read()
}

// reader reads the table of a sheet.
type reader struct {
	*Location
	sheet        Sheet
	opt          format.Options
	notes        []string
	uncalculated []int // columns to skip; nil until findUncalculated has run
}

// rows calls fn for each row up to the table's last row. It skips rows that have only formulas and an empty
// key, such as totals.
func (r *reader) rows(fn Row) (outside string, err error) {
	return r.eachRow(r.sheet, func(n int, cells []Cell) (bool, error) {
		switch err := r.opt.Stopped(); {
		case err != nil:
			return false, err
		case r.opt.LastRow > 0 && n > r.opt.LastRow:
			return false, nil
		case r.Header > 0 && n > r.Header && r.isFillerRow(cells, r.opt.Key):
			return true, nil
		}
		return fn(n, cells)
	})
}

func (r *reader) read() (*format.Table, error) {
	opt, number := r.opt, 0
	if opt.Heads != nil && r.Header > 0 { // with columns skipped, the header would not be recognized
		opt.Heads = func(byte, []string) bool { return number == r.Header }
	}
	if r.Own != nil || r.isUpper != nil { // a row above it may name the key too
		opt.HeaderRow = r.Header
	}
	table, err := format.NewSheet(opt)
	if err != nil {
		return nil, err
	}
	for _, note := range r.notes {
		table.Note(note)
	}

	var row []format.SheetCell
	var totals totalsFinder
	outside, err := r.rows(func(n int, cells []Cell) (bool, error) {
		if r.uncalculated == nil && r.Header > 0 && n > r.Header && slices.ContainsFunc(cells, func(c Cell) bool { return c.NoResult }) {
			return false, ErrNoResult
		}
		if n == r.Header && r.isUpper != nil {
			cells = make([]Cell, len(r.Names))
			for i, name := range r.Names {
				cells[i].SheetCell = format.SheetCell{Text: name, IsText: true, IsEmpty: name == ""}
			}
		}
		if n > r.Header {
			totals.add(n, cells)
		}
		for _, column := range r.uncalculated {
			if column <= len(cells) && n >= r.Header {
				cells[column-1] = Empty()
			}
		}
		for len(cells) > 0 && cells[len(cells)-1].IsEmpty {
			cells = cells[:len(cells)-1]
		}
		row = appendSheetCells(row[:0], cells)
		if len(row) == 0 {
			return true, nil
		}
		number = n
		return table.Add(n, row)
	})
	if err != nil {
		return nil, err
	}

	if outside != "" {
		table.Note(fmt.Sprintf("skipped the cells outside the workbook's table %s, such as %s", r.Own.Name, outside))
	}
	if r.Own != nil && number > r.Own.Area.Bottom.N && len(opt.Found) == 0 { // only a new table has no types yet
		table.Note(fmt.Sprintf("the rows down to %d are read, although the workbook's table %s ends in row %d; "+
			"to stop there, give aergo add or aergo import --last-row %[3]d",
			number, r.Own.Name, r.Own.Area.Bottom.N))
	}
	if r.sheet.Notes != nil {
		notes, err := r.sheet.Notes()
		if err != nil {
			return nil, err
		}
		for _, n := range notes {
			table.Note(n)
		}
	}
	t, err := table.Table()
	if err == nil {
		t.SetTotalsLine(totals.start)
	}
	return t, err
}

// findUncalculated finds the columns with formulas that have no result.
func (r *reader) findUncalculated() error {
	type column struct {
		first int  // first row without a result
		typed bool // the column also has typed values
	}
	var columns []column
	_, err := r.rows(func(n int, cells []Cell) (bool, error) {
		for i := 0; i < len(cells) && n > r.Header; i++ {
			if i == len(columns) {
				columns = append(columns, column{})
			}
			if cells[i].NoResult && columns[i].first == 0 {
				columns[i].first = n
			}
			columns[i].typed = columns[i].typed || !cells[i].IsFormula && cells[i].Text != ""
		}
		return true, nil
	})

	r.uncalculated = []int{}
	for i, c := range columns {
		if c.first == 0 || i >= len(r.Names) || r.Names[i] == "" {
			continue
		}
		name, cell := r.Names[i], formula.Cell(i+1, c.first)
		if c.typed || slices.ContainsFunc(r.opt.Key, func(k string) bool { return strings.EqualFold(k, name) }) {
			why := format.NewError(ErrNoResult, "the formula in %s has no result", cell)
			return &format.Error{Line: c.first, Column: i + 1, Name: name, Err: why}
		}
		r.uncalculated = append(r.uncalculated, i+1)
		r.notes = append(r.notes, fmt.Sprintf("%s: the formula in %s has no result, so the column is skipped "+
			"until a spreadsheet has calculated and saved the workbook", name, cell))
	}
	return err
}
