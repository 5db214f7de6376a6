//go:build long

package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/internal/test/must"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// engineTransitions returns a sequence of engines in which every engine is directly followed by every engine,
// including itself.
func engineTransitions() []string {
	var order []string
	all := directory.Engines()
	for i, a := range all {
		order = append(order, a)
		for _, b := range all[i+1:] {
			order = append(order, a, b)
		}
	}
	return append(order, all[0])
}

// TestLongEveryEngineFollowsEvery switches between every pair of engines while rows are submitted. A light
// client that has verified one epoch must be able to verify the next, and a new node must be able to join at
// the end.
func TestLongEveryEngineFollowsEvery(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		engines := engineTransitions()
		w := newGoverned(t, engines[0], 3)
		w.member("d1").submit("at first")
		w.awaitAgreement(2)
		seen := w.member("d2").awaitProof()

		for i, engine := range engines[1:] {
			number := w.propose(0, "engine="+engine, fmt.Sprint("slot_millis=", 100+20*(i%3)), fmt.Sprint("seats=", 3+i%2))
			w.adopt(number)
			w.member(w.names[i%3]).submit(fmt.Sprint("during change ", number))
			w.awaitEpoch(number)
			w.awaitAgreement(3 + i)

			now := w.member("d2").awaitProof()
			if _, err := now.Since(seen.Follow().Height).Verify(seen.Follow()); err != nil {
				t.Fatalf("from %s to %s: %v", engines[i], engine, err)
			}
			if got, want := w.member("d1").node.slotDuration(), time.Duration(100+20*(i%3))*time.Millisecond; got != want {
				t.Errorf("slots of %s, want %s", got, want)
			}
			seen = now
		}

		late := w.join("late")
		w.names = append(w.names, "late")
		w.member("d1").submit("one more")
		w.awaitAgreement(2 + len(engines))
		late.awaitProof()
		w.checkIntact()
	})
}

// TestLongGovernorBarsFounderEvenAfterSettingsChange has the governor contract bar the founder from its seat,
// with every engine. The founder must stay unseated when the settings change.
func TestLongGovernorBarsFounderEvenAfterSettingsChange(t *testing.T) {
	for _, engine := range directory.Engines() {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newCouncil(t, engine)
				barred := w.member("d0")
				must.Do(t, barred.callCouncil("bar", "d0", "true"))
				must.Become(t, "he loses his seat", func() bool { return !barred.node.Seated() })

				w.amend("seats=4")
				barred.submit("by the others")
				w.awaitAgreement(2)
				if _, producer := barred.head(); producer == "d0" || slices.Contains(barred.awaitProof().Last.Keys, barred.key.Public()) {
					t.Errorf("%s has made the block, or d0 has a seat", producer)
				}
			})
		})
	}
}

// TestLongGovernorHoldsAChange has the governor contract block an adopted change of a setting, until the
// delegates vote to remove the governor.
func TestLongGovernorHoldsAChange(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newCouncil(t, directory.Solo)
		first := w.member("d0")
		must.Do(t, first.callCouncil("freeze", "seats", "true"))
		must.Do(t, first.callCouncil("freeze", "governor", "true"))

		held := w.propose(0, "seats=5")
		w.adopt(held)
		first.submit("it goes on")
		w.awaitAgreement(2)
		if got := first.notices(); first.directory().Network.Seats != 3 || !strings.Contains(got, "does not allow seats=5") {
			t.Fatalf("notices: %s", got)
		}

		w.adopt(w.propose(0, "governor="))
		w.awaitEpoch(held)
	})
}

// TestLongGovernorWithoutAnswer covers the ways in which a governor contract can fail to give a usable
// answer. Rows must still become final, and the network's notices must give the reason.
func TestLongGovernorWithoutAnswer(t *testing.T) {
	const sits, produces = "CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS ", "CREATE FUNCTION may_produce(who TEXT, h INTEGER) RETURNS BOOLEAN AS "
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.Instant, 3)
		w.setGovernor("CREATE TABLE seats (name TEXT PRIMARY KEY) CLOSED; " + sits + "RETURN true; END;")
		w.amend("governor=council")
		must.Do(t, w.member("d0").commit(func(r *repo.Repo) error {
			drop := table.Spec{Code: table.Del, Table: vm.ContractTable, Key: []rowkey.Component{rowkey.Text("council")}}
			_, err := r.Apply(t.Context(), "drop", [][]table.Spec{{drop}})
			return err
		}))

		for i, test := range []struct{ source, want string }{
			{"", "has no such contract"},
			{"CREATE FUNCTION other() RETURNS INTEGER AS RETURN 1; END;", "has none of the functions"},
			{produces + "REQUIRE h < 0 ELSE 'not today'; RETURN true; END;", "not today"},
			{
				sits + "LET l = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]; FOR a IN l LOOP FOR b IN l LOOP FOR c IN l LOOP FOR d IN l LOOP FOR e IN l LOOP LET n = e; " + strings.Repeat("END LOOP; ", 5) + "RETURN true; END;", "steps",
			},
			{sits + "RETURN who = 'a stranger'; END;", "may_sit allows no delegate to"},
			{produces + "RETURN false; END;", "may_produce allows no delegate to"},
			{produces + "RETURN NULL; END;", "neither true nor false"},
			{"CREATE FUNCTION priority() RETURNS INTEGER AS RETURN 1; END;", "priority: "},
		} {
			if test.source != "" {
				w.setGovernor(test.source)
			}
			w.member("d1").submit(fmt.Sprint("row ", i))
			w.awaitAgreement(2 + i)
			if got := w.member("d2").notices(); !strings.Contains(got, "council failed, so the network continues") ||
				!strings.Contains(got, test.want) {
				t.Errorf("%s\nnotices: %s", test.source, got)
			}
		}
	})
}

func (m *member) notices() string {
	n, err := m.repo.Network(m.w.t.Context())
	must.Do(m.w.t, err)
	return strings.Join(n.Notices, "\n")
}
