package tables

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/worktree"
	"aergo/worktree/tracking"
)

// Add returns the command aergo add.
func (a Commands) Add() *cobra.Command {
	var req worktree.Request
	var reading worktree.ReadSettings
	var untrack, everywhere, all, tracked bool
	var base baseOptions
	var sharing worktree.Sharing
	c := &cobra.Command{
		Use:   "add FILE|FOLDER...",
		Short: "Track a CSV file or workbook, or add its edits",
		Long: `Add your edits to a file to the next commit. The first time, aergo creates a
table from the file and tracks it as a working file: commit, pull, merge and
checkout keep it up to date, and preserve edits that you have not added yet. The
file can be CSV, JSON, JSON lines, YAML, TOML or a workbook. To create a table
from another sheet too, add the workbook again with --sheet. Any other file that
you name, such as README.md, is a plain file, and merges by line.

Given a folder, add reads your edits to the working files below it, and starts
tracking the data files that aergo status lists as untracked.

Only the cells that you edited become changes. Clones get the file too, with its
formatting: separators, titles and formulas. If a workbook has hidden or other
sheets, aergo asks whether to share these. A file outside the repository's
folder is tracked by this clone only, until you remove it or use --untrack.

A file belongs to one clone, because two would count each edit twice. For a file
outside the folder, a hidden file beside it (.NAME.aergo) names the owner.
--take-over moves a file to this clone, for example after the other clone was
deleted.`,
		Example: `  aergo add people.csv
  aergo add .
  aergo add prices.csv --table price_list --key region,sku
  aergo add prices.xlsx --sheet 2026 --last-row 40`,
		Aliases:     []string{"stage"},
		Annotations: cli.RefreshesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			if tracked || all && len(args) == 0 {
				return a.addAll(c, args, tracked)
			}
			if err := cli.ExpectArgs(1, -1)(c, args); err != nil {
				return err
			}
			for _, name := range []string{"encoding", "delimiter", "decimal", "dates", "header-row", "last-row", "sheet"} {
				if c.Flags().Changed(name) {
					req.Reading = &reading
				}
			}
			if err := cmp.Or(checkAddOptions(req, untrack, everywhere), sharing.Share.Check()); err != nil {
				return err
			}
			if untrack {
				return a.untrack(c.Context(), args, everywhere)
			}
			if err := base.read(c, &req); err != nil {
				return err
			}
			return a.add(c.Context(), args, req, sharing, base.generated)
		},
	}
	f := c.Flags()
	f.StringVarP(&req.Table, "table", "t", "", "name the table `NAME` (default: the file's name)")
	f.StringSliceVarP(&req.Key, "key", "k", nil,
		"use `COLUMN,...` as the key of a new table (default: a column named like a key, or the first unique one)")
	f.BoolVar(&req.AsIs, "as-is", false, "accept the file even if it undoes others' changes, looks damaged or has lost most rows")
	f.BoolVar(&req.Repairs, "repair", false, "add your edits, but restore missing columns and the values that a spreadsheet has changed")
	f.BoolVar(&req.Plain, "plain", false, "track a new file by its lines, and read no rows from it")
	f.BoolVar(&req.TakeOver, "take-over", false, "move the file from another clone to this one")
	f.BoolVar(&untrack, "untrack", false, "stop tracking a file outside the folder, another clone's file, or a sheet (FILE:TABLE)")
	f.BoolVar(&everywhere, "everywhere", false, "with --untrack, stop tracking it in all clones; its table stays")
	f.StringVar((*string)(&req.Form), "form", "",
		"say `WHOSE` titles, formulas and formatting win: mine or theirs (default: the side that changed them)")
	f.StringVar((*string)(&sharing.Share), "share", "", "say `WHAT` clones get: workbook (all of it) or sheets (only the rows of its tables)")
	f.BoolVar(&sharing.TakesHidden, "hidden", false, "take hidden rows and columns too, if a workbook shares only rows")
	f.BoolVarP(&all, "all", "A", false, "")
	f.BoolVarP(&tracked, "update", "u", false, "")
	addReadingFlags(f, &reading)
	base.add(c, &req)
	for _, other := range []string{"table", "key", "untrack"} {
		c.MarkFlagsMutuallyExclusive("plain", other)
	}
	return c
}

