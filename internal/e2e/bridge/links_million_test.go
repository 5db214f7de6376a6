//go:build long

package bridge_test

import "testing"

func TestLongFollowingAMillionBlocks(t *testing.T) { followOver(t, 1_000_000) }
