package simulation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/test/repotest"
	proposals "aergo/ops/proposal"
	"aergo/repo"
)

// proposal is an open proposal in the repository that all simulated people share.
type proposal struct {
	number, branch, into string
}

// proposalFamily returns the simulated operations that review changes through proposals before the changes
// reach the central repository's master branch, which may be protected.
func proposalFamily() family {
	return family{weight: 2, operations: []operation{
		{"propose", 5, (*actor).propose},
		{"propose-on-top", 3, (*actor).proposeOnTop},
		{"correct-proposal", 3, (*actor).correctProposal},
		{"discuss-proposal", 1, after((*actor).proposeWrite, (*actor).discussProposal)},
		{"checkout-proposal", 1, after((*actor).proposeWrite, (*actor).checkOutProposal)},
		{"merge-proposal", 5, after((*actor).proposeWrite, (*actor).mergeProposal)},
		{"protect", 3, func(a *actor) bool { return a.hubOwner().toggleProtection() }},
		{"grant", 1, func(a *actor) bool { return a.grant(" --of .") }},
		{"grant-in-hub", 1, func(a *actor) bool { return a.hubOwner().grant(" --of origin") }},
		{"revoke-guest", 1, func(a *actor) bool { return a.hubOwner().admitAndRevokeGuest() }},
	}}
}

func (a *actor) propose() bool {
	return a.proposeInto(a.main(), a.orCall("propose -m Review", "propose", "Review"))
}

// proposeWrite has a colleague propose a new value.
func (a *actor) proposeWrite() bool {
	other := a.colleague()
	return other != nil && other.commitWrite() && other.propose()
}

// proposeOnTop proposes a new value for the branch of another proposal, which a colleague opens if there is
// none. Either proposal may be merged first.
func (a *actor) proposeOnTop() bool {
	if len(a.proposals) == 0 && !a.proposeWrite() {
		return false
	}
	into := pick(a.random, a.proposals...).branch
	return a.commitWrite() && a.proposeInto(into, "propose -m Review --into "+into)
}

// proposeInto runs line, a command that proposes the actor's commits for the hub's branch into.
func (a *actor) proposeInto(into, line string) bool {
	defer a.suspendCrash()() // only the command's output names the branch that it pushed to
	from := "from"
	if strings.HasPrefix(line, "sql") {
		from = "source"
	}
	push := func() {
		if name := a.last.field(from); a.hub.view.heads[name] != "" {
			a.pushTo(name, false)()
		}
	}
	if !a.run(line, push) {
		return false
	}
	if p := (proposal{a.last.field("number"), a.last.field(from), into}); !slices.Contains(a.proposals, p) {
		a.proposals = append(a.proposals, p)
	}
	return true
}

// correctProposal proposes a new branch, which may have been pushed, and pushes a further commit. The
// proposal must get that commit.
func (a *actor) correctProposal() bool {
	name, start := a.newWord("b"), a.repo.current
	create := func() { a.repo.branches[name] = &branch{committed: a.branch().committed} }
	push := func() bool { return a.run("push "+a.remote+":"+name, a.pushTo(name, false)) }
	if a.branch().logic != "" || !a.run("branch "+name, create) || !a.checkOutBranch(name) {
		return false
	}
	defer a.checkOutBranch(start)
	if !a.commitWrite() || a.chance(2) && !push() || !a.proposeInto(a.main(), "propose -m Review") {
		return false
	}

	from := a.last.field("from")
	proposed := a.hub.view.heads[from]
	if !a.commitWrite() || !push() {
		return false
	}
	if a.hub.view.heads[from] == proposed && !strings.Contains(a.last.output, `"failure"`) {
		a.report(violationf("outdated proposal", "", "%s has pushed %s, and the proposal from %s has not moved", a.name, name, from))
	}
	return a.violation == nil
}

// updateProposals adds the actor's commits to the branches of the proposals that a push to the hub's branch
// pushed has moved too. Only a proposal of that branch, or of the checked-out one, may move.
func (a *actor) updateProposals(pushed string) {
	for _, p := range a.proposals {
		copied, parts := a.hub.repo.branches[p.branch], strings.Split(p.branch, "+")
		isCopy := len(parts) > 1 && (parts[1] == pushed || parts[1] == a.repo.current)
		if isCopy && copied != nil && p.branch != pushed && a.hub.view.heads[p.branch] != a.hubBefore.heads[p.branch] {
			copied.committed = copied.committed.union(a.branch().committed)
		}
	}
}

