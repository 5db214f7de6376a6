package ipc

import (
	"io"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// Two processes that take turns wait for some microseconds each time. If Go's scheduler learns of that, it
// wakes threads to look for other work, which costs more than the messages. So short waits go past it, and
// count as computing.
const (
	shortWait  = 5 * time.Millisecond
	shortFrame = 4096 // bytes that an empty pipe takes at once
)

// bypassScheduler returns the ends of a line, with short waits going past the scheduler if they are files.
func bypassScheduler(in io.Reader, out io.Writer) (io.Reader, io.Writer) {
	if f := directFileOf(in); f != nil {
		in = f
	}
	if f := directFileOf(out); f != nil {
		out = f
	}
	return in, out
}

// directFile leaves whatever does not succeed at once to the file, which knows what to make of it.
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
	_ = f.raw.Control(func(descriptor uintptr) { // which fails if the file is closed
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

// waitReadable waits for shortWait at most, or until a signal comes: that is how the scheduler takes its
// turn back.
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

// transfer reads or writes, and returns how many bytes; 0 if it has failed.
func transfer(call, descriptor uintptr, b []byte) int {
	n, _, failure := syscall.RawSyscall(call, descriptor, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if failure != 0 {
		return 0
	}
	return int(n)
}
