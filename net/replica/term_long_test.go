//go:build long

package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/term"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/table/value"
)

// newStaking starts a network that is governed by the templates treasury, stake and governor. It has four
// seats, the first of which forms a tier of its own. The founders' stakes decrease from d0 to d3.
func newStaking(t *testing.T, engine string) *world {
	t.Helper()
	w := newElecting(t, engine)
	first := w.member("d0")
	must.Do(t, first.commit(func(r *repo.Repo) error {
		for _, name := range []string{"treasury", "stake", "governor"} {
			source, _ := templates.Source(name, name)
			if _, err := r.SetContract(t.Context(), name, []byte(source)); err != nil {
				return err
			}
		}
		return nil
	}))

	settings := map[string]int{"seats": 4, "tiers": 2, "absence_slots": 1, "block_reward": 100_000, "seat_growth": 1}
	for _, setting := range slices.Sorted(maps.Keys(settings)) {
		first.call("d0", "treasury.configure", setting, settings[setting])
	}
	for _, name := range []string{"d0", "d4"} {
		first.call("d0", "treasury.mint", name, 100_000_000)
	}
	for i, name := range w.names[:4] {
		first.call("d0", "stake.seat", name, 5000-1000*i)
	}
	w.amend("governor=governor", "term_rounds=2")
	return w
}

// TestLongStakingSeatsRewardsAndPenalizesDelegates has a new candidate win a seat and earn a reward, and then
// checks the penalties for double signing and for absence.
func TestLongStakingSeatsRewardsAndPenalizesDelegates(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant} {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newStaking(t, engine)
				first := w.member("d0")
				first.call("d4", "stake.nominate", 1000, 10)
				first.call("d0", "stake.back", "d4", 9000, 100)
				first.writeUntilSeated("d0 d1 d2 d4")
				first.writeUntil("a reward for the backers", func() bool { return first.hasRow("stake_rewards", "d4", "backers", "!0") })

				first.signTwice("d1")
				must.Become(t, "the backup sits", func() bool { return first.delegates() == "d0 d2 d3 d4" })
				must.Become(t, "longer locks", func() bool { return first.hasRow("stake_candidates", "d1", "penalty", "1000") })

				if !first.hasRow("stake_ranks", "d4", "tier", "1") {
					t.Fatalf("the newcomer is not in the first tier: %v", first.table("stake_ranks"))
				}
				w.member("d4").stop()
				first.writeUntil("a lower tier", func() bool { return first.hasRow("stake_ranks", "d4", "tier", "2") })

				first.checkTokens()
				w.awaitSameHead()
				first.awaitProof()
			})
		})
	}
}

// checkTokens checks that the balances add up to the supply, and that the contract stake holds all the tokens
// that it owes.
func (m *member) checkTokens() {
	for _, contract := range [][2]string{{"treasury", "check_supply"}, {"stake", "check_funds"}} {
		req := repo.CallRequest{DryRun: true}
		req.Contract, req.Function = contract[0], contract[1]
		out, err := m.repo.Call(m.w.t.Context(), req)
		if holds, _ := value.AsBool(out.Result); err != nil || !holds {
			m.w.t.Errorf("%s does not hold: %v", contract, err)
		}
	}
}

// TestLongBackupReplacesAbsentDelegate stops a delegate of the lowest tier. A backup must take its seat
// within the same term, and give it back after the delegate's return.
func TestLongBackupReplacesAbsentDelegate(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant} {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newStaking(t, engine)
				first := w.member("d0")
				first.call("d4", "stake.nominate", 1000, 10)
				w.amend("term_rounds=1000")
				first.writeUntil("a backup", func() bool { return first.hasRow("stake_ranks", "d4", "rank", "5") })
				first.writeUntilSeated("d0 d1 d2 d3")
				began := first.status().Election.Term
				first.writeUntil("a block of d3, since two terms without one end a candidacy", func() bool {
					return slices.ContainsFunc(first.node.headRoll.Load().Records, func(r term.Record) bool {
						return r.Key == w.member("d3").key.Public() && r.Made > 0
					})
				})

				w.member("d3").stop()
				first.writeUntilSeated("d0 d1 d2 d4")
				if now := first.status().Election.Term; now != began {
					t.Errorf("the delegate has stopped in term %d, and the backup sits in term %d", began, now)
				}

				w.amend("term_rounds=2") // this ends the current term
				w.member("d3").start()
				first.writeUntilSeated("d0 d1 d2 d3")
				first.checkTokens()
			})
		})
	}
}

