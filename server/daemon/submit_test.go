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

// drafts are submissions of a row each to the repository ledger, signed by ada.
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

// brokenOnce is a bug that shows once.
type brokenOnce struct{ was atomic.Bool }

// lockWith is a lock with a bug.
type lockWith struct {
	lock.Lock
	bug *brokenOnce
}

// Acquire implements lock.Lock.
func (l lockWith) Acquire(ctx context.Context, wait func(string)) (func(), error) {
	if l.bug.was.CompareAndSwap(false, true) {
		panic("a broken lock")
	}
	return l.Lock.Acquire(ctx, wait)
}

// TestBugsWhileSealing: a bug in making a block is logged, and the repository is opened anew;
// what was accepted is in its next block.
func TestBugsWhileSealing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("ledger")
	broken := &brokenOnce{}
	d := w.start(func(o *Options) {
		options := o.Repository
		o.Repository = func(folder string) (repo.Options, error) {
			opts, err := options(folder)
			opts.Lock = lockWith{opts.Lock, broken}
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
	// The submitter may have the answer before the sealer has written its line.
	must.Become(t, "the bug in the log", func() bool { return broken.was.Load() && strings.Contains(w.log.String(), "a broken lock") })
}
