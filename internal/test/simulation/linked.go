package simulation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/local"
)

// A linked history has three ledgers that link each other, and move tokens between them with
// messages. North and east are run by their owners, who also work in a clone. South is a shared folder with
// two writers. Each ledger also has a table of accounts, which it may split over further ledgers.
//
// There is no model of who has seen what: nobody forces anything, so whatever a command does or refuses, the
// supply must stay the same. See supply.go.

// linkedSite is a folder of a linked history.
type linkedSite struct{ name, identity, origin string }

// linkedSites returns the three ledgers, and then their clones.
func linkedSites() []linkedSite {
	return []linkedSite{
		{"north", "ann", ""}, {"south", "ben", ""}, {"east", "dan", ""},
		{"ann", "ann", "north"}, {"ben", "ben", "south"}, {"cyd", "cyd", "south"}, {"dan", "dan", "east"},
	}
}

var ledgerNames = []string{"north", "south", "east"}

const (
	minted        = 100 // for each of the four people, in their ledger
	accountsEach  = 6
	openingSupply = 4*minted + 3*accountsEach*openingBalance
)

// coinSource is the heart of the template coin, whose whole text would take half of a history's time to
// compile. It refuses amounts that five divides, so that some payments come back.
const coinSource = "CREATE TABLE balances (holder TEXT PRIMARY KEY, balance INTEGER CHECK (balance >= 0)) CLOSED; " +
	"CREATE UPGRADE FUNCTION open() AS " +
	"INSERT INTO balances (holder, balance) VALUES ('ann', 0), ('ben', 0), ('cyd', 0), ('dan', 0); END; " +
	"CREATE FUNCTION mint(who TEXT, amount INTEGER) AS UPDATE balances SET balance = balance + amount WHERE holder = who; END; " +
	"CREATE FUNCTION move(ledger TEXT, payer TEXT, payee TEXT, amount INTEGER) AS CALL mint(payer, -amount); " +
	"SEND ledger.coin.receive(payee, amount) WITHIN 1 HOUR ON TIMEOUT refund(payer, amount); END; " +
	"CREATE FUNCTION receive(payee TEXT, amount INTEGER) AS REQUIRE amount % 5 <> 0 ELSE 'unwelcome'; CALL mint(payee, amount); END; " +
	"CREATE PRIVATE FUNCTION refund(payer TEXT, amount INTEGER, _why TEXT) AS CALL mint(payer, amount); END;"

// Stage keeps the folders with which every linked history begins, because making them costs more than a
// history does. Links and remotes have absolute paths, so each history is played in the same place, one after
// the other. The zero Stage is ready for use.
type Stage struct {
	root     string
	script   []string
	commands int64
}

// Close removes the stage's folder.
func (s *Stage) Close() error { return os.RemoveAll(s.root) }

// newLinkedWorld returns a world with the three ledgers and their clones, at the start of a history.
func (s *Stage) newLinkedWorld(ctx context.Context, plan Plan, opts Options) (*world, error) {
	isNew := s.root == ""
	if isNew {
		var err error
		if s.root, err = os.MkdirTemp(memoryFolder(), "aergo-simulation-"); err != nil {
			return nil, err
		}
	}

	w := &world{
		Options: opts, ctx: ctx, root: s.root, operations: map[string]operation{}, variables: map[string]string{},
		played: map[string]int{}, plan: Plan{Edition: editions.Latest, IsLinked: true}, holdings: map[*site]*ledgerSupply{},
	}
	for _, op := range linkedOperations() {
		w.operations[op.name] = op
	}
	for _, at := range linkedSites() {
		w.team = append(w.team, &site{name: at.name, identity: at.identity, folder: at.name, remote: at.origin})
	}
	w.hub, w.team = w.team[0], w.team[1:]
	w.site("cyd").home = "cyd" // without the owner's key at hand, a writer seals their own pushes

	if isNew {
		w.setUpLinked()
		s.script, s.commands = slices.Clone(w.script.lines), w.commands.Load()
	}
	for _, at := range w.sites() {
		from, to := w.path("start", at.folder), w.path(at.folder)
		if isNew {
			from, to = to, from
		}
		w.check(os.CopyFS(to, os.DirFS(from)))
	}
	w.plan, w.script.lines = plan, slices.Clone(s.script)
	w.commands.Store(s.commands)
	return w, nil
}

