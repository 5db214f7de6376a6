package reception

import (
	"testing"
	"time"
)

func TestOnesOwnPasswordMakesNoRoomForGuesses(t *testing.T) {
	var g guesses
	now, tried := time.Now(), 0
	for range 3 * maxGuesses {
		if g.try("\uff42en", now) { // ben, with a wide b
			tried++
		}
		if g.try("\uff45ve", now) {
			g.forget("\uff45ve")
		}
	}

	if tried != maxGuesses {
		t.Errorf("%d passwords were tried", tried)
	}
}
