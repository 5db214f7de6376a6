// Package random provides reproducible random numbers for tests. They depend only on AERGO_SEED, which every
// test logs: setting it to the logged value repeats a failure.
package random

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// freshSeed returns a seed that differs between runs, because it hashes the process IDs and the arguments. It
// is constant within a process, so that one logged seed reproduces a test that asks several times.
func freshSeed() uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, os.Getpid(), os.Getppid(), os.Args)
	return h.Sum64()
}

// New returns a random number generator that is seeded with Seed.
func New(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// Seed logs and returns the number in AERGO_SEED. If the variable is "fresh", the seed differs for each
// process. If it is unset, the seed is 1, so that unchanged code always gives the same result.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	switch given := os.Getenv("AERGO_SEED"); given {
	case "":
	case "fresh":
		seed = freshSeed()
	default:
		var err error
		if seed, err = strconv.ParseUint(given, 10, 64); err != nil {
			t.Fatalf("AERGO_SEED: %v", err)
		}
	}
	t.Logf("AERGO_SEED=%d", seed)
	return seed
}

// Each runs test as a subtest for the given number of consecutive seeds, starting at Seed. Each subtest logs
// the command that runs it alone.
func Each(t *testing.T, seeds int, test func(t *testing.T, seed uint64)) {
	t.Helper()
	first := Seed(t)
	for n := range uint64(seeds) {
		t.Run(fmt.Sprint(first+n), func(t *testing.T) {
			t.Logf("AERGO_SEED=%d go test -run '%s$'", first+n, t.Name())
			test(t, first+n)
		})
	}
}
