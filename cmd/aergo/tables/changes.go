package tables

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree"
	"aergo/worktree/linetable"
)

// A Comparison names two states of the tables.
type Comparison struct {
	From, To  string // as in repo.API.Diff
	Table     string // empty for all
	WithEdits bool   // the edits in working files count too
	OnlyRows  bool   // the order and spelling of a file's rows do not count
}

// A DiffView holds the options that say how to print differences. The zero value prints every cell.
type DiffView struct {
	Stat, Names, NamesAndStatus, None bool
	Statements                        bool     // only the recorded statements
	Ignored                           []string // columns, each as COLUMN or TABLE.COLUMN
}

// ShowsCells reports whether the view prints the cells, and no summary.
func (v DiffView) ShowsCells() bool {
	return !v.Stat && !v.Names && !v.NamesAndStatus && !v.None && !v.Statements
}

// AddViewFlags adds the options of a view to a command.
func (a Commands) AddViewFlags(c *cobra.Command, v *DiffView) {
	f := c.Flags()
	f.BoolVar(&v.Stat, "stat", false, "count the rows that differ, by table and column")
	f.BoolVar(&v.Names, "name-only", false, "list only the files and tables that differ")
	f.BoolVar(&v.Statements, "statements", false, "list only the SQL that was recorded for merges")
	f.BoolVar(&v.NamesAndStatus, "name-status", false, "")
	f.BoolVarP(&v.None, "no-patch", "s", false, "")
	f.StringSliceVar(&v.Ignored, "ignore-column", nil, "leave out `COLUMN`, or TABLE.COLUMN, and the rows that differ only there; repeatable")
	c.MarkFlagsMutuallyExclusive("stat", "statements", "name-only", "name-status", "no-patch")
	_ = c.RegisterFlagCompletionFunc("ignore-column", a.Complete(columnNames))
}

