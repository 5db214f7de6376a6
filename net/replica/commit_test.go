package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/backoff"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
)

// onEachEngine runs a test in simulated time with each engine that has several delegates.
func onEachEngine(t *testing.T, test func(t *testing.T, engine string)) {
	for _, engine := range []string{directory.DPoS, directory.Instant, directory.Raft} {
		t.Run(engine, func(t *testing.T) { withSimulatedTime(t, func(t *testing.T) { test(t, engine) }) })
	}
}

// pass lets simulated time go by.
func (w *world) pass(d time.Duration) { must.Do(w.t, backoff.Sleep(w.t.Context(), d)) }

// signLines returns a SignFunc for lines of operations.
func (m *member) signLines(as string, lines ...string) SignFunc {
	r, ctx := m.repo.Inside(), m.w.t.Context()
	return func(on mempool.BaseState) (mempool.WholeBatch, error) {
		l, err := r.Ledger(ctx)
		if err != nil {
			return mempool.WholeBatch{}, err
		}
		s, _, err := mempool.SignLines(ctx, r, l, on, repotest.Lines(lines...), repo.SubmitRequest{As: as, Branch: "master"})
		return mempool.WholeBatch{Submission: s, LastHeight: on.Head.Height + 1}, err
	}
}

// TestCommitsKeepTheirAnswersThroughPartitions has clients at all nodes commit pairs of rows while the
// network splits and heals. Every third borrows a turn. Every answer must be true in the end.
func TestCommitsKeepTheirAnswersThroughPartitions(t *testing.T) {
	onEachEngine(t, func(t *testing.T, engine string) {
		w, rng := newWorldWithEngine(t, engine, 4), random.New(t)
		w.lends = true
		w.startAll()
		var clients sync.WaitGroup
		answers := make([]repo.SubmitResult, tier.Rounds(t, 420))
		for i := range answers {
			m, patience := w.member(w.names[rng.IntN(4)]), []time.Duration{5 * slot, time.Hour, time.Hour}[rng.IntN(3)]
			clients.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				defer cancel()
				sign := m.signLines("d0", repotest.PutLine(fmt.Sprint("a", i), 1), repotest.PutLine(fmt.Sprint("b", i), 1))
				var err error
				if i%3 == 2 && m.node.AwaitCurrent(ctx) == nil {
					answers[i], err = m.node.CommitBorrowing(ctx, "master", 0, sign)
				}
				if answers[i].State == "" { // as a daemon does after an error, which says that nothing is kept
					answers[i], err = m.node.Commit(ctx, "master", 0, sign)
				}
				if patience == time.Hour && (err != nil && !errors.Is(err, ErrNoSeat) || !answers[i].Settled()) {
					t.Errorf("a patient client gets %q, %v", answers[i].State, err)
				}
			})
			w.pass(time.Duration(1 + rng.Int64N(int64(4*slot))))
			if i%5 == 0 {
				w.split([]map[string]bool{nil, {m.name: true}, {m.name: true, "d0": true}}[rng.IntN(3)])
			}
		}
		w.split(nil)
		clients.Wait()
		w.member("d0").submitFinal("d0", repotest.PutLine("last", 1))
		w.awaitSameHead()

		seen := map[repo.SubmissionState]int{}
		for i, answer := range answers {
			has := func(k string) bool {
				return repotest.Field(t, w.member("d0").repo, "t", fmt.Sprint(k, i), "n") == "1"
			}
			if has("a") != has("b") || answer.Settled() && has("a") != answer.Held() {
				t.Errorf("commit %d is %q, and has its rows: %v, %v", i, answer.State, has("a"), has("b"))
			}
			seen[answer.State]++
		}
		t.Log(seen)
		if seen[repo.SubmissionFinal] == 0 {
			t.Error("no commit is final")
		}
		w.checkIntact()
	})
}

// In simulated time, the clients also sign equal batches in the same millisecond.
func TestConcurrentCommitsShareABlockAndAllCount(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 2)
		w.startAll()
		m := w.member("d0")
		commitAll := func(count int, sign func(i int) SignFunc) (blocks map[object.Hash]int) {
			answers := make(chan repo.SubmitResult)
			for i := range count {
				go func() {
					out, _ := m.node.Commit(t.Context(), "master", 0, sign(i))
					answers <- out
				}()
			}
			blocks = map[object.Hash]int{}
			for range count {
				if out := <-answers; out.Held() {
					blocks[out.Block]++
				}
			}
			return blocks
		}

		if got := commitAll(20, func(i int) SignFunc { return m.signLines("d0", repotest.PutLine("first", 2+i)) }); len(got) > 2 {
			t.Errorf("20 commits are in %d blocks", len(got))
		}
		m.submitFinal("d0", repotest.PutLine("first", 0))
		commitAll(5, func(int) SignFunc {
			return m.signLines("d0", `{"op":"incr","table":"t","key":"first","fields":{"n":1}}`)
		})
		repotest.WantField(t, m.repo, "first", "n", "5")

		t.Log("d1 may not write, and spoils nothing for the others")
		commitAll(6, func(i int) SignFunc { return m.signLines(w.names[i%2], repotest.PutLine(fmt.Sprint(i), 1)) })
		w.awaitAgreement(4)
	})
}

func TestTurnDoesNotWaitForeverForASignature(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 2)
		w.startAll()
		m := w.member("d0")
		_, err := m.node.Commit(t.Context(), "master", 0, func(on mempool.BaseState) (mempool.WholeBatch, error) {
			w.member("d1").submitFinal("d0", repotest.PutLine("other", 1))
			return m.signLines("d0", repotest.PutLine("late", 1))(on)
		})
		if !errors.Is(err, errSignedLate) {
			t.Error(err)
		}
		w.awaitAgreement(2)
	})
}

// Blocks do not know a partial index, so they cannot exclude the loser.
func TestSubmissionThatBreaksAConstraintIsRefusedForGood(t *testing.T) {
	onEachEngine(t, func(t *testing.T, engine string) {
		w := newWorldWithEngine(t, engine, 3)
		w.startAll()
		execute := func(sql string) {
			must.Do(t, w.member("d0").commit(func(r *repo.Repo) error {
				_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: sql, Dialect: "postgres"}, nil)
				return err
			}))
			w.awaitSameHead()
		}
		execute("CREATE TABLE bookings (id text PRIMARY KEY, seat int); CREATE UNIQUE INDEX ON bookings (seat) WHERE seat > 0")

		var rivals [2]repo.Submission
		for i := range rivals {
			rivals[i] = w.member("d0").signBatch("d0", fmt.Sprintf(`{"op":"put","table":"bookings","key":"r%d","fields":{"seat":1}}`, i))
		}
		for i, want := range []repo.SubmissionState{repo.SubmissionFinal, repo.SubmissionRefused} {
			r := w.member(w.names[i+1]).repo
			out, err := r.Submit(t.Context(), rivals[i])
			must.Do(t, err)
			out, err = r.Submission(t.Context(), "master", out.Batch, repo.UntilFinal)
			if err != nil || out.State != want || !out.Held() && !strings.Contains(out.Refusal, "unique") {
				t.Fatalf("booking %d: %s, %q, %v", i, out.State, out.Refusal, err)
			}
		}
		execute("DELETE FROM bookings")
		w.pass(4 * repeatSlots * slot)
		if rows := w.member("d0").table("bookings"); len(rows) > 0 {
			t.Errorf("the refused booking is written later: %v", rows)
		}
	})
}
