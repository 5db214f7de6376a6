package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// API is the part of repo.API that is needed to import a file by comparing it with its earlier version. The
// repository may be open in another process.
type API interface {
	rowReader
	conflictReader
	Position(ctx context.Context) (query.Position, error)
	Diff(ctx context.Context, from, to, tableName string, fn func(query.Difference) error) error
	Apply(ctx context.Context, operation string, transactions [][]table.Spec) (edit.PendingSummary, error)
	CheckApply(ctx context.Context, transactions [][]table.Spec) error
	ChangeSchema(ctx context.Context, req edit.SchemaChange) (edit.SchemaChangeResult, error)
}

type rowReader interface {
	query.ValueReader
	Rows(ctx context.Context, tableName, at string, fn func(query.Row) error) error
}

// A Reader reads tables at any revision.
type Reader interface {
	rowReader
	Schema(ctx context.Context, tableName, at string) (*table.Schema, error)
}

type conflictReader interface {
	Schema(ctx context.Context, tableName, at string) (*table.Schema, error)
	OpenCells(ctx context.Context, req explain.OpenCellsRequest, fn func(exchange.OpenCell) error) error
}

// Table is a table that files are compared with.
type Table struct {
	Name   string
	Schema *table.Schema      // as it was when the table was opened
	Cache  *format.ParseCache // for reading the table's files; may be nil
	// IsInFileOrder makes Show leave the key where the file of the table has it.
	IsInFileOrder bool

	from      rowReader
	conflicts conflictReader
	rev       string
}

// Open returns a table at a revision, or with pending changes if rev is "". It fails with ErrKey if the table
// has no key, since no file can show it then.
func Open(ctx context.Context, api API, name, rev string) (*Table, error) {
	t, err := OpenToRead(ctx, api, name, rev)
	if err != nil {
		return nil, err
	}
	t.conflicts = api
	return t, nil
}

// OpenToRead is like Open, for a table that is only shown and compared with files.
func OpenToRead(ctx context.Context, r Reader, name, rev string) (*Table, error) {
	schema, err := r.Schema(ctx, name, rev)
	if err != nil {
		return nil, err
	}
	if !HasKey(schema) || len(schema.Columns) == 0 {
		return nil, fmt.Errorf("table %s: %w", name, ErrKey)
	}
	return &Table{Name: name, Schema: schema, from: r, rev: rev}, nil
}

// IgnoreAbsentTable returns nil if err says that a table does not exist, or that a filtered clone omits it.
func IgnoreAbsentTable(err error) error {
	return plumbing.Ignore(plumbing.Ignore(err, query.ErrNoTable), plumbing.ErrOtherTable)
}

// Known returns all rows that a table without a key column has at any of the revisions revs. A row that
// exists at several of them is taken from the first in the list. Known returns nil for a table with a key
// column.
func (t *Table) Known(ctx context.Context, revs ...string) (*keyless.Snapshot, error) {
	if t.Schema == nil || !hiddenkey.Is(t.Schema.Key) {
		return nil, nil
	}
	known, seen := keyless.NewSnapshot(t.Schema), map[string]bool{}
	for i, rev := range revs {
		err := t.from.Rows(ctx, t.Name, rev, query.ExpandRows(ctx, t.from, func(row query.Row) error {
			if seen[string(row.Tuple)] {
				return nil
			}
			if i+1 < len(revs) {
				seen[string(row.Tuple)] = true
			}
			return known.Add(row.Tuple, row.Data)
		}))
		if err != nil {
			return nil, err
		}
	}
	return known, nil
}

// Show exports the table in the format as, with the dialect, titles and styles in f. It returns the file and
// its number of rows.
func (t *Table) Show(ctx context.Context, as string, f form.Form) (data []byte, rows uint64, err error) {
	written := cmp.Or(as, csvName)
	if as == linesName {
		written = jsonName // the JSON writer puts each row on its own line
	}

	columns, complete := format.SchemaColumns(t.Schema), func(row []byte) []byte { return row }
	if t.IsInFileOrder {
		columns = format.ShownColumns(t.Schema)
	}
	if !formats.IsSeparated(written) {
		complete = fillNulls(columns)
	}
	each := func(fn func(tuple, row []byte) error) error {
		rows = 0
		return t.from.Rows(ctx, t.Name, t.rev, query.ExpandRows(ctx, t.from, func(row query.Row) error {
			rows++
			return fn(row.Tuple, complete(row.Data))
		}))
	}
	var out chunks
	w, err := f.NewWriter(written, &out,
		format.Output{Table: t.Name, Rows: each, Exact: true, Columns: func() ([]format.Column, error) { return columns, nil }}, t.Schema)
	if err != nil {
		return nil, 0, err
	}
	err = errors.Join(each(w.WriteRow), w.Close())

	data = bytes.Join(out, nil)
	if as == linesName {
		data = bytes.ReplaceAll(bytes.TrimSuffix(bytes.TrimPrefix(data, []byte("[\n")), []byte("]\n")), []byte(",\n"), []byte("\n"))
		data = bytes.TrimPrefix(data, []byte("[")) // left over if there are no rows
	}
	return data, rows, err
}

// FillTemplate returns the document that results from filling the template in f with the table's rows.
func (t *Table) FillTemplate(ctx context.Context, formatName string, f form.Form) ([]byte, error) {
	var out bytes.Buffer
	columns := func() ([]format.Column, error) { return format.SchemaColumns(t.Schema), nil }
	w, err := f.NewTemplateWriter(formatName, &out, format.Output{Table: t.Name, Columns: columns}, t.Schema)
	if err != nil {
		return nil, err
	}
	err = t.from.Rows(ctx, t.Name, t.rev, query.ExpandRows(ctx, t.from, func(row query.Row) error { return w.WriteRow(row.Tuple, row.Data) }))
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// chunks collects a file of unknown length. A growing buffer would take up to three times its memory.
type chunks [][]byte

func (c *chunks) Write(p []byte) (int, error) {
	*c = append(*c, bytes.Clone(p))
	return len(p), nil
}

// fillNulls returns a function that adds null for the fields that a row lacks, since a file shows all
// columns.
func fillNulls(columns []format.Column) func(row []byte) []byte {
	isKey := func(c format.Column) bool { return c.Key }
	names := lists.Map(slices.DeleteFunc(slices.Clone(columns), isKey), func(c format.Column) string { return c.Name })
	slices.Sort(names)
	return func(row []byte) []byte {
		fields := table.FieldList(row)
		if len(fields) == len(names) {
			return row
		}
		all := make([]value.Field, 0, len(names))
		for _, name := range names {
			f := value.Field{Name: name, Enc: value.AppendNull(nil)}
			if len(fields) > 0 && fields[0].Name == name {
				f, fields = fields[0], fields[1:]
			}
			all = append(all, f)
		}
		return largevalue.AppendInputRow(nil, all)
	}
}
