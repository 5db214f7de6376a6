package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aergo/internal/atomicfile"
	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/ops/plumbing"
	"aergo/ops/rewrite"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store/backend"
	"aergo/server/daemon/service"
	"aergo/server/hostbackup"
	"aergo/server/provision"
)

// EditBranch implements service.Host.
func (h *serviceHost) EditBranch(
	ctx context.Context, who object.Identity, repository string, req repo.BranchEdit,
) (b ref.Branch, err error) {
	opts, err := h.d.optionsByName(repository, "branch", string(req.Branch))
	if err != nil {
		return b, err
	}
	opts.Who = who.Name
	if err := h.d.syncDirectory(ctx, repository); err != nil {
		return b, err
	}

	apply := func(r *repo.Repo) (ref.Branch, error) { return sharing.ApplyBranchEdit(ctx, r.Inside(), req) }
	m := h.d.networks.await(ctx, repository)
	err = h.Use(ctx, repository, func(r *repo.Repo) error {
		return actAs(ctx, r.For(who.Key), opts, func(as *repo.Repo) (err error) {
			b, err = runInTurn(ctx, m, as, apply)
			return err
		})
	})
	return b, err
}

// Move implements service.Host.
func (h *serviceHost) Move(ctx context.Context, name, newName string, announce func() error) error {
	repositories := h.d.repositories
	folder, err := repositories.folder(name)
	if err != nil {
		return err
	}
	if err := h.checkMovable(name, folder, newName); err != nil {
		return err
	}
	trash, err := h.Folder(unfinishedFolder) // if the daemon is killed, the next start empties this folder
	if err != nil {
		return err
	}
	trash = filepath.Join(trash, rand.Text())
	defer func() { _ = os.RemoveAll(trash) }()

	keys, err := h.Keys()
	if err != nil {
		return err
	}
	_, config, _ := plumbing.Unlock(durable.Disk(folder), keys) // if it is unreadable, the last backup stays

	err = repositories.whileClosed(ctx, name, func() error {
		if err := announce(); err != nil {
			return err
		}
		if newName != "" {
			return repositories.moveIntoPlace(newName, filepath.Dir(folder))
		}
		if err := atomicfile.Rename(atomicfile.OS{}, folder, trash); err != nil {
			return err
		}
		return durable.Folder(durable.Disk(h.Root()), name)
	})
	if err != nil {
		return err
	}

	for at := name; at != "."; at = path.Dir(at) {
		_ = os.Remove(filepath.Join(h.Root(), filepath.FromSlash(at))) // fails harmlessly if the folder is not empty
	}
	if err := hostbackup.RecordRemoval(h.Root(), name, config); err != nil {
		h.Log().Warn("the repository's last backup will not expire", "repository", name, "error", err)
	}
	service.ReportMove(ctx, h, name, newName)
	return nil
}

// checkMovable returns an error unless the repository is stored entirely in its folder and the new name, if
// any, is free.
func (h *serviceHost) checkMovable(name, folder, newName string) error {
	if at, err := backend.StoreOf(folder); err != nil {
		return err
	} else if at != nil {
		return fmt.Errorf("%s: %w: it is in an object store, which only the host's operator can change", name, rewrite.ErrShared)
	}
	if newName == "" {
		return nil
	}

	names, err := h.Names()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(names, func(other string) bool { return strings.HasPrefix(other, name+"/") }) {
		return fmt.Errorf("%s: %w: its folder holds other repositories", name, rewrite.ErrShared)
	}
	return h.d.repositories.checkVacant(newName, filepath.Dir(folder))
}

// closeTimeout is how long whileClosed waits until a repository is no longer in use.
const closeTimeout = 10 * time.Second

// whileClosed waits until the named repository is no longer in use, closes and locks it, and calls fn. New
// attempts to use the repository are refused until whileClosed returns.
func (r *Repositories) whileClosed(ctx context.Context, name string, fn func() error) error {
	r.mu.Lock()
	isClosing, o := r.closing[name], r.open[name]
	r.closing[name] = true
	r.mu.Unlock()
	if isClosing {
		return errClosing(name)
	}
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.closing, name)
	}()

	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	for attempt := 0; o != nil && r.isUsed(o); attempt++ {
		if backoff.Sleep(ctx, backoff.Delay(time.Millisecond, 100*time.Millisecond, attempt)) != nil {
			return hint.With(fmt.Errorf("%s: %w: it is in use", name, lock.ErrBusy), "try again when its transfers and sessions have ended")
		}
	}
	if o != nil {
		r.evict(name, o)
	}

	folder, err := r.folder(name)
	if err != nil {
		return err
	}
	opts, err := r.options(folder)
	if err != nil {
		return err
	}
	if opts.Lock != nil { // exclude commands that bypass the daemon
		unlock, err := opts.Lock.Acquire(ctx, nil)
		if err != nil {
			return err
		}
		defer unlock()
	}
	return fn()
}

func (r *Repositories) isUsed(o *openRepo) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return o.users > 0
}

func errClosing(name string) error {
	return hint.With(fmt.Errorf("%s: %w: it is being deleted or renamed", name, lock.ErrBusy), "try again in a moment")
}

// EditBranch implements transfer.Manager.
func (s servedRepo) EditBranch(ctx context.Context, req repo.BranchEdit) (b ref.Branch, err error) {
	err = s.manage(ctx, func(by *provision.Service, who object.Identity) (err error) {
		b, err = by.EditBranch(ctx, who, s.name, req)
		return err
	})
	return b, err
}

// DeleteRepository implements transfer.Manager.
func (s servedRepo) DeleteRepository(ctx context.Context) error {
	return s.manage(ctx, func(by *provision.Service, who object.Identity) error { return by.Delete(ctx, who, s.name) })
}

// RenameRepository implements transfer.Manager.
func (s servedRepo) RenameRepository(ctx context.Context, name string) error {
	return s.manage(ctx, func(by *provision.Service, who object.Identity) error { return by.Rename(ctx, who, s.name, name) })
}

// manage calls fn with the identity of the connected peer. Daemon.Stop waits for the call, as it does for a
// push.
func (s servedRepo) manage(ctx context.Context, fn func(*provision.Service, object.Identity) error) error {
	provisioner := service.Find[*provision.Service](s.d.hosting.Services())
	if provisioner == nil {
		return fmt.Errorf("%w: this host lets no peer delete or rename", transfer.ErrDenied)
	}
	defer s.d.beginMerge(ctx)()

	name, err := withRepo(ctx, s, func(r *repo.Repo) (string, error) { return peerName(ctx, r, s.who) })
	if err == nil {
		err = fn(provisioner, object.Identity{Key: s.who, Name: name})
	}
	if errors.Is(err, repo.ErrNotPermitted) {
		s.d.metrics.denials.WithLabelValues(string(transfer.Write)).Inc()
	}
	return explainNodeError(err)
}

var _ transfer.Manager = servedRepo{}
