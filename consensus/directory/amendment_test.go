package directory

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/editions"
)

// withOpenAmendment returns the Directory, at height 9, of a network whose delegates are ada and hal. Ada has
// proposed an amendment whose deadline is 5000.
func withOpenAmendment(t *testing.T) *Directory {
	t.Helper()
	d := networkDirectory()
	d.Height, d.candidates["hal"].Resigned = 9, false
	must.Do(t, d.check())
	d.amendments = []Amendment{
		{Number: 1, By: "ada", Settings: []Setting{{SettingSeats, "5"}}, Until: 5000, Voters: []string{"ada", "hal"}, Yes: []string{"ada"}},
	}
	return d
}

func TestAmendmentStageFollowsVotesAndDeadline(t *testing.T) {
	voters := []string{"a", "b", "c", "d"}
	for want, a := range map[Stage]Amendment{
		Open:     {Until: 10, Yes: voters[:2], No: voters[3:]},
		Expired:  {Until: 9, Yes: voters[:2]},
		Rejected: {Until: 10, No: voters[:2]},
		Adopted:  {Until: 9, Yes: voters[:3], No: voters[3:]},
		Enacted:  {Yes: voters, Enacted: 1},
	} {
		a.Voters = voters
		if a.Stage(10) != want {
			t.Errorf("%+v is %s, want %s", a, a.Stage(10), want)
		}
	}
}

func TestCheckAmendmentsEnforcesProposalVoteAndEnactmentRules(t *testing.T) {
	both := []string{"ada", "hal"}
	adopt := func(v *View) { v.amendments[0].Yes = both }
	enact := func(v *View) { v.amendments[0].Enacted, v.network.Amended, v.network.Seats = 10, 10, 5 }
	propose := func(by string, until uint64, voters ...string) func(*View) {
		return func(v *View) {
			v.amendments = append(v.amendments, Amendment{Number: 2, By: by, Until: until, Voters: voters})
		}
	}

	for _, test := range []struct {
		name, says    string // says is empty if the block is valid
		at            uint64
		before, after func(v *View)
	}{
		{"a yes in time", "", 5000, nil, adopt},
		{"a late yes", "after the deadline", 5001, nil, adopt},
		{"a late no", "", 5001, adopt, func(v *View) { v.amendments[0].Yes, v.amendments[0].No = both[:1], both[1:] }},
		{"a no is taken back", "has already voted no", 1, func(v *View) {
			v.amendments[0].No = both[1:]
		}, func(v *View) { adopt(v); v.amendments[0].No = nil }},
		{"a vote is removed", "has already voted yes", 1, nil, func(v *View) { v.amendments[0].Yes = nil }},
		{"other settings", "cannot be edited", 1, nil, func(v *View) { v.amendments[0].Settings = []Setting{{SettingSeats, "6"}} }},
		{"more time", "cannot be edited", 1, nil, func(v *View) { v.amendments[0].Until++ }},
		{"it is forgotten", "was removed", 1, nil, func(v *View) { v.amendments = nil }},

		{"a proposal", "", 1, nil, propose("hal", 1, both...)},
		{"of a client", "neither a delegate", 1, nil, propose("gus", 1, both...)},
		{"with chosen voters", "not the delegates", 1, nil, propose("hal", 1, "hal")},
		{"for the past", "already ended", 2, nil, propose("hal", 1, both...)},

		{"an enactment", "", 9000, adopt, enact},
		{"without the votes", "not adopted", 1, nil, enact},
		{"with the last vote", "vote of hal cannot change", 1, nil, func(v *View) { adopt(v); enact(v) }},
		{"of more than was adopted", "settings do not match it", 1, adopt, func(v *View) { enact(v); v.network.SlotMillis++ }},
		{"at another height", "height of the block", 1, adopt, func(v *View) { enact(v); v.amendments[0].Enacted = 9 }},
		{"without a candidate", "no candidate could be elected", 1, adopt, func(v *View) { enact(v); v.votes = nil }},
	} {
		d := withOpenAmendment(t)
		if test.before != nil {
			test.before(&d.View)
		}
		after, network := d.View, *d.network
		after.amendments, after.network = slices.Clone(d.amendments), &network
		test.after(&after)

		err := d.CheckAmendments(editions.Edition2, test.at, &after)
		if test.says == "" && err != nil || test.says != "" && (!errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), test.says)) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

