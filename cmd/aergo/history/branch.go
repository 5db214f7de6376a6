package history

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// branchOptions are the options of aergo branch.
type branchOptions struct {
	block, logic, remove, removeAnyway    string
	rename, replace, copies, showsCurrent bool
	remotes, all                          bool
	upstream                              string
	unsetsUpstream                        bool
	filter                                nameFilter
}

// Branch returns the command aergo branch.
func (a Commands) Branch() *cobra.Command {
	var o branchOptions
	c := &cobra.Command{
		Use:   "branch [NAME [REV]]",
		Short: "List, create, rename or delete branches",
		Long: `List the branches, or create one at the current commit or at REV. The new branch
is not checked out; aergo checkout -b NAME does both. -a also lists the branches
of remotes as last fetched, and -r lists only those.

A branch tracks the branch of its name on origin, unless -u chooses another
upstream. pull, push, sync, fetch and status use the upstream. As in git, you
must name the remote's branch to push to an upstream of another name.

With --merge-logic, conflicts in merges into the branch are resolved
automatically: by a contract (see aergo contract), or by ours, theirs, newest,
sum, union, min or max. The logic cannot be changed later, and everyone who
verifies a merge runs it.`,
		Example: "  aergo branch\n  aergo branch feature\n  aergo branch old 1f3a9c2e\n  aergo branch stock --merge-logic=sum\n  aergo branch -d feature\n  aergo branch -m feature prices\n  aergo branch -u ada/prices",
		Args:    cli.ExpectArgs(0, 2),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("set-upstream-to") && o.upstream == "" {
				return cli.Usagef("usage: aergo branch -u REMOTE/BRANCH [NAME]", "branch: the upstream is missing")
			}
			return a.branch(c.Context(), args, o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.block, "block", "", "start at the revision `HASH`")
	f.StringVar(&o.logic, "merge-logic", "", "resolve conflicts with the contract or built-in logic `NAME`")
	f.StringVarP(&o.remove, "delete", "d", "", "delete the branch `NAME` if it is merged")
	f.StringVarP(&o.removeAnyway, "delete-anyway", "D", "", "delete the branch `NAME` even if it is not merged")
	f.BoolVarP(&o.rename, "move", "m", false, "rename a branch: -m [OLD] NEW")
	f.BoolVarP(&o.all, "all", "a", false, "also list the branches of remotes")
	f.BoolVarP(&o.remotes, "remotes", "r", false, "list only the branches of remotes")
	f.StringVarP(&o.upstream, "set-upstream-to", "u", "", "make the current branch, or NAME, track `REMOTE/BRANCH`")
	f.BoolVar(&o.unsetsUpstream, "unset-upstream", false, "track the branch of the same name on origin again")
	c.MarkFlagsMutuallyExclusive("set-upstream-to", "unset-upstream")
	_ = c.RegisterFlagCompletionFunc("set-upstream-to", a.Complete(share.RemoteBranchNames))
	f.BoolVarP(&o.replace, "move-anyway", "M", false, "")
	f.BoolVarP(&o.copies, "copy", "c", false, "")
	f.BoolVar(&o.showsCurrent, "show-current", false, "")
	o.filter.add(c)
	for _, flag := range []string{"delete", "delete-anyway"} {
		_ = c.RegisterFlagCompletionFunc(flag, a.Complete(cli.BranchNames))
	}
	_ = c.RegisterFlagCompletionFunc("block", a.Complete(cli.RevisionNames))
	return c
}

func (a Commands) branch(ctx context.Context, args []string, o branchOptions) error {
	switch listing := (branchOptions{remotes: o.remotes, all: o.all, filter: o.filter}); {
	case o.showsCurrent:
		if len(args) > 0 || o != (branchOptions{showsCurrent: true}) {
			return cli.Usagef("usage: aergo branch --show-current", "branch: --show-current takes no other arguments")
		}
		return a.WithRepository(ctx, func(r repo.API) error { return a.showCurrentBranch(ctx, r) })
	case o.upstream != "" || o.unsetsUpstream:
		if len(args) > 1 || o != (branchOptions{upstream: o.upstream, unsetsUpstream: o.unsetsUpstream}) {
			return cli.Usagef("usage: aergo branch -u REMOTE/BRANCH [NAME]", "branch: the upstream is set for one branch, with no other option")
		}
		return a.WithRepository(ctx, func(r repo.API) error { return a.setUpstream(ctx, r, ref.Name(cli.Arg(args, 0)), o.upstream) })
	case o == listing && (len(args) == 0 || o.filter.isSet()):
		return a.WithRepository(ctx, func(r repo.API) error { return a.listBranches(ctx, r, o, args) })
	case listing != branchOptions{}:
		return cli.Usagef("usage: aergo branch -a", "branch: -a, -r and --list take no other arguments")
	case o.rename || o.replace:
		if len(args) == 0 || o != (branchOptions{rename: o.rename, replace: o.replace}) {
			return cli.Usagef("usage: aergo branch -m [OLD] NEW", "branch: -m takes one or two names, and no other option")
		}
		return a.WithRepository(ctx, func(r repo.API) error { return a.renameBranch(ctx, r, args, o.replace) })
	case o.copies:
		if len(args) == 0 || o != (branchOptions{copies: true}) {
			return cli.Usagef("usage: aergo branch -c [OLD] NEW", "branch: -c takes one or two names, and no other option")
		}
		return a.createBranch(ctx, args[len(args)-1], cli.Arg(args[:len(args)-1], 0), "")
	case len(args) == 2 && o.block != "":
		return cli.Usagef("usage: aergo branch NAME [REV]", "branch: %q and --block both name a commit", args[1])
	case o.remove != "" || o.removeAnyway != "":
		if len(args) > 0 || o.block != "" || o.remove != "" && o.removeAnyway != "" {
			return cli.Usagef("usage: aergo branch -d NAME", "branch: delete one branch at a time")
		}
		return a.deleteBranch(ctx, o.remove+o.removeAnyway, o.removeAnyway != "")
	case len(args) == 0:
		return cli.Usagef("usage: aergo branch NAME --block=HASH", "branch: the name is missing")
	}
	return a.createBranch(ctx, args[0], cmp.Or(o.block, cli.Arg(args, 1)), o.logic)
}

// showCurrentBranch prints the name of the current branch, and nothing if a tag is checked out.
func (a Commands) showCurrentBranch(ctx context.Context, r repo.API) error {
	st, err := r.Status(ctx)
	if err != nil || st.Branch == "" {
		return err
	}
	return a.UI.Result(shape.Name{Name: string(st.Branch), Block: st.Head, Current: true}, "%s\n", st.Branch)
}

// setUpstream chooses the upstream of a branch, or takes that choice back if upstream is empty.
func (a Commands) setUpstream(ctx context.Context, r repo.API, name ref.Name, upstream string) error {
	b, err := r.SetUpstream(ctx, name, upstream)
	if err != nil {
		return cli.SuggestName(ctx, r, string(name), cli.BranchNames, err)
	}
	u, err := share.FindUpstream(ctx, r, b.Name)
	if err != nil {
		return err
	}
	_, current, err := r.Branches(ctx)
	if err != nil {
		return err
	}

	out := shape.Name{Name: string(b.Name), Block: b.Head, Current: b.Name == current}
	if u.IsDefault() {
		return a.UI.Result(out, "Branch %s tracks %s, the default\n", b.Name, u)
	}
	out.Upstream = u.String()
	return a.UI.Result(out, "Branch %s tracks %s\n", b.Name, u)
}

// withName opens the repository, and calls fn with the name of a branch or tag, if that is valid.
func (a Commands) withName(ctx context.Context, typed string, fn func(r repo.API, name ref.Name) error) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		name, err := ref.ParseName(typed)
		if err != nil {
			return err
		}
		return fn(r, name)
	})
}

