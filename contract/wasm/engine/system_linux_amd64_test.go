package engine

import (
	"io"
	"runtime"
	"runtime/pprof"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
)

// churningModule returns a module that grows its memory, and calls a function that stores and divides for
// each of many rounds.
func churningModule(t *testing.T) *meter.Module {
	const rounds, growEvery = 200_000, 1 << 14
	c := modules.Const
	grow := "\x20\x00" + c(growEvery-1) + "\x71\x45\x04\x40" + c(1) + "\x40\x00\x1a\x0b"
	return rewrite(t, modules.Module{Memory: "\x00\x01", Functions: functions{
		{Name: "f", Locals: i32, Code: "\x03\x40" + grow + "\x20\x00\x10\x01\x22\x00" + c(rounds) + "\x48\x0d\x00\x0b"},
		{Parameters: i32, Results: i32, Code: "\x20\x00" + c(4) + "\x6c\x20\x00" + c(7) + "\x6d\x36\x00\x00\x20\x00" + c(1) + "\x6a"},
	}}.String())
}

// refuseExecutableMemory makes mprotect fail on this thread if it asks for PROT_EXEC, as systemd does for
// MemoryDenyWriteExecute.
func refuseExecutableMemory() error {
	const load, jump, answer = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	const numberAt, thirdArgumentAt = 0, 32 // in struct seccomp_data
	filter := []unix.SockFilter{
		{Code: load, K: numberAt},
		{Code: jump | unix.BPF_JEQ, K: unix.SYS_MPROTECT, Jf: 3},
		{Code: load, K: thirdArgumentAt},
		{Code: jump | unix.BPF_JSET, K: unix.PROT_EXEC, Jf: 1},
		{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: answer, K: unix.SECCOMP_RET_ALLOW},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}

	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	return nil
}

func TestModulesRunWithoutExecutableMemory(t *testing.T) {
	m, allowed, refused := churningModule(t), &Machine{}, &Machine{}
	want := run(t, allowed, m, 1<<30)

	runtime.LockOSThread() // for good, so that the thread and its filter end with the test
	must.Do(t, refuseExecutableMemory())
	if got := run(t, refused, m, 1<<30); got != want || got.err != nil {
		t.Errorf("the outcome is %v, and with executable memory %v", got, want)
	}
	for machine, isCompiled := range map[*Machine]bool{allowed: true, refused: false} {
		if code, _ := machine.cache[0].ready(); (code.native != nil) != isCompiled {
			t.Errorf("the module is compiled: %t, want %t", !isCompiled, isCompiled)
		}
	}
}

// Each call has a machine of its own, so the collector unmaps old code while new code runs. The profiler and
// the collector interrupt that code with signals.
func TestMachineCodeSurvivesSignalsAndCollections(t *testing.T) {
	m := churningModule(t)
	want := run(t, &Machine{Mode: Interpreted}, m, 1<<30)
	if pprof.StartCPUProfile(io.Discard) == nil { // else the whole test is being profiled
		defer pprof.StopCPUProfile()
	}

	var calls sync.WaitGroup
	for range 4 {
		calls.Go(func() {
			for range 5 {
				if got := run(t, &Machine{}, m, 1<<30); got != want {
					t.Errorf("the outcome is %v, want %v", got, want)
				}
				runtime.GC()
			}
		})
	}
	calls.Wait()
}
