package dpos

import (
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// TestWorkAfterALongRest adds work after 1000 idle rounds. If the work does not become final immediately,
// delegates must retry soon, however old the last final block is.
func TestWorkAfterALongRest(t *testing.T) {
	g := &Genesis{Params: Params{Seats: 3}}
	e := &Engine{Config: Config{Genesis: g}, pacemaker: pacemaker{lastSeen: map[key.Public]uint64{}}}
	const began = 1000
	e.slot = g.Params.firstSlotOf(began)
	e.restartTimeout(&consensus.Header{Slot: e.slot, Content: object.Hash{1}})
	var votes []uint64 // the rounds with blocks, counted from the work
	for after := range uint64(100) {
		e.slot = g.Params.firstSlotOf(began + after)
		if !e.maySkipSlot(&state{genesis: g, lastWorkHeight: 1, schedule: schedule{round: began + after}}) {
			votes = append(votes, after)
		}
	}
	if want := []uint64{0, 1, 2, 3, 4, 5, 6, 7, 8, 16, 32, 64}; !slices.Equal(votes, want) {
		t.Errorf("blocks are made in rounds %d, want %d", votes, want)
	}
}
