package history

import (
	"context"

	"aergo/cmd/aergo/cli"
	"aergo/ops/synced"
	"aergo/repo"
)

const copiesAdvice = "run aergo fsck --repair"

// findConflictedCopies returns the files in the repository's folder that a sync client has set aside.
func (a Commands) findConflictedCopies(ctx context.Context, api repo.API) (files []string) {
	find := func(r *repo.Repo) error {
		for _, c := range synced.Glance(ctx, r.Inside()) {
			files = append(files, c.File)
		}
		return nil
	}
	if r, ok := api.(*repo.Repo); ok {
		_ = find(r)
	} else if folder, err := a.Find(); err == nil && a.SyncClient(folder) != "" {
		_ = a.WithFolder(ctx, find) // only the daemon may be able to read it
	}
	return files
}

func describeCopies(files []string) string {
	return "Commits may be hidden in a sync client's conflicted copies, such as " + cli.RepositoryFolder + "/" + files[0]
}
