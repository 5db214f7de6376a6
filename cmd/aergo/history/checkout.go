package history

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/suggest"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// CheckoutJSON is what is checked out after checkout or switch.
type CheckoutJSON struct {
	Branch  string      `json:"branch"` // empty for a tag
	Tag     string      `json:"tag,omitempty"`
	Block   object.Hash `json:"block"`
	Created bool        `json:"created"`
	Left    uint64      `json:"left"`
	Carried uint64      `json:"carried"`
}

// Checkout returns the command aergo checkout.
func (a Commands) Checkout() *cobra.Command {
	var create string
	c := &cobra.Command{
		Use:   "checkout BRANCH|TAG | -b NEW [REV]",
		Short: "Work on another branch, or look at a tag",
		Long: `Make a branch what the other commands work on, or look at a tag, which is read-only. What
is pending stays with its branch. -b makes a branch first, here or at REV; if it starts
where you are, what is pending comes along. A dash is what was checked out before. A branch
that only one remote has is made here, too.`,
		Example:           "  aergo checkout master\n  aergo checkout -b feature\n  aergo checkout -b fix v1\n  aergo checkout -",
		Aliases:           []string{"co"},
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return cli.Usagef(suggest.OldFile, "%s: too many arguments, beginning with %q", c.CommandPath(), args[1])
			}

			target := cli.Arg(args, 0)
			switch {
			case create != "":
				return a.checkoutNew(c.Context(), create, target)
			case target == "":
				return cli.Usagef("usage: "+c.UseLine(), "checkout: the branch or tag is missing")
			}
			return a.checkout(c.Context(), target)
		},
	}
	c.Flags().StringVarP(&create, "branch", "b", "", "make `NEW` and check it out")
	return c
}

// Switch returns aergo switch, which is checkout under git's newer name.
func (a Commands) Switch() *cobra.Command {
	c := a.Checkout()
	c.Use, c.Aliases = "switch BRANCH|TAG | -c NEW [REV]", nil
	c.Short, c.Long = "Work on another branch, as checkout does", ""
	c.Example = "  aergo switch master\n  aergo switch -c feature"
	create := c.Flags().Lookup("branch")
	c.ResetFlags()
	create.Name, create.Shorthand = "create", "c"
	c.Flags().AddFlag(create)
	return c
}

func (a Commands) checkout(ctx context.Context, name string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		var done repo.Checkout
		parsed, err := ref.ParseName(name)
		if name == string(repo.Previous) {
			parsed, err = repo.Previous, nil
		}
		if err == nil {
			done, err = r.Checkout(ctx, parsed)
		}
		if errors.Is(err, repo.ErrNoRevision) {
			done, err = a.checkoutOfRemote(ctx, r, parsed, err)
		}
		if err == nil {
			return a.printCheckout(done)
		}
		if errors.Is(err, repo.ErrNoRevision) || errors.Is(err, ref.ErrBadName) {
			if _, resolveErr := r.Resolve(ctx, name); resolveErr == nil {
				return cli.Usagef("make a branch there: aergo checkout -b NAME "+name, "%q is a block, not a branch or tag", name)
			}
		}
		if shown, fault := tables.New(a.App).TableOf(ctx, r, name); fault == nil && shown != name {
			return cli.WithHint("this drops what you have edited in the file: aergo restore "+ui.Clean(name), err)
		}
		if name == "." {
			return cli.WithHint("aergo restore drops all that is pending or edited", err)
		}
		return cli.SuggestName(ctx, r, name, cli.RevisionNames, err)
	})
}

// checkoutOfRemote makes a branch here that a remote has, and checks it out. If none has it, or several do,
// it fails as before.
func (a Commands) checkoutOfRemote(ctx context.Context, r repo.API, name ref.Name, before error) (repo.Checkout, error) {
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return repo.Checkout{}, err
	}
	var there []string
	for _, remote := range remotes {
		for _, b := range remote.Branches {
			if b.Name == name {
				there = append(there, string(remote.Name+"/"+name))
			}
		}
	}
	switch len(there) {
	case 0:
		return repo.Checkout{}, before
	case 1:
		a.UI.Note("%s starts where %s is", name, there[0])
		return r.CheckoutNew(ctx, name, there[0])
	}
	return repo.Checkout{}, cli.WithHint("several remotes have it: aergo checkout -b "+string(name)+" "+there[0], before)
}

func (a Commands) checkoutNew(ctx context.Context, name, at string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		parsed, err := ref.ParseName(name)
		if err != nil {
			return err
		}
		done, err := r.CheckoutNew(ctx, parsed, at)
		if err != nil {
			return err
		}
		return a.printCheckout(done)
	})
}

func (a Commands) printCheckout(done repo.Checkout) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(CheckoutJSON{string(done.Branch), string(done.Tag), done.Block, done.Created, done.Left, done.Carried})
	}
	if done.Left > 0 {
		a.UI.Note("%s still pending on the branch that you left", cli.Transactions(done.Left))
	}
	if done.Carried > 0 {
		a.UI.Note("brought %s along, still pending", cli.Transactions(done.Carried))
	}
	switch {
	case done.Tag != "":
		a.UI.Printf("On tag %s at block %s, read-only\n", done.Tag, done.Block.Short())
	case done.Created:
		a.UI.Printf("On new branch %s at block %s\n", done.Branch, done.Block.Short())
	default:
		a.UI.Printf("On branch %s at block %s\n", done.Branch, done.Block.Short())
	}
	return nil
}
