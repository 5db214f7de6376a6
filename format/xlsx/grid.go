package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"aergo/format/formula"
	"aergo/format/xmledit"
)

// grid is a sheet that may be changed. Each formula in it has its own text, also where the file shares one.
type grid struct {
	sheet
	book    *document
	root    *xmledit.Node // all but the rows
	before  []byte        // what root came to at first
	data    *xmledit.Node // where the rows stand in it
	prefix  string
	rows    []*row // ascending
	changed bool   // a row has
}

// row is one of a grid. Most rows are never parsed.
type row struct {
	number int
	open   []byte
	text   []byte // of its cells, as long as they are not parsed
	cells  []cell
	// placed is the number that the cells in text have.
	placed int
}

// readGrid reads a sheet. It returns one without rows where that fails.
func (b *document) readGrid(s sheet) *grid {
	g := &grid{sheet: s, book: b}
	if err := g.parse(b.Part(s.file)); err != nil {
		b.Fail(damagedError(fmt.Errorf("%s: %w", s.file, err)))
		g.rows, g.data = nil, &xmledit.Node{}
	}
	return g
}

func (g *grid) parse(text []byte) (err error) {
	data, ok := xmledit.Next(text, 0)
	for ok && !data.Opens("sheetData") {
		data, ok = xmledit.Next(text, data.To)
	}
	if !ok {
		return errors.New("it has no rows")
	}
	g.prefix = xmledit.Prefix(text[data.From:data.To])

	t, number := data, 0
	for !data.Empty {
		if t, ok = xmledit.Next(text, t.To); !ok || t.Ends {
			break
		}
		end, whole := xmledit.End(text, t)
		if !whole || !t.Is("row") {
			return xmledit.ErrSyntax
		}
		r := &row{open: text[t.From:t.To], text: text[t.To:max(t.To, end.From)]}
		if r.number, err = rowNumber(r.open, number); err != nil || r.number <= number {
			return errors.New("its rows are not in order")
		}
		g.rows, r.placed, number, t = append(g.rows, r), r.number, r.number, end
	}
	if !ok {
		return xmledit.ErrSyntax
	}

	if g.root, err = xmledit.Parse(slices.Concat(text[:data.To], text[max(t.From, data.To):])); err != nil {
		return err
	}
	g.data, g.before = g.root.Find("sheetData"), g.root.Append(nil)
	g.findFormulas()
	return nil
}

// findFormulas parses the rows that have some, and gives those that share a text their own.
func (g *grid) findFormulas() {
	shared := sharedFormulas{}
	var arrays arrays
	for _, r := range g.rows {
		if len(arrays) == 0 && !bytes.Contains(r.text, []byte("<"+g.prefix+"f")) {
			continue
		}
		arrays.mark(g.cells(r), r.number)
		shared.expand(r.cells, r.number)
	}
}

// sharedFormulas has the first cell of each group of formulas that share a text.
type sharedFormulas map[string]struct {
	column, row int
	text        string
}

// expand gives the formulas of a row their own texts. It is given the rows from the top.
func (shared sharedFormulas) expand(cells []cell, row int) {
	for _, c := range cells {
		if c.f == nil || c.f.kind != "shared" {
			continue
		}
		group := xmledit.Get(c.f.open, "si")
		first, ok := shared[group]
		if c.f.text == "" && ok {
			c.f.text = formula.Copy(first.text, c.column-first.column, row-first.row)
			continue
		}
		first.column, first.row, first.text = c.column, row, c.f.text
		shared[group] = first
	}
}

// cells returns those of a row, which may be changed.
func (g *grid) cells(r *row) []cell {
	if r.text != nil {
		r.cells, r.text = g.peek(r), nil
	}
	return r.cells
}

// peek returns the cells of a row, and leaves it as small as it is.
func (g *grid) peek(r *row) []cell {
	if r == nil {
		return nil
	}
	if r.text == nil {
		return r.cells
	}
	cells, err := parseCells(nil, r.text, r.number)
	g.book.Fail(err)
	return cells
}

