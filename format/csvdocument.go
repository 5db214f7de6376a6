package format

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/format/spelling"
)

// csvDocument is a parsed CSV file. It implements spelling.Document. The text consists of the title, the
// header, the rows and the footer. The header and each row consist of cells and an ending, which extends from
// the last named column to the next row: extra separators, the line end and blank lines.
type csvDocument struct {
	csvEditor
	file     []byte
	names    spelling.Names
	columns  []Column
	fields   []string // field name of each column
	columnAt []int    // column index for each position in a record; -1 if unnamed
	sample   [][][]byte
	unended  bool // the last line had no line end, so one was added to text
	cellBuf  []span
}

// NewCSVDocument parses a file into a document. t must be the sorted result of ReadCSV for that file.
func NewCSVDocument(file []byte, t *Table, names spelling.Names) (spelling.Document, error) {
	d := &csvDocument{csvEditor: newCSVEditor(file, t), file: file, names: names, columns: t.Columns()}
	var err error
	if d.sample, err = t.Sample(); err != nil {
		return nil, err
	}
	for i, c := range d.columns {
		for len(d.columnAt) <= c.Position {
			d.columnAt = append(d.columnAt, -1)
		}
		if c.Position >= 0 {
			d.columnAt[c.Position] = i
		}
		d.fields = append(d.fields, names.Fields[c.Name])
	}
	d.findRecords()
	d.endLastRecord()
	return d, nil
}

// endLastRecord adds a line end to a text whose last record has none.
func (d *csvDocument) endLastRecord() {
	if d.tail < len(d.text) || bytes.HasSuffix(d.text, []byte{d.lineEnd}) {
		return
	}

	last := &d.header
	if order := d.t.InputOrder(); len(order) > 0 {
		last = &d.rows[order[len(order)-1]]
	}
	d.text = slices.Concat(d.text, []byte(cmp.Or(d.t.dialect.LineEnd, "\n")))
	d.unended, last.to, d.tail = true, len(d.text), len(d.text)
}

// cellsOf returns a record's cells, which are valid until the next call, and the text that follows the last
// cell. For a header that omits its first cell (Dialect.ShortHeader), it adds an empty first cell.
func (d *csvDocument) cellsOf(record span) (cells []span, end []byte) {
	cells, at := d.cellBuf[:0], record.from
	if record == d.header && d.t.dialect.ShortHeader {
		cells = append(cells, span{at, at})
	}
	for len(cells) < len(d.columnAt) {
		to := min(d.cellEnd(at), record.to)
		if to == record.to || d.text[to] == d.lineEnd {
			to = at + len(bytes.TrimSuffix(d.text[at:to], []byte("\r")))
			cells = append(cells, span{at, to})
			break
		}
		cells, at = append(cells, span{at, to}), to+1
	}
	for len(cells) < len(d.columnAt) {
		last := cells[len(cells)-1].to
		cells = append(cells, span{last, last})
	}
	d.cellBuf = cells
	return cells, d.text[cells[len(cells)-1].to:record.to]
}

// contentOf returns a cell's text without quotes and padding.
func (d *csvDocument) contentOf(cell []byte) []byte {
	s := csvScanner{comma: d.comma}
	if inner := cell[s.countSpaces(cell):]; s.opensCell(inner) {
		text, _ := s.quotedCell(inner)
		return text
	}
	switch {
	case isTextFormula(cell):
		return cell[2 : len(cell)-1]
	case d.t.dialect.SpaceAfter:
		return bytes.Trim(cell, " \t")
	}
	return cell
}

func (d *csvDocument) Row(i int) []byte { return d.rows[i].of(d.text) }

// ReorderCSV returns a file with its rows in another order. The arguments are as for EditCSV.
func ReorderCSV(file []byte, t *Table, order []int) ([]byte, error) {
	doc, err := NewCSVDocument(file, t, spelling.Names{})
	if err != nil {
		return nil, err
	}
	d := doc.(*csvDocument)
	out := append(make([]byte, 0, len(d.text)), d.text[:d.header.to]...)
	for _, row := range order {
		out = append(out, d.Row(row)...)
	}
	if d.unended {
		out = trimLineEnd(out)
	}
	return t.dialect.Coding().Encode(append(out, d.text[d.tail:]...)), nil
}

func trimLineEnd(text []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(text, []byte("\n")), []byte("\r"))
}
