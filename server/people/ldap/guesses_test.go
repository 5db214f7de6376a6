package ldap

import (
	"testing"
	"time"
)

func TestOnesOwnPasswordMakesNoRoomForGuesses(t *testing.T) {
	var g GuessLimiter
	now, tried := time.Now(), 0
	for range 3 * maxGuesses {
		if g.Try("\uff42en", now) { // "ben" with a full-width b
			tried++
		}
		if g.Try("\uff45ve", now) {
			g.Forget("\uff45ve")
		}
	}

	if tried != maxGuesses {
		t.Errorf("%d passwords were tried", tried)
	}
}
