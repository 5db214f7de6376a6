package tables

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/aymanbagabas/go-udiff"

	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/linetable"
	"aergo/worktree/tracking"
)

// PrinterBetween is like DiffPrinter for the differences between two revisions. It shows a plain file as git
// would, and not as rows.
func (a Commands) PrinterBetween(ctx context.Context, r repo.API, from, to string) func(repo.Difference) error {
	show := a.DiffPrinter(ctx, r, to)
	if !a.showsLines() {
		return show
	}
	revs, shown := []string{cmp.Or(from, "HEAD"), to}, ""
	findPaths := sync.OnceValues(func() (map[string]string, error) { return plainFilesByTable(ctx, r, revs...) })
	return func(d repo.Difference) error {
		paths, err := findPaths()
		switch {
		case err != nil || paths[d.Table] == "": // a shallow clone may have only the rows that differ
			return show(d)
		case d.Table == shown:
			return nil
		}
		shown = d.Table
		var texts [2][]byte
		for i, rev := range revs {
			lines, err := tracking.ReadLines(ctx, r, d.Table, rev)
			if err != nil {
				return err
			}
			texts[i] = lines.Bytes()
		}
		return a.printLines(paths[d.Table], texts[0], texts[1])
	}
}

func (a Commands) showsLines() bool { return !a.UI.JSON && a.UI.Markdown == nil && a.UI.CSV == nil }

// plainFilesByTable is filesByTable for the plain files alone.
func plainFilesByTable(ctx context.Context, r repo.API, revs ...string) (map[string]string, error) {
	paths := map[string]string{}
	for _, rev := range revs {
		plain, err := tracking.PlainAt(ctx, r, rev)
		if err != nil {
			return nil, err
		}
		for name, tableName := range plain {
			paths[tableName] = name
		}
	}
	return paths, nil
}

// diffPlain prints the user's edits to a plain file.
func (a Commands) diffPlain(ctx context.Context, t *worktree.Tree, e *worktree.FileStatus, show func(repo.Difference) error) error {
	if !a.showsLines() {
		return t.Changes(ctx, e.Path, func(c format.Change) error { return show(differenceOf(e.Table, &c)) })
	}
	before, after, err := t.PlainEdit(e.Path)
	if err != nil {
		return err
	}
	return a.printLines(e.Path, before, after)
}

// printLines prints a unified diff.
func (a Commands) printLines(name string, before, after []byte) error {
	if linetable.IsBinary(before) || linetable.IsBinary(after) {
		a.UI.Printf("Binary file %s differs\n", ui.Clean(name))
		return a.UI.Failed()
	}
	styles := map[byte]ui.Style{'-': ui.Red, '+': ui.Green, '@': ui.Cyan}
	for line := range strings.Lines(udiff.Unified("a/"+name, "b/"+name, string(before), string(after))) {
		a.UI.Printf("%s\n", a.UI.Paint(styles[line[0]], LineText(line)))
	}
	return a.UI.Failed()
}

// LineText prepares a line of a plain file for printing.
func LineText(line string) string {
	return strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")
}

// LineTableOf returns the table of the plain file that the user has named by its path or its table, or "".
func (a Commands) LineTableOf(ctx context.Context, r repo.API, typed string) (string, error) {
	name, err := a.TableOf(ctx, r, typed)
	if err != nil {
		return "", err
	}
	if schema, _ := r.Schema(ctx, name, ""); !linetable.Is(schema) { // any text may have been typed
		return "", nil
	}
	return name, nil
}
