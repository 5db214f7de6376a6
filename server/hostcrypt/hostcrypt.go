// Package hostcrypt encrypts a whole host: its repositories, and the daemon's files that hold repository data
// or private keys.
//
// The host has a data key of its own, in a key file among the daemon's files. That file marks the host as
// encrypted, and new repositories get its recipients.
package hostcrypt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/encrypt"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/store/backend"
	"aergo/worktree"
)

const (
	daemonFolder = ".daemon"
	keyFile      = "keys.json"
)

func daemonFS(root string) billy.Filesystem { return durable.Disk(filepath.Join(root, daemonFolder)) }

// Load returns the cipher of the host at root, or nil if the host is not encrypted.
func Load(root string, keys *key.Keyring) (*crypt.Cipher, error) {
	c, _, err := load(root, keys)
	return c, err
}

// Files returns the daemon's folder as a file system for private keys. It encrypts them if the host is
// encrypted.
func Files(root string, keys *key.Keyring) (billy.Filesystem, error) {
	c, err := Load(root, keys)
	return c.WrapMixed(daemonFS(root)), err
}

func load(root string, keys *key.Keyring) (*crypt.Cipher, crypt.State, error) {
	c, state, err := crypt.Load(daemonFS(root), keyFile, keys.Identities)
	if err != nil && !errors.Is(err, crypt.ErrPlain) {
		return nil, "", fmt.Errorf("host %s: %w", root, err)
	}
	return c, state, nil
}

// Host is a root folder and its repositories. No daemon may serve it while it is changed.
type Host struct {
	Root  string
	Names []string
	// Options returns the options for the repository in a folder.
	Options func(folder string) (repo.Options, error)
}

// Status is the encryption status of a repository, or of the daemon's own files if Repository is empty.
type Status struct {
	Repository string `json:"repository,omitempty"`
	encrypt.Status
}

