package replica

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// TestDoubleSigningCostsTheSeatWithoutAGovernor convicts a delegate in an idle network. The next candidate
// must take its seat, for later epochs too, and the convict must not get its stake back.
func TestDoubleSigningCostsTheSeatWithoutAGovernor(t *testing.T) {
	forEngines(t, func(t *testing.T, engine string) {
		w := newElecting(t, engine)
		first := w.member("d0")
		must.Do(t, w.member("d4").govern(directory.Change{Vote: &directory.Vote{Name: "d4", Stake: 1, For: "d4"}}))
		w.amend("seats=4")

		first.signTwice("d1")
		must.Become(t, "the next candidate sits", func() bool { return first.delegates() == "d0 d2 d3 d4" })
		must.Do(t, first.govern(directory.Change{Allot: &directory.Allotment{Name: "d1", Amount: 40}}))
		all := first.status().Candidates
		i := slices.IndexFunc(all, func(c consensus.Candidate) bool { return c.Key == repotest.Key("d1").Public() })
		if !all[i].Jailed || all[i].Stake != 100 {
			t.Errorf("after a withdrawal the convict is %+v", all[i])
		}

		w.amend("term_rounds=2")
		first.finalise("in the next epoch")
		if got := first.delegates(); got != "d0 d2 d3 d4" {
			t.Errorf("in the next epoch %s sit", got)
		}
		first.awaitProof()
	}, directory.Instant, directory.DPoS)
}

// TestAbsentLeaderCostsOneTimeoutAndReturnsByItself stops a delegate for many cycles.
func TestAbsentLeaderCostsOneTimeoutAndReturnsByItself(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		first, absent := w.member("d0"), w.member("d3")
		leadsAgain := func() bool { return slices.Contains(first.currentStatus().Coming, absent.key.Public()) }

		absent.stop()
		for i := range 4 {
			first.finalise(fmt.Sprint("first cycle ", i))
		}
		for i := range 12 {
			takesAtMost(t, slot, "a later row", func() { first.finalise(fmt.Sprint("row ", i)) })
		}
		if leadsAgain() {
			t.Fatal("the absent delegate is not excluded")
		}

		absent.start()
		w.awaitAgreement(17)
		for i := range 4 {
			first.finalise(fmt.Sprint("after its return ", i))
		}
		if !leadsAgain() {
			t.Error("the delegate stays excluded")
		}
	})
}

// TestRecordsAreEvenWhenOneNodeHasAllTheWork makes every block at one node, as an application's commits do.
func TestRecordsAreEvenWhenOneNodeHasAllTheWork(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newRecorded(t, directory.Instant)
		first := w.member("d0")
		for i := range 40 {
			first.tag(fmt.Sprint("t", i))
		}

		made := map[string]int{}
		for _, row := range first.table("reports") {
			blocks, err := strconv.Atoi(row["made"])
			must.Do(t, err)
			made[row["key"]] += blocks
		}
		if all := slices.Sorted(maps.Values(made)); len(all) != 4 || all[0] < 8 || all[3] > all[0]+1 {
			t.Errorf("the delegates are credited with these blocks: %v", made)
		}
	})
}

// TestLeadersBeginToRotateByAnAmendment takes a network to the rules of aergo 0.7, and back.
func TestLeadersBeginToRotateByAnAmendment(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.Instant, 4)
		first := w.member("d0")
		for _, rotates := range []bool{false, true} {
			w.amend(fmt.Sprint("rotating_leaders=", rotates))
			leaders := map[string]bool{}
			for i := range 8 {
				leaders[first.currentStatus().Coming[0].Short()] = true
				first.finalise(fmt.Sprint(rotates, i))
			}
			if want := map[bool]int{false: 1, true: 4}[rotates]; len(leaders) != want {
				t.Errorf("%d delegates have led, want %d", len(leaders), want)
			}
			first.awaitProof()
		}
		w.checkIntact()
	})
}
