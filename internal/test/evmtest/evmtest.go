// Package evmtest lets a test binary act as aergo-evm, so that tests need not build that program.
package evmtest

import (
	"errors"
	"io"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
)

// Main is a TestMain that puts the test binary on PATH as aergo-evm. EVM calls then run serve in a child
// process, as they do in production.
func Main(m *testing.M, serve func(in io.Reader, out io.Writer) error) {
	if len(os.Args) == 2 && os.Args[1] == "serve" {
		runtime.GOMAXPROCS(1)
		debug.SetGCPercent(400)
		if err := serve(os.Stdin, os.Stdout); err != nil {
			log.Fatal(err)
		}
		return
	}

	self, err := os.Executable()
	folder, failed := os.MkdirTemp("", "aergo-evm")
	if err := errors.Join(err, failed); err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(folder) }()
	path := folder + string(filepath.ListSeparator) + os.Getenv("PATH")
	if err := errors.Join(os.Symlink(self, filepath.Join(folder, "aergo-evm")), os.Setenv("PATH", path)); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
