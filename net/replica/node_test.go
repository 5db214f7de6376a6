package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestDelegatesAgreeOnRowsSubmittedToEach submits a row to each of four delegates.
func TestDelegatesAgreeOnRowsSubmittedToEach(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		for _, name := range w.names {
			m := w.member(name)
			out, err := m.repo.SubmitLines(t.Context(), strings.NewReader(repotest.PutLine("from "+name, 1)),
				repo.SubmitRequest{As: "d0", Branch: "master", Message: name, Wait: repo.UntilNow})
			must.Do(t, err)
			if out.State != repo.SubmissionAccepted {
				t.Errorf("%s: %s", name, out.State)
			}
		}
		for _, name := range w.names {
			m := w.member(name)
			must.Become(t, "all rows at "+name, func() bool {
				n := 0
				must.Do(t, m.repo.Rows(t.Context(), "t", "master", func(repo.Row) error { n++; return nil }))
				return n == 5
			})
		}
	})
}

// startAll starts all nodes and waits until they have seats.
func (w *world) startAll() {
	w.t.Helper()
	for _, name := range w.names {
		w.member(name).start()
	}
	for _, name := range w.names {
		m := w.member(name)
		must.Become(w.t, name+" takes part", func() bool {
			if m.node.awaitReady(w.t.Context()) != nil {
				return false
			}
			_, isClockKnown := m.node.judgeClock(m.now())
			return isClockKnown && m.node.Seated()
		})
	}
}

// submit submits a row to a node.
func (m *member) submit(k string) {
	m.w.t.Helper()
	_, err := m.repo.SubmitLines(m.w.t.Context(), strings.NewReader(repotest.PutLine(k, 1)),
		repo.SubmitRequest{As: "d0", Branch: "master", Message: k, Wait: repo.UntilNow})
	must.Do(m.w.t, err)
}

// rows returns the number of rows in a node's repository.
func (m *member) rows() int {
	m.w.t.Helper()
	n := 0
	must.Do(m.w.t, m.repo.Rows(m.w.t.Context(), "t", "master", func(repo.Row) error { n++; return nil }))
	return n
}

// awaitAgreement waits until all nodes have the given number of rows and the same head.
func (w *world) awaitAgreement(rows int) {
	w.t.Helper()
	first := w.member(w.names[0])
	for _, name := range w.names {
		m := w.member(name)
		must.Become(w.t, fmt.Sprintf("%d rows at %s", rows, name), func() bool { return m.rows() == rows })
		a, err := first.repo.Resolve(w.t.Context(), "master")
		must.Do(w.t, err)
		must.Become(w.t, "the same head at "+name, func() bool {
			b, err := m.repo.Resolve(w.t.Context(), "master")
			must.Do(w.t, err)
			return b.ID == a.ID
		})
	}
}

// TestStoppedDelegateCatchesUp stops one of four delegates. The others continue, and it catches up when it
// restarts.
func TestStoppedDelegateCatchesUp(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d1").submit("all are there")
		w.awaitAgreement(2)
		w.member("d3").stop()
		for i := range 5 {
			w.member("d0").submit(fmt.Sprintf("without d3, %d", i))
		}
		must.Become(t, "three go on", func() bool { return w.member("d0").rows() == 7 })
		w.member("d3").start()
		w.awaitAgreement(7)
	})
}

// TestPartitionedHalvesFinalizeNothingUntilReunited partitions four delegates into halves. Nothing becomes
// final on either side. After the partition all agree, and no row is lost.
func TestPartitionedHalvesFinalizeNothingUntilReunited(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d0").submit("before")
		w.awaitAgreement(2)
		w.split(map[string]bool{"d0": true, "d1": true})
		w.member("d0").submit("on one side")
		w.member("d3").submit("on the other side")
		for _, name := range []string{"d1", "d2"} {
			m := w.member(name)
			must.Become(t, "a block that is accepted at "+name, func() bool {
				s, err := m.node.Status(t.Context())
				must.Do(t, err)
				return s.HeadHeight > s.Status.FinalHeight+2
			})
			if n := m.rows(); n != 2 {
				t.Errorf("%s takes %d rows for final with one other delegate", name, n)
			}
		}
		w.split(nil)
		w.awaitAgreement(4)
	})
}

