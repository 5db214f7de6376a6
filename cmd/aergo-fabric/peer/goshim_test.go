//go:build linux && goshim

package peer_test

import "testing"

// This test needs the program of internal/test/testdata/goshim in PATH; see make interop SUITE=fabric-go.

var shimProgram = program{"goshim"}

func TestGoShimPassesChaincodeSuite(t *testing.T) {
	runSuite(t, shimProgram)
}
