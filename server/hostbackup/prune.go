package hostbackup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/ops/backup"
	"aergo/repo/durable"
)

// prune retains the newest restorable backups of a host, up to the number keep, and removes its older
// backups, unless keep is 0. It then removes the repositories' archives that the remaining backups do not
// need. The newest backup has just been checked.
//
// The backups of other hosts stay, and so do the archives of a repository that has vanished or been replaced,
// since they may be the last copies. prune warns of both.
func (c *backupJob) prune(ctx context.Context, keep int) (removed int, err error) {
	disk := durable.Disk(c.dest)
	numbers, err := backup.SeriesNumbers(disk)
	if err != nil {
		return 0, err
	}

	p := pruner{backupJob: c, keep: keep, current: map[source]bool{}, noted: map[source]bool{}, needed: map[Repository]bool{}}
	if len(numbers) <= keep {
		p.keep = 0
	}
	if p.keep == 0 { // only warn of changes since the previous backup
		numbers = numbers[max(0, len(numbers)-2):]
	}
	for _, n := range slices.Backward(numbers) {
		if err := p.judge(ctx, backup.SeriesName(n)); err != nil {
			return 0, err
		}
	}
	if p.keep == 0 {
		return 0, nil
	}

	for _, name := range p.obsolete {
		if err := disk.Remove(name); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, p.pruneSeries()
}

// pruner decides which backups stay, from the newest to the oldest.
type pruner struct {
	*backupJob
	keep, kept int
	verifier   backup.Verifier

	current  map[source]bool     // repositories in the newest backup
	noted    map[source]bool     // vanished repositories that have been reported
	needed   map[Repository]bool // archives that the remaining backups list
	obsolete []string
}

// judge decides whether the named backup stays.
func (p *pruner) judge(ctx context.Context, name string) error {
	at := filepath.Join(p.dest, name)
	hostArchive, all, err := openArchive(p.dest, name)
	stays := p.keep == 0 || p.kept < p.keep
	switch {
	case errors.Is(err, backup.ErrNoManifest), errors.Is(err, problem.ErrUsage):
		p.note("kept %s, which is not a backup of a host", at)
		return nil
	case backup.IsBroken(err) && !stays:
		p.obsolete = append(p.obsolete, name)
		return nil
	case err != nil:
		return ignoreBroken(err)
	}

	isNewest := p.kept == 0
	if !isNewest && !p.isOwn(ctx, hostArchive, all) {
		p.note("kept %s, which is a backup of another host", at)
		p.markNeeded(all)
		return nil
	}

	for _, r := range all.Repositories {
		from, err := p.readSource(r)
		switch {
		case ignoreBroken(err) != nil:
			return err
		case err != nil:
		case isNewest:
			p.current[from] = true
		case !p.hasVanished(from):
		case r.Store != nil: // only the host's archive has its address
			stays = true
			p.noteVanished(from, at)
		default:
			p.noteVanished(from, filepath.Join(seriesDir(p.dest, r.Name), r.Archive))
		}
	}
	if !stays {
		p.obsolete = append(p.obsolete, name)
		return nil
	}
	p.markNeeded(all)

	counts := isNewest
	if !isNewest && p.kept < p.keep {
		counts, err = p.isRestorable(ctx, name, &p.verifier)
	}
	if counts {
		p.kept++
	}
	return err
}

func (p *pruner) markNeeded(all index) {
	for _, r := range all.Repositories {
		p.needed[Repository{Name: r.Name, Archive: r.Archive}] = true
	}
}

// isOwn reports whether an earlier backup is known to be of this host.
func (p *pruner) isOwn(ctx context.Context, hostArchive *backup.ArchiveFolder, all index) bool {
	earlier := hostArchive.Manifest.Origin
	if earlier.ID != "" {
		return p.origin.Continues(earlier)
	}

	keys, err := p.readKeys(ctx, hostArchive)
	switch {
	case err != nil:
		return false
	case keys.peerErr == nil:
		earlier.ID = keys.peer.String()
	case errors.Is(keys.peerErr, peer.ErrNoIdentity): // before a daemon's first start, only its user has a key
		public, hadKey := keys.home[all.Identity]
		if hadKey && public != p.keys.home[all.Identity] {
			return false
		}
		earlier.ID = p.origin.ID
	default:
		return false
	}
	return p.origin.Continues(earlier)
}

// readSource returns the repository of which r is a copy.
func (p *pruner) readSource(r Repository) (source, error) {
	if r.Store != nil {
		return source{r.Name, r.Store.String()}, nil
	}
	copied, err := backup.OpenArchive(durable.Disk(seriesDir(p.dest, r.Name)), r.Archive)
	if err != nil {
		return source{}, err
	}
	return source{r.Name, backup.ReadOrigin(copied, p.Keys).ID}, nil
}

// hasVanished reports whether the host lacks a repository that nobody has deleted or renamed.
func (p *pruner) hasVanished(s source) bool {
	if p.current[s] {
		return false
	}
	_, err := os.Stat(removalFile(p.Root, s))
	return err != nil
}

func (p *pruner) noteVanished(s source, at string) {
	if !p.noted[s] {
		p.note("%s has vanished from the host or been replaced; its backups, such as %s, stay until you remove them", s.name, at)
	}
	p.noted[s] = true
}

// isRestorable reports whether an earlier backup is complete and intact, and has the keys of its
// repositories.
func (c *backupJob) isRestorable(ctx context.Context, name string, verifier *backup.Verifier) (bool, error) {
	hostArchive, all, err := openArchive(c.dest, name)
	if err != nil || all.Incomplete {
		return false, ignoreBroken(err)
	}
	keys, err := c.readKeys(ctx, hostArchive)
	if err != nil {
		return false, ignoreBroken(err)
	}
	// Version 0.3 of aergo did not check that a backup contains the required keys. Such a backup counts as
	// restorable only if it has every required key that the new backup has.
	lacks := func(required requiredKey) bool { return c.keys.has(required) && !keys.has(required) }
	if !all.KeysChecked && slices.ContainsFunc(c.required, lacks) {
		return false, nil
	}

	for _, r := range all.Repositories {
		if r.Store != nil {
			continue
		}
		copied, err := backup.OpenArchive(durable.Disk(seriesDir(c.dest, r.Name)), r.Archive)
		if err == nil {
			err = verifier.Verify(copied)
		}
		if err != nil {
			return false, ignoreBroken(err)
		}
	}
	return true, nil
}

// ignoreBroken returns nil if err means that a backup is damaged or partly missing, and err otherwise.
func ignoreBroken(err error) error {
	if backup.IsBroken(err) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// pruneSeries removes the repositories' archives that no backup needs, and the series that become empty.
func (p *pruner) pruneSeries() error {
	top := filepath.Join(p.dest, repositoriesFolder)
	return fs.WalkDir(os.DirFS(top), ".", func(name string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || d.Name() != seriesFolder || !d.IsDir() {
			return err
		}

		series, isEmpty := filepath.Join(top, filepath.FromSlash(name)), true
		_, err = backup.Remove(durable.Disk(series), func(file string) bool {
			isNeeded := p.isNeeded(Repository{Name: path.Dir(name), Archive: file})
			isEmpty = isEmpty && !isNeeded
			return !isNeeded
		})
		if err == nil && isEmpty {
			err = os.RemoveAll(series)
		}
		return cmp.Or(err, fs.SkipDir)
	})
}

// isNeeded reports whether a repository's archive must stay.
func (p *pruner) isNeeded(r Repository) bool {
	if p.needed[r] {
		return true
	}
	from, err := p.readSource(r)
	if err != nil {
		return ignoreBroken(err) != nil
	}
	if !p.hasVanished(from) {
		return false
	}
	p.noteVanished(from, filepath.Join(seriesDir(p.dest, r.Name), r.Archive))
	return true
}
