package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/go-git/go-billy/v5"
	"golang.org/x/text/unicode/norm"

	"aergo/internal/atomicfile"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/provision"
)

// unfinishedFolder is the folder, within the daemon's own folder, that holds repositories and their uploads
// until they are complete.
const unfinishedFolder = "unfinished"

// Owner implements service.Host.
func (h *serviceHost) Owner(ctx context.Context) (object.Identity, error) {
	opts, err := h.d.opts.Repository(filepath.Join(h.Root(), ownFolder))
	if err != nil {
		return object.Identity{}, err
	}
	private, err := opts.Keys.Load(ctx, opts.Identity)
	return object.Identity{Name: opts.Identity, Key: private.Public()}, err
}

// Create implements service.Host.
func (h *serviceHost) Create(ctx context.Context, name string, fill func(billy.Filesystem, repo.Options) error) error {
	if err := h.d.repositories.checkVacant(name, ""); err != nil {
		return err
	}
	return h.Replace(ctx, name, fill, func() error { return nil })
}

// Replace implements service.Host.
func (h *serviceHost) Replace(
	ctx context.Context, name string, fill func(billy.Filesystem, repo.Options) error, vacate func() error,
) error {
	unfinished, err := h.Folder(unfinishedFolder)
	if err != nil {
		return err
	}
	staged := filepath.Join(unfinished, rand.Text())
	defer func() { _ = os.RemoveAll(staged) }()

	folder := filepath.Join(staged, repositoryFolder)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	opts, err := h.d.repositoryOptions(folder)
	if err != nil {
		return err
	}
	opts.Changed = nil // the repository has no listeners yet
	opts.Room = h.d.quotas.SpaceCheckForNew(name, folder)
	if _, err = opts.Keys.Load(ctx, opts.Identity); errors.Is(err, key.ErrNoKey) { // a new host has no key yet
		_, err = opts.Keys.Create(ctx, opts.Identity, opts.Random)
	}
	if err != nil && !errors.Is(err, key.ErrExists) {
		return err
	}
	if err := fill(durable.Disk(folder), opts); err != nil {
		return err
	}

	if opts.Room != nil {
		if err := opts.Room(0); err != nil {
			return err
		}
	}

	if err := vacate(); err != nil {
		return err
	}
	if err := h.d.repositories.moveIntoPlace(name, staged); err != nil {
		return err
	}
	h.markChanged(filepath.Join(h.Root(), filepath.FromSlash(name), repositoryFolder))
	return nil
}

// checkVacant returns nil if a new repository can have the name: nothing exists at its path, and none of its
// parent folders is a repository. Nor may the name differ from another one only in case, unless that one is
// the folder moving, which is about to get the name.
func (r *Repositories) checkVacant(name, moving string) error {
	if err := transfer.CheckRepository(name); err != nil {
		return err
	}
	if !filepath.IsLocal(filepath.FromSlash(name)) {
		return &ref.NameError{Name: name, Rule: "must be a valid folder name on the host"}
	}

	above := ""
	for part := range strings.SplitSeq(name, "/") {
		above = path.Join(above, part)
		info, err := os.Lstat(filepath.Join(r.root, filepath.FromSlash(above)))
		if errors.Is(err, fs.ErrNotExist) {
			return r.checkNoTwin(above, moving)
		}
		if err != nil {
			return err
		}
		if _, err := r.folder(above); err == nil || !info.IsDir() {
			break
		}
	}
	return fmt.Errorf("%q %w", above, transfer.ErrTaken)
}

// checkNoTwin returns an error if a folder beside name, other than moving, differs from it only in case or in
// the encoding of its accents. People would confuse the two, and so would the disk that a backup goes to.
func (r *Repositories) checkNoTwin(name, moving string) error {
	parent := filepath.Join(r.root, filepath.FromSlash(path.Dir(name)))
	entries, err := os.ReadDir(parent)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if strings.EqualFold(norm.NFC.String(e.Name()), norm.NFC.String(path.Base(name))) && filepath.Join(parent, e.Name()) != moving {
			return fmt.Errorf("%q %w", path.Join(path.Dir(name), e.Name()), transfer.ErrTaken)
		}
	}
	return nil
}

// moveIntoPlace renames the folder staged to the path of name below the root, which makes it a served
// repository, and syncs the parent folders.
func (r *Repositories) moveIntoPlace(name, staged string) error {
	r.moveMu.Lock()
	defer r.moveMu.Unlock()
	if err := r.checkVacant(name, staged); err != nil {
		return err
	}

	to := filepath.Join(r.root, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
		return err
	}
	if err := atomicfile.Rename(atomicfile.OS{}, staged, to); err != nil {
		return err
	}

	var err error
	for at := name; at != "."; at = path.Dir(at) {
		err = errors.Join(err, durable.Folder(durable.Disk(r.root), path.Dir(at)))
	}
	return errors.Join(err, durable.Folder(durable.Disk(r.root), name))
}

// Create implements transfer.Creator.
func (h transferHost) Create(ctx context.Context, from, name string, source repo.Remote) error {
	who, err := peer.ID(from).Key()
	if err != nil {
		return err
	}
	creator := service.Find[*provision.Service](h.d.hosting.Services())
	if creator == nil {
		return fmt.Errorf("peers %w", transfer.ErrNoCreator)
	}

	defer h.d.beginMerge(ctx)()
	return creator.Create(ctx, who, name, source)
}
