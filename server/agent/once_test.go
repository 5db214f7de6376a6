package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/bridge/sqlsource"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// receiver is an HTTP server that records the idempotency key of each request.
type receiver struct {
	*httptest.Server
	status atomic.Int32

	mu   sync.Mutex
	keys []string
}

func newReceiver(t *testing.T) *receiver {
	r := new(receiver)
	r.status.Store(http.StatusOK)
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.keys = append(r.keys, req.Header.Get("Idempotency-Key"))
		w.WriteHeader(int(r.status.Load()))
	}))
	t.Cleanup(r.Close)
	return r
}

// counts returns the number of requests received, and the number of distinct keys among them.
func (r *receiver) counts() (requests, keys int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.keys), len(slices.Compact(slices.Sorted(slices.Values(r.keys))))
}

const bell = `
[job.bell]
on = "tally.Rung"
webhook.url = %q
answer = "tally.note({words})"
failure = "tally.note({@error})"
`

// crashCountdown crashes the agent with a panic after left steps. There is a step before and after each
// change of the agent's state or of the ledger.
type crashCountdown struct{ left int }

var errCrash = errors.New("death")

func (f *crashCountdown) step() {
	f.left--
	if f.left == 0 {
		panic(errCrash)
	}
}

type crashingFolder struct {
	billy.Filesystem
	*crashCountdown
}

func (m crashingFolder) Rename(from, to string) error {
	m.step()
	defer m.step()
	return m.Filesystem.Rename(from, to)
}

type crashingRepo struct {
	repo.API
	*crashCountdown
}

// SubmitLines adds a crash point between the receipt and the block, and another after the block.
func (m crashingRepo) SubmitLines(ctx context.Context, in io.Reader, req repo.SubmitRequest) (repo.SubmittedLines, error) {
	if req.Signed != nil {
		early := req
		early.Wait = repo.UntilNow
		if out, err := m.API.SubmitLines(ctx, strings.NewReader(""), early); err != nil {
			return out, err
		}
		m.step()
		defer m.step()
	}
	return m.API.SubmitLines(ctx, in, req)
}

// injectCrashes wraps the agent's state and repository with crash points, and returns their countdown.
func (w *world) injectCrashes() *crashCountdown {
	f := new(crashCountdown)
	w.agent.State, w.api = crashingFolder{w.agent.State, f}, crashingRepo{w.api, f}
	return f
}

// runUntilCrash runs the agent once, and reports whether it crashed.
func (w *world) runUntilCrash() (died bool) {
	defer func() {
		bug := recover()
		died = bug == any(errCrash)
		if bug != nil && !died {
			panic(bug)
		}
	}()
	w.runOnce()
	return false
}

func TestDeathAtEveryStep(t *testing.T) {
	t.Parallel()
	for _, remote := range []string{"", "origin"} {
		w, hook := newWorld(t), newReceiver(t)
		if remote != "" {
			w.api = w.Clone("shop", "clone", "ada")
		}
		db, err := sqlsource.Open(w.write("stock.db", ""), "")
		must.Do(t, err)
		_, err = db.Exec("CREATE TABLE done (id TEXT PRIMARY KEY); CREATE TABLE rung (words TEXT)")
		must.Do(t, err)
		w.settings(`remote = %q`+bell+`
			[job.book]
			on = "tally.Rung"
			sql = {database = "stock.db", execute = "INSERT INTO rung VALUES ({words})", done = "done"}`, remote, hook.URL)

		f, steps, repeated := w.injectCrashes(), 0, 0
		var want []string
		for died := true; died; {
			steps++
			first, second := fmt.Sprint("a", steps), fmt.Sprint("b", steps)
			w.call(w.shop, ring(first, 2), ring(second, 1))
			want = append(want, first, first, second)

			f.left = steps
			died = w.runUntilCrash()
			f.left = 0
			w.runOnce()

			requests, keys := hook.counts()
			if keys != len(want) || requests-keys > repeated+1 {
				t.Fatalf("a death at step %d: %d requests under %d keys, for %d events", steps, requests, keys, len(want))
			}
			repeated = requests - keys
		}

		w.wantEqual("the answers", w.eventValues("tally", "Noted"), fmt.Sprint(want))
		found, err := db.Select(t.Context(), 1<<10, "SELECT count(*) FROM rung")
		must.Do(t, errors.Join(err, db.Close()))
		w.wantEqual("the rows", found.Rows[0][0], fmt.Sprint(len(want)))
		t.Logf("%d steps, %d repeated", steps, repeated)
		if steps < 20 || repeated != 3 { // one per request
			t.Errorf("%d steps, of which %d have repeated a request", steps, repeated)
		}
	}
}

// While the agent is down, a push moves the event into another block. The event must keep its idempotency
// key.
func TestIDSurvivesMerge(t *testing.T) {
	t.Parallel()
	w, hook := newWorld(t), newReceiver(t)
	w.settings(bell, hook.URL)
	other := w.Clone("shop", "clone", "ada")
	w.call(other, ring("theirs", 1))
	w.call(w.shop, ring("ours", 2))

	w.injectCrashes().left = 3
	w.wantEqual("a death after the second request", w.runUntilCrash(), "true")
	_, err := other.Pull(t.Context(), repo.PullRequest{Remote: "origin"})
	must.Do(t, err)
	_, err = other.Push(t.Context(), repo.PushRequest{Remote: "origin"})
	must.Do(t, err)

	w.runOnce()
	w.wantEqual("requests and keys", fmt.Sprint(hook.counts()), "4 3")
	w.wantEqual("the answers", w.eventValues("tally", "Noted"), "[ours theirs ours]")
}

