package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// cores is the size of the machine that a budget is meant for.
	cores = 2
	// named is how many of the slowest packages a run ends with.
	named = 5
)

// A budget is how long a run may take on two quiet cores, with everything compiled and no result cached.
type budget time.Duration

// budgetOf takes -budget=DURATION off the front of the arguments. Without it the budget is 0.
func budgetOf(args []string) (budget, []string, error) {
	if len(args) == 0 || !strings.HasPrefix(args[0], "-budget=") {
		return 0, args, nil
	}
	d, err := time.ParseDuration(strings.TrimPrefix(args[0], "-budget="))
	if err != nil {
		return 0, nil, fmt.Errorf("-budget: %w", err)
	}
	return budget(d), args[1:], nil
}

// verdict compares a run with the budget. It goes by processor time as well as by the clock, because that
// changes little with the number of cores or with other work: it shows growth on a large machine, and clears
// a busy one.
func (b budget) verdict(r *report, clock, computed time.Duration) string {
	var out strings.Builder
	allowed := time.Duration(b)
	computed = computed.Round(time.Second)
	slowest := slices.SortedStableFunc(slices.Values(r.times), func(a, b event) int {
		return cmp.Compare(b.Elapsed, a.Elapsed)
	})
	var names []string
	for _, e := range slowest[:min(named, len(slowest))] {
		names = append(names, fmt.Sprintf("%s %.0fs", e.Package, e.Elapsed))
	}
	if len(names) > 0 {
		fmt.Fprintf(&out, "Slowest: %s\n", strings.Join(names, ", "))
	}
	fmt.Fprintf(&out, "Took %s of a budget of %s, and %s of processor time of %s.\n",
		clock, allowed, computed, cores*allowed)
	switch {
	case computed > cores*allowed:
		out.WriteString("OVER BUDGET, unless much had to be compiled first. " +
			"\"Tests\" in CONTRIBUTING.md says what to do.\n")
	case clock > allowed:
		out.WriteString("The work fits the budget: the machine was busy or has one core, or tests were waiting.\n")
	}
	if r.cached > 0 {
		fmt.Fprintf(&out, "%d of %d results were cached; after go clean -testcache all tests run.\n", r.cached, r.done)
	}
	return out.String()
}
