package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/worktree"
)

type diffOptions struct {
	args     []string
	table    string
	view     DiffView
	cached   bool
	exitCode bool
}

// Diff returns the command aergo diff.
func (a Commands) Diff() *cobra.Command {
	var o diffOptions
	c := &cobra.Command{
		Use:   "diff [REV [REV]|REV..REV|REV...REV] [TABLE]",
		Short: "Show changes, cell by cell",
		Long: `Show changed cells. Without a revision, show your uncommitted changes and your
edits to working files. With one revision, compare it with the current data;
with two, compare them with each other. A...B shows what B has changed since it
parted from A. The time depends on the number of differences, not on the size of
the tables.

--format csv has a line for each cell, and is safe to open in a spreadsheet: an
apostrophe guards texts that would run as formulas.`,
		Example: `  aergo diff
  aergo diff master feature accounts
  aergo diff v1 v2 --stat
  aergo diff v1 v2 --ignore-column updated --format csv > changes.csv
  aergo diff --no-index old.csv new.csv`,
		Args:              cli.ExpectArgs(0, 3),
		ValidArgsFunction: a.Complete(cli.RevisionNames, cli.RevisionNames, cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			o.args = args
			return a.diff(ctx, r, o)
		}),
	}
	f := c.Flags()
	f.StringVarP(&o.table, "table", "t", "", "show only the rows of `TABLE`")
	a.AddViewFlags(c, &o.view)
	f.BoolVar(&o.cached, "cached", false, "leave out the edits to working files that you have not added")
	f.BoolVar(&o.exitCode, "exit-code", false, "exit with 1 if anything differs; with -q, print nothing")
	a.addNoIndex(c, &o)
	a.AddFormatFlag(c)
	return c
}

func (a Commands) diff(ctx context.Context, r repo.API, o diffOptions) error {
	from, to, err := o.parseArgs(ctx, r)
	if err != nil {
		return err
	}
	differ, shown := false, a.HideBookkeeping(r)
	err = a.Paged(ctx, func() error {
		differ, err = a.PrintChanges(ctx, shown, Comparison{From: from, To: to, Table: o.table, WithEdits: to == "" && !o.cached}, o.view)
		return err
	})
	if f, ok := shown.(*bookkeepingFilter); ok && len(f.hidden) > 0 {
		differ = true
		a.UI.Note("the network's fees and rewards have changed %s; name a table to see how", ui.Clean(strings.Join(f.hidden, ", ")))
	}
	if err == nil && differ && o.exitCode {
		return cli.ErrNo
	}
	return err
}

// parseArgs separates the revisions from a table name. The last argument is a table if there are three
// arguments, or if it names a table and no revision.
func (o *diffOptions) parseArgs(ctx context.Context, r repo.API) (from, to string, err error) {
	revs := o.args
	if len(revs) > 0 {
		if _, to, found := strings.Cut(revs[0], "..."); found { // the whole text names the merge base
			revs = append([]string{revs[0], cmp.Or(to, "HEAD")}, revs[1:]...)
		} else if from, to, found := strings.Cut(revs[0], ".."); found { // A..B as in log
			revs = append([]string{cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD")}, revs[1:]...)
		}
	}
	if n := len(revs); n > 0 && o.table == "" {
		last := revs[n-1]
		_, err := r.Resolve(ctx, last)
		switch {
		case n == 3, errors.Is(err, repo.ErrNoRevision) && isTable(ctx, r, last):
			o.table, revs = last, revs[:n-1]
		case err != nil:
			return "", "", cli.SuggestName(ctx, r, last, func(ctx context.Context, r repo.API) []string {
				return append(cli.RevisionNames(ctx, r), cli.TableNames(ctx, r)...)
			}, err)
		}
	}
	switch len(revs) {
	case 1:
		from = revs[0]
	case 2:
		from, to = revs[0], revs[1]
	case 3:
		return "", "", cli.Usagef("give at most two revisions and one table: aergo diff [REV [REV]] [TABLE]", "diff: too many arguments")
	}
	if o.table != "" {
		errFrom := checkTableExists(ctx, r, o.table, to)
		if errFrom != nil && checkTableExists(ctx, r, o.table, cmp.Or(from, "HEAD")) != nil {
			return "", "", errFrom
		}
	}
	return from, to, nil
}

// isTable reports whether the named table exists at HEAD or with the uncommitted changes.
func isTable(ctx context.Context, r repo.API, name string) bool {
	return checkTableExists(ctx, r, name, "") == nil || checkTableExists(ctx, r, name, "HEAD") == nil
}

// CountChanges counts the rows that differ between two revisions, by table.
func CountChanges(ctx context.Context, r repo.API, from, to, tableName string) ([]shape.DiffStat, error) {
	counter := shape.DiffCounter{}
	err := r.Diff(ctx, from, to, tableName, counter.Add)
	return counter.Sorted(), err
}

// RowsChanged says how many rows of a table were added, changed and removed.
func RowsChanged(c shape.DiffStat) string {
	return cmp.Or(formatCounts(c.Added, c.Changed, c.Removed, cli.Number), "columns changed")
}

// ColumnsChanged names a table's changes of the schema, and counts its changed rows by column, most first, as
// in "depth: renamed to depth_m; length 2,034, name 3".
func ColumnsChanged(c shape.DiffStat) string {
	names := slices.Sorted(maps.Keys(c.Columns))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(c.Columns[b], c.Columns[a]) })
	for i, name := range names {
		names[i] += " " + cli.Number(c.Columns[name])
	}
	parts := slices.Clip(c.SchemaChanges)
	if names != nil {
		parts = append(parts, strings.Join(names, ", "))
	}
	return strings.Join(parts, "; ")
}

