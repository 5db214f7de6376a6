package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/format/autoconvert"
	"aergo/format/formats"
	"aergo/format/formulaguard"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keyguess"
	"aergo/table/normalize"
	"aergo/table/value"
)

// errDryRun rolls a dry run back.
var errDryRun = errors.New("dry run")

// Run changes a table to the content of a file for which no earlier version is known, so that nothing is
// merged. It adds pending transactions to the checked out branch: one for each row that is new or differs,
// and with DeleteMissing one for each row that the file does not have. It holds only a single copy of the
// file in memory.
func Run(ctx context.Context, r *plumbing.Repository, in io.Reader, req Request) (Result, error) {
	im := &importer{req: req, repo: r, restyled: autoconvert.Tally{}}
	if err := key.CheckTable(req.Table); err != nil {
		return im.out, err
	}
	if err := r.CheckCanExecute(); err != nil {
		return im.out, err
	}
	var open func() io.Reader
	err := r.Update(ctx, "import", func(c *plumbing.Change) (err error) {
		if open == nil && c.LocksPendingRows() {
			if open, err = makeRereadable(in, r.Cipher() != nil); err != nil {
				return err
			}
		}
		if open != nil {
			c.Repeatable, in, im = true, open(), &importer{req: req, repo: r, restyled: autoconvert.Tally{}}
		}
		if im.req.Table, err = findTableID(ctx, r, req); err != nil {
			return err
		}
		if im.before, err = newCurrentTable(ctx, r, im.req.Table); err != nil {
			return err
		}
		if err := im.readChecked(ctx, in); err != nil {
			return err
		}
		run := func(_ *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
			return im.run(ctx, c, p, head)
		}
		err = edit.UpdatePending(ctx, r, c, &im.out.PendingSummary, run)
		if err != nil || !req.DryRun {
			return im.file.listBadRows(err, &im.before.Table, "", nil)
		}
		im.out.Branch, im.out.Transactions, im.out.Pending = "", 0, 0
		im.out.Sample = sampleOf(im.file)
		return errDryRun
	})
	return im.out, plumbing.Ignore(err, errDryRun)
}

// findTableID returns the ID of the table to import into.
func findTableID(ctx context.Context, r *plumbing.Repository, req Request) (string, error) {
	schemas, err := query.SchemasAt(ctx, r, "")
	if err != nil {
		return "", err
	}
	return schemas.CurrentTableID(req.Table)
}

// importer holds the state of one import, which updates a table to match a file.
type importer struct {
	req    Request
	out    Result
	repo   *plumbing.Repository
	before *currentTable
	file   File
	ingest *ingest

	done     uint64 // rows of the file processed so far
	restyled autoconvert.Tally
	misfits  []locatedRow // only in a strict import
	atEnd    change.List  // see File.isAtEnd
	restored change.List  // the changes that write erased values
}

// read reads the file to import. A column that the table's schema declares is read with its declared type.
func (im *importer) read(ctx context.Context, in io.Reader) (err error) {
	req, t := &im.req, &im.before.Table
	if len(req.Key) == 0 && !HasKey(t.Schema) {
		if in, err = im.findKey(ctx, in); err != nil {
			return err
		}
	}
	opt, err := req.options(t.Schema)
	if err != nil {
		return err
	}
	opt.Cache, opt.Stop = t.Cache, ctx.Err
	// If no schema states the key's type, read it as text when all existing keys of the table are texts.
	if name := opt.Key[0]; len(opt.Key) == 1 && opt.Types[name] == value.TypeAny &&
		opt.Found[name] == value.TypeAny && im.before.texts && !im.before.integers {
		opt.Types[name] = value.TypeText
	}

	im.repo.Opts.Progress(plumbing.Progress{Phase: "reading"})
	var data []byte
	if req.File != "" && formats.CanEdit(cmp.Or(req.Format, csvName)) {
		if data, err = readAll(in); err != nil {
			return err
		}
		in = bytes.NewBuffer(data)
	}
	var rows *format.Table
	if len(req.Parts) > 0 {
		rows, err = readParts(in, req.Parts, opt)
	} else {
		rows, opt, err = readRows(req.Format, in, opt)
	}
	if err != nil {
		return err
	}

	opt.Stop = nil // the file keeps its options
	if err := checkRowSizes(rows); err != nil {
		return err
	}
	r := ReadSettings{Format: req.Format, once: req, formerKey: t.formerKey()}
	if r.Known, err = t.Known(ctx, ""); err == nil {
		im.file, err = r.buildFile(data, rows, opt)
		im.file.OmitsTitle = true
	}
	return err
}

