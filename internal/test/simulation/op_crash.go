package simulation

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/problem"
	"aergo/internal/test/faultfs"
	"aergo/net/rpc"
	"aergo/repo"
)

// crashFamily returns the operation that schedules a power failure. The failure comes after a random number
// of further writes, in whichever command makes the last of these writes.
func crashFamily() family {
	return family{weight: 2, operations: []operation{
		{"crash", 8, func(a *actor) bool {
			a.writesLeft = 1 + a.random.IntN(60)
			return true
		}},
	}}
}

// suspendCrash postpones a scheduled crash until resume is called.
func (w *world) suspendCrash() (resume func()) {
	writesLeft := w.writesLeft
	w.writesLeft = 0
	return func() { w.writesLeft = writesLeft }
}

// executeOrCrash is like execute, but runs the command on a disk that loses power when writesLeft reaches
// zero.
func (a *actor) executeOrCrash(line string) outcome {
	verb, _, _ := strings.Cut(line, " ")
	bypassesDisk := verb == "bundle" || verb == "store" // these commands open folders themselves
	mayApplyLater := verb == "submit"                   // the model has no batches that are accepted and not yet in a block
	if a.writesLeft == 0 || a.site == a.hub || bypassesDisk || mayApplyLater {
		return a.execute(line)
	}

	if a.daemon != nil || a.isInStore(a.hub) {
		return a.executeOnFaultyDisk(line, []*site{a.site})
	}
	return a.executeOnFaultyDisk(line, []*site{a.site, a.hub})
}

// executeOnFaultyDisk runs a command while the repositories of some sites are on a disk that may lose power.
func (a *actor) executeOnFaultyDisk(line string, sites []*site) outcome {
	d := &faultyDisk{actor: a, fs: faultfs.New()}
	for _, s := range sites {
		a.closeFolder(s)
		a.check(d.mount(s))
	}
	d.failAfter(a.writesLeft)

	a.disk = d
	out := a.execute(line)
	a.disk = nil

	a.writesLeft = max(0, a.writesLeft-d.fs.Ops())
	if a.writesLeft == 0 {
		d.fs = d.fs.CrashClone(a.random)
		a.check(d.outside.replace(a.path(a.folder), isOutside))
		out = outcome{exit: problem.ExitInterrupted, hasCrashed: true}
	}
	a.check(d.unmount())
	return out
}

// faultyDisk holds repositories in a faultfs while one command runs. Afterwards the resulting files are
// copied back to the real folders: after a crash, all synced data and a random part of the rest.
//
// Working files and their records are not in the faultfs, since the program accesses them through the
// operating system. They are restored to their state at the moment of the crash, before the command could
// clean up.
type faultyDisk struct {
	*actor
	fs      *faultfs.FS
	mounted []*site
	outside folderCopy // the actor's other files at the crash
}

// isOutside reports whether aergo accesses a file in a site's folder directly through the operating system,
// so that the file is not on the faulty disk.
func isOutside(name string) bool {
	rest, isInRepository := strings.CutPrefix(name, rpc.RepositoryFolder+"/")
	first, _, _ := strings.Cut(rest, "/")
	return !isInRepository || slices.Contains([]string{"files", "derived", rpc.LockFile}, first)
}

func isInside(name string) bool { return !isOutside(name) }

func (d *faultyDisk) mount(s *site) error {
	d.mounted = append(d.mounted, s)
	files, err := copyFolder(d.path(s.folder), isInside)
	for name, data := range files {
		err = errors.Join(err, util.WriteFile(d.fs, s.folder+"/"+name, data, 0o666))
	}
	return err
}

func (d *faultyDisk) failAfter(writes int) {
	d.fs = d.fs.Clone() // the clone has all files synced
	crash := faultfs.CrashAt(writes - 1)
	d.fs.SetPlan(func(n int, op faultfs.Op, name string) faultfs.Fault {
		fault := crash(n, op, name)
		if fault.Crash {
			var err error
			d.outside, err = copyFolder(d.path(d.folder), isOutside)
			d.check(err)
		}
		return fault
	})
}

func (d *faultyDisk) unmount() error {
	for _, s := range d.mounted {
		files := folderCopy{}
		err := util.Walk(d.fs, s.folder, func(path string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() {
				files[strings.TrimPrefix(path, s.folder+"/")], err = util.ReadFile(d.fs, path)
			}
			return err
		})
		if err := errors.Join(err, files.replace(d.path(s.folder), isInside)); err != nil {
			return err
		}
	}
	return nil
}

// open opens the repository in the folder of the [site] s. The folder's files must have been copied to d, the
// disk that injects faults.
func (d *faultyDisk) open(s *site, opts repo.Options) (*repo.Repo, error) {
	folder, err := d.fs.Chroot(s.folder + "/" + rpc.RepositoryFolder)
	if err != nil {
		return nil, err
	}
	return repo.Open(folder, opts)
}

// folderCopy holds the contents of files, by path relative to a folder.
type folderCopy map[string][]byte

// copyFolder reads into memory each regular file below folder for whose name match returns true.
func copyFolder(folder string, match func(name string) bool) (folderCopy, error) {
	files, root := folderCopy{}, os.DirFS(folder)
	return files, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && match(name) {
			files[name], err = fs.ReadFile(root, name)
		}
		return err
	})
}

// replace makes the matching files below a folder equal to the copy. It leaves equal files untouched, because
// the program uses modification times to detect edited working files.
func (c folderCopy) replace(folder string, match func(name string) bool) error {
	present, err := copyFolder(folder, match)
	for name := range present {
		if _, isKept := c[name]; !isKept {
			err = errors.Join(err, os.Remove(filepath.Join(folder, name)))
		}
	}
	for name, data := range c {
		if old, exists := present[name]; !exists || !slices.Equal(old, data) {
			path := filepath.Join(folder, name)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o777), os.RemoveAll(path), os.WriteFile(path, data, 0o666))
		}
	}
	return err
}
