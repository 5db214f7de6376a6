package ui

import (
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/windows"

	"aergo/internal/problem"
)

// standardOutput returns the output of the process, and asks the console to interpret colours.
func standardOutput() io.Writer {
	for _, console := range []windows.Handle{windows.Stdout, windows.Stderr} {
		var mode uint32
		if windows.GetConsoleMode(console, &mode) == nil {
			_ = windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
		}
	}
	return pipeWriter{}
}

// pipeWriter ends the process silently once its reader has gone, as SIGPIPE does on other systems.
type pipeWriter struct{}

func (pipeWriter) Write(b []byte) (int, error) {
	n, err := os.Stdout.Write(b)
	if err != nil && problem.Is(err, syscall.EPIPE) {
		os.Exit(128 + int(syscall.SIGPIPE))
	}
	return n, err
}