// run adds the import's transactions to the pending batch p.
func (im *importer) run(ctx context.Context, c *plumbing.Change, p *branch.PendingBatch, head branch.Block) (err error) {
	t, rows, pending := &im.before.Table, im.file.Rows, p.Count()
	g := t.extendSchema(rows.Columns(), im.req.Types)
	if im.req.IsKeyGuessed && !HasKey(t.Schema) {
		column, _ := g.schema.Column(g.schema.Key[0])
		g.schema.SetNote(keyguess.Note, column.Field())
	}
	im.out.Rows, im.out.Columns, im.out.Grown = uint64(rows.Len()), rows.Columns(), g.grown
	im.out.Notes = slices.Concat(im.out.Notes, rows.Notes(), formats.DateWarnings(rows))
	if im.req.Strict {
		if err := im.checkColumns(g); err != nil {
			return err
		}
	}
	if !t.Schema.IsOpen() && !im.req.AddColumns {
		if err := checkNewColumns(t, g.fresh); err != nil {
			return err
		}
	}
	if im.req.DryRun {
		im.out.NewColumns = g.fresh
	}
	first, err := im.trackingTransaction(ctx, g.schema)
	if err != nil {
		return err
	}

	if im.ingest, err = im.newIngest(ctx, c, p, head, g.schema); err != nil {
		return err
	}
	defer im.ingest.Abort()
	for _, specs := range append(t.schemaTransaction(g.schema), first...) {
		if im.isTrackedAs(specs) {
			continue
		}
		if err := im.ingest.addTransaction(specs); err != nil {
			return err
		}
	}
	err = cmp.Or(im.compare(ctx), im.misfitError(), im.req.checkComplete(im.file, &im.out, im.atEnd))
	if err := cmp.Or(err, im.req.Erased.check(&Edits{Table: t, File: im.file}, im.restored)); err != nil {
		return err
	}

	im.out.Unchanged, im.out.Notes = im.out.Rows-im.out.Added-im.out.Changed, append(im.out.Notes, im.notes()...)
	if p.Count() == pending && im.req.IfChanged {
		return fmt.Errorf("table %s: %w", t.Name, ErrUnchanged)
	}
	return edit.RefusedRows(im.ingest.Finish(ctx))
}

// SampleRows is the number of rows that a dry run returns.
const SampleRows = 8

// sampleOf returns the first rows of a file, as added rows.
func sampleOf(file File) (sample []format.Change) {
	order := file.Rows.InputOrder()
	for _, i := range order[:min(len(order), SampleRows)] {
		r := file.rowAt(i, true)
		c := format.Change{Tuple: r.tuple, Added: true}
		for _, f := range table.FieldList(r.data) {
			c.Fields = append(c.Fields, format.FieldChange{Name: f.Name, After: slices.Clone(f.Enc)})
		}
		sample = append(sample, c)
	}
	return sample
}

// compare adds a transaction for each row in which the file and the table differ.
func (im *importer) compare(ctx context.Context) error {
	removesFirst := im.req.DeleteMissing && im.before.removesFirst()
	if removesFirst {
		if err := im.removeMissing(ctx); err != nil {
			return err
		}
	}
	c := newComparison(im.file, im.addRow)
	c.isSame = im.isSameCell
	c.isPart, c.progress = !im.req.DeleteMissing || removesFirst, func() error {
		im.done++
		if im.done&0x3fff != 1 {
			return nil
		}
		im.repo.Opts.Progress(plumbing.Progress{Phase: "importing", Done: im.done - 1, Total: im.out.Rows})
		return ctx.Err()
	}
	if err := c.compareExisting(ctx, &im.before.Table, func() error { return im.checkKeys(ctx, c) }); err != nil {
		return err
	}
	if !im.req.Strict && im.req.Erased == nil && im.ingest.canBulkInsert(im.file.Rows) {
		im.out.Added = im.out.Rows
		return im.ingest.bulkInsert(im.file.Rows, c.progress)
	}
	return c.addNewRows()
}

// removeMissing is compare for only the rows that the file lacks.
func (im *importer) removeMissing(ctx context.Context) error {
	c := newComparison(im.file, func(c *format.Change) error {
		if !c.Removed {
			return nil
		}
		return im.addRow(c)
	})
	c.progress = ctx.Err
	return c.compareExisting(ctx, &im.before.Table, nil)
}

// checkKeys rejects keys that would create a duplicate of a row, because they have lost leading zeros or are
// different spellings of one key.
func (im *importer) checkKeys(ctx context.Context, c *comparison) error {
	had := func(yield func([]byte) bool) {
		_ = im.before.Rows(ctx, "", "", func(r query.Row) error { // cannot fail: the comparison has read these rows
			if !yield(r.Tuple) {
				return errStop
			}
			return nil
		})
	}
	wasKey := func(tuple []byte) bool { i, _ := im.file.Rows.Find(tuple); return c.seen[i] }
	isFound := func(i int) bool { _, stated := im.req.Types[im.out.Columns[i].Name]; return !stated } // a stated type is intended
	if lost := normalize.FindLostZeros(2, had, wasKey, im.file.hasRow); lost != nil && slices.ContainsFunc(lost.Columns, isFound) {
		return zerosError(lost)
	}

	for _, two := range im.file.keys().duplicates {
		if (!c.seen[two[0]] || !c.seen[two[1]]) && !im.file.isOtherRow(im.before.Schema, two[0], im.file.tuples()[two[1]]) {
			return im.file.Rows.DuplicateKeyError(two[0], two[1])
		}
	}
	return nil
}

