package maintenancecmd

import (
	"context"
	"errors"
	"io"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/ops/backup"
	"aergo/repo"
)

// RepairedJSON is the report of fsck --repair.
type RepairedJSON struct {
	Done     []string `json:"done"`     // a line for each repair or loss
	Received uint64   `json:"received"` // objects that came from remotes and backups
	Left     FsckJSON `json:"left"`     // the damage that remains
}

func (a Commands) repair(ctx context.Context, from []string) error {
	for i, typed := range from {
		if _, err := a.Stat(typed); err == nil { // otherwise it is a remote's name or an address
			from[i], _ = a.Path(typed) // Stat has resolved it too
		}
	}
	settings, err := a.repairSettings(ctx, from)
	if err != nil {
		return err
	}
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		m, err := r.RepairStorage(ctx, from...)
		if err != nil {
			return err
		}
		copies, err := a.repairCopies(ctx, r, &m.Left)
		if err != nil {
			return err
		}
		m.Done = slices.Concat(settings, m.Done, copies)
		if a.UI.JSON {
			err = a.UI.PrintJSON(RepairedJSON{append([]string{}, m.Done...), m.Received, fsckShape(m.Left)})
		} else {
			for _, line := range m.Done {
				a.UI.Printf("%s\n", line)
			}
			err = a.printFsck(m.Left)
		}
		if err != nil || len(m.Left.Problems) == 0 {
			return err
		}
		advice := "name a backup, a bundle or another clone that has the rest: aergo fsck --repair --from PATH"
		if !slices.ContainsFunc(m.Left.Problems, func(p repo.Problem) bool { return p.Table == "" }) {
			advice = "run aergo fsck --repair in a clone, then aergo push or aergo propose"
		}
		return cli.WithHint(advice, damagedError(len(m.Left.Problems)))
	})
}

// repairSettings restores a lost configuration, without which the repository cannot be opened. It returns a
// report line if it restored one.
func (a Commands) repairSettings(ctx context.Context, from []string) ([]string, error) {
	path, err := a.Find()
	if err != nil {
		return nil, err
	}
	user, err := a.SilentUser()
	if err != nil {
		return nil, err
	}
	files, err := a.RepositoryFiles(path)
	if err != nil {
		return nil, err
	}
	var backups []*backup.ArchiveFolder
	for _, name := range from {
		if b, err := backup.OpenPath(name); err == nil && b != nil && b.Manifest.Kind == backup.Kind {
			backups = append(backups, b)
		}
	}
	source, err := backup.RepairSettings(ctx, files, user.Keys(), backups...)
	if c, ok := files.(io.Closer); ok {
		err = errors.Join(err, c.Close())
	}
	if err != nil || source == "" {
		return nil, err
	}
	return []string{"config.json: restored from " + source}, nil
}
