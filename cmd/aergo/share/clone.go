package share

import (
	"cmp"
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/ref"
	"aergo/repo/store/backend"
)

// copyFromBytes is the size of history at or above which a clone of the user's own folder copies the blocks
// and executes them only later. Executing a smaller history right away adds no noticeable wait.
const copyFromBytes = 8 << 20

const aboutClone = `Copy a repository with its branches and tags, and remember it as the remote
origin. You own the clone and may commit to it. Your commits go back by a push,
or by a pull on the other side.

REPOSITORY is an address, a link from aergo invite, or the path of a repository,
bundle or backup. It can also be IDENTITY/NAME@NETWORK, a name registered in a
network; NETWORK is that network's address or its local name (see aergo network
known). The name is looked up only once.

clone replays and checks every commit, unless REPOSITORY is a large one in a
folder that only you can write. On the same file system such a clone shares that
folder's files, so it takes no time or space. It is not a second copy of your
data unless you clone with --verify.

Three options download less, and can be combined. --depth fetches and verifies
the last commits of each branch, and only the headers of older ones; aergo fetch
--depth or --unshallow fetches more. --at fetches one branch, up to a revision.
--filter fetches only some tables; such a clone is verified by proofs and is
read-only.

With --files none, the contents of stored files are fetched only when aergo file
get needs them. With --files '*.png', the matching contents are fetched at once.
Later pulls do the same.`

// Clone returns the command aergo clone.
func (a Commands) Clone() *cobra.Command {
	var branch, origin, filter string
	var req repo.CloneRequest
	var noFiles, verify bool
	c := &cobra.Command{
		Use:   "clone REPOSITORY [DIR]",
		Short: "Copy a repository into a new folder",
		Long:  aboutClone,
		Example: `  aergo clone ../ledger
  aergo clone ben/stock@shop.example:7846/registry
  aergo clone /srv/ledger mine --branch feature
  aergo clone ../ledger recent --depth 10
  aergo clone ../ledger old --at v1
  aergo clone ../ledger some --filter table=accounts,rates`,
		Args:              cli.ExpectArgs(1, 2),
		ValidArgsFunction: network.New(a.App).CompleteNetworkName,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if c.Flags().Changed("depth") && req.Depth == 0 {
				return cli.Usagef("aergo clone --depth 1 fetches only the newest commit", "clone: --depth must be at least 1")
			}
			if c.Flags().Changed("at") && req.At == "" {
				return cli.Usagef("aergo clone --at v1 ends the clone at the tag v1", "clone: --at needs a revision, but is empty")
			}
			if req.Tables, err = filteredTables(filter); err != nil {
				return err
			}
			if req.Files == "all" {
				req.Files = ""
			}
			req.Branch, req.Remote = ref.Name(branch), ref.Name(origin)
			req.Decrypt = c.Flags().Changed("encrypt") && !a.Encrypt
			if !verify {
				req.CopyFromBytes = copyFromBytes
			}
			return a.clone(c.Context(), args[0], cli.Arg(args, 1), req, noFiles)
		},
	}
	c.Flags().StringVarP(&branch, "branch", "b", "", "check out `BRANCH` (default: the remote's current branch)")
	c.Flags().StringVarP(&origin, "origin", "o", "", "name the remote `NAME` (default: origin)")
	c.Flags().Uint64Var(&req.Depth, "depth", 0, "fetch only the last `N` commits of each branch in full")
	c.Flags().StringVar(&req.At, "at", "", "fetch the history only up to `REV`")
	c.Flags().StringVar(&req.Files, "files", "all", "fetch the contents of `all` stored files, of none, or of those that match a pattern")
	c.Flags().BoolVar(&noFiles, "no-files", false, "never write working files in this clone")
	c.Flags().BoolVar(&verify, "verify", false, "replay every commit now, also from your own folder")
	c.Flags().BoolVar(&a.Encrypt, "encrypt", false, "encrypt the stored data (default: if REPOSITORY is encrypted)")
	c.Flags().StringVar(&filter, "filter", "", "fetch only some tables: `table=NAME[,NAME...]`")
	return c
}

