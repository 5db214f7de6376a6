package ui

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/formulaguard"
	"aergo/internal/hint"
	"aergo/repo/words"
)

// Results prints a sequence of query results as tables, CSV, JSON lines or Markdown.
type Results struct {
	streams  *Streams
	format   string
	columns  []Column
	table    *Table // the current result, in the format table
	markdown Markdown
	names    [][]byte
	line     []byte
	text     []byte // scratch buffer for a cell's text
	begun    bool
	rows     int // of the current result

	out io.Writer
	// held is set for CSV that may be refused, and guards for CSV that is meant for a spreadsheet.
	held   *HeldWriter
	guards bool
}

// Cell is one value in a query result.
type Cell interface {
	IsNull() bool
	AppendText(dst []byte) []byte
	AppendJSON(dst []byte) []byte
}

// Results returns a Results that writes to Out. The format is table, csv, jsonl or markdown. An empty format
// means jsonl if JSON is set, and table otherwise. csv refuses a text that a spreadsheet would run as a
// formula; the format spreadsheet guards it, and csv-as-is writes it.
func (s *Streams) Results(format string) (*Results, error) {
	if format == "" {
		format = "table"
		if s.JSON {
			format = "jsonl"
		}
	}
	r := &Results{streams: s, out: s.Out, format: format, markdown: Markdown{streams: s}, guards: format == "spreadsheet"}
	switch {
	case format == "csv" && !s.IsTerminal:
		r.held = &HeldWriter{Out: s.Out}
		r.out = r.held
	case IsCSV(format):
		r.format = "csv"
	case !slices.Contains([]string{"table", "jsonl", "markdown"}, format):
		return nil, fmt.Errorf("unknown format %q", format)
	}
	s.bar.hide()
	return r, nil
}

// IsCSV reports whether a format of Results is a kind of CSV.
func IsCSV(format string) bool {
	return format == "csv" || format == "spreadsheet" || format == "csv-as-is"
}

// refuseFormula fails, and drops the output, if text must not be written as it is.
func (r *Results) refuseFormula(column int, text []byte) error {
	if r.held == nil || !formulaguard.IsFormula(text) {
		return nil
	}
	r.held = &HeldWriter{}
	place := "the header"
	if r.rows > 0 {
		place = fmt.Sprintf("row %d, column %s", r.rows, r.columns[column].Title)
	}
	return hint.With(format.FormulaError(place, text),
		"use --format spreadsheet to put an apostrophe before such texts, or --format csv-as-is if a program reads them")
}

// Flush writes the output that was held back in case of a refusal. Call it after the last Close.
func (r *Results) Flush() error {
	if r.held == nil {
		return nil
	}
	return r.held.Flush()
}

// Begin starts a new result with the given columns.
func (r *Results) Begin(columns []Column) error {
	r.Close()
	r.line = r.line[:0]
	if r.begun && r.format != "jsonl" && r.format != "markdown" {
		r.line = append(r.line, '\n') // a blank line separates results
	}
	r.begun, r.columns, r.names, r.rows = true, columns, nil, 0
	names := words.Distinct(columns, func(c Column) string { return c.Title })
	switch r.format {
	case "markdown":
		r.markdown.Begin("", columns...)
	case "csv":
		for i, name := range names {
			if err := r.appendCSV(i, []byte(name)); err != nil {
				return err
			}
		}
		r.line = append(r.line, '\n')
	case "jsonl":
		for _, name := range names {
			quoted, err := json.Marshal(name)
			if err != nil {
				return err
			}
			r.names = append(r.names, append(quoted, ':'))
		}
	}
	if _, err := r.out.Write(r.line); err != nil {
		return err
	}
	if r.format == "table" {
		r.table = r.streams.DataTable(columns...)
	}
	return nil
}

// Row adds a row to the current result. It does not retain cells.
func (r *Results) Row(cells []Cell) error {
	if r.table != nil || r.format == "markdown" {
		texts := make([]string, len(cells))
		for i, c := range cells {
			texts[i] = "NULL"
			if !c.IsNull() {
				texts[i] = string(c.AppendText(nil))
			}
			if len(texts[i]) >= excerptFrom { // too long to be readable in a table
				texts[i] = excerpt(texts[i], 0)
			}
		}
		if r.table != nil {
			r.table.Row(texts...)
		} else {
			r.markdown.Row(texts...)
		}
		return r.streams.failed
	}
	r.line, r.rows = r.line[:0], r.rows+1
	if r.format == "jsonl" {
		mark := byte('{')
		for i, c := range cells {
			r.line = c.AppendJSON(append(append(r.line, mark), r.names[i]...))
			mark = ','
		}
		r.line = append(r.line, '}', '\n')
	} else {
		for i, c := range cells {
			r.text = r.text[:0]
			if !c.IsNull() {
				r.text = c.AppendText(r.text)
			}
			if err := r.appendCSV(i, r.text); err != nil {
				return err
			}
		}
		r.line = append(r.line, '\n')
	}
	_, err := r.out.Write(r.line)
	return err
}

// appendCSV appends a cell, in quotes if it needs them.
func (r *Results) appendCSV(i int, text []byte) error {
	if err := r.refuseFormula(i, text); err != nil {
		return err
	}
	if r.guards {
		text = formulaguard.Add(text)
	}
	if i > 0 {
		r.line = append(r.line, ',')
	}
	if !slices.ContainsFunc(text, needsQuotes) && (len(text) > 0 || len(r.columns) > 1) { // an empty line would not be read as a row
		r.line = append(r.line, text...)
		return nil
	}
	r.line = append(r.line, '"')
	r.line = append(r.line, bytes.ReplaceAll(text, []byte(`"`), []byte(`""`))...)
	r.line = append(r.line, '"')
	return nil
}

func needsQuotes(b byte) bool { return b == '"' || b == ',' || b == '\n' || b == '\r' }

// Close flushes the current result.
func (r *Results) Close() {
	r.markdown.Close()
	if r.table == nil {
		return
	}
	if len(r.table.sample) == 0 && r.table.widths == nil {
		r.table.fixWidths() // print the header even without rows
	}
	r.table.Close()
	r.table = nil
}