// discussProposal comments and removes the comment, requests changes or reports a status. It then closes and
// reopens the proposal.
func (a *actor) discussProposal() bool {
	p := pick(a.random, a.proposals...)
	act := a.oneOf("comment %s -m Why", "status %s tests pass", "request-changes %s -m Why")
	return p.number != "" && a.run("proposals "+fmt.Sprintf(act, p.number)) &&
		(!strings.HasPrefix(act, "comment") || a.removeComment(p)) &&
		a.run("proposals close "+p.number) && a.run("proposals reopen "+p.number)
}

// removeComment removes the last event of a proposal, which is the actor's comment, as its page does.
func (a *actor) removeComment(p proposal) bool {
	return a.call("proposals show "+p.number+" # only the simulation also removes the comment", func(api repo.API) error {
		number, _ := strconv.ParseUint(p.number, 10, 64) // aergo has printed it
		before, err := api.Proposal(a.ctx, a.remote, number)
		if err != nil {
			return err
		}
		last := strconv.Itoa(len(before.Events) - 1)
		after, err := api.Review(a.ctx, proposals.Request{Remote: a.remote, Kind: proposals.RemoveComment, Number: number, Title: last})
		if err == nil && after.Comments != before.Comments-1 {
			a.report(violationf("proposal", "", "%s: proposal %d still has %d comments", a.name, number, after.Comments))
		}
		return err
	})
}

// checkOutProposal looks at a proposal on a new branch, and returns to the current one.
func (a *actor) checkOutProposal() bool {
	p, name, start := pick(a.random, a.proposals...), a.newWord("b"), a.repo.current
	if p.number == "" || a.hub.repo.branches[p.branch] == nil {
		return false
	}
	create := func() { a.repo.branches[name] = &branch{committed: a.hub.repo.branches[p.branch].committed} }
	return a.run("proposals checkout "+p.number+" -b "+name, create, func() { a.repo.current = name }) && a.checkOutBranch(start)
}

// mergeProposal tries to approve a proposal, which fails for its author, and then merges it.
func (a *actor) mergeProposal() bool {
	if len(a.proposals) == 0 || !a.run("proposals list") {
		return false
	}
	i := a.random.IntN(len(a.proposals))
	p := a.proposals[i]
	a.run("proposals show " + p.number)
	a.run("proposals approve " + p.number)

	return a.mergeAsShown(p.number, func() {
		branches := a.hub.repo.branches
		branches[p.into].committed = branches[p.into].committed.union(branches[p.branch].committed)
		a.proposals = slices.Delete(a.proposals, i, i+1)
		isTarget := slices.ContainsFunc(a.proposals, func(other proposal) bool { return other.into == p.branch })
		if a.hub.view.heads[p.branch] == "" && !isTarget {
			delete(branches, p.branch)
		}
	})
}

// toggleProtection makes the branch master of the simulation's central repository accept only approved
// proposals, or removes that rule.
func (a *actor) toggleProtection() bool {
	approvals := "1"
	if a.isProtected {
		approvals = "0"
	}
	return a.run("proposals rule") && a.must("proposals rule "+a.main()+" --approvals "+approvals, func() { a.isProtected = !a.isProtected })
}

// grant changes a Directory by granting a permission, so that later blocks cite a different version of the
// Directory than earlier blocks.
func (a *actor) grant(where string) bool {
	return a.run("directory grant role:" + a.newWord("b") + " read" + where)
}

// admitAndRevokeGuest adds an identity to a Directory, replaces its key, and revokes it. The guest signs
// nothing, so the work of everybody else must stay as it is.
func (a *actor) admitAndRevokeGuest() bool {
	name, where := a.newWord("guest"), a.oneOf(" --of .", " --of origin")
	return a.run(fmt.Sprintf("directory add %s --key %s --grant write%s", name, repotest.Key(name).Public(), where)) &&
		a.run(fmt.Sprintf("directory rotate %s --key %s%s", name, repotest.Key(name+" again").Public(), where)) &&
		a.run("directory revoke "+name+where)
}
