package maintenancecmd

import (
	"path"

	"aergo/net/replica"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
)

// addNodeDamage adds the damage in the files of a network's node to a report. It adds nothing if the folder
// cannot be opened, which the other checks report.
func (a Commands) addNodeDamage(f *repo.FsckReport) {
	at, err := a.Find()
	if err != nil {
		return
	}
	user, err := a.SilentUser()
	if err != nil {
		return
	}
	files, config, err := plumbing.Unlock(durable.Disk(at), user.Keys())
	if err != nil || !config.Network {
		return
	}
	folder, err := files.Chroot(plumbing.NetworkFolder)
	if err != nil {
		return
	}

	for _, d := range replica.CheckFolder(folder) {
		f.Problems = append(f.Problems, repo.Problem{
			File: path.Join(plumbing.NetworkFolder, d.File), Offset: -1, What: d.Err.Error() + "; stop the daemon, and run aergo network recover",
		})
	}
}
