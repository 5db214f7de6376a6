package hostbackup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aergo/internal/atomicfile"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store/backend"
)

// RestoreResult describes a restored host.
type RestoreResult struct {
	Root         string            `json:"root"`
	Made         time.Time         `json:"made"` // when the backup began
	Identity     string            `json:"identity"`
	Repositories int               `json:"repositories"`
	Settings     map[string]string `json:"settings"`          // original path of each settings file, by its restored path
	Nodes        []string          `json:"nodes,omitempty"`   // repositories that are nodes of networks
	Damaged      []DamagedCopy     `json:"damaged,omitempty"` // repositories that were left out
}

// DamagedCopy is a repository that cannot be restored from a backup.
type DamagedCopy struct {
	Name    string `json:"name"`
	Problem string `json:"problem"`
	Intact  string `json:"intact,omitempty"` // the path of its newest intact copy in another backup
}

// Restore restores a host into root, which must be empty or not exist, and its keys into home. from is either
// a host archive or a folder of backups, in which case the newest is used. Every file is checked before any
// is moved into place. If Restore is interrupted, the next call continues its work.
//
// A repository whose copy is damaged is left out, rather than silently replaced by an older copy. The rest of
// the host is restored, the result lists the damaged copies, and the error wraps backup.ErrDamaged.
func Restore(ctx context.Context, from, root, home string) (RestoreResult, error) {
	backups, names, err := backup.List(from)
	if err != nil {
		return RestoreResult{}, err
	}
	job := restoreJob{backups: backups, root: root, home: home}
	if err := job.open(names[len(names)-1]); err != nil {
		if backup.IsBroken(err) {
			err = problem.WithHint("aergo backup verify "+backups+" finds the intact backups; aergo backup restore restores one repository", err)
		}
		return RestoreResult{}, err
	}

	if err := job.begin(); err != nil {
		return RestoreResult{}, err
	}
	if job.Staged == nil {
		if err := job.stage(ctx); err != nil {
			return RestoreResult{}, err
		}
	}
	if err := job.finish(); err != nil {
		return RestoreResult{}, err
	}
	return *job.Staged, job.Staged.damageError()
}

func (r *RestoreResult) damageError() error {
	if len(r.Damaged) == 0 {
		return nil
	}
	names := lists.Map(r.Damaged, func(d DamagedCopy) string { return d.Name })
	what := "restored the host without " + strings.Join(names, ", ")
	return problem.Explain(fmt.Errorf("%s: %w", what, backup.ErrDamaged), "the backup is damaged",
		"restore each from another copy: aergo backup restore BACKUP "+filepath.Join(r.Root, "NAME"))
}

// restoreJob holds the state of a restore in progress.
type restoreJob struct {
	backups, root, home string
	progress

	made                   time.Time
	index                  index
	daemonFiles, homeFiles files
}

// open reads and checks the host's archive.
func (j *restoreJob) open(name string) error {
	hostArchive, all, err := openArchive(j.backups, name)
	if err != nil {
		return err
	}
	manifest, err := json.Marshal(hostArchive.Manifest)
	if err != nil {
		return err
	}
	j.Path, j.Manifest = filepath.Join(j.backups, name), object.Sum(manifest)
	j.made, j.index = hostArchive.Manifest.Made, all
	j.daemonFiles, j.homeFiles, err = unpack(hostArchive)
	return err
}

// begin records that the restore has begun, or takes over the progress of an interrupted one.
func (j *restoreJob) begin() error {
	earlier, err := readProgress(j.root)
	if err != nil {
		return err
	}
	isResumed := earlier != nil && earlier.Manifest == j.Manifest
	if earlier != nil && earlier.Staged != nil {
		if !isResumed {
			return unfinishedError(j.root, earlier.Path)
		}
		j.Staged = earlier.Staged
		return nil
	}

	if err := errors.Join(checkEmpty(j.root), checkHome(j.home, j.homeFiles)); err != nil || isResumed {
		return err
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(j.root, stageFolder)), os.MkdirAll(j.root, 0o700)); err != nil {
		return err
	}
	return j.write(j.root)
}

