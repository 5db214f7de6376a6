package history

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/store/backend"
)

// Init returns the command aergo init.
func (a Commands) Init() *cobra.Command {
	var store string
	c := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Make an empty repository",
		Long: `Make an empty repository in DIR, or here: its own Directory, owned by your identity,
and the branch master with an empty root block. Files in the folder are left alone.

Your identity is AERGO_IDENTITY, or the name in the file identity of AERGO_HOME, or your
user name. If it has no key, init makes one in AERGO_HOME/keys.

With --store the repository lives in an object store, and DIR has only its address and a cache.
If the repository exists already, DIR is connected to it, so several machines can work in the
same one. See aergo help object-stores.`,
		Example: "  aergo init\n  aergo init ledger && cd ledger\n  aergo init --store s3://ledgers/prices prices",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.init(c.Context(), cmp.Or(cli.Arg(args, 0), "."), store)
		},
	}
	c.Flags().StringVar(&store, "store", "", "keep the files at `ADDRESS`, as in s3://BUCKET/PATH")
	return c
}

// init makes a repository for a folder: in the folder, or in an object store if one is named.
func (a Commands) init(ctx context.Context, dir, store string) error {
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()

	if store == "" {
		r, err := local.Init(ctx, dir, user)
		if err != nil {
			return err
		}
		return errors.Join(a.printInitialised(ctx, r, dir, true, ""), r.Close())
	}

	at, err := backend.ParseAddress(store, a.Env.Getenv)
	if err != nil {
		return err
	}
	r, made, err := local.InitIn(ctx, at, dir, user)
	if err != nil {
		return err
	}
	return errors.Join(a.printInitialised(ctx, r, dir, made, at.String()), r.Close())
}

// printInitialised says what a folder has become. store is where the files of the repository lie, if not
// there.
func (a Commands) printInitialised(ctx context.Context, r repo.API, dir string, made bool, store string) error {
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	path, err := a.Path(filepath.Join(dir, cli.RepositoryFolder))
	if err != nil {
		return err
	}
	out := cli.InitialisedJSON{Path: path, Branch: string(st.Branch), Block: st.Head}
	switch {
	case !made:
		return a.UI.Result(out, "%s is now connected to the repository in %s, on branch %s\n", path, store, st.Branch)
	case store != "":
		return a.UI.Result(out, "Made an empty repository in %s, on branch %s; %s is connected to it\n", store, st.Branch, path)
	}
	return a.UI.Result(out, "Made an empty repository in %s, on branch %s\n", path, st.Branch)
}
