package peer

import (
	"net"
	"os"
	"syscall"
	"testing"
)

// TestMachineWithoutAFamily checks that a failure to listen is ignored only for the wildcard address [::],
// and only if the machine has no IPv6.
func TestMachineWithoutAFamily(t *testing.T) {
	failed := func(errno syscall.Errno) error {
		return &net.OpError{Op: "listen", Err: os.NewSyscallError("socket", errno)}
	}
	for _, c := range []struct {
		at   string
		err  error
		over bool
	}{
		{"[::]:1", failed(syscall.EAFNOSUPPORT), true}, {"[::]:1", failed(syscall.EADDRNOTAVAIL), true},
		{"[::1]:1", failed(syscall.EADDRNOTAVAIL), false},
		{"[::]:1", failed(syscall.EADDRINUSE), false}, {"[::]:1", nil, false},
	} {
		if got := isUnsupportedWildcard(c.at, c.err); got != c.over {
			t.Errorf("%s, %v: %t", c.at, c.err, got)
		}
	}
}
