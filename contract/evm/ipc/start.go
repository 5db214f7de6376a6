package ipc

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// greetingTime is how long a new process may take to write its greeting.
const greetingTime = time.Minute

// Find returns the path of Program. It looks beside the running executable, and then on the PATH. The error
// is ErrMissing.
func Find() (string, error) {
	if self, err := os.Executable(); err == nil {
		if path, err := exec.LookPath(filepath.Join(filepath.Dir(self), Program)); err == nil {
			return path, nil
		}
	}
	path, err := exec.LookPath(Program)
	if err != nil {
		return "", ErrMissing
	}
	return path, nil
}

// process is a running instance of Program.
type process struct {
	program  *exec.Cmd
	input    io.WriteCloser
	output   *os.File
	stderr   bytes.Buffer  // the process's standard error
	ended    chan struct{} // closed when the process has exited
	watchdog watchdog
}

// start starts a process that runs the EVM, and checks the version of its program.
func start() (*Machine, error) {
	path, err := Find()
	if err != nil {
		return nil, err
	}
	m := &Machine{process: process{program: exec.Command(path, "serve"), ended: make(chan struct{})}}
	if err := m.launch(); err != nil {
		return nil, fmt.Errorf("%w: %s", ErrEnded, err.Error()) // not wrapped: no file of the repository is at fault
	}
	m.conn = newConn(m.output, m.input)

	defer time.AfterFunc(greetingTime, m.stop).Stop()
	switch said, _ := m.in.ReadSlice('\n'); string(said) {
	case greeting:
		return m, nil
	case "":
		return nil, m.failure()
	}
	m.stop()
	return nil, fmt.Errorf("%w: %s", ErrVersion, path)
}

// launch starts the process, with pipes for its input and output.
func (p *process) launch() (err error) {
	var childEnd *os.File // StdoutPipe would drop the last output when the process exits
	if p.output, childEnd, err = os.Pipe(); err != nil {
		return err
	}
	defer func() { _ = childEnd.Close() }() // the child has its own copy

	p.program.Stdout, p.program.Stderr, p.program.WaitDelay = childEnd, &p.stderr, time.Second
	if p.input, err = p.program.StdinPipe(); err == nil {
		err = p.program.Start()
	}
	if err != nil {
		return errors.Join(err, p.output.Close())
	}
	go func() {
		_ = p.program.Wait() // failure reports the exit status and stderr
		close(p.ended)
	}()
	go p.watch()

	// Calling Fd puts the pipe in blocking mode. A read then blocks in the kernel, which switches between the
	// two processes faster than Go's poller does.
	p.output.Fd()
	return nil
}

func (p *process) isRunning() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// stop kills the process, and waits for it to exit.
func (p *process) stop() {
	_ = p.program.Process.Kill() // Kill fails if the process has already exited
	<-p.ended
	_ = p.output.Close() // Close fails on a second call
}

// failure stops the process, and returns an error that wraps ErrEnded and describes why the process failed.
func (p *process) failure() error {
	p.stop()
	if p.watchdog.expired.Load() {
		return fmt.Errorf("%w: it did not answer in time, and was stopped", ErrEnded)
	}
	said, _, _ := strings.Cut(p.stderr.String(), "\n")
	return fmt.Errorf("%w: %s", ErrEnded, cmp.Or(said, p.program.ProcessState.String()))
}
