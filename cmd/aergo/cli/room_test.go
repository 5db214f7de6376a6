package cli

import (
	"math"
	"os"
	"path/filepath"
	"testing"
)

func TestMemoryFreeRespectsMachineAndCgroupLimits(t *testing.T) {
	root := t.TempDir() + "/"
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(root+name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	check := func(what string, want int64) {
		t.Helper()
		if got := memoryFree(root); got != want {
			t.Errorf("%s: %d bytes are free, not %d", what, got, want)
		}
	}
	check("another system", math.MaxInt64)
	if got := addressesFree(root); got != math.MaxInt64 {
		t.Errorf("another system: %d bytes of addresses are free", got)
	}
	write("proc/meminfo", "MemTotal:  9000000 kB\nMemAvailable:  4000 kB\nSwapFree:  1000 kB\n")
	check("the machine", 5000<<10)
	write("sys/fs/cgroup/memory.max", "max\n")
	write("sys/fs/cgroup/memory.current", "2000000\n")
	check("a group without a limit", 5000<<10)
	write("sys/fs/cgroup/memory.max", "3000000\n")
	write("sys/fs/cgroup/memory.stat", "anon 5\nfile 500000\n")
	check("a group with a limit", 1500000)
	write("proc/self/limits", "Max cpu time              unlimited            unlimited            seconds\nMax address space         1024000              unlimited            bytes\n")
	write("proc/self/status", "Name:\taergo\nVmSize:\t     900 kB\n")
	if got := addressesFree(root); got != 1024000-900<<10 {
		t.Errorf("%d bytes of addresses are free", got)
	}
}
