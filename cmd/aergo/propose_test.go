package main

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// It counts the allocations of the whole process, so it must not run in parallel.
func TestProposeReadsNoOtherLocalBranch(t *testing.T) {
	// Each branch is an operation, and commands check the last 64. Reading one takes dozens of allocations.
	const few, many, maxEach = 70, 270, 10
	for _, isClone := range []bool{false, true} {
		var costs [2]int64
		for i, n := range [...]int{few, many} {
			d := newRunner(t)
			d.must("init", "own")
			d.must("-C", "own", "put", "t", "0", "n=1")
			d.must("-C", "own", "commit", "-m", "First")
			folder := "own"
			if isClone {
				folder = "clone"
				d.must("clone", "own", folder)
			}
			var script strings.Builder
			for j := range n {
				fmt.Fprintf(&script, "SELECT aergo_branch('b%d');", j)
			}
			d.must("-C", folder, "sql", script.String())

			for _, name := range []string{"first", "second"} { // the first also fills caches of the process
				d.must("-C", folder, "checkout", "-b", name, "master")
				d.must("-C", folder, "put", "t", name, "n=1")
				d.must("-C", folder, "commit", "-m", "Add")
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				d.must("-C", folder, "propose")
				runtime.ReadMemStats(&after)
				costs[i] = int64(after.Mallocs - before.Mallocs)
			}
		}
		if each := (costs[1] - costs[0]) / (many - few); each > maxEach {
			t.Errorf("in a clone is %t: each other branch takes %d allocations", isClone, each)
		}
	}
}