func checkAddOptions(req worktree.Request, untrack, everywhere bool) error {
	if req.Form != "" && req.Form != tracking.Mine && req.Form != tracking.Theirs {
		return cli.Usagef("write --form mine or --form theirs, to say whose titles, formulas and formatting win",
			"add: --form takes mine or theirs, not %q", req.Form)
	}
	if req.Repairs && (req.AsIs || untrack) {
		return cli.Usagef("usage: aergo add --repair FILE", "add: --repair goes with neither --as-is nor --untrack")
	}
	if untrack && (req.TakeOver || req.AsIs || req.Table != "" || len(req.Key) > 0 || req.Form != "" || req.Reading != nil) {
		return cli.Usagef("usage: aergo add --untrack FILE", "add: --untrack takes no other options")
	}
	if everywhere && !untrack {
		return cli.Usagef("usage: aergo add --untrack --everywhere FILE", "add: --everywhere goes with --untrack")
	}
	return nil
}

func addReadingFlags(f *pflag.FlagSet, reading *worktree.ReadSettings) {
	f.StringVar(&reading.Delimiter, "delimiter", "", "split cells at `CHARACTER` (default: detected)")
	f.StringVar(&reading.Encoding, "encoding", "",
		"read the file in `ENCODING`, such as windows-1252 (default: UTF-8; a byte order mark wins)")
	f.StringVar(&reading.Decimal, "decimal", "", "use the decimal `MARK` . or , (default: detected)")
	f.StringVar(&reading.Order, "dates", "", "read dates like 01/02/2024 in `ORDER` dmy or mdy (default: detected)")
	f.IntVar(&reading.HeaderRow, "header-row", 0, "read the column names from line `N` (default: the line with the key columns)")
	f.IntVar(&reading.LastRow, "last-row", 0, "ignore everything after line `N`")
	f.StringVar(&reading.Sheet, "sheet", "", "read the sheet or JSON member `NAME`")
}

// withFiles runs fn on the working files beside the repository.
func (a Commands) withFiles(r repo.API, fn func(t *worktree.Tree) error) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	t, err := worktree.Open(r, path, "aergo "+a.CommandName)
	if err != nil {
		return err
	}
	t.CheckWorkbook = cli.CheckWorkbookFits
	err = fn(t)
	if a.CommandName != "add" {
		err = referToAdd(err)
	}
	return errors.Join(explainFile(err), t.Close())
}

// fromFiles is withFiles for a function that has a result.
func fromFiles[T any](a Commands, r repo.API, fn func(t *worktree.Tree) (T, error)) (result T, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		result, err = fn(t)
		return err
	})
	return result, err
}

// explainRead adds a hint to an error about a missing sheet, or a value that does not fit its column's type.
func explainRead(err error) error {
	if lost, ok := errors.AsType[*worktree.LostSheetError](err); ok {
		path := ui.Clean(cli.ShellWord(lost.Path))
		if lost.NewTable == "" {
			return cli.WithHint("put the rows back; or to discard your edits, delete the file and run aergo restore "+path, err)
		}
		return cli.WithHint("to give the file a new table, run aergo add "+path+" --table "+ui.Clean(cli.ShellWord(lost.NewTable)), err)
	}
	var file *worktree.ReadError
	var at *format.Error
	if !errors.As(err, &file) || !errors.As(err, &at) || !errors.Is(err, format.ErrType) || at.Name == "" {
		return err
	}
	return cli.WithHint(otherTypeHint(file.Table, at.Name, err), err)
}

// otherTypeHint returns the hint for a value that does not fit a column's type.
func otherTypeHint(tableName, column string, err error) string {
	return "correct the input, or change the column's type: aergo schema " +
		tableName + " " + column + "=" + format.WiderType(err).String()
}

