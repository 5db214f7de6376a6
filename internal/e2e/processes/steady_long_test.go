//go:build long

package processes_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

var steady = flag.Duration("steady", 90*time.Second, "how long TestMoreSteadyLoadKeepsMemoryFlat keeps a daemon busy")

// TestMoreSteadyLoadKeepsMemoryFlat keeps a daemon busy with a constant small load: submissions, reads,
// pages, and pushes from a clone. Its memory in the end must be about the same as after five minutes, or
// after a third of the run if that is shorter.
//
//	go test -tags long -v -timeout 2h -run TestMoreSteady ./internal/e2e/processes -steady 65m
func TestMoreSteadyLoadKeepsMemoryFlat(t *testing.T) {
	t.Parallel()
	l := newBusyDaemon(t)
	settled := min(5*time.Minute, *steady/3)
	pause := min(30*time.Second, *steady/30)
	second := time.NewTicker(time.Second)
	defer second.Stop()
	began, next := time.Now(), time.Duration(0)
	var early, late []memoryStats
	for n := 0; time.Since(began) < *steady; n++ {
		l.round(n)
		if at := time.Since(began); at >= next {
			next = at + pause
			m := l.memory()
			t.Logf("%6s  %5d rounds  RSS %4d MiB  heap in use %6.1f MiB  after collection %6.1f MiB  %d goroutines, %d open files",
				at.Round(time.Second), n+1, m.resident>>20, float64(m.heap)/(1<<20), float64(m.live)/(1<<20), m.goroutines, m.files)
			switch {
			case at >= settled && len(early) < 5:
				early = append(early, m)
			case at >= settled:
				late = append(late, m)
			}
		}
		<-second.C
	}
	if len(late) < 5 {
		t.Fatalf("%d figures are too few: the load takes too long", len(early)+len(late))
	}
	late = late[len(late)-5:]
	for _, figure := range []struct {
		name string
		of   func(memoryStats) int64
		more int64 // allowed growth, in addition to a tenth
	}{
		{"resident memory", func(m memoryStats) int64 { return m.resident }, 8 << 20},
		{"heap after a collection", func(m memoryStats) int64 { return m.live }, 4 << 20},
		{"goroutines", func(m memoryStats) int64 { return m.goroutines }, 20},
		{"open files", func(m memoryStats) int64 { return m.files }, 20},
	} {
		before, after := medianOf(early, figure.of), medianOf(late, figure.of)
		t.Logf("%s: %d when settled, %d in the end", figure.name, before, after)
		if after > before+before/10+figure.more {
			t.Errorf("%s has grown from %d to %d", figure.name, before, after)
		}
	}
}

// memoryStats is the resource usage that a daemon's metrics report.
type memoryStats struct{ resident, heap, live, goroutines, files int64 }

func medianOf(all []memoryStats, of func(memoryStats) int64) int64 {
	var list []int64
	for _, m := range all {
		list = append(list, of(m))
	}
	slices.Sort(list)
	return list[len(list)/2]
}

// busyDaemon is a daemon with one repository, together with a clone that puts load on it.
type busyDaemon struct {
	program
	folder          string
	url             string
	gateway, status string
}

func newBusyDaemon(t *testing.T) *busyDaemon {
	folder := t.TempDir()
	p := program{t, append(os.Environ(), "AERGO_HOME="+filepath.Join(folder, "home"), "AERGO_IDENTITY=ada")}
	l := &busyDaemon{program: p, folder: folder, gateway: loopback.FreePort(t), status: loopback.FreePort(t)}
	ledger := filepath.Join(folder, "root", "ledger")
	must.Do(t, os.MkdirAll(ledger, 0o755))
	l.run(ledger, "init")
	l.run(ledger, "put", "t", "row 0", "n=0")
	l.run(ledger, "commit", "-m", "Begin")
	at := loopback.FreePort(t)
	p.daemon(filepath.Join(folder, "root"), "--listen", at, "--gateway",
		l.gateway, "--status", l.status, "--readable", "*", "--log-level", "warn")
	l.url = "aergo://" + at + "/ledger"
	l.run(folder, "clone", l.url, "clone")
	return l
}

// round sends one second's worth of requests to the daemon.
func (l *busyDaemon) round(n int) {
	clone := filepath.Join(l.folder, "clone")
	operations := filepath.Join(l.folder, "operations.jsonl")
	line := fmt.Sprintf(`{"op":"put","table":"t","key":"row %d","fields":{"n":%d}}`+"\n", n%200, n+1)
	must.Do(l.t, os.WriteFile(operations, []byte(line), 0o644))
	l.run(clone, "submit", operations, "--to", "origin", "--wait=receipt")
	if n%3 == 0 {
		l.run(filepath.Join(l.folder, "root", "ledger"), "get", "t", "row 0")
	}
	if n%10 == 9 {
		l.run(clone, "pull")
		l.run(clone, "put", "pushed", fmt.Sprint("row ", n%200), "n="+strconv.Itoa(n))
		l.run(clone, "commit", "-m", fmt.Sprint("Round ", n))
		l.run(clone, "push")
	}
	for _, path := range []string{
		"/api/v1/repositories/ledger/-/get?table=t&key=row+0", "/api/v1/repositories/ledger/-/log", "/r/ledger",
		"/r/ledger/-/table?table=t", "/r/ledger/-/history", "/r/ledger/-/block?rev=HEAD",
	} {
		l.get("http://" + l.gateway + path)
	}
}

func (l *busyDaemon) get(url string) []byte {
	l.t.Helper()
	resp, err := http.Get(url)
	must.Do(l.t, err)
	body, err := io.ReadAll(resp.Body)
	must.Do(l.t, errors.Join(err, resp.Body.Close()))
	if resp.StatusCode != http.StatusOK {
		l.t.Fatalf("%s: %s\n%s", url, resp.Status, body)
	}
	return body
}

func (l *busyDaemon) memory() memoryStats {
	figures := map[string]int64{}
	for line := range bytes.Lines(l.get("http://" + l.status + "/metrics")) {
		name, value, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
		if v, err := strconv.ParseFloat(value, 64); err == nil {
			figures[name] = int64(v)
		}
	}
	return memoryStats{
		resident: figures["process_resident_memory_bytes"], heap: figures["go_memstats_heap_inuse_bytes"],
		// The next collection starts when the live heap has grown by GOGC percent, so the live heap follows
		// from that threshold.
		live:       figures["go_memstats_next_gc_bytes"] * 100 / (100 + figures["go_gc_gogc_percent"]),
		goroutines: figures["go_goroutines"], files: figures["process_open_fds"],
	}
}
