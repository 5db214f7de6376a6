package templates_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/table/execution"
)

func candidateName(i int) string { return fmt.Sprintf("candidate%03d", i) }

// TestRewardsByTier checks that each delegate in the tiers of 10, 20, 30 and 40 seats receives 2.5, 1.25,
// 0.83 and 0.625 % of a term's reward, respectively.
func TestRewardsByTier(t *testing.T) {
	t.Parallel()
	e := newEconomy(t)
	e.do("ada", "treasury.configure", "seats", 100)
	var report []reportLine
	for i := range 100 {
		e.do("ada", "treasury.mint", candidateName(i), 2000)
		e.do(candidateName(i), "stake.nominate", 2000-i, 100)
		report = append(report, reportLine{name: candidateName(i)})
	}
	e.endTerm(1, report)
	for i := range report {
		report[i].made = 10
	}
	e.endTerm(2, report) // this term mints 1,000,000

	want := slices.Concat(
		slices.Repeat([]string{"2 1 25000"}, 10), slices.Repeat([]string{"2 2 12500"}, 20),
		slices.Repeat([]string{"2 3 8333"}, 30), slices.Repeat([]string{"2 4 6250"}, 40),
	)
	if got := e.lines("stake_rewards", "term", "tier", "commission")[100:]; !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
	if got := e.lines("stake_about", "undivided"); got[0] != "10" {
		t.Errorf("%s is undivided, want 10", got[0])
	}
}

// TestHooksFitTheirBudgets fills every bounded list: 128 seats in 10 tiers, 200 candidates with work and
// decaying stakes, 256 witnesses, and more stakes to return than a term visits. Each hook must take at most
// half of the steps that the network gives it, and leave events for puzzles and reputation.
func TestHooksFitTheirBudgets(t *testing.T) {
	t.Parallel()
	e := newEconomy(t)
	e.Steps = 5_000_000
	report := fillEconomy(e)
	absent, down, convicted := slices.Clone(report), slices.Clone(report), slices.Clone(report)
	for i := range report {
		if 3*(len(report)-i) < len(report) { // more absences would be excused as an outage
			absent[i].missed = 100
		}
		down[i].missed = 100
		convicted[i].convicted = true
	}

	check := func(hook string, steps, budget uint64) {
		t.Logf("%s: %d steps", hook, steps)
		if steps > budget/2 {
			t.Errorf("%s takes %d of %d steps", hook, steps, budget)
		}
	}
	for name, lines := range map[string][]reportLine{"present": report, "absent": absent, "down": down, "convicted": convicted} {
		result := economy{e.Clone(), t}.endTerm(9, lines)
		check(fmt.Sprintf("end_term with %d events, all %s", len(result.Events), name), result.Steps, 5_000_000)
		isSkip := func(event execution.Event) bool { return event.Name == "Skipped" }
		if len(result.Events) > execution.MaxEvents-100 || slices.ContainsFunc(result.Events, isSkip) {
			t.Errorf("all %s: too many events, or a step was skipped", name)
		}
	}
	check("delegates", e.do("ada", "governor.delegates").Steps, 100_000)
	check("unseat", e.do("ada", "governor.unseat", listReport(absent)).Steps, 100_000)
	check("unseat in an outage", e.do("ada", "governor.unseat", listReport(down)).Steps, 100_000)
	ending := economy{e.Clone(), t}
	for _, isLast := range []bool{false, true} {
		result := ending.do("ada", "stake.dissolve")
		check("dissolve", result.Steps, 1_000_000)
		if result.Value.IsTrue() != isLast {
			t.Errorf("dissolve answers %v, want %t", result.Value, isLast)
		}
	}
	check("price", e.do("ada", "governor.price", 1, 1, 1).Steps, 20_000)
	check("funds", e.do("ada", "governor.funds", "ada").Steps, 20_000)
	var bill []any
	for i := range 256 {
		e.do("ada", "treasury.sponsor", fmt.Sprint("key:", i), 1)
		e.do("ada", "treasury.mint", fmt.Sprint("key:", i), 9)
		bill = append(bill, []any{fmt.Sprint("key:", i), 5})
	}
	check("reserve", e.do("network:", "governor.reserve", bill).Steps, 256*20_000)
	check("charge", e.do("network:", "governor.charge", bill).Steps, 256*20_000)
	check("convict", e.do("network:", "governor.convict", candidateName(0)).Steps, 500_000)

	// The conviction has made room for one more candidate. The next has to outbid the weakest.
	for _, name := range []string{"ben", "cy"} {
		e.do("ada", "treasury.mint", name, int64(1<<40))
	}
	e.do("ben", "stake.nominate", 1000, 0)
	if _, err := e.Call("cy", "stake.nominate", 1000, 0); err == nil || !strings.Contains(err.Error(), "200 candidates run already") {
		t.Errorf("candidate 201: got %v", err)
	}
	check("nominate", e.do("cy", "stake.nominate", 1001, 0).Steps, 1_000_000)
	if e.do("ada", "stake.is_candidate", "ben").Value.IsTrue() {
		t.Error("the weakest candidate still runs")
	}
}

// fillEconomy plays two terms, and returns the report of a third in which all delegates are present.
func fillEconomy(e economy) (report []reportLine) {
	for name, value := range map[string]int{"seats": 128, "tiers": 10, "half_life": 1, "unbonding_terms": 1, "witness_share": 10} {
		e.do("ada", "treasury.configure", name, value)
	}
	bridges := []any{"north", "east", "south", "west"}
	for _, bridge := range bridges {
		var panel []bridgeSeat
		for i := range 64 {
			panel = append(panel, bridgeSeat{fmt.Sprint(bridge, i), 10})
		}
		e.addBridge(bridge.(string), panel)
	}
	e.do("ada", "treasury.configure", "bridges", bridges)

	var work []any
	e.do("ada", "treasury.mint", "ada", int64(1<<50))
	for i := range 200 {
		name := candidateName(i)
		e.do("ada", "treasury.mint", name, 1<<30)
		e.do(name, "stake.nominate", 1<<29-i, 10)
		work = append(work, []any{name, 1 << 28})
		if i < 128 {
			e.do("ada", "stake.back", name, 1<<27, 1)
			report = append(report, reportLine{name: name, made: 10})
		}
	}
	e.do("ada", "puzzles.give", work)
	e.endTerm(1, report)
	e.endTerm(2, report)
	e.do("network:", "governor.charge", []any{[]any{"ada", 400}})
	return report
}
