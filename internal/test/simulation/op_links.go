package simulation

import (
	"fmt"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/repo"
)

// linkChangeFamily returns the operations by which a ledger's owner changes, removes and resumes a link. Each
// ends with a working link in a published commit, so that no undo can bring back the state in between.
func linkChangeFamily() family {
	change := func(play func(owner *actor, source string) bool) func(*actor) bool {
		return func(a *actor) bool {
			owner, source := a.owner(), a.otherLedger()
			if !owner.isCleanOnMaster() || !a.actor(a.world.site(source), 0).isCleanOnMaster() {
				return false
			}
			return play(owner, source) && a.actor(a.world.site(source), 0).tryOrFail("link follow "+owner.ledger())
		}
	}
	return family{operations: []operation{
		{"set-link", 3, change((*actor).followAtDepth)},
		{"delay-link", 2, change((*actor).followWithDelay)},
		{"expire-quotes", 2, change((*actor).expireQuotes)},
		{"remove-link", 4, change((*actor).removeAndAddLink)},
		{"resume-link", 3, change((*actor).freezeAndResume)},
	}}
}

func (a *actor) isCleanOnMaster() bool {
	status := a.status()
	return string(status.Branch) == master && status.Pending == 0
}

// tryOrFail is like try for a command that must succeed.
func (a *actor) tryOrFail(line string) bool {
	if !a.try(line) {
		a.reportFailure("refusal", line)
	}
	return a.violation == nil
}

// readLink returns the actor's link to a ledger, including uncommitted changes.
func (a *actor) readLink(source string) (l *link.Link, err error) {
	err = a.inspect(a.site, func(r *repo.Repo) (err error) {
		l, err = (&links.Client{API: r, Pending: true}).Link(a.ctx, source)
		return err
	})
	return l, err
}

// commitPermit makes the owner of a ledger commit a new worth for a permit, and returns the commit.
func (a *actor) commitPermit(ledger string, key int) (block link.Block) {
	owner := a.actor(a.world.site(ledger), 0)
	if owner.grantPermit(key) && owner.tryOrFail("commit -m permit") {
		a.check(a.inspect(owner.site, func(r *repo.Repo) error {
			head, err := r.Resolve(a.ctx, master)
			if err == nil {
				block = link.Block{Height: head.Header.Height, ID: head.ID}
			}
			return err
		}))
	}
	return block
}

// checkFollows advances a link, and checks that it stops at the given block.
func (a *actor) checkFollows(source string, want link.Block) bool {
	if !a.tryOrFail("link follow " + source) {
		return false
	}
	l, err := a.readLink(source)
	a.check(err)
	if err == nil && l.ID != want.ID {
		a.report(violationf("followed", "", "%s follows %s at height %d, want %d", a.name, source, l.Height, want.Height))
	}
	return a.violation == nil
}

// followAtDepth makes a link stay one block behind its ledger, and then lets it catch up.
func (a *actor) followAtDepth(source string) bool {
	if !a.tryOrFail("link set " + source + " --depth 1") {
		return false
	}
	older := a.commitPermit(source, a.random.IntN(permitKeys))
	newer := a.commitPermit(source, a.random.IntN(permitKeys))
	return a.checkFollows(source, older) && a.tryOrFail("link set "+source+" --depth 0") && a.checkFollows(source, newer)
}

// followWithDelay makes a link follow only the blocks that are an hour old, and then lets it catch up.
func (a *actor) followWithDelay(source string) bool {
	if !a.tryOrFail("link set " + source + " --delay 1h") {
		return false
	}
	older := a.commitPermit(source, a.random.IntN(permitKeys))
	a.waitPastDeadlines()
	newer := a.commitPermit(source, a.random.IntN(permitKeys))
	return a.checkFollows(source, older) && a.tryOrFail("link set "+source+" --delay 0s") && a.checkFollows(source, newer)
}

