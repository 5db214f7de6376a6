package commands_test

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/proposals"
	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/internal/test/terminal"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// proposalsAPI is a fake API that has one proposal and records the requests it receives.
type proposalsAPI struct {
	terminal.API
	remotes  []repo.RemoteInfo
	branches []ref.Branch
	details  proposal.Details

	fetched []string
	acts    []proposal.Request
	rule    proposal.RuleRequest
}

func newProposalsAPI() *proposalsAPI {
	d := &proposalsAPI{remotes: []repo.RemoteInfo{{Name: "origin"}, {Name: "ben"}}}
	d.details.Proposal = proposal.Proposal{Number: 3, State: proposal.IsOpen, Head: object.Hash{1}}
	d.details.Events = make([]proposal.Event, 1)
	d.details.Events[0].Head = d.details.Head
	return d
}

func (d *proposalsAPI) Remotes(context.Context) ([]repo.RemoteInfo, error) { return d.remotes, nil }

func (d *proposalsAPI) Branches(context.Context) ([]ref.Branch, ref.Name, error) {
	return d.branches, "master", nil
}

// Resolve knows the repository's own proposals, if it has any, and those of origin.
func (d *proposalsAPI) Resolve(_ context.Context, rev string) (branch.Block, error) {
	if rev == "origin/"+string(proposal.Branch) || rev == string(proposal.Branch) && len(d.branches) > 0 {
		return branch.Block{}, nil
	}
	return branch.Block{}, repo.ErrNoRevision
}

func (d *proposalsAPI) Fetch(_ context.Context, remote string, _ ref.Name) (repo.FetchResult, error) {
	d.fetched = append(d.fetched, remote)
	return repo.FetchResult{}, nil
}

func (d *proposalsAPI) Proposals(context.Context, proposal.Query) ([]proposal.Proposal, error) {
	return nil, nil
}

func (d *proposalsAPI) Proposal(context.Context, string, uint64) (proposal.Details, error) {
	return d.details, nil
}

func (d *proposalsAPI) Review(_ context.Context, req proposal.Request) (proposal.Proposal, error) {
	d.acts = append(d.acts, req)
	return d.details.Proposal, nil
}

func (d *proposalsAPI) Rules(context.Context, string) ([]directory.Protection, error) {
	return nil, nil
}

func (d *proposalsAPI) SetRule(_ context.Context, req proposal.RuleRequest) ([]directory.Protection, error) {
	d.rule = req
	return nil, nil
}

func proposalsTerminal(t *testing.T, d repo.API) *terminal.Terminal {
	return terminal.New(t, d, func(a *cli.App) []*cobra.Command {
		return []*cobra.Command{proposals.New(a).Propose(), proposals.New(a).Proposals()}
	})
}

func TestUsageErrorsOfProposalsNeedNoRepository(t *testing.T) {
	proposalsTerminal(t, nil).Refuses(map[string]string{
		"proposals aprove":             "did you mean aergo proposals approve?",
		"proposals show 0":             "not the number of a proposal",
		"proposals -n -1":              "0 or more",
		"proposals comment 3":          "--message is missing",
		"proposals --here --remote a":  "cannot be used together",
		"proposals rule --approvals 1": "name the branch",
	})
}

func TestProposalsChooseRemoteToFetch(t *testing.T) {
	for _, c := range []struct {
		line    string
		hasOwn  bool
		fetched string
	}{
		{"proposals", false, "origin"}, {"proposals", true, ""}, {"proposals --here", false, ""},
		{"proposals --remote ben", true, "ben"}, {"proposals --offline", false, ""},
	} {
		d := newProposalsAPI()
		if c.hasOwn {
			d.branches = []ref.Branch{{Name: proposal.Branch}}
		}
		proposalsTerminal(t, d).Prints("No open proposals; open one with aergo propose\n", c.line)
		if got := strings.Join(d.fetched, " "); got != c.fetched {
			t.Errorf("%+v fetches from %q", c, got)
		}
	}
	proposalsTerminal(t, newProposalsAPI()).Prints("", "proposals --json")
	proposalsTerminal(t, newProposalsAPI()).Ends(problem.ExitUsage, `there is no remote "cyd"`, "proposals --remote cyd")
}

func TestAnApprovalIsForTheHeadThatWasSeen(t *testing.T) {
	d := newProposalsAPI()
	m := proposalsTerminal(t, d)
	m.Ends(problem.ExitDone, "Approved proposal 3", "proposals approve #3")
	if len(d.fetched) > 0 || d.acts[0].Head != d.details.Head.String() {
		t.Errorf("fetched from %q, and approved %q", d.fetched, d.acts[0].Head)
	}

	d.details.Head = object.Hash{2}
	m.Ends(problem.ExitNo, "--head must name the commit that you reviewed", "proposals approve 3")
	m.Ends(problem.ExitDone, "Approved proposal 3", "proposals approve 3 --head 02000000")
	if len(d.acts) != 2 || d.acts[1].Head != "02000000" {
		t.Errorf("acts are %+v", d.acts)
	}
}

func TestArgumentsBecomeRequests(t *testing.T) {
	d := newProposalsAPI()
	m := proposalsTerminal(t, d)
	m.Prints("Commented on proposal 3\n", "proposals comment 3 prices bolt -m Net?")
	if got := d.acts[0]; got.Cell != (proposal.Cell{Table: "prices", Row: "bolt"}) || got.Text != "Net?" || got.Remote != "origin" {
		t.Errorf("a comment is %+v", got)
	}

	m.Ends(problem.ExitDone, "Proposal 3", "propose feature -m", "Prices\n\nThey rose.\n")
	if got := d.acts[1]; got.From != "feature" || got.Title != "Prices" || got.Text != "They rose." {
		t.Errorf("a proposal is %+v", got)
	}

	m.Run("proposals rule master --from ben --from @finance")
	if d.rule.Approvals != 2 || d.rule.Branch != "master" {
		t.Errorf("a rule is %+v", d.rule)
	}
}
