// Package loopback finds free ports on the loopback interface for tests.
package loopback

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"aergo/internal/test/must"
)

// Tests get count ports from first on, and the next count ports are their locks. Both lie above the ports of
// local networks, and below those of outgoing connections and of listeners on port 0.
const first, count = 30000, 1380

// FreePort returns a loopback address that is reserved until the test ends.
func FreePort(t testing.TB) string {
	t.Helper()
	at, release, err := Reserve()
	must.Do(t, err)
	t.Cleanup(release)
	return at
}

// Reserve returns a loopback address on which nothing listens. No other caller gets it, in any process, until
// release is called.
//
// The port is tried by dialing. A listener would keep the port after its Close if a child process were
// starting at that moment.
func Reserve() (at string, release func(), err error) {
	for _, i := range rand.Perm(count) {
		lock, err := net.Listen("tcp", formatAddress(first+count+i))
		if err != nil {
			continue
		}
		at = formatAddress(first + i)
		taken, err := net.Dial("tcp", at)
		if err != nil {
			return at, func() { _ = lock.Close() }, nil
		}
		_ = errors.Join(taken.Close(), lock.Close())
	}
	return "", nil, errors.New("no port is free")
}

func formatAddress(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
