//go:build linux && (netns || node)

package peer_test

import (
	"slices"
	"testing"
)

func TestGoWithoutNetwork(t *testing.T) {
	testWithoutNetwork(t, goProgram)
}

// testWithoutNetwork runs chaincode in a network namespace of its own, as the manual says.
func testWithoutNetwork(t *testing.T, chaincode program) {
	confined := slices.Concat(program{"unshare", "--map-root-user", "--net"}, chaincode)
	outside := listen(t)
	defer outside.Close()
	dial := "dial " + outside.Addr().String()

	newLedger(t, chaincode.start(t, "free", newSocket(t))).start().want(dial, "connected")
	c := newLedger(t, confined.start(t, "confined", newSocket(t))).start()
	c.want(dial, "unreachable")
	c.want("interfaces", "") // so nothing but its socket reaches it

	runSuite(t, confined)
}
