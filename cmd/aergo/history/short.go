package history

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
)

// shortStatus prints the status as git status --short does. The first letter of a line is about uncommitted
// changes, and the second about the edits in a working file.
func (a Commands) shortStatus(ctx context.Context, r repo.API, withBranch bool) error {
	uncommitted, err := tables.ChangedNames(ctx, r, tables.Comparison{})
	if err != nil {
		return err
	}
	files, err := tables.New(a.App).ReportFiles(ctx, r)
	if err != nil {
		return err
	}
	untracked, err := tables.New(a.App).UntrackedFiles(ctx, r)
	if err != nil {
		return err
	}
	if withBranch {
		if err := a.printShortBranch(ctx, r); err != nil {
			return err
		}
	}

	lines := map[string]string{}
	for name, letter := range uncommitted {
		lines[name] = letter + " "
	}
	for i := range files.Edited {
		e, letter := &files.Edited[i], "M"
		if e.Missing {
			letter = "D"
		}
		lines[e.Path] = cmp.Or(uncommitted[e.Path], " ") + letter
	}
	for _, name := range slices.Sorted(maps.Keys(lines)) {
		a.UI.Printf("%s %s\n", lines[name], ui.Clean(name))
	}
	for _, f := range untracked {
		a.UI.Printf("?? %s\n", ui.Clean(f.Path))
	}
	return nil
}

// printShortBranch prints a line such as "## master...origin/master [ahead 1, behind 2]".
func (a Commands) printShortBranch(ctx context.Context, r repo.API) error {
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	distances, err := r.Distances(ctx)
	if err != nil {
		return err
	}
	tracked, err := share.FindUpstream(ctx, r, st.Branch)
	if err != nil {
		return err
	}

	line, upstream := cmp.Or(string(st.Branch), "HEAD (no branch)"), tracked.String()
	if _, err := r.Resolve(ctx, upstream); err == nil {
		line += "..." + upstream
	}
	var counts []string
	for _, d := range distances {
		if d.Name == upstream && d.Ahead > 0 {
			counts = append(counts, fmt.Sprint("ahead ", d.Ahead))
		}
		if d.Name == upstream && d.Behind > 0 {
			counts = append(counts, fmt.Sprint("behind ", d.Behind))
		}
	}
	if len(counts) > 0 {
		line += " [" + strings.Join(counts, ", ") + "]"
	}
	a.UI.Printf("## %s\n", line)
	return nil
}
