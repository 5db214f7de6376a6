package replica

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo"
)

// TestRaftGoesOnWithTwoOfThree cuts the power of each leader in turn. A row or a call at another node then
// takes a timeout, and the next one none.
func TestRaftGoesOnWithTwoOfThree(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w, rng := newWorldBy(t, directory.Raft, 3), random.New(t)
		w.begin()
		for i, name := range w.names {
			leader, other := w.member(name), w.member(w.names[(i+2)%3])
			leader.tag("led-by-" + name)
			letPass(t, slot)

			leader.kill(rng)
			takesAtMost(t, 5*slot/2, "the first row", func() { other.finalise("without " + name) })
			takesAtMost(t, slot, "a tag after it", func() { other.tag("without-" + name) })
			leader.start()
			w.agree(2 + i)
			leader.tag("back-" + name) // the others find out that their connections to it are dead
		}
		w.sound()
	})
}

// TestRaftChangesDelegates lets the leader of five resign. Three of the other four go on, and light clients
// follow.
func TestRaftChangesDelegates(t *testing.T) {
	inOwnTime(t, func(t *testing.T) {
		w := newWorldBy(t, directory.Raft, 5)
		w.begin()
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
		leaving.proves()

		w.member("d3").start()
		w.agree(2)
		w.sound()
	})
}
