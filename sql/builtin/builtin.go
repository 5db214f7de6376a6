// Package builtin holds what both dialects of SQL read from a repository besides its rows: aergo's own tables
// such as aergo_log, the stored views, the functions of contracts, and the columns of tables that declare
// none.
package builtin

import (
	"context"
	"fmt"
	"strings"
	"time"

	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Schema qualifies a built-in table in both dialects, as in aergo.aergo_changes. No user's table hides that
// name.
const Schema = "aergo"

// Table is a table whose rows are generated as they are read, such as the log or a diff.
type Table struct {
	Columns   []Column
	Arguments []string // the names of the arguments
	Required  int      // the number of required arguments
	// Rows calls yield with each row. It takes one argument for each name in Arguments, empty if it is not
	// given.
	Rows func(arguments []string, yield Yield) error
	// Skip returns a function that reports a value of the current row as left out, since it does not fit. It
	// is set if a column has an Origin.
	Skip func(column Origin, as value.Type) func(enc []byte)
}

// Yield receives a row of encoded values, which may refer to long values. Cells that are nil, or missing at
// the end, are NULL.
type Yield func(cells ...[]byte) error

// Column is a column of a Table.
type Column struct {
	Name      string
	Type      value.Type
	IsKeyText bool // it has keys of any type, as texts
	Origin    Origin
}

// Origin is the column of a user's table whose values a Column shows.
type Origin struct {
	Table  *query.TableReader // nil if there is no such column
	Column string
}

// Catalog looks up tables and views for one script or statement. It is not safe for concurrent use.
type Catalog struct {
	// Misfits has the tables in which a query has met a value that does not fit its column's type. Such
	// columns then have the type any.
	Misfits map[Misfit]bool

	ctx      context.Context
	source   Source
	reader   *query.Reader
	describe ViewDescriber
}

// A ViewDescriber returns the columns of a view, or none if its query is invalid.
type ViewDescriber func(ctx context.Context, name, revision string) ([]Column, error)

// NewCatalog returns the catalog of a source, whose tables reader reads. ctx applies to all its use.
func NewCatalog(ctx context.Context, source Source, reader *query.Reader, describe ViewDescriber) *Catalog {
	return &Catalog{Misfits: map[Misfit]bool{}, ctx: ctx, source: source, reader: reader, describe: describe}
}

// Table returns a built-in table such as aergo_log, or nil if there is none of the name.
func (cat *Catalog) Table(name string) *Table {
	describe := func(rows func([]string, Yield) error, columns string, required int, arguments ...string) *Table {
		return &Table{Columns: parseColumns(columns), Arguments: arguments, Required: required, Rows: rows}
	}
	const commit, change = "block, height integer, time, author, message", "field, before any, after any"

	switch name {
	case "aergo_log":
		return describe(cat.logRows, commit+", applied integer, excluded integer, producer, commit_hash", 0, "REVISION")
	case "aergo_diff":
		return describe(cat.diffRows, "table_name, key, kind, "+change, 0, "TABLE", "FROM", "TO")
	case "aergo_history":
		return describe(cat.historyRows, commit+", "+change+", commit_hash", 2, "TABLE", "KEY", "REVISION")
	case "aergo_changes":
		return describe(cat.changeRows, "commit_hash, "+commit+", table_name, key, kind, "+change, 0, "TABLE", "REVISION")
	case "aergo_blame":
		return describe(cat.blameRows, "field, value any, "+commit+", commit_hash", 2, "TABLE", "KEY", "REVISION")
	case "aergo_branches":
		return describe(cat.branchRows, "name, head, parent, current bool, commit_hash", 0)
	case "aergo_tags":
		return describe(cat.tagRows, "name, block, commit_hash", 0)
	case "aergo_tables":
		return describe(cat.tableRows, "name, row_count integer", 0, "REVISION")
	case "aergo_columns":
		return describe(cat.columnRows, "table_name, name, type, in_key bool", 0, "REVISION")
	case "aergo_views":
		return describe(cat.viewRows, "name, definition", 0, "REVISION")
	case "aergo_functions":
		return describe(cat.routineRows, "contract, name, parameters list, returns, comment", 0, "REVISION")
	case "aergo_indexes":
		return describe(cat.indexRows, "table_name, name, columns list, is_unique bool, origin", 0, "REVISION")
	case "aergo_excluded":
		return describe(cat.excludedRows, "tx, reason, table_name, key, field, words, partial bool, decided bool", 0, "REVISION")
	case "aergo_status":
		const columns = "table_name, added integer, changed integer, removed integer, schema_changed bool, conflicts integer"
		return describe(cat.statusRows, columns, 0, "REVISION")
	case "aergo_conflicts":
		return describe(cat.conflictRows, "table_name, key, field, ours any, theirs any, author, tx, summary", 0, "REVISION")
	}
	return nil
}

// parseColumns parses a list of the form "name type, name type". The default type is text.
func parseColumns(list string) (columns []Column) {
	types := map[string]value.Type{
		"": value.TypeText, "integer": value.TypeInteger, "bool": value.TypeBool, "any": value.TypeAny, "list": value.TypeList,
		"instant": value.TypeTimestampZ,
	}
	for c := range strings.SplitSeq(list, ", ") {
		name, typ, _ := strings.Cut(c, " ")
		columns = append(columns, Column{Name: name, Type: types[typ], IsKeyText: name == "key"})
	}
	return columns
}

// These functions encode a cell.

func text[T ~string](s T) []byte         { return value.AppendText(nil, string(s)) }
func printed(v fmt.Stringer) []byte      { return text(v.String()) }
func integer[T int | uint64](n T) []byte { return value.AppendUint(nil, uint64(n)) }
func truth(is bool) []byte               { return value.AppendBool(nil, is) }

// clock encodes a time in the format that SQLite's date functions accept.
func clock(at time.Time) []byte { return text(at.UTC().Format(time.DateTime)) }

// orNull is like text, but makes the empty text NULL.
func orNull(s string) []byte {
	if s == "" {
		return nil
	}
	return text(s)
}

// keyText encodes a key as its text, or as NULL if it has no parts.
func keyText(k []key.Component) []byte {
	if len(k) == 0 {
		return nil
	}
	return text(keytext.Format(k))
}

// convert returns a value in the form of a type. If there is none, it returns enc and false.
func convert(enc []byte, to value.Type) (_ []byte, fits bool) {
	if to.Fits(enc) {
		return enc, true
	}
	if fitting, err := value.ParsePlain(nil, to, value.AppendPlain(nil, enc)); err == nil {
		return fitting, true
	}
	return enc, false
}