// TestLongPublicNetworkLosesAThird founds a network of ten delegates from the preset public, and stops three
// at random. The other seven must still register repository names for a fee and earn rewards, and the three
// must eventually lose their seats.
func TestLongPublicNetworkLosesAThird(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		file, err := admin.LoadFoundingFile("", "public", func(string) string { return "" })
		must.Do(t, err)
		w := newWorldFrom(t, file, directory.DPoS, 10)
		for _, name := range w.names {
			w.member(name).start()
		}
		must.Become(t, "the founder has a seat", w.member("d0").node.Seated)
		w.member("d0").call("d0", "treasury.configure", "allowance", 0)
		w.awaitSameHead()

		order := slices.Clone(w.names)
		random.New(t).Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		gone, running := order[:3], slices.Sorted(slices.Values(order[3:]))
		for _, name := range gone {
			w.member(name).stop()
		}

		m := w.member(running[0])
		before := m.balance(m.name)
		must.Do(t, m.govern(directory.Change{Name: &directory.Name{Name: "stock", Addresses: []string{"host:1"}}}))
		if names := m.directory().Names; len(names) != 1 || m.balance(m.name) >= before {
			t.Errorf("the names are %v, and %s has %d of %d tokens", names, m.name, m.balance(m.name), before)
		}

		m.writeUntilSeated(strings.Join(running, " "))
		paid := map[string]int{}
		for _, row := range m.table("stake_rewards") {
			paid[row["key"]]++
		}
		if slices.ContainsFunc(running, func(name string) bool { return paid[name] <= max(paid[gone[0]], paid[gone[1]], paid[gone[2]]) }) {
			t.Errorf("%s have stopped, and these are the numbers of rewards: %v", gone, paid)
		}
		m.checkTokens()
		w.awaitSameHead()
		m.awaitProof()
	})
}

// TestLongSeatsGrowByOneAfterAYear stops a network for a year, after which it has one more seat.
func TestLongSeatsGrowByOneAfterAYear(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newStaking(t, directory.DPoS)
		first := w.member("d0")
		first.call("d4", "stake.nominate", 1000, 10)
		first.writeUntil("a backup", func() bool { return first.hasRow("stake_ranks", "d4", "rank", "5") })
		first.writeUntilSeated("d0 d1 d2 d3")

		for _, name := range w.names {
			w.member(name).stop()
		}
		<-time.After(365 * 24 * time.Hour)
		for _, name := range w.names {
			w.member(name).start()
		}
		first.writeUntilSeated("d0 d1 d2 d3 d4")
	})
}

// TestLongElectionsSurviveCrashes keeps changing the ranking while nodes crash and catch up from snapshots.
func TestLongElectionsSurviveCrashes(t *testing.T) {
	for _, engine := range []string{directory.DPoS, directory.Instant, directory.Raft} {
		t.Run(engine, func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w, rng := newRecorded(t, engine), random.New(t)
				first, ranking := w.member("d0"), slices.Clone(w.names)
				for range 6 {
					rng.Shuffle(len(ranking), func(i, j int) { ranking[i], ranking[j] = ranking[j], ranking[i] })
					first.call("d0", "council.choose", ranking)

					crashed := w.member(w.names[1+rng.IntN(len(w.names)-1)])
					crashed.kill(rng)
					for range rng.IntN(8) {
						first.submitFinal("d0", repotest.PutLine(fmt.Sprint("row ", first.rows()), 1))
					}
					crashed.farBehind = 4
					crashed.start()
				}

				first.writeUntilSeated(strings.Join(slices.Sorted(slices.Values(ranking[:4])), " "))
				first.submitFinal("d0", repotest.PutLine("the last row", 1))
				w.awaitSameHead()
				for _, name := range w.names {
					w.member(name).awaitProof()
				}
				w.checkIntact()
			})
		})
	}
}
