package upload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/hiddenkey"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// importAll imports the rows of an upload, and leaves the working file's form alone. That is the way of a
// file from elsewhere, of one in another format than the working file, and of one whose name another table's
// file has.
func (p *Plan) importAll(ctx context.Context, api repo.API, s *settlement) (Result, error) {
	out := Result{Previews: map[string]worktree.Preview{}, Copy: &Copy{Imported: map[string]*importer.Copy{}}}
	var updated []Target
	switch {
	case p.IsNew:
	case p.FindsCopy && len(p.Tracked) > 0 && len(p.Match.Columns) == 0:
		updated = p.Tracked
	default:
		updated = []Target{{Table: p.Table, Reading: p.Reading}}
	}

	for i, table := range append(slices.Clip(updated), p.newTables()...) {
		if err := p.importRows(ctx, api, table, i >= len(updated), s, &out); err != nil {
			return out, err
		}
	}
	return out, nil
}

// importRows imports one table of an upload, and adds the result to out.
func (p *Plan) importRows(ctx context.Context, api repo.API, table Target, isNew bool, s *settlement, out *Result) error {
	table.Reading.Format = filename.Format(p.Name)
	req := table.Reading.Request()
	req.Table, req.Key, req.Types = table.Table, table.Key, table.Types
	req.AddColumns, req.DeleteMissing, req.DryRun = true, !p.IsForeign || p.Deletes, s.isPreview
	req.IsPartial, req.RefusesHidden = p.IsForeign, !p.Sharing.TakesHidden
	req.MaxRemoved = new(100) // an upload has its own check, which force overrides

	var done repo.ImportResult
	var preview worktree.Preview
	var err error
	if !isNew {
		req.ChangeLimit = worktree.MaxPreviewRows
	}
	if !p.Force {
		if req.Erased, err = worktree.ReadErased(ctx, api, p.repository, table.Table); err != nil {
			return err
		}
	}
	isMatched := p.IsForeign && table.Table == p.Table && len(p.Match.Columns) > 0
	switch {
	case isMatched && !isNew:
		done, err = importer.RunMatched(ctx, api, p.Data, req, p.Match)
	case isNew || p.IsForeign && p.Base == "":
		done, err = api.Import(ctx, bytes.NewReader(p.Data), req)
	default:
		done, out.Copy.Imported[table.Table], err = p.importEdits(ctx, api, req, s.settleRows)
	}

	staged := worktree.StageResult{
		Path: p.Name, Table: table.Table, Made: isNew, Added: done.Added, Changed: done.Changed, Removed: done.Removed,
		Transactions: done.Transactions, Notes: done.Notes, Key: table.Key,
	}
	if done.FoundKey != "" {
		staged.Key = []string{done.FoundKey}
	}
	preview.Sheet, preview.Changes = cmp.Or(table.Reading.Sheet, done.Sheet), done.Changes
	if isNew {
		preview.Columns, preview.Changes = done.Columns, done.Sample
		staged.Notes = append(staged.Notes, fmt.Sprintf("the table is not tied to %s, which differs from this file", p.Name))
	} else if len(done.NewColumns) > 0 {
		staged.Notes = append(staged.Notes, "the table gains the file's other columns: "+strings.Join(done.NewColumns, ", "))
	}
	if p.IsForeign && !isMatched && !isNew && done.Added > 0 && hasHiddenKey(ctx, api, table.Table) {
		staged.Notes = append(staged.Notes, "the table has no key, so each row that differs is added; to update rows, choose the columns to match them by")
	}
	out.Tables, out.Previews[table.Table] = append(out.Tables, staged), preview
	return err
}

func hasHiddenKey(ctx context.Context, api repo.API, tableName string) bool {
	schema, err := api.Schema(ctx, tableName, "")
	return err == nil && schema != nil && slices.Contains(schema.Key, hiddenkey.Column)
}

// importEdits imports the edits of a download into one table. Unless p.Force is set, it refuses the same
// edits as aergo add.
func (p *Plan) importEdits(
	ctx context.Context, api repo.API, req repo.ImportRequest, settle importer.Settler,
) (done repo.ImportResult, next *importer.Copy, err error) {
	schema, err := api.Schema(ctx, req.Table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return done, nil, err
	}
	if !importer.HasKey(schema) || len(schema.Columns) == 0 {
		done, err = p.importWithoutSchema(ctx, api, req)
		return done, nil, err
	}

	file := importer.Export{
		Name: p.Name, Data: p.Data, Revision: cmp.Or(p.Base, "HEAD"), Copy: p.Copy.ofTable(ctx, api, req.Table),
		AddsToCounters: p.Base != "" && !p.IsForeign, IsChecked: !p.Force && !p.IsForeign, AsIs: p.Force, Settle: settle,
	}
	done, next, err = importer.RunSince(ctx, api, file, req)
	at, ok := errors.AsType[*format.Error](err)
	disprovesKey := errors.Is(err, format.ErrDuplicate) || ok && at.Name == schema.Key[0]
	if !disprovesKey || !edit.KeyGivesWay(ctx, api, req.Table, "") {
		return done, next, err
	}

	note := worktree.NoteLostKey(schema.Key[0], err)
	if _, err := worktree.ChangeSchema(ctx, api, repo.SchemaChange{Table: req.Table, Key: []string{hiddenkey.Column}}); err != nil {
		return done, nil, err
	}
	done, next, err = importer.RunSince(ctx, api, file, req)
	done.Notes = append(done.Notes, note)
	return done, next, err
}

// importWithoutSchema imports into a table that cannot be written as a file to compare the upload with. So it
// has no base, and a dry run counts the missing rows.
func (p *Plan) importWithoutSchema(ctx context.Context, api repo.API, req repo.ImportRequest) (repo.ImportResult, error) {
	if p.Base != "" {
		return repo.ImportResult{}, fmt.Errorf("table %s: %w", req.Table, importer.ErrKey)
	}
	trial := req
	trial.DryRun = true
	done, err := api.Import(ctx, bytes.NewReader(p.Data), trial)
	if err != nil {
		return done, err
	}
	if err := importer.CheckMostRows(p.Data, int(done.Removed), int(done.Removed+done.Rows-done.Added)); err != nil && !p.Force {
		return repo.ImportResult{}, fmt.Errorf("%s: %w", p.Name, err)
	}
	return api.Import(ctx, bytes.NewReader(p.Data), req)
}
