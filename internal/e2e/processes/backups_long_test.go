//go:build long

package processes_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
)

var backups = flag.Duration("backups", 15*time.Second, "how long to take a backup each second")

// TestLongBackupsUnderLoadKeepAcknowledgedChanges takes a backup each second while other processes put rows,
// increment counters, commit and collect garbage as fast as they can. Every backup is then restored. It must
// pass fsck and verify, and contain every change that was acknowledged before the backup began.
//
//	go test -tags long -v -timeout 2h -run TestLongBackups ./internal/e2e/processes -backups 10m
func TestLongBackupsUnderLoadKeepAcknowledgedChanges(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	p := program{t, append(os.Environ(), "AERGO_HOME="+filepath.Join(folder, "home"), "AERGO_IDENTITY=ada")}
	ledger := filepath.Join(folder, "ledger")
	must.Do(t, os.Mkdir(ledger, 0o755))
	p.run(ledger, "init")

	var working sync.WaitGroup
	var acknowledged, counted atomic.Int64 // rows of t, and additions to u
	began := time.Now()
	work := func(each func(n int64) error) {
		working.Go(func() {
			for n := int64(1); time.Since(began) < *backups; n++ {
				if err := each(n); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	work(func(n int64) error {
		_, err := p.try(ledger, "put", "t", fmt.Sprint(n), fmt.Sprint("n=", n))
		if err == nil && n%5 == 0 {
			_, err = p.try(ledger, "commit", "-m", fmt.Sprint("Row ", n))
		}
		if err == nil && n%50 == 0 {
			_, err = p.try(ledger, "gc")
		}
		acknowledged.Store(n)
		return err
	})
	work(func(n int64) error {
		_, err := p.try(ledger, "incr", "u", fmt.Sprint(n%7), "n=1")
		counted.Store(n)
		return err
	})
	type taken struct {
		file       string
		rows, adds int64 // acknowledged before the backup
	}
	var all []taken
	second := time.NewTicker(time.Second)
	defer second.Stop()
	for time.Since(began) < *backups {
		<-second.C
		b := taken{filepath.Join(folder, fmt.Sprint("backup ", len(all))), acknowledged.Load(), counted.Load()}
		p.run(ledger, "backup", b.file)
		all = append(all, b)
	}
	working.Wait()
	t.Logf("%d backups while %d rows were put and %d times was counted", len(all), acknowledged.Load(), counted.Load())
	for _, b := range all {
		restored := filepath.Join(folder, "restored")
		p.run(folder, "backup", "restore", b.file, restored)
		p.run(restored, "fsck")
		p.run(restored, "verify")
		for query, least := range map[string]int64{"SELECT count(*) FROM t": b.rows, "SELECT sum(n) FROM u": b.adds} {
			if least == 0 {
				continue
			}
			out := strings.Fields(p.run(restored, "sql", "--format", "csv", query))
			if n, err := strconv.ParseInt(out[len(out)-1], 10, 64); err != nil || n < least {
				t.Errorf("%s: %s gives %q, and %d were there before", b.file, query, out, least)
			}
		}
		must.Do(t, errors.Join(os.RemoveAll(restored), os.Remove(b.file)))
	}
}