// columnNames completes the columns of all tables, except their keys.
func columnNames(ctx context.Context, r repo.API) (names []string) {
	_ = eachSchema(ctx, r, Comparison{}, func(_ string, schema *table.Schema) { // completion cannot report errors
		for i := 0; schema != nil && i < len(schema.Columns); i++ {
			if name := schema.Columns[i].Name; !slices.Contains(schema.Key, name) && !linetable.Is(schema) {
				names = append(names, name)
			}
		}
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// listEdited returns the edited working files that a comparison includes.
func (a Commands) listEdited(ctx context.Context, r repo.API, of Comparison, ignored ignoredColumns) ([]worktree.FileStatus, error) {
	if !of.WithEdits {
		return nil, nil
	}
	return fromFiles(a, r, func(t *worktree.Tree) ([]worktree.FileStatus, error) {
		edited, err := t.Status(ctx)
		if err != nil {
			return nil, err
		}
		edited = slices.DeleteFunc(edited, func(e worktree.FileStatus) bool {
			return !e.IsUsable() || of.Table != "" && e.Table != of.Table
		})
		return ignored.recount(ctx, t, edited)
	})
}

// PrintChanges prints the differences between two states, and reports whether there are any.
func (a Commands) PrintChanges(ctx context.Context, r repo.API, of Comparison, v DiffView) (differ bool, err error) {
	if v.Statements {
		return a.PrintStatements(ctx, r, of.From, of.To)
	}
	if v.ShowsCells() && a.showsLines() && of.Table == "" {
		if _, err := a.PrintStatements(ctx, r, of.From, of.To); err != nil {
			return false, err
		}
	}

	ignored := ignoredColumns(v.Ignored)
	if len(ignored) > 0 {
		edited, err := a.listEdited(ctx, r, of, nil)
		if err != nil {
			return false, err
		}
		if err := ignored.check(ctx, r, of, edited); err != nil {
			return false, err
		}
		r, of.OnlyRows = diffFilter{r, ignored.strip}, true
	}
	if v.ShowsCells() {
		show := a.PrinterBetween(ctx, r, of.From, of.To)
		err := r.Diff(ctx, of.From, of.To, of.Table, repo.WholeDifferences(ctx, r, func(d repo.Difference) error {
			differ = true
			return show(d)
		}))
		if err != nil || !of.WithEdits {
			return differ, err
		}
		edited, err := a.diffFiles(ctx, r, of.Table, ignored)
		return differ || edited, err
	}

	edited, err := a.listEdited(ctx, r, of, ignored)
	if err != nil {
		return false, err
	}
	if v.Stat || a.UI.JSON && !v.None {
		return a.DiffStat(ctx, r, of.From, of.To, of.Table, edited...)
	}

	status, err := ChangedNames(ctx, r, of)
	if err != nil || v.None {
		return len(status)+len(edited) > 0, err
	}
	for i := range edited {
		status[edited[i].Path] = cmp.Or(status[edited[i].Path], "M")
	}
	for _, name := range slices.Sorted(maps.Keys(status)) {
		if v.NamesAndStatus {
			a.UI.Printf("%s\t", status[name])
		}
		a.UI.Printf("%s\n", ui.Clean(name))
	}
	return len(status) > 0, nil
}

// ChangedNames returns the working files that differ between two states, and the tables that have no file,
// each with git's letter: A if it is added, D if deleted, and M if modified.
func ChangedNames(ctx context.Context, r repo.API, of Comparison) (map[string]string, error) {
	files, err := filesByTable(ctx, r, cmp.Or(of.From, "HEAD"), of.To)
	if err != nil {
		return nil, err
	}
	status := map[string]string{}
	note := func(d repo.Difference) error {
		name, isWhole := cmp.Or(files[d.Table], d.Table), d.Schema && files[d.Table] == ""
		switch {
		case d.Table == repo.TrackedFilesTable && len(d.Key) == 1:
			name, isWhole = d.Key[0].String(), true
		case d.Table == query.LayoutTable && len(d.Key) > 1:
			name = d.Key[1].String()
		}
		switch {
		case of.Table != "" && name != cmp.Or(files[of.Table], of.Table):
		case isWhole && d.Kind == repo.Added:
			status[name] = "A"
		case isWhole && d.Kind == repo.Removed:
			status[name] = "D"
		case status[name] == "":
			status[name] = "M"
		}
		return nil
	}
	if err := r.Diff(ctx, of.From, of.To, "", note); err != nil || of.OnlyRows {
		return status, err
	}
	return status, importer.IgnoreAbsentTable(r.Diff(ctx, of.From, of.To, query.LayoutTable, note))
}

// filesByTable returns the path of each table's working file, at the last of the revisions that has one.
func filesByTable(ctx context.Context, r repo.API, revs ...string) (map[string]string, error) {
	files, err := plainFilesByTable(ctx, r, revs...)
	if err != nil {
		return nil, err
	}
	for _, rev := range revs {
		all, err := filetext.ListFiles(ctx, r, rev)
		if err != nil {
			return nil, err
		}
		for _, f := range all {
			files[f.Table] = f.Path
		}
	}
	return files, nil
}

// TablesNamed returns the tables that arguments name. Each is a table, a working file, or a folder with
// working files.
func (a Commands) TablesNamed(ctx context.Context, r repo.API, args []string) (names []string, _ error) {
	for _, typed := range args {
		files := []string{typed}
		if info, err := a.Stat(typed); err == nil && info.IsDir() && !isTable(ctx, r, typed) {
			if files, err = a.workingFilesIn(ctx, r, typed); err != nil {
				return nil, err
			}
		}
		for _, file := range files {
			name, err := a.TableOf(ctx, r, file)
			if err != nil {
				return nil, err
			}
			if !isTable(ctx, r, name) {
				return nil, cli.WithDefaultHint("aergo ls lists the tables; to track a new file, run aergo add FILE", checkTableExists(ctx, r, name, ""))
			}
			others, err := a.OtherTablesOf(ctx, r, file)
			if err != nil {
				return nil, err
			}
			names = append(append(names, name), others...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// workingFilesIn returns the absolute paths of the working files below a folder. It fails if there are none.
func (a Commands) workingFilesIn(ctx context.Context, r repo.API, typed string) (paths []string, _ error) {
	own, err := a.Find()
	if err != nil {
		return nil, err
	}
	folder, err := a.Path(typed)
	if err != nil {
		return nil, err
	}
	files, err := filesByTable(ctx, r, "")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if path := filepath.Join(filepath.Dir(own), file); strings.HasPrefix(path, folder+string(filepath.Separator)) {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		return nil, cli.Usagef("name a table or a file; aergo ls lists the tables", "%s has no working files", folder)
	}
	return paths, nil
}
