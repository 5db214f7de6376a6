package format

import (
	"bytes"
	"slices"

	"aergo/format/spelling"
)

// csvDocument is a CSV file taken apart, for package spelling. Its text is the head, the header, the rows and
// the tail. The header and each row are cells and an end, which reaches from the last named column to the
// next row: further separators, the line end, and blank lines.
type csvDocument struct {
	csvEditor
	names   spelling.Names
	columns []Column
	fields  []string // by column
	places  []int    // the column at each place of a record; -1 for one without a name
	order   []int    // of the rows in the file
	header  span
	rows    []span
	sample  [][][]byte
	unended bool // the last line had no end, and has got one here
	split   []span
}

// NewCSVDocument takes a file apart. t is what ReadCSV has made of it, sorted.
func NewCSVDocument(file []byte, t *Table, names spelling.Names) (spelling.Document, error) {
	d := &csvDocument{csvEditor: csvEditor{t: t}, names: names, columns: t.Columns(), order: t.InputOrder()}
	err := d.decode(file)
	if err == nil {
		d.sample, err = t.Sample()
	}
	if err != nil {
		return nil, err
	}
	for i, c := range d.columns {
		for len(d.places) <= c.Position {
			d.places = append(d.places, -1)
		}
		if c.Position >= 0 {
			d.places[c.Position] = i
		}
		d.fields = append(d.fields, names.Fields[c.Name])
	}
	d.findRecords()
	return d, nil
}

func (d *csvDocument) findRecords() {
	d.header.from = len(d.t.dialect.Preamble)
	if d.t.dialect.SeparatorLine {
		d.header.from += bytes.IndexByte(d.text, d.lineEnd) + 1
	}
	d.rows = make([]span, len(d.order))
	last, line, at := &d.header, 1, 0
	for _, row := range d.order {
		for wanted := d.t.Line(row); line < wanted; line++ {
			at += bytes.IndexByte(d.text[at:], d.lineEnd) + 1
		}
		last.to, last = at, &d.rows[row]
		last.from = at
	}
	last.to = d.record(last.from).to
	if last.to == len(d.text) && !bytes.HasSuffix(d.text, []byte{d.lineEnd}) {
		d.text = slices.Concat(d.text, []byte(d.usualEnding()))
		d.unended, last.to = true, len(d.text)
	}
	d.tail = last.to
}

func (d *csvDocument) usualEnding() string {
	if d.t.dialect.LineEnd == "" {
		return "\n"
	}
	return d.t.dialect.LineEnd
}

// cellsOf returns the cells of a record, which are valid until the next call, and its end. A short header has
// an empty first cell.
func (d *csvDocument) cellsOf(record span) (cells []span, end []byte) {
	cells, at := d.split[:0], record.from
	if record == d.header && d.t.dialect.ShortHeader {
		cells = append(cells, span{at, at})
	}
	for len(cells) < len(d.places) {
		to := min(d.cellEnd(at), record.to)
		if to == record.to || d.text[to] == d.lineEnd {
			to = at + len(bytes.TrimSuffix(d.text[at:to], []byte("\r")))
			cells = append(cells, span{at, to})
			break
		}
		cells, at = append(cells, span{at, to}), to+1
	}
	for len(cells) < len(d.places) {
		last := cells[len(cells)-1].to
		cells = append(cells, span{last, last})
	}
	d.split = cells
	return cells, d.text[cells[len(cells)-1].to:record.to]
}

// contentOf returns the text that a cell holds.
func (d *csvDocument) contentOf(cell []byte) []byte {
	s := csvScanner{comma: d.comma}
	if inner := cell[s.countSpaces(cell):]; len(inner) > 0 && inner[0] == '"' {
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
	out := slices.Clone(d.text[:d.header.to])
	for _, row := range order {
		out = append(out, d.Row(row)...)
	}
	if d.unended {
		out = trimLineEnd(out)
	}
	d.text = append(out, d.text[d.tail:]...)
	return d.encode()
}

func trimLineEnd(text []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(text, []byte("\n")), []byte("\r"))
}
