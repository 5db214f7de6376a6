package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/lock"
)

// A caller with a short timeout gets the lock if it is free. If the lock is held, the caller is notified of
// the holder and then gives up. With a timeout of zero it gives up without a notification.
func TestTimedLockTakesFreeLockAndGivesUpOnHeldOne(t *testing.T) {
	for _, limit := range []time.Duration{0, time.Nanosecond} {
		path := filepath.Join(t.TempDir(), "lock") // a fresh file: a cancelled waiter lingers in the kernel
		release, err := timedLock{lock.NewFile(path, "first"), limit}.Acquire(t.Context(), nil)
		if err != nil {
			t.Fatalf("nobody has it: %v", err)
		}
		told := false
		_, err = timedLock{lock.NewFile(path, "second"), limit}.Acquire(t.Context(), func(string) { told = true })
		if !errors.Is(err, lock.ErrBusy) || !errors.Is(err, context.DeadlineExceeded) || told != (limit > 0) {
			t.Errorf("with %v: %v, told: %v", limit, err, told)
		}
		release()
	}
}

// A timeout that a client sends as JSON must not overflow, however large it is, and a negative timeout must
// stay negative.
func TestTimeoutHasALimit(t *testing.T) {
	for text, want := range map[string]func(Timeout) bool{
		"9223372036854775807": func(p Timeout) bool { return time.Duration(p) > 100*365*24*time.Hour },
		"-5":                  func(p Timeout) bool { return p < 0 },
		"1500":                func(p Timeout) bool { return time.Duration(p) == 1500*time.Millisecond },
	} {
		var p Timeout
		if err := json.Unmarshal([]byte(text), &p); err != nil || !want(p) {
			t.Errorf("%s ms is %v, %v", text, time.Duration(p), err)
		}
	}
}

// TestWaitersAreToldOfAProcess takes the lock for a caller without a process ID, as a daemon does for its
// peers. Waiters must then be given the ID of the current process.
func TestWaitersAreToldOfAProcess(t *testing.T) {
	folder := t.TempDir()
	release, err := Caller{Verb: "daemon"}.Options(folder, Notes{}).Lock.Acquire(t.Context(), nil)
	must.Do(t, err)
	defer release()
	ctx, leave := context.WithCancel(t.Context())
	holder := ""
	_, err = Caller{Wait: -1}.Options(folder, Notes{}).Lock.Acquire(ctx, func(who string) { holder = who; leave() })
	if want := fmt.Sprintf("aergo daemon (process %d)", os.Getpid()); holder != want || !errors.Is(err, lock.ErrBusy) {
		t.Errorf("%q holds the lock, want %q; %v", holder, want, err)
	}
}
