package ui

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"aergo/internal/problem"
)

// ErrPagerClosed is wrapped by write errors of Out after the user has quit the pager. The rest of the output
// is not wanted, and the command succeeds.
var ErrPagerClosed = errors.New("pager is closed")

// pagerCommand chooses the pager: AERGO_PAGER, then PAGER, then less. "cat" means none,
// and so does an AERGO_PAGER of spaces.
func pagerCommand(getenv func(string) string) string {
	command := "less"
	for _, name := range []string{"PAGER", "AERGO_PAGER"} {
		if v := getenv(name); v != "" {
			command = strings.TrimSpace(v)
		}
	}
	if command == "cat" {
		return ""
	}
	return command
}

// shellCharacters are the characters that make a pager's command line need a shell.
const shellCharacters = "|&;<>()$`\\\"'*?[#~=%"

// Page sends Out through the pager until the returned function is called, which waits for the user to quit
// the pager. It does nothing without a terminal, with JSON, or if the pager cannot be started.
//
// Ctrl-C reaches the pager as well as this process. The pager keeps running, since killing it would leave the
// terminal without echo. So this process also outlasts any number of interrupts, until the user quits the
// pager.
func (s *Streams) Page() (stop func() error) {
	words := strings.Fields(s.Pager)
	if !s.IsTerminal || s.JSON || len(words) == 0 || s.Flush() != nil {
		return s.Flush
	}
	if runtime.GOOS != "windows" && strings.ContainsAny(s.Pager, shellCharacters) {
		words = []string{"sh", "-c", s.Pager}
	}
	terminal := s.Out
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stdout, cmd.Stderr = terminal, s.Err
	if s.stdout != nil {
		cmd.Stdout = s.stdout
	}
	cmd.Env = os.Environ()
	if os.Getenv("LESS") == "" {
		// Make less exit if the output fits one screen, show colours, and leave the output on the screen.
		cmd.Env = append(cmd.Env, "LESS=FRX")
	}
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return s.Flush
	}
	if err := cmd.Start(); err != nil {
		s.Detail("pager %s: %v", words[0], err)
		return s.Flush
	}
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	s.Out = bufio.NewWriterSize(pagerPipe{pipe}, outBufferBytes)
	return func() error {
		defer signal.Stop(interrupts)
		err := s.Flush()
		s.Out, s.failed = terminal, nil // a failure was the pager's, and is returned here
		_ = pipe.Close()
		if waitErr := cmd.Wait(); err == nil && waitErr != nil {
			err = fmt.Errorf("pager %s: %w", words[0], waitErr)
		}
		if errors.Is(err, ErrPagerClosed) {
			return nil
		}
		return err
	}
}

// pagerPipe writes to the pager's input, and wraps a broken pipe in ErrPagerClosed.
type pagerPipe struct{ io.Writer }

func (p pagerPipe) Write(b []byte) (int, error) {
	n, err := p.Writer.Write(b)
	if problem.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrClosed) {
		err = fmt.Errorf("%w: %w", ErrPagerClosed, err)
	}
	return n, err
}
