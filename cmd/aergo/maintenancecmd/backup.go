package maintenancecmd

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
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/hostbackup"
)

// BackupJSON is the result of aergo backup.
type BackupJSON struct {
	Path        string `json:"path"`
	Files       int    `json:"files"`
	Bytes       int64  `json:"bytes"`
	CopiedBytes int64  `json:"copied_bytes"` // bytes that earlier backups lacked
	Removed     int    `json:"removed"`      // older backups that were deleted
}

// Backup returns the command aergo backup.
func (a Commands) Backup() *cobra.Command {
	var keep int
	var of string
	c := &cobra.Command{
		Use:   "backup FILE|DIR",
		Short: "Back up the repository, even while it is in use",
		Long: `Back up the repository: its history, permissions, uncommitted changes, accepted
submissions, settings and undo log. It may be in use, even by a daemon; others
wait only briefly. Everything is checked after it is copied.

A backup into a folder copies only what the earlier backups there lack. Any
other path names a single file with the whole backup. Write DIR/ to create a
folder.

A clone lacks its origin's people, proposals and protections. To back those up,
add --of origin.

Private keys are not included: back up AERGO_HOME/keys separately.`,
		Example: "  aergo backup /media/usb/ledger.backup\n  aergo backup /srv/backups/ledger/ --keep 30\n  aergo backup prices.backup --of origin",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if keep < 0 {
				return cli.Usagef("aergo backup DIR/ --keep 30 keeps the newest 30", "backup: --keep must not be negative")
			}
			if a.Encrypt && of == "" {
				return cli.Usagef("leave it out: the backup is encrypted if the repository is", "backup: --encrypt needs --of")
			}
			return a.backup(c.Context(), args[0], of, keep)
		},
	}
	c.AddCommand(a.restoreCommand(), a.verifyBackupCommand())
	c.Flags().IntVar(&keep, "keep", 0, "keep only the newest `N` backups in a folder (default: all)")
	c.Flags().StringVar(&of, "of", "", "back up the remote or address `PLACE` instead of this repository")
	c.Flags().BoolVar(&a.Encrypt, "encrypt", false, "with --of, encrypt the backup of a repository on a host")
	return c
}

func (a Commands) backup(ctx context.Context, typed, of string, keep int) error {
	if cli.IsAddress(typed) {
		return cli.Usagef("name a file or a folder; to copy a repository there, run aergo copy FROM "+cli.ShellWord(typed),
			"backup: %s is an address", typed)
	}
	path, err := a.Path(typed)
	if err != nil {
		return err
	}
	if err := places.CheckOutside(path); err != nil {
		return err
	}
	info, err := os.Stat(path)
	isFolder := err == nil && info.IsDir() || strings.HasSuffix(typed, "/")
	if !isFolder && keep > 0 {
		return cli.Usagef("for example: aergo backup "+typed+"/ --keep "+fmt.Sprint(keep), "backup: --keep needs a folder")
	}

	backUp := func(s places.Source) (err error) {
		var made places.Result
		if isFolder {
			made, err = s.BackUpToSeries(ctx, path, keep)
		} else {
			made, err = s.BackUpToFile(ctx, path)
		}
		if err != nil {
			return err
		}
		return a.UI.Result(BackupJSON{made.Place, made.Files, made.Bytes, made.CopiedBytes, made.Removed},
			"Copied and checked %s in %s, %s of it new, into %s\n", ui.Bytes(made.Bytes),
			cli.Count(made.Files, "file", ""), ui.Bytes(made.CopiedBytes), made.Place)
	}
	if of == "" {
		return a.WithFolder(ctx, func(r *repo.Repo) error { return backUp(places.Of(a.App, r)) })
	}
	address, err := places.Resolve(ctx, a.App, of)
	if err != nil {
		return err
	}
	return places.With(ctx, a.App, address, backUp)
}

// RestoredJSON is a repository that was restored from a backup.
type RestoredJSON struct {
	Path string    `json:"path"`
	Made time.Time `json:"made"` // when the backup was made
}

func (a Commands) restoreCommand() *cobra.Command {
	var groupName string
	c := &cobra.Command{
		Use:   "restore BACKUP [PLACE]",
		Short: "Restore a repository from a backup",
		Long: `Restore a repository from a backup into PLACE or the current folder. PLACE is a
folder, git+URL, s3://BUCKET/PATH or an address on a host, as for aergo copy.
BACKUP is a file, or a folder of backups, in which case the newest is used.
Every file is checked. If the command is interrupted, run it again.

Everybody has the rights that they had. Only you can gain one: you administer
what you restore to a host, and own what you restore from a host's backup.

Nothing is overwritten: move a damaged repository away first.`,
		Example: "  aergo backup restore /media/usb/ledger.backup ledger\n  aergo backup restore /srv/backups/ledger\n  aergo backup restore /srv/backups/ledger/00000017.tar ledger\n  aergo backup restore prices.backup git+https://example.org/team/prices.git",
		Args:    cli.ExpectArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			group, err := cli.ParseGroup("restore", groupName)
			if err != nil {
				return err
			}
			return a.restore(c.Context(), args[0], cmp.Or(cli.Arg(args, 1), "."), group)
		},
	}
	c.Flags().StringVar(&groupName, "group", "", "give a restored shared folder to the Unix `GROUP`")
	places.DecryptFlag(c, a.App)
	return c
}

