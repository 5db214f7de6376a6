package importer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/parquet"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/value"
)

var (
	// ErrUnchanged says that an import would change nothing.
	ErrUnchanged = problem.New("repo.unchanged", "nothing changed")
	// ErrMostRows says that a file has lost most of its rows.
	ErrMostRows = problem.New("files.most-rows", "file has lost most of its rows")
	// ErrDamage says that changes in a file look like the work of a spreadsheet.
	ErrDamage = problem.New("files.damage", "a spreadsheet seems to have changed values")
	// ErrKey says that no column is known to be a table's key.
	ErrKey = problem.New("files.key", "cannot tell which column is the key")
)

// Request has the settings of an import.
type Request struct {
	Table         string
	Format        string                // name of a format, such as "csv" or "json"; empty to detect it from the content
	Key           []string              // key columns; empty to use the schema's key, or to detect one
	Null          *string               // text that stands for null in CSV; nil for none
	Trim          bool                  // ignore spaces around unquoted cells and column names of CSV
	Types         map[string]value.Type // types of columns, by name; the others are inferred
	AddColumns    bool                  // add columns that the schema does not have
	DeleteMissing bool                  // delete rows that the file does not have
	IfChanged     bool                  // fail with ErrUnchanged if nothing would change
	Strict        bool                  `json:",omitempty"` // refuse a lacking column, a new type and a new exception
	DryRun        bool                  // change nothing, and report the changes that would be made
	Parts         []Part                // the files that the input is made of, if it is several
	File          string                // path of the working file that tracks the table from now on; see TrackedFilesTable

	// The remaining fields control parsing. Their zero values mean automatic detection (see format.Options).
	Encoding  string // by its usual name, such as windows-1252
	Delimiter string // one character between cells of CSV
	Decimal   string // the mark before decimals, a point or a comma
	Dates     string // dmy or mdy: whether the day or the month comes first
	HeaderRow int    // line with the columns' names
	LastRow   int    // last line of the table
	Sheet     string // sheet, table or member of a file that has several
	Guarded   bool   // a leading apostrophe in CSV only guards against formulas, and is stripped
	Lenient   bool   `json:",omitempty"` // read the file as a working file: see format.Options
	// IsPartial is set if the file may lack columns. A lenient reader takes the table's columns without a
	// heading for empty ones of the file, which then clear nothing.
	IsPartial bool `json:",omitempty"`
	// RefusesHidden refuses a sheet that has hidden rows, or hidden columns which the table lacks.
	RefusesHidden bool `json:",omitempty"`
	// IsKeyGuessed says that Key was detected, so that it gives way when a working file disproves it.
	IsKeyGuessed bool `json:",omitempty"`
	// MaxRemoved is the percentage of the table's rows that DeleteMissing may delete; nil for half of them.
	MaxRemoved *int `json:",omitempty"`
	// Erased has the values that the file must not bring back.
	Erased *Erased `json:",omitempty"`
	// ChangeLimit is the most rows in Result.Changes; 0 means SampleRows.
	ChangeLimit int `json:",omitempty"`
}

func (req *Request) changeLimit() int { return max(req.ChangeLimit, SampleRows) }

// checkComplete fails with ErrMostRows if a file seems to be a truncated download: the import deletes too
// many rows, or the table shows what would have followed the last byte. atEnd are the changes for which
// [File.isAtEnd] holds. A missing line end alone shows nothing, since many whole files lack it.
func (req *Request) checkComplete(f File, out *Result, atEnd change.List) error {
	had, isUnended := out.Rows-out.Added+out.Removed, f.Rows.Dialect().Unended && req.LastRow == 0
	err := fmt.Errorf("%w: %d of %d are missing", ErrMostRows, out.Removed, had)
	_, _, after := atEnd.Count()
	switch {
	case req.MaxRemoved == nil && out.Removed > max(had/2, min(out.Rows, 1)),
		req.MaxRemoved != nil && 100*out.Removed > had*uint64(*req.MaxRemoved): // err says that
	case isUnended && !req.Lenient && slices.ContainsFunc(atEnd, f.cutsLastCell):
		return hint.With(fmt.Errorf("the file seems to be cut short%.0w: its last line stops within a value", ErrMostRows),
			"check that the file is complete; if it is, end that line")
	case req.MaxRemoved == nil && (after > 2 || after > 0 && isUnended): // people often take back a row or two
		err = fmt.Errorf("the file seems to be cut short%.0w: the table has %d more after its last row", ErrMostRows, after)
	default:
		return nil
	}
	return hint.With(err, fmt.Sprintf("check that the file is complete; if it is, give --max-removed %d%%", (100*out.Removed+had-1)/had))
}

