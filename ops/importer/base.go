package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/hiddenkey"
)

// Export is a file that was exported at a revision, and edited since.
type Export struct {
	Name     string // for errors
	Data     []byte
	Revision string
	// AddsToCounters makes the import add to each counter the amount by which the user has changed it in the
	// file, as is done for a working file. Otherwise counters are set to the file's numbers, so that
	// importing the file twice is harmless.
	AddsToCounters bool
	// IsChecked refuses the edits that need confirmation in a working file; see
	// [Edits.CheckNeedsConfirmation].
	IsChecked bool
	// AsIs takes the file's values literally, and lets them win in cells that others have changed too.
	AsIs bool
	// Settle, if set, decides these cells instead.
	Settle Settler
	// Copy, if set, is the version of the file from which the edits started. It replaces Revision.
	Copy *Copy
}

// A Settler is given the changes that edits make to their table, and the cells among them that the table has
// changed too. It returns the changes to apply.
type Settler func(e *Edits, changes change.List, disputed change.Cells) (change.List, error)

// Copy is a version of a file whose edits its table has received. The table may have changes that it lacks.
type Copy struct {
	Data []byte `json:"data"`
	Keys []byte `json:"keys,omitempty"` // the encoded keyless.Snapshot of a file without a key column
	View
	Request *Request `json:"request,omitempty"` // the import that has read it; nil for a working file
}

// RunSince is like Run, for a file that was exported at an earlier revision and then edited. It keeps the
// changes that other users have made to the table since the export. If these users have changed the same
// cells as the file, it fails with change.ErrDisputed and changes nothing.
// It also returns the file as the start of further edits.
func RunSince(ctx context.Context, api API, file Export, req Request) (out Result, next *Copy, err error) {
	var e *Edits
	var v *View
	if file.Copy != nil {
		file.Revision = ""
		e, v, err = file.Copy.open(ctx, api, req.Table)
	} else {
		e, v, err = CopyAt(ctx, api, file.Revision, req.Table, req.Format)
	}
	if err != nil {
		return out, nil, err
	}
	if out, err = e.applyExport(ctx, api, v, file, req); err != nil {
		return out, nil, err
	}
	next, err = e.copyFile(ctx, api, *v)
	return out, next, err
}