func (w *world) resetHead() {
	w.t.Helper()
	_, err := w.shop.Reset(w.t.Context(), repo.ResetRequest{To: "HEAD~1", Hard: true})
	must.Do(w.t, err)
}

func TestBlockIsTakenBackBeforeItIsFinal(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{`confirmations = 1`, `delay = "1h"`} {
		w, hook := newWorld(t), newReceiver(t)
		w.settings(setting+bell, hook.URL)
		head, err := w.shop.Resolve(t.Context(), "HEAD")
		must.Do(t, err)
		w.now = time.UnixMilli(int64(head.TimeMillis))

		repotest.Put(t, w.shop, "a", "n", 1)
		w.wantEqual("without an event", w.runOnce(), "")
		w.resetHead()
		w.call(w.shop, ring("dropped", 1))
		w.wantEqual("before it is final", w.runOnce(), "")
		w.resetHead()
		w.call(w.shop, ring("kept", 1))
		w.wantEqual("before it is final", w.runOnce(), "")

		repotest.Put(t, w.shop, "a", "n", 2)
		w.now = w.now.Add(2 * time.Hour)
		w.wantEqual("when it is final", w.runOnce(), "done written")
		w.wantEqual("the answers", w.eventValues("tally", "Noted"), "[kept]")
		w.wantEqual("requests and keys", fmt.Sprint(hook.counts()), "1 1")
	}
}

func TestBlockIsTakenBackAfterwards(t *testing.T) {
	t.Parallel()
	w, hook := newWorld(t), newReceiver(t)
	w.settings(bell, hook.URL)
	w.call(w.shop, ring("dropped", 1))
	w.runOnce()
	w.resetHead()
	w.resetHead()
	w.call(w.shop, ring("passed over", 1))

	w.wantEqual("the job", w.runOnce(), "waiting")
	hint := w.reports[len(w.reports)-1].Hint
	w.settings(bell+hint[strings.Index(hint, "after = "):], hook.URL)
	w.call(w.shop, ring("kept", 1))
	w.wantEqual("behind what the hint says", w.runOnce()+w.runOnce(), "done written")
	w.wantEqual("the answers", w.eventValues("tally", "Noted"), "[kept]")
}

// The agent's signed but unsubmitted batch refers to a block that is then removed by a reset. The answer must
// still be written once.
func TestAnswerSurvivesResetOfItsBase(t *testing.T) {
	t.Parallel()
	w, hook := newWorld(t), newReceiver(t)
	w.settings(bell, hook.URL)
	w.call(w.shop, ring("kept", 1))
	repotest.Put(t, w.shop, "a", "n", 1)

	for f := w.injectCrashes(); ; f.left = 0 {
		f.left = 2
		w.wantEqual("a death", w.runUntilCrash(), "true")
		if jobs, _ := w.agent.loadJobs(); jobs[0].Signed != nil {
			break
		}
	}
	w.resetHead()
	w.runOnce()
	w.runOnce()
	w.wantEqual("the answers", w.eventValues("tally", "Noted"), "[kept]")
}

func TestFailingJobIsRetriedUntilGiveUpTimeOrRefusal(t *testing.T) {
	t.Parallel()
	w, hook := newWorld(t), newReceiver(t)
	w.settings(bell+`give_up = "1h"`, hook.URL)
	w.call(w.shop, ring("lost", 1), ring("late", 1), ring("rude", 1), ring("last", 1))

	hook.status.Store(http.StatusServiceUnavailable)
	w.wantEqual("while the receiver is away", w.runOnce()+" "+w.runOnce(), "waiting waiting")
	w.now = w.now.Add(time.Hour)
	w.wantEqual("after an hour", w.runOnce(), "failed written waiting")
	hook.status.Store(http.StatusNoContent)
	w.wantEqual("when it is back", w.runOnce(), "done done done refused written written")

	hook.status.Store(http.StatusGone)
	w.call(w.shop, ring("gone", 1))
	w.wantEqual("when it refuses", w.runOnce(), "failed written")
	w.wantEqual("the answers", w.eventValues("tally", "Noted"), "[it has kept failing for 1h0m0s late last the server answers 410 Gone]")
}

func TestTimerRunsLastOrAllMissedTicksAsConfigured(t *testing.T) {
	t.Parallel()
	for missed, want := range map[string]string{"last": "00:00 0, 03:00 2, 04:00 0", "all": "00:00 0, 01:00 0, 02:00 0, 03:00 0, 04:00 0"} {
		w := newWorld(t)
		w.settings(`job.clock = {every = "1h", missed = %q, answer = "tally.note('{@time} {@missed}')"}`, missed)
		for _, minutes := range []int{0, 29, 150, -120, 120, 60} {
			w.now = w.now.Add(time.Duration(minutes) * time.Minute)
			w.runOnce()
		}
		got := strings.NewReplacer("2030-01-01T", "", ":00Z", "").Replace(strings.Join(w.eventValues("tally", "Noted"), ", "))
		w.wantEqual("the ticks", got, want)
	}
}

func TestMoreThanAPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.settings(`job.echo = {on = "tally.Rung", when.words = "b", answer = "tally.note({1})"}`)
	w.call(w.shop, ring("a", pageTasks/2), ring("a", pageTasks/2-1), ring("b", batchAnswers+1), ring("b", 1))
	w.runOnce()
	w.wantEqual("the answers", len(w.eventValues("tally", "Noted")), fmt.Sprint(batchAnswers+2))
}
