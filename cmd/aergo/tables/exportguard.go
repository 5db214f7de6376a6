package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/formats"
	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/overwrite"
)

// targetOf describes the file at path, to which a table is exported.
func (a Commands) targetOf(ctx context.Context, r repo.API, path string, o exportOptions) overwrite.Target {
	o.isLossy, o.asIs, o.schemaColumnsOnly = true, true, false
	return overwrite.Target{
		Path: path, Format: o.format, Table: o.table, Sheet: o.sheet, At: o.at, IsGuarded: o.forSpreadsheet,
		Columns: func() ([]format.Column, error) {
			return columnsOf(ctx, r, o.table, o.at, rowsOf(ctx, r, o.table, o.at, 0))
		},
		Render: func(rev string, out io.Writer) error {
			then := o
			then.at = rev
			_, err := a.writeTable(ctx, r, out, nil, then)
			return err
		},
	}
}

// checkOverwrite fails if an export to path would replace edits that the repository lacks.
func (a Commands) checkOverwrite(ctx context.Context, r repo.API, path string, o exportOptions) error {
	if err := overwrite.CheckUnlocked(path); err != nil {
		return fmt.Errorf("%s: %w", o.output, err)
	}
	if o.isForced || !cli.Replaceable(path) {
		return nil
	}
	if _, err := r.Schema(ctx, o.table, o.at); err != nil {
		return cli.SuggestName(ctx, r, o.table, cli.TableNames, err)
	}
	err := a.withFiles(r, func(t *worktree.Tree) error { return overwrite.Check(ctx, r, t, a.targetOf(ctx, r, path, o)) })
	if !errors.Is(err, overwrite.ErrEdited) {
		return err
	}

	file := ui.Clean(cli.ShellWord(o.output))
	keep := "aergo import " + file + " --table " + ui.Clean(cli.ShellWord(o.table))
	switch {
	case errors.Is(err, overwrite.ErrWorking):
		keep = "aergo add " + file
	case errors.Is(err, overwrite.ErrCommits):
		keep = "aergo import-git"
	case errors.Is(err, overwrite.ErrUncommitted):
		keep = "git commit and aergo import-git"
	}
	return cli.WithHint("to keep what it has, run "+keep+" first; to replace it, add --force",
		fmt.Errorf("%s is not replaced: %w", o.output, err))
}

// CheckOutput fails if an output that is no table, such as a proof, would replace a file of rows.
func (a Commands) CheckOutput(ctx context.Context, r repo.API, typed string) error {
	path, err := a.Path(typed)
	if err != nil {
		return err
	}
	if typed == "" || typed == "-" || !cli.Replaceable(path) {
		return nil
	}
	if err := overwrite.CheckUnlocked(path); err != nil {
		return fmt.Errorf("%s: %w", typed, err)
	}
	err = a.withFiles(r, func(t *worktree.Tree) error { return overwrite.CheckOther(ctx, t, path) })
	if errors.Is(err, overwrite.ErrEdited) {
		return cli.WithHint("name another file, or remove this one first", fmt.Errorf("%s is not replaced: %w", typed, err))
	}
	return err
}

// watch returns a function that fails if the file at path has been saved since.
func watch(path string, o exportOptions) (check func() error) {
	before, _ := os.Stat(path) // nil for a new file
	return func() error {
		now, _ := os.Stat(path)
		isSame := now == nil || before != nil && now.Size() == before.Size() && now.ModTime().Equal(before.ModTime())
		if isSame || o.isForced || !cli.Replaceable(path) {
			return nil
		}
		return cli.WithHint("run the command again", fmt.Errorf("%s was saved during the export%.0w", o.output, overwrite.ErrEdited))
	}
}

// beginExport returns a function that notes what has been written to path.
func (a Commands) beginExport(ctx context.Context, r repo.API, path string, o exportOptions) (record func()) {
	if !cli.Replaceable(path) {
		return func() {}
	}
	return a.recordWith(r, overwrite.BeginExport(ctx, a.targetOf(ctx, r, path, o)))
}

// beginImport returns a function that notes, once an import has succeeded, that aergo has its file's content.
// It also makes the import remove the apostrophes of --for-spreadsheet.
func (a Commands) beginImport(ctx context.Context, r repo.API, o *importOptions) (record func()) {
	path, err := a.Path(o.files[0])
	if err != nil { // the import reports it
		return func() {}
	}
	if len(o.files) == 1 && formats.IsSeparated(o.Format) {
		_ = a.withFiles(r, func(t *worktree.Tree) error { // the import reports a failure
			o.Guarded = worktree.OutputsOf(t).IsGuarded(path)
			return nil
		})
	}
	hasParts := formats.HasForm(o.Format) || formats.DatabaseByName(o.Format) != nil
	isWhole := o.LastRow == 0 && (o.Sheet == "" || hasParts)
	if len(o.files) > 1 || o.files[0] == "-" || isInStore(o.files[0]) || o.hasFolder || o.DryRun || !isWhole || !cli.Replaceable(path) {
		return func() {}
	}
	as := exportOptions{table: o.Table, format: o.Format, sheet: o.Sheet, forSpreadsheet: o.Guarded}
	return a.recordWith(r, overwrite.BeginImport(ctx, a.targetOf(ctx, r, path, as)))
}

// recordWith tolerates a failure, as without write permission. The next export then compares the file with
// the table's versions.
func (a Commands) recordWith(r repo.API, record overwrite.Recorder) func() {
	return func() {
		if err := a.withFiles(r, func(t *worktree.Tree) error { return record(r, t) }); err != nil {
			a.UI.Detail("%v", err)
		}
	}
}
