package share

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/ref"
)

// CreatedJSON is a repository that a host has made.
type CreatedJSON struct {
	Address string `json:"address"`
	Remote  string `json:"remote,omitempty"` // what it is called here; none if it is empty
}

const aboutCreate = `Make a repository on a host with the branches, tags and stored files of this one, and remember
it as the remote origin. What is pending stays here. With --empty it starts empty, and you clone
it.

The host's daemon owns the new repository and seals its blocks. You administer it, and nobody else
is let in yet: aergo directory --of ADDRESS does that. The host's operator says who may make
repositories.`

// Create returns the command aergo create.
func (a Commands) Create() *cobra.Command {
	var origin string
	var empty bool
	c := &cobra.Command{
		Use:     "create ADDRESS",
		Short:   "Make a repository on a host, from this one",
		Long:    aboutCreate,
		Example: "  aergo create https://tables.example.org/prices\n  aergo create aergo://shop.example:7846/team/stock --empty",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			address := args[0]
			switch scheme, _, _ := strings.Cut(address, "://"); {
			case scheme != "aergo" && scheme != "https" && scheme != "http":
				return cli.Usagef("write https://HOST/NAME or aergo://HOST:PORT/NAME; aergo init makes a repository here",
					"create: %q is not an address at a host", address)
			case empty && c.Flags().Changed("origin"):
				return cli.Usagef("aergo clone --origin names the remote of a clone",
					"create: an empty repository does not become a remote of this one")
			case empty:
				return a.createEmpty(c.Context(), address)
			}
			return a.createFromHere(c.Context(), address, ref.Name(origin))
		},
	}
	c.Flags().StringVarP(&origin, "origin", "o", "origin", "call the remote `NAME`")
	c.Flags().BoolVar(&empty, "empty", false, "make an empty one; this needs no repository here")
	return c
}

func (a Commands) createAt(ctx context.Context, address string, from *repo.Repo) error {
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	if err := local.CreateAt(ctx, address, user, from); err != nil {
		return fmt.Errorf("create: %w", err)
	}
	return nil
}

func (a Commands) createEmpty(ctx context.Context, address string) error {
	if err := a.createAt(ctx, address, nil); err != nil {
		return err
	}
	return a.UI.Result(CreatedJSON{Address: address}, "Created %s, which is empty; aergo clone brings it here\n", ui.Clean(address))
}

func (a Commands) createFromHere(ctx context.Context, address string, origin ref.Name) error {
	if _, err := a.Find(); errors.Is(err, repo.ErrNoRepository) {
		return cli.WithDefaultHint("run this in the repository that the host should get, or make an empty one: aergo create --empty "+address,
			err)
	}

	err := a.WithFolder(ctx, func(r *repo.Repo) error {
		// The name is taken first, so that nothing is made on the host if it cannot be had.
		err := r.AddRemote(ctx, origin, address)
		if errors.Is(err, repo.ErrRemoteExists) {
			return cli.WithDefaultHint("give the new one another name: aergo create --origin NAME "+address, err)
		}
		if err != nil {
			return err
		}

		if err := a.createAt(ctx, address, r); err != nil {
			_, undoErr := r.RemoveRemote(context.WithoutCancel(ctx), origin)
			return errors.Join(err, undoErr)
		}
		if _, err := r.Fetch(ctx, string(origin), ""); err != nil {
			a.UI.Note("the repository is made, but its branches are not noted here yet; aergo fetch does that: %v", err)
		}
		return nil
	})
	if err != nil {
		return err
	}

	return a.UI.Result(CreatedJSON{Address: address, Remote: string(origin)},
		"Created %s from this repository, as the remote %s\n", ui.Clean(address), origin)
}