// MaxCountedChanges is the largest number of transactions for which a report counts the changed rows.
const MaxCountedChanges = query.MaxCountedRows

// DescribeRows says what has changed in tables, as in "3 rows added, 1 changed".
func DescribeRows(tables ...shape.DiffStat) string {
	var sum shape.DiffStat
	for _, c := range tables {
		if c.Table != repo.TrackedFilesTable {
			sum.Added, sum.Changed, sum.Removed = sum.Added+c.Added, sum.Changed+c.Changed, sum.Removed+c.Removed
			sum.Schema = sum.Schema || c.Schema
		}
	}
	if sum.Schema && sum.Added+sum.Changed+sum.Removed == 0 {
		return "columns changed"
	}
	isFirst := true
	return cmp.Or(formatCounts(sum.Added, sum.Changed, sum.Removed, func(n uint64) string {
		if !isFirst {
			return cli.Number(n)
		}
		isFirst = false
		return cli.Count(n, "row", "")
	}), "no rows changed")
}

// DescribeCommit is DescribeRows for a new commit. For a large one it counts the transactions instead.
func DescribeCommit(ctx context.Context, r repo.API, done repo.CommitResult) string {
	if done.Transactions > query.FewChanges && !query.IsCheapToCount(done.Transactions, countAllRows(ctx, r, done.Block.String())) {
		return cli.Changes(done.Transactions)
	}
	counts, err := CountChanges(ctx, &bookkeepingFilter{API: r}, done.Block.String()+"^", done.Block.String(), "")
	if err != nil { // the commit is made, whatever its report lacks
		return cli.Changes(done.Transactions)
	}
	return DescribeRows(counts...)
}

// countAllRows returns the number of rows in all tables at a revision, or 0 if they cannot be read.
func countAllRows(ctx context.Context, r repo.API, rev string) (rows uint64) {
	all, _ := r.Tables(ctx, rev)
	for _, t := range all {
		rows += t.Rows
	}
	return rows
}

// formatCounts lists the non-zero counts, each formatted by formatCount, as in "2 added, 1 removed".
func formatCounts(added, changed, removed uint64, formatCount func(uint64) string) string {
	var parts []string
	counts := [...]uint64{added, changed, removed}
	for i, what := range []string{"added", "changed", "removed"} {
		if counts[i] > 0 {
			parts = append(parts, formatCount(counts[i])+" "+what)
		}
	}
	return strings.Join(parts, ", ")
}

// DiffStat prints the result of CountChanges as a table, and reports whether anything differs. It adds the
// counts of the edited files.
func (a Commands) DiffStat(
	ctx context.Context, r repo.API, from, to, tableName string, edited ...worktree.FileStatus,
) (differ bool, err error) {
	counts, err := CountChanges(ctx, r, from, to, tableName)
	if err != nil {
		return false, err
	}
	for i := range edited {
		e := &edited[i]
		at, found := slices.BinarySearchFunc(counts, e.Table, func(c shape.DiffStat, name string) int { return cmp.Compare(c.Table, name) })
		if !found {
			counts = slices.Insert(counts, at, shape.DiffStat{Table: e.Table})
		}
		c := &counts[at]
		c.Added, c.Changed, c.Removed = c.Added+e.Added, c.Changed+e.Changed, c.Removed+e.Removed
		if e.Changed > 0 {
			c.Columns = nil // they lack the file's edits
		}
	}
	right := func(title string, style ui.Style) ui.Column {
		return ui.Column{Title: title, Right: true, Style: style}
	}
	heads := []ui.Column{{Title: "TABLE"}, right("ADDED", ui.Green), right("REMOVED", ui.Red), right("CHANGED", ui.Yellow), {Title: "COLUMNS"}}
	if m := a.UI.Markdown; m != nil {
		m.Begin("", heads...)
		for _, c := range counts {
			m.Row(cli.TableTitle(c.Table), cli.Number(c.Added), cli.Number(c.Removed), cli.Number(c.Changed), ColumnsChanged(c))
		}
		return len(counts) > 0, nil
	}
	if out := a.UI.CSV; out != nil {
		out.Begin("table", "added", "removed", "changed")
		for _, c := range counts {
			out.Row(c.Table, fmt.Sprint(c.Added), fmt.Sprint(c.Removed), fmt.Sprint(c.Changed))
		}
		return len(counts) > 0, nil
	}
	t := a.UI.Table(heads...)
	for _, c := range counts {
		t.Item(c, cli.TableTitle(c.Table), cli.Number(c.Added), cli.Number(c.Removed), cli.Number(c.Changed), ColumnsChanged(c))
	}
	t.Close()
	return len(counts) > 0, nil
}
