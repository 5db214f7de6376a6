package ui

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitingSaysForHowLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, out, err := terminal(80)
		s.Now = time.Now
		wait := func(d time.Duration) {
			done := s.Waiting("waiting for origin")
			<-time.After(d)
			done()
		}

		wait(waitingEvery / 2)
		if err.Len() > 0 {
			t.Errorf("after half a second: %q", err)
		}
		wait(3*waitingEvery + waitingEvery/2)
		if shown := err.String(); !strings.HasSuffix(shown, "waiting for origin  3 s"+eraseLine) || out.Len() > 0 {
			t.Errorf("after three seconds: %q, %q", shown, out)
		}
		s.Quiet = true
		err.Reset()
		wait(3 * waitingEvery)
		if err.Len() > 0 {
			t.Errorf("quietly: %q", err)
		}
	})
}
