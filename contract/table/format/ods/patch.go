package ods

import (
	"errors"
	"io"
	"maps"
	"slices"

	"aergo/contract/table/format"
	"aergo/contract/table/format/formula"
	"aergo/contract/table/format/markup"
	"aergo/contract/table/format/sheets"
)

// patch carries out the edits of a table. All else of the spreadsheet stays as it is, or follows the rows.
type patch struct {
	*sheets.Edits
	book        *book
	root        *markup.Node
	all         []*markup.Node // the sheets
	own         *markup.Node   // that has the table
	name        string         // of it
	rows        map[int]*markup.Node
	left, right int
	move        formula.Move
	pattern     pattern
	arrays      []calc // of the table's sheet
	touched     formula.Touched
	emptied     []int // rows that are gone and stay, as they are numbered before the move
	wishes      []wish
	notes       []string
}

// wish is a value that the table has for a cell with a formula.
type wish struct {
	column, row int
	enc         []byte
}

// edit writes the spreadsheet with edits, and returns what people should know of that.
func (b *book) edit(out io.Writer, e *sheets.Edits) (notes []string, err error) {
	if e.IsNone() {
		return nil, b.Write(out)
	}
	p, err := b.newPatch(e)
	if err != nil {
		return nil, err
	}
	p.move = formula.Move{Sheet: p.name, Header: p.Header, Last: p.Last, Gone: slices.Sorted(maps.Keys(p.Gone)), Added: len(p.Added)}
	p.findPattern()
	p.spare()
	if err := p.checkRoom(); err != nil {
		return nil, err
	}

	if !p.move.IsNone() {
		p.follow()
		p.moveRows()
	}
	p.setCells()
	p.forget()
	return p.notes, b.Write(out)
}

func (b *book) newPatch(e *sheets.Edits) (*patch, error) {
	root, body, err := b.body()
	if err != nil {
		return nil, err
	}
	p := &patch{Edits: e, book: b, root: root, name: b.sheets[e.Sheet].Name, touched: formula.Touched{}}
	p.all = slices.DeleteFunc(body.Elements(), func(e *markup.Node) bool { return e.Name != "table" })
	if at := slices.IndexFunc(p.all, func(s *markup.Node) bool { return s.Get("name") == p.name }); at >= 0 {
		p.own, p.rows = p.all[at], single(p.all[at], e.Header, e.Last+1)
	}
	if len(p.rows) <= e.Last-e.Header {
		return nil, damaged(errors.New("its rows do not stand where they belong"))
	}
	p.left, p.right = e.Span()
	p.findArrays()

	// A table without rows may have an empty one, which says what the next is to look like.
	if r := p.rows[e.Header+1]; e.Last == e.Header && r != nil && len(e.Added) > 0 &&
		!slices.ContainsFunc(r.Children, func(c *markup.Node) bool { return c.Name != "" && formulaOf(c) == "" && hasResult(c) }) {
		e.Last++
		e.Gone[e.Last] = true
	}
	return p, nil
}

func (p *patch) findArrays() {
	p.arrays = slices.DeleteFunc(formulasIn([]*markup.Node{p.own}), func(c calc) bool { return c.Get(matrixRows) == "" })
}

func (p *patch) within(column int) bool { return column >= p.left && column <= p.right }

func (p *patch) isFormula(c *markup.Node, column, row int) bool {
	return formulaOf(c) != "" || inArray(p.arrays, column, row)
}

// checkRoom refuses more rows than a sheet holds, and a new column where something stands already.
func (p *patch) checkRoom() error {
	end := p.Last
	for number, r := range rowsIn(p.own) {
		if number > end && slices.ContainsFunc(r.Elements(), func(c *markup.Node) bool { return !isBlank(c) }) {
			end = number + times(r, rowsRepeated) - 1
		}
	}
	if p.move.Row(end+1) > sheets.MaxRows+1 {
		return format.Because(format.ErrRefused, "table has more rows than a sheet holds")
	}
	for column, name := range p.Renamed {
		for row := p.Header + 1; row <= p.Last && (column > len(p.Names) || p.Names[column-1] == ""); row++ {
			if !isBlank(peek(p.rows[row], column)) {
				return sheets.NoRoom(name, column, row)
			}
		}
	}
	return nil
}

