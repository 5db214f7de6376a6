package simulation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"aergo/contract/link"
)

// The amounts with which a simulation of linked ledgers begins.
const (
	minted        = 100 // the tokens of each of the four people, in their own ledger
	credit        = 80  // the limit on tokens that arrive by one route; larger payments are returned
	hubPrice      = 10
	prepaidEach   = 25              // paid to a hub for each other ledger's coin, and for its items
	sponsored     = 4 * prepaidEach // the total that is prepaid at each hub
	accountsEach  = 6
	openingSupply = 4*minted + 2*sponsored + 3*accountsEach*openingBalance
)

// itemsOf returns the names of the unique assets (items), as opposed to tokens, that a simulated person owns
// at the start of a simulation.
func itemsOf(person string) []string { return []string{person + "-elk", person + "-owl"} }

// openingItems returns the sorted names of the unique assets (items) that the simulated people own at the
// start of a run.
func openingItems() []string {
	return slices.Concat(itemsOf("ann"), itemsOf("ben"), itemsOf("cyd"), itemsOf("dan"))
}

// Stage caches the repository folders with which every simulation of linked ledgers starts, because creating
// them takes longer than running the simulation. Links and remotes have absolute paths, so all these
// simulations must run in the same folder, one after the other. The zero Stage is ready for use.
type Stage struct {
	root  string
	start *world // the world after the setup
}

// Close removes the folder in which s caches the simulations' initial repositories.
func (s *Stage) Close() error { return os.RemoveAll(s.root) }

// newLinkedWorld returns a world with the three ledgers and their clones, at the start of a history.
func (s *Stage) newLinkedWorld(ctx context.Context, plan Plan, opts Options) (*world, error) {
	if s.start == nil {
		if err := s.build(ctx); err != nil {
			return nil, err
		}
	}

	w := s.newEmptyWorld(ctx, plan, opts)
	w.violation, w.script.lines = s.start.violation, slices.Clone(s.start.script.lines)
	w.commands.Store(s.start.commands.Load())
	maps.Copy(w.decoded, s.start.decoded)
	maps.Copy(w.permitsAt, s.start.permitsAt)
	for _, at := range w.sites() {
		w.check(os.CopyFS(w.path(at.folder), os.DirFS(w.path("start", at.folder))))
		if at.remote == "" {
			w.holdings[at] = s.start.holdings[s.start.site(at.name)]
		}
	}
	w.startWorkers()
	return w, nil
}

// build sets up the linked ledgers with which simulations begin, and moves their folders into the subfolder
// "start".
func (s *Stage) build(ctx context.Context) (err error) {
	if s.root, err = os.MkdirTemp(memoryFolder(), "aergo-simulation-"); err != nil {
		return err
	}
	w := s.newEmptyWorld(ctx, Plan{IsLinked: true}, Options{})
	w.setUpLinked()
	if w.violation == nil {
		w.report(w.checkLedgers())
	}
	s.start = w

	err = os.Mkdir(w.path("start"), 0o777)
	for _, at := range w.sites() {
		err = errors.Join(err, os.Rename(w.path(at.folder), w.path("start", at.folder)))
	}
	return err
}

// clear removes the files that the previous simulation run has left.
func (s *Stage) clear() error {
	entries, err := os.ReadDir(s.root)
	for _, e := range entries {
		if e.Name() != "start" && e.Name() != "home" {
			err = errors.Join(err, os.RemoveAll(s.start.path(e.Name())))
		}
	}
	return err
}

func (s *Stage) newEmptyWorld(ctx context.Context, plan Plan, opts Options) *world {
	w := &world{
		Options: opts, ctx: ctx, plan: plan, root: s.root, operations: operationsByName(linkedFamilies()),
		variables: map[string]string{}, played: map[string]int{},
		linkedState: linkedState{
			holdings: map[*site]*holding{}, permitsAt: map[ledgerBlock]permitTable{}, decoded: map[storedTable][]link.Record{},
			hasStatement: map[string]bool{}, hasWorked: map[*site]bool{},
		},
	}
	for _, at := range linkedSites() {
		w.team = append(w.team, &site{name: at.name, identity: at.identity, folder: at.name, remote: at.origin})
	}
	w.hub, w.team = w.team[0], w.team[1:]
	w.site("cyd").home = "cyd" // without access to the owner's key, a writer seals their own pushes
	return w
}