func (a Commands) createBranch(ctx context.Context, name, at, logic string) error {
	return a.withName(ctx, name, func(r repo.API, parsed ref.Name) error {
		if logic != "" {
			return a.foundBranch(ctx, r, parsed, at, logic)
		}
		b, err := r.CreateBranch(ctx, parsed, at)
		if err != nil {
			return err
		}
		return a.UI.Result(shape.Name{Name: name, Block: b.Head}, "Created branch %s at %s\n", b.Name, cli.CommitName(ctx, r, b.Head))
	})
}

func (a Commands) foundBranch(ctx context.Context, r repo.API, name ref.Name, at, logic string) error {
	b, err := r.FoundBranch(ctx, name, at, logic)
	if err != nil {
		return err
	}
	fixed, err := r.MergeLogic(ctx, name)
	if err != nil {
		return err
	}
	return a.UI.Result(shape.Name{Name: string(name), Block: b.Head, Logic: shape.OfLogic(fixed)},
		"Created branch %s at %s, with merge logic %s (%s)\n", b.Name, cli.CommitName(ctx, r, b.Head), logic, fixed.Hash.Short())
}

// renameBranch renames a branch. args is either OLD NEW, or only NEW for the current branch.
func (a Commands) renameBranch(ctx context.Context, r repo.API, args []string, replaces bool) error {
	var old, name ref.Name
	for _, arg := range args {
		parsed, err := ref.ParseName(arg)
		if err != nil {
			return err
		}
		old, name = name, parsed
	}
	rename := r.RenameBranch
	if replaces {
		rename = r.ReplaceBranch
	}
	b, err := rename(ctx, old, name)
	if err != nil {
		return cli.SuggestName(ctx, r, string(old), cli.BranchNames, err)
	}
	return a.UI.Result(shape.Name{Name: string(b.Name), Block: b.Head},
		"Renamed the branch to %s, at %s\n", b.Name, cli.CommitName(ctx, r, b.Head))
}