func (h Host) withRepository(name string, fn func(billy.Filesystem, repo.Options) error) error {
	folder := filepath.Join(h.Root, filepath.FromSlash(name), ".aergo")
	opts, err := h.Options(folder)
	if err != nil {
		return err
	}
	files, err := backend.Open(folder, nil)
	if err != nil {
		return err
	}

	err = fn(files, opts)
	if c, ok := files.(io.Closer); ok {
		err = errors.Join(err, c.Close())
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// Status returns the encryption status of the daemon's files, followed by that of each repository.
func (h Host) Status() ([]Status, error) {
	opts, err := h.Options(filepath.Join(h.Root, daemonFolder))
	if err != nil {
		return nil, err
	}
	c, state, err := load(h.Root, opts.Keys)
	if err != nil {
		return nil, err
	}

	all := []Status{{"", encrypt.StatusOf(c, state)}}
	for _, name := range h.Names {
		err := h.withRepository(name, func(files billy.Filesystem, opts repo.Options) error {
			c, state, err := plumbing.LoadCipher(files, opts.Keys)
			all = append(all, Status{name, encrypt.StatusOf(c, state)})
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Apply applies an encryption change to every repository, and then to the daemon's files. It also encrypts
// any of them that are still unencrypted. After an interruption, the same call can be repeated.
func (h Host) Apply(ctx context.Context, change encrypt.Change) error {
	opts, err := h.Options(filepath.Join(h.Root, daemonFolder))
	if err != nil {
		return err
	}
	current, state, err := load(h.Root, opts.Keys)
	if err != nil {
		return err
	}
	next, nextState, err := change.Plan(current, state, plumbing.Options{Keys: opts.Keys, Note: opts.Note})
	if err == nil {
		_, err = next.Encode(nextState) // refuses a bad recipient before anything has changed
	}
	if err != nil {
		return err
	}

	for _, name := range h.Names {
		err := h.withRepository(name, func(files billy.Filesystem, opts repo.Options) error {
			return applyToRepository(ctx, files, opts, change, next.Recipients())
		})
		if err != nil {
			return err
		}
		h.withdrawFiles(ctx, name)
	}
	if nextState == crypt.Complete && slices.Equal(next.Recipients(), current.Recipients()) {
		return nil
	}
	return h.rewriteDaemonFiles(ctx, next, nextState)
}

// Adopt encrypts a plain repository that was moved or restored into an encrypted host. A daemon may serve the
// host meanwhile, but must not have the repository open.
func (h Host) Adopt(ctx context.Context, name string) error {
	if _, err := daemonFS(h.Root).Stat(keyFile); err != nil {
		return plumbing.Ignore(err, os.ErrNotExist)
	}
	isPlain := false
	err := h.withRepository(name, func(files billy.Filesystem, opts repo.Options) error {
		if _, err := plumbing.ReadConfig(files); err != nil {
			return nil //nolint:nilerr // it is encrypted, or opening it reports the error
		}
		host, err := Load(h.Root, opts.Keys)
		if err != nil {
			return err
		}
		isPlain = true
		return applyToRepository(ctx, files, opts, encrypt.Change{}, host.Recipients())
	})
	if err == nil && isPlain {
		h.withdrawFiles(ctx, name)
	}
	return err
}

// withdrawFiles removes a repository's working files, which are clear text, and names those that stay.
func (h Host) withdrawFiles(ctx context.Context, name string) {
	folder := filepath.Join(h.Root, filepath.FromSlash(name), ".aergo")
	opts, err := h.Options(folder)
	if _, missing := os.Stat(filepath.Join(folder, "files")); err != nil || missing != nil {
		return
	}
	removed, kept, err := withdraw(ctx, folder, opts)
	if opts.Note == nil {
		return
	}
	if err != nil {
		opts.Note(fmt.Sprintf("%s may have working files in clear: %v", name, err))
	}
	for _, file := range removed {
		opts.Note("removed the working file " + path.Join(name, file) + ", which was clear text; a clone has it")
	}
	for _, file := range kept {
		opts.Note(path.Join(name, file) + " stays in clear, because it has edits or is in use; commit them, and remove it")
	}
}

func withdraw(ctx context.Context, folder string, opts repo.Options) (removed, kept []string, err error) {
	files, err := backend.Open(folder, nil)
	if err != nil {
		return nil, nil, err
	}
	r, err := repo.Open(files, opts)
	if err != nil {
		return nil, nil, err
	}
	defer r.Close()
	t, err := worktree.Open(r, folder, "aergo encryption")
	if err != nil {
		return nil, nil, err
	}
	removed, kept, err = t.Withdraw(ctx)
	return removed, kept, errors.Join(err, t.Close())
}

func applyToRepository(ctx context.Context, files billy.Filesystem, opts repo.Options, change encrypt.Change, recipients []string) error {
	isEmpty := !change.Rotate && len(change.Add)+len(change.Remove) == 0
	current, state, err := plumbing.LoadCipher(files, opts.Keys)
	if _, err := plumbing.ReadConfig(files); err != nil && isEmpty && state == crypt.Complete {
		// The repository is either encrypted already or unusable. In both cases a daemon must still be able
		// to serve the other repositories.
		return nil //nolint:nilerr // opening the repository reports it
	}
	if err != nil {
		return err
	}

	if current == nil {
		change = encrypt.Change{Add: recipients}
	} else {
		change.Remove = slices.DeleteFunc(slices.Clone(change.Remove), func(r string) bool { return !slices.Contains(current.Recipients(), r) })
	}
	_, err = repo.Encrypt(ctx, files, opts, change)
	return err
}

func (h Host) rewriteDaemonFiles(ctx context.Context, c *crypt.Cipher, state crypt.State) error {
	own := daemonFS(h.Root)
	_ = os.Chmod(own.Root(), 0o700) // for crypt.HostAbove; not every disk has modes
	save := func(state crypt.State) error {
		data, err := c.Encode(state)
		if err != nil {
			return err
		}
		return durable.Replace(own, keyFile, data, 0o600)
	}
	if err := save(state); err != nil || state == crypt.Complete {
		return err
	}

	w := crypt.Rewriter{Cipher: c, Skip: func(name string) bool { return path.Base(name) == "lock" }}
	for _, name := range [...]string{"news", "people/keys", "people/sessions.key", "identity", "postgres.key", "http.key"} {
		if err := w.Rewrite(ctx, own, name); err != nil {
			return err
		}
	}
	for _, disposable := range [...]string{"ethereum", "unfinished"} {
		if err := os.RemoveAll(filepath.Join(h.Root, daemonFolder, disposable)); err != nil {
			return err
		}
	}
	c = c.Retire(false)
	return save(crypt.Complete)
}
