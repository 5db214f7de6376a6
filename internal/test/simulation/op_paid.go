package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// paidFamily has the operations for simulating a network that charges fees. Each operation starts on a new
// branch at the network's master, so that no step pushes, and pays for, a commit of an earlier step.
func paidFamily() family {
	return family{operations: []operation{
		{"pay-push", 3, (*actor).pushPaidRow},
		{"pay-submit", 2, (*actor).submitPaidRow},
		{"pay-transfer", 1, (*actor).transferTokens},
		{"pay-branch", 3, (*actor).pushPaidBranch},
		{"pay-merge", 2, (*actor).mergePaidBranch},
		{"pay-tag", 1, (*actor).pushPaidTag},
		{"pay-propose", 2, (*actor).proposePaid},
		{"pay-review", 3, (*actor).reviewPaid},
	}}
}

// NewPaidPlan derives from seed the plan of a random history in a network with fees.
func NewPaidPlan(seed uint64) Plan {
	random, names := rand.New(rand.NewPCG(seed, 1)), weightedNames(paidFamily().operations)
	plan := Plan{Seed: seed, IsPaid: true}
	for range paidPlanLength {
		plan.Steps = append(plan.Steps, Step{pick(random, payers()...), pick(random, names...), random.Uint64()})
	}
	return plan
}

// startFrom creates and checks out a branch at the head of the network's branch that the argument theirs
// names. It returns the new branch's name.
func (a *actor) startFrom(theirs, options string) string {
	name := a.newWord("b")
	a.prepare("fetch")
	a.prepare("branch " + name + " origin/" + theirs + options)
	a.prepare("checkout " + name)
	return name
}

func (a *actor) commitNewRow(offer string) {
	a.prepare("put notes " + a.newWord("k") + " n=1")
	a.prepare("commit -m note" + offer)
}

// drawOffer returns random fee options, and the error codes that they can cause.
func (a *actor) drawOffer() (options string, refusals []string) {
	if a.chance(4) {
		return a.oneOf(" --max-fee 5", " --max-sent 5", " --tip 2000000"), []string{"over-limit", "no-funds"}
	}
	return a.oneOf("", " --tip 7", " --max-fee 50000"), nil
}

func (a *actor) pushPaidRow() bool {
	offer, refusals := a.drawOffer()
	a.startFrom(master, "")
	a.commitNewRow(offer)
	return a.pay("push origin:master", refusals...)
}

func (a *actor) submitPaidRow() bool {
	offer, refusals := a.drawOffer()
	a.writeFile("../row.jsonl", fmt.Sprintf(`{"op":"put","table":"notes","key":%q,"fields":{"n":1}}`, a.newWord("k")))
	a.prepare("checkout master")
	wait := a.oneOf("", "--wait receipt --final-above notes.n=0") // the row adds 1, so both wait until the fee is final
	return a.pay("submit ../row.jsonl --to origin "+wait+offer, refusals...)
}

func (a *actor) transferTokens() bool {
	if a.name == pauper {
		return false
	}
	a.startFrom(master, "")
	a.prepare("call treasury.transfer " + a.oneOf("ben", "cyd") + " 1000")
	a.prepare("commit -m gift")
	return a.pay("push origin:master")
}

// pushPaidBranch creates a branch and pushes it to a network that charges fees. It randomly decides whether
// the branch gets merge logic, and whether it gets a commit.
func (a *actor) pushPaidBranch() bool {
	name := a.startFrom(master, a.oneOf("", " --merge-logic=sum"))
	if a.chance(2) {
		a.commitNewRow("")
	}
	if !a.pay("push") {
		return false
	}
	a.sideBranches = append(a.sideBranches, name)
	return true
}

// mergePaidBranch pushes the commits of a random side branch to master, and deletes the branch.
func (a *actor) mergePaidBranch() bool {
	theirs := a.oneOf(a.sideBranches...)
	if theirs == "" {
		return false
	}
	a.startFrom(theirs, "")
	if !a.pay("push origin:master") {
		return false
	}
	a.sideBranches = slices.DeleteFunc(a.sideBranches, func(name string) bool { return name == theirs })
	return a.changeNetwork("push --delete origin:"+theirs, true, nil)
}

func (a *actor) pushPaidTag() bool {
	name := a.newWord("v")
	a.startFrom(master, "")
	a.prepare("tag " + name + " -m release")
	if a.pay("push origin:master") {
		return true
	}
	a.prepare("tag -d " + name)
	return false
}

func (a *actor) proposePaid() bool {
	a.startFrom(master, "")
	a.commitNewRow("")
	if !a.pay("propose") {
		return false
	}
	a.proposals = append(a.proposals, proposal{number: a.last.field("number")})
	return true
}

// reviewPaid comments on a proposal or approves it, and may then merge or close it.
func (a *actor) reviewPaid() bool {
	p := pick(a.random, a.proposals...)
	if p.number == "" {
		return false
	}
	a.prepare("fetch")
	a.pay("proposals "+a.oneOf("comment", "approve")+" "+p.number+" -m "+a.newWord("w"), "proposal") // refused for the author
	if a.chance(3) || !a.pay("proposals "+a.oneOf("merge", "merge", "close")+" "+p.number) {
		return false
	}
	a.proposals = slices.DeleteFunc(a.proposals, func(other proposal) bool { return other == p })
	return true
}
