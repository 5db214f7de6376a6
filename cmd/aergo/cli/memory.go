package cli

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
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
type Memory struct {
	isSteady atomic.Bool // see CollectSteadily
}

// WatchMemory bounds the memory of the process. Go cannot recover from a failed allocation, and the system
// may kill a process without a word. So if the live heap comes close to all that the process can get,
// WatchMemory calls giveUp, which must end the process, with an error that wraps ENOMEM.
func WatchMemory(giveUp func(error)) *Memory {
	m := &Memory{}
	boundMemory(func(live uint64) int64 {
		if live < minWatchedBytes || m.isSteady.Load() {
			return math.MaxInt64
		}
		most := memoryCeiling("/", cgroupLimit(), int64(readMetric("/memory/classes/total:bytes")))
		if err := checkRoom(int64(live), most); err != nil {
			giveUp(err)
		}
		return most
	})
	return m
}

// minWatchedBytes is the live heap below which a process does not ask the system about its memory.
const minWatchedBytes = 16 << 20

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
//
// Such a process does not give up when memory is short: the shortage may be another's, and may pass.
func (a *App) CollectSteadily() {
	if a.Env.Memory == nil {
		return
	}
	a.Env.Memory.isSteady.Store(true)
	if a.Env.Getenv("GOGC") != "" {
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
// It never exceeds the result of ceiling, which is called with the live heap after each collection.
func boundMemory(ceiling func(live uint64) int64) {
	given := debug.SetMemoryLimit(-1)
	wanted := func(live uint64) int64 {
		if given != math.MaxInt64 {
			return given
		}
		return limitFor(live)
	}
	limit := wanted(0)
	debug.SetMemoryLimit(limit)
	afterCollection(func() {
		live := liveBytes()
		if next := min(wanted(live), ceiling(live)); next != limit { // setting the limit stops the world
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
