package replica

import (
	"fmt"
	"testing"
	"time"

	"aergo/consensus/directory"
)

// Busy delegates begin their turns late, and end them in the next slot. The others must wait for those
// blocks, and not build beside them.
func TestSlowDelegatesSeldomFork(t *testing.T) {
	const slots = 100
	for _, percent := range []int{35, 50, 80} {
		t.Run(fmt.Sprintf("tasks take %d%% of a slot", percent), func(t *testing.T) {
			withSimulatedTime(t, func(t *testing.T) {
				w := newWorldWithEngine(t, directory.DPoS, 4)
				for _, name := range w.names {
					w.member(name).taskTime = time.Duration(percent) * slot / 100
				}
				w.startAll()
				for i := range slots {
					w.member(w.names[i%len(w.names)]).submit(fmt.Sprint("row ", i))
					w.pass(slot)
				}

				forks := uint64(0)
				for _, name := range w.names {
					forks += w.member(name).status().Reorganisations
				}
				if rows := w.member("d0").rows(); forks > slots/10 || rows < slots/2 {
					t.Errorf("the nodes have changed forks %d times, and %d of %d rows are final", forks, rows, slots)
				}
				w.awaitAgreement(1 + slots)
			})
		})
	}
}

func TestDelegateCanPauseTheClockHalfOfTheTime(t *testing.T) {
	began := time.Now()
	at := func(slots int) time.Time { return began.Add(time.Duration(slots) * slot) }
	for slots, want := range map[int]bool{3: false, 4: true} {
		p := pacemaker{limit: pauseLimit}
		p.pauseForBusy("d1", at(0), slot)
		p.endBusyPause("d1", at(2))
		p.pauseForBusy("d1", at(slots), slot)
		if got := p.isPaused(at(slots)); got != want {
			t.Errorf("after a pause in slots 0 and 1, a notice in slot %d pauses: %v", slots, got)
		}
	}
}
