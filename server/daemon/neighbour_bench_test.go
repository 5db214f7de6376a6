package daemon

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/repo"
)

// BenchmarkNeighbour reports the time until a single row is in a block, alone and while 64 clients keep
// another repository of the daemon busy with long calls. The two conditions take turns, so that a change of
// the machine's speed affects both.
func BenchmarkNeighbour(b *testing.B) {
	const turns, writes = 5, 80
	w := newWorld(b)
	w.init("ledger")
	w.init("busy")
	d := w.start(func(o *Options) { o.Settings.Conversations, o.Settings.LogLevel = 256, "warn" })
	load := newCallLoad(w, d, 64)
	writers := w.connectMany(d, "ledger", 8)

	drafts := w.drafts(d, 2*turns*writes*b.N)
	write := func() []time.Duration {
		took := make([]time.Duration, writes)
		var all sync.WaitGroup
		for first, writer := range writers {
			all.Go(func() {
				for i := first; i < writes; i += len(writers) {
					began := time.Now()
					if err := submitUntilBlock(b.Context(), writer, drafts[i]); err != nil {
						b.Error(err)
					}
					took[i] = time.Since(began)
				}
			})
		}
		all.Wait()
		drafts = drafts[writes:]
		return took
	}
	var alone, beside []time.Duration
	for range turns * b.N {
		alone = append(alone, write()...)
		load.during(func() { beside = append(beside, write()...) })
	}

	for name, took := range map[string][]time.Duration{"alone": alone, "beside": beside} {
		slices.Sort(took)
		b.ReportMetric(took[len(took)/2].Seconds()*1000, "ms-median-"+name)
		b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "ms-p99-"+name)
	}
	b.ReportMetric(float64(load.done.Load())/load.lasted.Seconds(), "calls/s")
}

func submitUntilBlock(ctx context.Context, to *transfer.Client, s repo.Submission) error {
	result, err := to.Submit(ctx, s)
	if err == nil {
		result, err = to.Submission(ctx, s.Branch, result.Batch, repo.UntilBlock)
	}
	if err == nil && !result.Held() {
		err = fmt.Errorf("the batch is %s: %s", result.State, result.Refusal)
	}
	return err
}

// callLoad is a set of clients of the repository "busy". Each client submits a new call as soon as its
// previous call is in a block.
type callLoad struct {
	t       testing.TB
	clone   *repo.Repo
	clients []*transfer.Client
	done    atomic.Int64
	lasted  time.Duration
}

func newCallLoad(w *world, d *Daemon, clients int) *callLoad {
	clone, err := w.clone(d, "ada", "busy")
	must.Do(w.t, err)
	const source = `CREATE FUNCTION spin(n INTEGER) AS FOR i IN 1..100000 LOOP LET x = n + i; END LOOP; RETURN n; END;`
	_, err = clone.SetContract(w.t.Context(), "load", []byte(source))
	must.Do(w.t, err)
	repotest.Commit(w.t, clone, "Load")
	_, err = clone.Push(w.t.Context(), repo.PushRequest{})
	must.Do(w.t, err)

	return &callLoad{t: w.t, clone: clone, clients: w.connectMany(d, "busy", clients)}
}

func (w *world) connectMany(d *Daemon, name string, count int) (all []*transfer.Client) {
	for range count {
		client, err := w.connect(d, "ada", name)
		must.Do(w.t, err)
		all = append(all, client)
	}
	return all
}

// during calls fn while the load runs.
func (l *callLoad) during(fn func()) {
	var isOver atomic.Bool
	var all sync.WaitGroup
	began := time.Now()
	for _, client := range l.clients {
		all.Go(func() {
			for !isOver.Load() {
				call := fmt.Sprintf(`{"call":"load.spin","args":[%d]}`, l.done.Add(1))
				if err := submitUntilBlock(l.t.Context(), client, repotest.DraftCalls(l.t, l.clone, "master", call)); err != nil {
					l.t.Error(err)
					return
				}
			}
		})
	}
	fn()
	isOver.Store(true)
	all.Wait()
	l.lasted += time.Since(began)
}
