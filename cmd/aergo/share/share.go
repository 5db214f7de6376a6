package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/ref"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
	"aergo/worktree/disk"
)

const aboutShare = `Share the repository through a folder on a shared disk. The people whom you
invite clone it, and merge by pushing with their own keys. No daemon is needed,
and no private key is stored there.

FOLDER receives all commits and the Directory, which holds the permissions. This
repository then becomes a clone of FOLDER, with the remote name origin. If
FOLDER is this repository's own folder, it is shared in place. FOLDER can also
be s3://BUCKET/PATH; git+URL, for a branch of its own in any git remote; or
site://FOLDER, for plain files that a web server can publish.

The files there belong to a Unix group, which can read and write them regardless
of the umask. Without --group, it is the default group of a new folder there.

Without FOLDER, list the people who have access.`

// LocationJSON describes the shared location that aergo share has created.
type LocationJSON struct {
	Place  string `json:"place"`
	Remote string `json:"remote,omitempty"` // omitted if the repository is shared in place
	Group  string `json:"group,omitempty"`  // omitted if files have no Unix group there

	isEncrypted bool
}

// Share returns the command aergo share, with its subcommands add and remove.
func (a Commands) Share() *cobra.Command {
	var name, group string
	var force bool
	c := &cobra.Command{
		Use:   "share [FOLDER]",
		Short: "Share the repository through a folder",
		Long:  aboutShare,
		Example: `  aergo share /mnt/team/prices --group staff
  aergo share git+https://example.org/team/prices.git
  aergo share add ben 4f0c...
  aergo share remove ben
  aergo share`,
		Args: cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && group != "":
				return cli.Usagef("for example: aergo share FOLDER --group "+cli.ShellWord(group), "share: --group needs a folder")
			case len(args) == 0:
				return a.showPeople(c.Context(), ref.Name(name))
			}
			if err := a.checkNotSynced(args[0]); err != nil && !force {
				return err
			}
			return a.share(c.Context(), args[0], ref.Name(cmp.Or(name, string(repo.DefaultRemote))), group)
		},
	}
	c.PersistentFlags().StringVar(&name, "remote", "", "use the remote `NAME` for the shared folder (default: origin)")
	c.Flags().StringVar(&group, "group", "", "give the files to the Unix `GROUP`")
	c.Flags().BoolVar(&force, "force", false, "use a folder that a program such as Dropbox syncs")
	c.AddCommand(a.addPerson(&name), a.removePerson(&name))
	return c
}

func (a Commands) share(ctx context.Context, typed string, name ref.Name, groupName string) error {
	if err := a.checkDestination(typed, groupName); err != nil {
		return err
	}

	group, err := cli.ParseGroup("share", groupName)
	if err != nil {
		return err
	}
	address, err := a.Address(typed)
	if err != nil {
		return err
	}
	own, err := a.Find()
	if err != nil {
		return err
	}

	made, to := LocationJSON{Place: address, Remote: string(name)}, sharing.Destination{Address: address, Remote: name}
	err = a.WithFolder(ctx, func(r *repo.Repo) (err error) {
		if disk.IsSameFile(own, filepath.Join(address, cli.RepositoryFolder)) {
			made, err = shareInPlace(ctx, r, own, group)
		} else {
			err = a.move(ctx, r, to, group)
		}
		made.isEncrypted = r.Inside().Cipher() != nil
		return err
	})
	if err != nil {
		return err
	}

	info, err := os.Stat(filepath.Join(made.Place, cli.RepositoryFolder))
	if err != nil || durable.GroupOf(info) == durable.KeepGroup { // an object store, or a system without groups
		return a.printDestination(made)
	}

	if info.Mode()&fs.ModeSetgid == 0 {
		defer a.UI.Note("this disk has no Unix permissions, so its own settings decide who can read and write the folder")
		return a.printDestination(made)
	}

	made.Group = nameOfGroup(durable.GroupOf(info))
	if groupName == "" && durable.GroupOf(info) == os.Getgid() {
		defer a.UI.Note("if the others are not in the group %s, choose another: aergo -C %s share . --group GROUP",
			made.Group, cli.ShellWord(made.Place))
	}
	return a.printDestination(made)
}

