package proposals

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/internal/lists"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/ref"
)

// withProposal is like withProposals, and loads the proposal that an argument names. As in gh, that is its
// number or its branch, and no argument means the current branch. A bad number is refused before a repository
// is opened, or anything is fetched.
func (a Commands) withProposal(ctx context.Context, w remoteFlags, arg string, fn func(repo.API, place, *proposal.Details) error) error {
	var number uint64
	if isMeantAsNumber(arg) {
		var err error
		if number, err = parseNumber(arg); err != nil {
			return err
		}
	}

	return a.withProposals(ctx, w, func(r repo.API, remote string) (err error) {
		if number == 0 {
			if number, err = a.numberOfBranch(ctx, r, remote, ref.Name(arg)); err != nil {
				return err
			}
		}
		d, err := r.Proposal(ctx, remote, number)
		if err != nil {
			return err
		}
		return fn(r, place{w, remote}, &d)
	})
}

func isMeantAsNumber(arg string) bool {
	_, err := ref.ParseName(arg)
	return arg != "" && (err != nil || strings.Trim(strings.TrimPrefix(arg, "#"), "0123456789") == "")
}

// numberOfBranch returns the newest proposal from a branch, or from the current one if name is empty. It
// prefers an open one.
func (a Commands) numberOfBranch(ctx context.Context, r repo.API, remote string, name ref.Name) (uint64, error) {
	u, err := share.FindUpstream(ctx, r, name)
	if err != nil {
		return 0, err
	}
	user, err := a.SilentUser()
	if err != nil {
		return 0, err
	}
	for _, all := range []bool{false, true} {
		list, err := r.Proposals(ctx, proposal.Query{Remote: remote, All: all})
		if err != nil {
			return 0, err
		}
		for i := range list {
			p := &list[i]
			if p.From == u.Local || p.Author == user.Identity && p.IsCopyOf(u.Local) || p.From == u.Branch && string(u.Remote) == remote {
				return p.Number, nil
			}
		}
	}
	if name != "" {
		return 0, cli.Usagef("aergo proposals lists them", "%q is not the number of a proposal, nor its branch", name)
	}
	return 0, cli.Usagef(fmt.Sprintf("give a number, as in aergo %s 3; aergo proposals lists them", a.CommandName),
		"the current branch has no proposal")
}

// proposalNumbers completes the numbers of the open proposals, as of the last fetch.
func proposalNumbers(ctx context.Context, r repo.API) []string {
	remote, _ := new(remoteFlags).resolve(ctx, r) // completion cannot report errors
	all, _ := r.Proposals(ctx, proposal.Query{Remote: remote})
	return lists.Map(all, func(p proposal.Proposal) string { return strconv.FormatUint(p.Number, 10) })
}
