package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table/hiddenkey"
)

// importAll imports the rows of an upload, and leaves the working file's form alone. That is the way of a
// file from elsewhere, of one in another format than the working file, and of one whose name another table's
// file has.
func (p *UploadPlan) importAll(ctx context.Context, api repo.API, isDryRun bool) (UploadResult, error) {
	out := UploadResult{Previews: map[string]TablePreview{}}
	var updated []UploadTable
	switch {
	case p.IsNew:
	case p.FindsCopy && len(p.Tracked) > 0:
		updated = p.Tracked
	default:
		updated = []UploadTable{{Table: p.Table, Reading: p.Reading}}
	}

	for i, table := range append(slices.Clip(updated), p.newTables()...) {
		if err := p.importRows(ctx, api, table, i >= len(updated), isDryRun, &out); err != nil {
			return out, err
		}
	}
	return out, nil
}

// importRows imports one table of an upload, and adds the result to out.
func (p *UploadPlan) importRows(ctx context.Context, api repo.API, table UploadTable, isNew, isDryRun bool, out *UploadResult) error {
	table.Reading.Format = formatOf(p.Name)
	req := table.Reading.Request()
	req.Table, req.Key, req.Types = table.Table, table.Key, table.Types
	req.AddColumns, req.DeleteMissing, req.DryRun = true, !p.IsForeign || p.Deletes, isDryRun
	req.IsPartial = p.IsForeign
	done, err := p.runImport(ctx, api, req, isNew)

	staged := StageResult{
		Path: p.Name, Table: table.Table, Made: isNew, Added: done.Added, Changed: done.Changed, Removed: done.Removed,
		Transactions: done.Transactions, Notes: done.Notes, Key: table.Key,
	}
	if done.FoundKey != "" {
		staged.Key = []string{done.FoundKey}
	}
	preview := TablePreview{Sheet: cmp.Or(table.Reading.Sheet, done.Sheet), Sample: done.Changes}
	if isNew {
		preview.Columns, preview.Sample = done.Columns, done.Sample
		staged.Notes = append(staged.Notes, fmt.Sprintf("the table is not tied to %s, which differs from this file", p.Name))
	} else if len(done.NewColumns) > 0 {
		staged.Notes = append(staged.Notes, "the table gains the file's other columns: "+strings.Join(done.NewColumns, ", "))
	}
	if p.IsForeign && !isNew && done.Added > 0 && hasHiddenKey(ctx, api, table.Table) {
		staged.Notes = append(staged.Notes, "the table has no key, so each row that differs is added; to update rows, first choose its key")
	}
	out.Tables, out.Previews[table.Table] = append(out.Tables, staged), preview
	return err
}

func hasHiddenKey(ctx context.Context, api repo.API, tableName string) bool {
	schema, err := api.Schema(ctx, tableName, "")
	return err == nil && schema != nil && slices.Contains(schema.Key, hiddenkey.Column)
}

// runImport imports the upload into one table. Unless p.Force is set, it refuses the same edits of a download
// as aergo add.
func (p *UploadPlan) runImport(ctx context.Context, api repo.API, req repo.ImportRequest, isNew bool) (repo.ImportResult, error) {
	if isNew || p.IsForeign {
		return api.Import(ctx, bytes.NewReader(p.Data), req)
	}
	schema, err := api.Schema(ctx, req.Table, "")
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return repo.ImportResult{}, err
	}
	if importer.HasKey(schema) && len(schema.Columns) > 0 {
		return importer.RunSince(ctx, api, importer.Export{
			Name: p.Name, Data: p.Data, Revision: cmp.Or(p.Base, "HEAD"), AddsToCounters: p.Base != "", IsChecked: !p.Force, AsIs: p.Force,
		}, req)
	}

	// A table without a schema cannot be written as a file to compare the upload with. So it has no base, and
	// a dry run counts the missing rows.
	if p.Base != "" {
		return repo.ImportResult{}, fmt.Errorf("table %s: %w", req.Table, ErrKey)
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
