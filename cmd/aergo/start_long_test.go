//go:build long

package main

import "testing"

// TestLongStart is TestStart with the statements of all our packages.
func TestLongStart(t *testing.T) {
	t.Parallel()
	holdStart(t, "whole.json", "aergo/...")
}
