package maintenancecmd

import (
	"context"
	"fmt"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// checkWorkbooks names what the branch's workbooks share besides their tables. That is only a warning,
// since the user may have chosen it.
func (a Commands) checkWorkbooks(ctx context.Context) (found []FindingJSON) {
	var all []worktree.ShareQuestion
	_ = a.WithFolder(ctx, func(r *repo.Repo) (err error) { // the other checks report a repository that cannot be read
		all, err = worktree.Unchosen(ctx, r)
		return err
	})
	for _, book := range all {
		f := FindingJSON{Check: "the workbook " + ui.Clean(book.Path), Sound: true}
		for _, part := range book.Parts {
			f.Warnings = append(f.Warnings, "all readers get "+ui.Clean(part))
		}
		f.Hint = fmt.Sprintf("if that is private, delete it from the file, run aergo add %s --form mine, and commit; "+
			"aergo erase --matching TEXT then takes it from earlier commits", ui.Clean(cli.ShellWord(book.Path)))
		found = append(found, f)
	}
	return found
}
