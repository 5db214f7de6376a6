package simulation

import (
	"math/rand/v2"
	"slices"
	"strings"

	ledger "aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo"
)

// actor is a simulated person who works in one repository's folder (a [site]) during one step of a
// simulation. The operations that a simulation can perform are its methods.
type actor struct {
	*world
	*site
	random *rand.Rand

	before    *view   // the site's view before the last command
	hubBefore *view   // the hub's view before the last command
	last      outcome // the outcome of the last command
}

// effect changes the model in the way that a command, or one of its steps, promises to change the repository.
// It is called after the command, when the views are up to date.
type effect func()

// run runs aergo with the arguments in line, and reports whether the command succeeded.
//
// A command that succeeds has all of its effects. A command that fails has none, unless it reports completed
// steps or is interrupted by a crash, in which case it may have a prefix of them. In every case the actor's
// repository and the hub must satisfy all invariants.
func (a *actor) run(line string, effects ...effect) bool {
	return a.perform(line, func() outcome { return a.executeOrCrash(line) }, effects)
}

// runAs is like run for a command without effects that another identity types in the actor's folder.
func (a *actor) runAs(identity, line string) {
	a.perform(line, func() outcome { return a.executeAs(identity, line) }, nil)
	if a.violation == nil {
		as := "env " + a.assignments(identity) + " aergo -C " + a.folder
		a.script.add(strings.Replace(a.script.dropLast(), a.name, as, 1))
	}
}

// call is like run for an API method that no command calls. line is the equivalent command, for the script.
func (a *actor) call(line string, method func(r repo.API) error, effects ...effect) bool {
	return a.perform(line, func() outcome { return a.outcomeOf(method) }, effects)
}

// outcomeOf calls method with the actor's repository, and converts its error to the outcome of a command.
func (a *actor) outcomeOf(method func(r repo.API) error) outcome {
	err := a.application(a.site).WithRepository(a.ctx, method)
	if err == nil {
		return outcome{}
	}
	class := cli.Classify(a.ctx, err)
	return outcome{exit: class.Exit, problem: class.Problem}
}

// must is like run for a command that must succeed. It never injects a crash.
func (a *actor) must(line string, effects ...effect) bool {
	succeeded := a.perform(line, func() outcome { return a.execute(line) }, effects)
	if !succeeded {
		a.reportFailure("refusal", line)
	}
	return succeeded
}

// prepare runs a setup command that must succeed. It checks no invariants, so the folder need not have a
// repository yet.
func (a *actor) prepare(line string) {
	if a.violation != nil {
		return
	}
	a.last = a.execute(line)
	a.script.addCommand(a.site, line, a.last)
	if a.last.exit != problem.ExitDone {
		a.reportFailure("refusal", line)
	}
}

// reportFailure reports a violation because the last command should have succeeded. The script that
// reproduces the violation then ends by testing whether that command fails.
func (a *actor) reportFailure(promise, line string) {
	if a.violation == nil {
		a.script.dropLast()
		p := a.last.problem
		a.report(violationf(promise+" "+p.Code, a.name+" "+line, "%s %s: %s (hint: %s)", a.name, line, p.Message, p.Hint))
	}
}

// perform executes a command, records it in the script, applies its effects, and compares the resulting state
// with the model.
func (a *actor) perform(line string, execute func() outcome, effects []effect) bool {
	if a.violation != nil {
		return false
	}
	hubStamp := a.oplogSize(a.hub)
	hubBefore, hubEdits := a.hub.view, a.hubMaster()
	a.before, a.hubBefore = a.view, hubBefore
	stateBefore := a.state()

	a.last = execute()
	succeeded := a.last.exit == problem.ExitDone
	a.script.addCommand(a.site, line, a.last)
	switch a.last.exit {
	case problem.ExitIntegrity, problem.ExitNetwork, problem.ExitBusy, problem.ExitStorage, problem.ExitBug:
		a.reportFailure("error", line)
	}

	a.observe(a.site)
	if a.site != a.hub && (a.isInStore(a.hub) || a.oplogSize(a.hub) != hubStamp) {
		a.observe(a.hub)
	}
	if a.violation != nil {
		return false
	}

	a.countPaths(line)
	a.checkNotRefused(line)
	a.forgetLeftOut()
	a.takeMergedOrigin()
	modelBefore := a.repo.copy()
	switch {
	case succeeded:
		for _, apply := range effects {
			apply()
		}
	case a.last.hasCrashed || len(a.last.problem.Done) > 0:
		a.applySome(effects)
	case a.state() != stateBefore:
		a.report(violationf("silent change", "", "%s %s has failed with %q, and has changed\n%s\ninto\n%s",
			a.name, line, a.last.problem.Message, stateBefore, a.state()))
	}

	if a.view.operation != a.before.operation {
		a.undoLog = append(a.undoLog, modelBefore)
	}
	a.dateCommits()
	a.report(a.checkPublished(modelBefore))
	a.report(a.checkRefusedCalls(hubBefore, hubEdits))
	a.checkAndRecord(a.site)
	a.checkAndRecord(a.hub)
	return succeeded && a.violation == nil
}

