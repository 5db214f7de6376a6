package simulation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	ledger "aergo/branch"
	"aergo/repo"
)

// People get out of a refusal by typing what its hint says, and know nothing else. A hint whose command
// fails, or after which the same refusal returns, breaks a promise.

// maxHints is the number of hints in a row that a person follows.
const maxHints = 4

// insist runs a command until it succeeds, and follows the hint of each refusal. It reports whether the
// command has succeeded.
func (a *actor) insist(command func() bool) bool {
	var earlier []string
	for !command() {
		refusal, state := a.last.problem, a.last.problem.Code+"\n"+a.state()
		switch {
		case a.violation != nil || a.last.hasCrashed || a.isProtected: // the way past a protection is a proposal
			return false
		case len(earlier) == maxHints || slices.Contains(earlier, state):
			probe, _, _ := strings.Cut(strings.TrimPrefix(a.script.dropLast(), "refused "), " #")
			a.report(violationf("circle of hints "+refusal.Code, probe, "%s: %s (hint: %s)", a.name, refusal.Message, refusal.Hint))
			return false
		}
		earlier = append(earlier, state)
		a.followHint(refusal.Hint)
	}
	a.reachIf(len(earlier) > 0, pathHint)
	return true
}

// syncAsAdvised syncs, and on master does not give up. The hints speak of the origin's branch of that name.
func (a *actor) syncAsAdvised() bool { return a.insistOnMaster(a.sync) }

func (a *actor) pushAsAdvised() bool {
	return a.insistOnMaster(func() bool { return a.pushWith("", false) })
}

func (a *actor) insistOnMaster(command func() bool) bool {
	if a.repo.current != a.main() {
		return command()
	}
	return a.insist(command)
}

// advisedCommand matches a command in a hint. Its arguments are options, placeholders, names with a digit or
// a slash, and a few subcommands; the first other word continues the sentence.
const advisedCommand = `aergo ([a-z-]+(?: (?:--?[a-zA-Z-]+|[A-Z]+\b|[\w~./:-]*[\d/](?:[\w~./:-]*\w)?|drop|pop|replay|origin|daemon))*)`

// followHint runs the commands of the first way that a hint offers. If one of them is refused in turn, its
// own hint must help.
func (a *actor) followHint(hint string) {
	defer a.suspendCrash()()
	command := regexp.MustCompile(advisedCommand)
	wording := strings.NewReplacer("; then", ", then", ", or ", "; ", "use reset --hard", "aergo reset --hard REV")
	ways := strings.Split(wording.Replace(hint), "; ")
	way := ways[max(0, slices.IndexFunc(ways, command.MatchString))]

	a.hintDepth++
	defer func() { a.hintDepth-- }()
	if a.hintDepth > maxHints {
		a.report(violationf("circle of hints", "", "%s is sent from hint to hint: %s", a.name, hint))
	}
	for _, match := range command.FindAllStringSubmatch(way, -1) {
		a.insist(func() bool { return a.runAdvised(match[1], hint) })
	}
}

// runAdvised runs a command from a hint.
func (a *actor) runAdvised(line, hint string) bool {
	args := strings.Fields(line)
	last := args[len(args)-1]
	switch args[0] {
	case "sync":
		return a.sync()
	case "pull":
		return a.pullWith(strings.TrimPrefix(line, "pull"), last == "--keep-local" || last == "--take-other")
	case "push":
		if last == "--take-other" {
			return a.pushWith(" "+last, true)
		}
		return a.pushWith("", false)
	case "fetch":
		return a.fetchAsAdvised(line, hint)
	case "branch":
		return a.run(line, func() { a.repo.branches[last] = &branch{committed: a.branch().committed} })
	case "reset":
		if last == "REV" { // the revision that a refused reset has named
			last = "origin/" + a.main()
		}
		return a.resetTo(a.portableName(last), args[1:len(args)-1]...)
	case "erase": // with --extend, which pulls
		return a.run(line, a.mergeFrom(a.hubMaster, false))
	case "clone":
		return a.cloneAgain("")
	case "stash":
		return a.stash()
	case "restore":
		return a.run(line, a.dropPending)
	case "conflicts", "log", "status":
		return a.run(line)
	}
	a.report(violationf("unknown hint", "", "%s cannot follow the hint %q, after: %s", a.name, hint, a.last.problem.Message))
	return false
}

// fetchAsAdvised runs a fetch from a hint, which may ask for an archive, or concern the hub.
func (a *actor) fetchAsAdvised(line, hint string) bool {
	switch {
	case strings.HasSuffix(hint, " in it"):
		return a.actor(a.hub, 0).unprune()
	case strings.HasSuffix(line, "ARCHIVE"), strings.HasSuffix(line, "PATH"):
		return a.unshallowFrom(slices.Concat(a.archives, a.hub.archives))
	}
	return a.run(line)
}

