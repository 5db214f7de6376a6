// Package random gives tests their random numbers. They follow from the number in AERGO_SEED alone, which a
// test that fails has in its log: set to that, it does the same again.
package random

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// fresh is one number for all of a process, so that a test which asks several times can be given it back.
// Each run has another number of its process, and go test another folder.
func fresh() uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, os.Getpid(), os.Getppid(), os.Args)
	return h.Sum64()
}

// New returns the random numbers of a test.
func New(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// Seed returns the number in AERGO_SEED, one by the clock if that is "fresh", and without it 1: whoever has
// changed nothing sees the same as yesterday.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	switch given := os.Getenv("AERGO_SEED"); given {
	case "":
	case "fresh":
		seed = fresh()
	default:
		var err error
		if seed, err = strconv.ParseUint(given, 10, 64); err != nil {
			t.Fatalf("AERGO_SEED: %v", err)
		}
	}
	t.Logf("AERGO_SEED=%d", seed)
	return seed
}

// Each runs a test for so many seeds, from that of AERGO_SEED on, and says how to run one of them alone.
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
