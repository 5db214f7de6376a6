package importer

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/largevalue"
	"aergo/table/normalize"
	"aergo/table/value"
)

// currentTable is a table as it is before an import. The import holds the repository's lock.
type currentTable struct {
	Table
	query.Snapshot
	shown           *table.Schema // see query.Schemas.Shown
	view            *branch.Overlay
	keys            *query.KeyFinder
	texts, integers bool // whether the table has keys that begin with a text, or with an integer

	atKey, atRow []byte // key and stored form of the row that Rows is visiting
}

func newCurrentTable(ctx context.Context, r *plumbing.Repository, tableName string) (*currentTable, error) {
	s, err := query.StateAt(ctx, r, "")
	if err != nil {
		return nil, err
	}
	p := &currentTable{Snapshot: s, view: branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree)}
	p.Table = Table{Name: tableName, Cache: new(format.ParseCache), from: p}
	schemas := query.NewSchemas(ctx, p.view)
	if p.Schema, err = schemas.Of(tableName); err != nil {
		return nil, err
	}
	if p.shown, err = schemas.Shown(tableName); err != nil {
		return nil, err
	}
	p.keys = query.NewKeyFinder(ctx, s.Tree, p.view, schemas)
	p.texts, p.integers, err = p.keys.Kinds(tableName)
	return p, err
}

// Rows calls fn for each row of the table t. If tableName is query.LayoutTable, it reads that table instead.
func (t *currentTable) Rows(ctx context.Context, tableName, _ string, fn func(query.Row) error) error {
	defer func() { t.atKey = nil }()
	if tableName != query.LayoutTable {
		tableName = t.Name
	}
	prefix := key.TablePrefix(tableName)
	return t.Tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		if tableName != t.Name {
			return fn(query.Row{Tuple: k[len(prefix):], Data: row})
		}
		t.atKey, t.atRow = k[len(prefix):], row
		return fn(query.Row{Tuple: t.atKey, Data: t.Schema.Show(row)})
	})
}

// storedRow returns the row with the given encoded key, in its stored form. If that is the row that the
// method Rows is currently visiting, it is returned without a lookup.
func (t *currentTable) storedRow(ctx context.Context, tuple []byte) ([]byte, error) {
	if bytes.Equal(tuple, t.atKey) {
		return t.atRow, nil
	}
	row, _, err := t.Tree.Get(ctx, key.RowFromEncoded(t.Name, tuple))
	return row, err
}

// ReadValue returns the full content of a long value. If that cannot be read, as after an erasure, it returns
// enc itself.
func (t *currentTable) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	if whole, err := value.Whole(ctx, t.Ledger.Objects, enc); err == nil {
		return whole, nil
	}
	return enc, nil
}

// ingest adds transactions that each change a different row of one table. Unlike Apply it neither
// retains nor pre-executes them: they run while the next ones are built, so memory does not grow with their
// number.
type ingest struct {
	*branch.Ingest
	ctx         context.Context
	before      *currentTable
	columns     map[string]table.Column // the table's columns after the import, by name
	defaults    []value.Field           // defaults for new rows, in the columns that the file lacks
	asStored    bool                    // the file's rows need no conversion of field names or values
	isMixed     bool                    // the table has keys of other types than the file
	largeValues edit.LargeValueWriter
	schema      *table.Schema
	filler      plumbing.Filler // nil if the table has no computed columns

	tx object.Transaction
	// author and template are reset to nil for each [object.Chunk] of transactions, because each chunk has
	// its own dictionary of table and field names.
	author   *table.Author
	template *table.Template
}

// newIngest returns the [ingest] that streams the file's rows into the table as transactions. schema is the
// table's new schema, which has all of the file's columns.
func (im *importer) newIngest(
	ctx context.Context, c *plumbing.Change, p *branch.PendingBatch, head branch.Block, schema *table.Schema,
) (*ingest, error) {
	before, columns := im.before, im.file.Rows.Columns()
	_, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	in := &ingest{
		ctx: ctx, before: before, columns: map[string]table.Column{}, asStored: true, largeValues: edit.NewLargeValueWriter(ctx, c),
	}
	byField := map[string]bool{}
	for _, c := range columns {
		if column, _ := schema.Column(c.Name); !c.Key {
			in.columns[c.Name], byField[column.Field()] = column, true
			in.asStored = in.asStored && column.ID == "" && (column.Digits == 0 || int(column.Digits) == c.Digits)
		}
	}
	in.defaults = slices.DeleteFunc(edit.DefaultsOf(before.Name, schema), func(f value.Field) bool { return byField[f.Name] })
	if constraints := im.repo.Opts.Constraints; constraints != nil {
		if filler := constraints.NewFiller(ctx, im.repo, before.Ledger, before.Tree, ""); filler.Computes(schema) {
			in.schema, in.filler, in.asStored = schema, filler, false
		}
	}
	want, _ := table.ComponentType(columns[0].Type)
	in.isMixed = before.texts && want != key.TypeText || before.integers && want != key.TypeInt

	in.Ingest, err = before.Ledger.NewIngest(ctx, w, p, head)
	return in, err
}

