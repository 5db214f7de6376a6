package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// cores is the number of processor cores that a time [budget] assumes.
	cores = 2
	// slowestCount is the number of slowest packages that are listed at the end of a run.
	slowestCount = 5
)

// A budget is how long a run may take on two quiet cores, with everything compiled and no result cached.
type budget time.Duration

// parseBudget removes a leading -budget=DURATION from args, and returns the budget and the remaining
// arguments. Without that flag the budget is 0.
func parseBudget(args []string) (budget, []string, error) {
	if len(args) == 0 || !strings.HasPrefix(args[0], "-budget=") {
		return 0, args, nil
	}
	d, err := time.ParseDuration(strings.TrimPrefix(args[0], "-budget="))
	if err != nil {
		return 0, nil, fmt.Errorf("-budget: %w", err)
	}
	return budget(d), args[1:], nil
}

// verdict compares a run with the budget. It uses CPU time as well as elapsed time, because CPU time depends
// little on the number of cores or on other load: it reveals growth even on a large machine, and excuses a
// slow run on a busy one.
func (b budget) verdict(r *report, elapsed, cpuTime time.Duration) string {
	var out strings.Builder
	allowed := time.Duration(b)
	cpuTime = cpuTime.Round(time.Second)
	slowest := slices.SortedStableFunc(slices.Values(r.times), func(a, b event) int {
		return cmp.Compare(b.Elapsed, a.Elapsed)
	})
	var names []string
	for _, e := range slowest[:min(slowestCount, len(slowest))] {
		names = append(names, fmt.Sprintf("%s %.0fs", e.Package, e.Elapsed))
	}
	if len(names) > 0 {
		fmt.Fprintf(&out, "Slowest: %s\n", strings.Join(names, ", "))
	}
	fmt.Fprintf(&out, "Took %s of a budget of %s, and %s of processor time of %s.\n",
		elapsed, allowed, cpuTime, cores*allowed)
	switch {
	case cpuTime > cores*allowed:
		out.WriteString("OVER BUDGET, unless much had to be compiled first. " +
			"\"Tests\" in CONTRIBUTING.md says what to do.\n")
	case elapsed > allowed:
		out.WriteString("The work fits the budget: the machine was busy or has one core, or tests were waiting.\n")
	}
	if r.cached > 0 {
		fmt.Fprintf(&out, "%d of %d results were cached; after go clean -testcache all tests run.\n", r.cached, r.done)
	}
	return out.String()
}
