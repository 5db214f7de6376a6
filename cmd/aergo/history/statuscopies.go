package history

import (
	"context"
	"os"

	"aergo/cmd/aergo/cli"
	"aergo/internal/lists"
	"aergo/ops/synced"
	"aergo/repo"
)

const copiesAdvice = "run aergo fsck --repair"

// findConflictedCopies returns the files in the repository's folder that a sync client has set aside.
func (a Commands) findConflictedCopies(ctx context.Context, api repo.API) (files []string) {
	if r, ok := api.(*repo.Repo); ok {
		return lists.Map(synced.Glance(ctx, r.Inside()), func(c synced.Copy) string { return c.File })
	}

	// Perhaps only the daemon can read the files. But every conflict leaves a copy of the operation log.
	folder, _ := a.Find()
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		if synced.OriginalOf(e.Name()) != "" {
			files = append(files, e.Name())
		}
	}
	return files
}

func describeCopies(files []string) string {
	return "Commits may be hidden in a sync client's conflicted copies, such as " + cli.RepositoryFolder + "/" + files[0]
}
