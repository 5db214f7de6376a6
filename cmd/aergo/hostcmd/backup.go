package hostcmd

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/backup"
	"aergo/server/hostbackup"
)

func (a *commands) backup() *cobra.Command {
	var keep int
	c := &cobra.Command{
		Use:   "backup DIR",
		Short: "Back up the whole host while it runs",
		Long: `Back up a whole host: all repositories, the people with their keys and tokens,
the state of schedules and webhooks, the daemon's key, the keys in AERGO_HOME,
and the settings with the files that they name.

Each backup in DIR copies only what the earlier ones lack, and is checked as a
whole. Run it with the daemon's AERGO_HOME; it fails if a key that the host
needs is missing. --keep counts only backups that can be restored, and aergo
backup verify DIR checks them later.

Anyone who can read DIR can sign as the host and as all its people, so protect
it like the host itself.`,
		Example: "  aergo daemon backup /var/backups/aergo --keep 30",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if keep < 0 {
				return cli.Usagef("aergo daemon backup DIR --keep 30 keeps the newest 30", "backup: --keep must not be negative")
			}
			return a.copyHost(c.Context(), args[0], keep)
		},
	}
	c.Flags().IntVar(&keep, "keep", 0, "keep the newest `N` backups (default: all)")
	return c
}

func (a *commands) copyHost(ctx context.Context, typed string, keep int) error {
	into, err := a.Path(typed)
	if err != nil {
		return err
	}
	h, err := a.open()
	if err != nil {
		return err
	}
	if below, err := filepath.Rel(resolveLinks(h.Root), resolveLinks(into)); err == nil && filepath.IsLocal(below) {
		return cli.Usagef("choose a place outside it, as in aergo daemon backup /var/backups/aergo",
			"backup: %s is inside the folder that the daemon serves, and would be lost with it", typed)
	}

	what := hostbackup.Host{
		Root: h.Root, Home: h.user.Home, Identity: h.user.Identity, Keys: h.user.Keys(), Settings: h.Settings, Repositories: h, Note: h.note,
	}
	made, err := hostbackup.Make(ctx, what, filepath.Clean(into), keep, a.Now())
	count := cli.Count(made.Repositories, "repository", "repositories")
	if err != nil {
		if made.Path != "" {
			a.UI.Note("the backup %s is complete, with the host and %s", made.Path, count)
		}
		return err
	}
	return a.UI.Result(made, "Copied and checked the host and %s, %s, %s of it new, into %s\n",
		count, ui.Bytes(made.Bytes), ui.Bytes(made.CopiedBytes), made.Path)
}

// resolveLinks follows the symbolic links in the part of a path that exists.
func resolveLinks(path string) string {
	path = filepath.Clean(path)
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if filepath.Dir(path) == path {
		return path
	}
	return filepath.Join(resolveLinks(filepath.Dir(path)), filepath.Base(path))
}

func (a *commands) restore() *cobra.Command {
	return &cobra.Command{
		Use:   "restore BACKUP",
		Short: "Restore a whole host from a backup",
		Long: `Restore a host into an empty root, and its keys into AERGO_HOME. BACKUP is a
folder written by aergo daemon backup, in which case the newest backup is used,
or one of the archives in it. Every file is checked, and nothing is overwritten.
Settings files from outside AERGO_HOME go into AERGO_HOME/settings, and the
output says where they belong.

A repository whose copy is damaged is left out: the rest is restored, and the
command exits with 5. If it is interrupted, run it again to continue; the daemon
does not start until then.

Anyone who was revoked after the backup has access again. Revoke them before you
start the daemon.`,
		Example: "  aergo daemon restore /var/backups/aergo\n  aergo daemon restore /var/backups/aergo/00000017.tar --root /srv/ledgers",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.restoreHost(c.Context(), args[0]) },
	}
}

func (a *commands) restoreHost(ctx context.Context, typed string) error {
	from, err := a.Path(typed)
	if err != nil {
		return err
	}
	location, err := a.find(a.config, a.root)
	if err != nil {
		return err
	}
	user, err := a.SilentUser()
	if err != nil {
		return err
	}

	out, err := hostbackup.Restore(ctx, from, location.Root, user.Home)
	if err != nil && len(out.Damaged) == 0 {
		return err
	}
	for _, name := range out.Nodes {
		a.UI.Note("before you start the daemon: %s is a node of a network; %s", ui.Clean(name), backup.DelegateWarning)
	}
	if a.UI.JSON {
		return errors.Join(a.UI.PrintJSON(out), err)
	}

	for _, d := range out.Damaged {
		a.UI.Note("%s is left out: %s", ui.Clean(d.Name), ui.Clean(d.Problem))
		if d.Intact != "" {
			a.UI.Note("another copy of it is intact: aergo backup restore %s %s", ui.Clean(d.Intact), ui.Clean(filepath.Join(out.Root, d.Name)))
		}
	}
	if out.Identity != user.Identity {
		a.UI.Note("the daemon ran as %[1]s: start it with AERGO_IDENTITY=%[1]s", ui.Clean(out.Identity))
	}
	for _, at := range slices.Sorted(maps.Keys(out.Settings)) {
		a.UI.Note("copy %s to %s", ui.Clean(at), ui.Clean(out.Settings[at]))
	}
	count := cli.Count(out.Repositories, "repository", "repositories")
	a.UI.Printf("Restored the host and %s into %s, as they were at %s\n", count, out.Root, out.Made.Format(time.RFC3339))
	return err
}
