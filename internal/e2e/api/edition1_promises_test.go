package api_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/stories"
)

// TestMergesKeepTheirPromises lets branches merge each other that each have something of their own, and
// something in dispute. What only the target changed is never changed, nor what is the same on both sides;
// what only the source changed always arrives.
func TestMergesKeepTheirPromises(t *testing.T) {
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+12; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { keepPromises(t, rand.New(rand.NewPCG(seed, 11))) })
	}
}

func keepPromises(t *testing.T, rng *rand.Rand) {
	p := stories.NewPlayer(t, 1)
	do := func(line string) {
		t.Log(line)
		if err := p.Do(line); err != nil {
			t.Fatal(err)
		}
	}
	// Only its owner changes a row and a field of row a that have the name of a branch. So there is one
	// newest version of these, and every branch has that or an older one.
	owned := func(on, owner string) string {
		rows := p.Rows(on)
		return fmt.Sprintf("a.%s=%s %s=%v", owner, rows["a"][owner], owner, rows[owner])
	}
	branches := []string{"master", "p", "q"}[:2+rng.IntN(2)]
	versions := map[string][]string{} // by owner
	at := map[[2]string]int{}         // the version that a branch has of what an owner has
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

// randomWrite changes what is a branch's own, or field v of row a, which is everybody's.
func randomWrite(rng *rand.Rand, own string, hasRow bool) string {
	writes := []string{"put a v=?", "put a v=?", "put a v=?", "put a @=?", "put a @=?", "put @ v=?", "put @ w=?"}
	if hasRow {
		writes = append(writes, "del @", "incr @ n=1")
	}
	v := []string{"x", "y", "z"}[rng.IntN(3)]
	return strings.NewReplacer("@", own, "?", v).Replace(writes[rng.IntN(len(writes))])
}
