package tracking

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/format/workbook"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/linetable"
)

// At returns the table of each tracked file with rows at a revision, by path.
func At(ctx context.Context, api repo.API, rev string) (map[string]string, error) {
	return Of(api).readAt(ctx, rev)
}

// WithPlainAt is like Tracked, but includes the plain files.
func WithPlainAt(ctx context.Context, api repo.API, rev string) (map[string]string, error) {
	tracked, err := At(ctx, api, rev)
	if err != nil {
		return nil, err
	}
	plain, err := PlainAt(ctx, api, rev)
	maps.Copy(tracked, plain)
	return tracked, err
}

// PlainAt returns the table of each plain file at a revision, by path.
func PlainAt(ctx context.Context, api repo.API, rev string) (map[string]string, error) {
	files := map[string]string{}
	err := api.Rows(ctx, repo.TrackedFilesTable, rev, func(row repo.Row) error {
		_, hasRows := table.Lookup(row.Data, repo.TrackedTableField)
		enc, _ := table.Lookup(row.Data, query.TrackedLinesField)
		comps, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(enc); ok && !hasRows && len(comps) == 1 {
			files[comps[0].String()] = string(name)
		}
		return err
	})
	if importer.IgnoreAbsentTable(err) != nil {
		return nil, err
	}
	for name, tableName := range files {
		schema, err := api.Schema(ctx, tableName, rev)
		if importer.IgnoreAbsentTable(err) != nil {
			return nil, err
		}
		if !linetable.Is(schema) { // it was dropped, or a filtered clone omits it
			delete(files, name)
		}
	}
	return files, nil
}

// ReadLines returns the lines of a plain file at a revision, or none if its table does not exist there.
func ReadLines(ctx context.Context, api repo.API, tableName, rev string) (lines linetable.Lines, _ error) {
	err := api.Rows(ctx, tableName, rev, repo.WholeRows(ctx, api, func(row repo.Row) error {
		comps, err := key.Decode(row.Tuple)
		if len(comps) == 1 {
			lines = append(lines, linetable.Line{Place: comps[0].String(), Text: linetable.TextOf(table.FieldList(row.Data))})
		}
		return err
	}))
	if errors.Is(err, repo.ErrNoTable) {
		return nil, nil
	}
	return lines, err
}

// FindFile returns the path of the tracked file that holds a table, or "" if there is none.
func FindFile(ctx context.Context, api repo.API, tableName string) (string, error) {
	t := Of(api)
	tracked, err := t.Read(ctx)
	if err != nil {
		return "", err
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(tracked)), func(name string) bool { return filename.Format(name) == "" })
	if i := slices.IndexFunc(names, func(name string) bool { return journal.PresentName(ctx, api, tracked[name]) == tableName }); i >= 0 {
		return names[i], nil
	}

	for _, name := range names {
		if !filename.IsWorkbook(name) {
			continue
		}
		f, err := t.Form(ctx, name)
		if err != nil {
			return "", err
		}
		m, _ := f.Manifest(filename.Format(name)) // a workbook without a readable form has no other tables
		if slices.ContainsFunc(m.Tables, func(s workbook.TableSheet) bool { return journal.PresentName(ctx, api, s.Table) == tableName }) {
			return name, nil
		}
	}
	return "", nil
}
