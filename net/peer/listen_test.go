package peer

import (
	"context"
	"errors"
	"net"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// A child process holds a copy of every socket until it executes its program. A host that tried its port
// before it listened would therefore find that port taken.
func TestListenWhileProgramsStart(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var starters sync.WaitGroup
	defer starters.Wait()
	defer stop()
	missing := filepath.Join(t.TempDir(), "missing") // the fork is all that matters
	for range 4 {
		starters.Go(func() {
			for ctx.Err() == nil {
				_ = exec.Command(missing).Run()
			}
		})
	}

	h := start(t, Options{})
	for range 100 {
		must.Do(t, h.listen(loopback.FreePort(t)))
	}
}

func TestListenReportsTakenPort(t *testing.T) {
	t.Parallel()
	byTCP, byUDP := loopback.FreePort(t), loopback.FreePort(t)
	l, err := net.Listen("tcp", byTCP)
	must.Do(t, err)
	defer l.Close()
	p, err := net.ListenPacket("udp", byUDP)
	must.Do(t, err)
	defer p.Close()

	h := start(t, Options{})
	for _, at := range []string{byTCP, byUDP} {
		if err := h.listen(at); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("listen at %s: got %v, want EADDRINUSE", at, err)
		}
	}
	if got := h.Addresses(); len(got) > 0 {
		t.Errorf("the host still listens at %v", got)
	}
}
