package wake

import (
	"context"
	"testing"
	"time"
)

func TestABellKeepsOneRing(t *testing.T) {
	bell := make(chan struct{}, 1)
	Ring(bell)
	Ring(bell)
	if !Await(t.Context(), bell, time.Hour) {
		t.Error("the ring was lost")
	}
	if Await(t.Context(), bell, 0) {
		t.Error("the bell rang twice")
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if Await(ctx, bell, time.Hour) {
		t.Error("the end of the context counts as a ring")
	}
}
