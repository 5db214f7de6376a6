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

// greetingTime is how long a program may take to say what it is.
const greetingTime = time.Minute

// Find returns the path of the program: beside this one, or else on the PATH. The error is ErrMissing.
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

// process is the program while it runs.
type process struct {
	program   *exec.Cmd
	input     io.WriteCloser
	output    *os.File
	complaint bytes.Buffer  // what it has written to its standard error
	ended     chan struct{} // is closed when it has ended
	watchdog  watchdog
}

// start starts a machine, and checks its version.
func start() (*Machine, error) {
	path, err := Find()
	if err != nil {
		return nil, err
	}
	m := &Machine{process: process{program: exec.Command(path, "serve"), ended: make(chan struct{})}}
	if err := m.begin(); err != nil {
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

// begin starts the program.
func (p *process) begin() (err error) {
	var itsEnd *os.File // StdoutPipe would drop what the program has said last
	if p.output, itsEnd, err = os.Pipe(); err != nil {
		return err
	}
	defer func() { _ = itsEnd.Close() }() // the program has its own

	p.program.Stdout, p.program.Stderr, p.program.WaitDelay = itsEnd, &p.complaint, time.Second
	if p.input, err = p.program.StdinPipe(); err == nil {
		err = p.program.Start()
	}
	if err != nil {
		return errors.Join(err, p.output.Close())
	}
	go func() {
		_ = p.program.Wait() // it has said why
		close(p.ended)
	}()
	go p.watch()

	// Asking for its descriptor makes reads of the pipe block in the kernel, which hands the processor from
	// one process to the other sooner than Go's poller does.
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

// stop ends the process, and waits for that.
func (p *process) stop() {
	_ = p.program.Process.Kill() // which fails if it has ended
	<-p.ended
	_ = p.output.Close() // which fails the second time
}

// failure ends the process, and returns why it is of no use any more.
func (p *process) failure() error {
	p.stop()
	if p.watchdog.expired.Load() {
		return fmt.Errorf("%w: it did not answer in time, and was stopped", ErrEnded)
	}
	said, _, _ := strings.Cut(p.complaint.String(), "\n")
	return fmt.Errorf("%w: %s", ErrEnded, cmp.Or(said, p.program.ProcessState.String()))
}
