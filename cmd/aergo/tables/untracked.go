package tables

import (
	"context"
	"fmt"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// maxListedUntracked is the maximum number of new files that are listed.
const maxListedUntracked = 10

// UntrackedFiles returns the new files beside the repository, and the conflicted copies, which file sync
// clients create when two people change a working file.
func (a Commands) UntrackedFiles(ctx context.Context, r repo.API) ([]worktree.UntrackedFile, error) {
	return fromFiles(a, r, func(t *worktree.Tree) ([]worktree.UntrackedFile, error) { return t.Untracked(ctx) })
}

// DescribeUntracked returns a paragraph for each conflicted copy, and one for all new files.
func DescribeUntracked(files []worktree.UntrackedFile) (paragraphs []string) {
	var names []string
	for _, f := range files {
		if f.CopyOf == "" {
			names = append(names, ui.Clean(f.Path))
		} else {
			paragraphs = append(paragraphs, describeCopy(f))
		}
	}
	if len(names) == 0 {
		return paragraphs
	}

	if more := len(names) - maxListedUntracked; more > 0 {
		names = append(names[:maxListedUntracked], "and "+cli.Number(more)+" more")
	}
	return append(paragraphs, "Untracked files; run aergo add .\n  "+strings.Join(names, "\n  "))
}

func describeCopy(f worktree.UntrackedFile) string {
	text := fmt.Sprintf("%s is a conflicted copy of %s", ui.Clean(f.Path), ui.Clean(f.CopyOf))
	if f.Unread == "" && len(f.Differences) == 0 {
		return text + ", with the same rows: you can delete it"
	}
	text += "; move the edits that you want into the original, then delete the copy"
	if f.Unread != "" {
		return text + "\n  " + ui.Clean(f.Unread)
	}

	some, more := f.Differences.FirstFew()
	for _, c := range some {
		text += "\n  " + ui.Clean(c.String())
	}
	if more > 0 {
		text += "\n  " + moreDisputed(more)
	}
	return text
}
