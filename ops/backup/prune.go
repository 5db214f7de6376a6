package backup

import (
	"errors"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// OriginID returns the Origin.ID of a repository. Each clone has its own. It is hashed because the
// manifest is not encrypted.
func OriginID(c plumbing.Config) string { return object.Sum(c.Directory[:]).String() }

// ReadOrigin returns the origin of a repository's backup, which is zero if it is unknown. keys are needed
// only for encrypted backups from before version 0.5.
func ReadOrigin(a *ArchiveFolder, keys *key.Keyring) Origin {
	if a.Manifest.Origin.ID != "" || a.Manifest.Kind != Kind {
		return a.Manifest.Origin
	}
	_, config, err := plumbing.Unlock(a, keys)
	if err != nil {
		return Origin{}
	}
	return Origin{ID: OriginID(config)}
}

// prune retains the repository's newest intact backups, t.keep of them, and removes its older backups.
// A damaged backup does not count, so that it never takes the place of a backup that can be restored.
func (t *seriesTarget) prune(of description) (removed int, err error) {
	keep := t.keep
	numbers, err := SeriesNumbers(t.fs)
	if err != nil {
		return 0, err
	}

	var obsolete, foreign []string
	for _, n := range slices.Backward(numbers) {
		name := SeriesName(n)
		a, err := OpenArchive(t.fs, name)
		switch {
		case err != nil && !IsBroken(err):
			return 0, err
		case errors.Is(err, ErrNoManifest), err == nil && !of.Origin.Continues(ReadOrigin(a, of.keys)):
			foreign = append(foreign, name)
		case keep == 0:
			obsolete = append(obsolete, name)
		case err == nil && len(numbers) > keep:
			if err := t.verifier.Verify(a); err == nil {
				keep--
			} else if !IsBroken(err) {
				return 0, err
			}
		}
	}

	if len(foreign) > 0 {
		of.note("kept the files that are not backups of this repository: " + strings.Join(foreign, ", "))
	}
	return Remove(t.fs, func(name string) bool { return slices.Contains(obsolete, name) })
}

// Remove removes the obsolete backups in a folder, and the packs that the remaining backups do not need.
func Remove(fs billy.Filesystem, isObsolete func(name string) bool) (removed int, err error) {
	numbers, err := SeriesNumbers(fs)
	if err != nil {
		return 0, err
	}
	needed := map[string]bool{}
	for _, n := range numbers {
		if isObsolete(SeriesName(n)) {
			if err := fs.Remove(SeriesName(n)); err != nil {
				return removed, err
			}
			removed++
			continue
		}
		a, err := OpenArchive(fs, SeriesName(n))
		if IsBroken(err) {
			continue // a broken backup needs no packs
		}
		if err != nil {
			return removed, err
		}
		for _, e := range a.Manifest.Files {
			needed[e.Beside] = true
		}
	}
	return removed, removePacks(fs, needed)
}

// removePacks removes the packs of a folder of backups that are not needed.
func removePacks(fs billy.Filesystem, needed map[string]bool) error {
	packName := regexp.MustCompile(`-[0-9a-f]{16}-[0-9]+(\.part)?$`) // see sharePack; other files are the user's
	for _, folder := range [...]string{plumbing.PacksFolder, plumbing.ContentsFolder} {
		infos, err := durable.List(fs, folder)
		if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
			return err
		}
		for _, info := range infos {
			name := path.Join(folder, info.Name())
			if needed[name] || !packName.MatchString(name) {
				continue
			}
			if err := fs.Remove(name); err != nil {
				return err
			}
		}
	}
	return nil
}
