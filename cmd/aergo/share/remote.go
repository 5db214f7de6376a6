package share

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/repo/store/backend"
)

// RemoteJSON is a remote.
type RemoteJSON struct {
	Name     string       `json:"name"`
	URL      string       `json:"url"`
	Branches []shape.Name `json:"branches"` // as last seen
	Removed  bool         `json:"removed,omitempty"`
}

// ConflictJSON is a tag that points to different blocks in two repositories.
type ConflictJSON struct {
	Tag    string      `json:"tag"`
	Ours   object.Hash `json:"ours"`
	Theirs object.Hash `json:"theirs"`
}

// ConflictShapes returns the JSON form of tags that differ between two repositories.
func ConflictShapes(list []repo.TagConflict) []ConflictJSON {
	return lists.Map(list, func(c repo.TagConflict) ConflictJSON { return ConflictJSON{string(c.Name), c.Ours, c.Theirs} })
}

// RemoteAndBranch splits REPOSITORY:BRANCH. Either part may be missing, and a colon inside a path or an
// address belongs to the repository. The two may also be separate arguments, as in git.
func (a Commands) RemoteAndBranch(args []string) (remote string, branch ref.Name) {
	if len(args) > 0 && backend.CheckNotGit(args[0], "") != nil { // its colon is git's
		return args[0], ""
	}
	if here, err := a.Path("."); err == nil && len(args) > 0 {
		args = append([]string{backend.Expand(args[0], here)}, args[1:]...)
	}
	return remoteAndBranch(args, func(path string) bool {
		info, err := a.Stat(path)
		return err == nil && info.IsDir()
	})
}

func remoteAndBranch(args []string, isFolder func(path string) bool) (remote string, branch ref.Name) {
	switch len(args) {
	case 0:
		return "", ""
	case 2:
		return args[0], ref.Name(args[1])
	}
	typed, first := args[0], 0
	if _, rest, found := strings.Cut(typed, "://"); found {
		path := strings.IndexByte(rest, '/') // a colon before the path introduces the port
		if path < 0 {
			return typed, ""
		}
		first = len(typed) - len(rest) + path
	}
	for at := first; at < len(typed); at++ {
		if typed[at] != ':' {
			continue
		}
		name, err := ref.ParseName(typed[at+1:])
		if err != nil {
			continue
		}
		// In a path, the text after the colon may be a branch or more folders. Ask the file system.
		isPath := first == 0 && strings.ContainsAny(typed[:at], `/\`) && strings.Contains(string(name), "/")
		if !isPath || isFolder(typed[:at]) && !isFolder(typed) {
			return typed[:at], name
		}
	}
	return typed, ""
}

// Remote returns the command aergo remote.
func (a Commands) Remote() *cobra.Command {
	list := &cobra.Command{
		Use:   "list",
		Short: "List the remotes",
		Args:  cli.ExpectArgs(0, 0),
		RunE:  a.InRepository(a.listRemotes),
	}
	add := &cobra.Command{
		Use:   "add NAME REPOSITORY",
		Short: "Add a remote: a name for another repository",
		Args:  cli.ExpectArgs(2, 2),
		RunE:  a.InRepository(a.addRemote),
	}
	rm := &cobra.Command{
		Use:               "rm NAME",
		Aliases:           []string{"remove"},
		Short:             "Remove a remote",
		Args:              cli.ExpectArgs(1, 1),
		ValidArgsFunction: a.Complete(RemoteNames),
		RunE:              a.InRepository(a.removeRemote),
	}
	getURL := &cobra.Command{
		Use: "get-url NAME", Short: "Print the address of a remote", Hidden: true,
		Args: cli.ExpectArgs(1, 1), RunE: a.InRepository(a.printAddress),
	}
	setURL := &cobra.Command{
		Use:               "set-url NAME REPOSITORY",
		Short:             "Give a remote another address",
		Args:              cli.ExpectArgs(2, 2),
		ValidArgsFunction: a.completeRemoteThenPath,
		RunE:              a.InRepository(a.setAddress),
	}
	c := cli.NewGroup("remote", "List, add or remove remotes", "List, add or remove remotes. Without a subcommand, list them.",
		list, add, rm, getURL, setURL)
	c.Example = "  aergo remote\n  aergo remote add ada ../ada\n  aergo remote set-url ada /mnt/team/ada\n  aergo remote rm ada"
	c.RunE = list.RunE
	return c
}

// RemoteNames completes the names of remotes.
func RemoteNames(ctx context.Context, r repo.API) []string {
	all, _ := r.Remotes(ctx)
	return lists.Map(all, func(x repo.RemoteInfo) string { return string(x.Name) })
}

func (a Commands) listRemotes(ctx context.Context, r repo.API, _ []string) error {
	all, err := r.Remotes(ctx)
	if err != nil {
		return err
	}
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
	for _, x := range all {
		t.Item(remoteShape(x), string(x.Name), x.URL, cli.Count(len(x.Branches), "branch", "branches"))
	}
	t.Close()
	return nil
}

func (a Commands) printAddress(ctx context.Context, r repo.API, args []string) error {
	return a.printRemote(ctx, r, args[0], "")
}

func (a Commands) printRemote(ctx context.Context, r repo.API, name, prefix string) error {
	all, err := r.Remotes(ctx)
	for _, x := range all {
		if string(x.Name) == name {
			return a.UI.Result(remoteShape(x), "%s%s\n", prefix, ui.Clean(x.URL))
		}
	}
	return cmp.Or(err, fmt.Errorf("remote %q: %w", name, repo.ErrNoRemote))
}

func (a Commands) completeRemoteThenPath(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveDefault
	}
	return a.Complete(RemoteNames)(c, args, typed)
}

func (a Commands) setAddress(ctx context.Context, r repo.API, args []string) error {
	if args[1] == "" { // as a path, it would be the current folder
		return cli.Usagef("usage: aergo remote set-url NAME REPOSITORY", "remote set-url: the address is empty")
	}
	url, err := a.Address(args[1])
	if err != nil {
		return err
	}
	if err := r.SetRemoteURL(ctx, ref.Name(args[0]), url); err != nil {
		return err
	}
	return a.printRemote(ctx, r, args[0], "Remote "+args[0]+" is now at ")
}

func remoteShape(x repo.RemoteInfo) RemoteJSON {
	out := RemoteJSON{Name: string(x.Name), URL: x.URL, Branches: []shape.Name{}}
	for _, b := range x.Branches {
		out.Branches = append(out.Branches, shape.Name{Name: string(b.Name), Block: b.Head})
	}
	return out
}

func (a Commands) addRemote(ctx context.Context, r repo.API, args []string) error {
	parsed, err := ref.ParseName(args[0])
	if err != nil {
		return err
	}
	url, err := a.Address(args[1])
	if err != nil {
		return err
	}
	if err := r.AddRemote(ctx, parsed, url); err != nil {
		return err
	}
	return a.UI.Result(RemoteJSON{Name: args[0], URL: url, Branches: []shape.Name{}}, "Added remote %s at %s\n", parsed, ui.Clean(url))
}

func (a Commands) removeRemote(ctx context.Context, r repo.API, args []string) error {
	parsed, err := ref.ParseName(args[0])
	if err != nil {
		return err
	}
	gone, err := r.RemoveRemote(ctx, parsed)
	if err != nil {
		return err
	}
	out := remoteShape(gone)
	out.Removed = true
	return a.UI.Result(out, "Removed remote %s at %s\n", parsed, ui.Clean(gone.URL))
}
