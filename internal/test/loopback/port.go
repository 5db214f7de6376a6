// Package loopback finds free ports on the loopback interface for tests.
package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"aergo/internal/test/must"
)

// FreePort returns a loopback address on which no process is listening. The port is below the ephemeral
// range, so that no outgoing connection and no listener on port 0 takes it before the caller does.
func FreePort(t testing.TB) string {
	t.Helper()
	for range 100 {
		at, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10000+rand.IntN(20000)))
		if err == nil {
			must.Do(t, at.Close())
			return at.Addr().String()
		}
	}
	t.Fatal("no port is free")
	return ""
}
