package problem

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestNoSystemErrorIsABug(t *testing.T) {
	for errno := syscall.Errno(1); errno < 400; errno++ {
		for _, err := range []error{fmt.Errorf("lock: %w", errno), &os.LinkError{Err: errno}, &net.OpError{Err: errno}} {
			if k := Of(t.Context(), err); k.Exit == ExitBug || k.Hint == "" {
				t.Errorf("%v has the kind %s", err, k.ID)
			}
		}
	}
}

func TestMeaningOfDependsOnTheSystem(t *testing.T) {
	for _, c := range []struct {
		system    string
		err, want error
	}{
		{"windows", &fs.PathError{Err: syscall.Errno(112)}, syscall.ENOSPC},
		{"linux", &fs.PathError{Err: syscall.Errno(112)}, errSystem},
		{"windows", &fs.PathError{Err: syscall.Errno(32)}, ErrInUse},
		{"windows", &fs.PathError{Err: syscall.Errno(123)}, errFileName},
		{"windows", &fs.PathError{Err: syscall.Errno(232)}, syscall.EPIPE},
		{"windows", &net.OpError{Err: syscall.Errno(10045)}, errConnection},
		{"linux", &fs.PathError{Err: syscall.ENAMETOOLONG}, errFileName},
		{"linux", &net.DNSError{}, errConnection},
		{"linux", syscall.ENOLCK, errSystem},
		{"linux", errors.New("slot 3"), nil},
	} {
		if got := meaningOf(c.err, c.system); !errors.Is(got, c.want) {
			t.Errorf("%v on %s means %v, want %v", c.err, c.system, got, c.want)
		}
	}
}
