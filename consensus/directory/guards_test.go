package directory

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
)

func wantRefusal(t *testing.T, name string, err, sentinel error, words string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: got %v, want %q with %q", name, err, sentinel, words)
	}
}

func TestMayActExplainsEachRefusal(t *testing.T) {
	d := sampleDirectory()
	d.Identity("gus").Kind = Server
	mayAct := func(k byte) error { return d.MayAct(keyOf(k), "somebody", func() uint64 { return 1000 }) }
	must.Do(t, mayAct(2))

	for k, words := range map[byte]string{
		99: "is not known to this repository", 4: "is revoked", 3: "has been replaced", 7: "it is a server", 6: "is not valid before",
		5: "expired at",
	} {
		wantRefusal(t, words, mayAct(k), ErrMayNotAct, words)
	}
}

func TestSpecsRefusesInvalidChanges(t *testing.T) {
	d := withOpenAmendment(t)
	d.Identity("hal").Addresses = []string{"host:1"}
	fresh, addresses := keyOf(50), []string{"host:1"}
	protect := func(approvals uint64, from ...string) Change {
		return Change{Protect: &Protection{Branch: "master", ID: object.Hash{1}, Head: object.Hash{2}, Approvals: approvals, From: from}}
	}
	settings := []Setting{{SettingSeats, "2"}}

	for _, valid := range []Change{
		{Add: &Identity{Name: "ivy", Kind: Server, Key: fresh, Addresses: []string{"host:2"}}},
		{Attach: &KeyOf{"ben", fresh}}, {Rotate: &Rotation{Name: "ben", Key: fresh}}, {Replace: &Identity{Name: "hal", Key: fresh}},
		{Revoke: "ben"}, {Grant: &Grant{"ben", "*", Read}}, {Limit: &Limit{CallSteps, maxSteps}}, protect(1, "ben"),
		{Candidate: &Candidate{Name: "hal"}}, {Propose: &Amendment{By: "hal", Settings: settings}}, {Ballot: &Ballot{"hal", 1, true}},
	} {
		_, err := d.Specs(valid)
		must.Do(t, err)
	}

	for _, c := range []struct {
		name   string
		change Change
		want   error
		words  string
	}{
		{"add without a key", Change{Add: &Identity{Name: "ivy"}}, ErrBadChange, "needs a key"},
		{"add with a reserved name", Change{Add: &Identity{Name: Anyone, Key: fresh}}, key.ErrBadName, Anyone},
		{"add with a bad role", Change{Add: &Identity{Name: "ivy", Key: fresh, Roles: []string{"a b"}}}, key.ErrBadName, `role "a b"`},
		{"taken address", Change{Add: &Identity{Name: "ivy", Kind: Server, Key: fresh, Addresses: addresses}}, ErrBadChange, "belongs to hal"},
		{"the owner expires", Change{Add: &Identity{Name: "ada", Until: 1}}, ErrBadChange, "validity cannot be limited"},
		{"the owner begins later", Change{Add: &Identity{Name: "ada", Since: 1}}, ErrBadChange, "validity cannot be limited"},
		{"add again with another key", Change{Add: &Identity{Name: "ben", Key: fresh}}, ErrBadChange, "has another key"},
		{"add with another's key", Change{Add: &Identity{Name: "ivy", Key: keyOf(2)}}, ErrKeyTaken, "of ben"},
		{"attach no key", Change{Attach: &KeyOf{Name: "ben"}}, ErrBadChange, "needs a key"},
		{"withdraw a missing grant", Change{Grant: &Grant{"ben", "*", None}}, ErrUnknown, "grant to ben"},
		{"grant to a stranger", Change{Grant: &Grant{"ivy", "*", Read}}, ErrUnknown, "ivy"},
		{"rotate a stranger", Change{Rotate: &Rotation{Name: "ivy", Key: fresh}}, ErrUnknown, "ivy"},
		{"rotate to no key", Change{Rotate: &Rotation{Name: "ben"}}, ErrBadChange, "needs a key"},
		{"rotate to the same key", Change{Rotate: &Rotation{Name: "ben", Key: keyOf(2)}}, ErrKeyTaken, "the current key of ben"},
		{"replace a client", Change{Replace: &Identity{Name: "ben", Key: fresh}}, ErrBadChange, "not a server"},
		{"replace at a taken address",
			Change{Replace: &Identity{Name: "ada", Key: fresh, Addresses: addresses}}, ErrBadChange, "belongs to hal"},
		{"revoke the owner", Change{Revoke: "ada"}, ErrBadChange, "cannot be revoked"},
		{"revoke a stranger", Change{Revoke: "ivy"}, ErrUnknown, "ivy"},
		{"revoke twice", Change{Revoke: "dan"}, ErrBadChange, "already revoked"},
		{"unknown limit", Change{Limit: &Limit{"rows", 1}}, ErrBadChange, "unknown limit"},
		{"limit too high", Change{Limit: &Limit{CallSteps, maxSteps + 1}}, ErrBadChange, "cannot exceed"},
		{"too many approvals", protect(MaxApprovals + 1), ErrBadChange, "approvals must be 1 to 16"},
		{"approval by a stranger", protect(1, "ivy"), ErrUnknown, "ivy"},
		{"a client proposes", Change{Propose: &Amendment{By: "ben", Settings: settings}}, ErrBadChange, "ben is neither"},
		{"a client votes", Change{Ballot: &Ballot{"ben", 1, true}}, ErrBadChange, "was not a delegate"},
		{"vote on amendment 0", Change{Ballot: &Ballot{"hal", 0, true}}, ErrBadChange, "does not exist"},
		{"enact an unknown amendment", Change{Enact: 2}, ErrBadChange, "does not exist"},
	} {
		_, err := d.Specs(c.change)
		wantRefusal(t, c.name, err, c.want, c.words)
	}
}

