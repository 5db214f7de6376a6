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

	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/ops/archive"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/store/backend"
)

// stageFolder, in the root, has a host until all of it is checked.
const stageFolder = ".restoring"

// RestoreResult describes a host that is back.
type RestoreResult struct {
	Root         string            `json:"root"`
	Made         time.Time         `json:"made"` // when the backup began
	Identity     string            `json:"identity"`
	Repositories int               `json:"repositories"`
	Settings     map[string]string `json:"settings"` // where each file of settings was, by where it lies now
}

// Restore brings a host back into a root, which is empty or not there, and its keys into a home. from is a
// folder of backups, of which the newest is taken, or an archive in it. Every file is checked before any is
// moved into place.
func Restore(ctx context.Context, from, root, home string) (RestoreResult, error) {
	backups, name := from, ""
	if info, err := os.Stat(from); err != nil {
		return RestoreResult{}, err
	} else if !info.IsDir() {
		backups, name = filepath.Split(from)
	}
	held, all, err := openArchive(backups, name)
	if err != nil {
		return RestoreResult{}, err
	}

	ofDaemon, ofHome, err := unpack(held)
	if err != nil {
		return RestoreResult{}, err
	}
	if err := errors.Join(checkEmpty(root), checkHome(home, ofHome)); err != nil {
		return RestoreResult{}, err
	}

	stage := filepath.Join(root, stageFolder)
	if err := os.RemoveAll(stage); err != nil { // of a restore that was killed
		return RestoreResult{}, err
	}
	defer func() { _ = os.RemoveAll(stage) }()
	if err := writeFiles(filepath.Join(stage, daemonFolder), ofDaemon); err != nil {
		return RestoreResult{}, err
	}
	for _, r := range all.Repositories {
		if err := restoreRepository(ctx, backups, stage, r); err != nil {
			if archive.IsBroken(err) {
				err = problem.WithHint("restore an earlier backup: aergo daemon restore "+filepath.Join(backups, "NUMBER.tar"), err)
			}
			return RestoreResult{}, fmt.Errorf("%s: %w", r.Name, err)
		}
	}
	if err := writeFiles(home, ofHome); err != nil {
		return RestoreResult{}, err
	}

	out := RestoreResult{
		Root: root, Made: held.Manifest.Made, Identity: all.Identity, Repositories: len(all.Repositories), Settings: map[string]string{},
	}
	for name, was := range all.Settings {
		out.Settings[filepath.Join(home, settingsPart, name)] = was
	}
	return out, moveAll(stage, root)
}

// openArchive opens an archive of a host in a folder, the newest if the name is empty.
func openArchive(backups, name string) (held *archive.Folder, all index, err error) {
	if name == "" {
		held, err = archive.OpenNewest(durable.Disk(backups))
	} else {
		held, err = archive.Open(durable.Disk(backups), name)
	}
	if err != nil {
		return nil, all, fmt.Errorf("%s: %w", backups, err)
	}

	at := slices.IndexFunc(held.Manifest.Files, func(e archive.Entry) bool { return e.Name == indexFile })
	if held.Manifest.Kind != Kind || at < 0 {
		return nil, all, problem.Usagef("to restore a single repository, run aergo backup restore",
			"%s is not a backup of a host", filepath.Join(backups, name))
	}
	var text bytes.Buffer
	if err := held.Copy(&text, held.Manifest.Files[at]); err != nil {
		return nil, all, err
	}
	if err := json.Unmarshal(text.Bytes(), &all); err != nil {
		return nil, all, fmt.Errorf("%s: %w: %w", indexFile, archive.ErrDamaged, err)
	}
	return held, all, nil
}

// files are contents by their names, with slashes.
type files map[string][]byte

// unpack reads and checks the files that belong into the daemon's folder, and into the home.
func unpack(held *archive.Folder) (ofDaemon, ofHome files, err error) {
	ofDaemon, ofHome = files{}, files{}
	for _, e := range held.Manifest.Files {
		var data bytes.Buffer
		if err := held.Copy(&data, e); err != nil {
			return nil, nil, err
		}

		switch part, name, _ := strings.Cut(e.Name, "/"); part {
		case daemonPart:
			ofDaemon[name] = data.Bytes()
		case homePart:
			ofHome[name] = data.Bytes()
		case settingsPart:
			ofHome[e.Name] = data.Bytes()
		}
	}
	return ofDaemon, ofHome, nil
}

func checkEmpty(root string) error {
	there, err := os.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range there {
		if e.Name() != stageFolder && e.Name() != "lost+found" {
			return errOverwrite(filepath.Join(root, e.Name()), "stop the daemon and empty the root, or choose another root with --root DIR")
		}
	}
	return err
}

// checkHome refuses a home in which a file would be replaced by another.
func checkHome(home string, wanted files) error {
	for name, data := range wanted {
		at := filepath.Join(home, filepath.FromSlash(name))
		if there, err := os.ReadFile(at); err == nil && !bytes.Equal(there, data) {
			return errOverwrite(at, "the backup has a different version of this file; move this one away, or set AERGO_HOME to an empty folder")
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// overwriteError says that a restore would write over something.
type overwriteError struct{ path string }

func (e overwriteError) Error() string { return e.path + " already exists" }
func (overwriteError) Unwrap() error   { return repo.ErrExists }

func errOverwrite(path, hint string) error { return problem.WithHint(hint, overwriteError{path}) }

// writeFiles writes files below a folder, durably, and for their owner alone.
func writeFiles(top string, all files) error {
	if err := os.MkdirAll(top, 0o700); err != nil {
		return err
	}

	for name, data := range all {
		if !filepath.IsLocal(filepath.FromSlash(name)) {
			return fmt.Errorf("%q: %w", name, archive.ErrDamaged)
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

func restoreRepository(ctx context.Context, backups, root string, r Repository) error {
	if transfer.CheckRepository(r.Name) != nil || !filepath.IsLocal(filepath.FromSlash(r.Name)) {
		return fmt.Errorf("%w: that is not a valid repository name", archive.ErrDamaged)
	}
	at := filepath.Join(root, filepath.FromSlash(r.Name), repositoryFolder)
	if err := os.MkdirAll(at, 0o777); err != nil {
		return err
	}
	if r.Store != nil {
		return errors.Join(backend.SetStore(at, *r.Store), syncUpTo(root, at))
	}

	from, err := archive.Open(durable.Disk(seriesDir(backups, r.Name)), r.Archive)
	if err != nil {
		return err
	}
	return errors.Join(backup.Restore(ctx, from, durable.Disk(at)), syncUpTo(root, at))
}

func moveAll(from, to string) error {
	all, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range all {
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return durable.Folder(durable.Disk(to), ".")
}
