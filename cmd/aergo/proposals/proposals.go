// Package proposals implements aergo propose and aergo proposals.
package proposals

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }

// remoteFlags selects the repository whose proposals a command works on.
type remoteFlags struct {
	remote  string
	here    bool
	offline bool
}

func (f *remoteFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.remote, "remote", "", "use the proposals of `REMOTE` (default in a clone: origin)")
	c.Flags().BoolVar(&f.here, "here", false, "use this repository's own proposals, even in a clone")
	c.MarkFlagsMutuallyExclusive("remote", "here")
}

func (f *remoteFlags) readFlags(c *cobra.Command) {
	f.add(c)
	c.Flags().BoolVar(&f.offline, "offline", false, "do not fetch first")
}

// resolve returns the name of the remote that has the proposals, or "" for this repository. This repository
// is the default if it has proposals of its own, or no origin.
func (f *remoteFlags) resolve(ctx context.Context, r repo.API) (string, error) {
	if !f.here && f.remote == "" && tracksOnly(ctx, r) {
		return string(repo.DefaultRemote), nil
	}
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return "", err
	}
	if f.here || len(remotes) == 0 && f.remote == "" { // listing thousands of branches would not change that
		return "", nil
	}
	if f.remote == "" {
		branches, _, err := r.Branches(ctx)
		return proposal.DefaultRemote(remotes, branches), err
	}
	if !slices.ContainsFunc(remotes, func(i repo.RemoteInfo) bool { return i.Name == ref.Name(f.remote) }) {
		return "", cli.Usagef("aergo remote lists them", "there is no remote %q", f.remote)
	}
	return f.remote, nil
}

// tracksOnly reports whether a clone has the proposals of its origin, and none of its own. It lists no refs.
func tracksOnly(ctx context.Context, r repo.API) bool {
	_, ownErr := r.Resolve(ctx, string(proposal.Branch))
	_, err := r.Resolve(ctx, string(repo.DefaultRemote+"/"+proposal.Branch))
	return err == nil && errors.Is(ownErr, repo.ErrNoRevision)
}

// withProposals calls fn with the repository and the remote that has the proposals. It first fetches from
// that remote, unless w.offline is set.
func (a Commands) withProposals(ctx context.Context, w remoteFlags, fn func(r repo.API, remote string) error) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		remote, err := w.resolve(ctx, r)
		if err == nil && remote != "" && !w.offline {
			_, err = r.Fetch(ctx, remote, "")
		}
		if err != nil {
			return err
		}
		return fn(r, remote)
	})
}

// parseNumber reads the number of a proposal.
func parseNumber(arg string) (uint64, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(arg, "#"), 10, 63)
	if err != nil || n == 0 {
		return 0, cli.Usagef("aergo proposals lists them", "%q is not the number of a proposal", arg)
	}
	return n, nil
}

// Proposals returns the command aergo proposals.
func (a Commands) Proposals() *cobra.Command {
	c := a.list("proposals")
	c.Short = "List, review and merge proposals"
	c.Long = `List, review and merge proposals, which are like pull requests. Comments and
approvals are signed and stored in the repository, so every clone has them. In a
clone, the commands act on the proposals of origin.

An approval applies to one commit, so the next push makes it stale. Nobody can
approve their own work. aergo proposals rule protects a branch, so that only
approved proposals can change it.

show, diff and checkout also take a proposal's branch for its number. Without
either, show and diff take the proposal of the current branch.`
	c.Example = `  aergo proposals
  aergo proposals show 3
  aergo proposals checkout 3
  aergo proposals comment 3 prices bolt price -m 'Is that net?'
  aergo proposals approve 3
  aergo proposals merge 3
  aergo proposals rule master --approvals 2 --from @finance`
	c.Args = cli.ExpectSubcommand

	c.AddCommand(
		a.list("list"), a.show(), a.diff(), a.checkout(),
		a.actCommand(proposal.Comment, "Comment on a proposal, or on a table, row or cell of it"),
		a.actCommand(proposal.Approve, "Approve the commit of a proposal that you reviewed"),
		a.actCommand(proposal.RequestChanges, "Request changes, and withdraw your approval"),
		a.actCommand(proposal.Merge, "Merge a proposal that has its approvals and no conflicts"),
		a.actCommand(proposal.Close, "Close a proposal without merging it"),
		a.actCommand(proposal.Reopen, "Reopen a closed proposal"),
		a.status(), a.rule(),
	)
	return c
}

func (a Commands) list(use string) *cobra.Command {
	var w remoteFlags
	var q proposal.Query
	c := &cobra.Command{
		Use: use, Short: "List the open proposals", Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if q.Limit < 0 {
				return cli.Usagef("for example: aergo proposals -n 10", "proposals: -n must be 0 or more")
			}
			return a.withProposals(c.Context(), w, func(r repo.API, remote string) error {
				q.Remote = remote
				q.TriesMerges = true
				all, err := r.Proposals(c.Context(), q)
				if err != nil {
					return err
				}
				a.printList(all)
				return nil
			})
		},
	}
	w.readFlags(c)
	c.Flags().BoolVarP(&q.All, "all", "a", false, "also list merged and closed proposals")
	c.Flags().IntVarP(&q.Limit, "limit", "n", 0, "list only the newest `N`")
	return c
}

func (a Commands) printList(all []proposal.Proposal) {
	if len(all) == 0 && !a.UI.JSON {
		a.UI.Printf("No open proposals; open one with aergo propose\n")
		return
	}

	t := a.UI.Table(ui.Column{Title: "NUMBER", Right: true}, ui.Column{Title: "TITLE"},
		ui.Column{Title: "BY"}, ui.Column{Title: "INTO"}, ui.Column{Title: "STATE"})
	for _, p := range all {
		t.Item(shape.OfProposal(p), strconv.FormatUint(p.Number, 10), p.Title, p.Author, string(p.Into), p.Standing())
	}
	t.Close()
}
