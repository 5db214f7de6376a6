package pipe

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"time"
)

// greetingTime is how long a program may take to say what it is.
const greetingTime = time.Minute

// machines is those of this process. They end with it, since that closes their input.
var machines struct {
	sync.Mutex
	idle  []*Machine
	turns chan struct{} // has an element for each one that is open
	serve func(in io.Reader, out io.Writer) error
}

// Use has a function of this process serve in place of the program, or with nil the program again. It is for tests and
// for programs that link the machine. Idle machines end.
func Use(serve func(in io.Reader, out io.Writer) error) {
	machines.Lock()
	defer machines.Unlock()

	for _, m := range machines.idle {
		m.end()
	}
	machines.idle, machines.serve = nil, serve
}

// Open returns an idle machine, or starts one. It waits while four for each processor are open. The error wraps
// ErrMissing, ErrVersion or ErrEnded.
func Open() (*Machine, error) {
	machines.Lock()
	if machines.turns == nil {
		machines.turns = make(chan struct{}, 4*runtime.GOMAXPROCS(0))
	}
	turns, serve := machines.turns, machines.serve
	machines.Unlock()

	turns <- struct{}{}
	if m := takeIdle(); m != nil {
		return m, nil
	}
	m, err := start(serve)
	if err != nil {
		<-turns
	}
	return m, err
}

// takeIdle returns the machine that has worked last and has not ended since, nil if there is none.
func takeIdle() *Machine {
	machines.Lock()
	defer machines.Unlock()

	for n := len(machines.idle); n > 0; n-- {
		m := machines.idle[n-1]
		if machines.idle = machines.idle[:n-1]; !m.hasEnded.Load() {
			return m
		}
		m.end()
	}
	return nil
}

// Close keeps the machine for another call, if it is sound.
func (m *Machine) Close() {
	machines.Lock()
	defer machines.Unlock()

	if m.broken == nil && m.jobs == 0 {
		machines.idle = append(machines.idle, m)
	} else {
		m.end()
	}
	<-machines.turns
}

func (m *Machine) end() { closeAll(m.pipes[:]...) }

func closeAll(files ...*os.File) {
	for _, f := range files {
		_ = f.Close() // nothing that counts is lost with a pipe
	}
}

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

// start starts a machine, and checks its version.
func start(serve func(io.Reader, io.Writer) error) (*Machine, error) {
	itsIn, out, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEnded, err)
	}
	in, itsOut, err := os.Pipe()
	if err != nil {
		closeAll(itsIn, out)
		return nil, fmt.Errorf("%w: %w", ErrEnded, err)
	}
	m := &Machine{line: line{bufio.NewReader(in), out}, pipes: [2]*os.File{in, out}}

	if serve != nil {
		go func() {
			_ = serve(itsIn, itsOut) // whoever waits for it sees the end of its output
			closeAll(itsIn, itsOut)
		}()
		err = m.greet()
	} else {
		err = m.spawn(itsIn, itsOut)
	}
	if err != nil {
		m.end()
		return nil, err
	}
	return m, nil
}

// spawn starts the program with its ends of the pipes, and closes those here.
func (m *Machine) spawn(in, out *os.File) error {
	path, err := Find()
	if err != nil {
		closeAll(in, out)
		return err
	}
	program := exec.Command(path, "serve")
	program.Stdin, program.Stdout, program.Stderr = in, out, os.Stderr
	err = program.Start()
	if closeAll(in, out); err != nil {
		return fmt.Errorf("%w: %v", ErrEnded, err) //nolint:errorlint // no file of the repository is at fault
	}
	go func() {
		_ = program.Wait() // it has said why
		m.hasEnded.Store(true)
	}()

	kill := func() { _ = program.Process.Kill() }
	defer time.AfterFunc(greetingTime, kill).Stop()
	if err := m.greet(); err != nil {
		kill()
		return fmt.Errorf("%w: %s", err, path)
	}

	// From here on reads block in the kernel, which hands the processor from one process to the other far sooner
	// than Go's poller does.
	m.pipes[0].Fd()
	return nil
}

func (m *Machine) greet() error {
	if said, _ := m.in.ReadSlice('\n'); string(said) != greeting {
		return ErrVersion
	}
	return nil
}
