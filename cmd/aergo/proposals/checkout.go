package proposals

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/history"
	"aergo/cmd/aergo/share"
	"aergo/ops/merging"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

func (a Commands) checkout() *cobra.Command {
	var w remoteFlags
	var name string
	c := &cobra.Command{
		Use:   "checkout NUMBER",
		Short: "Switch to a branch with a proposal's commits",
		Long: `Switch to a branch with a proposal's commits, which tracks the proposal's own
branch. If you have it already, it is fast-forwarded. Uncommitted changes stay
with their branch.`,
		Example:           "  aergo proposals checkout 3\n  aergo proposals checkout 3 -b review",
		Aliases:           []string{"co"},
		Args:              cli.ExpectArgs(1, 1),
		ValidArgsFunction: a.Complete(proposalNumbers),
		Annotations:       cli.RefreshesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			return a.withProposal(ctx, w, args[0], func(r repo.API, at place, d *proposal.Details) error {
				local, err := ref.ParseName(cmp.Or(name, string(d.From)))
				if err != nil {
					return err
				}
				done, err := checkOut(ctx, r, &d.Proposal, share.Upstream{Local: local, Remote: ref.Name(at.remote), Branch: d.From})
				if err != nil {
					return err
				}
				return history.New(a.App).PrintCheckout(ctx, r, done)
			})
		},
	}
	w.readFlags(c)
	c.Flags().StringVarP(&name, "branch", "b", "", "call the branch `NAME` (default: like the proposal's)")
	return c
}

// checkOut switches to u.Local, at the head of p. The branch is moved first, so that a refusal leaves the
// user where they were.
func checkOut(ctx context.Context, r repo.API, p *proposal.Proposal, u share.Upstream) (done repo.Checkout, _ error) {
	branches, _, err := r.Branches(ctx)
	if err != nil {
		return done, err
	}
	at := slices.IndexFunc(branches, func(b ref.Branch) bool { return b.Name == u.Local })
	switch {
	case at < 0:
		err = createBranch(ctx, r, p, u)
	case branches[at].Head != p.Head:
		_, err = r.Merge(ctx, repo.MergeRequest{Source: p.Head.String(), Into: u.Local, Forward: repo.Forwarding{Only: true}})
	}
	if errors.Is(err, merging.ErrDiverged) {
		err = cli.WithHint(fmt.Sprintf("use another branch: aergo proposals checkout %d -b NAME; or run aergo checkout %s, then aergo merge %s",
			p.Number, u.Local, p.Commit().Short()), err)
	}
	if err != nil {
		return done, err
	}

	done, err = r.Checkout(ctx, u.Local)
	done.Created = at < 0
	return done, err
}

// createBranch creates u.Local at the head of p. It tracks u, unless that is gone since the proposal has
// ended.
func createBranch(ctx context.Context, r repo.API, p *proposal.Proposal, u share.Upstream) error {
	if _, err := r.CreateBranch(ctx, u.Local, p.Head.String()); err != nil {
		return err
	}
	if !slices.Contains(share.RemoteBranchNames(ctx, r), u.String()) {
		return nil
	}
	return share.Track(ctx, r, u)
}