// checkDestination rejects an argument that is unlikely to be a folder or an object store, and --group for an
// object store.
func (a Commands) checkDestination(typed, groupName string) error {
	if _, err := a.Address(typed); errors.Is(err, bucket.ErrAddress) {
		return err
	}
	_, missing := a.Stat(typed)
	switch isStore := backend.IsStore(typed); {
	case isStore && groupName != "":
		return cli.Usagef("leave out --group", "share: files in an object store have no group")
	case strings.HasPrefix(typed, "http") && strings.Contains(typed, "://") && !strings.Contains(typed, "@"):
		return cli.Usagef("for a git host, run aergo share "+cli.ShellWord("git+"+typed)+"; for a host with aergo's daemon, aergo create ADDRESS",
			"share: %q is not a folder", typed)
	case !isStore && strings.Contains(typed, "://"):
		return cli.Usagef("name a folder, git+URL or s3://BUCKET/PATH; to serve this repository: aergo daemon", "share: %q is not a folder", typed)
	case typed == "" || !isStore && missing != nil && !strings.ContainsAny(typed, `/\`): // a bare word, such as "list" or a person's name
		hint := "aergo share lists the people, and aergo invite NAME adds one; to share through a new folder, write " + cli.ShellWord("./"+typed)
		return cli.Usagef(hint, "share: %q is neither a command nor a folder", typed)
	}
	return nil
}

// checkNotSynced refuses a folder that a sync client copies between machines.
func (a Commands) checkNotSynced(typed string) error {
	client := a.SyncClient(typed)
	if client == "" || strings.Contains(typed, "://") {
		return nil
	}
	return cli.Usagef("use a network drive, s3://BUCKET/PATH or aergo daemon; if only one machine will ever push, run aergo share --force "+
		cli.ShellWord(typed), "share: %s syncs %s, so pushes from two machines would overwrite each other", client, typed)
}

// shareInPlace shares a repository without moving it. own is the path of its repository folder.
func shareInPlace(ctx context.Context, r *repo.Repo, own string, group int) (LocationJSON, error) {
	if err := sharing.InPlace(ctx, r.Inside()); err != nil {
		return LocationJSON{}, err
	}

	switch at, err := backend.StoreOf(own); {
	case err != nil:
		return LocationJSON{}, err
	case at != nil:
		return LocationJSON{Place: at.String()}, nil
	}
	return LocationJSON{Place: filepath.Dir(own)}, sharing.GiveToGroup(own, group)
}

// moveToStore checks an object store, and moves the repository there.
func (a Commands) moveToStore(ctx context.Context, r *repo.Repo, to sharing.Destination) error {
	at, err := backend.ParseStored(to.Address)
	if err != nil {
		return err
	}
	if err := backend.CheckServer(ctx, at); err != nil {
		return err
	}
	here, err := a.Path(".")
	if err != nil {
		return err
	}

	files := backend.OpenRemote(at, bucket.Options{GitFolder: here}, nil)
	to.Files = files
	return errors.Join(sharing.Move(ctx, r.Inside(), to), files.Close())
}

// move moves the repository to a shared folder or an object store.
func (a Commands) move(ctx context.Context, r *repo.Repo, to sharing.Destination, group int) error {
	if err := sharing.CheckMove(ctx, r.Inside(), to); err != nil {
		return err
	}
	before, err := r.Directory(ctx)
	if err != nil {
		return err
	}

	if backend.IsStore(to.Address) {
		err = a.moveToStore(ctx, r, to)
	} else {
		err = a.moveToFolder(ctx, r, to, group)
	}

	if err == nil && !to.IsFork && len(before.Grants) > 0 {
		a.UI.Note("the permissions have moved to the shared folder; if people still push here or use a daemon here, run aergo directory adopt")
	}
	return err
}

// moveToFolder creates the destination folder, and moves the repository there. If that fails, the new folder
// is removed.
func (a Commands) moveToFolder(ctx context.Context, r *repo.Repo, to sharing.Destination, group int) error {
	_, err := os.Stat(to.Address)
	isNew := errors.Is(err, fs.ErrNotExist)
	files, err := a.InNewRepository(ctx, to.Address, func(files string, opts repo.Options) error {
		if err := sharing.RestrictToGroup(files, isNew, group); err != nil {
			return err
		}
		to.Files, to.Lock = cli.OpenFolder(files), opts.Lock
		return sharing.Move(ctx, r.Inside(), to)
	})
	if err != nil {
		return err
	}

	if err := tables.New(a.App).CloneFiles(ctx, files, true); err != nil {
		return err
	}
	return sharing.GiveToGroup(files, group)
}

// nameOfGroup returns the name of a Unix group, or its number if it has none.
func nameOfGroup(group int) string {
	number := strconv.Itoa(group)
	if g, err := user.LookupGroupId(number); err == nil {
		return g.Name
	}
	return number
}

func (a Commands) printDestination(made LocationJSON) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(made)
	}

	text, flag := "Shared in "+ui.Clean(made.Place), ""
	if made.Group != "" {
		text += " with the group " + ui.Clean(made.Group)
	}
	if made.Remote != "" {
		text += fmt.Sprintf("; this repository is now a clone of it, with the remote %s", made.Remote)
	}
	if made.Remote != "" && made.Remote != string(repo.DefaultRemote) {
		flag = " --remote " + made.Remote
	}

	if made.isEncrypted {
		text += "\n\nIt is encrypted. First each of the others sends you the output of:\n  aergo encryption key\nYou let them decrypt it:\n"
		folder := ui.Clean(cli.ShellWord(made.Place))
		if backend.IsStore(made.Place) {
			text, folder = text+"  aergo init --store "+folder+" DIR\n", "DIR"
		}
		text += "  aergo -C " + folder + " encryption add RECIPIENT"
	}

	a.UI.Printf(`%s

Each of the others clones it, asks for access there, and tells you the printed code:
  aergo clone %s
  aergo invite --request
You then let them in:
  aergo invite NAME --accept CODE%s
`, text, ui.Clean(cli.ShellWord(made.Place)), flag)
	return nil
}