func (a Commands) deleteBranch(ctx context.Context, name string, anyway bool) error {
	return a.withName(ctx, name, func(r repo.API, parsed ref.Name) error {
		b, err := r.DeleteBranch(ctx, parsed, anyway)
		if err != nil {
			return cli.SuggestName(ctx, r, name, cli.BranchNames, err)
		}
		return a.UI.Result(shape.Name{Name: name, Block: b.Head, Deleted: true},
			"Deleted branch %s (was %s)\n", b.Name, cli.CommitName(ctx, r, b.Head))
	})
}

func (a Commands) listBranches(ctx context.Context, r repo.API, o branchOptions, args []string) (err error) {
	var list []shape.Name
	if !o.remotes || o.all {
		if list, err = ownBranches(ctx, r); err != nil {
			return err
		}
	}
	if o.remotes || o.all {
		all, err := r.Remotes(ctx)
		if err != nil {
			return err
		}
		for _, remote := range all {
			for _, b := range remote.Branches {
				list = append(list, shape.Name{Name: string(remote.Name + "/" + b.Name), Block: b.Head})
			}
		}
	}
	list, err = o.filter.apply(ctx, r, list, args)
	a.printNames(ctx, r, list)
	return err
}

func ownBranches(ctx context.Context, r repo.API) ([]shape.Name, error) {
	all, current, err := r.Branches(ctx)
	if err == nil {
		if _, statusErr := r.Status(ctx); errors.Is(statusErr, repo.ErrVanished) { // the list would be incomplete
			err = statusErr
		}
	}
	if err != nil {
		return nil, err
	}
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return nil, err
	}
	var list []shape.Name
	for _, b := range all {
		logic, err := shape.LogicOf(ctx, r, b)
		if err != nil {
			return nil, err
		}
		n := shape.Name{Name: string(b.Name), Block: b.Head, Current: b.Name == current, Logic: logic}
		if u := share.UpstreamAmong(remotes, b.Name); !u.IsDefault() {
			n.Upstream = u.String()
		}
		list = append(list, n)
	}
	return list, nil
}

// printNames lists branches or tags.
func (a Commands) printNames(ctx context.Context, r repo.API, list []shape.Name) {
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{}, ui.Column{})
	for _, n := range list {
		mark, notes := "", []string(nil)
		if n.Current {
			mark = "*"
		}
		if n.Logic != nil {
			notes = append(notes, "merge logic "+n.Logic.Name)
		}
		if n.Upstream != "" {
			notes = append(notes, "tracks "+n.Upstream)
		}
		n.Commit = shape.StandIn(ctx, r, n.Block)
		t.Item(n, mark, n.Name, cli.CommitName(ctx, r, n.Block), strings.Join(notes, ", "))
	}
	t.Close()
}
