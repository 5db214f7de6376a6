package simulation

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/problem"
)

// A paid history is a simulation of a network that charges fees. People work in clones of the network, which
// was founded from the preset "consortium". Its only delegate runs in the hub's daemon. The last person may
// write like the others, but has no tokens.
//
// The simulation keeps no model of the tables' contents. Whether a command succeeds or is refused, each
// change of the network must be paid for by its author and by nobody else, and the total supply of tokens
// must stay the same.

const (
	paidPlanLength = 12
	pauper         = "eve"
)

// payers returns the people who act in a simulated history with fees. The delegate is not among them, because
// the delegate earns their fees.
func payers() []string { return []string{"ben", "cyd", pauper} }

// paidState holds the fields of a [world] that are used only when it simulates a network that charges fees.
type paidState struct {
	network      networkView // after the last command
	sideBranches []string    // the network's branches that master has not merged
}

// networkView is a snapshot of a network. In a simulation with fees, the invariants are checked by comparing
// such snapshots.
type networkView struct {
	master string // the branch master, as JSON
	others string // the other branches, and the tags
	term   string
	tokens map[string]int
}

// playPaid runs the steps of plan on a simulated network that charges fees.
func playPaid(ctx context.Context, plan Plan, opts Options) (Result, error) {
	root, err := os.MkdirTemp(memoryFolder(), "aergo-simulation-")
	if err != nil {
		return Result{}, err
	}
	w := &world{
		Options: opts, ctx: ctx, plan: plan, root: root, operations: operationsByName([]family{paidFamily()}),
		variables: map[string]string{}, played: map[string]int{},
	}

	w.foundNetwork()
	for _, step := range plan.Steps {
		w.takeStep(step)
	}
	w.actor(w.hub, 0).prepare("verify --all")
	return w.close()
}

// foundNetwork founds the ledger and its network, adds the people to it, and clones it for each of them.
func (w *world) foundNetwork() {
	w.hub = &site{name: "hub", identity: people[0], folder: hubFolder}
	w.script.add("mkdir -p " + hubFolder)
	w.check(os.MkdirAll(w.path(hubFolder), 0o777))
	owner := w.actor(w.hub, w.plan.Seed)
	owner.prepare("init --settings consortium")

	for _, name := range payers() {
		s := &site{name: name, identity: name, folder: name, remote: "origin"}
		w.team = append(w.team, s)
		w.check(os.Mkdir(w.path(name), 0o777))
		w.setVariable("key", name+" directory key", w.actor(s, 0).execute("directory key").output)
		owner.prepare("directory add " + name + " --key $key --role members")
		if name != pauper {
			owner.prepare("call treasury.transfer " + name + " 1000000")
		}
	}
	owner.prepare("put notes first n=0")
	owner.prepare("commit -m tokens")
	owner.prepare("network init --seats 1 --slot 100ms --engine " + owner.oneOf("instant", "dpos"))

	w.startDaemon()
	owner.prepare("network status --until ready --wait 1m")
	// A new delegate of dpos registers its hash chain, and pays for that. The fee must fall into no step.
	owner.prepare("put notes first n=1")
	owner.prepare("commit -m started")
	for _, s := range w.team {
		w.actor(s, 0).prepare("clone $address .")
	}
	w.network = w.readNetwork()
}

// readNetwork returns the network's state, and checks that its supply of tokens adds up.
func (w *world) readNetwork() networkView {
	b := networkView{tokens: map[string]int{}}
	if w.violation != nil {
		return b
	}

	owner := w.actor(w.hub, 0)
	// A term may end at any time, with a block on master. So the branches belong to a term only if it is the
	// same before and after they are read.
	readTerm := func() string { return owner.execute("get treasury_about 1 term").output }
	var branches string
	for b.term = readTerm(); ; {
		before := b.term
		branches, b.term = owner.execute("branch").output, readTerm()
		if b.term == before {
			break
		}
	}
	b.master = regexp.MustCompile(`\{"name":"master"[^}]*}`).FindString(branches)
	b.others = strings.Replace(branches, b.master, "", 1) + owner.execute("tag").output
	for _, name := range payers() {
		var err error
		b.tokens[name], err = strconv.Atoi(owner.execute("call treasury.funds " + name).field("result"))
		w.check(err)
	}
	if owner.execute("call treasury.check_supply").field("result") != "true" {
		w.report(violationf("supply", "hub call treasury.check_supply | grep -q true", "the supply does not add up"))
	}
	return b
}

// pay runs a command that may change the network, checks who has paid, and reports whether the command
// succeeded. The command may fail only with one of the codes in refusals, or because the person has no
// tokens.
func (a *actor) pay(line string, refusals ...string) bool {
	return a.changeNetwork(line, false, refusals)
}

// changeNetwork runs a command that may change the network, and checks who has paid, as the method pay does.
// If isFree is set, it checks that nobody has paid.
func (a *actor) changeNetwork(line string, isFree bool, refusals []string) bool {
	if a.violation != nil {
		return false
	}
	a.last = a.execute(line)
	a.script.addCommand(a.site, line, a.last)
	succeeded := a.last.exit == problem.ExitDone
	if a.name == pauper {
		refusals = append(refusals, "no-funds")
	}
	if !succeeded && !slices.Contains(refusals, a.last.problem.Code) {
		a.reportFailure("refusal", line)
	}

	before := a.network
	a.network = a.readNetwork()
	paidBy := func(name string) int { return before.tokens[name] - a.network.tokens[name] }
	hasChanged := a.network.others != before.others
	if !a.model.exempts("a term that ends during a command", 50, a.network.term != before.term) {
		hasChanged = hasChanged || a.network.master != before.master
	} else { // any request can wake the network, which then ends a term with a block on master
		hasChanged = hasChanged || succeeded && paidBy(a.name) > 0
	}

	for _, name := range payers() {
		if mustPay := name == a.name && hasChanged && !isFree; paidBy(name) > 0 != mustPay {
			what := fmt.Sprintf("%s has paid %d for %s %s", name, paidBy(name), a.name, line)
			a.report(violationf("fee", "", "%s; the network has changed: %t", what, hasChanged))
		}
	}
	return succeeded && a.violation == nil
}