// pack makes a row without formulas small again.
func (g *grid) pack(r *row) {
	if r.text == nil && !slices.ContainsFunc(r.cells, func(c cell) bool { return c.isFormula() }) {
		r.text, r.cells, r.placed = g.appendCells([]byte{}, r), nil, r.number
	}
}

func (g *grid) search(number int) (int, bool) {
	return slices.BinarySearchFunc(g.rows, number, func(r *row, n int) int { return r.number - n })
}

// find returns a row, nil if the sheet has no element for it.
func (g *grid) find(number int) *row {
	if i, ok := g.search(number); ok {
		return g.rows[i]
	}
	return nil
}

// between returns the rows from one to another.
func (g *grid) between(first, last int) []*row {
	from, _ := g.search(first)
	to, _ := g.search(last + 1)
	return g.rows[from:max(from, to)]
}

// row returns a row that is to be changed.
func (g *grid) row(number int) *row {
	i, ok := g.search(number)
	if g.changed = true; !ok {
		g.rows = slices.Insert(g.rows, i, g.newRow(number))
	}
	g.cells(g.rows[i])
	return g.rows[i]
}

func (g *grid) newRow(number int) *row {
	return &row{number: number, open: []byte("<" + g.prefix + "row>")}
}

// cell returns one of a parsed row, which gets a style if it is new. It is valid until the row gets another
// cell.
func (g *grid) cell(r *row, column, style int) *cell {
	i, ok := slices.BinarySearchFunc(r.cells, column, func(c cell, n int) int { return c.column - n })
	if !ok {
		r.cells = slices.Insert(r.cells, i, newCell(g.prefix, column, style))
	}
	return &r.cells[i]
}

// calculatedCells gives the cells that formulas calculate, with their rows.
func (g *grid) calculatedCells() iter.Seq2[*row, *cell] {
	return func(yield func(*row, *cell) bool) {
		for _, r := range g.rows {
			for i := range r.cells {
				if r.cells[i].isFormula() && !yield(r, &r.cells[i]) {
					return
				}
			}
		}
	}
}

// shareFormulas lets formulas share a text again where they did, and still are copies of the first.
func (g *grid) shareFormulas() {
	type group struct {
		first       *cellFormula
		column, row int
		area        formula.Ref
		others      []*cellFormula
	}
	groups := map[string]*group{}
	for r, c := range g.calculatedCells() {
		if c.f == nil || c.f.kind != "shared" {
			continue
		}
		id := xmledit.Get(c.f.open, "si")
		switch s := groups[id]; {
		case s == nil:
			groups[id] = &group{first: c.f, column: c.column, row: r.number, area: formula.Cell(c.column, r.number)}
		case c.column >= s.column && c.f.text == formula.Copy(s.first.text, c.column-s.column, r.number-s.row):
			s.others, s.area.Right.N, s.area.Bottom.N = append(s.others, c.f), max(s.area.Right.N, c.column), r.number
		default:
			c.f.open = xmledit.Without(c.f.open, "t", "si", "ref")
		}
	}
	for _, s := range groups {
		s.first.open = xmledit.Set(s.first.open, "ref", s.area.String())
		for _, f := range s.others {
			f.open, f.text = xmledit.Without(f.open, "ref"), ""
		}
	}
}

func (g *grid) appendCells(out []byte, r *row) []byte {
	if r.text != nil && r.placed == r.number {
		return append(out, r.text...)
	}
	for _, c := range g.peek(r) {
		out = c.appendTo(out, r.number)
	}
	return out
}

// store puts the sheet into its workbook if anything has changed. The grid is of no use afterwards.
func (g *grid) store() {
	if !g.changed && bytes.Equal(g.root.Append(nil), g.before) {
		return
	}
	g.shareFormulas()
	var out, cells []byte
	for _, r := range g.rows {
		open := xmledit.Without(xmledit.Set(r.open, "r", strconv.Itoa(r.number)), "spans")
		cells = g.appendCells(cells[:0], r)
		out = xmledit.AppendElement(out, open, cells)
	}
	g.data.Children = []*xmledit.Node{{Raw: out}}
	g.book.Put(g.file, g.root.Append(nil))
}