func TestChangesThatTheStateRulesOut(t *testing.T) {
	yes := Change{Ballot: &Ballot{"hal", 1, true}}
	noCandidate := func(d *Directory) { delete(d.candidates, "hal") }

	for _, c := range []struct {
		name    string
		prepare func(*Directory)
		change  Change
		want    error
		words   string
	}{
		{"vote after enactment", func(d *Directory) { d.amendments[0].Enacted = 9 }, yes, ErrBadChange, "already in effect"},
		{"yes after no", func(d *Directory) { d.amendments[0].No = []string{"hal"} }, yes, ErrBadChange, "has already voted against"},
		{"resign as no candidate", noCandidate, Change{Candidate: &Candidate{Name: "hal", Resigned: true}}, ErrBadChange,
			"not a candidate"},
		{"stand without an anchor", noCandidate, Change{Candidate: &Candidate{Name: "hal"}}, ErrBadChange, "needs an anchor"},
		{
			"the founder's key before it has a row", func(d *Directory) { d.removeKey(d.Founder.Key) },
			Change{Add: &Identity{Name: "ivy", Key: keyOf(1)}}, ErrKeyTaken, "it belongs to the owner",
		},
	} {
		d := withOpenAmendment(t)
		c.prepare(d)
		_, err := d.Specs(c.change)
		wantRefusal(t, c.name, err, c.want, c.words)
	}
}

func TestReusingAnOwnKeyGetsAHint(t *testing.T) {
	for name, want := range map[string]bool{"cleo": true, "ben": false} {
		_, err := sampleDirectory().Specs(Change{Rotate: &Rotation{Name: name, Key: keyOf(3)}}) // cleo's previous key
		wantRefusal(t, name, err, ErrKeyTaken, "of cleo")
		var advice interface{ Hint() string }
		if hinted := errors.As(err, &advice) && strings.Contains(advice.Hint(), "cannot be reused"); hinted != want {
			t.Errorf("%s: hinted is %v, want %v", name, hinted, want)
		}
	}
}

