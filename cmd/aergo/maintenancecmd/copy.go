package maintenancecmd

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
)

// CopiedJSON is the result of aergo copy.
type CopiedJSON struct {
	From string `json:"from"`
	To   string `json:"to"`
}

const aboutCopy = `Copy a whole repository, with its branches, tags, stored files, proposals,
people, permissions, protections and erasures. It may be in use.

FROM and TO can each be a folder, git+URL, s3://BUCKET/PATH, the address of a
repository on a host, or a backup. FROM can also be the name of a remote. TO is
a backup if its name ends in .backup.

Nothing is overwritten, and the copy appears only when it is complete. Clones go
on with it after aergo remote set-url origin TO.

The copy has the same owner and encryption, unless FROM or TO is a host. A host
owns what it gets, and you administer that. You own what you take from a host,
and it is encrypted for you if the host encrypts it.`

// Copy returns the command aergo copy.
func (a Commands) Copy() *cobra.Command {
	var group string
	c := &cobra.Command{
		Use:   "copy FROM TO",
		Short: "Copy a whole origin to another place",
		Long:  aboutCopy,
		Example: `  aergo copy origin git+https://example.org/team/prices.git
  aergo copy /mnt/team/prices https://tables.example.org/prices
  aergo copy s3://ledgers/prices /mnt/team/prices --group staff
  aergo copy origin prices.backup`,
		Args: cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error { return a.copy(c.Context(), args[0], args[1], group) },
	}
	c.Flags().StringVar(&group, "group", "", "give the copy of a shared folder to the Unix `GROUP`")
	c.Flags().BoolVar(&a.Encrypt, "encrypt", false, "encrypt the copy of a repository on a host")
	places.DecryptFlag(c, a.App)
	return c
}

func (a Commands) copy(ctx context.Context, typedFrom, typedTo, groupName string) error {
	group, err := cli.ParseGroup("copy", groupName)
	if err != nil {
		return err
	}
	from, err := places.Resolve(ctx, a.App, typedFrom)
	if err != nil {
		return err
	}
	to, err := places.Resolve(ctx, a.App, typedTo)
	if err != nil {
		return err
	}
	isBackup := filepath.IsAbs(to) && strings.HasSuffix(typedTo, ".backup")
	if _, err := os.Lstat(to); err == nil && isBackup {
		return cli.WithHint("choose another name; to replace a backup, run aergo backup FILE --of PLACE", fmt.Errorf("%s: %w", to, fs.ErrExist))
	}

	closing := ""
	err = places.With(ctx, a.App, from, func(s places.Source) (err error) {
		if s.IsClone() {
			a.UI.Warn("%s is a clone, which lacks its origin's people, proposals and protections; aergo copy origin TO copies those", ui.Clean(from))
		}
		closing = s.HowToClose()
		if isBackup {
			_, err = s.BackUpToFile(ctx, to)
		} else {
			_, err = s.CopyTo(ctx, to, group)
		}
		return err
	})
	if err != nil {
		return err
	}

	text := fmt.Sprintf("Copied %s to %s\n", ui.Clean(from), ui.Clean(to))
	if !isBackup {
		a.WarnIfSynced(to)
		text += "\nTo go on there, everybody runs in their clone:\n  aergo remote set-url origin " + ui.Clean(cli.ShellWord(to)) + "\n"
	}
	if !isBackup && closing != "" {
		text += "\nThe old place still takes syncs, and tells nobody of the new one. To close it:\n  " + ui.Clean(closing) + "\n"
	}
	return a.UI.Result(CopiedJSON{from, to}, "%s", text)
}