// isAtEnd reports whether a change is that of a file's unended last line, or removes a row that would follow
// its last line in the order of keys. Other formats than lines show a cut by themselves.
func (f File) isAtEnd(c *format.Change) bool {
	if !f.Reading.IsText() && f.Format != linesName || f.Rows.Len() == 0 {
		return false
	}
	order, n := f.Rows.InputOrder(), f.Rows.Len()
	endsSorted := n == 1 || order[n-1] == order[n-2]+1 && 10*(n-1-order[n-1]) <= n // a few rows may be elsewhere
	if !f.Rows.Dialect().Unended {
		return c.Removed && endsSorted && bytes.Compare(c.Tuple, f.lastRow().tuple) > 0
	}
	last := f.lastRow()
	if !c.Removed {
		return !c.Added && bytes.Equal(c.Tuple, last.tuple)
	}
	differs := func(cell format.FieldChange) bool { return !begins(cell.Before, cellIn(last.data, cell.Name)) }
	isReplaced := f.HidesKey() && !slices.ContainsFunc(c.Fields, differs) // without a key, a cut line is a new row
	return isReplaced || endsSorted && bytes.Compare(c.Tuple, last.tuple) > 0
}

// cutsLastCell reports whether a change leaves only the beginning of a value in the file's last column. A cut
// in another column, or within quotes, fails in the parser.
func (f File) cutsLastCell(c format.Change) bool {
	last := slices.MaxFunc(f.Rows.Columns(), func(a, b format.Column) int { return a.Position - b.Position })
	cell := change.FieldIn(&c, f.Names[last.Name])
	return cell != nil && !c.Removed && begins(cell.Before, cell.After)
}

func begins(whole, part []byte) bool {
	return strings.HasPrefix(change.PlainText(whole), change.PlainText(shownValue(part)))
}

// Part is one of several files that are imported together. Their contents follow each other in the input.
type Part struct {
	Name   string
	Format string // as in Request
	Bytes  int64
	// Folders has the values in the names of the part's folders. Its format is then PartitionedParquet. It is
	// nil if there are none, and a pointer so that parts stay comparable.
	Folders *PartFolders `json:",omitempty"`
}

// PartFolders holds the values in the names of a part's folders, outermost first.
type PartFolders struct{ Values []parquet.FolderValue }

// Result counts the rows of an import.
type Result struct {
	edit.PendingSummary
	Rows    uint64 // rows in the file
	Added   uint64
	Changed uint64
	Removed uint64
	Columns []format.Column
	Notes   []string // notes for the user on how the file was read
	// FoundKey is the detected key of a new table, and Sheet the workbook's sheet on which it was found.
	FoundKey, Sheet string
	// LastRow is the table's last line, if a totals row was found below it.
	LastRow int `json:",omitempty"`
	// Sample has the file's first rows, after a dry run.
	Sample []format.Change `json:",omitempty"`
	// Changes has the first changes to the rows, and NewColumns the columns that the table gains, after a dry
	// run.
	Changes    []format.Change `json:",omitempty"`
	NewColumns []string        `json:",omitempty"`
}

// UnknownColumnsError names columns of a file that the table does not have. It matches edit.ErrColumns.
type UnknownColumnsError struct {
	Table   string
	Columns []string
}

func (e *UnknownColumnsError) Error() string {
	return fmt.Sprintf("table %s has no column %s", e.Table, strings.Join(e.Columns, ", "))
}

// Is makes errors.Is(err, edit.ErrColumns) true.
func (e *UnknownColumnsError) Is(target error) bool { return target == edit.ErrColumns }

// CheckKey fails with edit.ErrColumns if the requested key is not the table's. The schema may be nil.
func CheckKey(tableName string, schema *table.Schema, asked []string) error {
	if len(asked) == 0 || !HasKey(schema) || slices.Equal(schema.Key, asked) {
		return nil
	}
	return hint.With(fmt.Errorf("table %s already has a key: %s%.0w", tableName, strings.Join(schema.Key, ", "), edit.ErrColumns),
		"omit --key, or recreate the table from the file: aergo sql "+hint.Quote("DROP TABLE NAME")+", then aergo add FILE --key COLUMN")
}

// HasKey reports whether a schema, which may be nil, has a key. The schema of a dropped table has none.
func HasKey(schema *table.Schema) bool { return schema != nil && len(schema.Key) > 0 }
