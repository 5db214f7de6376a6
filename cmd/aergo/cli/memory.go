package cli

import (
	"io"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
)

// How far memory grows, in percent of what is in use, before it is collected. An import
// holds much for long that has no pointers: collecting soon keeps it small, and takes some
// 3 % more time than the usual pace. Merging and its like allocate much, keep most of it, and end within
// seconds: collecting would find little. More memory than that costs more than it saves, since the system
// clears each page.
const (
	ThriftyGCPercent = 30
	LavishGCPercent  = 250
)

// Memory is how this process uses its memory. A nil Memory is for programs that manage it themselves, such as
// tests.
type Memory struct {
	pace      sync.Mutex   // held while setting the pace of collection
	large     func()       // does once what is good for a process that needs much
	largeFrom atomic.Int64 // at how many bytes it is called
}

func (m *Memory) setPace(percent int) {
	m.pace.Lock()
	defer m.pace.Unlock()
	debug.SetGCPercent(percent)
}

// CollectAt sets the pace of collection, unless the user has set one.
func (a *App) CollectAt(percent int) {
	if a.Env.Memory != nil && a.Env.Getenv("GOGC") == "" {
		a.Env.Memory.setPace(percent)
	}
}

// ExpectInput readies the memory for an input that a command is going to read, if that is a large file.
func (a *App) ExpectInput(in io.Reader) {
	f, ok := in.(*os.File)
	if !ok || a.Env.Memory == nil {
		return
	}
	if info, err := f.Stat(); err == nil && info.Size() >= largeInputBytes {
		a.Env.Memory.large()
	}
}

// largeInputBytes is the size of input from which a command needs more memory than it starts with.
const largeInputBytes = 32 << 10

// largeServerBytes is how much memory a server has that is large from the start.
const largeServerBytes = 24 << 20

// steadyBytes is the heap at which a server's memory is collected for the first time, and later on, too, for
// as long as half of it is enough for what is in use.
const steadyBytes = 32 << 20

// CollectSteadily collects a server's garbage when its heap reaches steadyBytes, unless the user has set a
// pace. The usual pace follows what is in use: that is little in the beginning, so memory would be collected
// all the time, and grow for as long as caches fill.
func (a *App) CollectSteadily() {
	if a.Env.Memory == nil {
		return
	}
	a.Env.Memory.largeFrom.Store(largeServerBytes)
	if a.Env.Getenv("GOGC") != "" {
		return
	}
	percent := 0
	adapt := func() {
		if next := steadyPercent(liveBytes(), rootBytes()); next != percent { // setting one stops the world
			percent = next
			a.Env.Memory.setPace(percent)
		}
	}
	adapt()
	afterCollection(adapt)
}

// steadyPercent returns the pace at which a heap of which so much is in use is collected at steadyBytes. Go
// counts roots, which are stacks and globals, to what may double, and lets any heap grow to 4 MiB at the
// usual pace.
func steadyPercent(live, roots uint64) int {
	const usual, most, step = 100, 100 * steadyBytes / (4 << 20), 20
	if live >= steadyBytes/2 {
		return usual
	}
	return min(most, max(usual, int((steadyBytes-live)*100/max(live+roots, 1)/step*step)))
}

// softLimitBytes is how much memory Go may use before it collects at any pace. With what it does not count, a
// process stays below 512 MiB.
const softLimitBytes = 424 << 20

// boundMemory collects garbage, and gives memory back, when the process reaches softLimitBytes, unless a
// limit is set. The limit grows with the live heap: close to the limit, the process would do nothing but
// collect.
func boundMemory() {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return
	}
	limit := int64(softLimitBytes)
	debug.SetMemoryLimit(limit)
	afterCollection(func() {
		if next := limitFor(liveBytes()); next != limit { // setting one stops the world
			limit = next
			debug.SetMemoryLimit(limit)
		}
	})
}

// limitFor returns the limit for a process that has so many bytes in use. One that needs more than
// softLimitBytes anyway is collected when it has grown by half, so that it does other things, too.
func limitFor(live uint64) int64 {
	if live > softLimitBytes {
		return int64(live + live/2)
	}
	return max(softLimitBytes, int64(live+live/4))
}

// liveBytes returns what the last collection has left.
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

// afterCollection calls fn after each collection of memory.
func afterCollection(fn func()) {
	type garbage struct{ _ *byte } // with a pointer, it shares its place with nothing
	runtime.SetFinalizer(&garbage{}, func(*garbage) {
		fn()
		afterCollection(fn)
	})
}
