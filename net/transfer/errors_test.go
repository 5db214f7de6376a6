package transfer

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/ops/erase"
)

// TestFullDiskIsReportedWithoutPath checks that the remote side learns that a disk is full or read-only, but
// not the path of the file.
func TestFullDiskIsReportedWithoutPath(t *testing.T) {
	for _, is := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS} {
		err := refuse(fmt.Errorf("append: %w", &fs.PathError{Op: "write", Path: "/srv/ledger", Err: is})).err()
		if !errors.Is(err, is) || strings.Contains(err.Error(), "/srv") {
			t.Errorf("%v arrives as %v", is, err)
		}
	}
}

func TestPusherLearnsOfLimitsAndRights(t *testing.T) {
	for _, reason := range []error{branch.ErrSteps, erase.ErrNotYours} {
		sent := fmt.Errorf("push: %w", reason)
		if err := refuse(sent).err(); !errors.Is(err, reason) || err.Error() != sent.Error() {
			t.Errorf("%v arrives as %v", sent, err)
		}
	}
}

// The list of codes is written by hand, so a refusal that it misses must not look like a bug of the remote.
func TestEveryRefusalGivesItsReason(t *testing.T) {
	for _, kind := range problem.Kinds() {
		if kind.Sentinel == nil || kind.Exit != problem.ExitNo && kind.Exit != problem.ExitRejected {
			continue
		}
		got := refuse(fmt.Errorf("/srv/ledger: %w", kind.Sentinel))
		if !strings.Contains(got.Text, kind.Sentinel.Error()) || got.Code == CodeInternal && strings.Contains(got.Text, "/srv") {
			t.Errorf("%s arrives as %q", kind.ID, got.Text)
		}
	}
	if got := refuse(errors.New("/srv/ledger is odd")); got.Code != CodeInternal || strings.Contains(got.Text, "/srv") {
		t.Errorf("an unexpected error arrives as %+v", got)
	}
}
