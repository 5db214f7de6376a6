//go:build netns

package main_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

var faultRounds = flag.Int("rounds", 1, "how often TestNetworkFaults has each fault")

const (
	// faultsFolder is the variable that tells this test that it is alone in its namespaces, and
	// where it may write.
	faultsFolder = "AERGO_FAULTS_FOLDER"

	faultSettles = 2 * time.Minute // at most, until all delegates have the same after the last fault
	faultReturns = time.Minute     // at most, until a delegate has caught up
)

// Faults, and how long each lasts.
const (
	lossPercent = 15 // of the packets that a delegate sends, and of those that it is sent
	allPackets  = 100
	quietLasts  = 4 * time.Second
	killedLasts = 5 * time.Second
	cutLasts    = 5 * time.Second
)

// TestNetworkFaults runs a repository on four machines, each a network namespace with an address, a
// user and a folder of its own, while clients on a fifth push and submit. One delegate is killed and comes
// back, one is cut off and healed, one loses packets. In the end all have the same, and it has
// everything that was answered for, once.
//
// It needs root, iproute2 and nftables. It runs each engine, or that of -engine. With AERGO_FAULTS_REPORT it
// writes docs/benchmarks/network-faults.md, for dpos, and pages beside it for the others.
func TestNetworkFaults(t *testing.T) {
	if folder := os.Getenv(faultsFolder); folder != "" {
		runFaults(&failureRecorder{T: t}, folder)
		return
	}
	for _, engine := range networkEngines() {
		t.Run(engine, func(t *testing.T) { runApart(t, "TestNetworkFaults", engine) })
	}
}

// runApart runs a test with one engine in namespaces of its own.
func runApart(t *testing.T, test, engine string) {
	for _, program := range []string{"ip", "nft"} {
		if _, err := exec.LookPath(program); err != nil || os.Geteuid() != 0 {
			t.Fatalf("this test makes network namespaces: it needs root, iproute2 and nftables (user %d; %s: %v)", os.Geteuid(), program, err)
		}
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// The same program again, as the first process in namespaces of its own. When it ends, or
	// this one does, for whatever reason, the kernel ends all that it has started, and there are no more
	// interfaces, rules and mounts.
	runtime.LockOSThread() // whose end is what the child hears of
	defer runtime.UnlockOSThread()
	cmd := exec.CommandContext(t.Context(), program, "-test.run", "^"+test+"$",
		"-test.v", "-engine="+engine, fmt.Sprint("-rounds=", *faultRounds))
	cmd.Env = append(os.Environ(), faultsFolder+"="+t.TempDir())
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL,
	}
	if err := cmd.Run(); err != nil {
		t.Fatalf("in namespaces of its own: %v", err)
	}
}

// failureRecorder is a test that remembers what has failed, since daemons say much after it.
type failureRecorder struct {
	*testing.T
	mu     sync.Mutex
	faults []string
}

func (t *failureRecorder) remember(fault string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.faults = append(t.faults, fault)
}

// Errorf is that of testing.T.
func (t *failureRecorder) Errorf(format string, args ...any) {
	t.Helper()
	t.remember(fmt.Sprintf(format, args...))
	t.T.Errorf(format, args...)
}

// Fatalf is that of testing.T.
func (t *failureRecorder) Fatalf(format string, args ...any) {
	t.Helper()
	t.remember(fmt.Sprintf(format, args...))
	t.T.Fatalf(format, args...)
}

// Fatal is that of testing.T.
func (t *failureRecorder) Fatal(args ...any) {
	t.Helper()
	t.remember(fmt.Sprint(args...))
	t.T.Fatal(args...)
}

// runFaults is the test itself.
func runFaults(t *failureRecorder, folder string) {
	w := newWires(t, folder)
	delegates := w.found("ada", "ben", "cyd", "dan")
	defer func() {
		if t.Failed() {
			for _, d := range delegates {
				t.Logf("what the daemon of %s said last:\n%s", d.name, d.lastWords())
			}
			t.Logf("what failed, once more:\n%s", strings.Join(t.faults, "\n"))
		}
	}()
	watch := watchFinality(t, delegates)
	load := newFaultLoad(w, delegates)
	r := &faultReport{load: loadAverage(), rounds: *faultRounds}

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var clients sync.WaitGroup
	for _, c := range load.clients {
		clients.Go(func() { c.work(ctx) })
	}
	phase := func(what string, fn func()) {
		began := time.Now()
		fn()
		r.phases = append(r.phases, &faultPhase{what: what, began: began, ended: time.Now()})
		t.Logf("%s: %s", what, time.Since(began).Round(10*time.Millisecond))
	}
	cutOff := func(d *delegate, and string) {
		phase("one is cut off"+and, func() {
			load.avoid(d)
			d.lose(allPackets)
			lasts(t, cutLasts)
			d.shows("healthy", "", 0)
		})
		phase("it is healed, until it has caught up"+and, func() {
			d.lose(0)
			watch.caughtUp(d)
			load.avoid(nil)
		})
	}
	for round := range *faultRounds {
		at := func(i int) *delegate { return delegates[(round+i)%len(delegates)] }
		killed, cut, lossy := at(1), at(2), at(3)
		t.Logf("round %d: %s is killed, %s is cut off, %s loses packets", round+1, killed.name, cut.name, lossy.name)
		phase("nothing", func() { lasts(t, quietLasts) })
		phase("one is killed", func() {
			load.avoid(killed)
			killed.kill()
			lasts(t, killedLasts)
			at(0).misses(killed)
		})
		phase("it is started again, until it has caught up", func() {
			killed.start()
			watch.caughtUp(killed)
			load.avoid(nil)
		})
		cutOff(cut, "")
		lossy.lose(lossPercent)
		phase("one loses packets", func() { lasts(t, quietLasts) })
		cutOff(cut, "; another loses packets")
		lossy.lose(0)
	}
	stop()
	clients.Wait()
	phase("nothing, and no more work, until all have the same", watch.settled)
	for _, d := range delegates {
		d.shows("healthy", "", 1)
		d.shows("final_height", "", float64(watch.final()))
	}
	watch.stop()
	watch.measure(r)
	load.account(r)
	r.print(t)
}

// lasts lets something go on for a while.
func lasts(t *failureRecorder, d time.Duration) {
	if err := waitUntil(t.Context(), time.Now().Add(d)); err != nil {
		t.Fatal(err)
	}
}