// defaultCloneName returns the folder name of a clone if the user gives none.
func (a Commands) defaultCloneName(repository string) string {
	if n, ok := network.New(a.App).NetworkName(repository); ok {
		return n.Name
	}
	if at, err := a.StoreAddress(repository); err == nil && at.Carrier != "" {
		return backend.NameOf(at)
	}
	name := filepath.Base(strings.TrimSuffix(strings.TrimSuffix(filepath.ToSlash(repository), "/"), "/"+cli.RepositoryFolder))
	if info, err := a.Stat(repository); err == nil && durable.IsFile(info) { // a bundle or a backup
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	return name
}

// filteredTables returns the tables that a filter names.
func filteredTables(filter string) ([]string, error) {
	if filter == "" {
		return nil, nil
	}
	names, ok := strings.CutPrefix(filter, "table=")
	if !ok || names == "" {
		return nil, cli.Usagef("for example: aergo clone --filter table=accounts,rates", "clone: --filter %q names no tables", filter)
	}
	return strings.Split(names, ","), nil
}

// sourceHint returns the hint for a source of a clone at which there is no repository.
func sourceHint(typed string) string {
	first, _, _ := strings.Cut(typed, "/")
	if _, port, err := net.SplitHostPort(first); err == nil && port != "" && strings.Trim(port, "0123456789") == "" {
		return "for a repository that a daemon serves, run aergo clone " + ui.Clean(cli.ShellWord("aergo://"+typed))
	}
	return "give the repository's folder or address; aergo init DIR creates a new repository"
}

// clone copies the repository at from into the folder dir, or into a folder of its name if dir is empty.
func (a Commands) clone(ctx context.Context, from, dir string, req repo.CloneRequest, noFiles bool) error {
	for _, name := range []ref.Name{req.Branch, req.Remote} {
		if name == "" {
			continue
		}
		if err := name.Check(); err != nil {
			return err
		}
	}
	link, isLink := invite.ParseLink(from)
	if isLink {
		name, err := a.repositoryOfLink(ctx, link, dir)
		if err != nil {
			return err
		}
		from = link.Origin + "/" + name
	}
	dir = cmp.Or(dir, a.defaultCloneName(from))

	var err error
	if n, ok := network.New(a.App).NetworkName(from); ok {
		req.Named, err = network.New(a.App).Resolve(ctx, n)
	} else {
		req.From, err = a.Address(from)
	}
	if err != nil {
		return err
	}
	var made repo.CloneResult
	var commit string
	a.Source = req.From
	path, err := a.InNewRepository(ctx, dir, func(path string, opts repo.Options) error {
		if isLink { // only now, so that a folder in the way does not use the link up
			if _, err := a.acceptLink(ctx, link, ""); err != nil {
				return err
			}
		}
		r, cloned, err := repo.Clone(ctx, cli.OpenFolder(path), opts, req)
		if errors.Is(err, repo.ErrNoRepository) {
			return cli.WithDefaultHint(sourceHint(from), err)
		}
		if err != nil {
			return err
		}
		made, commit = cloned, cli.CommitName(ctx, r, cloned.Head)
		return r.Close()
	})
	if err != nil {
		return err
	}
	a.WarnIfSynced(path)
	if info, err := a.Stat(from); err == nil && info.IsDir() && a.SyncClient(from) != "" {
		a.UI.Warn("%s syncs %s, and hides commits if two machines push there at once", a.SyncClient(from), from)
	}
	if err := tables.New(a.App).CloneFiles(ctx, path, noFiles); err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(cli.ClonedShape(path, made))
	}
	branches := max(1, uint64(len(made.Branches))) // a clone made with --at may list no remote branch
	a.UI.Printf("Cloned %s and %s into %s, on branch %s at %s\n", cli.Count(branches, "branch", "branches"),
		cli.Count(len(made.Tags), "tag", ""), path, made.Branch, commit)
	a.PrintUnexecuted(made.Unexecuted)
	a.PrintLacking(made.Lacking)
	return nil
}
