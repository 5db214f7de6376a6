package hostbackup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/store/backend"
	"aergo/server/daemon/service"
	"aergo/server/hostcrypt"
	"aergo/server/people"
)

// Host describes the host to back up. Its paths are absolute.
type Host struct {
	Root, Home   string
	Identity     string       // the daemon's identity
	Keys         *key.Keyring // keyring in Home; needed if the host is encrypted
	Settings     []string     // the settings file, and the files that it names
	Repositories service.Repositories
	Note         func(string) // gets warnings; may be nil
}

// Backup describes a backup.
type Backup struct {
	Path         string `json:"path"` // path of the host's archive; empty if none was made
	Repositories int    `json:"repositories"`
	Bytes        int64  `json:"bytes"`        // total size of the repositories
	CopiedBytes  int64  `json:"copied_bytes"` // bytes that earlier backups did not have
	Removed      int    `json:"removed"`      // number of old backups removed
}

// Make adds a backup of a host to a folder, which it creates if needed. keep is the number of restorable
// backups to retain: Make prunes older backups, unless keep is 0. It fails rather than make a backup
// from which the host could not be restored with its keys.
//
// If a repository cannot be copied, the other repositories are still copied. The backup then refers to that
// repository's last intact copy, if it has such a copy. In that case no backup is removed, and the error
// names the repository.
func Make(ctx context.Context, h Host, into string, keep int, now time.Time) (Backup, error) {
	unlock, err := lock.AcquireFile(ctx, filepath.Join(into, "lock"), "aergo daemon backup", 0o700)
	if err != nil {
		return Backup{}, err
	}
	defer unlock()

	name, err := nextName(into)
	if err != nil {
		return Backup{}, err
	}
	c := backupJob{Host: h, dest: into}
	if c.daemon, err = readRecord(h.Root); err != nil {
		return Backup{}, err
	}
	if c.cipher, err = hostcrypt.Load(h.Root, h.Keys); err != nil {
		return Backup{}, err
	}
	c.index = index{Identity: cmp.Or(c.daemon.Identity, h.Identity), Settings: map[string]string{}, KeysChecked: true}
	earlier, err := c.readNewestKeys(ctx, into)
	if err != nil {
		return Backup{}, err
	}

	if c.writer, err = backup.CreateArchive(durable.Disk(into), name, Kind, now); err != nil {
		return Backup{}, err
	}
	if err := c.run(ctx); err != nil {
		return Backup{}, errors.Join(err, c.writer.Abort())
	}
	c.origin.Path = h.Root
	if id, err := peer.ReadIdentity(c.cipher.WrapMixed(durable.Disk(filepath.Join(h.Root, daemonFolder))), peerKeyFile); err == nil {
		c.origin.ID = id.String() // checkKeys reports an unreadable key
	}
	c.writer.SetOrigin(c.origin)
	if err := c.writer.CloseChecked(func(name string) error { return c.check(ctx, name, earlier) }); err != nil {
		return Backup{}, err
	}

	c.result.Path = filepath.Join(into, name)
	if c.repoErrs != nil {
		return c.result, c.repoErrs
	}
	if c.result.Removed, err = c.prune(ctx, keep); err != nil {
		return c.result, err
	}
	return c.result, durable.Replace(durable.Disk(filepath.Join(h.Root, daemonFolder)), doneFile, []byte(now.UTC().Format(doneLayout)), 0o600)
}

// check reads the new archive back, and checks its keys.
func (c *backupJob) check(ctx context.Context, name string, earlier keySet) error {
	hostArchive, _, err := openArchive(c.dest, name)
	if err != nil {
		return err
	}
	if c.keys, err = c.readKeys(ctx, hostArchive); err != nil {
		return err
	}
	return c.checkKeys(c.keys, earlier)
}

// readNewestKeys returns the keys of the newest readable backup in folder, or an empty set if there is no
// such backup.
func (c *backupJob) readNewestKeys(ctx context.Context, folder string) (keySet, error) {
	numbers, err := backup.SeriesNumbers(durable.Disk(folder))
	if err != nil {
		return keySet{}, err
	}
	for _, n := range slices.Backward(numbers) {
		var keys keySet
		hostArchive, _, err := openArchive(folder, backup.SeriesName(n))
		if err == nil {
			keys, err = c.readKeys(ctx, hostArchive)
		}
		if !backup.IsBroken(err) {
			return keys, err
		}
	}
	return keySet{peerErr: peer.ErrNoIdentity}, nil
}

