package tables

import (
	"context"

	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/worktree"
	"aergo/worktree/filename"
)

// diffForm prints the user's changes to a workbook's form (everything except its tables' values), and reports
// whether there are any.
func (a Commands) diffForm(ctx context.Context, t *worktree.Tree, name string) (bool, error) {
	changes, err := t.FormChanges(ctx, name)
	if err != nil || len(changes) == 0 {
		return false, err
	}
	d := repo.Difference{Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(name)}, Kind: repo.Changed, Fields: changes}
	return true, a.PrintDifference(d)
}

// OtherTablesOf returns the tables of the workbook whose name the user typed, except the workbook's main
// table. It returns nil if the name is not that of a workbook.
func (a Commands) OtherTablesOf(ctx context.Context, r repo.API, typed string) ([]string, error) {
	if !filename.HasFormat(typed) {
		return nil, nil
	}
	at, err := a.Path(typed)
	if err != nil {
		return nil, err
	}
	return fromFiles(a, r, func(t *worktree.Tree) ([]string, error) { return t.OtherTablesOf(ctx, at) })
}