// stage writes the backed-up host's files and repositories into stageFolder, and its keys into the home
// folder j.home.
func (j *restoreJob) stage(ctx context.Context) error {
	stage := filepath.Join(j.root, stageFolder)
	if err := writeFiles(filepath.Join(stage, daemonFolder), j.daemonFiles); err != nil {
		return err
	}

	out := &RestoreResult{Root: j.root, Made: j.made, Identity: j.index.Identity, Settings: map[string]string{}}
	for _, r := range j.index.Repositories {
		isNode, err := restoreRepository(ctx, j.backups, stage, r)
		switch {
		case ignoreBroken(err) != nil:
			return fmt.Errorf("%s: %w", r.Name, err)
		case err != nil:
			out.Damaged = append(out.Damaged, j.describeDamage(ctx, r, err))
			continue
		case isNode:
			out.Nodes = append(out.Nodes, r.Name)
		}
		out.Repositories++
	}

	if err := writeFiles(j.home, j.homeFiles); err != nil {
		return err
	}
	for name, was := range j.index.Settings {
		out.Settings[filepath.Join(j.home, settingsPart, name)] = was
	}
	if err := durable.Folder(durable.Disk(stage), "."); err != nil {
		return err
	}
	j.Staged = out
	return j.write(j.root)
}

func (j *restoreJob) describeDamage(ctx context.Context, r Repository, cause error) DamagedCopy {
	damaged, series := DamagedCopy{Name: r.Name, Problem: cause.Error()}, seriesDir(j.backups, r.Name)
	if name := backup.FindIntact(ctx, series); name != "" {
		damaged.Intact = filepath.Join(series, name)
	}
	return damaged
}

// finish moves the restored files from their temporary folder (stageFolder) into the host's root folder.
func (j *restoreJob) finish() error {
	stage, root := filepath.Join(j.root, stageFolder), durable.Disk(j.root)
	all, err := os.ReadDir(stage)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range all {
		if err := atomicfile.Rename(atomicfile.OS{}, filepath.Join(stage, e.Name()), filepath.Join(j.root, e.Name())); err != nil {
			return err
		}
	}
	if err := errors.Join(durable.Folder(root, "."), os.RemoveAll(stage)); err != nil {
		return err
	}
	return errors.Join(root.Remove(progressFile), durable.Folder(root, "."))
}

// openArchive opens an archive of a host in a folder.
func openArchive(backups, name string) (hostArchive *backup.ArchiveFolder, hostIndex index, err error) {
	hostArchive, err = backup.OpenArchive(durable.Disk(backups), name)
	if err != nil {
		return nil, hostIndex, fmt.Errorf("%s: %w", backups, err)
	}

	at := slices.IndexFunc(hostArchive.Manifest.Files, func(e backup.Entry) bool { return e.Name == indexFile })
	if hostArchive.Manifest.Kind != Kind || at < 0 {
		return nil, hostIndex, problem.Usagef("to restore a single repository, run aergo backup restore",
			"%s is not a backup of a host", filepath.Join(backups, name))
	}
	var text bytes.Buffer
	if err := hostArchive.Copy(&text, hostArchive.Manifest.Files[at]); err != nil {
		return nil, hostIndex, err
	}
	if err := json.Unmarshal(text.Bytes(), &hostIndex); err != nil {
		return nil, hostIndex, fmt.Errorf("%s: %w: %w", indexFile, backup.ErrDamaged, err)
	}
	return hostArchive, hostIndex, nil
}

// files maps slash-separated file names to contents.
type files map[string][]byte

