package admin

import (
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
)

// healthyNetwork returns the status of an idle network whose four delegates are all connected.
func healthyNetwork() NetworkInfo {
	n := NetworkInfo{Settings: directory.Network{SlotMillis: 250}, Running: true, Self: "ada", Rests: true, Height: 9, Final: 7}
	for _, name := range []string{"ada", "ben", "cyd", "dee"} {
		n.Delegates = append(n.Delegates, NetworkDelegate{Name: name, Sits: true})
		if name != n.Self {
			n.Peers = append(n.Peers, NetworkPeer{Name: name, Connected: true})
		}
	}
	return n
}

func TestDescribeChangesShowsMissingVotesOrAdoption(t *testing.T) {
	seats, voters := []directory.Setting{{Name: "seats", Value: "5"}}, []string{"ada", "ben", "cyd", "dee"}
	got := DescribeChanges(NetworkInfo{Changes: []directory.Amendment{
		{Number: 1, Settings: seats, Voters: voters, Yes: voters[:1], No: voters[3:]},
		{Number: 2, Settings: seats, Voters: voters, Yes: voters[:3], At: 1200},
	}})

	const want = `Change 1 (seats=5) has 1 of the 3 votes that it needs; ben, cyd can run aergo network approve 1
Change 2 (seats=5) is adopted for height 1,200 of the default branch`
	if strings.Join(got, "\n") != want {
		t.Errorf("got %q", got)
	}
}

