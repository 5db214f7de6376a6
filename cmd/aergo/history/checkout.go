package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// CheckoutJSON is the result of aergo checkout and aergo switch.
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
	var tracks bool
	c := &cobra.Command{
		Use:   "checkout BRANCH|TAG | -b NEW [REV]",
		Short: "Switch to a branch, or look at a tag",
		Long: `Switch to a branch, or look at a tag, which is read-only. Uncommitted changes
stay with their branch.

-b first creates a branch at the current commit or at REV. If it starts at the
current commit, your uncommitted changes move to it. A dash names the previous
branch. If only one remote has a branch of that name, it is created from there.`,
		Example:           "  aergo checkout master\n  aergo checkout -b feature\n  aergo checkout -b fix v1\n  aergo checkout -",
		Aliases:           []string{"co"},
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		Annotations:       cli.RefreshesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			if at := c.ArgsLenAtDash(); c.Name() == "checkout" && create == "" && (at == 0 || at == 1) && len(args) > at {
				return a.checkoutFiles(c.Context(), args[:at], args[at:])
			}
			if len(args) > 1 {
				return cli.Usagef("to get an earlier version of a file, run aergo restore FILE --source REV",
					"%s: too many arguments, starting with %q", c.CommandPath(), args[1])
			}

			target := cli.Arg(args, 0)
			switch {
			case tracks:
				return a.WithRepository(c.Context(), func(r repo.API) error { return a.checkoutTracking(c.Context(), r, create, target) })
			case create != "":
				return a.checkoutNew(c.Context(), create, target)
			case target == "":
				return cli.Usagef("usage: "+c.UseLine(), "checkout: the branch or tag is missing")
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.checkout(c.Context(), r, target) })
		},
	}
	c.Flags().StringVarP(&create, "branch", "b", "", "create the branch `NEW` and switch to it")
	c.Flags().BoolVarP(&tracks, "track", "t", false, "")
	return c
}

// checkoutFiles is git's checkout [REV] -- FILE..., the older name of restore.
func (a Commands) checkoutFiles(ctx context.Context, rev, files []string) error {
	a.CommandName, a.Files = "restore", cli.RestoresFiles
	return a.WithRepository(ctx, func(r repo.API) error { return a.restoreAsTyped(ctx, r, files, cli.Arg(rev, 0)) })
}

// Switch returns aergo switch, which is checkout under git's newer name.
func (a Commands) Switch() *cobra.Command {
	c := a.Checkout()
	c.Use, c.Aliases = "switch BRANCH|TAG | -c NEW [REV]", nil
	c.Short, c.Long = "Switch to a branch, like checkout", ""
	c.Example = "  aergo switch master\n  aergo switch -c feature"
	create, track := c.Flags().Lookup("branch"), c.Flags().Lookup("track")
	c.ResetFlags()
	create.Name, create.Shorthand = "create", "c"
	c.Flags().AddFlag(create)
	c.Flags().AddFlag(track)
	return c
}

func (a Commands) checkout(ctx context.Context, r repo.API, name string) error {
	var done repo.Checkout
	parsed, err := ref.ParseName(name)
	if name == string(repo.Previous) {
		parsed, err = repo.Previous, nil
	}
	if err == nil {
		done, err = r.Checkout(ctx, parsed)
	}
	if errors.Is(err, repo.ErrNoRevision) {
		done, err = a.checkoutFromRemote(ctx, r, parsed, err)
	}
	if err == nil {
		return a.PrintCheckout(ctx, r, done)
	}
	if errors.Is(err, repo.ErrNoRevision) || errors.Is(err, ref.ErrBadName) {
		if _, resolveErr := r.Resolve(ctx, name); resolveErr == nil {
			return cli.Usagef("to start a branch there, run aergo checkout -b NAME "+name, "%q is a commit, not a branch or tag", name)
		}
	}
	if shown, fault := tables.New(a.App).TableOf(ctx, r, name); fault == nil && shown != name {
		return cli.WithHint("to discard your edits to the file, run aergo restore "+ui.Clean(cli.ShellWord(name)), err)
	}
	if name == "." {
		if st, fault := r.Status(ctx); fault == nil && st.Acknowledged > 0 {
			return cli.WithHint("Postgres clients have committed changes here; aergo status lists the tables and files", err)
		}
		return cli.WithHint("to discard all uncommitted changes, run aergo restore", err)
	}
	return hintFetch(ctx, r, cli.SuggestName(ctx, r, name, cli.RevisionNames, err))
}