// nextName returns the name of the next archive in a folder. It fails if the folder holds backups of another
// kind.
func nextName(into string) (string, error) {
	numbers, err := backup.SeriesNumbers(durable.Disk(into))
	if err != nil || len(numbers) == 0 {
		return backup.SeriesName(1), err
	}

	last := numbers[len(numbers)-1]
	newest, err := backup.OpenArchive(durable.Disk(into), backup.SeriesName(last))
	if err == nil && newest.Manifest.Kind != Kind {
		err = hint.With(fmt.Errorf("%s holds backups of a single repository: %w", into, backup.ErrTaken),
			"back up the host into a new or empty folder, or into one with its earlier backups")
	}
	return backup.SeriesName(last + 1), ignoreBroken(err)
}

// backupJob holds the state of a backup in progress.
type backupJob struct {
	Host
	dest     string
	writer   *backup.ArchiveWriter
	origin   backup.Origin // its ID is the daemon's peer ID, and empty before the first start
	index    index
	result   Backup
	repoErrs error // errors of the repositories that could not be copied

	cipher   *crypt.Cipher // nil unless the host is encrypted
	daemon   daemonRecord
	required []requiredKey
	keys     keySet // keys in the new archive
}

func (c *backupJob) note(format string, args ...any) {
	if c.Note != nil {
		c.Note(fmt.Sprintf(format, args...))
	}
}

// run copies the host in an order that lets a restored daemon catch up by itself. The services' records about
// repositories are copied before the repositories, so work is repeated rather than missed. People and keys
// are copied after the repositories, so the backup has every key that a repository refers to, and anyone
// revoked meanwhile stays revoked.
func (c *backupJob) run(ctx context.Context) error {
	own, registry := filepath.Join(c.Root, daemonFolder), people.Open(c.Root, people.Options{Own: c.Keys})
	skipped := []string{registry.Folder(), filepath.Join(own, "unfinished"), filepath.Join(own, "ethereum")} // "ethereum" can be rebuilt
	err := c.copyTree(daemonPart, own, func(at string) bool { return slices.Contains(skipped, at) })
	if err != nil {
		return err
	}
	if err := c.copyRepositories(ctx); err != nil {
		return err
	}

	err = registry.WithLock(ctx, func() error {
		if err := c.checkPeopleKeys(ctx, registry); err != nil {
			return err
		}
		return c.copyTree(path.Join(daemonPart, filepath.Base(registry.Folder())), registry.Folder(), nil)
	})
	if err != nil {
		return err
	}
	if err := c.copyTree(homePart, c.Home, func(string) bool { return true }); err != nil {
		return err
	}
	// The folder of keys is copied separately, because it can be a symbolic link.
	if err := c.copyTree(path.Join(homePart, keysFolder), filepath.Join(c.Home, keysFolder), nil); err != nil {
		return err
	}
	if err := c.copySettings(); err != nil {
		return err
	}

	c.index.Incomplete = c.repoErrs != nil
	text, err := json.Marshal(c.index)
	if err != nil {
		return err
	}
	return c.add(indexFile, text)
}

func (c *backupJob) add(name string, data []byte) error {
	return c.writer.Add(name, bytes.NewReader(data), int64(len(data)))
}

// copyTree copies the files below the folder top into the archive's folder named part, except for lock files
// and the folders for which skip returns true. It is not an error if top does not exist.
func (c *backupJob) copyTree(part, top string, skip func(folder string) bool) error {
	return fs.WalkDir(os.DirFS(top), ".", func(name string, d fs.DirEntry, err error) error {
		at := filepath.Join(top, filepath.FromSlash(name))
		isSkipped := name != "." && skip != nil && skip(at)
		if err == nil && d.IsDir() && isSkipped {
			return fs.SkipDir
		}
		if err == nil && d.Type() == fs.ModeSymlink && !isSkipped {
			if target, err := os.Stat(at); err == nil && target.IsDir() {
				return c.copyTree(path.Join(part, name), at, skip)
			}
		}
		if err == nil && path.Base(name) != "lock" {
			err = c.copyFile(path.Join(part, name), at)
		}
		if errors.Is(err, fs.ErrNotExist) { // the file was removed during the walk
			return nil
		}
		return err
	})
}