// unpack reads and checks the files of a host archive, and splits them into the files for the daemon's folder
// and the files for the home.
func unpack(hostArchive *backup.ArchiveFolder) (daemonFiles, homeFiles files, err error) {
	daemonFiles, homeFiles = files{}, files{}
	for _, e := range hostArchive.Manifest.Files {
		var data bytes.Buffer
		if err := hostArchive.Copy(&data, e); err != nil {
			return nil, nil, err
		}

		switch part, name, _ := strings.Cut(e.Name, "/"); part {
		case daemonPart:
			daemonFiles[name] = data.Bytes()
		case homePart:
			homeFiles[name] = data.Bytes()
		case settingsPart:
			homeFiles[e.Name] = data.Bytes()
		}
	}
	return daemonFiles, homeFiles, nil
}

func checkEmpty(root string) error {
	entries, err := os.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), stageFolder) && e.Name() != "lost+found" {
			return errOverwrite(filepath.Join(root, e.Name()), "stop the daemon and empty the root, or choose another root with --root DIR")
		}
	}
	return err
}

// checkHome returns an error if restoring the wanted files would overwrite a file in home that has different
// content. It takes the keys that home has in another form out of wanted.
func checkHome(home string, wanted files) error {
	for name, data := range wanted {
		at := filepath.Join(home, filepath.FromSlash(name))
		existing, err := os.ReadFile(at)
		if err == nil && key.IsSameFile(existing, data) {
			delete(wanted, name)
		} else if err == nil && !bytes.Equal(existing, data) {
			return errOverwrite(at, "the backup has a different version of this file; move this one away, or set AERGO_HOME to an empty folder")
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// errOverwrite reports that a restore would overwrite an existing path.
func errOverwrite(path, hint string) error {
	return problem.WithHint(hint, fmt.Errorf("%s already exists%.0w", path, repo.ErrExists))
}

// writeFiles writes files durably below top, accessible only to their owner.
func writeFiles(top string, all files) error {
	if err := os.MkdirAll(top, 0o700); err != nil {
		return err
	}

	for name, data := range all {
		if !filepath.IsLocal(filepath.FromSlash(name)) {
			return fmt.Errorf("%q: %w", name, backup.ErrDamaged)
		}
		at := filepath.Join(top, filepath.FromSlash(path.Dir(name)))
		if err := os.MkdirAll(at, 0o700); err != nil {
			return err
		}
		if err := errors.Join(durable.Replace(durable.Disk(at), path.Base(name), data, 0o600), syncUpTo(top, at)); err != nil {
			return err
		}
	}
	return nil
}

// restoreRepository restores a repository below root, unless an interrupted restore has done so. It reports
// whether the repository is a node of a network.
func restoreRepository(ctx context.Context, backups, root string, r Repository) (isNode bool, err error) {
	if transfer.CheckRepository(r.Name) != nil || !filepath.IsLocal(filepath.FromSlash(r.Name)) {
		return false, fmt.Errorf("%w: that is not a valid repository name", backup.ErrDamaged)
	}
	at := filepath.Join(root, filepath.FromSlash(r.Name), repositoryFolder)
	if r.Store != nil {
		if err := durable.MakeOwnFolder(at); err != nil {
			return false, err
		}
		return false, errors.Join(backend.SetStore(at, *r.Store), syncUpTo(root, at))
	}

	if _, err := os.Stat(at); err != nil {
		from, err := backup.OpenArchive(durable.Disk(seriesDir(backups, r.Name)), r.Archive)
		if err == nil {
			_, err = backup.Copy(ctx, backup.FromArchive(from), backup.ToFolder(at, durable.KeepGroup))
		}
		if err != nil {
			removeEmptyParents(root, at)
			return false, err
		}
	}
	isNode, err = repo.IsDelegatedAt(durable.Disk(at))
	if errors.Is(err, plumbing.ErrEncrypted) { // a restore needs no key
		_, missing := durable.Disk(at).Stat(plumbing.RestoredFile)
		isNode, err = missing == nil, nil
	}
	return isNode, errors.Join(err, syncUpTo(root, at))
}

// removeEmptyParents removes the empty folders between top and a path below it, so that the name of a
// repository that was left out stays free.
func removeEmptyParents(top, below string) {
	for at := filepath.Dir(below); at != top; at = filepath.Dir(at) {
		os.Remove(at)
	}
}
