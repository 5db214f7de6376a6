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
	"time"

	"aergo/net/daemon/service"
	"aergo/net/people"
	"aergo/repo"
	"aergo/repo/archive"
	"aergo/repo/backup"
	"aergo/repo/durable"
	"aergo/repo/folder"
	"aergo/repo/lock"
)

// Host is what is copied. Its paths are absolute.
type Host struct {
	Root, Home   string
	Identity     string   // the daemon's own
	Settings     []string // the file of settings, and those that it names
	Repositories service.Repositories
}

// Made describes a backup.
type Made struct {
	Path         string `json:"path"` // of the host's archive; empty if none was made
	Repositories int    `json:"repositories"`
	Bytes        int64  `json:"bytes"`        // of the repositories
	CopiedBytes  int64  `json:"copied_bytes"` // that earlier backups did not have
	Removed      int    `json:"removed"`      // older backups
}

// Make adds a backup to a folder, which it creates if needed, and removes the oldest ones beyond keep; 0
// keeps all.
//
// If a repository cannot be copied, the others still are. The backup then refers to that repository's last
// copy, if there is one, nothing is removed, and the error names the repository.
func Make(ctx context.Context, h Host, into string, keep int, now time.Time) (Made, error) {
	if err := os.MkdirAll(into, 0o700); err != nil {
		return Made{}, err
	}
	unlock, err := lock.NewFile(filepath.Join(into, "lock"), "aergo daemon backup").Acquire(ctx, nil)
	if err != nil {
		return Made{}, err
	}
	defer unlock()

	name, err := nextName(into)
	if err != nil {
		return Made{}, err
	}
	c := copying{Host: h, into: into, index: index{Identity: h.Identity, Settings: map[string]string{}}}
	if c.to, err = archive.Create(durable.Disk(into), name, Kind, now); err != nil {
		return Made{}, err
	}
	if err := c.run(ctx); err != nil {
		return Made{}, errors.Join(err, c.to.Abandon())
	}
	if err := c.to.Close(); err != nil {
		return Made{}, err
	}

	c.out.Path = filepath.Join(into, name)
	if c.failed != nil {
		return c.out, c.failed
	}
	if c.out.Removed, err = prune(into, keep); err != nil {
		return c.out, err
	}
	return c.out, durable.Replace(durable.Disk(filepath.Join(h.Root, daemonFolder)), doneFile, []byte(now.UTC().Format(doneLayout)), 0o600)
}

// nextName returns the name of the next archive in a folder, which has no backups of another kind.
func nextName(into string) (string, error) {
	numbers, err := archive.Numbers(durable.Disk(into))
	if err != nil || len(numbers) == 0 {
		return archive.Numbered(1), err
	}

	last := numbers[len(numbers)-1]
	newest, err := archive.Open(durable.Disk(into), archive.Numbered(last))
	if err == nil && newest.Manifest.Kind != Kind {
		err = fmt.Errorf("%s has the backups of one repository: %w", into, archive.ErrTaken)
	}
	return archive.Numbered(last + 1), err
}

// copying is a backup that is being made.
type copying struct {
	Host
	into   string
	to     *archive.Writer
	index  index
	out    Made
	failed error // of repositories
}

// run copies in an order in which a restored daemon catches up by itself. What services have noted of the
// repositories comes before those, so work is repeated rather than missed. People and keys come after them,
// so each key that a repository knows is there, and anyone revoked meanwhile stays revoked.
func (c *copying) run(ctx context.Context) error {
	own, book := filepath.Join(c.Root, daemonFolder), people.Open(c.Root, people.Options{})
	skipped := []string{book.Folder(), filepath.Join(own, "unfinished"), filepath.Join(own, "ethereum")} // the last one is derived
	err := c.tree(daemonPart, own, func(at string) bool { return slices.Contains(skipped, at) })
	if err != nil {
		return err
	}
	if err := c.repositories(ctx); err != nil {
		return err
	}

	err = book.Still(ctx, func() error { return c.tree(path.Join(daemonPart, filepath.Base(book.Folder())), book.Folder(), nil) })
	if err != nil {
		return err
	}
	if err := c.tree(homePart, c.Home, func(at string) bool { return at != filepath.Join(c.Home, keysFolder) }); err != nil {
		return err
	}
	if err := c.settings(); err != nil {
		return err
	}

	text, err := json.Marshal(c.index)
	if err != nil {
		return err
	}
	return c.add(indexFile, text)
}

