//go:build netns

package processes_test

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

	"aergo/internal/test/benchrun"
)

var faultRounds = flag.Int("rounds", 1, "how often TestNetworkFaultsLoseNoAcknowledgedTransaction has each fault")

const (
	// faultsFolder is the environment variable that names the test's working folder. It is set only in the
	// child process that runs in its own namespaces.
	faultsFolder = "AERGO_FAULTS_FOLDER"

	settleTimeout  = 2 * time.Minute // for all delegates to agree after the last fault
	catchUpTimeout = time.Minute     // for a delegate to catch up
)

// The severity and the duration of the faults.
const (
	lossPercent    = 15 // of a delegate's packets, in both directions
	allPackets     = 100
	quietDuration  = 4 * time.Second
	killedDuration = 5 * time.Second
	cutDuration    = 5 * time.Second
)

// TestNetworkFaultsLoseNoAcknowledgedTransaction runs a repository on four machines while clients on a fifth
// push and submit. Each machine is a network namespace with its own address, user and folder. One delegate is
// killed and restarted, one is cut off and reconnected, and one loses packets. In the end all delegates must
// have the same state, which must contain every acknowledged transaction exactly once.
//
// The test needs root, iproute2 and nftables. It runs each engine, or only the engine that -engine names.
func TestNetworkFaultsLoseNoAcknowledgedTransaction(t *testing.T) {
	if folder := os.Getenv(faultsFolder); folder != "" {
		runFaults(&failureRecorder{T: t}, folder)
		return
	}
	test := t.Name()
	for _, engine := range benchrun.NetworkEngines() {
		t.Run(engine, func(t *testing.T) { runInNamespaces(t, test, engine) })
	}
}

// runInNamespaces runs a test with one engine, in a child process that has its own namespaces.
func runInNamespaces(t *testing.T, test, engine string) {
	for _, program := range []string{"ip", "nft"} {
		if _, err := exec.LookPath(program); err != nil || os.Geteuid() != 0 {
			t.Fatalf("this test makes network namespaces: it needs root, iproute2 and nftables (user %d; %s: %v)", os.Geteuid(), program, err)
		}
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// Run this test binary again, as the first process of new namespaces. When that process or this one exits
	// for any reason, the kernel kills everything that the child has started, and removes its interfaces,
	// rules and mounts.
	runtime.LockOSThread() // Pdeathsig fires when this thread exits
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

// failureRecorder is a testing.T that records its failures, so that they can be repeated after the daemons'
// long logs.
type failureRecorder struct {
	*testing.T
	mu     sync.Mutex
	faults []string
}

func (t *failureRecorder) record(fault string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.faults = append(t.faults, fault)
}

// Errorf records the failure and calls testing.T.Errorf.
func (t *failureRecorder) Errorf(format string, args ...any) {
	t.Helper()
	t.record(fmt.Sprintf(format, args...))
	t.T.Errorf(format, args...)
}

// Fatalf records the failure and calls testing.T.Fatalf.
func (t *failureRecorder) Fatalf(format string, args ...any) {
	t.Helper()
	t.record(fmt.Sprintf(format, args...))
	t.T.Fatalf(format, args...)
}

// Fatal records the failure and calls testing.T.Fatal.
func (t *failureRecorder) Fatal(args ...any) {
	t.Helper()
	t.record(fmt.Sprint(args...))
	t.T.Fatal(args...)
}

// runFaults is the body of TestNetworkFaultsLoseNoAcknowledgedTransaction, which runs inside the namespaces.
func runFaults(t *failureRecorder, folder string) {
	w := newVirtualLAN(t, folder)
	delegates := w.foundNetwork("ada", "ben", "cyd", "dan")
	defer func() {
		if t.Failed() {
			for _, d := range delegates {
				t.Logf("what the daemon of %s said last:\n%s", d.name, d.logTail())
			}
			t.Logf("what failed, once more:\n%s", strings.Join(t.faults, "\n"))
		}
	}()
	watch := watchFinality(t, delegates)
	load := newFaultLoad(w, delegates)
	r := &faultReport{}

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var clients sync.WaitGroup
	for _, c := range load.clients {
		clients.Go(func() { c.work(ctx) })
	}
	phase := func(what string, fn func()) {
		began := time.Now()
		fn()
		r.phases = append(r.phases, &faultPhase{fault: what, began: began, ended: time.Now()})
		t.Logf("%s: %s", what, time.Since(began).Round(10*time.Millisecond))
	}
	cutOff := func(d *delegate, and string) {
		phase("one is cut off"+and, func() {
			load.avoid(d)
			d.dropPackets(allPackets)
			sleepFor(t, cutDuration)
			d.awaitMetric("healthy", "", 0)
		})
		phase("it is healed, until it has caught up"+and, func() {
			d.dropPackets(0)
			watch.awaitCaughtUp(d)
			load.avoid(nil)
		})
	}
	for round := range *faultRounds {
		at := func(i int) *delegate { return delegates[(round+i)%len(delegates)] }
		killed, cut, lossy := at(1), at(2), at(3)
		t.Logf("round %d: %s is killed, %s is cut off, %s loses packets", round+1, killed.name, cut.name, lossy.name)
		phase("nothing", func() { sleepFor(t, quietDuration) })
		phase("one is killed", func() {
			load.avoid(killed)
			killed.kill()
			sleepFor(t, killedDuration)
			at(0).awaitAbsent(killed)
		})
		phase("it is started again, until it has caught up", func() {
			killed.start()
			watch.awaitCaughtUp(killed)
			load.avoid(nil)
		})
		cutOff(cut, "")
		lossy.dropPackets(lossPercent)
		phase("one loses packets", func() { sleepFor(t, quietDuration) })
		cutOff(cut, "; another loses packets")
		lossy.dropPackets(0)
	}
	stop()
	clients.Wait()
	phase("nothing, and no more work, until all have the same", watch.awaitSettled)
	for _, d := range delegates {
		d.awaitMetric("healthy", "", 1)
	}
	load.submitOne() // with no other work to wake the delegates
	watch.awaitSettled()
	for _, d := range delegates {
		d.awaitMetric("final_height", "", float64(watch.final()))
	}
	watch.stop()
	watch.measure(r)
	load.verifyOutcome(r)
	r.print()
}

// sleepFor waits for d. It fails the test if the test's context ends first.
func sleepFor(t *failureRecorder, d time.Duration) {
	if err := benchrun.WaitUntil(t.Context(), time.Now().Add(d)); err != nil {
		t.Fatal(err)
	}
}
