//go:build long

package links_test

import "testing"

func TestLongFollowingAMillionBlocks(t *testing.T) { followOver(t, 1_000_000) }
