//go:build disk

package processes_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// TestDiskRemountsLoseNoAcknowledgedWrite remounts a daemon's disk read-only and writable again while clients
// submit and put rows. Reads and backups must keep working, refused writes must report an error, the daemon
// must log it, and no acknowledged write may be lost. The test mounts a tmpfs, so it needs root.
func TestDiskRemountsLoseNoAcknowledgedWrite(t *testing.T) {
	folder := t.TempDir()
	p := program{t, append(os.Environ(), "AERGO_HOME="+filepath.Join(folder, "home"), "AERGO_IDENTITY=ada")}
	ledger := filepath.Join(folder, "root", "ledger")
	must.Do(t, os.MkdirAll(ledger, 0o755))
	mount := func(args ...string) {
		t.Helper()
		if out, err := exec.Command("mount", append(args, ledger)...).CombinedOutput(); err != nil {
			t.Fatalf("mount %q: %v\n%s", args, err, out)
		}
	}
	mount("-t", "tmpfs", "-o", "size=64m", "tmpfs")
	t.Cleanup(func() { must.Do(t, exec.Command("umount", ledger).Run()) })
	p.run(ledger, "init")
	p.run(ledger, "put", "t", "first", "n=1")
	p.run(ledger, "commit", "-m", "First")
	at := loopback.FreePort(t)
	log := p.daemon(filepath.Join(folder, "root"), "--listen", at, "--readable", "*", "--log-level", "error")
	clone := filepath.Join(folder, "clone")
	p.run(folder, "clone", "aergo://"+at+"/ledger", clone)

	var working sync.WaitGroup
	done := make(chan struct{})
	var acknowledged [2][]string
	var worked, refused [2]atomic.Int64
	work := func(i int, each func(key string) error) {
		working.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-done:
					return
				default:
				}
				key := fmt.Sprintf("%d-%d", i, n)
				switch err := each(key); {
				case err == nil:
					acknowledged[i] = append(acknowledged[i], key)
					worked[i].Add(1)
				case strings.Contains(err.Error(), "exit status 8"):
					refused[i].Add(1)
				default:
					t.Error(err)
					return
				}
			}
		})
	}
	work(0, func(key string) error {
		line := fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{"n":1}}`, key)
		operations := filepath.Join(folder, "operations.jsonl")
		must.Do(t, os.WriteFile(operations, []byte(line), 0o644))
		_, err := p.try(clone, "submit", operations, "--to", "origin", "--wait=receipt")
		return err
	})
	work(1, func(key string) error {
		_, err := p.try(ledger, "put", "t", key, "n=1")
		return err
	})
	grow := func(what string, counts *[2]atomic.Int64) {
		t.Helper()
		first, second := counts[0].Load(), counts[1].Load()
		must.Become(t, what, func() bool { return counts[0].Load() > first+3 && counts[1].Load() > second+3 })
	}
	for i := range 8 {
		grow("work on a disk that can be written", &worked)
		// The kernel refuses this while a command has a file open for writing.
		must.Become(t, "a read-only disk", func() bool { return exec.Command("mount", "-o", "remount,ro", ledger).Run() == nil })
		p.run(ledger, "get", "t", "first")
		p.run(ledger, "log")
		p.run(clone, "fetch")
		p.run(ledger, "backup", filepath.Join(folder, fmt.Sprint("backup ", i)))
		grow("refusals on one that cannot", &refused)
		mount("-o", "remount,rw")
	}
	close(done)
	working.Wait()
	p.run(ledger, "fsck")
	must.Become(t, "all that was acknowledged", func() bool {
		rows := map[string]bool{}
		for line := range strings.Lines(p.run(ledger, "sql", "--format", "jsonl", "SELECT key FROM t")) {
			var row struct{ Key string }
			must.Do(t, json.Unmarshal([]byte(line), &row))
			rows[row.Key] = true
		}
		for _, keys := range acknowledged {
			for _, key := range keys {
				if !rows[key] {
					return false
				}
			}
		}
		return true
	})
	p.run(ledger, "verify")
	t.Logf("%d submissions and %d commands acknowledged, %d and %d refused",
		worked[0].Load(), worked[1].Load(), refused[0].Load(), refused[1].Load())
	if !strings.Contains(log(), "read-only file system") {
		t.Errorf("the log has %s", log())
	}
}
