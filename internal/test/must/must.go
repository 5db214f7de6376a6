// Package must has assertions that end a test when they fail.
package must

import (
	"testing"
	"time"
)

// Do ends the test if err is not nil.
func Do(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// timeout is longer than any wait should take, even on the slowest machine.
const timeout = 10 * time.Minute

// Become polls until holds returns true, and ends the test on timeout. It is for conditions that cannot be
// waited for in any other way. what describes the condition in the failure message.
func Become(t testing.TB, what string, holds func() bool) {
	t.Helper()
	again := time.NewTicker(5 * time.Millisecond)
	defer again.Stop()
	limit := time.NewTimer(timeout)
	defer limit.Stop()
	for !holds() {
		select {
		case <-again.C:
		case <-limit.C:
			t.Fatalf("not within %s: %s", timeout, what)
		}
	}
}
