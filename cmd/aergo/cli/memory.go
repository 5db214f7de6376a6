package cli

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// GC percentages for App.SetGCPercent.
//
// ThriftyGCPercent suits an import, which holds much long-lived data without pointers: collecting early keeps
// it small, and takes about 3% more time than the default. LavishGCPercent suits merges and similar commands,
// which allocate much, keep most of it, and end within seconds, so that collections would free little. A
// higher value costs more than it saves, since the system zeroes each new page.
const (
	ThriftyGCPercent = 30
	LavishGCPercent  = 250
)

// Memory tunes the garbage collector and the memory limit of this process. Programs that manage memory
// themselves, such as tests, use a nil Memory.
type Memory struct{}

// WatchMemory bounds the memory of the process.
func WatchMemory() *Memory {
	boundMemory()
	return &Memory{}
}

// SetGCPercent sets the garbage collection target percentage, unless the user has set GOGC.
func (a *App) SetGCPercent(percent int) {
	if a.Env.Memory != nil && a.Env.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// steadyBytes is the heap size at which a server collects garbage, as long as the live heap is less than half
// of it.
const steadyBytes = 32 << 20

// CollectSteadily makes a process collect garbage when its heap reaches steadyBytes, unless the user has set
// GOGC. The default target is proportional to the live heap, which is small at first, so the process would
// collect constantly, and its memory would keep growing while caches fill.
func (a *App) CollectSteadily() {
	if a.Env.Memory == nil || a.Env.Getenv("GOGC") != "" {
		return
	}
	percent := 0
	adapt := func() {
		if next := steadyPercent(liveBytes(), rootBytes()); next != percent { // setting the percentage stops the world
			percent = next
			debug.SetGCPercent(percent)
		}
	}
	adapt()
	afterCollection(adapt)
}

// steadyPercent returns the GC percentage at which a heap with the given live bytes is collected at
// steadyBytes. Go applies the percentage to the live heap plus the roots (stacks and globals), and at 100%
// lets any heap grow to 4 MiB.
func steadyPercent(live, roots uint64) int {
	const usual, most, step = 100, 100 * steadyBytes / (4 << 20), 20
	if live >= steadyBytes/2 {
		return usual
	}
	return min(most, max(usual, int((steadyBytes-live)*100/max(live+roots, 1)/step*step)))
}

// softLimitBytes is the Go runtime's soft memory limit. Together with the memory that the runtime does not
// count, a process stays below 512 MiB.
const softLimitBytes = 424 << 20

// boundMemory sets the runtime's soft memory limit to softLimitBytes, unless a limit is already set. The
// limit grows with the live heap, because a process close to its limit would do nothing but collect garbage.
func boundMemory() {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return
	}
	limit := int64(softLimitBytes)
	debug.SetMemoryLimit(limit)
	afterCollection(func() {
		if next := limitFor(liveBytes()); next != limit { // setting the limit stops the world
			limit = next
			debug.SetMemoryLimit(limit)
		}
	})
}

// limitFor returns the memory limit for a live heap of the given size. A heap that already exceeds
// softLimitBytes may grow by half, so that the process does not spend all its time collecting.
func limitFor(live uint64) int64 {
	if live > softLimitBytes {
		return int64(live + live/2)
	}
	return max(softLimitBytes, int64(live+live/4))
}

// liveBytes returns the size of the live heap after the last garbage collection.
func liveBytes() uint64 { return readMetric("/gc/heap/live:bytes") }

// rootBytes returns the size of stacks and globals.
func rootBytes() uint64 {
	return readMetric("/gc/scan/stack:bytes") + readMetric("/gc/scan/globals:bytes")
}

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// afterCollection arranges for fn to be called after each garbage collection.
func afterCollection(fn func()) {
	type garbage struct{ _ *byte } // the pointer keeps it out of the tiny allocator's shared blocks
	runtime.SetFinalizer(&garbage{}, func(*garbage) {
		fn()
		afterCollection(fn)
	})
}