// applyExport finds the edits of a file, and applies them.
func (e *Edits) applyExport(ctx context.Context, api API, v *View, file Export, req Request) (out Result, err error) {
	reading := ReadSettings{Format: req.Format, Order: req.Dates, Known: v.Reading.Known, once: &req}
	isFromSpreadsheet := reading.IsText() || e.Copy.IsWorkbook()
	if err := e.Find(v, reading, file.Data, file.AsIs || file.IsChecked && !isFromSpreadsheet); err != nil {
		return out, fmt.Errorf("%s: %w", file.Name, err)
	}
	if file.IsChecked {
		if err := e.CheckNeedsConfirmation(false); err != nil {
			return out, fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if !req.AddColumns {
		if err := checkNewColumns(e.Table, e.Fresh); err != nil {
			return out, err
		}
	}
	e.Changes = slices.DeleteFunc(e.Changes, func(c format.Change) bool { return c.Removed && !req.DeleteMissing })
	e.Changes = e.Table.withoutLost(req.Format, e.Changes)

	var counters change.Counters
	if file.AddsToCounters {
		counters = change.CountersOf(e.Table.Schema)
	}
	since, _ := ChangedSince(ctx, api, req.Table, file.Revision) // on an error, all rows are compared
	m, err := e.Merge(ctx, since, counters)
	if err != nil {
		return out, err
	}
	if file.Settle != nil {
		m.ForTable, err = file.Settle(e, m.ForTable, m.Disputed)
	} else if len(m.Disputed) > 0 && !file.AsIs {
		err = e.NameRows(m.Disputed).ConflictError(file.Name)
	}
	if err != nil {
		return out, err
	}
	transactions, _, err := e.Transactions(m.ForTable, counters)
	if err != nil {
		return out, err
	}
	transactions = OrderByReferences([]TableEdits{{e.Table, m.ForTable, transactions}})

	out.Added, out.Changed, out.Removed = m.ForTable.Count()
	out.Notes, out.Columns, out.Rows = e.File.Rows.Notes(), e.File.Rows.Columns(), uint64(e.File.Rows.Len())
	atEnd := slices.DeleteFunc(slices.Clone(m.ForTable), func(c format.Change) bool { return !e.File.isAtEnd(&c) })
	if err := cmp.Or(req.checkComplete(e.File, &out, atEnd), req.Erased.check(e, m.ForTable)); err != nil {
		return out, err
	}
	switch {
	case req.DryRun:
		out.Changes, out.NewColumns = m.ForTable[:min(len(m.ForTable), req.changeLimit())], e.Fresh
		err = api.CheckApply(ctx, transactions)
	case req.IfChanged && len(transactions) == 0:
		return out, fmt.Errorf("table %s: %w", req.Table, ErrUnchanged)
	default:
		out.PendingSummary, err = api.Apply(ctx, "import", transactions)
	}
	out.Unchanged += out.Rows - out.Added - out.Changed
	return out, e.ListBadRows(err, "")
}

// withoutLost omits the edits that only stem from what a format cannot represent; see isLostIn.
func (t *Table) withoutLost(formatName string, edits change.List) change.List {
	return edits.Where(func(c *format.Change, f *format.FieldChange) bool {
		column, _ := t.Schema.Column(f.Name)
		return c.Removed || !isLostIn(formatName, column.Type, f.Before, f.After)
	})
}

// copyFile returns the file whose edits have just been applied.
func (e *Edits) copyFile(ctx context.Context, api API, v View) (*Copy, error) {
	schema, err := api.Schema(ctx, e.Table.Name, "")
	if err != nil {
		return nil, err
	}
	v.Columns, v.Reading = v.Columns.Clone(), e.File.Reading
	for _, name := range e.Fresh {
		if column, ok := schema.Column(name); ok {
			v.Columns[column.Field()] = name
		}
	}
	next := &Copy{Data: e.File.Data, View: v, Request: v.Reading.once}
	next.Request.Erased = nil // the copy is stored
	if e.File.HidesKey() {
		next.Keys = e.File.Snapshot().Bytes()
	}
	return next, nil
}

// open is like CopyAt, for the version c.
func (c *Copy) open(ctx context.Context, api API, tableName string) (_ *Edits, _ *View, err error) {
	e, v := &Edits{}, c.View
	if e.Table, err = Open(ctx, api, tableName, ""); err != nil {
		return nil, nil, err
	}
	v.Reading.once = c.Request
	if c.Keys != nil {
		if v.Reading.Known, err = keyless.Parse(c.Keys); err != nil {
			return nil, nil, err
		}
	}
	return e, &v, e.readCopy(ctx, &v, c.Data)
}

// readCopy sets e.Copy. If the table has lost its key since that version, the rows find their hidden keys by
// their contents.
func (e *Edits) readCopy(ctx context.Context, v *View, data []byte) (err error) {
	hasLostKey := v.Reading.Known == nil && hiddenkey.Is(e.Table.Schema.Key)
	if hasLostKey {
		if v.Reading.Known, err = e.Table.Known(ctx, ""); err != nil {
			return err
		}
	}
	if e.Copy, err = v.ReadOwn(e.Table, data); err != nil {
		return err
	}
	if hasLostKey {
		v.Reading.Known = e.Copy.Snapshot()
	}
	return nil
}

// CopyAt returns an [Edits] without changes whose Copy, the version that the user started from, is the table
// at the revision rev. It also returns the [View] for reading that version. The table is written as a file
// and read back, so that columns whose types have changed since rev are parsed in the same way as in the
// user's file.
func CopyAt(ctx context.Context, api API, rev, tableName, as string) (*Edits, *View, error) {
	old, err := Open(ctx, api, tableName, rev)
	if err != nil {
		return nil, nil, err
	}
	e := &Edits{}
	if e.Table, err = Open(ctx, api, tableName, ""); err != nil {
		return nil, nil, err
	}
	if !formats.CanEdit(as) {
		as = jsonName
	}
	data, _, err := old.Show(ctx, as, form.Form{})
	if err != nil {
		return nil, nil, err
	}

	v := &View{Columns: change.NamesIn(old.Schema), Reading: ReadSettings{Format: as}}
	revs := []string{rev, ""} // the file may have been imported before
	if !hiddenkey.Is(e.Table.Schema.Key) {
		revs = revs[:1]
	}
	if v.Reading.Known, err = old.Known(ctx, revs...); err != nil {
		return nil, nil, err
	}
	if err := e.readCopy(ctx, v, data); err != nil {
		return nil, nil, fmt.Errorf("table %s at %s: %w", tableName, rev, err)
	}

	// If a text column has become a date column since rev, match the rows of a file without a key column
	// against the table's rows as they are now. A row that has been deleted since is taken from rev.
	if slices.ContainsFunc(old.Schema.Columns, func(c table.Column) bool {
		now, _ := e.Table.Schema.For(c.Field())
		return now.Type.IsDate() && !c.Type.IsDate()
	}) {
		v.Reading.Known, err = old.Known(ctx, "", rev)
	}
	return e, v, err
}
