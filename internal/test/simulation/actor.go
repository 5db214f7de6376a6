package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/internal/problem"
	"aergo/repo"
)

// actor is a person during one step. Operations are its methods.
type actor struct {
	*world
	*site
	random *rand.Rand

	before *view   // of the site, before the last command
	last   outcome // of the last command
}

// effect changes the model as a command, or one of its steps, promises to change the repository. It is called
// after the command, when the views are up to date.
type effect func()

// run runs a line of aergo's arguments, and reports whether the command has succeeded.
//
// A command that succeeds has all of its effects. One that fails has none, unless it says that it has
// completed some steps or is cut short by a crash: then it may have the first few. In each case the actor's
// repository and the hub must pass all invariants.
func (a *actor) run(line string, effects ...effect) bool {
	return a.perform(line, func() outcome { return a.executeOrCrash(line) }, effects)
}

// call is run for a method of the API that no command calls. The script gets a line that does the same.
func (a *actor) call(line string, method func(r repo.API) error, effects ...effect) bool {
	return a.perform(line, func() outcome {
		err := a.application(a.site).WithRepository(a.ctx, method)
		if err == nil {
			return outcome{}
		}
		class := cli.Classify(a.ctx, err)
		return outcome{exit: class.Exit, problem: class.Problem}
	}, effects)
}

// must is run for a command that has no reason to fail. Crashes spare it.
func (a *actor) must(line string, effects ...effect) bool {
	succeeded := a.perform(line, func() outcome { return a.execute(line) }, effects)
	if !succeeded {
		a.reportFailure("refusal", line)
	}
	return succeeded
}

// prepare runs a command that has no reason to fail, while the folder has no repository to check.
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

// reportFailure reports that the last command should have succeeded. That command is the script's probe.
func (a *actor) reportFailure(promise, line string) {
	if a.violation == nil {
		a.script.dropLast()
		p := a.last.problem
		a.report(violationf(promise+" "+p.Code, a.name+" "+line, "%s %s: %s (hint: %s)", a.name, line, p.Message, p.Hint))
	}
}

func (a *actor) perform(line string, execute func() outcome, effects []effect) bool {
	if a.violation != nil {
		return false
	}
	hubStamp := a.stamp(a.hub)
	a.before = a.view
	stateBefore := a.state()

	a.last = execute()
	succeeded := a.last.exit == problem.ExitDone
	a.script.addCommand(a.site, line, a.last)
	if slices.Contains([]problem.Exit{problem.ExitIntegrity, problem.ExitStorage, problem.ExitBug}, a.last.exit) {
		a.reportFailure("error", line)
	}

	changed := []*site{a.site}
	if a.site != a.hub && a.stamp(a.hub) != hubStamp {
		changed = append(changed, a.hub)
	}
	for _, s := range changed {
		a.observe(s)
	}
	if a.violation != nil {
		return false
	}

	modelBefore := a.repo.copy()
	switch {
	case succeeded:
		a.applyAll(effects)
	case a.last.hasCrashed || len(a.last.problem.Done) > 0:
		a.applySome(effects)
	case a.state() != stateBefore:
		a.report(violationf("silent change", "", "%s %s has failed with %q, and has changed\n%s\ninto\n%s",
			a.name, line, a.last.problem.Message, stateBefore, a.state()))
	}

	if a.view.operation != a.before.operation {
		a.undoLog = append(a.undoLog, modelBefore)
	}
	a.report(a.checkPublished(modelBefore))
	a.accept(a.site)
	a.accept(a.hub)
	return succeeded && a.violation == nil
}

func (a *actor) applyAll(effects []effect) {
	for _, apply := range effects {
		apply()
	}
}

// applySome applies effects until the model explains what the command has left.
func (a *actor) applySome(effects []effect) {
	for _, apply := range effects {
		if checkInvariants(&a.model, a.site) == nil && checkInvariants(&a.model, a.hub) == nil {
			return
		}
		apply()
	}
}

// state returns all that a failed command has to leave as it was.
func (a *actor) state() string { return a.view.state() + "and in the hub\n" + a.hub.view.state() }

// stamp changes with every operation at a site. It saves reading the hub after commands that have not
// reached it.
func (w *world) stamp(s *site) int64 {
	info, err := os.Stat(filepath.Join(w.repositoryPath(s), "oplog"))
	if err != nil {
		return 0
	}
	return info.Size()
}

