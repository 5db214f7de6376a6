package ipc

import (
	"io"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// The host and the machine take turns, and each wait lasts only microseconds. When Go's scheduler sees a
// blocking system call, it wakes threads to look for other work, which costs more than the messages do. So
// short waits use raw system calls, which the scheduler treats as computation.
const (
	shortWait  = 5 * time.Millisecond
	shortFrame = 4096 // bytes that an empty pipe accepts without blocking
)

// bypassScheduler wraps in and out, if they are files, so that short waits on them bypass the scheduler.
func bypassScheduler(in io.Reader, out io.Writer) (io.Reader, io.Writer) {
	if f := directFileOf(in); f != nil {
		in = f
	}
	if f := directFileOf(out); f != nil {
		out = f
	}
	return in, out
}

// directFile reads and writes with raw system calls. If a call fails or would take long, it falls back to the
// os.File, which handles blocking and errors.
type directFile struct {
	file *os.File
	raw  syscall.RawConn
}

func directFileOf(end any) *directFile {
	if f, ok := end.(*os.File); ok {
		if raw, err := f.SyscallConn(); err == nil {
			return &directFile{f, raw}
		}
	}
	return nil
}

func (f *directFile) Read(b []byte) (n int, err error) {
	_ = f.raw.Control(func(descriptor uintptr) { // Control fails if the file is closed
		if waitReadable(descriptor) {
			n = transfer(syscall.SYS_READ, descriptor, b)
		}
	})
	if n > 0 {
		return n, nil
	}
	return f.file.Read(b)
}

func (f *directFile) Write(b []byte) (n int, err error) {
	if len(b) <= shortFrame {
		_ = f.raw.Control(func(descriptor uintptr) { n = transfer(syscall.SYS_WRITE, descriptor, b) })
	}
	if n == len(b) {
		return n, nil
	}
	more, err := f.file.Write(b[n:])
	return n + more, err
}

// waitReadable reports whether the descriptor becomes readable within shortWait. A signal ends the wait
// early, so the scheduler can still preempt the goroutine.
func waitReadable(descriptor uintptr) bool {
	const pollIn = 1
	asked := struct {
		descriptor      int32
		events, results int16
	}{descriptor: int32(descriptor), events: pollIn}
	limit := syscall.NsecToTimespec(int64(shortWait))

	ready, _, failure := syscall.RawSyscall6(syscall.SYS_PPOLL, uintptr(unsafe.Pointer(&asked)), 1, uintptr(unsafe.Pointer(&limit)), 0, 0, 0)
	return failure == 0 && ready == 1
}

// transfer makes a raw read or write system call, and returns the number of bytes transferred, or 0 on
// failure.
func transfer(call, descriptor uintptr, b []byte) int {
	n, _, failure := syscall.RawSyscall(call, descriptor, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if failure != 0 {
		return 0
	}
	return int(n)
}
