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
	limit := int64(math.MaxInt64)
	check := func(what string, want int64) {
		t.Helper()
		if got := memoryFree(root, limit); got != want {
			t.Errorf("%s: %d bytes are free, not %d", what, got, want)
		}
	}
	check("another system", math.MaxInt64)
	if got := addressesFree(root); got != math.MaxInt64 {
		t.Errorf("another system: %d bytes of addresses are free", got)
	}
	write("proc/meminfo", "MemTotal:  9000000 kB\nMemAvailable:  4000 kB\nSwapFree:  1000 kB\n")
	check("the machine", 5000<<10)
	write("proc/self/status", "RssAnon:\t     100 kB\n")
	limit = 3000 << 10
	check("a group with a limit", 2900<<10)
	write("proc/self/limits", "Max cpu time              unlimited            unlimited            seconds\nMax address space         1024000              unlimited            bytes\n")
	write("proc/self/status", "Name:\taergo\nVmSize:\t     900 kB\n")
	if got := addressesFree(root); got != 1024000-900<<10 {
		t.Errorf("%d bytes of addresses are free", got)
	}
}