// setUpLinked makes the ledgers, links them, and clones them.
func (w *world) setUpLinked() {
	for _, at := range w.sites() {
		w.check(os.Mkdir(w.path(at.folder), 0o777))
	}
	by := func(name string) *actor { return w.actor(w.site(name), 0) }

	by("north").writeFile("../picture", "an animal")
	by("north").foundLedger("ann")
	by("ben").foundLedger("ben", "cyd")
	by("east").foundLedger("dan")
	by("ben").prepare("share ../south")
	w.setVariable("key", "cyd directory key", by("cyd").execute("directory key").output)
	by("ben").prepare("share add cyd $key")

	for _, name := range ledgerNames {
		a := by(name)
		for _, other := range otherLedgers(name) {
			a.prepare(fmt.Sprintf("link add %s ../%[1]s", other))
		}
		for _, other := range otherLedgers(name) {
			a.prepare(fmt.Sprintf("quote %s permits --no-rows --neighbours", other))
		}
		a.writeFile("../audit.sql", auditSource(otherLedgers(name))...)
		a.prepare("contract set audit ../audit.sql")
		a.prepare("commit -m audit")
	}
	for _, name := range ledgerNames { // publish the setup, so that no history can undo it
		by(name).prepare("link follow")
	}

	by("ben").prepare("pull")
	for _, name := range []string{"ann", "cyd", "dan"} {
		by(name).prepare("clone ../" + w.site(name).remote + " .")
	}
}

// foundLedger makes a repository with the tables and contracts of a ledger, and the assets of its people.
func (a *actor) foundLedger(people ...string) {
	a.prepare("init")
	a.setTemplate("coin")
	a.setTemplate("items")
	for _, route := range append(otherLedgers(a.ledger()), hubRoutes(a.ledger())...) {
		a.prepare(fmt.Sprintf("call coin.trust %s %d %d", route, credit, hubPrice))
		a.prepare(fmt.Sprintf("call items.trust %s 1 %d", route, hubPrice))
	}
	for _, person := range people {
		a.prepare(fmt.Sprintf("call coin.mint %s %d", person, minted))
		for _, item := range itemsOf(person) {
			a.prepare(fmt.Sprintf("call items.mint %s %s @../picture", person, item))
		}
	}
	if slices.Contains(hubLedgers, a.ledger()) {
		a.openHub()
	}

	var rows []string
	for id := range accountsEach {
		rows = append(rows, fmt.Sprintf("(%d, %d, 0)", id, openingBalance))
	}
	a.prepare(`sql "CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER CHECK (balance >= 0), tally INTEGER); ` +
		`INSERT INTO accounts VALUES ` + strings.Join(rows, ", ") + `"`)
	a.prepare(`sql "CREATE TABLE permits (id INTEGER PRIMARY KEY, worth INTEGER); INSERT INTO permits VALUES (1, 2), (2, 4), (4, 16), (6, 64)"`)
	a.prepare("commit -m start")
}

// openHub makes the actor's ledger a hub, and pays in advance for the messages of the other two ledgers.
func (a *actor) openHub() {
	a.setTemplate("hub")
	a.prepare(fmt.Sprint("call hub.charge coin ", hubPrice))
	a.prepare(fmt.Sprintf("call coin.mint %s %d", a.identity, sponsored))
	a.prepare(fmt.Sprint("call coin.approve contract:hub ", sponsored))
	for _, sender := range otherLedgers(a.ledger()) {
		a.prepare(fmt.Sprintf("call hub.sponsor %s:coin %d", sender, prepaidEach))
		a.prepare(fmt.Sprintf("call hub.sponsor %s:items %d", sender, prepaidEach))
	}
	if a.ledger() == keptHub { // Ben's vote decides, and Cyd's earns a share
		a.prepare("call hub.appoint ben 3")
		a.prepare("call hub.appoint cyd 1")
	}
}

func (a *actor) setTemplate(name string) {
	a.prepare(fmt.Sprintf("contract new %s --template %[1]s", name))
	a.prepare(fmt.Sprintf("contract set %s %[1]s.sql", name))
	a.remove(a.folder + "/" + name + ".sql")
}