func (a Commands) add(ctx context.Context, files []string, req worktree.Request, sharing worktree.Sharing, generated *bool) error {
	req.Ask = a.Asker()
	return a.WithRepository(ctx, func(r repo.API) error {
		return a.withFiles(r, func(t *worktree.Tree) error {
			var names []string
			for _, typed := range files {
				at, err := a.Path(typed)
				if err != nil {
					return err
				}
				more, err := a.filesAt(ctx, t, at, &req)
				if err != nil {
					return err
				}
				names = append(names, more...)
			}
			if len(names) > 1 && (req.Table != "" || len(req.Key) > 0) {
				return cli.Usagef("usage: aergo add FILE --table NAME, one file at a time", "add: --table and --key are for one file")
			}
			t.Sharing = sharing
			taken, err := t.Stage(ctx, names, req)
			return cmp.Or(a.finishAdd(ctx, r, taken, generated), err)
		})
	})
}

// finishAdd prints the results of a staging. generated, if not nil, says whether a job writes these files.
func (a Commands) finishAdd(ctx context.Context, r repo.API, taken []worktree.StageResult, generated *bool) error {
	for i := range taken {
		if generated != nil && !taken[i].IsPlain {
			if err := declareGenerated(ctx, r, taken[i].Table, *generated); err != nil {
				return err
			}
		}
		if taken[i].Question != nil && taken[i].Transactions == 0 {
			continue
		}
		if err := a.PrintStaged(&taken[i]); err != nil {
			return err
		}
	}
	return nil
}

// addAll is git's add -A or, if onlyTracked is set, add -u. Both cover the whole repository, and succeed if
// there is nothing to add.
func (a Commands) addAll(c *cobra.Command, args []string, onlyTracked bool) error {
	hasOptions := false
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { hasOptions = hasOptions || f.Changed && !f.Hidden })
	if len(args) > 0 || hasOptions {
		return cli.Usagef("name the file instead: aergo add FILE", "add: -A and -u cover all files, and take no other option or file")
	}
	own, err := a.Find()
	if err != nil {
		return err
	}
	ctx := c.Context()
	if !onlyTracked {
		err := a.add(ctx, []string{filepath.Dir(own)}, worktree.Request{}, worktree.Sharing{}, nil)
		if err != nil && !errors.Is(err, repo.ErrNothing) {
			return err
		}
	}

	return a.WithRepository(ctx, func(r repo.API) error {
		files, err := a.ReportFiles(ctx, r)
		for _, e := range files.Edited {
			if e.Missing && e.IsPlain {
				a.UI.Warn("%s is missing; to remove it from all clones, run aergo add --untrack --everywhere %s",
					ui.Clean(e.Path), ui.Clean(cli.ShellWord(e.Path)))
			} else if e.Missing { // git would record the deletion
				a.UI.Warn(`%s is missing, but its table stays; to drop that, run aergo sql "DROP TABLE %s"`, ui.Clean(e.Path), ui.Clean(e.Table))
			}
		}
		if err != nil || !onlyTracked {
			return err
		}
		return a.StageAll(ctx, r)
	})
}

// StageAll turns the edits in usable working files into pending transactions.
func (a Commands) StageAll(ctx context.Context, r repo.API) error {
	return a.withFiles(r, func(t *worktree.Tree) error {
		staged, err := t.StageEdited(ctx, nil, worktree.Request{Unasked: true, Ask: a.Asker()})
		a.noteStaged(staged)
		return err
	})
}

func (a Commands) noteStaged(staged []worktree.StageResult) {
	for i := range staged {
		a.PrintNotes(ui.Clean(staged[i].Path)+": ", staged[i].Notes, staged[i].IsUrgent)
		a.noteColumns(&staged[i])
		for line := range strings.Lines(cli.CounterLines(staged[i].Counters)) {
			a.UI.Note("%s", strings.TrimSpace(line))
		}
	}
}

// Commit commits the uncommitted changes. It limits itself to the tables and files that the user has typed,
// if any, and adds their edits first. With all it adds the edits of all files.
func (a Commands) Commit(
	ctx context.Context, r repo.API, what repo.TableCommitRequest, typed []string, all bool,
) (worktree.CommitResult, error) {
	req := worktree.CommitRequest{TableCommitRequest: what, Command: "aergo " + a.CommandName}
	var err error
	if req.Tables, err = a.TablesNamed(ctx, r, typed); err != nil {
		return worktree.CommitResult{}, err
	}
	if all || len(req.Tables) > 0 {
		req.Edits = &worktree.Request{Unasked: true, Ask: a.Asker()}
	}
	if req.Repository, err = a.Find(); err != nil && req.Edits != nil {
		return worktree.CommitResult{}, err
	}
	req.Staged = func(staged []worktree.StageResult, req *repo.TableCommitRequest) error {
		a.noteStaged(staged)
		now, err := a.TablesNamed(ctx, r, typed) // a file may have got a new table
		req.Tables = slices.Compact(slices.Sorted(slices.Values(append(req.Tables, now...))))
		return err
	}
	done, err := worktree.Commit(ctx, r, req)
	done.Question = explainFile(done.Question)
	return done, explainFile(referToAdd(err))
}