func TestHealthOfGivesStateAndDetailsOfEachCondition(t *testing.T) {
	type info = NetworkInfo
	type queue = NetworkQueue
	signers := func(writers int, names ...string) func(*info) {
		return func(n *info) { n.ForeignSigners, n.Writers = names, writers }
	}

	for _, c := range []struct {
		change func(n *info)
		state  HealthState
		green  bool
		ends   string // expected suffix of the details
	}{
		{func(*info) {}, AtRest, true, "no changes are waiting"},
		{func(n *info) { n.Queue.Transactions, n.Queue.Relayed = 1000, 1 }, AtWork, true, "At work: 1,001 transactions waiting"},
		{func(n *info) { n.Queue.Changes = 1 }, AtWork, true, "1 push or other change waiting"},
		{func(n *info) { n.Queue.Unsettled = true }, AtWork, true, "2 blocks accepted but not final yet"},
		{func(n *info) { n.Queue = queue{Transactions: 5, Busy: true} }, AtWork, true, "some clients are told to wait"},
		{func(n *info) { n.Handover = true }, InHandover, true, "taking over"},
		{func(n *info) { n.Peers = n.Peers[:2] }, AtRest, true, "no changes are waiting; dee is offline"},
		{func(n *info) { n.Peers, n.Delegates[3].Awaited = n.Peers[:2], true }, AtRest, true, "dee has not contacted this node yet"},
		{func(n *info) { n.Delegates[1].Jailed = true }, AtRest, true, "ben signed contradictory statements, and loses its seat"},
		{func(n *info) { n.Peers = n.Peers[:1] }, NoQuorum, false, "2 of 4, and 3 are needed; cyd is offline; dee is offline"},
		{func(n *info) { n.Peers, n.Delegates = n.Peers[:1], n.Delegates[:3] }, NoQuorum, false, "2 of 3, and 3 are needed; cyd is offline"},
		{func(n *info) { n.Peers, n.Delegates, n.Quorum = n.Peers[:1], n.Delegates[:3], 2 }, AtRest, true, "cyd is offline"},
		{func(n *info) { n.Self, n.Delegates[0].Name = "", "" }, AtRest, true, "00000000 is offline"},
		{func(n *info) { n.Peers, n.Delegates = nil, n.Delegates[1:2] }, NoQuorum, false, "that makes blocks is offline; ben is offline"},
		{func(n *info) { n.Behind, n.BehindFor = behindBlocks-1, behindTime-1 }, AtRest, true, "no changes are waiting"},
		{func(n *info) { n.Behind = behindBlocks }, Behind, false, "missing 500 blocks that are final on other nodes"},
		{func(n *info) { n.Behind, n.BehindFor = 1, behindTime }, Behind, false, "missing 1 block that is final on other nodes"},
		{func(n *info) { n.Peers, n.Producers = n.Peers[:2], []string{"cyd", "dee"} }, AtRest, true, "dee is offline"},
		{func(n *info) { n.Peers, n.Producers = n.Peers[:2], []string{"dee"} }, AtRest, true, `aergo network change --governor ""`},
		{func(n *info) { n.Peers[0].Lags = true }, AtRest, true, "may need a newer version of aergo"},
		{func(n *info) { n.Peers, n.Delegates[0].Replaced = n.Peers[:2], true }, NoQuorum, false, "ada (old key) is offline; dee is offline"},
		{func(n *info) { n.Waits = true }, NoQuorum, false, "although enough are connected"},
		{func(n *info) { n.Queue = queue{Unsettled: true, Stalled: stallTime - 1} }, AtWork, true, "not final yet"},
		{func(n *info) { n.Queue = queue{Unsettled: true, Stalled: stallTime} }, Stalled, false, "no block has become final for 20s"},
		{func(n *info) { n.Queue, n.Settings.SlotMillis = queue{Changes: 1, Stalled: time.Minute}, 1000 }, AtWork, true, "change waiting"},
		{func(n *info) { n.Queue = queue{Transactions: 1, Stalled: time.Minute} }, AtWork, true, "waiting for a block for 1m0s"},
		{signers(1, "ann"), AtRest, true, "waiting; ann signed changes on commits that this node does not have"},
		{signers(4, "ann", "bob"), AtRest, true, "ann, bob signed changes on commits that this node does not have"},
		{signers(3, "ann", "bob"), Forked, false, "does not have; ann, bob signed changes on commits that this node does not have"},
		{signers(7, strings.Split("abcdefg", "")...), Forked, false, "d, e and 2 others signed changes on commits that this node does not have"},
		{func(n *info) { signers(2, "ann", "bob")(n); n.Behind = behindBlocks }, Behind, false, "that this node does not have"},
		{func(n *info) { n.Own.Silence = SilenceWrongClock }, WrongClock, false, "ada does not vote: most other delegates disagree with its clock"},
		{func(n *info) { n.Peers, n.Own.Silence = n.Peers[:2], SilenceSignedAhead }, NoQuorum, false, "that block's time; dee is offline"},
		{func(n *info) { n.Peers, n.Own.Silence = n.Peers[:2], SilenceUnexplained }, AtRest, true, "check its log; dee is offline"},
		{func(n *info) { n.Own.Silence = SilenceSuspended }, AtRest, true, "and is suspended; it votes again by itself"},
		{func(n *info) { n.UnlistedAddress, n.ListedName = "x", "ada" }, AtRest, true, "the Directory has for ada"},
		{func(n *info) { n.Peers, n.UnlistedAddress, n.ListedName = nil, "x", "ada" }, NoQuorum, false, "the Directory has for ada"},
		{func(n *info) { *n = info{} }, NoDaemon, false, "the last saved state"},
		{func(n *info) { *n = info{Joining: true} }, Joining, false, "waiting for other nodes to send the state of the network"},
		{func(n *info) { *n = info{Joining: true, Failure: "the disk is full"} }, Stopped, false, "the disk is full"},
	} {
		n := healthyNetwork()
		c.change(&n)

		v := HealthOf(n)
		if v.State != c.state || v.Green() != c.green || !strings.HasSuffix(v.Details(), c.ends) || (v.Hint == "") != c.green {
			t.Errorf("want %s and %q, got %+v", c.state, c.ends, v)
		}
	}
}

func TestHealthBlamesClocksOnlyIfTheyDiffer(t *testing.T) {
	n := healthyNetwork()
	n.Waits = true
	if v := HealthOf(n); strings.Contains(v.Hint+v.Details(), "clock") {
		t.Errorf("with equal clocks: %+v", v)
	}
	n.Peers[0].HasReported, n.Peers[0].IsClockOff, n.Peers[0].ClockOffset = true, true, -1500*time.Millisecond
	if v := HealthOf(n); v.Hint != hintClocks || !strings.HasSuffix(v.Details(), "the clock of ben is 1.5s behind") {
		t.Errorf("with a slow clock: %+v", v)
	}
}

func TestDelegateThatDoesNotVoteIsAtFault(t *testing.T) {
	n := healthyNetwork()
	n.Own.Silence = SilenceUnexplained
	if v := HealthOf(n); v.OwnFault("ada") == "" || v.OwnFault("ben") != "" {
		t.Errorf("%+v", v)
	}
}
