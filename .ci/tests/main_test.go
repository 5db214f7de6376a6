package main

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestBudgetIsTakenOffTheArguments(t *testing.T) {
	b, rest, err := parseBudget([]string{"-budget=3m", "./..."})
	if err != nil || b != budget(3*time.Minute) || !slices.Equal(rest, []string{"./..."}) {
		t.Errorf("with a budget: %v, %q, %v", b, rest, err)
	}
	if b, rest, err := parseBudget([]string{"-race", "./..."}); err != nil || b != 0 || len(rest) != 2 {
		t.Errorf("without one: %v, %q, %v", b, rest, err)
	}
	if _, _, err := parseBudget([]string{"-budget=soon"}); err == nil {
		t.Error("soon is taken for a duration")
	}
}

func TestVerdict(t *testing.T) {
	r := &report{out: io.Discard, running: map[string][]event{}}
	for _, e := range []event{
		{Action: "pass", Package: "quick", Elapsed: 1},
		{Action: "pass", Package: "slow", Test: "TestOne", Elapsed: 39},
		{Action: "pass", Package: "slow", Elapsed: 40},
		{Action: "skip", Package: "untested"},
		{Action: "output", Package: "known", Output: "ok  \tknown\t(cached)\n"},
		{Action: "pass", Package: "known"},
	} {
		r.record(e)
	}
	for _, c := range []struct {
		clock, computed time.Duration
		remark          string
	}{
		{2 * time.Minute, 4 * time.Minute, ""},
		{time.Minute, 7 * time.Minute, "OVER BUDGET"}, // little elapsed time, but on many cores
		{9 * time.Minute, 4 * time.Minute, "The work fits"},
	} {
		got := budget(3*time.Minute).verdict(r, c.clock, c.computed)
		want := "Slowest: slow 40s, quick 1s\nTook " + c.clock.String() + " of a budget of 3m0s, and " +
			c.computed.String() + " of processor time of 6m0s.\n" + c.remark
		remarks := strings.Count(got, "\n") - 3
		if !strings.HasPrefix(got, want) || (remarks == 0) != (c.remark == "") ||
			!strings.Contains(got, "\n1 of 3 results were cached") {
			t.Errorf("after %s, and %s of processor time:\n%s", c.clock, c.computed, got)
		}
	}
}

func TestSettingsOfTheUserStay(t *testing.T) {
	for _, c := range []struct{ set, inMemory, want string }{
		{"", "/memory", "GOGC=400 GOMEMLIMIT=1GiB TMPDIR=/memory"},
		{"", "", "GOGC=400 GOMEMLIMIT=1GiB"},
		{"TMPDIR", "/memory", "GOGC=400 GOMEMLIMIT=1GiB"},
		{"GOGC", "/memory", "TMPDIR=/memory"},
		{"GOMEMLIMIT", "/memory", "TMPDIR=/memory"},
	} {
		getenv := func(name string) string { return map[string]string{c.set: "theirs"}[name] }
		if got := strings.Join(quickSettings(getenv, c.inMemory), " "); got != c.want {
			t.Errorf("with %q set and %q in memory: %s", c.set, c.inMemory, got)
		}
	}
}
