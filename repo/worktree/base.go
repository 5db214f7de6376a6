package worktree

import (
	"context"
	"fmt"
	"os"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
	"aergo/repo"
	"aergo/repo/imports"
)

// export is a file that was written once, and from what.
type export struct {
	Table string `json:"table"`
	Block string `json:"block"`
}

// keptExports is how many of them are remembered.
const keptExports = 1000

// Exported remembers of which block a file has a table's rows, at an absolute path.
func (t *Tree) Exported(absolute, tableName, block string) error {
	release, err := t.acquire(context.Background())
	if err != nil {
		return err
	}
	defer release()
	if t.record.Exports == nil {
		t.record.Exports = map[string]export{}
	}
	for at := range t.record.Exports { // those that are gone make room
		if _, err := os.Lstat(at); err != nil || len(t.record.Exports) >= keptExports {
			delete(t.record.Exports, at)
		}
	}
	t.record.Exports[absolute] = export{tableName, block}
	return t.save()
}

// BaseOf returns the block of which a file had a table's rows when it was written; empty if that is not known.
func (t *Tree) BaseOf(absolute, tableName string) string {
	if x := t.record.Exports[absolute]; x.Table == tableName {
		return x.Block
	}
	return ""
}

// ImportSince makes pending transactions of what a file has other than its table had at a revision. What
// others have changed since stays; where they have changed the same cells it fails with a *DisputeError, and
// changes nothing. The file is a working file that is taken in once, whose copy is the table at that
// revision. Counters get the file's numbers, so that a second import of it changes nothing.
func (t *Tree) ImportSince(ctx context.Context, name string, data []byte, rev string, req repo.ImportRequest) (out repo.Imported, err error) {
	w, e, err := t.compareOnce(ctx, data, rev, req)
	switch {
	case err != nil:
		return out, err
	case e.fault != nil:
		return out, fmt.Errorf("%s: %w", name, e.fault)
	case len(e.fresh) > 0 && !req.AddColumns:
		return out, &repo.UnknownColumnsError{Table: req.Table, Columns: e.fresh}
	case !req.DeleteMissing:
		e.changes = slices.DeleteFunc(e.changes, func(c format.Change) bool { return c.Removed })
	}
	e.changes = e.changes.where(func(c *format.Change, f *format.FieldChange) bool {
		column, _ := e.schema.Column(f.Name)
		return c.Removed || !imports.IsLostIn(req.Format, column.Type, f.Before, f.After)
	})
	m, _, err := t.mergeWithTable(ctx, w, e, counters{})
	if err != nil {
		return out, err
	}
	if len(m.disputed) > 0 {
		return out, &DisputeError{Path: name, Cells: m.disputed}
	}
	transactions, err := e.transactions(req.Table, m.forTable)
	if err != nil {
		return out, err
	}

	out.Added, out.Changed, out.Removed = m.forTable.count()
	out.Notes, out.Columns, out.Rows = e.file.rows.Notes(), e.file.rows.Columns(), uint64(e.file.rows.Len())
	switch {
	case req.DryRun:
	case req.IfChanged && len(transactions) == 0:
		return out, fmt.Errorf("table %s: %w", req.Table, repo.ErrUnchanged)
	default:
		out.Prepared, err = t.door.Apply(ctx, "import", transactions)
	}
	out.Unchanged += out.Rows - out.Added - out.Changed
	return out, err
}

// compareOnce compares a file, read as an import asks, with its table at a revision.
func (t *Tree) compareOnce(ctx context.Context, data []byte, rev string, req repo.ImportRequest) (*written, *edits, error) {
	w := &written{Table: req.Table, Shows: place{Block: rev}, Reading: Reading{Format: req.Format}}
	if !formats.CanEdit(req.Format) {
		w.Reading.Format = jsonName
	}
	copied, then, _, err := t.show(ctx, req.Table, rev, w.Reading.Format)
	if err != nil {
		return nil, nil, err
	}
	w.Columns = namesIn(then)
	e := &edits{}
	if e.schema, err = t.schemaAt(ctx, req.Table, ""); err != nil {
		return nil, nil, err
	}
	known, err := t.rowsAt(ctx, req.Table, then, rev, "") // the file may have been imported before
	if err != nil {
		return nil, nil, err
	}
	w.Reading.known = known
	if err := t.follow(ctx, &w.Reading); err != nil {
		return nil, nil, err
	}
	if e.copy, err = w.readOwn(copied, e.schema); err != nil {
		return nil, nil, fmt.Errorf("table %s at %s: %w", req.Table, rev, err)
	}

	// Where texts have become dates since, the file's rows are read as those that the table has now.
	if slices.ContainsFunc(then.Columns, func(c table.Column) bool {
		now, _ := e.schema.For(c.Field())
		return now.Type.IsDate() && !c.Type.IsDate()
	}) {
		if known, err = t.rowsAt(ctx, req.Table, then, "", rev); err != nil {
			return nil, nil, err
		}
	}
	r := Reading{Format: req.Format, Order: req.Dates, once: &req, edition: w.Reading.edition, known: known}
	if !e.readFile(w, r, data, false) {
		return w, e, nil
	}
	return w, e, e.find()
}
