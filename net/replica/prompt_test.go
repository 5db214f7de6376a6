package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/ref"
)

const slot = slotMillis * time.Millisecond

// takesAtMost fails the test if do takes longer than most on the nodes' clock.
func takesAtMost(t *testing.T, most time.Duration, what string, do func()) {
	t.Helper()
	began := time.Now()
	do()
	if time.Since(began) > most {
		t.Errorf("%s takes %s, want %s at most", what, time.Since(began), most)
	}
}

// finalise submits a row, and returns when it is final at this node.
func (m *member) finalise(k string) {
	t := m.w.t
	t.Helper()
	_, err := m.repo.SubmitLines(t.Context(), strings.NewReader(repotest.PutLine(k, 1)),
		repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilFinal})
	must.Do(t, err)
}

func (m *member) tag(name string) {
	t := m.w.t
	t.Helper()
	must.Do(t, m.node.Do(t.Context(), m.repo, func(r *repo.Repo) error {
		_, err := r.CreateTag(t.Context(), ref.Name(name), "master", "")
		return err
	}))
}

func (m *member) currentStatus() Status {
	m.w.t.Helper()
	s, err := m.node.Status(m.w.t.Context())
	must.Do(m.w.t, err)
	return s
}

// advanceTime waits until d has passed on the nodes' clock.
func advanceTime(t *testing.T, d time.Duration) {
	t.Helper()
	until := time.Now().Add(d)
	must.Become(t, "time passes", func() bool { return time.Now().After(until) })
}

// TestInstantWaitsForNoSlot checks that with the engine instant, a row or a call at any node becomes final
// within one slot and in a single block, and that an idle network makes no blocks.
func TestInstantWaitsForNoSlot(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		for _, name := range w.names {
			advanceTime(t, 3*slot)
			takesAtMost(t, slot, "a row at "+name, func() { w.member(name).finalise("from " + name) })
			advanceTime(t, 3*slot)
			takesAtMost(t, slot, "a tag at "+name, func() { w.member(name).tag("by-" + name) })
		}

		advanceTime(t, 20*slot)
		for _, name := range w.names {
			if s := w.member(name).currentStatus(); !s.Rests || s.HeadHeight != 8 {
				t.Errorf("%s is at height %d, and rests: %t", name, s.HeadHeight, s.Rests)
			}
		}
		w.checkIntact()
	})
}

// TestVanishedWorkMakesNoBlock clears a submission outside the loop, as repeatSubmissions does when it finds
// the submission final. An engine that is not told would ask for a turn and get an idle block.
func TestVanishedWorkMakesNoBlock(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		for _, name := range w.names {
			advanceTime(t, 2*slot)
			n := w.member(name).node
			must.Do(t, n.awaitInLoop(t.Context(), func() {
				n.hasOpenSubmissions.Store(true)
				n.reportNewWork()
				n.hasOpenSubmissions.Store(false)
			}))
		}

		advanceTime(t, 2*slot)
		if height := w.member("d0").currentStatus().HeadHeight; height != 0 {
			t.Errorf("%d blocks were made without work", height)
		}
	})
}

// TestInstantReplacesItsLeader kills the leader. The next block may be delayed by one timeout, and later
// blocks must not be delayed.
func TestInstantReplacesItsLeader(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		leads := w.member("d0").currentStatus().Coming[0]
		i := slices.IndexFunc(w.names, func(name string) bool { return w.member(name).key.Public() == leads })
		leader, other := w.member(w.names[i]), w.member(w.names[(i+1)%4])

		leader.kill(random.New(t))
		takesAtMost(t, 5*slot/2, "the first row", func() { other.finalise("without a leader") })
		for i := range 4 {
			takesAtMost(t, slot, "a later row", func() { other.finalise(fmt.Sprint("row ", i)) })
		}

		leader.start()
		w.awaitAgreement(6)
		w.checkIntact()
	})
}

// TestInstantChangesDelegates has one of four delegates resign. The other three must keep making blocks, and
// the change must be provable to light clients.
func TestInstantChangesDelegates(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		first, leaving := w.member("d0"), w.member("d3")
		_, err := first.node.Govern(t.Context(), first.repo, repo.DirectoryChange{
			As: "d0", Changes: []directory.Change{{Candidate: &directory.Candidate{Name: "d3", Resigned: true}}},
		})
		must.Do(t, err)
		must.Become(t, "it has left", func() bool { return !leaving.node.Seated() })

		leaving.stop()
		first.finalise("by three")
		leaving.start()
		for _, m := range []*member{first, leaving} {
			must.Become(t, m.name+" can prove it", func() bool {
				f, err := m.repo.Finality(t.Context())
				must.Do(t, err)
				return f != nil && len(f.Changes) == 1 && len(f.Last.Keys) == 3
			})
		}
		w.checkIntact()
	})
}

// TestSubmissionOnBlockNotYetReceived submits a batch to a node that has not yet received the block on which
// the batch was signed.
func TestSubmissionOnBlockNotYetReceived(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.Instant, 4)
		w.startAll()
		ahead, behind := w.member("d0"), w.member("d1")
		w.split(map[string]bool{"d1": true})
		ahead.finalise("the block of the mark")

		w.split(map[string]bool{"d0": true, "d1": true}) // no quorum, but d1 can catch up with d0
		ahead.submit("on it")
		open, err := mempool.OpenSubmissions(t.Context(), ahead.node.opts.Repo.Inside())
		must.Do(t, err)
		_, err = behind.repo.Submit(t.Context(), open[0])
		must.Do(t, err)

		w.split(nil)
		w.awaitAgreement(3)
	})
}

func TestWaitEndsWhenTheBranchIsDeleted(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		ctx, w := t.Context(), newWorldWithEngine(t, directory.Instant, 1)
		m := w.member("d0")
		m.start()
		m.finalise("one")
		must.Do(t, m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
			_, err := r.CreateBranch(ctx, "side", "master")
			return err
		}))

		var accepted repo.SubmittedLines
		must.Do(t, m.node.Do(ctx, m.repo, func(r *repo.Repo) (err error) {
			req := repo.SubmitRequest{As: "d0", Branch: "side", Wait: repo.UntilNow}
			if accepted, err = m.repo.SubmitLines(ctx, strings.NewReader(repotest.PutLine("late", 1)), req); err != nil {
				return err
			}
			_, err = r.DeleteBranch(ctx, "side", true)
			return err
		}))
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if out, err := m.repo.Submission(limited, "side", accepted.Batch, repo.UntilFinal); !errors.Is(err, ref.ErrNotFound) {
			t.Errorf("got %+v, %v", out, err)
		}
	})
}
