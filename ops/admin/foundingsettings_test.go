package admin

import (
	"fmt"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
)

func TestAdministratorsOfANewNetworkAreUnderTheVote(t *testing.T) {
	engine := func(name string) directory.Setting {
		return directory.Setting{Name: directory.SettingEngine, Value: name}
	}
	vote := func(value string) directory.Setting {
		return directory.Setting{Name: directory.SettingSupervised, Value: value}
	}
	for _, test := range []struct {
		settings []directory.Setting
		want     bool
	}{
		{nil, true},
		{[]directory.Setting{engine(directory.Instant)}, true},
		{[]directory.Setting{vote("false")}, false},
		{[]directory.Setting{engine(directory.Raft)}, false},
		{[]directory.Setting{engine(directory.Solo)}, false},
		{[]directory.Setting{vote("true"), engine(directory.Raft)}, true},
	} {
		n, err := NewNetwork(test.settings, DefaultSlot, 2)
		must.Do(t, err)
		if n.Supervised != test.want {
			t.Errorf("with the settings %v, Supervised is %t", test.settings, n.Supervised)
		}
	}
}

func TestANewNetworkHasInstantWithRotatingLeaders(t *testing.T) {
	for _, test := range []struct {
		settings []directory.Setting
		engine   string
		rotates  bool
		slot     uint64
	}{
		{nil, directory.Instant, true, 300},
		{[]directory.Setting{{Name: directory.SettingRotating, Value: "false"}}, directory.Instant, false, 300},
		{[]directory.Setting{{Name: directory.SettingEngine, Value: directory.DPoS}}, "", false, 250},
		{[]directory.Setting{{Name: directory.SettingEngine, Value: directory.Raft}}, directory.Raft, false, 250},
	} {
		n, err := NewNetwork(test.settings, DefaultSlot, 2)
		must.Do(t, err)
		if n.Engine != test.engine || n.RotatingLeaders != test.rotates || n.SlotMillis != test.slot {
			t.Errorf("the settings %v give %+v", test.settings, n)
		}
	}
}

func TestAChangeToInstantBringsRotatingLeaders(t *testing.T) {
	instant := directory.Setting{Name: directory.SettingEngine, Value: directory.Instant}
	seats := directory.Setting{Name: directory.SettingSeats, Value: "4"}
	for _, test := range []struct {
		from     string
		settings []directory.Setting
		want     string
	}{
		{"", []directory.Setting{instant, seats}, "[engine=instant rotating_leaders=true seats=4]"},
		{"", []directory.Setting{instant, {Name: directory.SettingRotating, Value: "false"}}, "[engine=instant rotating_leaders=false]"},
		{"", []directory.Setting{seats}, "[seats=4]"},
		{directory.Instant, []directory.Setting{instant, seats}, "[engine=instant seats=4]"},
	} {
		if got := fmt.Sprint(WithRotation(directory.Network{Engine: test.from}, test.settings)); got != test.want {
			t.Errorf("from the engine %q: %s, want %s", test.from, got, test.want)
		}
	}
}