// addRow adds an operation on a row. The fields in spec carry column names, which addRow replaces with the
// stored field names.
func (in *ingest) addRow(spec table.Spec, isNew bool) (err error) {
	for i, f := range spec.Fields {
		column := in.columns[f.Name]
		spec.Fields[i].Name = column.Field()
		spec.Fields[i].Enc, _ = normalize.Fit(in.before.shown.ShowCell(column.Field(), f.Enc), column.Type, int(column.Digits))
	}
	for i, name := range spec.Unset {
		if column, ok := in.before.Schema.Column(name); ok { // the file need not have it, if it is an object's member
			spec.Unset[i] = column.Field()
		}
	}

	var old singleRowView
	if isNew {
		spec.Fields = append(spec.Fields, in.defaults...)
	} else {
		old, err = in.before.storedRow(in.ctx, key.Append(nil, spec.Key...))
	}
	if isNew && in.isMixed { // spell the new key like the existing keys
		spec.Key, _, err = in.before.keys.Find(spec.Table, spec.Key)
	}
	if err == nil && in.filler != nil && spec.Code != table.Del {
		if err := in.filler.Fill(&spec, in.schema, old); err != nil {
			return err
		}
	}
	if err == nil {
		err = in.largeValues.Shorten(&spec, old)
	}
	if spec.IsCopied {
		in.tx.Extensions = []object.Extension{{ID: object.ExtensionCopied}}
	}
	if err == nil {
		err = in.add(in.currentAuthor().AppendUntried(in.tx.Payload[:0], old, []table.Spec{spec}))
	}
	if err != nil {
		return fmt.Errorf("row %s: %w", keytext.Format(spec.Key), err)
	}
	return nil
}

// addTransaction adds a transaction that changes no row of the file, such as a change of the schema.
func (in *ingest) addTransaction(specs []table.Spec) error {
	for i := range specs {
		if err := in.largeValues.Shorten(&specs[i], nil); err != nil {
			return err
		}
	}
	return in.add(in.currentAuthor().AppendPayload(nil, in.before.view, specs))
}

// canBulkInsert reports whether the rows of a file can go into the table with bulkInsert, which is faster
// than addRow.
func (in *ingest) canBulkInsert(rows *format.Table) bool {
	_, isUniform := rows.FieldNames()
	return isUniform && in.asStored && len(in.defaults) == 0 && !in.before.texts && !in.before.integers
}

// bulkInsert inserts the rows of a file into an empty table. It calls progress before each.
func (in *ingest) bulkInsert(rows *format.Table, progress func() error) error {
	names, _ := rows.FieldNames()
	return rows.EachValues(0, rows.Len(), func(_ int, tuple, values []byte) (err error) {
		if err := progress(); err != nil {
			return err
		}
		if len(values) > table.ShortRowBytes/2 || value.MayHoldFile(values) { // files must be listed in the chunk's dictionary
			comps, _ := key.Decode(tuple) // cannot fail: the parser has just encoded the key
			return in.addRow(table.Spec{Code: table.Insert, Table: in.before.Name, Key: comps, Fields: largevalue.JoinFields(names, values)}, true)
		}
		if in.template == nil {
			if in.template, err = table.NewTemplate(in.Names(), in.before.Name, names); err != nil {
				return err
			}
		}
		return in.add(in.template.AppendPayload(in.tx.Payload[:0], tuple, values))
	})
}

func (in *ingest) currentAuthor() *table.Author {
	if in.author == nil {
		in.author = table.NewAuthor(in.Names()).Follow(branch.Edition)
	}
	return in.author
}

// add appends a transaction with the given payload. If err is not nil, it returns err instead.
func (in *ingest) add(payload []byte, err error) error {
	if err != nil {
		return err
	}
	in.tx.Payload = payload
	closed, err := in.Add(in.ctx, &in.tx)
	in.tx.Extensions = nil
	if closed {
		in.author, in.template = nil, nil
	}
	return err
}

// singleRowView is a view that returns the same encoded row for every key. The nil value has no rows.
type singleRowView []byte

func (r singleRowView) Exists([]byte) (bool, error)      { return r != nil, nil }
func (r singleRowView) Row([]byte) ([]byte, bool, error) { return r, r != nil, nil }

func (r singleRowView) Field(_ []byte, name string) ([]byte, bool, error) {
	enc, ok := table.Lookup(r, name)
	return enc, ok, nil
}

// checkRowSizes refuses a row that is too large even with its long values stored apart. Only a row of very
// many columns can be, and declaring these would take long.
func checkRowSizes(rows *format.Table) error {
	const manyColumns = 1000
	if len(rows.Columns()) < manyColumns {
		return nil
	}
	return rows.Each(func(i int, _, row []byte) error {
		if len(row) <= table.MaxRowBytes {
			return nil
		}
		fields := table.FieldList(row)
		if err := largevalue.Shorten(fields, 0, func(object.Hash, []byte) error { return nil }); err != nil {
			return err
		}
		if size := len(largevalue.AppendInputRow(nil, fields)); size > table.MaxRowBytes {
			return fmt.Errorf("line %d: %w: its columns have %d bytes, and the limit is %d",
				rows.Line(i), table.ErrRowTooLarge, size, table.MaxRowBytes)
		}
		return nil
	})
}
