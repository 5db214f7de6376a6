//go:build long

package repo_test

import (
	"flag"
	"testing"
)

var damages = flag.Int("damages", 1_000, "how many random damages TestMoreDamages makes")

// TestMoreDamages makes random damages, half of them of one bit.
//
//	go test -tags long -v -timeout 1h -run TestMoreDamages ./repo -damages 10000
func TestMoreDamages(t *testing.T) {
	t.Parallel()
	t.Run("bits", func(t *testing.T) { changeBits(t, *damages/2) })
	t.Run("packs", func(t *testing.T) { spoilPacks(t, *damages/2) })
}
