package network

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestNetworkStatusPrintsEachState checks the text that is printed for each state of a network.
func TestNetworkStatusPrintsEachState(t *testing.T) {
	seats := []repo.NetworkDelegate{
		{Name: "ada", Sits: true, Weight: 5}, {Name: "ben", Sits: true, Lost: 3, Excluded: 9},
		{Name: "cyd", Sits: true, Jailed: true}, {Name: "dan", Comes: true},
	}
	all := repo.NetworkInfo{
		Settings: directory.Network{SlotMillis: 250, Seats: 21}, Running: true, Self: "ada", Seated: true, Height: 7, Final: 7, Delegates: seats,
		Peers: []repo.NetworkPeer{
			{Name: "ben", Address: "aergo://127.0.0.1:1/x", Connected: true, RoundTrip: 30 * time.Millisecond},
			{Name: "cyd", Connected: true}, {Name: "eve", Address: "aergo://127.0.0.1:2/x"},
		},
		Coming: []string{"ada", "ben"},
	}
	for want, change := range map[string]func(n *repo.NetworkInfo){
		"The daemon is not running":           func(n *repo.NetworkInfo) { n.Running = false },
		"waiting for other nodes to send":     func(n *repo.NetworkInfo) { n.Running, n.Joining = false, true },
		"Waiting: too few delegates":          func(n *repo.NetworkInfo) { n.Peers = n.Peers[:1] },
		"Waiting: too few":                    func(n *repo.NetworkInfo) { n.Waits = true },
		"Other delegates are taking over":     func(n *repo.NetworkInfo) { n.Handover = true },
		"At rest:":                            func(n *repo.NetworkInfo) { n.Rests = true },
		"At work: 2 blocks accepted":          func(n *repo.NetworkInfo) { n.Height = 9 },
		"produces blocks as ada":              func(*repo.NetworkInfo) {},
		"is not elected":                      func(n *repo.NetworkInfo) { n.Seated = false },
		"its key is not in the Directory":     func(n *repo.NetworkInfo) { n.Self = "" },
		"suspended until round 9":             func(*repo.NetworkInfo) {},
		"lost permanently for double signing": func(*repo.NetworkInfo) {},
		"dan soon":                            func(*repo.NetworkInfo) {},
		"eve follows":                         func(*repo.NetworkInfo) {},
		"30 ms 127.0.0.1:1":                   func(*repo.NetworkInfo) {},
		"offline 127.0.0.1:2":                 func(*repo.NetworkInfo) {},
		"--delegates HASH: 07000000":          func(n *repo.NetworkInfo) { n.Running, n.Trust = false, object.Hash{7} },
		"Warning: ben is offline":             func(n *repo.NetworkInfo) { n.Peers = n.Peers[1:] },
		"Next slots: ada, ben":                func(*repo.NetworkInfo) {},
		"Slot 0 of 250ms, round 0, term 0":    func(*repo.NetworkInfo) {},
	} {
		n := all
		change(&n)
		var out bytes.Buffer
		must.Do(t, printNetwork(&ui.Streams{Out: &out}, n))
		if said := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(said, want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
}

func TestNetworkStatusOfAnElection(t *testing.T) {
	delegates := []repo.NetworkDelegate{{Name: "ada", Sits: true, Weight: 5}, {Name: "eve", Rank: 5}}
	for want, e := range map[string]repo.NetworkElection{
		"The governor fills 4 seats; the term ends with slot 50":        {IsRanked: true, Seats: 4, End: 50, BySlot: true},
		"The Directory's votes fill 1 seat; the term ends with block 9": {Seats: 1, End: 9},
		"eve backup rank 5": {IsRanked: true},
		"ada yes no rank":   {IsRanked: true},
		"ada yes 5":         {},
	} {
		var out bytes.Buffer
		must.Do(t, printNetwork(&ui.Streams{Out: &out}, repo.NetworkInfo{Running: true, Delegates: delegates, Election: &e}))
		if said := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(said, want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}
}

// TestNetworkStatusOfManyBranches checks that the status lists the active branches and gives only the number
// of the omitted ones.
func TestNetworkStatusOfManyBranches(t *testing.T) {
	n := repo.NetworkInfo{Settings: directory.Network{SlotMillis: 250}}
	for i := range 1000 {
		b := repo.NetworkBranch{Name: ref.Name(fmt.Sprintf("b%03d", i)), AcceptedHeight: 1}
		switch i {
		case 300:
			b.Accepted = object.Hash{1}
		case 700:
			b.AcceptedHeight = 50
		}
		n.Branches = append(n.Branches, b)
	}
	var out bytes.Buffer
	must.Do(t, printNetwork(&ui.Streams{Out: &out}, n))
	text := out.String()
	for _, want := range []string{"b300 ", "b700 ", "and 980 branches more"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in:\n%s", want, text)
		}
	}
	if lines := strings.Count(text, "\n"); lines > admin.MaxNotableBranches+8 {
		t.Errorf("it has %d lines", lines)
	}
}
