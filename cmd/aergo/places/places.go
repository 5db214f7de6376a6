// Package places copies a whole repository between the places that people name on the command line: folders,
// backups, object stores, git remotes and hosts. The commands copy, backup, backup restore and create use it.
//
// Between places that hold files the copy is exact; see package backup. A host gives nobody its files or its
// key, so a copy to or from a host is a successor; see repo.Succeed.
package places

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Source is an open repository or backup that is to be copied.
type Source struct {
	app     *cli.App
	address string
	repo    *repo.Repo            // nil for a backup, which is copied without its key
	archive *backup.ArchiveFolder // nil unless it is a backup
	// succeeds is the Directory on a host of which repo is the successor, or nil.
	succeeds *directory.Directory
	backedUp time.Time // the time of the backup from which repo is being restored, or zero
}

// Of returns an open repository as a Source.
func Of(a *cli.App, r *repo.Repo) Source { return Source{app: a, repo: r} }

// OfArchive returns the backup at a path as a Source.
func OfArchive(a *cli.App, path string, archive *backup.ArchiveFolder) Source {
	return Source{app: a, address: path, archive: archive}
}

func (s Source) inside() *plumbing.Repository { return s.repo.Inside() }

// IsHost reports whether an address is that of a repository on a host.
func IsHost(address string) bool {
	scheme, _, _ := strings.Cut(address, "://")
	return scheme == "aergo" || scheme == "https" || scheme == "http"
}

// FindOrigin returns the address of the named remote, or of origin. It is empty if the repository has no
// origin, or is itself the shared one.
func FindOrigin(ctx context.Context, a *cli.App, name string) (address string, isShared bool, err error) {
	err = a.WithFolder(ctx, func(r *repo.Repo) error {
		c := r.Inside().Config()
		isShared = c.Shared && name == ""
		if !isShared {
			address = c.Remotes[cmp.Or(ref.Name(name), repo.DefaultRemote)]
		}
		if address == "" && name != "" {
			return fmt.Errorf("remote %q: %w", name, repo.ErrNoRemote)
		}
		return nil
	})
	return address, isShared, err
}

// Resolve returns the address of a place that the user typed, which may be a remote of this repository.
func Resolve(ctx context.Context, a *cli.App, typed string) (address string, err error) {
	if _, err := a.Find(); err == nil && ref.Name(typed).CheckPart() == nil {
		address, _, err := FindOrigin(ctx, a, typed)
		err = plumbing.Ignore(err, repo.ErrNoRemote)
		if _, missing := a.Stat(typed); address != "" || err != nil && missing != nil {
			return address, err
		}
	}
	return a.Address(strings.TrimPrefix(typed, "file://"))
}

// With opens the repository or backup at an address, and calls fn.
func With(ctx context.Context, a *cli.App, address string, fn func(Source) error) error {
	if a.Encrypt && !IsHost(address) {
		return errExactCopy()
	}
	if !strings.Contains(address, "://") {
		return withPath(ctx, a, address, fn)
	}
	return withRemote(ctx, a, address, fn)
}

// withScratch calls fn with a temporary folder for a successor of the repository at an address.
func withScratch(ctx context.Context, a *cli.App, address string, fn func(files string, opts repo.Options) error) error {
	home, err := a.Home()
	if err != nil {
		return err
	}
	// The name is fixed, so that the next copy removes what a killed one has left.
	scratch := filepath.Join(home, scratchFolder, object.Sum([]byte(address)).Short())
	unlock, err := lock.AcquireFile(ctx, scratch+".lock", "aergo copy", 0o700)
	if err != nil {
		return err
	}
	defer unlock()
	defer func() { _ = os.RemoveAll(scratch) }()
	if err := os.RemoveAll(scratch); err != nil {
		return err
	}
	_, err = a.InNewRepository(ctx, scratch, fn)
	return err
}

func errExactCopy() error {
	return cli.Usagef("leave it out: the copy is encrypted if the original is, as after aergo encryption on",
		"--encrypt is for a repository on a host")
}

// scratchFolder, in the user's home, holds a host's repository on its way to another place.
const scratchFolder = "copies"

func withPath(ctx context.Context, a *cli.App, path string, fn func(Source) error) error {
	if _, err := os.Stat(filepath.Join(path, cli.RepositoryFolder)); err != nil {
		archive, err := backup.OpenPath(path)
		if err != nil {
			return err
		}
		if archive != nil && archive.Manifest.Kind != backup.Kind {
			return cli.Usagef("aergo clone reads a bundle, and aergo daemon restore the backup of a host",
				"%s is a %s, not a repository or its backup", path, archive.Manifest.Kind)
		}
		if archive != nil {
			return fn(OfArchive(a, path, archive))
		}
	}
	return WithRepository(ctx, a, path, func(r *repo.Repo) error { return fn(Source{app: a, address: path, repo: r}) })
}

// WithRepository opens the repository or bundle at a path, and calls fn.
func WithRepository(ctx context.Context, a *cli.App, path string, fn func(*repo.Repo) error) error {
	opts, done, err := a.Options(path)
	if err != nil {
		return err
	}
	defer done()
	r, err := opts.OpenPath(ctx, path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return errors.Join(fn(r), r.Close())
}

// withRemote is With for a repository that is not on this machine.
func withRemote(ctx context.Context, a *cli.App, address string, fn func(Source) error) error {
	return withScratch(ctx, a, address, func(files string, opts repo.Options) error {
		other, err := opts.Dial(ctx, address)
		if err != nil {
			return fmt.Errorf("%q: %w", address, err)
		}
		defer other.Close()
		if r := remote.FolderOf(other); r != nil { // an object store, a git remote or a web site
			if a.Encrypt {
				return errExactCopy()
			}
			return fn(Source{app: a, address: address, repo: repo.Over(r)})
		}

		r, err := repo.Succeed(ctx, durable.Disk(files), opts, other, repo.Succession{IsShared: true})
		if err != nil {
			return err
		}
		return errors.Join(withSuccessor(ctx, Source{app: a, address: address, repo: r}, fn), r.Close())
	})
}

// withSuccessor calls fn for the successor of a host's repository, and then says how the two differ.
func withSuccessor(ctx context.Context, s Source, fn func(Source) error) error {
	a, r := s.app, s.repo
	d, err := s.inside().CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	s.succeeds = d.Upstream
	if err := fn(s); err != nil {
		return err
	}
	return warnOfPrivateFiles(ctx, a, r)
}

// warnOfPrivateFiles warns if a repository that has come from a host, or gone to one, has private files.
func warnOfPrivateFiles(ctx context.Context, a *cli.App, r *repo.Repo) error {
	count, err := remote.CountPrivateFiles(ctx, r.Inside())
	if count > 0 {
		a.UI.Warn("the contents of %s stay behind; their readers can store them again with aergo file put FILE --readers NAMES",
			cli.Count(count, "private file", ""))
	}
	return err
}

// DecryptFlag adds the option that lets a command give an encrypted repository to a host.
func DecryptFlag(c *cobra.Command, a *cli.App) {
	c.Flags().BoolVar(&a.Decrypt, "decrypt", false, "give an encrypted repository to a host, which may store it plain")
}
