package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/ref"
	"aergo/worktree"
)

// initOptions are the options of aergo init.
type initOptions struct {
	store, branch string
	bare          bool
}

// Init returns the command aergo init.
func (a Commands) Init() *cobra.Command {
	var o initOptions
	var settings string
	var printOnly bool
	c := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Create an empty repository",
		Long: `Create an empty repository in DIR or in the current folder, with the branch
master. You own it. Existing files in the folder are not touched.

Your identity is AERGO_IDENTITY, the name in the file AERGO_HOME/identity, or
your user name. If it has no key yet, init creates one in AERGO_HOME/keys.

With --bare, aergo never writes working files there. Clone the repository and
push from the clones, or push to it first from a repository of your own.

With --settings, the ledger is founded from a file of TOML that names its
contracts, tokens, governor, limits, volumes, and the settings of its network.
The file's hash is in the first block. In place of a file, name a preset:

  public       open to anyone, with stakes, fees, rewards and reputation
  consortium   members share the costs, and blocks are final at once
  side         takes its fees in the token of a parent ledger, and shares them
  hub          forwards messages between linked ledgers
  sale         auctions items, and runs no other contracts

With --store, the repository is kept in an object store, and DIR holds only its
address and a cache. If the repository already exists there, DIR is connected to
it, so that several machines can work in it. See aergo help object-stores.`,
		Example: "  aergo init\n  aergo init ledger && cd ledger\n  aergo init --store s3://ledgers/prices prices\n" +
			"  aergo init --settings public --print >ours.toml\n  aergo init --settings ours.toml ledger",
		Args: cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			var file *admin.FoundingFile
			if c.Flags().Changed("settings") {
				if file, err = a.LoadFoundingFile(settings); err != nil {
					return err
				}
			}
			switch {
			case printOnly && file == nil:
				return cli.Usagef("name a preset: aergo init --settings public --print", "init: --print needs --settings")
			case printOnly:
				return a.UI.RawResult(cli.FoundingFileJSON{Hash: file.Hash(), Text: file.Text}, file.Text)
			}
			return a.init(c.Context(), cmp.Or(cli.Arg(args, 0), "."), o, file)
		},
	}
	c.Flags().StringVar(&o.store, "store", "", "store the repository at `ADDRESS`, such as s3://BUCKET/PATH")
	c.Flags().BoolVar(&o.bare, "bare", false, "create a repository to clone from and push to, without working files")
	c.Flags().BoolVar(&a.Encrypt, "encrypt", false, "encrypt the stored data; see aergo help encryption")
	c.Flags().StringVar(&settings, "settings", "", "found the ledger from `FILE`, or from a preset")
	c.Flags().BoolVar(&printOnly, "print", false, "only print the file or preset that --settings names")
	c.Flags().StringVarP(&o.branch, "initial-branch", "b", "", "call the first branch `NAME` (default: master)")
	c.MarkFlagsMutuallyExclusive("settings", "store", "initial-branch")
	return c
}

// init creates a repository for dir: in dir itself, or in the object store at the address o.store. file is
// the founding file, or nil.
func (a Commands) init(ctx context.Context, dir string, o initOptions, file *admin.FoundingFile) error {
	store, bare := o.store, o.bare
	if err := cmp.Or(ref.Name(o.branch), repo.DefaultBranch).Check(); err != nil {
		return err
	}
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()

	folder, err := a.Path(dir)
	if err != nil {
		return err
	}
	var r repo.API
	made := true
	switch {
	case file != nil:
		r, err = local.InitFrom(ctx, folder, user, file)
	case store == "":
		r, err = local.Init(ctx, folder, user)
	default:
		at, parseErr := a.StoreAddress(store)
		if parseErr != nil {
			return parseErr
		}
		store = at.String()
		r, made, err = local.InitIn(ctx, at, folder, user)
	}
	if err != nil {
		return err
	}

	if store == "" {
		a.WarnIfSynced(dir)
	}
	if a.Encrypt && !made {
		err = checkEncrypted(ctx, r)
	}
	if o.branch != "" {
		_, err = r.ReplaceBranch(ctx, "", ref.Name(o.branch))
	}
	if err == nil && bare {
		err = makeBare(r, folder)
	}
	if err == nil {
		err = a.printInitialised(ctx, r, folder, made, store, file)
	}
	if err == nil && bare && !a.UI.JSON {
		a.UI.Note("it is bare; to work in it, run aergo clone %s DIR", cli.ShellWord(dir))
	}
	return errors.Join(err, r.Close())
}

// checkEncrypted fails if an existing repository is not encrypted, so that --encrypt is never silently
// ignored.
func checkEncrypted(ctx context.Context, r repo.API) error {
	cipher, err := repo.CipherOf(ctx, r)
	if err == nil && cipher == nil {
		err = cli.WithHint("the folder is now connected to it; to encrypt it, run aergo encryption on there",
			fmt.Errorf("%w, and is not encrypted", repo.ErrExists))
	}
	return err
}

// makeBare turns off working files for the repository of a folder.
func makeBare(r repo.API, folder string) error {
	t, err := worktree.Open(r, filepath.Join(folder, cli.RepositoryFolder), "aergo init")
	if err != nil {
		return err
	}
	return errors.Join(t.Forget(), t.Close())
}

// printInitialised prints the result of aergo init. made is false if folder was connected to an existing
// repository. store is the repository's address in an object store, or "".
func (a Commands) printInitialised(
	ctx context.Context, r repo.API, folder string, made bool, store string, file *admin.FoundingFile,
) error {
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	path := filepath.Join(folder, cli.RepositoryFolder)
	out := cli.InitialisedJSON{Path: path, Branch: string(st.Branch), Block: st.Head}
	switch {
	case file != nil:
		contracts := cmp.Or(ui.Clean(strings.Join(file.ContractNames(), ", ")), "none")
		return a.UI.Result(out, "Founded a ledger in %s, on branch %s\nFounding file: %s\nContracts: %s\n",
			path, st.Branch, file.Hash().Short(), contracts)
	case !made:
		return a.UI.Result(out, "%s is now connected to the repository in %s, on branch %s\n", path, store, st.Branch)
	case store != "":
		return a.UI.Result(out, "Created an empty repository in %s, on branch %s; %s is connected to it\n", store, st.Branch, path)
	}
	return a.UI.Result(out, "Created an empty repository in %s, on branch %s\n", path, st.Branch)
}
