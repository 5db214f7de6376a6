package tables

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/worktree"
	"aergo/worktree/linetable"
)

// The limits of a generated commit message.
const (
	subjectColumns     = 72
	messageRows        = 10     // rows that the body lists
	messageFields      = 3      // fields listed for each row
	messageKeyWidth    = 40     // the maximum width of a key
	messageCountedRows = 10_000 // counting stops here, to avoid reading a large change twice
)

// DescribeUncommitted returns a commit message for the uncommitted changes, which include the files that were
// just added. If only one row has changed, the subject line describes that row:
//
//	Update price of stock/pen
//
// Otherwise the subject counts the rows by table, and the body lists the first rows. The message contains
// keys but no other values: it is signed, so aergo erase could not remove values from it.
func DescribeUncommitted(ctx context.Context, r repo.API, files []worktree.StageResult) string {
	var lines []string
	counter := shape.DiffCounter{}
	order := NewColumnOrder(r, "")
	rows := 0
	err := r.Diff(ctx, "", "", "", func(d repo.Difference) error {
		if d.Table == repo.TrackedFilesTable || d.OnlyLinksLines() {
			return nil
		}
		if rows == messageCountedRows {
			return errEnough
		}
		rows++
		if len(lines) < messageRows {
			lines = append(lines, describeDifference(ctx, order, d))
		}
		return counter.Add(d)
	})

	switch {
	case err != nil && !errors.Is(err, errEnough), rows == 0: // the commit will report any error
		return "Update " + describeFiles(files)
	case rows == 1:
		return lines[0]
	case err != nil:
		return "Update more than " + cli.Number(messageCountedRows) + " rows in " + describeFiles(files)
	}
	parts := lists.Map(counter.Sorted(), func(c shape.DiffStat) string { return c.Table + ": " + RowsChanged(c) })

	subject := "Update " + strings.Join(parts, "; ")
	if len(parts) > 1 && ui.Width(subject) > subjectColumns {
		subject = "Update " + cli.Count(rows, "row", "") + " in " + cli.Count(len(parts), "table", "")
	}
	if more := rows - len(lines); more > 0 {
		lines = append(lines, "and "+cli.Number(more)+" more")
	}
	return ui.Clean(subject) + "\n\n" + strings.Join(slices.Compact(lines), "\n")
}

// describeFiles lists the files' paths, each with any rename, new order or new layout. It returns "tables" if
// there are no files.
func describeFiles(files []worktree.StageResult) string {
	if len(files) == 0 {
		return "tables"
	}
	return strings.Join(lists.Map(files, func(f worktree.StageResult) string {
		return ui.Clean(f.Path) + strings.Replace(describeFileChanges(f.RenamedFrom, f.Order, f.Form), ",", ":", 1)
	}), "; ")
}

// describeDifference returns the line of a commit message for a row or a schema.
func describeDifference(ctx context.Context, order *ColumnOrder, d repo.Difference) string {
	if d.Schema {
		return "Change the columns of " + ui.Clean(d.Table)
	}

	if slices.ContainsFunc(d.Fields, func(f repo.FieldDifference) bool { return f.Name == linetable.TextField }) {
		return "Update " + ui.Clean(d.Table)
	}
	row := rowDiffOf(d)
	title := row.Table + "/" + ui.Truncate(row.Key, messageKeyWidth)
	switch d.Kind {
	case repo.Added:
		return "Add " + ui.Clean(title)
	case repo.Removed:
		return "Remove " + ui.Clean(title)
	}

	slices.SortStableFunc(row.Fields, func(x, y ui.FieldDiff) int { return order.Compare(ctx, d.Table, x.Name, y.Name) })
	fields := lists.Map(row.Fields[:min(len(row.Fields), messageFields)], func(f ui.FieldDiff) string { return f.Name })
	if more := len(row.Fields) - messageFields; more > 0 {
		fields = append(fields, "and "+cli.Number(more)+" more")
	}
	return ui.Clean("Update " + strings.Join(fields, ", ") + " of " + title)
}
