package ui

import (
	"bufio"
	"strings"

	"github.com/charmbracelet/lipgloss"
	"github.com/charmbracelet/x/ansi"
)

// Table writes rows in aligned columns. The widths are fixed by the first rows, up to tableSampleRows of
// them, so that a table of any length takes bounded memory; a later cell that is wider than its column moves
// the rest of its row. On a terminal, columns that do not fit are cut, the widest first; elsewhere nothing is
// cut. lipgloss lays out the cells; its own table would need all rows at once.
type Table struct {
	streams *Streams
	columns []Column
	sample  [][]string // rows buffered until the widths are fixed
	widths  []int      // nil until they are fixed
	out     *bufio.Writer
	layout  *lipgloss.Renderer
}

// Column is one column of a Table.
type Column struct {
	Title string
	Right bool  // aligned to the right, for numbers
	Style Style // the style of the column's cells
	Whole bool  // never truncated, as for a hash that users copy
}

const (
	tableSampleRows = 1000
	columnGap       = "  "
	columnMinWidth  = 4
)

// Table returns a table that writes to Out. If no column has a title there is no header.
func (s *Streams) Table(columns ...Column) *Table {
	s.bar.hide()
	return &Table{streams: s, columns: columns, out: bufio.NewWriter(s.Out), layout: newRenderer(false)}
}

// Row adds a row. Missing cells are empty; cells beyond the columns are not shown.
func (t *Table) Row(cells ...string) {
	row := make([]string, len(t.columns))
	for i := range min(len(row), len(cells)) {
		row[i] = string(t.streams.Paint(t.columns[i].Style, cells[i]))
	}
	t.add(row)
}

// StyledRow is Row for cells that have their own styles.
func (t *Table) StyledRow(cells ...Styled) {
	row := make([]string, len(t.columns))
	for i := range min(len(row), len(cells)) {
		row[i] = string(cells[i])
	}
	t.add(row)
}

func (t *Table) add(row []string) {
	if t.widths != nil {
		t.write(row, Plain)
		return
	}
	t.sample = append(t.sample, row)
	if len(t.sample) == tableSampleRows {
		t.fixWidths()
	}
}

// Item adds a row or, if JSON is asked for, writes v as a line of JSON instead.
func (t *Table) Item(v any, cells ...string) {
	if t.streams.JSON {
		t.streams.recordError(writeJSON(t.streams.Out, v))
		return
	}
	t.Row(cells...)
}

// Close writes the buffered rows. A table without rows writes nothing.
func (t *Table) Close() {
	if t.widths == nil && len(t.sample) > 0 {
		t.fixWidths()
	}
	t.streams.recordError(t.out.Flush())
}

// fixWidths fixes the widths and writes the header and the rows so far.
func (t *Table) fixWidths() {
	header := make([]string, len(t.columns))
	titled := false
	for i, c := range t.columns {
		header[i] = Clean(c.Title)
		titled = titled || c.Title != ""
	}
	t.widths = make([]int, len(t.columns))
	for _, row := range append(t.sample, header) {
		for i, cell := range row {
			t.widths[i] = max(t.widths[i], lipgloss.Width(cell))
		}
	}
	if width := t.streams.Columns(); width > 0 {
		t.fit(width)
	}
	if titled {
		t.write(header, Bold)
	}
	for _, row := range t.sample {
		t.write(row, Plain)
	}
	t.sample = nil
}

// fit narrows the columns that may be truncated, until a row fits the given width.
func (t *Table) fit(width int) {
	available := width - len(columnGap)*(len(t.widths)-1)
	var flexible []int
	for i, c := range t.columns {
		if c.Whole {
			available -= t.widths[i]
		} else {
			flexible = append(flexible, t.widths[i])
		}
	}

	shrink(flexible, available)
	for i, c := range t.columns {
		if !c.Whole {
			t.widths[i], flexible = flexible[0], flexible[1:]
		}
	}
}

// shrink reduces the largest widths until their sum is at most total, or none exceeds columnMinWidth.
func shrink(widths []int, total int) {
	for {
		sum, widest := 0, 0
		for i, w := range widths {
			sum += w
			if w > widths[widest] {
				widest = i
			}
		}
		if sum <= total || len(widths) == 0 || widths[widest] <= columnMinWidth {
			return
		}
		// Shrink the widest columns to the width of the next widest column in one step.
		next := columnMinWidth
		for i, w := range widths {
			if i != widest && w < widths[widest] {
				next = max(next, w)
			}
		}
		widths[widest] = max(next, widths[widest]-(sum-total), columnMinWidth)
	}
}

// write writes one line, without spaces at its end. Each cell gets the style.
func (t *Table) write(row []string, style Style) {
	if t.streams.failed != nil || t.streams.muted {
		return
	}
	for len(row) > 0 && row[len(row)-1] == "" {
		row = row[:len(row)-1]
	}

	for i, cell := range row {
		if t.streams.Columns() > 0 && !t.columns[i].Whole {
			cell = ansi.Truncate(cell, t.widths[i], "…")
		}
		row[i] = paint(t.streams.Color, style, cell)
		if t.columns[i].Right {
			row[i] = t.align(row[i], t.widths[i], lipgloss.Right)
		} else if i < len(row)-1 {
			row[i] = t.align(row[i], t.widths[i], lipgloss.Left)
		}
	}
	_, err := t.out.WriteString(strings.Join(row, columnGap) + "\n")
	t.streams.recordError(err)
}

// align pads a cell to a width. Plain ASCII needs no measuring, which is a third of the time of a long table.
func (t *Table) align(cell string, width int, side lipgloss.Position) string {
	if strings.ContainsFunc(cell, func(r rune) bool { return r < ' ' || r > '~' }) {
		return t.layout.PlaceHorizontal(width, side, cell)
	}
	gap := strings.Repeat(" ", max(0, width-len(cell)))
	if side == lipgloss.Right {
		return gap + cell
	}
	return cell + gap
}
