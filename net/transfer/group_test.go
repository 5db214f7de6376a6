package transfer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"aergo/branch"
	"aergo/internal/backoff"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// fakeSubmitter answers each submission with a function of its batch.
type fakeSubmitter struct {
	Repository
	answer func(ctx context.Context, batch string) error
}

func (f fakeSubmitter) Submit(ctx context.Context, s repo.Submission) (repo.SubmitResult, error) {
	return repo.SubmitResult{Branch: s.Branch, Batch: object.Sum(s.Batch), State: repo.SubmissionAccepted}, f.answer(ctx, string(s.Batch))
}

// Submission has a batch become final after as many milliseconds as ten times the first byte of its ID.
func (fakeSubmitter) Submission(ctx context.Context, _ ref.Name, id object.Hash, until repo.Until) (repo.SubmitResult, error) {
	final := time.Date(2000, 1, 1, 0, 0, 0, int(id[0])*10e6, time.UTC) // synctest's clock begins then
	if until == repo.UntilNow && time.Now().Before(final) {
		return repo.SubmitResult{Batch: id, State: repo.SubmissionAccepted}, nil
	}
	return repo.SubmitResult{Batch: id, State: repo.SubmissionFinal}, backoff.Sleep(ctx, time.Until(final))
}

// countedStream counts a client's writes, each of which is a request.
type countedStream struct {
	Stream
	writes *atomic.Int64
}

func (s countedStream) Write(p []byte) (int, error) {
	s.writes.Add(1)
	return s.Stream.Write(p)
}

// groupWorld has a client whose first submission the server holds, so that further calls queue up.
type groupWorld struct {
	*world
	to      *Client
	writes  atomic.Int64
	release chan struct{}
	calls   sync.WaitGroup
}

func newGroupWorld(t *testing.T, answer func(ctx context.Context, batch string) error) *groupWorld {
	g := &groupWorld{world: newWorld(t), release: make(chan struct{})}
	g.init("up", "ada")
	g.wrapRepository("up", func(r Repository) Repository {
		return fakeSubmitter{r, func(ctx context.Context, batch string) error {
			if batch == "first" {
				<-g.release
				return nil
			}
			return answer(ctx, batch)
		}}
	})
	g.wrapStream = func(s Stream) Stream { return countedStream{s, &g.writes} }
	var err error
	g.to, err = g.open(t.Context(), "ada", "up")
	must.Do(t, err)
	g.start(t.Context(), named("first"), nil)
	return g
}

func named(batch string) repo.Submission {
	return repo.Submission{Branch: "master", Batch: []byte(batch)}
}

// start begins a call that must end with the error want, and returns when the call is blocked.
func (g *groupWorld) start(ctx context.Context, s repo.Submission, want error) {
	g.calls.Go(func() {
		out, err := g.to.Submit(ctx, s)
		if !errors.Is(err, want) || err == nil && out.Batch != object.Sum(s.Batch) {
			g.T.Errorf("%.20s: got %s, %v; want %v", s.Batch, out.Batch.Short(), err, want)
		}
	})
	synctest.Wait()
}

// finish lets the first submission end, and returns how many further requests the client sends.
func (g *groupWorld) finish() int64 {
	before := g.writes.Load()
	close(g.release)
	g.calls.Wait()
	return g.writes.Load() - before
}

func acceptAll(context.Context, string) error { return nil }

func TestConcurrentSubmissionsShareRequests(t *testing.T) {
	for name, c := range map[string]struct {
		calls, bytes int
		want         int64
	}{"one group": {maxGroup, 1, 1}, "too many": {maxGroup + 1, 1, 2}, "too large": {4, maxGroupBytes * 2 / 5, 2}} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			g := newGroupWorld(t, acceptAll)
			for i := range c.calls {
				g.start(t.Context(), named(fmt.Sprint(i, strings.Repeat("x", c.bytes))), nil)
			}
			if requests := g.finish(); requests != c.want || time.Since(began) > 0 {
				t.Errorf("%s: %d requests in %v, want %d at once", name, requests, time.Since(began), c.want)
			}
		})
	}
}

// follow begins a wait for a batch that is final after a time, which must end within slack after that.
func (g *groupWorld) follow(after, slack time.Duration) {
	began := time.Now()
	g.calls.Go(func() {
		out, err := g.to.Submission(g.T.Context(), "master", object.Hash{byte(after / (10 * time.Millisecond))}, repo.UntilFinal)
		if took := time.Since(began); err != nil || out.State != repo.SubmissionFinal || took < after || took > after+slack {
			g.T.Errorf("final after %v: %q after %v, %v", after, out.State, took, err)
		}
	})
	synctest.Wait()
}

func TestCallersThatWaitShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroupWorld(t, acceptAll)
		for range 100 {
			g.follow(50*time.Millisecond, 0)
		}
		if requests := g.finish(); requests != 1 {
			t.Errorf("%d requests after the first", requests)
		}
	})
}

func TestSlowBatchHoldsUpNobodyForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, began := newGroupWorld(t, acceptAll), time.Now()
		g.follow(2500*time.Millisecond, 0)
		g.follow(50*time.Millisecond, 2*followWait)
		g.calls.Go(func() {
			if _, err := g.to.Submit(t.Context(), named("next")); err != nil || time.Since(began) > 0 {
				t.Errorf("a submission took %v: %v", time.Since(began), err)
			}
		})
		g.finish()
	})
}

func TestOlderClientIsNotToldToAskAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroupWorld(t, acceptAll)
		g.finish()
		conversation := g.greetAs(oldestVersion)
		must.Do(t, conversation.send(&follow{"master", object.Hash{200}, repo.UntilFinal}))
		if out, err := await[*submitReply](conversation); err != nil || out.State != repo.SubmissionFinal {
			t.Errorf("got %+v, %v", out, err)
		}
	})
}

func TestOlderServerGetsSubmissionsOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroupWorld(t, acceptAll)
		g.to.home.Version = versionGroups - 1
		for i := range 3 {
			g.start(t.Context(), named(fmt.Sprint(i)), nil)
		}
		if requests := g.finish(); requests != 3 {
			t.Errorf("%d requests", requests)
		}
	})
}

func TestBadSubmissionOfAGroupFailsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy := &mempool.BusyError{Reason: "many wait", RetryAfter: time.Second}
		g := newGroupWorld(t, func(_ context.Context, batch string) error {
			return map[string]error{"full": repo.ErrFull, "forged": branch.FaultBatchSeal, "busy": busy}[batch]
		})
		g.start(t.Context(), named("good"), nil)
		g.start(t.Context(), named("full"), repo.ErrFull)
		g.start(t.Context(), named("forged"), branch.ErrInvalid)
		g.start(t.Context(), repo.Submission{Branch: "../x"}, ErrProtocol)
		g.start(t.Context(), repo.Submission{Branch: "master", Seal: make([]byte, 65)}, ErrProtocol)
		g.calls.Go(func() {
			if _, err := g.to.Submit(t.Context(), named("busy")); mempool.RetryAfter(err) != time.Second {
				t.Errorf("the wait is lost: %v", err)
			}
		})
		g.start(t.Context(), named("also good"), nil)
		if requests := g.finish(); requests != 1 {
			t.Errorf("%d requests", requests)
		}
	})
}

func TestCallerOfAGroupGivesUpAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		early, cancelEarly := context.WithCancel(t.Context())
		late, cancelLate := context.WithCancel(t.Context())
		g := newGroupWorld(t, func(ctx context.Context, batch string) error {
			switch batch {
			case "early":
				t.Error("a call was sent after its caller had given up")
			case "late":
				cancelLate()
				synctest.Wait()
			}
			return ctx.Err()
		})
		g.start(late, named("late"), context.Canceled)
		g.start(early, named("early"), context.Canceled)
		g.start(t.Context(), named("patient"), nil)
		cancelEarly()
		if requests := g.finish(); requests != 1 {
			t.Errorf("%d requests", requests)
		}
	})
}

func TestServerRefusesMalformedGroups(t *testing.T) {
	for name, submits := range map[string][][]byte{
		"empty": nil, "too many": make([][]byte, maxGroup+1), "too large": {make([]byte, maxGroupBytes+1)},
	} {
		if _, err := decode(appendMessage(nil, &submitGroup{submits})); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}

	good := appendMessage(nil, &submit{named("good")})
	renumbered := append([]byte{good[0], numberFollow}, good[2:]...)
	for _, bad := range [][]byte{nil, good[:len(good)-1], renumbered, appendMessage(nil, &submitGroup{[][]byte{good}})} {
		replies := submitAll(t.Context(), fakeSubmitter{answer: acceptAll}, [][]byte{bad, good})
		if first := refusalIn(replies[0]); first == nil || first.Code != CodeProtocol || refusalIn(replies[1]) != nil {
			t.Errorf("%x: got %+v and %+v", bad, replies[0], replies[1])
		}
	}
}

