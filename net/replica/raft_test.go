package replica

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo"
)

// TestRaftGoesOnWithTwoOfThree crashes each leader in turn. The next write at another node may be delayed by
// one timeout, and the write after that must not be delayed.
func TestRaftGoesOnWithTwoOfThree(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w, rng := newWorldWithEngine(t, directory.Raft, 3), random.New(t)
		w.startAll()
		for i, name := range w.names {
			leader, other := w.member(name), w.member(w.names[(i+2)%3])
			leader.tag("led-by-" + name)
			advanceTime(t, slot)

			leader.kill(rng)
			takesAtMost(t, 5*slot/2, "the first row", func() { other.finalise("without " + name) })
			takesAtMost(t, slot, "a tag after it", func() { other.tag("without-" + name) })
			leader.start()
			w.awaitAgreement(2 + i)
			leader.tag("back-" + name) // makes the other nodes notice their dead connections
		}
		w.checkIntact()
	})
}

// TestRaftChangesDelegates has the leader of five delegates resign. Three of the remaining four must be
// enough to make blocks, and the change must be provable to light clients.
func TestRaftChangesDelegates(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Raft, 5)
		w.startAll()
		first, leaving := w.member("d0"), w.member("d4")
		leaving.tag("in-the-lead")
		_, err := first.node.Govern(t.Context(), first.repo, repo.DirectoryChange{
			As: "d0", Changes: []directory.Change{{Candidate: &directory.Candidate{Name: "d4", Resigned: true}}},
		})
		must.Do(t, err)
		must.Become(t, "it has left", func() bool { return !leaving.node.Seated() })

		leaving.stop()
		w.member("d3").stop()
		first.finalise("by three")
		leaving.start()
		must.Become(t, "who has left can prove it", func() bool {
			f, err := leaving.repo.Finality(t.Context())
			must.Do(t, err)
			return f != nil && len(f.Changes) == 1 && len(f.Last.Keys) == 4 && len(f.Last.Certificate.Signed) == 3
		})
		leaving.awaitProof()

		w.member("d3").start()
		w.awaitAgreement(2)
		w.checkIntact()
	})
}
