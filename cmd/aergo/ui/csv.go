package ui

import (
	"bytes"
	"encoding/csv"

	"aergo/format/formulaguard"
)

// CSV prints one table for a spreadsheet. It guards the texts that a spreadsheet would run as formulas.
type CSV struct {
	streams *Streams
	header  []string // printed with the first row
	line    bytes.Buffer
	writer  *csv.Writer // writes to line
}

// BeginCSV makes PrintRowDiff print CSV. The header is that of a diff, unless Begin gives another.
func (s *Streams) BeginCSV() {
	s.CSV = &CSV{streams: s, header: []string{"table", "key", "change", "column", "before", "after"}}
	s.CSV.writer = csv.NewWriter(&s.CSV.line)
}

// EndCSV prints the header if there were no rows.
func (s *Streams) EndCSV() {
	s.CSV.printHeader()
	s.CSV = nil
}

// Begin sets the header.
func (c *CSV) Begin(header ...string) { c.header = header }

func (c *CSV) printHeader() {
	if header := c.header; header != nil {
		c.header = nil
		c.Row(header...)
	}
}

// Row adds a row of untrusted texts.
func (c *CSV) Row(cells ...string) {
	c.printHeader()
	guarded := make([]string, len(cells))
	for i, text := range cells {
		if c.streams.IsTerminal {
			text = cleanLines(text)
		}
		guarded[i] = string(formulaguard.Add([]byte(text)))
	}
	c.line.Reset()
	_ = c.writer.Write(guarded) // writes to memory
	c.writer.Flush()
	c.streams.write(c.line.Bytes())
}

// RowDiff adds a row for each cell of a changed row.
func (c *CSV) RowDiff(d RowDiff) {
	if len(d.Fields) == 0 {
		d.Fields = []FieldDiff{{}}
	}
	for _, f := range d.Fields {
		cells := []string{d.Table, d.Key, string(d.Kind), f.Name, "", ""}
		for i, text := range [...]*string{f.Old, f.New} {
			if text != nil {
				cells[4+i] = *text
			}
		}
		c.Row(cells...)
	}
}
