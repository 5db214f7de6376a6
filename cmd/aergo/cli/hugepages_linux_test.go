//go:build amd64 || arm64

package cli

import (
	"math"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"

	"aergo/internal/test/must"
)

// TestHugePagesKeepToLimits checks that no memory is reserved for huge pages when a memory limit is set, that
// the reservation does not become resident even where the heap was used before, and that the heap works
// afterwards.
func TestHugePagesKeepToLimits(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 30))
	if canOvercommit() {
		t.Error("memory is reserved beside a limit of it")
	}
	debug.SetMemoryLimit(math.MaxInt64)
	used := make([]byte, hugeBytes/8)
	for i := range used {
		used[i] = 1
	}
	runtime.KeepAlive(used)
	runtime.GC()
	before := peakBytes(t)
	new(Memory).useHugePages()
	if more := peakBytes(t) - before; more > hugeBytes/2 { // the race detector uses some memory
		t.Errorf("room for later takes %d bytes now", more)
	}
	all := make([][]byte, 64)
	for i := range all {
		all[i] = make([]byte, 1<<20)
		for at := range all[i] {
			if all[i][at] != 0 {
				t.Fatal("new memory is not empty")
			}
			all[i][at] = byte(i + 1)
		}
	}
	if privateBytes() < len(all)<<20 {
		t.Errorf("%d bytes are resident, and %d in use", privateBytes(), len(all)<<20)
	}
}

// peakBytes returns the peak resident memory of this process.
func peakBytes(t *testing.T) int64 {
	var usage syscall.Rusage
	must.Do(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return usage.Maxrss << 10
}