// TestNodeJoinsRunningNetworkAndFollowsWithoutSeat adds a node to a running network, from a snapshot.
func TestNodeJoinsRunningNetworkAndFollowsWithoutSeat(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 3)
		w.startAll()
		for i := range 3 {
			w.member("d0").submit(fmt.Sprintf("row %d", i))
			w.awaitAgreement(2 + i)
		}
		must.Become(t, "a certificate", func() bool {
			f, err := w.member("d0").repo.Finality(t.Context())
			must.Do(t, err)
			return f != nil
		})
		late := w.join("late")
		w.names = append(w.names, "late")
		w.awaitAgreement(4)
		w.member("d1").submit("one more")
		w.awaitAgreement(5)
		if s, err := late.node.Status(t.Context()); err != nil || late.node.Seated() || s.Status.FinalHeight == 0 {
			t.Errorf("who has joined: %+v, %v", s.Status, err)
		}
	})
}

// TestAcceptedAndFinal waits first until a submission is in a block, and then until that block is final.
func TestAcceptedAndFinal(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		m := w.member("d2")
		out, err := m.repo.SubmitLines(t.Context(), strings.NewReader(repotest.PutLine("x", 1)),
			repo.SubmitRequest{As: "d0", Branch: "master", Wait: repo.UntilBlock})
		must.Do(t, err)
		if !out.Held() || out.Changed {
			t.Errorf("after a block it is %+v", out.SubmitResult)
		}
		after, err := m.repo.Submission(t.Context(), "master", out.Batch, repo.UntilFinal)
		must.Do(t, err)
		if after.State != repo.SubmissionFinal || m.rows() != 2 {
			t.Errorf("when it is final it is %+v", after)
		}
	})
}

// TestNodeFarBehindCatchesUpAfterRestart restarts a node that is too far behind to fetch all blocks.
func TestNodeFarBehindCatchesUpAfterRestart(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d0").submit("all are there")
		w.awaitAgreement(2)
		w.member("d3").stop()
		for i := range 8 {
			w.member("d0").submit(fmt.Sprintf("without d3, %d", i))
			must.Become(t, "three go on", func() bool { return w.member("d0").rows() == 3+i })
		}
		m := w.member("d3")
		m.farBehind = 3
		m.start()
		w.awaitAgreement(10)
		m.submit("from who was away")
		w.awaitAgreement(11)
	})
}

// TestCallLongerThanARoundBecomesFinal runs a call that takes longer than a round, while another delegate
// also has work. The other delegates must wait for the slow block, so that it becomes final.
func TestCallLongerThanARoundBecomesFinal(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		m, other := w.member("d1"), w.member("d2")
		began, submitted := make(chan struct{}), make(chan struct{})
		w.spawn(func() {
			defer close(submitted)
			<-began
			other.submit("meanwhile")
		})
		var once sync.Once
		tries := 0
		err := m.node.Do(t.Context(), m.repo, func(r *repo.Repo) error {
			tries++
			once.Do(func() { close(began) })
			pause := time.NewTimer(8 * slotMillis * time.Millisecond)
			<-pause.C // simulate a large merge
			_, err := r.CreateTag(t.Context(), "large", "master", "")
			return err
		})
		must.Do(t, err)
		<-submitted
		w.awaitAgreement(2)
		if tries > 2 {
			t.Errorf("it took %d turns", tries)
		}
	})
}

// TestConcurrentCallsSpreadOverTurns makes more concurrent calls than fit into one turn. They must be spread
// over several turns, and the first callers must be answered before the last calls run.
func TestConcurrentCallsSpreadOverTurns(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		m := w.member("d1")
		const callers = 12
		var began [callers]atomic.Bool // a call runs again if its block is lost
		var did atomic.Int32
		answered := make(chan int32, callers)
		for i := range callers {
			w.spawn(func() {
				err := m.node.Do(t.Context(), m.repo, func(r *repo.Repo) error {
					if !began[i].Swap(true) {
						did.Add(1)
					}
					pause := time.NewTimer(slotMillis / 2 * time.Millisecond)
					<-pause.C // simulate a merge
					_, err := r.CreateTag(t.Context(), ref.Name(fmt.Sprintf("t%d", i)), "master", "")
					return err
				})
				if err != nil {
					t.Errorf("caller %d: %v", i, err)
				}
				answered <- did.Load()
			})
		}
		if first := <-answered; first >= callers {
			t.Errorf("the first caller was answered when %d calls had run", first)
		}
		for range callers - 1 {
			<-answered
		}
		tags, err := m.repo.Tags(t.Context())
		must.Do(t, err)
		if len(tags) != callers {
			t.Errorf("%d tags of %d", len(tags), callers)
		}
	})
}

