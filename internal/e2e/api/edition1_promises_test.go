package api_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/stories"
)

// TestMergesOfEdition1KeepOneSidedChanges merges branches into each other at random. Each branch has cells
// that it alone edits, and one cell that all of them edit. A merge must not change a value that only the
// target has changed or that is equal on both sides, and must bring every change that only the source has
// made.
func TestMergesOfEdition1KeepOneSidedChanges(t *testing.T) {
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+12; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { checkMergePromises(t, rand.New(rand.NewPCG(seed, 11))) })
	}
}

func checkMergePromises(t *testing.T, rng *rand.Rand) {
	p := stories.NewPlayer(t, 1)
	do := func(line string) {
		t.Log(line)
		if err := p.Do(line); err != nil {
			t.Fatal(err)
		}
	}
	// Each branch owns the row, and the field of row a, that are named after it. Only the owner changes them,
	// so their versions form a single sequence, and every branch has one of these versions.
	owned := func(on, owner string) string {
		rows := p.Rows(on)
		return fmt.Sprintf("a.%s=%s %s=%v", owner, rows["a"][owner], owner, rows[owner])
	}
	branches := []string{"master", "p", "q"}[:2+rng.IntN(2)]
	versions := map[string][]string{} // the successive versions of each owner's data
	at := map[[2]string]int{}         // index into versions, by branch and owner
	do("master: put a v=x")
	for _, name := range branches {
		if name != "master" {
			do(name + ": merge master")
		}
		versions[name] = []string{owned(name, name)}
	}
	for range 18 {
		i, n := rng.IntN(len(branches)), len(branches)
		on, other := branches[i], branches[(i+1+rng.IntN(n-1))%n]
		if rng.IntN(2) == 0 {
			do(on + ": " + randomWrite(rng, on, p.Rows(on)[on] != nil))
			at[[2]string{on, on}] = len(versions[on])
			versions[on] = append(versions[on], owned(on, on))
			other = on
		} else {
			ours, theirs := p.Rows(on)["a"]["v"], p.Rows(other)["a"]["v"]
			do(on + ": merge " + other + []string{"", " --ours", " --theirs"}[max(0, rng.IntN(10)-7)])
			if got := p.Rows(on)["a"]["v"]; ours == theirs && got != ours {
				t.Fatalf("a.v becomes %s, but was %s on both sides", got, ours)
			}
		}
		for _, owner := range branches {
			newer := max(at[[2]string{on, owner}], at[[2]string{other, owner}])
			at[[2]string{on, owner}] = newer
			if got, want := owned(on, owner), versions[owner][newer]; got != want {
				t.Fatalf("%s has %s, want %s", on, got, want)
			}
		}
	}
	p.Verify()
}

// randomWrite returns a story step that changes the row or field owned by the branch own, or the shared field
// v of row a.
func randomWrite(rng *rand.Rand, own string, hasRow bool) string {
	writes := []string{"put a v=?", "put a v=?", "put a v=?", "put a @=?", "put a @=?", "put @ v=?", "put @ w=?"}
	if hasRow {
		writes = append(writes, "del @", "incr @ n=1")
	}
	v := []string{"x", "y", "z"}[rng.IntN(3)]
	return strings.NewReplacer("@", own, "?", v).Replace(writes[rng.IntN(len(writes))])
}