// observe reads a site's tables and conflicts, and verifies its history if its head is new.
func (w *world) observe(s *site) {
	if w.violation != nil {
		return
	}
	err := w.inspect(s, func(r *repo.Repo) error {
		v, err := readView(w.ctx, r)
		if err == nil {
			s.view = v
		}
		return err
	})
	if err != nil {
		probe := fmt.Sprintf("%[1]s conflicts && %[1]s excluded && %[1]s export %[2]s --format csv", s.name, stock)
		w.report(violationf("unreadable", probe, "%s: %v", s.name, err))
		return
	}
	if _, isOld := w.model.versions[s.view.head()]; !isOld {
		w.verify(s)
	}
}

// verify executes the blocks of a site's branch again.
func (w *world) verify(s *site) {
	err := w.inspect(s, func(r *repo.Repo) error {
		_, err := r.Verify(w.ctx, repo.VerifyRequest{})
		return err
	})
	if err != nil {
		w.report(violationf("verify", s.name+" verify", "%s: %v", s.name, err))
	}
}

// accept checks the invariants at a site, and remembers the edits that its heads stand for.
func (w *world) accept(s *site) {
	if w.violation != nil {
		return
	}
	w.report(checkInvariants(&w.model, s))
	for name, b := range s.repo.branches {
		w.model.versions[s.view.heads[name]] = b.committed
	}
}

// checkPublished checks that the last command has not taken an edit off the branch where it was committed,
// if another repository has it: committed again, it would count twice.
func (a *actor) checkPublished(before *repository) *violation {
	for name, now := range a.repo.branches {
		earlier := before.branches[name]
		if earlier == nil {
			continue
		}
		for _, e := range a.model.list(earlier.committed.minus(now.committed)) {
			isOwn := e.origin != nil && *e.origin == origin{a.repo.clone, name}
			holder := slices.IndexFunc(a.sites(), func(s *site) bool { return s != a.site && s.repo.committed().has(e) })
			if isOwn && holder >= 0 && (now.pending.has(e) || !a.repo.committed().has(e)) {
				probe := "! " + a.script.dropLast()
				return violationf("published", probe, "%s has taken back %v, which %s has", a.name, e, a.sites()[holder].name)
			}
		}
	}
	return nil
}

// versionAt returns the edits that a revision of the actor's repository stands for. known is false if there
// is no such revision, or if it was never the head of a branch after a command.
func (a *actor) versionAt(revision string) (edits set, known bool) {
	_ = a.inspect(a.site, func(r *repo.Repo) error { // known reports the failure
		block, err := r.Resolve(a.ctx, revision)
		if err == nil {
			edits, known = a.model.versions[block.ID.String()]
		}
		return err
	})
	return edits, known
}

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

// writeFile saves lines in a file, whose name is relative to the actor's folder.
func (a *actor) writeFile(name string, lines ...string) {
	if a.violation == nil {
		a.script.addFile(a.folder+"/"+name, lines)
		a.check(os.WriteFile(a.path(a.folder, name), []byte(strings.Join(lines, "\n")+"\n"), 0o666))
	}
}

// readFile returns the lines of a file, whose name is relative to the actor's folder.
func (a *actor) readFile(name string) []string {
	data, err := os.ReadFile(a.path(a.folder, name))
	if err != nil {
		a.report(violationf("files", "cat "+a.folder+"/"+name, "%v", err))
	}
	return strings.Split(strings.TrimSpace(string(data)), "\n")
}

// remove deletes files or folders, whose names are relative to the world's root.
func (w *world) remove(names ...string) {
	if w.violation == nil {
		w.script.add("rm -rf " + strings.Join(names, " "))
	}
	w.closeFolders()
	for _, name := range names {
		w.check(os.RemoveAll(w.path(name)))
	}
}

// makeFolder makes a folder, whose name is relative to the world's root.
func (w *world) makeFolder(name string) {
	if w.violation == nil {
		w.script.add("mkdir " + name)
		w.check(os.Mkdir(w.path(name), 0o777))
	}
}

// setVariable gives $name a value in later lines. In the script, the value is the output of a command, since
// keys, hashes and ports differ from run to run.
func (w *world) setVariable(name, command, value string) {
	if w.violation == nil {
		w.script.add(fmt.Sprintf("%s=$(%s)", name, command))
		w.variables[name] = value
	}
}
