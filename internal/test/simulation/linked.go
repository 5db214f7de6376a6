package simulation

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/object"
)

// A linked history has three ledgers that link to each other. They move tokens and unique items with the
// templates coin, items and hub, and quote each other's permits. North and east are run by their owners, who
// also work in a clone. South is a shared folder with two writers. Each ledger also has a table of accounts,
// which it may split over further ledgers.
//
// There is no model of edits. No message is dropped by force, so whether a command succeeds or is refused,
// the supply must stay the same and all quotes must be correct. See supply.go and quotes.go.

// linkedSite describes one repository folder in a simulation of linked ledgers.
type linkedSite struct{ name, identity, origin string }

// linkedSites returns the three ledgers, and then their clones.
func linkedSites() []linkedSite {
	return []linkedSite{
		{"north", "ann", ""}, {"south", "ben", ""}, {"east", "dan", ""},
		{"ann", "ann", "north"}, {"ben", "ben", "south"}, {"cyd", "cyd", "south"}, {"dan", "dan", "east"},
	}
}

var (
	ledgerNames = []string{"north", "south", "east"}
	hubLedgers  = []string{"north", keptHub}
)

const (
	sharedLedger = "south"
	keptHub      = "south" // forwards after its keepers' votes; north forwards immediately
)

// otherLedgers returns the names of the two ledgers other than name.
func otherLedgers(name string) []string {
	return slices.DeleteFunc(slices.Clone(ledgerNames), func(other string) bool { return other == name })
}

// hubRoutes returns the routes from a ledger through a hub to the third ledger.
func hubRoutes(from string) (routes []string) {
	others := otherLedgers(from)
	for i, hub := range others {
		if slices.Contains(hubLedgers, hub) {
			routes = append(routes, hub+"/"+others[1-i])
		}
	}
	return routes
}

// ledgerBlock is a block of one of the three ledgers.
type ledgerBlock struct {
	ledger string
	id     object.Hash
}

// linkedState is the part of a simulation's state ([world]) that only simulations of linked ledgers use.
type linkedState struct {
	holdings  map[*site]*holding // each ledger's contents after the last command
	permitsAt map[ledgerBlock]permitTable
	decoded   map[storedTable][]link.Record

	transfers    int             // the number of transfers between accounts so far
	grants       int             // the number of permits granted so far
	hasStatement map[string]bool // by ledger, whether its owner has written a statement
	hasWorked    map[*site]bool  // by site, whether a command has run there since the setup

	mayBeFrozen *site // the ledger whose link an operation is freezing on purpose

	splits      []tableSplit  // all attempted splits
	interrupted []tableSplit  // splits that a crash interrupted, and that are not finished yet
	waited      time.Duration // extra time added to the clock
}

// playLinked runs a simulation with three ledgers that link to each other, following the steps of plan.
func playLinked(ctx context.Context, plan Plan, opts Options) (_ Result, err error) {
	stage := opts.Stage
	if stage == nil {
		stage = &Stage{}
		defer func() { err = errors.Join(err, stage.Close()) }()
	}
	w, err := stage.newLinkedWorld(ctx, plan, opts)
	if err != nil {
		return Result{}, err
	}

	for _, step := range plan.Steps {
		w.takeStep(step)
	}
	if w.violation == nil && isSettled(plan.Seed) {
		w.settleLinked()
	}
	messages := w.countMessages()

	result := w.finish()
	result.Messages = messages
	return result, stage.clear()
}

// settleLinked ends a simulation of linked ledgers: everybody merges their work into master and pushes it,
// interrupted splits are run again, and relays deliver all remaining messages. Afterwards no message may be
// in transit, and one of the ledgers must pass "aergo verify".
func (w *world) settleLinked() {
	for _, at := range slices.DeleteFunc(w.sites(), w.awaitsRows) {
		if !w.hasWorked[at] {
			continue
		}
		a := w.actor(at, 0)
		if !a.mergeSideBranch() && a.status().Pending > 0 {
			a.try("commit -m last")
		}
		if at.remote != "" {
			a.try("push")
		}
	}
	for _, s := range w.interrupted {
		a := w.actor(s.parent, 0)
		if !a.try(s.command()) && len(w.holdings[s.parent].leaving[s.part].ids) > 0 {
			a.reportFailure("unfinished", s.command())
		}
	}
	w.deliverAll()

	ledgers := w.ledgers()
	if a := w.actor(ledgers[w.plan.Seed/4%uint64(len(ledgers))], 0); !a.try("verify") {
		a.reportFailure("refusal", "verify")
	}
}

