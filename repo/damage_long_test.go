//go:build long

package repo_test

import (
	"flag"
	"testing"
)

var damages = flag.Int("damages", 1_000, "how many random damages TestMoreRandomDamageIsRepaired makes")

// TestMoreRandomDamageIsRepaired runs the random damage tests for more rounds: half flip one bit, and half
// zero a part of a pack.
//
//	go test -tags long -v -timeout 1h -run TestMoreRandomDamageIsRepaired ./repo -damages 10000
func TestMoreRandomDamageIsRepaired(t *testing.T) {
	t.Parallel()
	t.Run("bits", func(t *testing.T) { flipBitsAndRepair(t, *damages/2) })
	t.Run("packs", func(t *testing.T) { zeroPacksAndRepair(t, *damages/2) })
}