// addRow adds the transaction for a changed row.
func (im *importer) addRow(c *format.Change) error {
	switch {
	case c.Added:
		im.out.Added++
	case c.Removed:
		im.out.Removed++
	default:
		if len(c.Fields) == 0 {
			return nil
		}
		im.out.Changed++
		countChangedCells(im.restyled, c)
		for _, f := range c.Fields {
			if im.ingest.columns[f.Name].Counter && f.After != nil {
				im.out.Counters.Set(im.req.Table, f.Name)
			}
		}
	}
	if im.req.Strict {
		im.noteMisfits(c)
	}
	if im.file.isAtEnd(c) {
		im.atEnd = append(im.atEnd, cloneChange(c))
	}
	if im.req.Erased.isRestoredBy(c, im.before.Schema) {
		im.restored = append(im.restored, cloneChange(c))
	}
	if im.req.DryRun && len(im.out.Changes) < im.req.changeLimit() {
		im.out.Changes = append(im.out.Changes, cloneChange(c))
	}
	spec, err := im.before.importedSpecOf(c)
	if err != nil {
		return err
	}
	spec.KeepsUnits = im.req.Format != jsonName // tells a plumbing.Filler that empty cells are ambiguous
	return im.ingest.addRow(spec, c.Added)
}

// cloneChange returns a copy of c that shares no buffer with the comparison.
func cloneChange(c *format.Change) format.Change {
	out := format.Change{Tuple: slices.Clone(c.Tuple), Added: c.Added, Removed: c.Removed}
	for _, f := range c.Fields {
		out.Fields = append(out.Fields, format.FieldChange{Name: f.Name, Before: slices.Clone(f.Before), After: slices.Clone(f.After)})
	}
	return out
}

// isSameCell reports whether a cell of the file has the same value as the table's cell.
func (im *importer) isSameCell(f format.FieldChange) bool {
	column := im.ingest.columns[f.Name]
	t, was, is := column.Type, f.Before, f.After
	isTyped := im.req.Format == jsonName // JSON has types, and distinguishes null, a missing field and ""
	switch {
	case format.IsEmpty(was) && format.IsEmpty(is) && im.before.shown.IsCell(column.Field()):
		return true
	case im.req.IsPartial && format.IsUnnamed(f.Name) && normalize.SamePlain(nil, is):
		return true
	case is == nil: // a file that replaces the table has no value where it has no member
		return !isTyped && !(im.req.Lenient && im.req.DeleteMissing)
	case was == nil:
		return !isTyped && normalize.SamePlain(nil, is)
	case value.HasChanges(was):
		was, _ = im.before.ReadValue(im.ingest.ctx, was)
	}
	if value.Equal(was, is) || !isTyped && normalize.SamePlain(was, is) || isLostIn(im.req.Format, t, was, is) {
		return true
	}
	if text, ok := value.AsText(was); ok && !isTyped && t == value.TypeAny && string(text) == "null" && value.KindOf(is) == value.KindNull {
		return true // the text "null" and null look the same in the file
	}
	a, _ := normalize.Fit(was, t, 0)
	b, _ := normalize.Fit(is, t, 0)
	return value.Equal(a, b)
}

// isLostIn reports whether a value in the table differs from the file's only because the format cannot
// represent it: Parquet stores null for a value that does not fit its column's type, and timestamps in UTC.
// A workbook may lose the CR of a line break, and CSV may guard a text with an apostrophe. Such a difference
// is never an edit, whether or not the file's earlier version is known.
func isLostIn(formatName string, t value.Type, inTable, inFile []byte) bool {
	if formatName == "xlsx" || formatName == "ods" {
		return differsInLineEnds(inTable, inFile)
	}
	if formats.IsSeparated(cmp.Or(formatName, csvName)) {
		was, _ := value.AsText(inTable)
		is, _ := value.AsText(inFile)
		return len(is) > len(was) && bytes.Equal(formulaguard.Add(was), is)
	}
	if formatName != "parquet" || value.Absent(inTable) {
		return false
	}
	if value.Absent(inFile) || value.KindOf(inFile) == value.KindNull {
		return t.IsException(inTable)
	}
	was, _ := value.AsText(inTable)
	is, _ := value.AsText(inFile)
	if t != value.TypeTimestampZ || !bytes.HasSuffix(is, []byte("Z")) {
		return false
	}
	a, _, ok := value.ParseDate(was)
	b, _, also := value.ParseDate(is)
	return ok && also && a.Equal(b)
}

// notes returns a note for each column in which several changed cells look like a spreadsheet's reformatting.
// That suspicion cannot be verified without the version of the table from which the file was made, so the
// import applies the changes.
func (im *importer) notes() (notes []string) {
	const advice = "if a spreadsheet only reformatted them, import the file with --base HEAD"
	for _, kind := range im.restyled.Kinds() {
		if c := im.restyled[kind]; c.Same > 1 || kind.Conversion == autoconvert.LongNumber {
			notes = append(notes, fmt.Sprintf("%s: %d cells change, such as %s to %s; %s", kind.Column, c.Same, c.Before, c.After, advice))
		}
	}
	return notes
}
