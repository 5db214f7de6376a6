package directory

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

// networkDirectory returns sampleDirectory with a network: ada and hal are servers and candidates, hal has
// resigned, and ben votes for hal.
func networkDirectory() *Directory {
	d := sampleDirectory()
	d.addIdentity(&Identity{Name: "ada", Kind: Server, Key: keyOf(1)})
	d.addKey(&KeyRecord{Key: keyOf(1), Identity: "ada", State: Current, Changed: 3})
	d.addIdentity(&Identity{Name: "hal", Kind: Server, Key: keyOf(8), Until: 5000})
	d.addKey(&KeyRecord{Key: keyOf(8), Identity: "hal", State: Current, Changed: 3})
	n := Network{SlotMillis: 1000, ToleranceMillis: 0, Seats: 3, TermRounds: 1, WindowRounds: 2, CertifyEvery: 4, Founded: 3}
	for _, s := range n.numericSettings() {
		d.settings[s.name] = s.value
	}
	d.tokens = map[string]uint64{"ada": 100, "ben": 7}
	d.candidates = map[string]*Candidate{
		"ada": {Name: "ada", Anchor: object.Hash{1}}, "hal": {Name: "hal", Anchor: object.Hash{2}, Resigned: true},
	}
	d.votes = map[string]*Vote{"ada": {"ada", 100, "ada"}, "ben": {"ben", 7, "hal"}, "gus": {Name: "gus"}, "dan": {Name: "dan", For: "ada"}}
	d.names = []Name{{Identity: "ben", Name: "stock", Addresses: []string{"host:1"}}}
	d.Founding = Block{object.Hash{3}, 2000}
	return d
}

func TestNetworkIsRead(t *testing.T) {
	d := networkDirectory()
	must.Do(t, d.check())
	if n := d.Network(); n == nil || n.Seats != 3 || n.Founded != 3 || n.ToleranceMillis != 0 {
		t.Errorf("the network is %+v", n)
	}
	want := consensus.Electorate{
		Candidates: []consensus.EligibleCandidate{
			{Key: keyOf(1), Anchor: object.Hash{1}}, {Key: keyOf(8), Anchor: object.Hash{2}, Resigned: true},
		},
		// dan's key is revoked, so dan has no account.
		Accounts: []consensus.Account{{Key: keyOf(1), Stake: 100, For: keyOf(1)}, {Key: keyOf(2), Stake: 7, For: keyOf(8)}, {Key: keyOf(7)}},
	}
	if got := d.Electorate(); !reflect.DeepEqual(got, want) {
		t.Errorf("the electorate is %+v, want %+v", got, want)
	}
}

func TestCheckRejectsInvalidNetworks(t *testing.T) {
	for _, test := range []struct {
		name, says string
		change     func(d *Directory)
	}{
		{"a setting is missing", "6 settings, but needs 7", func(d *Directory) { delete(d.settings, "seats") }},
		{"no seats", "0 seats", func(d *Directory) { d.settings["seats"] = 0 }},
		{"too many seats", "129 seats", func(d *Directory) { d.settings["seats"] = 129 }},
		{"more seats than numbers", "seats", func(d *Directory) { d.settings["seats"] = 1 << 63 }},
		{"short slots", "slot is 19 ms", func(d *Directory) { d.settings["slot_millis"] = 19 }},
		{"long slots", "slot is 3600001 ms", func(d *Directory) { d.settings["slot_millis"] = 3600001 }},
		{"much tolerance", "tolerance", func(d *Directory) { d.settings["tolerance_millis"] = 1000 }},
		{"no terms", "zero", func(d *Directory) { d.settings["term_rounds"] = 0 }},
		{"no windows", "zero", func(d *Directory) { d.settings["window_rounds"] = 0 }},
		{"no certificates", "zero", func(d *Directory) { d.settings["certify_every"] = 0 }},
		{"no founding", "zero", func(d *Directory) { d.settings["founded"] = 0 }},
		{"an engine that nobody has", "unknown engine", func(d *Directory) { d.engine = "paxos" }},
		{"the usual engine by its name", "unknown engine", func(d *Directory) { d.engine = DPoS }},
		{"nothing but an engine", "0 settings, but needs 7", func(d *Directory) { removeNetwork(d); d.engine = Solo }},
		{"no network", "no network", func(d *Directory) { clear(d.settings) }},
		{"tokens of nobody", "unknown identity", func(d *Directory) { d.tokens["nobody"] = 1 }},
		{"many tokens", "too large", func(d *Directory) { d.tokens["ben"] = 1<<63 - 100 }},
		{"a client as candidate", "not a registered server", func(d *Directory) { d.candidates["ben"] = &Candidate{Name: "ben"} }},
		{"a candidate who is nobody", "not a registered server",
			func(d *Directory) { d.candidates["nobody"] = &Candidate{Name: "nobody"} }},
		{"a vote of nobody", "unknown identity", func(d *Directory) { d.votes["nobody"] = &Vote{Name: "nobody"} }},
		{"more stake than tokens", "stakes 8 tokens, but has only 7", func(d *Directory) { d.votes["ben"] = &Vote{"ben", 8, "ada"} }},
		{"a vote for nobody", "not a candidate", func(d *Directory) { d.votes["ben"] = &Vote{"ben", 7, "gus"} }},
		{"a name of nobody", "unknown identity", func(d *Directory) { d.names = []Name{{Identity: "nobody", Name: "x"}} }},
		{"many names", "more than 1024", func(d *Directory) { d.names = slices.Repeat(d.names, 1025) }},
	} {
		d := networkDirectory()
		test.change(d)
		if err := d.check(); err == nil || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%s: error is %v, want one that says %q", test.name, err, test.says)
		}
	}
}

