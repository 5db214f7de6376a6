package api_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/stored"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
)

var delegates = []string{"ada", "bob", "carol"}

// network is a repository with three delegates, whose Directory the test changes as they would.
type network struct {
	*repo.Repo
	t *testing.T
}

// staysOpen is a prefix for the source of a council contract. It stops newNetwork from closing the contract.
const staysOpen = "-- open\n"

// newNetwork founds a network whose default branch has the contract council with the given source. An empty
// source means no contract.
func newNetwork(t *testing.T, engine, council string) network {
	t.Helper()
	w := repotest.NewWorld(t)
	r := w.Init("origin", "ada")
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	if council != "" {
		_, err := r.SetContract(t.Context(), "council", []byte(council))
		must.Do(t, err)
		if !strings.HasPrefix(council, staysOpen) {
			setClosed(t, r, "council", true)
		}
	}
	repotest.Commit(t, r, "First")
	return foundNetwork(t, w, r, engine)
}

// foundNetwork founds a network on r, which hands the repository over to the three delegates.
func foundNetwork(t *testing.T, w *repotest.World, r *repo.Repo, engine string) network {
	t.Helper()
	settings := directory.Network{Engine: engine, SlotMillis: 1000, Seats: 3, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	changes := []directory.Change{{Found: &directory.NetworkSpec{Network: settings, Anchor: object.Hash{1}, Tokens: 9}}}
	for _, name := range delegates[1:] {
		server := repotest.Added(name)
		server.Add.Kind = directory.Server
		changes = append(changes, server, repotest.Granted(name, "*", directory.Read),
			directory.Change{Allot: &directory.Allotment{Name: name, Amount: 9}},
			directory.Change{Candidate: &directory.Candidate{Name: name, Anchor: object.Hash{1}}},
			directory.Change{Vote: &directory.Vote{Name: name, Stake: 9, For: name}})
	}
	w.Change(r, changes...)
	return network{r, t}
}

// newGovernedNetwork is like newNetwork, but also makes the council contract the network's governor.
func newGovernedNetwork(t *testing.T, engine, council string) network {
	t.Helper()
	n := newNetwork(t, engine, council)
	n.change("ada", directory.Change{Enact: n.adopt(0, "governor=council")})
	return n
}

func (n network) change(as string, c directory.Change) {
	n.t.Helper()
	ctx, r := n.t.Context(), n.Inside()
	signed, err := admin.Of(r).SignDirectory(ctx, admin.DirectoryChange{As: as, Changes: []directory.Change{c}})
	must.Do(n.t, err)
	batch, err := mempool.ReadBatch(ctx, r, signed)
	must.Do(n.t, err)

	must.Do(n.t, r.Update(ctx, "directory", func(c *plumbing.Change) error {
		c.Delegated = true
		refused, err := admin.SealDirectory(ctx, c, []*branch.AcceptedBatch{batch})
		return errors.Join(append(refused, err)...)
	}))
}

// propose proposes a setting for a height, with ada's vote, and returns the number of the amendment.
func (n network) propose(at uint64, setting string) uint64 {
	n.t.Helper()
	s, err := directory.ParseSetting(setting)
	must.Do(n.t, err)
	n.change("ada", directory.Change{Propose: &directory.Amendment{Settings: []directory.Setting{s}, At: at, Until: math.MaxInt64}})
	return uint64(len(n.charter().Directory.Amendments()))
}

// adopt is like propose, but the other delegates also vote for the amendment.
func (n network) adopt(at uint64, setting string) uint64 {
	n.t.Helper()
	number := n.propose(at, setting)
	for _, name := range delegates[1:] {
		n.change(name, directory.Change{Ballot: &directory.Ballot{Number: number, Yes: true}})
	}
	return number
}

func (n network) charter() *governance.Charter {
	n.t.Helper()
	c, err := governance.CharterAt(n.t.Context(), n.Inside(), n.Inside().Config().DirectoryHead(), repotest.Head(n.t, n))
	must.Do(n.t, err)
	return c
}

func keyOf(name string) directory.Key { return repotest.Key(name).Public() }

func hasNotice(c *governance.Charter, words string) bool {
	return slices.ContainsFunc(c.Notices, func(notice string) bool { return strings.Contains(notice, words) })
}

// Releases before edition 3 let the delegates adopt an amendment for more than 64 seats, but never enacted
// it.
func TestMoreThan64SeatsAreNotDueInEdition2(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Open("origin", "ada", stored.Edition2.Folder(t))
	old := repotest.Head(t, r)
	_, err := r.Upgrade(t.Context(), repo.UpgradeRequest{}) // without the upgrade, the proposal would be refused
	must.Do(t, err)
	n := foundNetwork(t, w, r, "")
	n.adopt(0, "seats=99")

	c, err := governance.CharterAt(t.Context(), n.Inside(), n.Inside().Config().DirectoryHead(), old)
	must.Do(t, err)
	if c.Due != nil || !hasNotice(c, "more than 64 seats") {
		t.Errorf("at a head of edition 2, %+v is due; %q", c.Due, c.Notices)
	}
	if n.charter().Due == nil {
		t.Error("at a head of the newest edition, nothing is due")
	}
}

func TestTheFirstAdoptedAmendmentThatHasItsHeightIsDue(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, "", "")
	n.propose(0, "seats=4")
	n.adopt(2, "seats=5")
	n.adopt(0, "seats=199")
	if c := n.charter(); c.Due != nil || !hasNotice(c, "change 3 is adopted, but cannot take effect yet") {
		t.Fatalf("without votes, above the head, or against the rules: %+v is due; %q", c.Due, c.Notices)
	}

	first := n.adopt(1, "seats=6")
	later := n.adopt(0, "colour=blue")
	if c := n.charter(); c.Due == nil || c.Due.Number != first || c.Unknown != nil || !hasNotice(c, "cannot follow") {
		t.Fatalf("%+v is due: %v; %q", c.Due, c.Unknown, c.Notices)
	}

	n.change("ada", directory.Change{Enact: first})
	if c := n.charter(); c.Due == nil || c.Due.Number != later || !errors.Is(c.Unknown, directory.ErrUnknownSetting) {
		t.Errorf("%+v is due: %v", c.Due, c.Unknown)
	}
}