// TestBusyNodeStopsWithoutError checks that Run returns no error when a busy node is stopped.
func TestBusyNodeStopsWithoutError(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		m := w.member("d0")
		for i := range 12 {
			began := make(chan struct{})
			m.governed = func(ctx context.Context) error {
				close(began)
				<-ctx.Done()
				return ctx.Err()
			}
			m.start()
			m.submit(fmt.Sprint(i))
			<-began
			busy := make(chan struct{}) // block the loop until both the cancellation and the cancelled task are ready
			m.node.runInLoop(func() { <-busy })
			m.cancel()
			must.Become(t, "what was under way is stopped", func() bool { return len(m.node.inputs) > 0 })
			close(busy)
			m.stop() // fails the test if Run has returned an error
		}
	})
}

// TestHashChainIsRenewed has a delegate register another hash chain because few values are left.
func TestHashChainIsRenewed(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		m := w.member("d0")
		renewed := make(chan error, 9)
		m.renew = func(ctx context.Context, anchor object.Hash) error {
			_, err := m.node.Govern(ctx, m.repo,
				repo.DirectoryChange{As: "d0", Changes: []directory.Change{{Candidate: &directory.Candidate{Name: "d0", Anchor: anchor}}}})
			renewed <- err
			return err
		}
		m.start()
		m.submit("so that it has a turn")
		must.Do(t, <-renewed)
		m.submit("and another one")
		w.awaitAgreement(3)
		if len(renewed) > 0 {
			t.Error("another hash chain is registered twice")
		}
	})
}

// TestCallBecomesFinalAfterItsCallerCancels cancels calls while they are executed. Their changes still become
// final.
func TestCallBecomesFinalAfterItsCallerCancels(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		m := w.member("d0")
		m.start()
		must.Become(t, "it has a seat", func() bool { return m.node.Seated() })
		for i := range 5 {
			ctx, leave := context.WithCancel(t.Context())
			err := m.node.Do(ctx, m.repo, func(r *repo.Repo) error {
				defer leave()
				_, err := r.CreateTag(t.Context(), ref.Name(fmt.Sprintf("v%d", i)), "master", "")
				return err
			})
			if err != nil && !errors.Is(err, ErrUndecided) {
				t.Error(err)
			}
		}
		must.Become(t, "all tags are there", func() bool {
			tags, err := m.repo.Tags(t.Context())
			return err == nil && len(tags) == 5
		})
		m.submit("and the branch is")
	})
}

// TestCallWithoutQuorumIsUndecided runs with too few delegates online to make a block final. A caller that
// stops waiting gets ErrUndecided. A caller that repeats a change that is already in the chain gets
// repo.ErrNothing, but only after that change is final.
func TestCallWithoutQuorumIsUndecided(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		for _, name := range w.names[:2] {
			w.member(name).start()
		}
		m := w.member("d0")
		must.Become(t, "it has a seat", func() bool { return m.node.Seated() })
		ran := make(chan struct{}, 99)
		tag := func(r *repo.Repo) error {
			defer func() { ran <- struct{}{} }()
			_, err := r.CreateTag(t.Context(), "v1", "master", "")
			if errors.Is(err, ref.ErrExists) {
				return fmt.Errorf("tag: %w", repo.ErrNothing)
			}
			return err
		}
		ctx, leave := context.WithCancel(t.Context())
		first, again := make(chan error, 1), make(chan error, 1)
		w.spawn(func() { first <- m.node.Do(ctx, m.repo, tag) })
		<-ran
		leave()
		if err := <-first; !errors.Is(err, ErrUndecided) || !errors.Is(err, context.Canceled) {
			t.Errorf("who does not wait: %v", err)
		}
		w.spawn(func() {
			err := m.node.Do(t.Context(), m.repo, tag)
			if tags, failed := m.repo.Tags(t.Context()); failed != nil || len(tags) != 1 {
				t.Errorf("told before it is final: %d tags, %v", len(tags), failed)
			}
			again <- err
		})
		<-ran
		for _, name := range w.names[2:] {
			w.member(name).start()
		}
		if err := <-again; !errors.Is(err, repo.ErrNothing) {
			t.Errorf("once it is final: %v", err)
		}
		// A call that was cancelled before it ran has no effect.
		if err := m.node.Do(ctx, m.repo, tag); !errors.Is(err, context.Canceled) || errors.Is(err, ErrUndecided) {
			t.Errorf("who has left before: %v", err)
		}
	})
}
