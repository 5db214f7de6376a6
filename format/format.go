package format

import (
	"io"
	"slices"
)

// Format reads and writes tables in files of one kind.
type Format interface {
	// Name is what people call it.
	Name() string
	// Suffixes are how names of such files end, points included.
	Suffixes() []string
	// Begins says whether a file that begins so is surely one.
	Begins(head []byte) bool
	// Read reads a table. It fails with an *Error where the file is not as it should be.
	Read(in io.Reader, opt Options) (*Table, error)
	// NewWriter returns a writer of a table, which refuses what the format cannot hold.
	NewWriter(out io.Writer, t Output) (RowWriter, error)
}

// Output is a table that is to be written.
type Output struct {
	// Table is its name.
	Table string
	// Columns finds its columns, for formats that need them before the first row.
	Columns func() ([]Column, error)
	// Rows shows all rows, for formats that need to know what there is before the first is written.
	Rows func(fn func(tuple, row []byte) error) error
	// Null is the null word of formats that have texts only; nil if there is none.
	Null *string
	// Guarded keeps texts in CSV from becoming formulas: see package formulaguard.
	Guarded bool
	// Sheet names the table within a file of several; empty for Table.
	Sheet string
	// Before is the file that is written anew; nil if there is none. A format whose files hold
	// several tables keeps the others.
	Before *io.SectionReader
}

// CSV is text with cells between separators.
type CSV struct{}

// Name implements Format.
func (CSV) Name() string { return "csv" }

// Suffixes implements Format.
func (CSV) Suffixes() []string { return []string{".csv"} }

// Begins implements Format.
func (CSV) Begins([]byte) bool { return false }

func (CSV) Read(in io.Reader, opt Options) (*Table, error) { return ReadCSV(in, opt) }

// NewWriter implements Format.
func (CSV) NewWriter(out io.Writer, t Output) (RowWriter, error) {
	return t.NewCSVWriter(out, Dialect{})
}

// NewCSVWriter returns a writer of the table as CSV in a dialect.
func (t Output) NewCSVWriter(out io.Writer, d Dialect) (RowWriter, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, err
	}
	d.Guarded = t.Guarded
	return NewCSVWriter(out, columns, CSVOptions{Null: t.Null, Dialect: d})
}

// TSV is CSV with tabs.
type TSV struct{ CSV }

// Name implements Format.
func (TSV) Name() string { return "tsv" }

// Suffixes implements Format.
func (TSV) Suffixes() []string { return []string{".tsv", ".tab"} }

// NewWriter implements Format.
func (TSV) NewWriter(out io.Writer, t Output) (RowWriter, error) {
	return t.NewCSVWriter(out, Dialect{Delimiter: "\t"})
}

// JSON is an array of plain rows, or whatever else ReadJSON reads.
type JSON struct{}

// Name implements Format.
func (JSON) Name() string { return "json" }

// Suffixes implements Format.
func (JSON) Suffixes() []string { return []string{".json", ".geojson"} }

// Begins implements Format.
func (JSON) Begins([]byte) bool { return false }

func (JSON) Read(in io.Reader, opt Options) (*Table, error) { return ReadJSON(in, opt) }

// NewWriter implements Format.
func (JSON) NewWriter(out io.Writer, t Output) (RowWriter, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, err
	}
	return NewJSONWriter(out, KeyNames(columns)), nil
}

// KeyNames returns the names of the key's columns.
func KeyNames(columns []Column) []string {
	return columnNames(slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return !c.Key }))
}

// JSONLines is an object {"key":K,"fields":{...}} on each line.
type JSONLines struct{ JSON }

// Name implements Format.
func (JSONLines) Name() string { return "jsonl" }

// Suffixes implements Format.
func (JSONLines) Suffixes() []string { return []string{".jsonl", ".ndjson"} }

// NewWriter implements Format.
func (JSONLines) NewWriter(out io.Writer, _ Output) (RowWriter, error) {
	return NewJSONLinesWriter(out), nil
}
