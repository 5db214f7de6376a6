package worktree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/hiddenkey"
	"aergo/worktree/journal"
	"aergo/worktree/record"
)

// A key that nobody has stated is a guess. When a file disproves it, with a repeated or an empty value, the
// table gets hidden keys like that of a file without a unique column. Each clone then moves its record of the
// file to these keys, and so keeps its edits.

// findWithoutKey sets e.keyless if only a guessed key keeps the file from being read.
func (cp *comparer) findWithoutKey(ctx context.Context, w *record.File, e *edits, data []byte) {
	if e.Copy.IsExcerpt() || !e.Table.MayLoseKey(e.readErr) || len(w.Disputed) > 0 || !edit.KeyGivesWay(ctx, cp.api, w.Table, "") {
		return
	}
	found, err := e.FindWithoutKey(w.View, data)
	if err != nil {
		return
	}
	isRewritten := e.Copy.IsWorkbook() && found.File.Rows.Len() >= e.Copy.Rows.Len()
	if isRewritten || len(found.File.Names) > len(found.Fresh)+len(found.Renamed) { // otherwise the header is missing
		e.keyless = found
	}
}

// giveUpKey gives a table hidden keys if its file has disproved the guessed key.
func (t *Tree) giveUpKey(ctx context.Context, p *plan, req Request) error {
	e := t.comparer.cache[p.Path]
	if err := e.keyless.CheckNeedsConfirmation(req.Repairs); err != nil && !req.AsIs {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if _, err := t.api.ChangeSchema(ctx, repo.SchemaChange{Table: p.Table, Key: []string{hiddenkey.Column}}); err != nil {
		return &ReadError{Path: p.Path, Table: p.Table, Err: fmt.Errorf("%w, and the table needs its key: %s", e.readErr, err.Error())}
	}
	p.isRekeyed = true
	p.Notes = append(p.Notes, NoteLostKey(e.Table.Schema.Key[0], e.readErr))
	return t.comparer.followHiddenKeys(ctx, p.Path)
}

// outdatesMarks reports whether p gives up the key by which a workbook's stored form marks its rows, and can
// replace that form. shared identifies it. With the old marks, the pages would not find the cells' formats.
func (p *plan) outdatesMarks(e *edits, shared string) bool {
	return p.isRekeyed && e.book != nil && e.Latest().HidesKey() && e.book.Own.Shared == shared
}

// NoteLostKey returns the note on a guessed key that a file has disproved.
func NoteLostKey(column string, why error) string {
	return fmt.Sprintf("%s is no longer the key, so the rows get hidden keys (%v)", column, why)
}

// followHiddenKeys updates the record of a file whose table has given up its key since the file's
// copy was stored. It does nothing for other files.
func (cp *comparer) followHiddenKeys(ctx context.Context, name string) error {
	w := cp.record.Files[name]
	if w.Rows != "" || len(w.Disputed) > 0 || !cp.hasNewKeyColumn(ctx, w) {
		return nil
	}
	shown, err := cp.api.Open(ctx, w.Table)
	if err != nil {
		return err
	}
	hasSteps := len(w.Since) > 0 || w.Ahead+w.Deleted != "" // only a single former key can be translated
	if !shown.HasLostKey() && (hasSteps || !hiddenkey.Is(shown.Schema.Key)) {
		return nil
	}
	data, err := cp.contents.Load(w.Copy)
	if err != nil {
		return err
	}
	copied, keys, err := w.MapKeys(ctx, shown, data)
	if err != nil {
		return err
	}

	next := *w
	next.Since, next.Columns, next.Shows, next.Layout.Copy = slices.Clone(w.Since), w.Columns.Clone(), journal.Position{}, ""
	next.Passed = nil // their rows have the former key
	column, _ := shown.Schema.Column(hiddenkey.Column)
	next.Columns[column.Field()] = column.Name
	stored := []*string{&next.Ahead, &next.Deleted, &next.Agreed}
	for i := range next.Since {
		stored = append(stored, &next.Since[i])
	}
	for _, id := range stored {
		if *id, err = cp.record.TranslateStep(*id, shown, keys); err != nil {
			return err
		}
	}
	if err := cp.record.StoreRowKeys(&next, copied); err != nil {
		return err
	}
	*w = next
	delete(cp.cache, name)
	return nil
}

// hasKeyAgain reports whether a file's copy has hidden keys, and does not fit the key that its table has now,
// as after an undo or a checkout.
func (cp *comparer) hasKeyAgain(ctx context.Context, w *record.File) bool {
	if w.Rows == "" {
		return false
	}
	schema, _ := cp.api.Schema(ctx, w.Table, "") // reading the rows later reports any error
	return importer.HasKey(schema) && !hiddenkey.Is(schema.Key) && errors.As(cp.readCopy(ctx, w, &edits{}), new(*format.Error))
}