func TestGroupNeedsTheRightToRead(t *testing.T) {
	w := newWorld(t)
	w.init("up", "ada")
	conversation := w.greetAs(Version)
	w.mu.Lock()
	w.denied["bob up read"] = ErrDenied
	w.mu.Unlock()
	_, err := call[*submitReply](conversation, &submitGroup{[][]byte{appendMessage(nil, &submit{named("x")})}})
	if !errors.Is(err, repo.ErrNoRepository) {
		t.Errorf("got %v", err)
	}
}

func TestPanicInAGroupReachesTheConversation(t *testing.T) {
	defer func() {
		if bug := recover(); bug != "bug" {
			t.Errorf("recovered %v", bug)
		}
	}()
	to := fakeSubmitter{answer: func(context.Context, string) error { panic("bug") }}
	submitAll(t.Context(), to, [][]byte{appendMessage(nil, &submit{named("x")})})
}

// FuzzSubmitGroup puts arbitrary bytes between two good submissions.
func FuzzSubmitGroup(f *testing.F) {
	for _, m := range samples() {
		f.Add(appendMessage(nil, m))
	}
	good := appendMessage(nil, &submit{named("good")})
	f.Fuzz(func(t *testing.T, b []byte) {
		replies := submitAll(t.Context(), fakeSubmitter{answer: acceptAll}, [][]byte{good, b, good})
		m, _ := decode(b)
		if _, isFollow := m.(*follow); isFollow {
			return
		}
		_, isSubmit := m.(*submit)
		if refusalIn(replies[0]) != nil || refusalIn(replies[2]) != nil || !isSubmit && refusalIn(replies[1]) == nil {
			t.Errorf("got %+v, %+v, %+v", replies[0], replies[1], replies[2])
		}
	})
}

// TestGroupIsJudgedOneByOne sends a repository a good submission, a forged one, a stranger's and a repeated
// one in a single request.
func TestGroupIsJudgedOneByOne(t *testing.T) {
	w := newWorld(t)
	up := w.init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	clone := w.clone("test://up", "ada")
	good := repotest.Draft(t, clone, "master", repotest.PutLine("b", 1))
	forged := repotest.Draft(t, clone, "master", repotest.PutLine("c", 1))
	forged.Seal = good.Seal
	foreign := repotest.Resign(t, "bob", forged, func(*object.Batch) {})
	keepSealing(t, up)

	var group submitGroup
	for _, s := range []repo.Submission{good, forged, foreign, good} {
		group.Submits = append(group.Submits, appendMessage(nil, &submit{s}))
	}
	conversation := w.greetAs(Version)
	must.Do(t, conversation.send(&group))
	var receipts []object.Hash
	for i, want := range []error{nil, key.ErrBadSignature, repo.ErrNotPermitted, nil} {
		out, err := await[*submitReply](conversation)
		must.Do(t, err)
		if err := out.Failed.failure(); !errors.Is(err, want) {
			t.Fatalf("submission %d: got %v, want %v", i, err, want)
		}
		if want == nil {
			receipts = append(receipts, out.Receipt.ID)
		}
	}
	if receipts[0] != receipts[1] {
		t.Error("one batch has two receipts")
	}
	_, err := up.Submission(t.Context(), "master", object.Sum(good.Batch), repo.UntilBlock)
	must.Do(t, err)
	repotest.WantField(t, up, "b", "n", "1")
	repotest.Sound(t, up)
}

func TestCallsOfTheAPIShareAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		repotest.Put(t, w.init("up", "ada"), "a", "n", 1)
		clone := w.clone("test://up", "ada")
		release, before := make(chan struct{}), len(w.clients)
		w.wrapRepository("up", func(r Repository) Repository {
			return fakeSubmitter{r, func(context.Context, string) error { <-release; return nil }}
		})

		var calls sync.WaitGroup
		for i := range 5 {
			calls.Go(func() {
				_, err := clone.SubmitLines(t.Context(), strings.NewReader(repotest.PutLine(fmt.Sprint("k", i), 1)),
					repo.SubmitRequest{Remote: "origin", Branch: "master"})
				if err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		close(release)
		calls.Wait()
		if opened := len(w.clients) - before; opened != 1 {
			t.Errorf("%d connections", opened)
		}
	})
}
