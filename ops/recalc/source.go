package recalc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/ops/display"
	"aergo/ops/importer"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/hiddenkey"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// source is a workbook in a repository. Opening it costs the same for any size of workbook.
type source struct {
	Request
	file    *display.File
	state   query.Snapshot
	tableID string
	schema  *table.Schema
	fileID  object.Hash // of the file's row, which has the form
	formID  object.Hash // of the form, the erasures and the day
	id      object.Hash // of all that the results depend on
}

// openSource returns the workbook that holds the requested table, or nil if there is none.
func openSource(ctx context.Context, req Request) (*source, error) {
	formats, err := req.Formats.Table(ctx, req.Table)
	if err != nil || formats.File == nil || !formats.File.IsWorkbook || formats.Schema == nil {
		return nil, err
	}
	rows, err := req.Reader.Table(ctx, req.Table, req.Rev)
	if err != nil {
		return nil, err
	}
	s := &source{Request: req, file: formats.File, tableID: rows.ID(), schema: formats.Schema, fileID: object.Sum(formats.File.Row)}
	if s.state, err = req.Reader.State(ctx, req.Rev); err != nil {
		return nil, err
	}
	s.formID = object.Sum(fmt.Appendf(nil, "%s %s %s", s.fileID, rows.Version, time.Now().Format(time.DateOnly)))
	s.id = object.Sum(fmt.Appendf(nil, "%s %s %q", s.formID, s.state.Tree.Root(), req.Edits))
	return s, nil
}

func (s *source) readRecord(ctx context.Context, tableID string) (*derived.Record, error) {
	record := derived.NewRecord(tableID)
	if err := record.Load(ctx, s.state.Tree); err != nil && !plumbing.IsLacking(err) {
		return record, err
	}
	return record, nil
}

// outdatedTable returns a table in which every cell of a column with formulas is outdated.
func outdatedTable(schema *table.Schema, record *derived.Record, why string) *Table {
	t := &Table{formulas: map[string]string{}, unknown: map[string]Result{}}
	for _, c := range schema.Columns {
		if !slices.Contains(record.Fields(), c.Field()) {
			continue
		}
		t.unknown[c.Name] = Result{State: Outdated, Why: why}
		if f, ok := record.Formula(c.Field()); !ok || f.IsCommon {
			t.formulas[c.Name] = "in the workbook"
		}
	}
	return t
}

// book holds all that is needed to build a workbook, without a repository. It is immutable.
type book struct {
	root     object.Hash // of the state
	cells    int
	format   string
	form     form.Form
	manifest workbook.Manifest
	tables   []*bookTable // in the order of the manifest, with nil for a table that is gone
	obstacle string       // why the workbook cannot be built, if it cannot
}

// present returns the tables that are not gone.
func (b *book) present() []*bookTable {
	return slices.DeleteFunc(slices.Clone(b.tables), func(t *bookTable) bool { return t == nil })
}

// bookTable is a table of a workbook.
type bookTable struct {
	id, name string
	schema   *table.Schema
	record   *derived.Record
	rows     []bookRow // by key
}

func (t *bookTable) find(tuple []byte) (at int, ok bool) {
	return slices.BinarySearchFunc(t.rows, tuple, func(row bookRow, tuple []byte) int { return bytes.Compare(row.Tuple, tuple) })
}

type bookRow struct {
	derived.Row
	data     []byte // as in query.Row, with its long values
	position int    // orders the rows on the sheet
}

func (s *source) readBook(ctx context.Context) (*book, error) {
	b := &book{root: s.state.Tree.Root(), format: s.file.Format}
	var err error
	b.form, err = form.FromRow(s.file.Row, func(enc []byte) ([]byte, error) { return s.Reader.ReadValue(ctx, enc) })
	if err == nil {
		b.manifest, err = b.form.Manifest(b.format)
	}
	ids := []string{s.file.Table}
	for _, t := range b.manifest.Tables {
		ids = append(ids, t.Table)
	}
	if err != nil {
		b.obstacle, ids = "the workbook cannot be read here", []string{s.tableID}
	}

	for _, id := range ids {
		t, err := s.openTable(ctx, id, &b.cells)
		if plumbing.IsLacking(err) || errors.Is(err, plumbing.ErrOtherTable) {
			b.obstacle, err = "this clone lacks a part of the workbook", nil
		}
		if err != nil && !errors.Is(err, query.ErrNoTable) {
			return nil, err
		}
		b.tables = append(b.tables, t)
	}
	if b.cells > maxCells {
		b.obstacle = "the workbook is too large to compute here"
	}

	needsRows := b.obstacle == "" && b.mayHaveFormulasOrLists() ||
		slices.ContainsFunc(b.present(), func(t *bookTable) bool { return len(t.record.Fields()) > 0 })
	if !needsRows {
		b.obstacle = cmp.Or(b.obstacle, "the workbook has no formulas")
		return b, ctx.Err()
	}
	for _, t := range b.present() {
		if b.obstacle == "" || len(b.tables) == 1 {
			if err := s.readRows(ctx, t); err != nil {
				return nil, err
			}
		}
	}
	return b, nil
}

