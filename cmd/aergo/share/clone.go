package share

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/tables"
	"aergo/repo"
	"aergo/repo/ref"
)

// copyFromBytes is the size from which a history is copied first and executed later: a smaller one is
// executed in the time that somebody waits for a clone anyway.
const copyFromBytes = 8 << 20

const aboutClone = `Make a repository of your own with the branches and tags of another, which it remembers as
the remote origin. You own the clone and may write there; what you make comes back by a
push, or by a pull on the other side.

REPOSITORY is a path, which may be that of a bundle or a backup, an address, or
IDENTITY/NAME@NETWORK: a name in the Directory of a network. NETWORK is that network's address,
or its name here (aergo network known). The clone remembers where the repository is, and does not
ask the network again.

A history of more than a few megabytes is copied first: hashes, signatures and rights are
checked, and the blocks are executed by the first aergo verify, by a daemon, or before the clone
passes anything on. Until then the status says so. --verify executes them at once.

A clone of your own repository in the same file system shares its files, which takes neither time
nor room. It is not a second copy of your data, unless you clone with --verify.

Three flags fetch less, and can be combined. With --depth the last blocks of each branch are
whole and verified by execution; older blocks have only their headers, until aergo fetch
--depth or --unshallow brings more. With --at the clone has one branch, which ends at a revision
of the other repository. With --filter it has the rows of some tables: it can be read, is
verified by proof and executes nothing, so it takes no changes.

With --files none the clone has the names of stored files, and fetches their contents when aergo
file get asks for it. With --files '*.png' it has those that the pattern names. Later pulls do
the same.`

// Clone returns the command aergo clone.
func (a Commands) Clone() *cobra.Command {
	var branch, origin, filter string
	var req repo.CloneRequest
	var noFiles, verify bool
	c := &cobra.Command{
		Use:   "clone REPOSITORY [DIR]",
		Short: "Make a repository of your own from another",
		Long:  aboutClone,
		Example: `  aergo clone ../ledger
  aergo clone ben/stock@shop.example:7846/registry
  aergo clone /srv/ledger mine --branch feature
  aergo clone ../ledger recent --depth 10
  aergo clone ../ledger old --at v1
  aergo clone ../ledger some --filter table=accounts,rates`,
		Args:              cli.ExpectArgs(1, 2),
		ValidArgsFunction: network.New(a.App).CompleteNetworkName,
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("depth") && req.Depth == 0 {
				return cli.Usagef("aergo clone --depth 1 takes the newest block", "clone: --depth is 1 or more")
			}
			if c.Flags().Changed("at") && req.At == "" {
				return cli.Usagef("aergo clone --at v1 ends the clone at the tag v1", "clone: --at takes a revision")
			}
			var err error
			if req.Tables, err = filteredTables(filter); err != nil {
				return err
			}
			if req.Files == "all" {
				req.Files = ""
			}
			req.Branch, req.Remote = ref.Name(branch), ref.Name(origin)
			if !verify {
				req.CopyFromBytes = copyFromBytes
			}
			return a.clone(c.Context(), args[0], cmp.Or(cli.Arg(args, 1), a.defaultCloneName(args[0])), req, noFiles)
		},
	}
	c.Flags().StringVarP(&branch, "branch", "b", "", "check out `BRANCH` (default: what is checked out there)")
	c.Flags().StringVarP(&origin, "origin", "o", "", "call the remote `NAME` (default: origin)")
	c.Flags().Uint64Var(&req.Depth, "depth", 0, "fetch the last `N` blocks of each branch in full, and only the headers of older ones")
	c.Flags().StringVar(&req.At, "at", "", "end at a `REV` of the other repository: fetch nothing later")
	c.Flags().StringVar(&req.Files, "files", "all", "fetch the contents of `all` stored files, of none, or of those that match a pattern")
	c.Flags().BoolVar(&noFiles, "no-files", false, "write no working files, now or later")
	c.Flags().BoolVar(&verify, "verify", false, "execute every block now, however large the history is")
	c.Flags().StringVar(&filter, "filter", "", "fetch the rows of some tables: `table=NAME[,NAME...]`")
	return c
}

// defaultCloneName returns what the clone of a repository is called if nobody says so.
func (a Commands) defaultCloneName(repository string) string {
	if n, ok := network.New(a.App).NetworkName(repository); ok {
		return n.Name
	}
	name := filepath.Base(strings.TrimSuffix(strings.TrimSuffix(repository, "/"), "/"+cli.RepositoryFolder))
	if info, err := a.Stat(repository); err == nil && info.Mode().IsRegular() { // a bundle or a backup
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
		return nil, cli.Usagef("aergo clone --filter table=accounts,rates", "clone: --filter %q names no tables", filter)
	}
	return strings.Split(names, ","), nil
}

func (a Commands) clone(ctx context.Context, from, dir string, req repo.CloneRequest, noFiles bool) error {
	for _, name := range []ref.Name{req.Branch, req.Remote} {
		if name == "" {
			continue
		}
		if err := name.Check(); err != nil {
			return err
		}
	}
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
	path, err := a.InNewRepository(ctx, dir, func(path string, opts repo.Options) error {
		r, cloned, err := repo.Clone(ctx, cli.OpenFolder(path), opts, req)
		if errors.Is(err, repo.ErrNoRepository) {
			return cli.WithDefaultHint("name the folder that has the repository, or its address; aergo init DIR makes a new one", err)
		}
		if err != nil {
			return err
		}
		made = cloned
		return r.Close()
	})
	if err != nil {
		return err
	}
	if err := tables.New(a.App).CloneFiles(ctx, path, noFiles); err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(cli.ClonedShape(path, made))
	}
	branches := max(1, uint64(len(made.Branches))) // one that ends at a block is none of the remote's
	a.UI.Printf("Cloned %s and %s into %s, on branch %s at block %s\n", cli.Count(branches, "branch", "branches"),
		cli.Count(len(made.Tags), "tag", ""), path, made.Branch, made.Head.Short())
	a.PrintUnexecuted(made.Unexecuted)
	a.PrintLacking(made.Lacking)
	return nil
}