// noteColumns prints a note for each column that was widened, dropped or renamed to match its file.
func (a Commands) noteColumns(done *worktree.StageResult) {
	for _, g := range done.Grown {
		a.UI.Note("column %s of %s is now of type %s instead of %s", g.Column, g.Table, g.To, g.From)
	}
	for _, name := range done.DeletedColumns {
		a.UI.Note("table %s: dropped column %s, as in %s", ui.Clean(done.Table), ui.Clean(name), ui.Clean(done.Path))
	}
	for _, r := range done.Renamed {
		a.UI.Note("table %s: renamed column %s to %s, as in %s", ui.Clean(done.Table), ui.Clean(r.From), ui.Clean(r.To), ui.Clean(done.Path))
	}
}

// rowsChanged says how many rows of a file, or lines of a plain file, were added, changed and removed.
func rowsChanged(isPlain bool, added, changed, removed uint64) string {
	unit := "row"
	if isPlain {
		unit = "line"
	}
	rows := func(n uint64) string { return cli.Count(n, unit, "") }
	return cmp.Or(formatCounts(added, changed, removed, rows), "no "+unit+"s changed")
}

// moreDisputed returns the last line of a truncated list of conflicting cells, of which n are omitted.
func moreDisputed(n int) string {
	return "and " + cli.Number(n) + " more; aergo status --json lists them all"
}

// PrintBehind lists the working files that do not yet show other people's changes to a branch.
func (a Commands) PrintBehind(behind []worktree.StaleFile, branch string) {
	if len(behind) == 0 {
		return
	}

	a.UI.Advise(ui.Plain, "Files that are out of date", "to update them and keep your edits, run aergo checkout "+branch)
	a.UI.PrintItems(ui.Yellow, lists.Map(behind, func(b worktree.StaleFile) ui.Item {
		if b.Rows == 0 {
			return ui.Item{Name: b.Path, Text: "columns changed"}
		}
		return ui.Item{Name: b.Path, Text: cli.Count(b.Rows, "row", "")}
	}))
}

// PrintFiles lists the edited working files with a summary of their edits.
func (a Commands) PrintFiles(edited []worktree.FileStatus) {
	if len(edited) == 0 {
		return
	}

	a.UI.Advise(ui.Plain, "Edited files", "run aergo diff or aergo commit -a")
	a.UI.PrintItems(ui.Red, lists.Map(edited, func(e worktree.FileStatus) ui.Item { return describeEdits(&e) }))
}