// expireQuotes limits the age of a link's quotes. A search must accept a new quote, refuse it two hours
// later, and accept it again once it is renewed.
func (a *actor) expireQuotes(source string) bool {
	key := a.random.IntN(permitKeys)
	row := selection{source, "row", key, key}
	quoteAndSearch := func() bool {
		if a.tryOrFail("quote --neighbours "+source+" "+row.arguments("")) && !a.search("", row) {
			a.reportFailure("refusal", "call")
		}
		return a.checkAnswer(a.holdings[a.world.site(source)].permits[key]) && a.tryOrFail("commit -m search")
	}
	if !a.tryOrFail("link set "+source+" --max-age 1h") || !quoteAndSearch() {
		return false
	}

	a.waitPastDeadlines()
	if !a.checkFollows(source, a.commitPermit(source, key)) {
		return false
	}
	if a.search("", row) || !strings.Contains(a.last.problem.Message, link.TooOld) {
		a.report(violationf("old quote", "", "%s: a search of an expired quote gets the error %q", a.name, a.last.problem.Message))
	}
	return quoteAndSearch() && a.tryOrFail("link set "+source+" --max-age 0s")
}

// removeAndAddLink removes a link, often with a payment in transit, and adds it again. Its quotes must go,
// and its messages must still count exactly once.
func (a *actor) removeAndAddLink(source string) bool {
	other := a.actor(a.world.site(source), a.random.Uint64())
	sender, receiver := a, other
	if a.chance(2) {
		sender, receiver = other, a
	}
	if sender.try(fmt.Sprintf("call coin.move %s %s %s", receiver.ledger(), receiver.identity, a.newAmount())) &&
		sender.tryOrFail("commit -m pay") && a.chance(2) {
		receiver.try("relay")
	}

	if !a.tryOrFail("link remove " + source) {
		return false
	}
	if a.quotesOf(source) != (quotedTable{}) {
		a.report(violationf("false quote", "", "%s has removed the link %s, and still has its quotes", a.name, source))
	}
	pick(a.random, a, other).try("relay")

	return a.tryOrFail(fmt.Sprintf("link add %s ../%[1]s", source)) &&
		a.tryOrFail("quote "+source+" permits --no-rows --neighbours") && a.tryOrFail("commit -m relink")
}

// freezeAndResume quotes a row from a block that the other ledger then replaces by force. The link must
// freeze, and no search may use the quote until the link is resumed and the quote is renewed.
func (a *actor) freezeAndResume(source string) bool {
	key := a.random.IntN(permitKeys)
	row := selection{source, "row", key, key}
	dropped := a.commitPermit(source, key)
	if !a.tryOrFail("quote --neighbours "+source+" "+row.arguments("")) || !a.tryOrFail("commit -m quote") ||
		!a.actor(a.world.site(source), 0).tryOrFail("reset --hard --force HEAD~1") {
		return false
	}
	a.commitPermit(source, key)

	a.mayBeFrozen = a.site
	if a.try("link follow "+source) || a.holdings[a.site].frozen == "" {
		a.report(violationf("not frozen", "", "%s has contradicted itself, and %s still follows it", source, a.name))
	}
	a.checkSearchIsRefused(row)
	a.tryOrFail(fmt.Sprintf("link resume %s --height %d", source, dropped.Height-1))
	a.mayBeFrozen = nil
	if frozen := a.holdings[a.site].frozen; frozen != "" {
		a.report(violationf("frozen", "", "%s has resumed its link, which is still frozen: %s", a.name, frozen))
	}

	a.checkSearchIsRefused(row)
	return a.tryOrFail("quote --neighbours "+source) && a.checkCurrent(row) && a.tryOrFail("commit -m renew")
}

func (a *actor) checkSearchIsRefused(s selection) {
	if a.search("", s) {
		a.report(violationf("false quote", "", "%s has searched a row from a block that %s has dropped", a.name, s.source))
	}
}
