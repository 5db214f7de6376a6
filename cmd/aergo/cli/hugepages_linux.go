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
	// hugeBytes is the size of the heap range that gets huge pages.
	hugeBytes = 512 << 20
	// largeBytes is the private memory above which a process counts as large. Even the smallest command uses
	// half of this amount.
	largeBytes = 4 << 20
	// firstPollDelay and maxPollDelay bound the growing pause between checks of the process's size. Polling
	// stops at maxPollDelay: a process that stays small for some seconds is a server, and will stay small.
	firstPollDelay, maxPollDelay = 2 * time.Millisecond, 500 * time.Millisecond
)

// WatchMemory polls the size of the process in the background. Once the process is large, it sets a memory
// limit and requests huge pages.
//
// With 4 KiB pages, a heap that fills up within seconds takes a fault for each page and overflows the TLB. On
// a virtual machine that can be more than half of the time of a merge. Linux usually gives 2 MiB pages to
// programs that ask for them, but the Go runtime does not ask.
func WatchMemory() *Memory {
	m := &Memory{}
	m.tuneForLarge = sync.OnceFunc(func() {
		m.useHugePages()
		boundMemory()
	})
	m.largeThreshold.Store(largeBytes)
	go func() {
		for wait := firstPollDelay; wait < maxPollDelay; wait += wait / 8 {
			time.Sleep(wait)
			if privateBytes() > int(m.largeThreshold.Load()) {
				m.tuneForLarge()
				return
			}
		}
	}()
	return m
}

// privateBytes returns the resident memory of this process that is not mapped from files, or 0 if it is
// unknown.
func privateBytes() int {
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
	m.gcMu.Lock()
	defer m.gcMu.Unlock()
	percent := debug.SetGCPercent(-1) // the reserve counts as garbage, which would be collected twice
	var reserve strings.Builder       // unlike make, a Builder does not zero reused memory
	reserve.Grow(hugeBytes)
	_ = reserve.WriteByte(0)
	_ = syscall.Madvise(unsafe.Slice(unsafe.StringData(reserve.String()), hugeBytes), syscall.MADV_HUGEPAGE) // best effort
	runtime.KeepAlive(&reserve)
	debug.FreeOSMemory()
	debug.SetGCPercent(percent)
}

// canOvercommit reports whether reserving untouched memory is free: no limit is set, and the system
// overcommits memory.
func canOvercommit() bool {
	var limit syscall.Rlimit
	strict, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err == nil && !bytes.HasPrefix(strict, []byte("2")) &&
		syscall.Getrlimit(syscall.RLIMIT_AS, &limit) == nil && limit.Cur == math.MaxUint64 &&
		debug.SetMemoryLimit(-1) == math.MaxInt64
}