func TestCheckEnforcesFoundingSettingAndCandidateRules(t *testing.T) {
	for _, test := range []struct {
		name, says    string
		before, after func(d *Directory)
	}{
		{name: "nothing"},
		{name: "the founding", before: removeNetwork},
		{name: "the founding at another height", says: "founded at height 3", before: removeNetwork, after: func(d *Directory) {
			d.settings["founded"] = 2
		}},
		{name: "a founder who is no candidate", says: "a network's founder", before: removeNetwork, after: func(d *Directory) {
			delete(d.candidates, "ada")
			delete(d.votes, "dan")
			d.votes["ada"].For = ""
		}},
		{name: "a founder who has resigned", says: "a network's founder", before: removeNetwork, after: func(d *Directory) {
			d.candidates["ada"].Resigned = true
		}},
		{name: "a founder without a stake", says: "a network's founder",
			before: removeNetwork, after: func(d *Directory) { d.votes["ada"].Stake = 0 }},
		{name: "a founder for another", says: "a network's founder",
			before: removeNetwork, after: func(d *Directory) { d.votes["ada"].For = "hal" }},
		{name: "the end of a network", says: "cannot be changed without a vote", after: removeNetwork},
		{name: "another setting", says: "cannot be changed without a vote", after: func(d *Directory) { d.settings["seats"] = 4 }},
		{name: "another engine", says: "cannot be changed without a vote", after: func(d *Directory) { d.engine = Solo }},
		{name: "a candidate who is forgotten", says: "can only resign", after: func(d *Directory) {
			delete(d.candidates, "hal")
			delete(d.votes, "ben")
		}},
		{name: "a candidate who resigns", after: func(d *Directory) { d.candidates["ada"].Resigned = true }},
	} {
		before, after := networkDirectory(), networkDirectory()
		for d, change := range map[*Directory]func(*Directory){before: test.before, after: test.after} {
			if change != nil {
				change(d)
			}
			if err := d.check(); err != nil {
				t.Fatal(test.name, err)
			}
		}
		err := Check(keyOf(1), &before.View, &after.View, 3)
		switch {
		case test.says == "" && err != nil:
			t.Errorf("%s: %v", test.name, err)
		case test.says != "" && (!errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), test.says)):
			t.Errorf("%s: error is %v, want one that says %q", test.name, err, test.says)
		}
	}
}

// removeNetwork removes the network from a Directory.
func removeNetwork(d *Directory) {
	clear(d.settings)
	clear(d.tokens)
	clear(d.candidates)
	clear(d.votes)
	d.names, d.network, d.Founding = nil, nil, Block{}
}

