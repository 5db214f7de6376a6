package imports

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/table"
	"aergo/contract/table/form"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
	"aergo/contract/table/keyless"
	"aergo/contract/value"
	"aergo/repo/edit"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ErrUnchanged says that an import would change nothing.
var ErrUnchanged = errors.New("nothing changed")

// Request has the settings of an import.
type Request struct {
	Table         string
	Format        string                // name of a format, such as "csv" or "json"; empty for what the file begins like
	Key           []string              // key columns; empty for those of the table's schema, or to find them
	Null          *string               // text that stands for null in CSV; nil for none
	Trim          bool                  // ignore spaces around unquoted cells and column names of CSV
	Types         map[string]value.Type // types of columns, by name; the others are inferred
	AddColumns    bool                  // add columns that the schema does not have
	DeleteMissing bool                  // delete rows that the file does not have
	IfChanged     bool                  // fail with ErrUnchanged if nothing would change
	DryRun        bool                  // change nothing, and say what would change
	Parts         []Part                // the files that the input is made of, if it is several
	File          string                // path of the working file that shows the table from now on; see TiesTable

	// What the file does not show; the zero values leave it to the file (see format.Options).
	Encoding  string // by its usual name, such as windows-1252
	Delimiter string // one character between cells of CSV
	Decimal   string // the mark before decimals, a point or a comma
	Dates     string // dmy or mdy: whether the day or the month comes first
	HeaderRow int    // line with the columns' names
	LastRow   int    // last line of the table
	Sheet     string // sheet, table or member of a file that has several
}

// Result counts the rows of an import.
type Result struct {
	edit.Prepared
	Rows    uint64 // rows in the file
	Added   uint64
	Changed uint64
	Removed uint64
	Columns []format.Column
	Notes   []string // what people should know of how the file was read
	// FoundKey is the key of a new table that nobody has named one for, and Sheet the one of a workbook that has it.
	FoundKey, Sheet string
}

// errDryRun takes an import back that was to change nothing.
var errDryRun = errors.New("dry run")

// Run changes a table to the content of a file. It adds pending transactions to the checked out branch, one for each
// row that is new or differs, and with DeleteMissing for each row that the file does not have. It keeps the file in
// memory once.
func Run(ctx context.Context, r *plumbing.Repository, in io.Reader, req Request) (Result, error) {
	var out Result
	if err := rowkey.CheckTable(req.Table); err != nil {
		return out, err
	}
	if err := r.MayExecute(); err != nil {
		return out, err
	}
	err := r.Update(ctx, "import", func(c *plumbing.Change) error {
		s, err := query.StateAt(ctx, r, "")
		if err != nil {
			return err
		}
		overlay := branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree)
		schemas := query.NewSchemas(ctx, overlay)
		stated, err := schemas.Of(req.Table)
		if err != nil {
			return err
		}
		keys := query.NewKeys(ctx, s.Tree, overlay, schemas)
		if len(req.Key) == 0 && (stated == nil || len(stated.Key) == 0) {
			if in, err = findKey(in, &req, keys, &out); err != nil {
				return err
			}
		}
		file, err := readTable(ctx, r, s, in, &req, stated, keys)
		if err != nil {
			return err
		}
		rows := file.Rows
		out.Rows, out.Columns, out.Notes = uint64(rows.Len()), rows.Columns(), slices.Concat(out.Notes, rows.Notes(), formats.Doubts(rows))
		if err := checkZeros(ctx, s.Tree, rows, &req); err != nil {
			return err
		}
		schema, grown, err := mergeSchema(&req, s.Ledger.Edition, stated, rows.Columns())
		if err != nil {
			return err
		}
		out.Grown = grown
		others, err := newOtherKeys(ctx, req.Table, s.Tree, keys, rows)
		if err != nil {
			return err
		}
		im := &importer{
			repo: r, req: req, out: &out, file: file, schema: schema, overlay: overlay, others: others,
			cursor: s.Tree.Cursor(ctx), prefix: rowkey.TablePrefix(req.Table),
		}
		return edit.Prepare(ctx, r, c, &out.Prepared, func(l *branch.Ledger, p *branch.Pending, head branch.Block) error {
			return im.run(ctx, c, l, p, head)
		})
	})
	if errors.Is(err, errDryRun) {
		err = nil
	}
	return out, err
}

