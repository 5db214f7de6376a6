//go:build long && idle

package processes_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// TestBusyRepositoryKeepsReadsOfAnotherFast reads rows of one repository while another repository of the same
// daemon is under load. The 99th percentile of the latency must stay within twice its idle value, or within a
// few milliseconds.
//
// In practice the client that creates the load has its own machine, so here it gets only idle processor time,
// through chrt of util-linux. The latency when it has the daemon's priority is logged, but not checked.
func TestBusyRepositoryKeepsReadsOfAnotherFast(t *testing.T) {
	l := newBusyDaemon(t)
	quiet := filepath.Join(l.folder, "root", "quiet")
	must.Do(t, os.MkdirAll(quiet, 0o755))
	l.run(quiet, "init")
	l.run(quiet, "put", "t", "row 0", "n=0")
	l.run(quiet, "commit", "-m", "Begin")

	const atLeast = 5 * time.Millisecond
	must.Become(t, "the daemon has noticed the repository", func() bool {
		resp, err := http.Get("http://" + l.gateway + "/api/v1/repositories/quiet/-/status")
		if err == nil {
			err = resp.Body.Close()
		}
		return err == nil && resp.StatusCode == http.StatusOK
	})
	idle := l.p99Latency()
	busy, rows := l.p99LatencyUnderLoad("chrt", "--idle", "0")
	same, more := l.p99LatencyUnderLoad("env")
	t.Logf("99 of 100 answers within %s, and within %s while a neighbour takes %d rows a second; "+
		"with %d rows a second from clients on the same processors within %s", idle, busy, rows, more, same)
	if rows < 300 {
		t.Errorf("%d rows a second are no load", rows)
	}
	if busy > max(2*idle, atLeast) {
		t.Errorf("answers take %s in place of %s when a neighbour is busy", busy, idle)
	}
}

// measureDuration is how long each latency measurement runs.
const measureDuration = 15 * time.Second

// p99LatencyUnderLoad is like p99Latency, while a client submits rows to another repository. starter is the
// command that sets the client's priority. It also returns the rows submitted per second.
func (l *busyDaemon) p99LatencyUnderLoad(starter ...string) (answer time.Duration, rowsPerSecond int) {
	const rows = 500
	stop, done := make(chan struct{}), make(chan int)
	go func() {
		n := 0
		defer func() { done <- n }()
		for ; ; n++ {
			select {
			case <-stop:
				return
			default:
			}
			var b strings.Builder
			for i := range rows {
				fmt.Fprintf(&b, `{"op":"put","table":"t","key":"row %d","fields":{"n":%d}}`+"\n", i, time.Now().UnixNano())
			}
			file := filepath.Join(l.folder, "load.jsonl")
			must.Do(l.t, os.WriteFile(file, []byte(b.String()), 0o600))
			submit := exec.Command(starter[0], append(starter[1:], "aergo", "submit", file, "--to", "origin", "--wait=receipt")...)
			submit.Dir, submit.Env = filepath.Join(l.folder, "clone"), l.env
			if out, err := submit.CombinedOutput(); err != nil {
				l.t.Errorf("%v: %s", err, out)
				return
			}
		}
	}()
	answer = l.p99Latency()
	close(stop)
	return answer, <-done * rows / int(measureDuration.Seconds())
}

// p99Latency returns the 99th percentile of the latency of reads from the quiet repository.
func (l *busyDaemon) p99Latency() time.Duration {
	var took []time.Duration
	for began := time.Now(); time.Since(began) < measureDuration; {
		at := time.Now()
		l.get("http://" + l.gateway + "/api/v1/repositories/quiet/-/get?table=t&key=row+0")
		took = append(took, time.Since(at))
	}
	slices.Sort(took)
	return took[len(took)*99/100]
}
