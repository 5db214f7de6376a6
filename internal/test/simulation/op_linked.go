package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"aergo/internal/problem"
	"aergo/repo/editions"
)

// linkedLength is the number of steps in a linked history.
const linkedLength = 30

// linkedOperations returns what people do in a linked history.
func linkedOperations() []operation {
	anywhere := func(lines ...string) func(*actor) bool {
		return func(a *actor) bool { return a.orInAPart().try(a.oneOf(lines...)) }
	}
	// Most commits are soon published, so a rewrite often comes right after work of its own.
	rewrite := func(lines ...string) func(*actor) bool {
		return func(a *actor) bool {
			if a.chance(2) {
				pick(a.random, a.moveTokens, a.transferBetweenAccounts, a.relay)()
			}
			return anywhere(lines...)(a)
		}
	}
	inAClone := func(lines ...string) func(*actor) bool {
		return func(a *actor) bool { return a.remote != "" && a.try(a.oneOf(lines...)) }
	}
	return []operation{
		{"move", 10, (*actor).moveTokens},
		{"relay", 10, (*actor).relay},
		{"follow-link", 1, anywhere("link follow")},
		{"wait", 1, (*actor).waitPastDeadlines},
		{"transfer", 5, (*actor).transferBetweenAccounts},
		{"split", 3, (*actor).splitAccounts},
		{"follow-split", 2, func(a *actor) bool { return a.remote == "" && a.try("split accounts --follow") }},
		{"commit", 2, anywhere("commit -m more")},
		{"undo", 6, (*actor).undoLinked},
		{"amend", 3, rewrite("commit --amend -m better")},
		{"reset", 4, rewrite("reset HEAD~1", "reset --hard HEAD~1", "reset HEAD~2", "reset --hard HEAD~2")},
		{"sync", 8, inAClone("sync")},
		{"pull-or-push", 6, inAClone("pull", "push")},
		{"branch", 3, (*actor).changeBranch},
		{"decide", 1, anywhere("excluded drop --all", "excluded replay --all")},
	}
}

// NewLinkedPlan returns the plan of a seed in which three ledgers link each other.
func NewLinkedPlan(seed uint64) Plan {
	var lots []string
	for _, op := range linkedOperations() {
		lots = append(lots, slices.Repeat([]string{op.name}, op.weight)...)
	}

	random := rand.New(rand.NewPCG(seed, 1))
	plan := Plan{Seed: seed, Edition: editions.Latest, StaysOpen: random.IntN(16) > 0, IsLinked: true}
	at := pick(random, linkedSites()...)
	for range linkedLength {
		if random.IntN(2) == 0 {
			at = pick(random, linkedSites()...)
		}
		plan.Steps = append(plan.Steps, Step{at.name, pick(random, lots...), random.Uint64()})
	}
	return plan
}

// orInAPart returns the actor or, at times, the owner of a ledger that a split has made.
func (a *actor) orInAPart() *actor {
	parts := a.ledgers()[len(ledgerNames):]
	if len(parts) == 0 || !a.chance(4) {
		return a
	}
	return a.actor(pick(a.random, parts...), a.random.Uint64())
}

// mostlyCommit commits what the last command has left pending, or leaves that to a later step.
func (a *actor) mostlyCommit() bool { return a.chance(5) || a.try("commit -m work") }

// moveTokens pays somebody in another ledger. Two payments by one person may overdraw their account.
func (a *actor) moveTokens() bool {
	isHome := func(s linkedSite) bool { return s.origin == "" || s.origin == a.name || s.origin == a.remote }
	to := pick(a.random, slices.DeleteFunc(linkedSites(), isHome)...)
	return a.try(fmt.Sprintf("call coin.move %s %s %s %d", to.origin, a.identity, to.identity, 10+a.random.IntN(60))) && a.mostlyCommit()
}

func (a *actor) relay() bool {
	if a.remote != "" && a.chance(2) {
		return a.try("relay --no-push")
	}
	return a.try("relay")
}

// undoLinked undoes some commands. It takes that back if it has reached aergo share: the owner's clone would
// be a second ledger with the same tokens, which nobody links.
func (a *actor) undoLinked() bool {
	at := a.orInAPart()
	if !at.try(a.oneOf("undo", "undo", "undo 2", "undo 3")) || at.remote == "" {
		return at.last.exit == problem.ExitDone
	}

	config, err := os.ReadFile(filepath.Join(a.repositoryPath(at.site), "config.json"))
	a.check(err)
	if !strings.Contains(string(config), `"remotes"`) {
		a.closeFolders()
		at.prepare("undo")
		a.closeFolders()
	}
	return true
}

func (a *actor) waitPastDeadlines() bool {
	a.script.add("# two hours pass, which only the simulation can repeat")
	a.waited += 2 * time.Hour
	return true
}

// transferBetweenAccounts also adds a power of four to the payee's tally. So the sum of all tallies has a
// digit for each transfer, which says how often that has counted.
func (a *actor) transferBetweenAccounts() bool {
	at := a.orInAPart()
	payer := a.random.IntN(accountsEach)
	if h := a.holdings[at.site]; h != nil && len(h.accounts) > 0 {
		payer = pick(a.random, h.accounts...)
	}
	amount := 10 + a.random.IntN(60)

	const incr = `{"op":"incr","table":"accounts","key":"%d","fields":{"balance":%d,"tally":%d}}`
	mark := int64(1) << (2 * a.transfers)
	at.writeFile("../change.jsonl", fmt.Sprintf(`{"tx":[`+incr+","+incr+"]}", payer, -amount, 0, payer^1, amount, mark))
	a.transfers++
	return at.try("apply ../change.jsonl") && at.mostlyCommit()
}

// splitAccounts moves one or two accounts to a new ledger. Transfers are between the accounts 2n and 2n+1, so
// some can follow their rows, and some would be divided.
func (a *actor) splitAccounts() bool {
	at := a.orInAPart()
	from, count := 2*a.random.IntN(accountsEach/2), 2
	if a.chance(4) {
		count = 1
	}
	a.nextPart = a.newWord("part")
	return at.try(fmt.Sprintf("split accounts --into ../%s=%d..%d", a.nextPart, from, from+count))
}

// changeBranch begins work on a side branch, or merges it into master.
func (a *actor) changeBranch() bool {
	return a.mergeSideBranch() || a.try("checkout -b "+a.newWord("side"))
}

// mergeSideBranch merges the side branch that is checked out into master, and reports whether there was one.
func (a *actor) mergeSideBranch() bool {
	side := string(a.status().Branch)
	if side == master {
		return false
	}
	a.try("commit -m side")
	return a.try("checkout master") && a.try("merge "+side)
}
