// Package encryptioncmd implements aergo encryption, which encrypts repositories and hosts, and protects the
// user's keys.
package encryptioncmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/net/rpc"
	"aergo/ops/encrypt"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/server/daemon"
	"aergo/server/hostcrypt"
)

type commands struct {
	*cli.App
	root string // a host's root; empty for the current repository
}

const about = `Encrypt what a repository stores: history, uncommitted changes, stored files,
drafts, indexes, backups and bundles, on disk or in an object store. Hashes and
proofs stay the same, and so does every command. Working files and exports are
not encrypted, nor are the names of branches and tags.

The data key of a repository is encrypted to its recipients, which are public
keys of age. Your own key is in AERGO_HOME/keys/encryption, or in the file that
AERGO_ENCRYPTION_KEY names. Without a recipient's key the data is lost for good.

To encrypt from the start, give --encrypt to aergo init, clone or daemon.`

// Command returns the command aergo encryption.
func Command(app *cli.App) *cobra.Command {
	a := &commands{App: app}
	all := []*cobra.Command{a.statusCommand(), a.onCommand(), a.rotateCommand(), a.addCommand(), a.removeCommand()}
	for _, c := range all {
		c.Flags().StringVar(&a.root, "root", "", "act on the whole host whose repositories are below `DIR`")
	}
	return cli.NewGroup("encryption", "Encrypt stored data, and protect your keys", about,
		append(all, a.keyCommand(), a.passphraseCommand())...)
}

func (a *commands) statusCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "Show whether the repository is encrypted, and for whom",
		Long:    "Show whether the repository is encrypted, the name of its data key, and the\nrecipients who can decrypt it.",
		Example: "  aergo encryption status\n  aergo encryption status --root /srv/ledgers",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(*cobra.Command, []string) error { return a.printStatus() },
	}
}

func (a *commands) onCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "on",
		Short: "Encrypt an existing repository",
		Long: `Encrypt all files of the repository, and of its volumes. Stop its daemon first.
If this is interrupted, the next command finishes it.

Earlier backups, bundles and clones stay as they are, and the disk may retain
the deleted plain files. Older releases refuse the repository afterwards.
To get a plain copy, run aergo clone --encrypt=false.`,
		Example: "  aergo encryption on\n  aergo encryption on --root /srv/ledgers",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.apply(c.Context(), repo.EncryptionChange{}, false) },
	}
}

func (a *commands) rotateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Encrypt all files again with a new data key",
		Long: `Encrypt all files again with a new data key. Stop the repository's daemon first.
If this is interrupted, the repository works, and aergo encryption on finishes
the rotation. Earlier backups keep their key.

After aergo encryption key --new, this also replaces your old key among the
recipients.`,
		Example: "  aergo encryption rotate",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.apply(c.Context(), repo.EncryptionChange{Rotate: true}, true)
		},
	}
}

func (a *commands) addCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "add RECIPIENT...",
		Short: "Let other keys decrypt the repository",
		Long: `Let other keys decrypt the repository: a recovery key that you keep offline, or
the keys of people who use the same folder or object store. They print theirs
with aergo encryption key. People who go through a daemon need not be added.`,
		Example: "  aergo encryption add \"$(cat recovery.pub)\"",
		Args:    cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.apply(c.Context(), repo.EncryptionChange{Add: args}, true)
		},
	}
}

func (a *commands) removeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "remove RECIPIENT...",
		Short: "Remove recipients, and rotate the data key",
		Long: `Remove recipients, and rotate the data key, which they may have kept. They can
still decrypt the copies and backups that were made before.`,
		Example: "  aergo encryption remove \"$(cat ben.pub)\"",
		Args:    cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.apply(c.Context(), repo.EncryptionChange{Remove: args}, true)
		},
	}
}

func (a *commands) withFiles(fn func(path string, files billy.Filesystem, opts repo.Options) error) error {
	return a.WithStorage(func(path string, files billy.Filesystem, opts repo.Options) error {
		err := fn(path, files, opts)
		if c, ok := files.(io.Closer); ok {
			err = errors.Join(err, c.Close())
		}
		return err
	})
}

func (a *commands) withHost(fn func(root string, options func(folder string) (repo.Options, error)) error) error {
	root, err := a.Path(a.root)
	if err != nil {
		return err
	}
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	return fn(root, func(folder string) (repo.Options, error) { return user.Options(folder), nil })
}

func (a *commands) readStatus() (all []hostcrypt.Status, err error) {
	if a.root != "" {
		err = a.withHost(func(root string, options func(string) (repo.Options, error)) error {
			h, err := daemon.HostAt(root, options)
			if err == nil {
				all, err = h.Status()
			}
			return err
		})
		return all, err
	}

	err = a.withFiles(func(_ string, files billy.Filesystem, opts repo.Options) error {
		if _, err := plumbing.ReadConfig(files); plumbing.Ignore(err, plumbing.ErrEncrypted) != nil {
			return err
		}
		c, state, err := plumbing.LoadCipher(files, opts.Keys)
		all = []hostcrypt.Status{{Status: encrypt.StatusOf(c, state)}}
		return err
	})
	return all, err
}

func (a *commands) printStatus() error {
	all, err := a.readStatus()
	if err != nil {
		return err
	}
	for _, s := range all {
		if err := a.UI.Result(s, "%s\n", a.describe(s)); err != nil {
			return err
		}
	}
	return nil
}

func (a *commands) describe(s hostcrypt.Status) string {
	subject := s.Repository
	switch {
	case a.root == "":
		subject = "The repository"
	case subject == "":
		subject = "The host"
	}
	if !s.Encrypted {
		return subject + " is not encrypted"
	}

	text := fmt.Sprintf("%s is encrypted with data key %s, for:\n  %s", subject, s.Key, strings.Join(s.Recipients, "\n  "))
	if s.Unfinished {
		text += "\nSome files do not have that key yet; to finish, run aergo encryption on"
	}
	return text
}

func (a *commands) apply(ctx context.Context, change repo.EncryptionChange, needsEncrypted bool) error {
	if needsEncrypted {
		all, err := a.readStatus()
		if err != nil {
			return err
		}
		if !all[0].Encrypted {
			return cli.Usagef("encrypt it first: aergo encryption on", "%s: it is not encrypted", a.CommandName)
		}
	}

	var err error
	if a.root != "" {
		err = a.withHost(func(root string, options func(string) (repo.Options, error)) error {
			return daemon.Encrypt(ctx, root, options, change)
		})
	} else {
		err = a.withFiles(func(path string, files billy.Filesystem, opts repo.Options) error {
			if len(change.Add) == 0 && rpc.IsServed(path) { // adding a recipient changes only the key file
				return cli.WithHint("stop the daemon or aergo web first", fmt.Errorf("%w: %w", rpc.ErrServed, lock.ErrBusy))
			}
			_, err := repo.Encrypt(ctx, files, opts, change)
			return err
		})
	}
	if err != nil {
		return err
	}
	if a.root == "" && !needsEncrypted {
		if err := a.removeCaches(ctx); err != nil {
			return err
		}
	}
	return a.printStatus()
}

// removeCaches removes the copies of the repository's remotes from the user's home, where they may be plain.
func (a *commands) removeCaches(ctx context.Context) error {
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		remotes, err := r.Remotes(ctx)
		for _, remote := range remotes {
			err = errors.Join(err, user.RemoveCache(remote.URL))
		}
		return err
	})
}
