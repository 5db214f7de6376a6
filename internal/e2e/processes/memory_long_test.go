//go:build long

package processes_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"testing"

	"aergo/internal/test/must"
)

const maxMiB = 512

var memoryRows = flag.Int("memoryrows", 1_000_000, "how many rows the table of TestLongMemoryOfCommandsOnLargeTableStaysInLimit has")

// TestLongMemoryOfCommandsOnLargeTableStaysInLimit runs commands on a large table, a hundredth of which
// changes on each of two branches. No command may use more than maxMiB of memory. With ten million rows the
// test takes minutes, and 3 GB of disk.
//
//	go test -tags long -v -timeout 2h -run TestLongMemory ./internal/e2e/processes -memoryrows 10000000
func TestLongMemoryOfCommandsOnLargeTableStaysInLimit(t *testing.T) {
	// The test is not parallel, because Linux counts the parent's peak memory towards a child's, and stories
	// make this process large. Free the memory of finished stories and reset the peak.
	debug.FreeOSMemory()
	must.Do(t, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0))

	const every = 100
	rows := *memoryRows
	folder := t.TempDir()
	// table writes the rows to a file. In each hundred it changes the row at index changed, or none if
	// changed is negative.
	table := func(name string, changed int) {
		f, err := os.Create(filepath.Join(folder, name))
		must.Do(t, err)
		must.Do(t, writeAccounts(f, rows, func(i int) bool { return i%every == changed }))
		must.Do(t, f.Close())
	}
	table("base.csv", -1)
	table("ours.csv", 1)
	table("theirs.csv", 2)
	for _, args := range [][]string{
		{"init"},
		{"import", "base.csv", "--table", "t", "--key", "id"}, {"commit", "-m", "base"}, {"branch", "theirs"},
		{"import", "ours.csv", "--table", "t"}, {"commit", "-m", "ours"},
		{"checkout", "theirs"}, {"import", "theirs.csv", "--table", "t"}, {"commit", "-m", "theirs"},
		{"diff", "master", "theirs"}, {"merge", "master"}, {"export", "t"}, {"clone", ".", "copy"},
	} {
		cmd := exec.Command("aergo", args...)
		cmd.Dir, cmd.Env = folder, append(os.Environ(), "AERGO_HOME="+filepath.Join(folder, "home"))
		if err := cmd.Run(); err != nil {
			t.Fatalf("%q: %v", args, err)
		}
		peak := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss >> 10
		t.Logf("%4d MiB  %q", peak, args)
		if peak > maxMiB {
			t.Errorf("%q takes %d MiB, at most %d are to be", args, peak, maxMiB)
		}
	}
}

// writeAccounts writes a table with an id and four short columns.
func writeAccounts(f *os.File, rows int, changed func(i int) bool) error {
	_, err := fmt.Fprintln(f, "id,name,balance,city,age")
	var buf []byte
	for i := 0; i < rows && err == nil; i++ {
		balance := i * 7919 % 1_000_003
		if changed(i) {
			balance++
		}
		buf = fmt.Appendf(buf, "%d,name%d,%d,city%d,%d\n", i, i%99_991, balance, i%997, i%100)
		if len(buf) > 1<<20 || i == rows-1 {
			_, err = f.Write(buf)
			buf = buf[:0]
		}
	}
	return err
}