// portableName returns a name such as HEAD~2 for a revision that is a hash, since hashes differ when the
// script runs. It returns other revisions unchanged.
func (a *actor) portableName(revision string) string {
	for n := 0; ; n++ {
		name := fmt.Sprint("HEAD~", n)
		block, exists := a.blockAt(name)
		if !exists {
			return revision
		}
		if strings.HasPrefix(block.ID.String(), revision) {
			return a.unambiguousName(name)
		}
	}
}

// unambiguousName returns a revision such as HEAD~2, or names its block by height if commands would take it
// for another block than [actor.blockAt] does.
func (a *actor) unambiguousName(revision string) string {
	var meant ledger.Block
	err := a.inspect(a.site, func(r *repo.Repo) (err error) {
		meant, err = r.Resolve(a.ctx, revision)
		return err
	})
	block, exists := a.blockAt(revision)
	if !exists || err == nil && meant.ID == block.ID {
		return revision
	}
	base, _, _ := strings.Cut(revision, "~")
	return fmt.Sprint(base, "@", block.Height)
}

// revertAsAdvised follows the hint of a refused revert, if that offers to keep what has changed.
func (a *actor) revertAsAdvised(skip int) {
	if hint := a.last.problem.Hint; !a.last.hasCrashed && strings.Contains(hint, "--keep-changed") && !a.revertCommits(skip, 1, true) {
		if !a.last.hasCrashed && a.last.problem.Code != "nothing" {
			a.reportFailure("hint", "revert --keep-changed")
		}
	}
}

// resolveAsAdvised resolves the first conflict by a command that aergo conflicts prints. That offers several
// choices, of which a rule may refuse some, but not all. Unless mayApply is set, the person prefers the
// choice that gives up the listed change.
func (a *actor) resolveAsAdvised(mayApply bool) bool {
	if len(a.view.conflicts) == 0 || !a.commitAll() || len(a.view.conflicts) == 0 {
		return false
	}
	defer a.suspendCrash()()
	resolve := func() bool {
		if len(a.view.conflicts) == 0 { // a hint has led to a sync
			return true
		}
		open := a.view.conflicts[0]
		keep, apply := a.advisedChoices(open)
		try := func(line string) bool {
			return line != "" && a.run(line, a.decide(open.concerns), func() { a.report(a.checkOthersOpen(open)) })
		}
		if mayApply && a.chance(2) && try(apply) || try(keep) {
			return true
		}
		refusal := a.last
		defer func() { a.last = refusal }() // its hint is the one to follow
		if try(apply) {
			return true
		}
		return refusal.problem.Code == "ambiguous" && slices.ContainsFunc(a.advisedAuthors(), try)
	}
	isResolved := a.insistOnMaster(resolve)
	a.reachIf(isResolved, pathResolvedByHint)
	return isResolved
}

// checkOthersOpen checks that choosing a value for one cell has resolved no other cell.
func (a *actor) checkOthersOpen(resolved conflict) *violation {
	for _, c := range a.before.conflicts {
		isSame := func(other conflict) bool {
			return other.isOfValues && other.rows[0] == c.rows[0] && other.field == c.field
		}
		if resolved.isOfValues && c.isOfValues && !isSame(resolved) && !slices.ContainsFunc(a.view.conflicts, isSame) {
			return violationf("value lost", "", "%s has resolved %s, and the conflict of %v in %s is gone too", a.name, resolved.field, c.rows[0], c.field)
		}
	}
	return nil
}

// advisedChoices returns the commands that aergo conflicts offers for the first conflict: to keep the branch
// as it is, and to apply the listed change. Keeping both rows has a family of its own.
func (a *actor) advisedChoices(open conflict) (keep, apply string) {
	_, advice, _ := strings.Cut(a.execute("conflicts").notes, "run aergo resolve, or aergo ")
	advice, _, _ = strings.Cut(advice, "\n")
	const side = `(keep-local|take-other|ours|of [\w.]+)`
	choice := regexp.MustCompile(` --(` + side + `|(once|both)( --` + side + `)*)`)
	command, options := choice.Split(advice, 2)[0], choice.FindAllString(advice, 2)
	if options == nil {
		a.report(violationf("unknown hint", "", "%s cannot follow the advice %q on a conflict", a.name, advice))
		return "", ""
	}
	if args := strings.Fields(command); len(args) == 2 { // a change that waits as a whole
		a.nameTransaction(args[1])
		command = "resolve $tx"
	}
	var lines [2]string
	for i, option := range options {
		if option == " --of NAME" || option == " --of CHANGE" {
			a.nameTransaction(open.transactions[0])
			option = " --of $tx"
		}
		lines[i] = command + option
	}
	return lines[0], lines[1]
}

// advisedAuthors returns the commands that aergo conflicts offers to choose by author in the first conflict.
func (a *actor) advisedAuthors() []string {
	byAuthor := regexp.MustCompile(`to choose by author, run aergo (.+?)( --of \w+) or( --of \w+)`)
	advice := byAuthor.FindStringSubmatch(a.execute("conflicts").notes)
	if advice == nil {
		return nil
	}
	return []string{advice[1] + advice[2], advice[1] + advice[3]}
}