// mayHaveFormulasOrLists reports whether the form may give a table a formula or a drop-down list.
func (b *book) mayHaveFormulasOrLists() bool {
	opened, err := openBook(b.format, b.form.Workbook)
	if err != nil {
		return false
	}
	finder, canTell := opened.(workbook.FormulaFinder)
	for i, lists := range listsOf(opened) {
		holdsTable := slices.Contains(b.manifest.TableSheets(), opened.Sheets()[i].Name)
		if holdsTable && (len(lists) > 0 || !canTell || finder.MayHaveFormulas(i)) {
			return true
		}
	}
	return len(b.form.Details) > 0
}

// openTable returns a table without its rows, and adds its size to cells.
func (s *source) openTable(ctx context.Context, id string, cells *int) (*bookTable, error) {
	name := s.state.Schemas(ctx).TableName(id)
	rows, err := s.Reader.Table(ctx, name, s.Rev)
	if err != nil {
		return nil, err
	}
	if !importer.HasKey(rows.Schema) {
		return nil, query.ErrNoTable
	}
	count, err := rows.Count(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	*cells += int(count) * len(rows.Schema.Columns)
	record, err := s.readRecord(ctx, rows.ID())
	return &bookTable{id: rows.ID(), name: name, schema: rows.Schema, record: record}, err
}

// readRows reads the rows of a table with their places in the file.
func (s *source) readRows(ctx context.Context, t *bookTable) error {
	reader, err := s.Reader.Table(ctx, t.name, s.Rev)
	if err != nil {
		return err
	}
	var tuples [][]byte
	c := reader.Rows(ctx)
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		row, err := query.ExpandRow(ctx, s.Reader, query.Row{Table: t.name, Tuple: bytes.Clone(c.Tuple()), Data: c.Data()})
		if err != nil {
			return err
		}
		t.rows = append(t.rows, bookRow{Row: derived.StoredRow(t.schema, row.Tuple, bytes.Clone(c.Stored())), data: bytes.Clone(row.Data)})
		tuples = append(tuples, row.Tuple)
	}
	if err := c.Err(); err != nil {
		return err
	}

	layouts, _, err := importer.ReadTableLayouts(ctx, s.Reader, s.Rev, t.id)
	if err != nil {
		return err
	}
	order, err := layouts.Of(t.id, importer.LayoutPath(s.file.Path, s.file.Row)).Order(ctx, tuples, true)
	if err != nil {
		return err
	}
	for position, i := range order {
		t.rows[i].position = position
	}
	return nil
}

// with returns a copy of the book, in which change has changed a copy of each table and its list of rows.
func (b book) with(change func(*bookTable)) *book {
	b.tables = slices.Clone(b.tables)
	for i, t := range b.tables {
		if t != nil {
			b.tables[i] = &bookTable{t.id, t.name, t.schema, t.record, slices.Clone(t.rows)}
			change(b.tables[i])
		}
	}
	return &b
}

// dropValues leaves only the keys of the rows, unless the workbook recognizes them by their values.
func (t *bookTable) dropValues() {
	for i := 0; i < len(t.rows) && !hiddenkey.Is(t.schema.Key); i++ {
		t.rows[i].data = nil
	}
}

// apply applies the edits that concern the table. New rows follow all others.
func (t *bookTable) apply(edits []Edit) {
	isReplaced, changed, end := map[string]bool{}, map[string]bookRow{}, len(t.rows)
	for _, e := range edits {
		at, exists := t.find(e.Tuple)
		if e.Table != t.name || e.Tuple != nil && !exists {
			continue
		}
		row := bookRow{Row: derived.Row{Values: map[string][]byte{}}, position: end}
		if exists {
			row = t.rows[at]
		} else {
			end++
		}
		isReplaced[string(e.Tuple)], isReplaced[string(e.NewTuple)] = true, true
		if e.NewTuple != nil {
			changed[string(e.NewTuple)] = t.edited(row, e)
		}
	}
	t.rows = slices.DeleteFunc(t.rows, func(row bookRow) bool { return isReplaced[string(row.Tuple)] })
	t.rows = slices.AppendSeq(t.rows, maps.Values(changed))
	slices.SortFunc(t.rows, func(a, b bookRow) int { return bytes.Compare(a.Tuple, b.Tuple) })
}

func (t *bookTable) edited(row bookRow, e Edit) bookRow {
	fields := table.FieldList(row.data)
	row.Values = maps.Clone(row.Values)
	for _, f := range e.Fields {
		if c, ok := t.schema.Column(f.Name); ok {
			row.Values[c.Field()] = f.Enc
			fields = append(slices.DeleteFunc(fields, func(old value.Field) bool { return old.Name == f.Name }), f)
		}
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return cmp.Compare(a.Name, b.Name) })
	row.Tuple, row.data = e.NewTuple, largevalue.AppendInputRow(nil, fields)
	return row
}