// setUpLinked makes the ledgers, links them, and clones them.
func (w *world) setUpLinked() {
	for _, at := range w.sites() {
		w.check(os.Mkdir(w.path(at.folder), 0o777))
	}
	by := func(name string) *actor { return w.actor(w.site(name), 0) }

	by("north").writeFile("../coin.sql", coinSource)
	for _, founder := range []string{"north", "ben", "east"} {
		a := by(founder)
		a.prepare("init")
		a.prepare("contract set coin ../coin.sql")
		a.prepare(fmt.Sprintf("call coin.mint %s %d", a.identity, minted))

		var rows []string
		for id := range accountsEach {
			rows = append(rows, fmt.Sprintf("(%d, %d, 0)", id, openingBalance))
		}
		a.prepare(`sql "CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER CHECK (balance >= 0), tally INTEGER); ` +
			`INSERT INTO accounts VALUES ` + strings.Join(rows, ", ") + `"`)
		if founder == "ben" {
			a.prepare(fmt.Sprintf("call coin.mint cyd %d", minted))
		}
		a.prepare("commit -m start")
	}
	by("ben").prepare("share ../south")
	w.setVariable("key", "cyd directory key", by("cyd").execute("directory key").output)
	by("ben").prepare("share add cyd $key")

	for _, name := range ledgerNames {
		for _, other := range ledgerNames {
			if other != name {
				by(name).prepare(fmt.Sprintf("link add %s ../%[1]s", other))
			}
		}
	}
	by("ben").prepare("pull")
	for _, name := range []string{"ann", "cyd", "dan"} {
		by(name).prepare("clone ../" + w.site(name).remote + " .")
	}
}

// playLinked plays a linked history.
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
		w.take(step)
	}
	w.settleLinked()

	result := w.finish()
	entries, err := os.ReadDir(w.root)
	for _, e := range entries {
		if e.Name() != "start" && e.Name() != "home" {
			err = errors.Join(err, os.RemoveAll(w.path(e.Name())))
		}
	}
	return result, err
}

// settleLinked ends a history: everybody brings their work to master and pushes it, and relays carry all that
// is left. Then no tokens may be under way, and one of the ledgers has to pass verify.
func (w *world) settleLinked() {
	for _, at := range w.sites() {
		a := w.actor(at, 0)
		if !a.mergeSideBranch() && a.status().Pending > 0 {
			a.try("commit -m last")
		}
		if at.remote != "" {
			a.try("push")
		}
	}

	for round := 0; round < 3 && w.hasMessagesUnderWay(); round++ { // to deliver, to prove a timeout, to settle
		for _, name := range ledgerNames {
			w.actor(w.site(name), 0).try("relay")
		}
	}
	if w.hasMessagesUnderWay() {
		w.report(violationf("stuck", "", "messages are still under way after every ledger has relayed"))
	}
	ledgers := w.ledgers()
	if a := w.actor(ledgers[w.plan.Seed%uint64(len(ledgers))], 0); !a.try("verify") {
		a.reportFailure("refusal", "verify")
	}
}

// try runs a command of a linked history, which may be refused, and checks the supply afterwards.
func (a *actor) try(line string) bool {
	if a.violation != nil {
		return false
	}
	a.last = a.execute(line)
	a.script.addCommand(a.site, line, a.last)
	switch a.last.exit {
	case problem.ExitUsage, problem.ExitIntegrity, problem.ExitNetwork, problem.ExitBusy, problem.ExitStorage, problem.ExitBug:
		a.reportFailure("error", line)
	}

	a.adoptNewLedgers()
	a.report(a.checkSupply())
	return a.last.exit == problem.ExitDone && a.violation == nil
}

// adoptNewLedgers makes a site of the repository that a split has made, even if the split has then failed.
func (a *actor) adoptNewLedgers() {
	if a.nextPart == "" {
		return
	}
	if _, err := os.Stat(a.path(a.nextPart)); err == nil {
		a.team = append(a.team, &site{name: a.nextPart, identity: a.identity, folder: a.nextPart})
	}
	a.nextPart = ""
}

// ledgers returns the sites that are no clones.
func (w *world) ledgers() []*site {
	return slices.DeleteFunc(w.sites(), func(s *site) bool { return s.remote != "" })
}

// openLinked opens the repository at a path for a command of a linked history, which may open several.
func (w *world) openLinked(ctx context.Context, path string, by local.User) (repo.API, error) {
	siteAt := func(path string) *site {
		for _, s := range w.sites() {
			if w.plan.StaysOpen && (path == w.path(s.folder) || filepath.Dir(path) == w.path(s.folder)) {
				return s
			}
		}
		return nil
	}
	s := siteAt(path)
	if s == nil {
		return local.Open(ctx, path, by)
	}

	opts := by.Options(w.repositoryPath(s))
	openOther := opts.OpenPath
	opts.OpenPath = func(ctx context.Context, typed string) (*repo.Repo, error) {
		if other := siteAt(typed); other != nil {
			return w.openFolder(other, by.Options(w.repositoryPath(other)))
		}
		return openOther(ctx, typed)
	}
	r, err := w.openFolder(s, opts)
	if err != nil {
		return nil, err
	}
	return r, nil
}