// deliverAll relays until no message is in transit.
func (w *world) deliverAll() {
	const rounds = 5 // to the hub, to the target, a proof of a timeout, and back on both hops
	for range rounds {
		for _, name := range ledgerNames {
			if !w.hasMessagesUnderWay() {
				return
			}
			a := w.actor(w.site(name), 0)
			if w.hasMessagesToRelay(name) {
				a.try("relay")
			}
			for _, source := range otherLedgers(name) {
				if name == keptHub && slices.Contains(w.holdings[a.site].undecided, source) {
					a.try("link witness " + source)
				}
			}
		}
	}
	if w.hasMessagesUnderWay() {
		w.report(violationf("stuck", "", "messages are still under way after every ledger has relayed"))
	}
}

// countMessages counts the messages that have ended, by their contract, route and outcome.
func (w *world) countMessages() map[string]int {
	counts := map[string]int{}
	count := func(row link.Record) {
		if row["forwards"].Text() != "" {
			return
		}
		way := "directly"
		if row["route"].Text() != "" {
			way = "through a hub"
		}
		counts[row["contract"].Text()+" "+way+", "+row["state"].Text()]++
	}

	for _, name := range ledgerNames {
		if at := w.site(name); w.violation == nil {
			w.check(w.inspect(at, func(r *repo.Repo) error {
				return w.readerAt(r, w.holdings[at].head.String()).each(map[string]func(link.Record){message.Sent: count})
			}))
		}
	}
	return counts
}

// try runs a command in a simulation of linked ledgers, and checks the ledgers afterwards. A refusal of the
// command is not a failure of the test.
func (a *actor) try(line string) bool {
	if a.violation != nil {
		return false
	}
	a.hasWorked[a.site] = true
	if a.writesLeft > 0 {
		a.last = a.executeOnFaultyDisk(line, a.onDisk)
	} else {
		a.last = a.execute(line)
	}
	a.script.addCommand(a.site, line, a.last)
	switch a.last.exit {
	case problem.ExitUsage, problem.ExitIntegrity, problem.ExitNetwork, problem.ExitBusy, problem.ExitStorage, problem.ExitBug:
		if a.site != a.mayBeFrozen || a.last.problem.Code != "frozen" {
			a.reportFailure("error", line)
		}
	}

	a.adoptNewLedger()
	a.report(a.checkLedgers())
	return a.last.exit == problem.ExitDone && a.violation == nil
}

// adoptNewLedger adds the repository that the last split created to the simulation's repositories, even if
// the split then failed.
func (w *world) adoptNewLedger() {
	if len(w.splits) == 0 {
		return
	}
	s := w.splits[len(w.splits)-1]
	if w.team[len(w.team)-1].name == s.part {
		return
	}
	if _, err := os.Stat(w.path(s.part)); err == nil {
		w.team = append(w.team, &site{name: s.part, identity: s.parent.identity, folder: s.part})
	}
}

// ledgers returns the simulation's repositories that are not clones.
func (w *world) ledgers() []*site {
	return slices.DeleteFunc(w.sites(), func(s *site) bool { return s.remote != "" })
}

// openLinked opens the repository at a path for a command of a linked history.
func (w *world) openLinked(ctx context.Context, path string, by local.User) (repo.API, error) {
	s := w.managedSiteAt(path)
	if s == nil {
		return local.Open(ctx, path, by)
	}

	opts := by.Options(w.repositoryPath(s))
	opts.OpenPath = func(ctx context.Context, typed string) (*repo.Repo, error) { return w.openPath(ctx, typed, by) }
	r, err := w.openFolder(s, opts)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// openPath opens an additional repository for a command: an origin, or a linked ledger.
func (w *world) openPath(ctx context.Context, path string, by local.User) (*repo.Repo, error) {
	if s := w.managedSiteAt(path); s != nil {
		return w.openFolder(s, by.Options(w.repositoryPath(s)))
	}
	return by.Options(path).OpenPath(ctx, path)
}

// managedSiteAt returns the simulated person's folder ([site]) at path, if the simulation itself must open
// the repository there. That is the case if repositories stay open between commands, or may be on the disk
// that injects faults. Otherwise it returns nil.
func (w *world) managedSiteAt(path string) *site {
	if !w.plan.StaysOpen && w.disk == nil {
		return nil
	}
	for _, s := range w.sites() {
		if path == w.path(s.folder) || path == w.repositoryPath(s) {
			return s
		}
	}
	return nil
}
