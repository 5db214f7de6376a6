package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/xmledit"
)

// grid is an editable sheet. Every formula in it has its own text, even where the file uses shared formulas.
type grid struct {
	sheet
	book     *document
	root     *xmledit.Node // the sheet's XML without the rows
	original []byte        // root as first serialized, to detect changes
	data     *xmledit.Node // the sheetData element in root
	prefix   string
	rows     []*row // ascending
	changed  bool   // a row has changed
}

// row is a row of a grid. Most rows are never parsed.
type row struct {
	number int
	open   []byte
	text   []byte // the cells' XML; nil once they are parsed
	cells  []cell
	// textNumber is the row number that the cell references in the field text use. It differs from the field
	// number after the row has moved.
	textNumber int
}

// readGrid reads a sheet. On failure it records the error in b, and returns a grid without rows.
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
		g.rows, r.textNumber, number, t = append(g.rows, r), r.number, r.number, end
	}
	if !ok {
		return xmledit.ErrSyntax
	}

	if g.root, err = xmledit.Parse(slices.Concat(text[:data.To], text[max(t.From, data.To):])); err != nil {
		return err
	}
	g.data, g.original = g.root.Find("sheetData"), g.root.Append(nil)
	g.findFormulas()
	return nil
}

// findFormulas parses the rows that have formulas, and expands shared formulas so that each cell has its own
// text.
func (g *grid) findFormulas() {
	shared, seen := sharedFormulas{}, format.Expansion{FileBytes: g.book.Size()}
	var arrays arrays
	for _, r := range g.rows {
		if len(arrays) == 0 && !bytes.Contains(r.text, []byte("<"+g.prefix+"f")) {
			continue
		}
		arrays.mark(g.cells(r), r.number)
		if err := shared.expand(r.cells, r.number, &seen); err != nil {
			g.book.Fail(err)
			return
		}
	}
}

// sharedFormulas maps the ID of each group of shared formulas to the group's first cell.
type sharedFormulas map[string]struct {
	column, row int
	text        string
}

// expand gives each shared formula in a row its own text. It must be called for the rows from top to bottom.
func (shared sharedFormulas) expand(cells []cell, row int, seen *format.Expansion) error {
	for _, c := range cells {
		if c.f == nil || c.f.kind != "shared" {
			continue
		}
		group := xmledit.Get(c.f.open, "si")
		first, ok := shared[group]
		if c.f.text == "" && ok {
			c.f.text = formula.Copy(first.text, c.column-first.column, row-first.row)
			if err := seen.AddFormula(c.f.text); err != nil {
				return err
			}
			continue
		}
		first.column, first.row, first.text = c.column, row, c.f.text
		shared[group] = first
	}
	return nil
}

// cells parses r if necessary and returns its cells, which the caller may modify.
func (g *grid) cells(r *row) []cell {
	if r.text != nil {
		r.cells, r.text = g.peek(r), nil
	}
	return r.cells
}

// peek returns the cells of r without storing them in r, so an unparsed row stays compact.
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

// pack converts a parsed row back to compact XML, unless it has formulas.
func (g *grid) pack(r *row) {
	if r.text == nil && !slices.ContainsFunc(r.cells, func(c cell) bool { return c.isFormula() }) {
		r.text, r.cells, r.textNumber = g.appendCells([]byte{}, r), nil, r.number
	}
}

func (g *grid) search(number int) (int, bool) {
	return slices.BinarySearchFunc(g.rows, number, func(r *row, n int) int { return r.number - n })
}

// find returns the row with the given number, or nil if the sheet has no element for it.
func (g *grid) find(number int) *row {
	if i, ok := g.search(number); ok {
		return g.rows[i]
	}
	return nil
}

// between returns the rows numbered from first to last, inclusive.
func (g *grid) between(first, last int) []*row {
	from, _ := g.search(first)
	to, _ := g.search(last + 1)
	return g.rows[from:max(from, to)]
}

// row returns the parsed row with the given number for modification, creating it if necessary.
func (g *grid) row(number int) *row {
	i, ok := g.search(number)
	g.changed = true
	if !ok {
		g.rows = slices.Insert(g.rows, i, g.newRow(number))
	}
	g.cells(g.rows[i])
	return g.rows[i]
}

func (g *grid) newRow(number int) *row {
	return &row{number: number, open: []byte("<" + g.prefix + "row>")}
}

// cell returns the cell in a column of a parsed row, creating it with the given style if necessary. The
// pointer is valid until another cell is added to the row.
func (g *grid) cell(r *row, column, style int) *cell {
	i, ok := slices.BinarySearchFunc(r.cells, column, func(c cell, n int) int { return c.column - n })
	if !ok {
		r.cells = slices.Insert(r.cells, i, newCell(g.prefix, column, style))
	}
	return &r.cells[i]
}

// calculatedCells returns an iterator over the cells that formulas fill, with their rows.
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

// shareFormulas restores the sharing of formulas that were shared in the file and are still copies of their
// group's first formula.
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
	if r.text != nil && r.textNumber == r.number {
		return append(out, r.text...)
	}
	for _, c := range g.peek(r) {
		out = c.appendTo(out, r.number)
	}
	return out
}

// store writes the sheet back to its workbook if anything has changed. The grid must not be used afterwards.
func (g *grid) store() {
	if !g.changed && bytes.Equal(g.root.Append(nil), g.original) {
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
