package daemon

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/lock"
)

// drafts returns n submissions to the repository "ledger", each with one row and signed by ada.
func (w *world) drafts(d *Daemon, n int) []repo.Submission {
	w.t.Helper()
	clone, err := w.clone(d, "ada", "ledger")
	must.Do(w.t, err)
	var all []repo.Submission
	for i := range n {
		all = append(all, repotest.Draft(w.t, clone, "master", repotest.PutLine(fmt.Sprint(i), 1)))
	}
	return all
}

// panicOnce records whether an injected panic has fired.
type panicOnce struct{ fired atomic.Bool }

// panickingLock is a lock whose first Acquire panics.
type panickingLock struct {
	lock.Lock
	bug *panicOnce
}

// Acquire implements lock.Lock.
func (l panickingLock) Acquire(ctx context.Context, wait func(string)) (func(), error) {
	if l.bug.fired.CompareAndSwap(false, true) {
		panic("a broken lock")
	}
	return l.Lock.Acquire(ctx, wait)
}

// TestBugsWhileSealing checks that a panic while making a block is logged, that the repository is reopened,
// and that the accepted batch is in the next block.
func TestBugsWhileSealing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("ledger")
	broken := &panicOnce{}
	d := w.start(func(o *Options) {
		options := o.Repository
		o.Repository = func(folder string) (repo.Options, error) {
			opts, err := options(folder)
			opts.Lock = panickingLock{opts.Lock, broken}
			return opts, err
		}
	})
	drafts := w.drafts(d, 1)
	c, err := w.connect(d, "ada", "ledger")
	must.Do(t, err)
	out, err := c.Submit(t.Context(), drafts[0])
	must.Do(t, err)
	after, err := c.Submission(t.Context(), "master", out.Batch, repo.UntilBlock)
	if err != nil || after.State != repo.SubmissionSealed || after.Changed {
		t.Errorf("it is %+v, %v", after, err)
	}
	// The submitter can get its response before the panic is logged.
	must.Become(t, "the bug in the log", func() bool { return broken.fired.Load() && strings.Contains(w.log.String(), "a broken lock") })
}