func TestProtectionNeedsItsEdition(t *testing.T) {
	d, after, p := sampleDirectory(), sampleDirectory(), &Protection{Branch: "master"}
	after.protections = []*Protection{p}
	must.Do(t, d.Allows(editions.Edition2, Change{Protect: p}))
	must.Do(t, d.CheckEdition(editions.Edition2, &after.View))

	wantRefusal(t, "change", d.Allows(editions.Edition1, Change{Protect: p}), ErrEdition, "branch protection")
	wantRefusal(t, "block", d.CheckEdition(editions.Edition1, &after.View), ErrInvalid, "does not support protected branches")
}

func TestANetworkIsFoundedWithoutAmendments(t *testing.T) {
	check := func(change func(*View)) error {
		after := withOpenAmendment(t)
		change(&after.View)
		return sampleDirectory().CheckAmendments(editions.Edition2, 0, &after.View)
	}
	must.Do(t, check(func(v *View) { v.amendments = nil }))
	wantRefusal(t, "amendment", check(func(*View) {}), ErrInvalid, "cannot have amendments")
	wantRefusal(t, "governor", check(func(v *View) { v.amendments, v.network.Governor = nil, "council" }), ErrInvalid, "a governor before edition 3")
}

func TestRowsThatContradictEachOther(t *testing.T) {
	proposed := func(numbers ...uint64) map[uint64]*Amendment {
		all := map[uint64]*Amendment{}
		for _, n := range numbers {
			all[n] = &Amendment{Number: n, Voters: []string{"ada"}}
		}
		return all
	}
	valid := func() *Directory {
		d := networkDirectory()
		d.amendmentRows = amendmentRows{proposed: proposed(1), ballots: []Ballot{{"ada", 1, true}}, enacted: map[uint64]uint64{1: 5}}
		return d
	}
	must.Do(t, valid().check())

	for _, c := range []struct {
		name   string
		change func(*Directory)
		words  string
	}{
		{"key of a stranger", func(d *Directory) { d.removeIdentity("fay") }, `unknown identity "fay"`},
		{"key without a row", func(d *Directory) { d.removeKey(keyOf(6)) }, "not in the table of keys"},
		{"another's key", func(d *Directory) { d.Identity("dan").Key = keyOf(2) }, "not in the table of keys"},
		{"too many seats", func(d *Directory) { d.settings[SettingSeats] = maxSeats + 1 }, "129 seats, but the limit is 128"},
		{"amendments without a network", func(d *Directory) { clear(d.settings) }, "amendments, but no network"},
		{"ballot of a client", func(d *Directory) { d.amendmentRows.ballots[0].Name = "ben" }, "ben may not vote"},
		{"ballot on no amendment", func(d *Directory) { d.amendmentRows.ballots[0].Number = 2 }, "ada may not vote"},
		{"enactment of no amendment", func(d *Directory) { d.amendmentRows.enacted[2] = 6 }, "was never proposed"},
		{"gap in the numbers", func(d *Directory) { d.amendmentRows.proposed = proposed(1, 3) }, "amendment 2 is missing"},
	} {
		d := valid()
		c.change(d)
		if err := d.check(); err == nil || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.words)
		}
	}
}

func TestInvalidProtectionNamesItsBrokenRule(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Protection)
		words  string
	}{
		{"no name", func(p *Protection) { p.Branch = "" }, "it needs the branch's name"},
		{"long name", func(p *Protection) { p.Branch = strings.Repeat("a", maxBranchBytes+1) }, "it needs the branch's name"},
		{"no ID", func(p *Protection) { p.ID = object.Hash{} }, "it needs the branch's name"},
		{"no head", func(p *Protection) { p.Head = object.Hash{} }, "it needs the branch's name"},
		{"too many subjects", func(p *Protection) { p.From = slices.Repeat([]string{"ben"}, MaxApprovals+1) }, "more than 16"},
		{"invalid subject", func(p *Protection) { p.From = []string{Anyone} }, "not a valid name of a person or team"},
	} {
		p := Protection{Branch: "master", ID: object.Hash{1}, Head: object.Hash{2}, Approvals: 1}
		c.change(&p)
		if got := p.brokenRule(); !strings.Contains(got, c.words) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.words)
		}
	}
}
