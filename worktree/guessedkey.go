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
)

// A key that nobody has stated is a guess. When a file disproves it, with a repeated or an empty value, the
// table gets hidden keys like that of a file without a unique column. Each clone then moves its record of the
// file to these keys, and so keeps its edits.

// findWithoutKey sets e.keyless if only a guessed key keeps the file from being read.
func (t *Tree) findWithoutKey(ctx context.Context, w *fileState, e *edits, data []byte) {
	if e.Copy.IsExcerpt() || !e.Table.MayLoseKey(e.readErr) || len(w.Disputed) > 0 || !edit.KeyGivesWay(ctx, t.api, w.Table, "") {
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
	e := t.editsCache[p.Path]
	if err := e.keyless.CheckNeedsConfirmation(req.Repairs); err != nil && !req.AsIs {
		return fmt.Errorf("%s: %w", p.Path, err)
	}
	if _, err := t.api.ChangeSchema(ctx, repo.SchemaChange{Table: p.Table, Key: []string{hiddenkey.Column}}); err != nil {
		return &ReadError{Path: p.Path, Table: p.Table, Err: fmt.Errorf("%w, and the table needs its key: %s", e.readErr, err.Error())}
	}
	p.isRekeyed = true
	p.Notes = append(p.Notes, noteLostKey(e.Table.Schema.Key[0], e.readErr))
	return t.followHiddenKeys(ctx, p.Path)
}

// outdatesMarks reports whether p gives up the key by which a workbook's stored form marks its rows, and can
// replace that form. shared identifies it. With the old marks, the pages would not find the cells' formats.
func (p *plan) outdatesMarks(e *edits, shared string) bool {
	return p.isRekeyed && e.book != nil && e.latestFile().HidesKey() && e.book.own.Shared == shared
}

func noteLostKey(column string, why error) string {
	return fmt.Sprintf("%s is no longer the key, so the rows get hidden keys (%v)", column, why)
}

// followHiddenKeys updates the record of a file whose table has given up its key since the file's
// copy was stored. It does nothing for other files.
func (t *Tree) followHiddenKeys(ctx context.Context, name string) error {
	w := t.record.Files[name]
	if w.Rows != "" || len(w.Disputed) > 0 || !t.hasNewKeyColumn(ctx, w) {
		return nil
	}
	shown, err := t.table(ctx, w.Table)
	if err != nil {
		return err
	}
	hasSteps := len(w.Since) > 0 || w.Ahead+w.Deleted != "" // only a single former key can be translated
	if !shown.HasLostKey() && (hasSteps || !hiddenkey.Is(shown.Schema.Key)) {
		return nil
	}
	data, err := t.loadContent(w.Copy)
	if err != nil {
		return err
	}
	copied, keys, err := w.MapKeys(ctx, shown, data)
	if err != nil {
		return err
	}

	next := *w
	next.Since, next.Columns, next.Shows, next.Layout.Copy = slices.Clone(w.Since), w.Columns.Clone(), position{}, ""
	column, _ := shown.Schema.Column(hiddenkey.Column)
	next.Columns[column.Field()] = column.Name
	stored := []*string{&next.Ahead, &next.Deleted}
	for i := range next.Since {
		stored = append(stored, &next.Since[i])
	}
	for _, id := range stored {
		if *id, err = t.translateStep(*id, shown, keys); err != nil {
			return err
		}
	}
	if err := t.storeRowKeys(&next, copied); err != nil {
		return err
	}
	*w = next
	delete(t.editsCache, name)
	return nil
}

func (t *Tree) translateStep(id string, shown *importer.Table, keys importer.KeyMap) (string, error) {
	s, err := t.loadStep(id, &edits{Edits: importer.Edits{Table: shown}})
	if err != nil {
		return "", err
	}
	if s.Changes, err = keys.Translate(s.Changes); err != nil {
		return "", err
	}
	return t.storeStep(s, shown.Schema)
}

// hasKeyAgain reports whether a file's copy has hidden keys, and does not fit the key that its table has now,
// as after an undo or a checkout.
func (t *Tree) hasKeyAgain(ctx context.Context, w *fileState) bool {
	if w.Rows == "" {
		return false
	}
	schema, _ := t.api.Schema(ctx, w.Table, "") // reading the rows later reports any error
	return importer.HasKey(schema) && !hiddenkey.Is(schema.Key) && errors.As(t.readCopy(ctx, w, &edits{}), new(*format.Error))
}
