package daemon

import (
	"context"
	"errors"

	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/server/hostcrypt"
)

// HostAt returns the hostcrypt.Host for a root, from which the state of its encryption can be read.
func HostAt(root string, options func(folder string) (repo.Options, error)) (hostcrypt.Host, error) {
	names, err := NewRepositories(root, 1, options).Scan(func(line string) {
		if opts, err := options(root); err == nil && opts.Note != nil {
			opts.Note(line)
		}
	})
	return hostcrypt.Host{Root: root, Names: names, Options: options}, err
}

// Encrypt changes the encryption of the host whose root folder is root. The error wraps ErrServed if a daemon
// serves that folder.
func Encrypt(ctx context.Context, root string, options func(folder string) (repo.Options, error), change repo.EncryptionChange) error {
	d := &Daemon{opts: Options{Settings: Settings{Root: root}}}
	if _, err := d.lockRoot(); err != nil {
		return err
	}
	defer d.unlock()

	h, err := HostAt(root, options)
	if err != nil {
		return err
	}
	return h.Apply(ctx, change)
}

// startEncryption loads the host's cipher. If the host is encrypted, or the settings ask for that, it first
// encrypts all files that are still in plain text.
func (d *Daemon) startEncryption(ctx context.Context) error {
	root := d.opts.Settings.Root
	keys, err := d.hosting.Keys()
	if err != nil {
		return err
	}
	if d.cipher, err = hostcrypt.Load(root, keys); err != nil || d.cipher == nil && !d.opts.Settings.Encrypt {
		return err
	}

	d.isEncrypted.Store(true)
	h, err := HostAt(root, func(folder string) (repo.Options, error) {
		opts, err := d.opts.Repository(folder)
		opts.Note = func(line string) { d.log.Warn(line, "folder", folder) }
		return opts, err
	})
	if err == nil {
		err = h.Apply(ctx, repo.EncryptionChange{})
	}
	if err == nil {
		d.cipher, err = hostcrypt.Load(root, keys)
	}
	return err
}

// isDelegatedAt reports whether the repository in a folder can be read, and is a node of a network.
func (d *Daemon) isDelegatedAt(folder string) bool {
	files := durable.Disk(folder)
	delegated, err := repo.IsDelegatedAt(files)
	if !errors.Is(err, plumbing.ErrEncrypted) {
		return err == nil && delegated
	}

	opts, err := d.opts.Repository(folder)
	if err == nil {
		files, err = repo.Unlock(files, opts)
	}
	if err == nil {
		delegated, err = repo.IsDelegatedAt(files)
	}
	return err == nil && delegated
}
