package transfer

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

// TestFullDisksAreSaid checks that the remote side learns that a disk is full or read-only, but not the path
// of the file.
func TestFullDisksAreSaid(t *testing.T) {
	for _, is := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS} {
		err := refuse(fmt.Errorf("append: %w", &fs.PathError{Op: "write", Path: "/srv/ledger", Err: is})).err()
		if !errors.Is(err, is) || strings.Contains(err.Error(), "/srv") {
			t.Errorf("%v arrives as %v", is, err)
		}
	}
}
