package worktree

import (
	"bytes"
	"context"
	"slices"

	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
	"aergo/repo/state/key"
)

// LeaveOut calls drop, which drops what is pending on one row of a table. What was taken in of the row from a
// file stays in that file, as an edit that is not taken in yet. It changes no file.
func (t *Tree) LeaveOut(ctx context.Context, tableName string, row []key.Component, drop func() error) error {
	release, err := t.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	pending, _, _ := t.changedSince(ctx, &written{Table: tableName, Shows: place{Block: "HEAD"}}) // else drop fails
	tuple := key.Append(nil, row...)
	pending = slices.DeleteFunc(pending, func(c format.Change) bool { return !bytes.Equal(c.Tuple, tuple) })
	if err := drop(); err != nil || len(pending) == 0 {
		return err
	}

	for _, name := range paths(t.record.Files) {
		if w := t.record.Files[name]; w.Table == tableName {
			if err := t.untake(ctx, w, pending); err != nil {
				return err
			}
		}
	}
	return t.save()
}

// untake takes the change of one row out of a file's copy, as far as it has come from the file.
func (t *Tree) untake(ctx context.Context, w *written, dropped changes) error {
	e := &edits{}
	if err := t.readCopy(ctx, w, e); err != nil {
		return err
	}
	back, err := t.theirs(ctx, w.Table, e.copy, columnsOf(e.copy), dropped.inverse(), true)
	if err != nil || len(back) == 0 {
		return err
	}
	var wrote changes
	for _, name := range w.Since {
		step, err := t.list(name, e)
		if err != nil {
			return err
		}
		wrote = step.then(wrote)
	}

	// What put has changed is not in the copy, or aergo has written it. Of a counter it writes sums, too.
	own, add := wrote.byKey()[string(dropped[0].Tuple)], countersOf(e.schema)
	if own != nil && (own.Added && dropped[0].Added || own.Removed) {
		return nil
	}
	back = back.where(func(c *format.Change, f *format.FieldChange) bool {
		was, put := fieldIn(&dropped[0], f.Name), fieldIn(own, f.Name)
		isPut := put != nil && spelling.SamePlain(put.After, f.Before) && (!add.columns[f.Name] || spelling.SamePlain(put.Before, f.After) && !w.Open)
		return c.Added || c.Removed || was != nil && spelling.SamePlain(was.After, f.Before) && !isPut
	})
	data, _, err := e.copy.edit(back)
	if err != nil {
		return err
	}
	ahead, err := t.list(w.Ahead, e)
	if err != nil {
		return err
	}
	if w.Ahead, err = t.keepList(back.inverse().then(ahead), e.schema); err != nil {
		return err
	}
	w.Bytes, w.Time = 0, 0
	w.Copy, err = t.keep(data)
	return err
}
