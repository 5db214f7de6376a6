package worktree

import (
	"context"
	"slices"

	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// MergeForms completes the merge m into the checked out branch. The form of a document is one cell, so any
// two changes of it conflict. If the documents themselves merge, MergeForms resolves that conflict by a
// commit with the merged form, and takes it out of m. A conflict that it cannot resolve stays listed.
func (t *Tree) MergeForms(ctx context.Context, m *repo.MergeResult) error {
	var names []string
	for _, x := range m.Excluded {
		if x.Table == repo.TrackedFilesTable && len(x.Key) == 1 && formats.MayBeDocument(formatOf(x.Key[0].String())) {
			names = append(names, x.Key[0].String())
		}
	}
	if len(names) == 0 || m.DryRun {
		return nil
	}
	at, err := importer.ReadPosition(ctx, t.api)
	if err != nil {
		return err
	}
	if at.Branch != m.Target {
		return nil
	}
	return t.update(ctx, func() error {
		for _, name := range withoutRepeats(names) {
			done, err := t.mergeForm(ctx, name)
			if err != nil {
				continue
			}
			isOfFile := func(tableName string, row []key.Component) bool {
				return tableName == repo.TrackedFilesTable && len(row) == 1 && row[0].String() == name
			}
			m.Excluded = slices.DeleteFunc(m.Excluded, func(x repo.Exclusion) bool { return isOfFile(x.Table, x.Key) })
			m.Cells = slices.DeleteFunc(m.Cells, func(c repo.OpenCell) bool { return isOfFile(c.Table, c.Key) })
			m.CellCount -= min(m.CellCount, uint64(len(done.Cells)))
			m.Open = done.Open
		}
		return ctx.Err()
	})
}

func (t *Tree) mergeForm(ctx context.Context, name string) (done repo.Decision, _ error) {
	tracked, err := t.trackedFiles(ctx)
	if err != nil {
		return done, err
	}
	s := &savedWrite{Tree: t, name: name, table: tracked[name]}
	if s.layouts, err = importer.ReadLayouts(ctx, t.api); err != nil {
		return done, err
	}
	if s.versions, err = t.savedVersions(ctx, name, s.table, ""); err != nil {
		return done, err
	}
	d, text, err := s.buildMerged(ctx)
	if err != nil {
		return done, err
	}
	if text.hasConflicts {
		return done, errNoSides
	}
	main := d.tables[0]
	put, err := importer.FormPut(name, nil, main.file.File, columnsIn(main.file, main.shown.Schema))
	if err != nil {
		return done, err
	}

	req := repo.ResolveRequest{Table: repo.TrackedFilesTable, Key: keytext.Format(put.Key), Message: "Merge the text of " + name}
	err = t.api.OpenCells(ctx, repo.OpenCellsRequest{Table: req.Table}, func(c repo.OpenCell) error {
		if keytext.Format(c.Key) != req.Key {
			return nil
		}
		i := slices.IndexFunc(put.Fields, func(f value.Field) bool { return f.Name == c.Field })
		if i < 0 {
			return errNoSides
		}
		req.Set = append(req.Set, put.Fields[i])
		return nil
	})
	if err != nil {
		return done, err
	}
	if len(req.Set) == 0 {
		return done, errNoSides
	}
	return t.api.Decide(ctx, req)
}