// readTable reads and sorts the file. Columns of the schema have the types that it states.
func readTable(ctx context.Context, r *plumbing.Repository, s query.Snapshot, in io.Reader, req *Request, stated *table.Schema, keys *query.Keys) (file form.File, err error) {
	opt, err := req.Options(stated, s.Ledger.Edition)
	if err == nil {
		err = typesOfKeys(keys, req.Table, opt.Key, opt.Types, opt.Found)
	}
	if err != nil {
		return file, err
	}
	req.Key, file = opt.Key, form.File{Format: req.Format, Options: opt}
	r.Opts.Progress(plumbing.Progress{Phase: "reading"})
	if req.File != "" && formats.HasForm(req.Format) {
		if file.Data, err = io.ReadAll(in); err != nil {
			return file, err
		}
		in = bytes.NewReader(file.Data)
	}
	file.Rows, err = readFiles(in, req, file.Options)
	if err == nil && keyless.Is(req.Key) {
		err = identify(ctx, s, file.Rows, req, stated)
	}
	if err != nil {
		return file, err
	}
	return file, file.Rows.Sort()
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

// importer makes transactions of the rows of a file.
type importer struct {
	repo     *plumbing.Repository
	ingest   *branch.Ingest
	req      Request
	out      *Result
	file     form.File
	schema   *table.Schema   // that the table is to have
	overlay  *branch.Overlay // the state before the import
	others   *otherKeys
	differ   *rowDiffer
	cursor   *state.Cursor
	prefix   []byte
	more     bool // the cursor is at a row of the table, which is not below the file's present row
	builder  *table.Builder
	template *table.Template
	fields   []string
	edition  uint64
	tx       object.Transaction
	short    edit.Shortener
}

// run adds the transactions to those that are pending.
func (im *importer) run(ctx context.Context, c *plumbing.Change, l *branch.Ledger, p *branch.Pending, head branch.Block) error {
	_, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	before := p.Count()
	if im.ingest, err = l.NewIngest(ctx, w, p, head); err != nil {
		return err
	}
	defer im.ingest.Abort()

	rows := im.file.Rows
	im.edition, im.short = l.Edition, edit.NewShortener(ctx, c, l.Edition)
	im.differ = newRowDiffer(&im.req, im.schema, rows.Columns(), wholeIn(ctx, l))
	im.fields, _ = rows.FieldNames()
	im.more = im.cursor.Seek(im.prefix) && bytes.HasPrefix(im.cursor.Key(), im.prefix)
	if err := im.define(ctx); err != nil {
		return err
	}
	if err := im.tie(ctx); err != nil {
		return err
	}
	if err := im.all(ctx, rows); err != nil {
		return err
	}

	im.out.Notes, im.out.Counters = append(im.out.Notes, im.differ.notes()...), im.differ.counted
	if p.Count() == before && im.req.IfChanged {
		return fmt.Errorf("table %s: %w", im.req.Table, ErrUnchanged)
	}
	if im.req.DryRun {
		return errDryRun
	}
	return edit.RefusedRows(im.ingest.Finish(ctx))
}

// define sets the table's schema, unless the table has it already.
func (im *importer) define(ctx context.Context) error {
	k, err := rowkey.Schema(im.req.Table)
	if err != nil {
		return err
	}
	current, _, err := im.overlay.Row(k)
	if err != nil {
		return err
	}
	var changed []value.Field
	var in table.Finder
	for _, f := range im.schema.Fields() {
		if v, ok := in.Lookup(current, f.Name); current == nil || !ok || !bytes.Equal(v, f.Enc) {
			changed = append(changed, f)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return im.author(ctx, table.Spec{Code: table.Define, Table: im.req.Table, Fields: changed})
}

// author adds a transaction that is no row of the file.
func (im *importer) author(ctx context.Context, spec table.Spec) error {
	payload, err := table.NewAuthor(im.ingest.Names()).Follow(im.edition).AppendPayload(nil, im.overlay, []table.Spec{spec})
	if err != nil {
		return err
	}
	return im.add(ctx, payload)
}

// add appends a transaction. If that closes a chunk, the next one has new dictionaries of names.
func (im *importer) add(ctx context.Context, payload []byte) error {
	im.tx.Payload = payload
	closed, err := im.ingest.Add(ctx, &im.tx)
	if closed {
		im.builder, im.template = nil, nil
	}
	return err
}

// all compares the rows of the file with those of the table, both in the order of keys.
func (im *importer) all(ctx context.Context, rows *format.Table) error {
	total := uint64(rows.Len())
	var buf []byte
	each := func(i int, tuple, data []byte, values bool) error {
		if i&0x3fff == 0 {
			if err := ctx.Err(); err != nil {
				return err
			}
			im.repo.Opts.Progress(plumbing.Progress{Phase: "importing", Done: uint64(i), Total: total})
		}
		var err error
		buf, err = im.row(ctx, buf[:0], i, tuple, data, values)
		return err
	}
	var err error
	if !im.more && im.fields != nil && im.differ.asStored {
		err = rows.EachValues(0, rows.Len(), func(i int, tuple, values []byte) error { return each(i, tuple, values, true) })
	} else {
		err = rows.Each(func(i int, tuple, row []byte) error { return each(i, tuple, row, false) })
	}
	if err != nil {
		return err
	}
	return im.missing(ctx, nil)
}

// row adds the transaction that changes a row of the table to that of the file, if they differ.
func (im *importer) row(ctx context.Context, buf []byte, i int, tuple, data []byte, values bool) ([]byte, error) {
	if values {
		if _, _, err := im.others.find(i, tuple, nil); err != nil {
			return buf, err
		}
		return im.insert(ctx, buf, tuple, data)
	}
	if err := im.missing(ctx, tuple); err != nil {
		return buf, err
	}
	var old []byte
	if im.more && bytes.Equal(im.cursor.Key()[len(im.prefix):], tuple) {
		old = im.cursor.Value()
		defer im.next()
	} else {
		var next []byte
		if im.more {
			next = im.cursor.Key()[len(im.prefix):]
		}
		key, row, err := im.others.find(i, tuple, next)
		if err != nil {
			return buf, err
		}
		if key != nil {
			tuple, old = key, row
		}
	}
	data, err := im.short.Row(data)
	if err != nil {
		return buf, im.inRow(tuple, err)
	}
	op, differs := im.differ.diff(tuple, old, data)
	switch {
	case !differs:
		im.out.Unchanged++
		return buf, nil
	case old == nil:
		im.out.Added++
	default:
		im.out.Changed++
	}
	return im.operation(ctx, buf, &op)
}

// insert adds a row of CSV to an empty table. It is faster than row, for the first import of a table.
func (im *importer) insert(ctx context.Context, buf, tuple, values []byte) ([]byte, error) {
	if im.template == nil {
		var err error
		if im.template, err = table.NewTemplate(im.ingest.Names(), im.req.Table, im.fields); err != nil {
			return buf, err
		}
	}
	im.out.Added++
	if len(values) > table.ShortRowBytes/2 || value.MayHoldFile(values) { // the dictionary has to name files
		return im.insertLong(ctx, buf, tuple, values)
	}
	buf, err := im.template.AppendPayload(buf, tuple, values)
	if err != nil {
		return buf, err
	}
	return buf, im.add(ctx, buf)
}

// operation adds a transaction with one operation.
func (im *importer) operation(ctx context.Context, buf []byte, op *table.Op) ([]byte, error) {
	if im.builder == nil {
		im.builder = table.NewBuilder(im.ingest.Names())
	}
	im.builder.Reset()
	if err := im.builder.Add(op); err != nil {
		return buf, err
	}
	buf = im.builder.AppendPayload(buf)
	return buf, im.add(ctx, buf)
}

// missing handles the table's rows below a key, or all that are left if it is nil: the file does not have them.
func (im *importer) missing(ctx context.Context, tuple []byte) error {
	for im.more && (tuple == nil || bytes.Compare(im.cursor.Key()[len(im.prefix):], tuple) < 0) {
		if key := bytes.Clone(im.cursor.Key()[len(im.prefix):]); im.req.DeleteMissing && !im.others.inFile(key) {
			op, _ := table.DiffRows(im.req.Table, key, im.cursor.Value(), nil)
			if _, err := im.operation(ctx, nil, &op); err != nil {
				return err
			}
			im.out.Removed++
		}
		im.next()
	}
	return im.cursor.Err()
}

func (im *importer) next() {
	im.more = im.cursor.Next() && bytes.HasPrefix(im.cursor.Key(), im.prefix)
}
