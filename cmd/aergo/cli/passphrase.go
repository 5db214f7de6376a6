package cli

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync"

	"github.com/charmbracelet/x/term"

	"aergo/repo/crypt"
)

// UseTerminal lets commands ask for passphrases on the terminal. They ask at most once for the passphrase of
// the user's keys.
func (e *Environment) UseTerminal(ctx context.Context) {
	e.AskSecret = func(prompt string) (string, error) { return askSecret(ctx, prompt) }
	e.Passphrase = sync.OnceValues(func() (string, error) { return askSecret(ctx, "Passphrase for your keys: ") })
}

// askSecret reads a line without echo. It opens the terminal itself, since standard input may carry data.
func askSecret(ctx context.Context, prompt string) (string, error) {
	name := "/dev/tty"
	if runtime.GOOS == "windows" {
		name = "CONIN$"
	}
	noTerminal := fmt.Errorf("%w: there is no terminal to ask for the passphrase", crypt.ErrPassphrase)
	if !term.IsTerminal(os.Stderr.Fd()) { // the prompt would not be visible
		return "", noTerminal
	}
	tty, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return "", noTerminal
	}
	defer tty.Close()
	fd := tty.Fd()
	before, err := term.GetState(fd)
	if err != nil {
		return "", noTerminal
	}

	fmt.Fprint(os.Stderr, prompt)
	defer fmt.Fprintln(os.Stderr)
	var line []byte
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = term.ReadPassword(fd)
		done <- err
	}()
	select {
	case err := <-done:
		return string(line), err
	case <-ctx.Done(): // the read cannot be interrupted, but echo must be restored
		_ = term.Restore(fd, before)
		return "", ctx.Err()
	}
}