func (c *copying) add(name string, data []byte) error {
	return c.to.Add(name, bytes.NewReader(data), int64(len(data)))
}

// tree copies the files below a folder, which need not be there, but for locks and the folders that skip
// names.
func (c *copying) tree(part, top string, skip func(folder string) bool) error {
	return fs.WalkDir(os.DirFS(top), ".", func(name string, d fs.DirEntry, err error) error {
		at := filepath.Join(top, filepath.FromSlash(name))
		if err == nil && d.IsDir() && name != "." && skip != nil && skip(at) {
			return fs.SkipDir
		}
		if err == nil && path.Base(name) != "lock" {
			err = c.file(path.Join(part, name), at)
		}
		if errors.Is(err, fs.ErrNotExist) { // it has gone meanwhile
			return nil
		}
		return err
	})
}

// file copies what lies at a path, or where a link there leads, if that is a plain file.
func (c *copying) file(name, at string) error {
	if info, err := os.Stat(at); err != nil || !info.Mode().IsRegular() {
		return err
	}
	data, err := os.ReadFile(at)
	if err != nil {
		return err
	}
	return c.add(name, data)
}

func (c *copying) settings() error {
	for i, at := range c.Settings {
		if filepath.Dir(at) == c.Home {
			continue
		}

		name := filepath.Base(at)
		if earlier, taken := c.index.Settings[name]; taken && earlier == at {
			continue
		} else if taken {
			name = fmt.Sprintf("%s.%d", name, i)
		}
		if err := c.file(path.Join(settingsPart, name), at); err != nil {
			return err
		}
		c.index.Settings[name] = at
	}
	return nil
}

func (c *copying) repositories(ctx context.Context) error {
	names, err := c.Repositories.Names()
	if err != nil {
		return err
	}

	for _, name := range names {
		held, err := c.repository(ctx, name)
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if err != nil {
			c.failed = errors.Join(c.failed, fmt.Errorf("%s is not copied: %w", name, err))
			earlier, _ := archive.Numbers(durable.Disk(seriesOf(c.into, name)))
			if len(earlier) == 0 {
				continue
			}
			held.Archive = archive.Numbered(earlier[len(earlier)-1])
		} else {
			c.out.Repositories++
		}
		c.index.Repositories = append(c.index.Repositories, held)
	}
	return nil
}

func (c *copying) repository(ctx context.Context, name string) (held Repository, err error) {
	held.Name = name
	if held.Store, err = folder.StoreOf(filepath.Join(c.Root, filepath.FromSlash(name), repositoryFolder)); err != nil || held.Store != nil {
		return held, err
	}

	series := seriesOf(c.into, name)
	if err := os.MkdirAll(series, 0o700); err != nil {
		return held, err
	}
	err = c.Repositories.Peek(ctx, name, func(r *repo.Repo) error {
		made, err := backup.ToFolder(ctx, r.Inside(), durable.Disk(series), 0)
		held.Archive = made.Archive
		c.out.Bytes += made.Bytes
		c.out.CopiedBytes += made.CopiedBytes
		return err
	})
	return held, errors.Join(err, syncUpTo(c.into, series))
}

// syncUpTo makes the names durable that lead from a folder to one below it.
func syncUpTo(top, below string) error {
	var err error
	for at := below; at != top && at != filepath.Dir(at); {
		at = filepath.Dir(at)
		err = errors.Join(err, durable.Folder(durable.Disk(at), "."))
	}
	return err
}