const strictGovernor = `
CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS RETURN who <> 'carol'; END;
CREATE FUNCTION may_produce(who TEXT, at_height INTEGER) RETURNS BOOLEAN AS RETURN who = 'bob' OR at_height <> 2; END;
CREATE FUNCTION priority(who TEXT) RETURNS INTEGER AS RETURN length(who); END;
CREATE FUNCTION may_change(which TEXT, proposed TEXT) RETURNS BOOLEAN AS RETURN false; END;
`

func TestTheGovernorDecides(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newGovernedNetwork(t, "", strictGovernor)
	c := n.charter()
	if len(c.Denied) != 1 || c.Denied[0] != keyOf("carol") || len(c.Electorate().Elect(3)) != 2 || len(c.Notices) > 0 {
		t.Errorf("%d are denied; %q", len(c.Denied), c.Notices)
	}

	if err := c.MayProduce(ctx, keyOf("ada"), 2); !errors.Is(err, governance.ErrDenied) || !slices.Equal(c.Producers, []string{"bob"}) {
		t.Errorf("at the height of %v: %v", c.Producers, err)
	}
	must.Do(t, c.MayProduce(ctx, keyOf("bob"), 2))
	must.Do(t, c.MayProduce(ctx, keyOf("ada"), 3))

	of, err := c.Priorities(ctx, []directory.Key{keyOf("ada"), keyOf("carol"), keyOf("mallory")})
	if err != nil || len(of) != 2 || of[keyOf("ada")] != 3 || of[keyOf("carol")] != 5 {
		t.Errorf("priorities %v: %v", of, err)
	}
}

func TestAGovernorHoldsUpEveryChangeButItsOwnRemoval(t *testing.T) {
	t.Parallel()
	n := newGovernedNetwork(t, "", strictGovernor)
	n.adopt(0, "seats=5")
	if c := n.charter(); c.Due != nil || !hasNotice(c, "does not allow seats=5") {
		t.Fatalf("%+v is due; %q", c.Due, c.Notices)
	}

	removal := n.adopt(0, "governor=")
	if c := n.charter(); c.Due == nil || c.Due.Number != removal {
		t.Errorf("%+v is due; %q", c.Due, c.Notices)
	}
}

// A governor that is missing or gives no usable answer is ignored, so that no contract can halt a network.
func TestAGovernorWithoutAnAnswerDecidesNothing(t *testing.T) {
	t.Parallel()
	for notice, c := range map[string]struct{ engine, source string }{
		"no such contract":           {},
		"none of the functions":      {source: `CREATE FUNCTION other() RETURNS BOOLEAN AS RETURN false; END;`},
		"may_sit allows no delegate": {source: `CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS RETURN false; END;`},
		"neither true nor false":     {source: `CREATE FUNCTION may_sit(who TEXT) RETURNS INTEGER AS RETURN 0; END;`},
		"not for carol": {
			source: `CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS REQUIRE who <> 'carol' ELSE 'not for carol'; RETURN who = 'bob'; END;`,
		},
		"only the leader makes blocks": {
			directory.Raft, `CREATE FUNCTION may_produce(who TEXT, h INTEGER) RETURNS BOOLEAN AS RETURN who = 'bob'; END;`,
		},
	} {
		got := newGovernedNetwork(t, c.engine, c.source).charter()
		err := got.MayProduce(t.Context(), keyOf("ada"), 2)
		if err != nil || len(got.Denied)+len(got.Producers) > 0 || len(got.Notices) != 1 || !hasNotice(got, notice) {
			t.Errorf("%s: %d are denied, %v produce: %v; %q", notice, len(got.Denied), got.Producers, err, got.Notices)
		}
	}
}

func TestCharterAtFailsWithoutNetwork(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	if _, err := governance.CharterAt(t.Context(), r.Inside(), r.Inside().Config().DirectoryHead(),
		repotest.Head(t, r)); !errors.Is(err, directory.ErrNoNetwork) {
		t.Error(err)
	}
}