func TestOnlyOwnerAndCandidatesProduce(t *testing.T) {
	d := networkDirectory()
	must.Do(t, d.check())
	single := sampleDirectory()
	for n, want := range map[byte]struct{ alone, network, late bool }{1: {true, true, true}, 2: {}, 8: {false, true, false}, 4: {}, 99: {}} {
		if single.Produces(keyOf(n), 1000) != want.alone || d.Produces(keyOf(n), 1000) != want.network ||
			d.Produces(keyOf(n), 6000) != want.late {
			t.Errorf("key %d: alone %v, in a network %v, later %v",
				n, single.Produces(keyOf(n), 1000), d.Produces(keyOf(n), 1000), d.Produces(keyOf(n), 6000))
		}
	}
	// A block that the owner makes in another clone counts as native only until the network is founded.
	d.Genesis, single.Genesis = object.Hash{1}, object.Hash{1}
	other := &Directory{Genesis: object.Hash{2}, Owner: d.Owner}
	clone := &Directory{Genesis: object.Hash{3}, Owner: object.Identity{Key: keyOf(2)}, Upstream: d}
	for _, test := range []struct {
		name string
		at   *Directory
		by   byte
		time uint64
		want bool
	}{
		{"alone", single, 1, 9000, true}, {"before the network", d, 1, 1999, true},
		{"since", d, 1, 2000, false}, {"by a candidate", d, 8, 1999, false},
		{"in a clone", clone, 1, 2000, false}, {"by who has cloned", clone, 2, 2000, true},
	} {
		if got := test.at.Native(other, sealedBy(test.by, 0, test.time)); got != test.want {
			t.Errorf("%s: native is %v", test.name, got)
		}
	}
	if !clone.Native(d, sealedBy(8, 0, 2500)) || clone.Native(d, sealedBy(2, 0, 2500)) {
		t.Error("a network answers for blocks of its candidates alone, in clones too")
	}
}

func TestSpecsRejectsInvalidNetworkChanges(t *testing.T) {
	d := networkDirectory()
	must.Do(t, d.check())
	d.names[0].Lineage = object.Hash{5}
	sound := NetworkSpec{Network: *d.network, Anchor: object.Hash{1}, Tokens: 5}
	bad := sound
	bad.Seats = 0
	for _, test := range []struct {
		name   string
		at     *Directory
		change Change
		want   error
	}{
		{"a second network", d, Change{Found: &sound}, ErrBadChange},
		{"no seats", sampleDirectory(), Change{Found: &bad}, ErrBadChange},
		{"no tokens", sampleDirectory(), Change{Found: &NetworkSpec{Network: *d.network, Anchor: object.Hash{1}}}, ErrBadChange},
		{"tokens alone", sampleDirectory(), Change{Allot: &Allotment{"ben", 1}}, ErrNoNetwork},
		{"a candidate alone", sampleDirectory(), Change{Candidate: &Candidate{Name: "ben"}}, ErrNoNetwork},
		{"a vote alone", sampleDirectory(), Change{Vote: &Vote{Name: "ben"}}, ErrNoNetwork},
		{"a name alone", sampleDirectory(), Change{Name: &Name{Identity: "ben", Name: "x", Addresses: []string{"a"}}}, ErrNoNetwork},
		{"tokens for nobody", d, Change{Allot: &Allotment{"nobody", 1}}, ErrUnknown},
		{"too many tokens", d, Change{Allot: &Allotment{"ben", 1 << 63}}, ErrBadChange},
		{"a client as candidate", d, Change{Candidate: &Candidate{Name: "ben", Anchor: object.Hash{1}}}, ErrBadChange},
		{"too much stake", d, Change{Vote: &Vote{"ben", 8, "ada"}}, ErrBadChange},
		{"a vote for nobody", d, Change{Vote: &Vote{"ben", 7, "gus"}}, ErrUnknown},
		{"a name that is taken", d, Change{Name: &Name{"ben", "stock", object.Hash{6}, []string{"a"}}}, ErrNameTaken},
		{"a name that is not there", d, Change{Name: &Name{Identity: "ben", Name: "other"}}, ErrBadChange},
		{"a name without sense", d, Change{Name: &Name{Identity: "ben", Name: "a/b", Addresses: []string{"a"}}}, ErrBadChange},
		{"an address without sense", d, Change{Name: &Name{Identity: "ben", Name: "b", Addresses: []string{"a\n"}}}, ErrBadChange},
	} {
		if _, err := test.at.Specs(test.change); !errors.Is(err, test.want) {
			t.Errorf("%s: error is %v, want %v", test.name, err, test.want)
		}
	}
}