// hintFetch adds a hint to an error about an unknown branch if a remote may have it, because pull fetches
// only the current branch.
func hintFetch(ctx context.Context, r repo.API, err error) error {
	if remotes, _ := r.Remotes(ctx); len(remotes) > 0 && errors.Is(err, repo.ErrNoRevision) {
		return cli.WithDefaultHint("aergo branch -a lists the known branches; to get the new ones of a remote, run aergo fetch", err)
	}
	return err
}

// checkoutFromRemote creates a local branch from a remote's branch of the same name, and checks it out. It
// fails with notFound unless exactly one remote has such a branch.
func (a Commands) checkoutFromRemote(ctx context.Context, r repo.API, name ref.Name, notFound error) (repo.Checkout, error) {
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return repo.Checkout{}, err
	}
	var matches []string
	for _, remote := range remotes {
		for _, b := range remote.Branches {
			if b.Name == name {
				matches = append(matches, string(remote.Name+"/"+name))
			}
		}
	}
	switch len(matches) {
	case 0:
		return repo.Checkout{}, notFound
	case 1:
		a.UI.Note("creating %s from %s", name, matches[0])
		return r.CheckoutNew(ctx, name, matches[0])
	}
	return repo.Checkout{}, cli.WithHint("several remotes have this branch; choose one, as in aergo checkout -b "+string(name)+" "+matches[0], notFound)
}

func (a Commands) checkoutNew(ctx context.Context, name, at string) error {
	return a.withName(ctx, name, func(r repo.API, parsed ref.Name) error {
		done, err := r.CheckoutNew(ctx, parsed, at)
		if err != nil {
			return err
		}
		return a.PrintCheckout(ctx, r, done)
	})
}

// checkoutTracking creates and checks out a branch at REMOTE/BRANCH. Its name defaults to BRANCH.
func (a Commands) checkoutTracking(ctx context.Context, r repo.API, name, upstream string) error {
	remote, tracked, _ := strings.Cut(upstream, "/")
	if _, err := r.Resolve(ctx, upstream); err != nil && tracked != "" {
		return hintFetch(ctx, r, err)
	}
	if !slices.Contains(share.RemoteBranchNames(ctx, r), upstream) {
		return cli.Usagef("for example: aergo checkout --track origin/feature", "checkout: --track takes a branch of a remote")
	}
	local, err := ref.ParseName(cmp.Or(name, tracked))
	if err != nil {
		return err
	}
	done, err := r.CheckoutNew(ctx, local, upstream)
	if err != nil {
		return err
	}
	share.SuggestTracking(ctx, a.UI, r, share.Upstream{Local: local, Remote: ref.Name(remote), Branch: ref.Name(tracked)})
	return a.PrintCheckout(ctx, r, done)
}

// PrintCheckout reports a checkout.
func (a Commands) PrintCheckout(ctx context.Context, r repo.API, done repo.Checkout) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(CheckoutJSON{string(done.Branch), string(done.Tag), done.Block, done.Created, done.Left, done.Carried})
	}
	if done.Left > 0 {
		a.UI.Note("the previous branch keeps its uncommitted changes")
	}
	if done.Carried > 0 {
		a.UI.Note("moved the uncommitted changes to the new branch")
	}
	switch {
	case done.Tag != "":
		a.UI.Printf("Switched to tag %s at %s, read-only\n", done.Tag, cli.CommitName(ctx, r, done.Block))
	case done.Created:
		a.UI.Printf("Switched to new branch %s at %s\n", done.Branch, cli.CommitName(ctx, r, done.Block))
	default:
		a.UI.Printf("Switched to branch %s at %s\n", done.Branch, cli.CommitName(ctx, r, done.Block))
	}
	return nil
}