// applySome updates the model after a command that may have done only some of its steps. Each element of
// effects makes the model's change for one step. applySome applies the longest prefix of effects after which
// the model agrees with the actual repositories. If no prefix agrees, it applies all effects, so that the
// invariants report the difference.
func (a *actor) applySome(effects []effect) {
	var own, hub *repository
	remember := func() {
		if checkInvariants(&a.model, a.site) == nil && checkInvariants(&a.model, a.hub) == nil {
			own, hub = a.repo.copy(), a.hub.repo.copy()
		}
	}
	remember()
	for _, apply := range effects {
		apply()
		remember()
	}
	if own != nil {
		a.repo, a.hub.repo = own, hub
	}
}

// state returns a description of all state that a failed command must leave unchanged.
func (a *actor) state() string { return a.view.state() + "and in the hub\n" + a.hub.view.state() }

// versionAt returns the set of edits that the model has recorded for a revision of the actor's repository.
// known is false if there is no such revision, or if no command ever left a branch at that revision.
func (a *actor) versionAt(revision string) (edits set, known bool) {
	block, _ := a.blockAt(revision)
	edits, known = a.model.versions[block.ID.String()]
	return edits, known
}

// blockAt returns the block that a revision names in the actor's repository. It counts ~ on the chain, since
// the model knows the versions of those blocks.
func (a *actor) blockAt(revision string) (block ledger.Block, exists bool) {
	err := a.inspect(a.site, func(r *repo.Repo) error {
		base, back, err := plumbing.SplitAncestor(revision)
		if err != nil {
			return err
		}
		if block, err = r.Resolve(a.ctx, base); err != nil {
			return err
		}
		block, err = r.Inside().Loaded().Back(a.ctx, block, back)
		return err
	})
	return block, err == nil
}

// isOnBranch reports whether the checked-out branch contains a revision.
func (a *actor) isOnBranch(revision string) (is bool) {
	block, _ := a.blockAt(revision)
	head, _ := a.blockAt("HEAD")
	a.check(a.inspect(a.site, func(r *repo.Repo) (err error) {
		is, err = r.Inside().IsAncestor(a.ctx, block.ID, head.ID)
		return err
	}))
	return is
}

// isAdministrator reports whether the actor administers the hub.
func (a *actor) isAdministrator() bool {
	return a.identity == people[0] || a.plan.HasDeputy && a.identity == people[1]
}

// administrator returns the actor, or the owner if the actor is a writer.
func (a *actor) administrator() *actor {
	if a.isAdministrator() {
		return a
	}
	return a.hubOwner()
}

// hubOwner returns the person whose key can change the Directory in the hub's folder.
func (a *actor) hubOwner() *actor { return a.actor(a.team[0], a.random.Uint64()) }

func (a *actor) branch() *branch { return a.repo.checkedOut() }

// edits returns the edits that the actor has seen on the branch that is checked out.
func (a *actor) edits() branchEdits { return a.model.list(a.branch().all()) }

// oneOf returns a random one of the options, or "" if there is none.
func (a *actor) oneOf(options ...string) string { return pick(a.random, options...) }

func (a *actor) chance(oneIn int) bool { return a.random.IntN(oneIn) == 0 }

// colleague returns another person, or nil if the actor is alone.
func (a *actor) colleague() *actor {
	others := slices.DeleteFunc(slices.Clone(a.team), func(s *site) bool { return s == a.site })
	if len(others) == 0 {
		return nil
	}
	return a.actor(pick(a.random, others...), a.random.Uint64())
}