// describeEdits returns the entry that aergo status prints for an edited file.
func describeEdits(e *worktree.FileStatus) ui.Item {
	item := ui.Item{Name: e.Path, Text: rowsChanged(e.IsPlain, e.Added, e.Changed, e.Removed)}
	switch {
	case e.Missing && filepath.IsAbs(e.Path):
		item.Text = "is missing; " + absentAdvice(e.Path)
	case e.Missing:
		item.Text = "is missing; to write it again, run aergo restore " + cli.ShellWord(e.Path)
	case e.NotOwned != "":
		item.Text, item.Details = "not used: "+e.NotOwned, []string{takeOverAdvice(e.Path)}
	case e.TableDropped:
		drop := &worktree.DroppedError{Path: e.Path, Table: e.Table}
		item.Text, item.Details = drop.Error(), []string{dropAdvice(drop)}
	case e.NewTable != "":
		item.Text = "gets the new table " + e.NewTable + "; table " + e.Table + " keeps its rows, but leaves the file"
		item.Details = []string{e.Unread}
	case e.Unread != "":
		item.Text = e.Unread
	case len(e.Columns) > 0:
		item.Text += ", " + cli.Count(len(e.Columns), "new column", "") + ": " + strings.Join(e.Columns, ", ")
	}

	item.Text += describeFileChanges(e.RenamedFrom, e.Order, e.Form)
	if e.Respelled {
		item.Text += ", formatting changed"
	}
	for _, r := range e.Renamed {
		item.Text += ", column " + r.From + " renamed to " + r.To
	}
	if len(e.DeletedColumns) > 0 {
		item.Text += ", " + cli.Count(len(e.DeletedColumns), "deleted column", "") + ": " + strings.Join(e.DeletedColumns, ", ")
	}
	if e.LostKey != "" {
		item.Details = append(item.Details, e.LostKey+"; aergo add gives the rows hidden keys")
	}
	if len(e.Damage) > 0 {
		item.Text += ", and a spreadsheet seems to have changed values"
		item.Details = slices.Concat(item.Details, e.Damage, []string{"aergo add --repair restores them, and aergo add --as-is takes them"})
	}
	if len(e.DroppedColumns) > 0 {
		drop := &worktree.DroppedError{Path: e.Path, Table: e.Table, Columns: e.DroppedColumns}
		item.Details = append(item.Details, drop.Error(), dropAdvice(drop))
	}
	if q := e.Question; q != nil {
		item.Details = append(item.Details, q.Error(), questionAdvice(q))
	}
	if e.Back > 0 {
		lost := cli.Count(e.Back, "newer value", "")
		item.Details = append(item.Details,
			"was saved from an outdated copy that lacks "+lost+", which aergo add restores: "+e.Example.String())
	}

	some, more := e.Disputed.FirstFew()
	for _, c := range some {
		item.Details = append(item.Details, "changed in both: "+c.String()+"; aergo add keeps the file's value")
	}
	if more > 0 {
		item.Details = append(item.Details, moreDisputed(more))
	}
	return item
}

// describeFileChanges lists a file's changes other than changes to rows: a rename, a new order, or a new
// layout. Each item is preceded by a comma.
func describeFileChanges(renamedFrom string, isReordered, hasNewForm bool) (text string) {
	if renamedFrom != "" {
		text += ", renamed from " + ui.Clean(renamedFrom)
	}
	if isReordered {
		text += ", order changed"
	}
	if hasNewForm {
		text += ", formatting changed"
	}
	return text
}

// diffFiles prints the edits in the working files, and reports whether there are any.
func (a Commands) diffFiles(ctx context.Context, r repo.API, tableName string, ignored ignoredColumns) (differ bool, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		edited, err := t.Status(ctx)
		if err != nil {
			return err
		}
		show := a.DiffPrinter(ctx, r, "")
		for _, e := range edited {
			if !e.IsUsable() || tableName != "" && e.Table != tableName {
				continue
			}
			if e.IsPlain {
				differ = true
				if err := a.diffPlain(ctx, t, &e, show); err != nil {
					return err
				}
				continue
			}
			err := ignored.eachChange(ctx, t, &e, func(d repo.Difference) error {
				differ = true
				return show(d)
			})
			if err != nil {
				return err
			}
			e.DeletedColumns = ignored.without(e.Table, e.DeletedColumns)
			for _, name := range e.DeletedColumns {
				a.UI.Note("%s: column %s is deleted", ui.Clean(e.Path), ui.Clean(name))
			}
			for _, example := range e.Damage {
				a.UI.Note("%s: %s", ui.Clean(e.Path), ui.Clean(example))
			}
			hasNewForm, err := a.diffForm(ctx, t, e.Path)
			if err != nil {
				return err
			}
			differ = differ || hasNewForm || len(e.DeletedColumns)+len(e.Damage) > 0
		}
		return nil
	})
	return differ, err
}

func differenceOf(tableName string, c *format.Change) repo.Difference {
	d := repo.Difference{Table: tableName, Kind: repo.Changed}
	if comps, err := key.Decode(c.Tuple); err == nil {
		d.Key = comps
	}
	if c.Added {
		d.Kind = repo.Added
	}
	if c.Removed {
		d.Kind = repo.Removed
	}
	for _, f := range c.Fields {
		d.Fields = append(d.Fields, repo.FieldDifference{Name: f.Name, Old: f.Before, New: f.After})
	}
	return d
}
