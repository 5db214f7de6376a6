package worktree

import (
	"context"
	"errors"
	"slices"

	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
)

// ImportedFile is a tracked file that is not on disk, and whose rows an import has just given to its table.
type ImportedFile struct {
	Path, Table string
	Reading     ReadSettings
	Data        []byte
}

// Save makes the file the only saved version of its table, and reports whether that took a transaction.
func (f ImportedFile) Save(ctx context.Context, api repo.API) (bool, error) {
	t := &Tree{api: api, record: record{Files: map[string]*fileState{f.Path: {}}}}
	if _, err := t.trackedFiles(ctx); err != nil {
		return false, err
	}
	shown, err := t.table(ctx, f.Table)
	if err != nil || !importer.HasLayout(formatOf(f.Path), shown.Edition) {
		return false, err
	}
	l, err := t.layoutOf(ctx, f.Path, &fileState{Table: f.Table})
	if err != nil {
		return false, err
	}
	versions, err := t.savedVersions(ctx, f.Path, f.Table, "")
	if err != nil {
		return false, err
	}
	view := savedView{Sum: contentName(f.Data), Form: t.sharedForm(f.Path)}
	view.Tables = []savedTable{{f.Table, importer.View{Columns: change.NamesIn(shown.Schema), Reading: f.Reading}, l.Digest()}}
	if len(versions) == 1 {
		if old, err := t.readView(ctx, versions[0]); err != nil || old.Sum == view.Sum && old.Form == view.Form {
			return false, err
		}
	}

	put, err := t.savedPut(ctx, f.Path, stateOf(versions, "", "").Clock+1, view, f.Data)
	if err != nil {
		return false, err
	}
	all := [][]table.Spec{{put}}
	err = api.Rows(ctx, saved.TableOf(f.Table), "", func(row repo.Row) error {
		comps, err := key.Decode(slices.Clone(row.Tuple))
		all = append(all, []table.Spec{{Code: table.Del, Table: put.Table, Key: comps}})
		return err
	})
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return false, err
	}
	_, err = api.Apply(ctx, "import", all)
	return true, err
}