func TestAmendmentsTakeAnEdition(t *testing.T) {
	d := withOpenAmendment(t)
	if err := d.CheckAmendments(1, 1, &d.View); !errors.Is(err, ErrInvalid) {
		t.Errorf("a block of edition 1: %v", err)
	}
	for _, c := range []Change{{Propose: &Amendment{}}, {Ballot: &Ballot{}}, {Found: &NetworkSpec{Network: Network{Engine: Instant}}}} {
		if err := d.Allows(1, c); !errors.Is(err, ErrEdition) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestProposeRejectsBadSettingsAndTooManyAmendments(t *testing.T) {
	d := withOpenAmendment(t)
	propose := func(settings ...Setting) error {
		_, err := d.Specs(Change{Propose: &Amendment{By: "ada", Settings: settings}})
		return err
	}
	var many []Setting
	for i := range maxSettings + 1 {
		many = append(many, Setting{Name: strings.Repeat("x", maxSettingBytes-i)})
	}

	must.Do(t, propose(many[:maxSettings]...))
	for _, settings := range [][]Setting{nil, many, {many[0], many[0]}, {{Name: many[0].Name + "x"}}, {{"x", "\x1b[2J"}}} {
		if err := propose(settings...); !errors.Is(err, ErrBadChange) {
			t.Errorf("%q: %v", settings, err)
		}
	}
	d.amendments = make([]Amendment, maxAmendments)
	if err := propose(many[0]); !errors.Is(err, ErrBadChange) {
		t.Errorf("one too many: %v", err)
	}
}

func TestNetworkWithRejectsInvalidSettings(t *testing.T) {
	n := *withOpenAmendment(t).Network()
	if same, err := n.With(n.Settings()...); err != nil || same != n {
		t.Errorf("with its own settings: %+v, %v", same, err)
	}
	for s, want := range map[Setting]error{
		{SettingSeats, "129"}: ErrBadChange, {SettingSeats, "-1"}: ErrBadChange,
		{SettingSlot, "19"}: ErrBadChange, {SettingTerm, "1048577"}: ErrBadChange,
		{SettingTolerance, "1000"}: ErrBadChange, {SettingEngine, "paxos"}: ErrUnknownSetting, {"founded", "1"}: ErrUnknownSetting,
	} {
		if _, err := n.With(s); !errors.Is(err, want) {
			t.Errorf("%s: %v", s, err)
		}
	}
}

// TestSeatedVoters checks the voters of an amendment in a network with a governor, where the Directory does
// not know the delegates.
func TestSeatedVoters(t *testing.T) {
	for _, test := range []struct {
		edition uint64
		voters  []string
		isValid bool
	}{
		{editions.Edition3, []string{"hal"}, true},
		{editions.Edition2, []string{"hal"}, false},
		{editions.Edition3, []string{"gus", "hal"}, false}, // gus is not a candidate
		{editions.Edition3, []string{"hal", "ada"}, false},
		{editions.Edition3, []string{"hal", "hal"}, false},
		{editions.Edition3, nil, false},
	} {
		d := withOpenAmendment(t)
		d.network.Governor = "council"
		after := d.View
		after.amendments = append(slices.Clone(d.amendments), Amendment{Number: 2, By: "ada", Until: 1, Voters: test.voters})
		if err := d.CheckAmendments(test.edition, 1, &after); (err == nil) != test.isValid {
			t.Errorf("%v in edition %d: %v", test.voters, test.edition, err)
		}
	}
}

func TestServerAt(t *testing.T) {
	d := networkDirectory()
	d.Identity("hal").Addresses = []string{"aergo://PEER@hal.example:1/stock"}
	for address, want := range map[string]bool{
		"aergo://hal.example:1/stock": true, "aergo://PEER/stock": true, "aergo://PEER@10.0.0.1:1/stock": true,
		"aergo://hal.example:2/stock": false, "aergo://OTHER@hal.example:1/stock": false, "/srv/stock": false,
	} {
		if got := d.ServerAt(address) == d.Identity("hal"); got != want {
			t.Errorf("%s leads to hal: %v", address, got)
		}
	}
}

func TestMoreThan64SeatsNeedEdition3(t *testing.T) {
	d, after := withOpenAmendment(t), withOpenAmendment(t)
	after.network.Seats = 65
	wantRefusal(t, "block", d.CheckAmendments(2, 1, &after.View), ErrInvalid, "65 seats")
	must.Do(t, d.CheckAmendments(3, 1, &after.View))

	for _, c := range []Change{
		{Found: &NetworkSpec{Network: Network{Seats: 65}}},
		{Propose: &Amendment{Settings: []Setting{{Name: SettingSeats, Value: "65"}}}},
	} {
		wantRefusal(t, "change", d.Allows(2, c), ErrEdition, "more than 64 seats")
		must.Do(t, d.Allows(3, c))
	}
}