// moveRows takes out the rows that go, and makes the new ones.
func (p *patch) moveRows() {
	m := &p.move
	for _, row := range m.Gone {
		p.touchRow(m.Row(row) - 1)
		p.touchRow(m.Row(row))
	}
	p.moveArrays()

	var fresh []*markup.Node
	for i := range m.Added {
		fresh = append(fresh, p.newRow(m.NewLast()-m.Added+1+i))
	}
	replaceRows(p.own, func(number int, row *markup.Node) (rows []*markup.Node) {
		// Empty rows up to the sheet's end are one element.
		if n := times(row, rowsRepeated); number > m.Last && m.Row(number)+n-1 > sheets.MaxRows {
			if m.Row(number) > sheets.MaxRows {
				return nil
			}
			row = copyOf(row, rowsRepeated, sheets.MaxRows-m.Row(number)+1)
		}
		if !m.IsGone(number) {
			rows = append(rows, row)
		}
		if row == p.rows[m.Last] {
			rows = append(rows, fresh...)
		}
		return rows
	})
	p.rows = single(p.own, p.Header, m.NewLast())
	p.findArrays()
}

func (p *patch) touchRow(row int) {
	for column := p.left; column <= p.right && row > p.Header && row <= p.move.NewLast(); column++ {
		p.touched.Add(p.name, column, row)
	}
}

// setCells writes the values, in the rows as they are after the move.
func (p *patch) setCells() {
	if len(formulasIn(p.all)) == 0 {
		p.touched = nil
	}
	for _, number := range p.emptied {
		p.touchRow(p.move.Row(number))
	}
	for _, column := range slices.Sorted(maps.Keys(p.Renamed)) {
		c, style := cellAt(p.rows[p.Header], column), peek(p.rows[p.Header], column-1).Get("style-name")
		if isBlank(c) && style != "" { // a new one looks like its neighbour
			c.Set("table:style-name", style)
		}
		p.set(p.Header, column, p.Heading(column))
	}
	for _, number := range slices.Sorted(maps.Keys(p.Cells)) {
		p.setRow(p.move.Row(number), p.Cells[number])
	}
	for i, values := range p.Added {
		number := p.move.NewLast() - len(p.Added) + 1 + i
		p.setRow(number, values)
		p.touchRow(number)
	}
}

func (p *patch) setRow(number int, values sheets.Values) {
	for _, column := range slices.Sorted(maps.Keys(values)) {
		p.set(number, column, values[column])
	}
}

// set gives a cell its value. No formula is overwritten.
func (p *patch) set(row, column int, enc []byte) {
	c := cellAt(p.rows[row], column)
	if p.isFormula(c, column, row) {
		p.wishes = append(p.wishes, wish{column, row, enc})
		return
	}
	like, dates := c, false
	if isBlank(c) && row > p.Header {
		like = p.pattern.columns[column].like
	}
	if kind := like.Get("office:value-type"); row > p.Header {
		enc, dates = p.Written(column, enc)
		dates = dates || kind == "date" || kind == "time"
	}
	if t := put(c, enc, dates, like); t.IsDate() {
		p.showDate(c, column, t)
	}
	p.touched.Add(p.name, column, row)
}

// forget takes out the results of formulas that read cells which are touched, and of those that read these.
// Formulas without a valid result are read as the table's values; where a valid one differs from the table,
// that is named.
func (p *patch) forget() {
	var all []*formula.Dependent
	for _, c := range formulasIn(p.all) {
		d := &formula.Dependent{Area: c.area}
		formula.Scan(formula.FromODF(formulaOf(c.Node)), d.Read, func(n formula.Name) { d.ReadName(n, nil) })
		all = append(all, d)
	}
	p.touched.Spread(all)

	var kept sheets.Kept
	for _, w := range p.wishes {
		c, stale := cellAt(p.rows[w.row], w.column), p.touched.Has(p.name, w.column, w.row)
		if !stale {
			kept.Add(p.ColumnName(w.column), formula.Cell(w.column, w.row), read(c), hasResult(c), w.enc)
		}
		if stale || !hasResult(c) {
			remember(c, cellWith(w.enc))
		}
	}
	p.notes = append(p.notes, kept.Notes()...)
	eachCalculated(p.all, func(sheet string, column, row int, c *markup.Node) {
		if p.touched.Has(sheet, column, row) && hasResult(c) {
			remember(c, read(c))
		}
	})
}
