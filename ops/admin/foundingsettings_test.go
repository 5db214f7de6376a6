package admin

import (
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