// copyFile adds the file with the path at to the archive under name. It follows symbolic links, and skips
// anything but regular files.
func (c *backupJob) copyFile(name, at string) error {
	if info, err := os.Stat(at); err != nil || !durable.IsFile(info) {
		return err
	}
	data, err := os.ReadFile(at)
	if err == nil && path.Dir(name) == path.Join(homePart, keysFolder) {
		data, err = c.protectKey(path.Base(name), data)
	}
	if err != nil || data == nil {
		return err
	}
	return c.add(name, data)
}

// copySettings copies the settings files that the caller named, and the settings files that the daemon was
// started with.
func (c *backupJob) copySettings() error {
	all := slices.Clone(c.Settings)
	for _, at := range c.daemon.Settings {
		if _, err := os.Stat(at); !errors.Is(err, fs.ErrNotExist) && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}

	for i, at := range all {
		if filepath.Dir(at) == c.Home {
			continue
		}

		name := filepath.Base(at)
		if earlier, taken := c.index.Settings[name]; taken && earlier == at {
			continue
		} else if taken {
			name = fmt.Sprintf("%s.%d", name, i)
		}
		if err := c.copyFile(path.Join(settingsPart, name), at); err != nil {
			return err
		}
		c.index.Settings[name] = at
	}
	return nil
}

func (c *backupJob) copyRepositories(ctx context.Context) error {
	names, err := c.Repositories.Names()
	if err != nil {
		return err
	}

	for _, name := range names {
		entry, err := c.copyRepository(ctx, name)
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if err != nil {
			c.repoErrs = errors.Join(c.repoErrs, fmt.Errorf("cannot back up %s: %w", name, err))
			entry.Archive = backup.FindIntact(ctx, seriesDir(c.dest, name))
			if entry.Archive == "" {
				continue
			}
		} else {
			c.result.Repositories++
		}
		c.index.Repositories = append(c.index.Repositories, entry)
	}
	return nil
}

func (c *backupJob) copyRepository(ctx context.Context, name string) (entry Repository, err error) {
	entry.Name = name
	if entry.Store, err = backend.StoreOf(filepath.Join(c.Root, filepath.FromSlash(name), repositoryFolder)); err != nil {
		return entry, err
	}
	requireKey := func(r *repo.Repo) error {
		required, err := findSigningKey(ctx, name, r)
		if err == nil {
			c.required = append(c.required, required)
		}
		return err
	}
	if entry.Store != nil {
		// For a repository in an object store, the backup holds only the store's address. So the backup must
		// not fail if the store is unreachable.
		if err := c.Repositories.Peek(ctx, name, requireKey); err != nil {
			c.note("could not check the key of %s: %v", name, err)
		}
		return entry, nil
	}

	series := seriesDir(c.dest, name)
	if err := os.MkdirAll(series, 0o700); err != nil {
		return entry, err
	}
	err = c.Repositories.Peek(ctx, name, func(r *repo.Repo) error {
		if err := requireKey(r); err != nil {
			return err
		}
		// The repository may have been deleted and brought back.
		if err := os.Remove(removalFile(c.Root, source{name, backup.OriginID(r.Inside().Config())})); ignoreBroken(err) != nil {
			return err
		}
		made, err := backup.Copy(ctx, backup.FromRepository(r.Inside()), backup.ToSeries(durable.Disk(series), 0))
		entry.Archive = made.Archive
		c.result.Bytes += made.Bytes
		c.result.CopiedBytes += made.CopiedBytes
		return err
	})
	return entry, errors.Join(err, syncUpTo(c.dest, series))
}

// syncUpTo syncs each directory from the parent of below up to top, so that the path to below is durable.
func syncUpTo(top, below string) (err error) {
	for at := below; at != top && at != filepath.Dir(at); {
		at = filepath.Dir(at)
		err = errors.Join(err, durable.Folder(durable.Disk(at), "."))
	}
	return err
}
