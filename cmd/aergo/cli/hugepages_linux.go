//go:build amd64 || arm64

package cli

import (
	"bytes"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

const (
	// hugeBytes is how much of the heap gets huge pages.
	hugeBytes = 512 << 20
	// largeBytes is how much memory of its own a command has when it works on much data; every command has
	// half as much.
	largeBytes = 4 << 20
	// firstLook and lastLook are the first and the last pause between two checks of its size. A process that
	// stays small for some seconds is a server, and will stay small.
	firstLook, lastLook = 2 * time.Millisecond, 500 * time.Millisecond
)

// WatchMemory bounds the memory of a process that has become large, and asks for huge pages. In pages of 4
// KiB a heap that fills up within seconds costs a fault for each of them, and their addresses do not fit the
// processor's tables: on a virtual machine that can be more than half of the time of a merge. Linux usually
// gives pages of 2 MiB to programs that ask for them, and Go does not.
func WatchMemory() *Memory {
	m := &Memory{}
	m.large = sync.OnceFunc(func() {
		m.useHugePages()
		boundMemory()
	})
	m.largeFrom.Store(largeBytes)
	go func() {
		for wait := firstLook; wait < lastLook; wait += wait / 8 {
			time.Sleep(wait)
			if ownBytes() > int(m.largeFrom.Load()) {
				m.large()
				return
			}
		}
	}()
	return m
}

// ownBytes returns how much memory this process has that is not mapped from files.
func ownBytes() int {
	sizes, err := os.ReadFile("/proc/self/statm")
	fields := bytes.Fields(sizes)
	if err != nil || len(fields) < 3 {
		return 0
	}
	resident, _ := strconv.Atoi(string(fields[1]))
	files, _ := strconv.Atoi(string(fields[2]))
	return (resident - files) * os.Getpagesize()
}

// useHugePages makes the heap large once, without touching it, and advises the kernel to use huge pages for
// that range, from which later allocations are served.
func (m *Memory) useHugePages() {
	asks, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || !bytes.Contains(asks, []byte("[madvise]")) || !canOvercommit() {
		return
	}
	m.pace.Lock()
	defer m.pace.Unlock()
	percent := debug.SetGCPercent(-1) // the reserve counts as garbage, which would be collected twice
	var reserve strings.Builder       // which does not clear it, unlike a slice where something lay before
	reserve.Grow(hugeBytes)
	_ = reserve.WriteByte(0)
	_ = syscall.Madvise(unsafe.Slice(unsafe.StringData(reserve.String()), hugeBytes), syscall.MADV_HUGEPAGE) // else it is as without
	runtime.KeepAlive(&reserve)
	debug.FreeOSMemory()
	debug.SetGCPercent(percent)
}

// canOvercommit reports whether memory that is not used counts for nothing: no limit is set, and the system
// overcommits memory.
func canOvercommit() bool {
	var limit syscall.Rlimit
	strict, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err == nil && !bytes.HasPrefix(strict, []byte("2")) &&
		syscall.Getrlimit(syscall.RLIMIT_AS, &limit) == nil && limit.Cur == math.MaxUint64 &&
		debug.SetMemoryLimit(-1) == math.MaxInt64
}