func (a Commands) restore(ctx context.Context, typed, place string, group int) error {
	from, path, err := a.openArchive(typed)
	if err != nil {
		return err
	}
	if from.Manifest.Kind != backup.Kind {
		return cli.Usagef("to use it, run aergo clone "+typed, "restore: %s is a %s, not a backup", typed, from.Manifest.Kind)
	}
	to, err := a.Address(strings.TrimPrefix(place, "file://"))
	if err != nil {
		return err
	}
	made, err := places.OfArchive(a.App, path, from).CopyTo(ctx, to, group)
	if errors.Is(err, repo.ErrExists) {
		return cli.WithDefaultHint("move it away first, or repair it: aergo fsck --repair --from "+typed, err)
	}
	if err != nil {
		return err
	}
	return a.UI.Result(RestoredJSON{made.Place, made.Made}, "Restored %s as it was at %s\n", made.Place, made.Made.Format(time.RFC3339))
}

func (a Commands) verifyBackupCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "verify BACKUP",
		Short: "Check that backups can be restored, by reading them",
		Long: `Read every byte of a backup, or of all backups in a folder, and compare it with
its checksum. The newest backup is also searched for missing data. BACKUP may be
that of a repository, or of a whole host. Exit with 5 if any backup is damaged.

No keys are needed, and nothing is written.`,
		Example: "  aergo backup verify /media/usb/ledger.backup\n  aergo backup verify /var/backups/aergo",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.verifyBackups(c.Context(), args[0]) },
	}
}

func (a Commands) verifyBackups(ctx context.Context, typed string) error {
	path, err := a.Path(typed)
	if err != nil {
		return err
	}
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	verdicts, err := hostbackup.Verify(ctx, path, user.Keys())
	if err != nil {
		return err
	}

	problems := 0
	for _, v := range verdicts {
		problems += len(v.Problems)
		if v.Locked {
			a.UI.Note("only the checksums of %s were compared, since you have no key that decrypts it", v.Path)
		}
		if err := a.UI.Result(v, "%s: %s\n", v.Path, ui.Clean(cmp.Or(strings.Join(v.Problems, "; "), "intact"))); err != nil {
			return err
		}
	}
	if problems > 0 {
		return cli.WithHint("make a new backup in the same place, which also replaces the damaged packs that it shares", damagedError(problems))
	}
	return nil
}

// openArchive opens a backup or a bundle, and returns its absolute path too.
func (a Commands) openArchive(typed string) (*backup.ArchiveFolder, string, error) {
	path, err := a.Path(typed)
	if err != nil {
		return nil, "", err
	}
	if _, err := os.Stat(path); err != nil {
		return nil, "", err
	}
	from, err := backup.OpenPath(path)
	if err == nil && from == nil {
		err = fmt.Errorf("%s: %w", typed, backup.ErrIncomplete)
	}
	return from, path, err
}

// BundleJSON is a bundle that was written.
type BundleJSON struct {
	Path     string `json:"path"`
	Branches int    `json:"branches"`
	Tags     int    `json:"tags"`
	Objects  uint64 `json:"objects"`
	Bytes    int64  `json:"bytes"`
}

// Bundle returns the command aergo bundle.
func (a Commands) Bundle() *cobra.Command {
	var recipients []string
	create := &cobra.Command{
		Use:   "create FILE [BRANCH...]",
		Short: "Write branches and their history to a file",
		Long: `Write all branches, or the named ones, to a file with their history and tags.
Others can clone, fetch and pull from the file as from a repository.

With --to, the bundle is encrypted for a key that aergo encryption key has
printed. The bundle of an encrypted repository is always encrypted, and its
recipients can read it, too.`,
		Example:           "  aergo bundle create ledger.bundle\n  aergo bundle create ledger.bundle master\n  aergo clone ledger.bundle",
		Args:              cli.ExpectArgs(1, -1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: func(c *cobra.Command, args []string) error {
			return a.bundle(c.Context(), args[0], args[1:], recipients)
		},
	}
	create.Flags().StringArrayVar(&recipients, "to", nil, "encrypt the bundle for `RECIPIENT`; may be repeated")
	verify := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check a bundle or a backup",
		Long: `Replay every commit in a bundle or a backup and check every signature, as aergo
verify --all does.`,
		Example: "  aergo bundle verify ledger.bundle",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.verifyBundle(c.Context(), args[0]) },
	}
	return cli.NewGroup("bundle",
		"Transfer history as a file", "Transfer history without a network. A bundle is a file with branches, their\nhistory and their tags.", create, verify)
}

func (a Commands) bundle(ctx context.Context, typed string, names, recipients []string) error {
	path, err := a.Path(typed)
	if err != nil {
		return err
	}
	branches := make([]ref.Name, len(names))
	for i, name := range names {
		if branches[i], err = ref.ParseName(name); err != nil {
			return err
		}
	}
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		b, err := backup.BundleFor(ctx, r.Inside(), cli.OpenFolder(filepath.Dir(path)), filepath.Base(path), recipients, branches...)
		if err != nil {
			return err
		}
		return a.UI.Result(BundleJSON{path, len(b.Branches), len(b.Tags), b.Objects, b.Bytes},
			"Wrote %s and %s, %s in %s, into %s\n", cli.Count(len(b.Branches), "branch", "branches"), cli.Count(len(b.Tags), "tag", ""),
			cli.Count(b.Objects, "object", ""), ui.Bytes(b.Bytes), path)
	})
}

func (a Commands) verifyBundle(ctx context.Context, typed string) error {
	_, path, err := a.openArchive(typed)
	if err != nil {
		return err
	}
	return places.WithRepository(ctx, a.App, path, func(r *repo.Repo) error {
		f, err := r.Fsck(ctx)
		if err != nil {
			return err
		}
		if len(f.Problems) > 0 {
			return errors.Join(a.printFsck(f), damagedError(len(f.Problems)))
		}
		return a.verifyIn(ctx, r, repo.VerifyRequest{All: true})
	})
}
