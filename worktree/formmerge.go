package worktree

import (
	"cmp"
	"context"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// MergeForms completes the merge m into the checked out branch, by further commits.
//
// A merge joins the forms of a document only by line. If they conflict although the documents themselves
// merge, MergeForms resolves that conflict, and takes it out of m. It also lets tables follow their aliases,
// and resolves the conflicts that only a guessed key has caused.
func (t *Tree) MergeForms(ctx context.Context, m *repo.MergeResult) error {
	if m.DryRun || m.UpToDate || m.FastForward {
		return nil
	}
	if err := t.mergeDocuments(ctx, m); err != nil {
		return err
	}
	return t.mergeByContents(ctx, m)
}

func (t *Tree) mergeDocuments(ctx context.Context, m *repo.MergeResult) error {
	tracked, err := t.trackedFiles(ctx)
	if err != nil {
		return err
	}
	hasConflict := func(name string) bool {
		return slices.ContainsFunc(m.Excluded, func(x repo.Exclusion) bool { return isRowOfFile(x.Table, x.Key, name) })
	}
	names := slices.DeleteFunc(sortedPaths(tracked), func(name string) bool {
		return formatOf(name) != "yaml" && (!formats.MayBeDocument(formatOf(name)) || !hasConflict(name))
	})
	if len(names) == 0 {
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
		layouts, err := importer.ReadLayouts(ctx, t.api)
		if err != nil {
			return err
		}
		for _, name := range names {
			s := &savedWrite{Tree: t, name: name, table: tracked[name], layouts: layouts}
			if s.versions, err = t.savedVersions(ctx, name, s.table, ""); err != nil {
				return err
			}
			if len(s.versions) > 1 && !slices.ContainsFunc(m.Excluded, func(x repo.Exclusion) bool { return x.Table == s.table }) {
				if err := s.followAliases(ctx, m.Block); err != nil {
					return err
				}
			}
			if !hasConflict(name) {
				continue
			}
			done, err := s.mergeForm(ctx)
			if err != nil { // the conflict stays listed
				continue
			}
			m.Excluded = slices.DeleteFunc(m.Excluded, func(x repo.Exclusion) bool { return isRowOfFile(x.Table, x.Key, name) })
			m.Cells = slices.DeleteFunc(m.Cells, func(c repo.OpenCell) bool { return isRowOfFile(c.Table, c.Key, name) })
			m.CellCount -= min(m.CellCount, uint64(len(done.Cells)))
			m.Open = done.Open
		}
		return ctx.Err()
	})
}

func isRowOfFile(tableName string, row []key.Component, name string) bool {
	return tableName == repo.TrackedFilesTable && len(row) == 1 && row[0].String() == name
}

func (s *savedWrite) mergeForm(ctx context.Context) (done repo.Decision, _ error) {
	d, text, err := s.buildMerged(ctx)
	if err != nil {
		return done, err
	}
	if text.hasConflicts {
		return done, errNoSides
	}
	main := d.tables[0]
	put, err := importer.FormPut(s.name, nil, main.file.File, columnsIn(main.file, main.shown.Schema))
	if err != nil {
		return done, err
	}

	hasComment := false
	req := repo.ResolveRequest{Table: repo.TrackedFilesTable, Key: keytext.Format(put.Key), Message: "Merge the text of " + s.name}
	err = s.api.OpenCells(ctx, repo.OpenCellsRequest{Table: req.Table}, func(c repo.OpenCell) error {
		if keytext.Format(c.Key) != req.Key {
			return nil
		}
		done.Cells = append(done.Cells, c)
		if form.IsAmendment(c.Field) {
			hasComment = true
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
	if hasComment {
		err := s.replaceForm(ctx, main, req.Message, &done)
		return done, err
	}
	if len(req.Set) == 0 {
		return done, errNoSides
	}
	return s.api.Decide(ctx, req)
}

// replaceForm commits the whole form of a merged text. That removes the stored changes of its comments, and
// so resolves their conflicts, which are listed in done.
func (s *savedWrite) replaceForm(ctx context.Context, main draftTable, message string, done *repo.Decision) error {
	at, err := importer.ReadPosition(ctx, s.api)
	if err != nil || at.HasPending {
		return cmp.Or(err, errNeedsUser)
	}
	put, err := importer.FormPut(s.name, s.trackingRows[s.name], main.file.File, columnsIn(main.file, main.shown.Schema))
	if err != nil {
		return err
	}
	isDone, err := s.attempt(ctx, func(j *journal) error {
		if _, err := j.Apply(ctx, addOperation, [][]table.Spec{{put}}); err != nil {
			return err
		}
		if _, err := j.Commit(ctx, repo.CommitRequest{Message: message}); err != nil {
			return err
		}
		open := map[repo.TxID]bool{}
		err := j.OpenCells(ctx, repo.OpenCellsRequest{}, func(c repo.OpenCell) error {
			if isRowOfFile(c.Table, c.Key, s.name) {
				return errNeedsUser
			}
			for _, x := range c.Others {
				if x.By != nil {
					open[x.By.Transaction] = true
				}
			}
			return nil
		})
		done.Open = uint64(len(open))
		return err
	})
	if !isDone {
		return cmp.Or(err, errNeedsUser)
	}
	return nil
}
