//go:build unix

package replica

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/governance"
	"aergo/repo"
)

// feeLoad describes a workload: batches of the same shape, signed by the authors in turn.
type feeLoad struct {
	name                    string
	authors, batches, lines int
	line                    string // a format in which %d stands for a unique number
}

// BenchmarkFees reports the percentage of its throughput that a network of four delegates retains when it
// charges fees. It measures processor time per transaction, which is the inverse of a saturated network's
// throughput and is less affected by other programs than elapsed time.
func BenchmarkFees(b *testing.B) {
	const (
		put      = `{"op":"put","table":"t","key":"%d","fields":{"n":1}}`
		transfer = `{"call":"treasury.transfer","args":["to %d",1]}`
	)
	for _, load := range []feeLoad{
		{"rows", 8, 3000, 1, put}, {"hundreds", 8, 600, 100, put}, {"transfers", 8, 2000, 1, transfer}, {"strangers", 200, 2000, 1, transfer},
	} {
		b.Run(load.name, func(b *testing.B) {
			var free, paid time.Duration
			for b.Loop() {
				free += load.run(b, false)
				paid += load.run(b, true)
			}
			transactions := float64(b.N * load.batches * load.lines)
			b.ReportMetric(float64(free.Microseconds())/transactions, "µs-free/tx")
			b.ReportMetric(float64(paid.Microseconds())/transactions, "µs-paid/tx")
			b.ReportMetric(100*float64(free)/float64(paid), "%kept")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	must.Do(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// run submits the workload and returns the processor time that all nodes use until it is final.
func (l feeLoad) run(b *testing.B, hasFees bool) time.Duration {
	const clients = 128
	var users []string
	for i := range l.authors {
		users = append(users, fmt.Sprint("user", i))
	}
	w := newTreasury(b, directory.Instant, users...)
	defer w.stopAll()
	if hasFees {
		w.amend("governor=governor")
	}
	// Warm up, because each node compiles the contracts at their first call.
	w.member("d0").call("d0", "treasury.transfer", "first", 1)
	w.awaitSameHead()

	signed := make([]repo.Submission, l.batches)
	for i := range signed {
		lines := make([]string, l.lines)
		for j := range lines {
			lines[j] = fmt.Sprintf(l.line, i*l.lines+j)
		}
		signed[i] = w.member("d0").signBatch(users[i%len(users)], lines...)
	}

	runtime.GC() // do not measure collecting the garbage from signing
	began := processorTime(b)
	var group sync.WaitGroup
	for c := range clients {
		group.Go(func() {
			var own []repo.Submission
			for i := c; i < len(signed); i += clients {
				own = append(own, signed[i])
			}
			if err := w.member(w.names[c%len(w.names)]).submitAll(b.Context(), own...); err != nil {
				b.Error(err)
			}
		})
	}
	group.Wait()
	return processorTime(b) - began
}

func (w *world) stopAll() {
	for _, name := range w.names {
		w.member(name).stop()
	}
}

// signBatch returns a signed batch without submitting it.
func (m *member) signBatch(author string, lines ...string) repo.Submission {
	out, err := m.repo.SubmitLines(m.w.t.Context(), strings.NewReader(strings.Join(lines, "\n")), repo.SubmitRequest{As: author, Hold: true})
	must.Do(m.w.t, err)
	return *out.Signed
}

// submitAll submits batches one after another, and waits until all are final.
func (m *member) submitAll(ctx context.Context, all ...repo.Submission) error {
	results := make([]repo.SubmitResult, len(all))
	for i := range all {
		out, err := m.repo.SubmitLines(ctx, strings.NewReader(""),
			repo.SubmitRequest{Signed: &all[i], Patience: time.Hour, Wait: repo.UntilNow})
		if err != nil {
			return err
		}
		results[i] = out.SubmitResult
	}
	for _, r := range slices.Backward(results) {
		if out, err := m.repo.Submission(ctx, r.Branch, r.Batch, repo.UntilFinal); err != nil || !out.Held() {
			return errors.Join(err, fmt.Errorf("the batch is %s: %s", out.State, out.Refusal))
		}
	}
	return nil
}

// BenchmarkFlood reports the median time until a paid batch is final, both on an idle node and on a node that
// receives 1,000 batches a second from an account without funds. The two measurements alternate.
func BenchmarkFlood(b *testing.B) {
	w := newTreasury(b, directory.Instant, "ann")
	w.amend("governor=governor")
	w.awaitSameHead()
	m := w.member("d1")
	var unpaid []repo.Submission
	for i := range 100 {
		unpaid = append(unpaid, m.signBatch("poor", repotest.PutLine(fmt.Sprint("flood ", i), 1)))
	}

	var times [2][]time.Duration
	for b.Loop() {
		for kind := range times {
			ctx, stop := context.WithCancel(b.Context())
			var flood sync.WaitGroup
			if kind == 1 {
				flood.Go(func() { m.flood(ctx, unpaid) })
			}
			s, began := m.signBatch("ann", repotest.PutLine(fmt.Sprint(kind, " ", len(times[kind])), 1)), time.Now()
			must.Do(b, m.submitAll(b.Context(), s))
			times[kind] = append(times[kind], time.Since(began))
			stop()
			flood.Wait()
		}
	}
	for kind, unit := range []string{"ms-alone", "ms-flooded"} {
		slices.Sort(times[kind])
		b.ReportMetric(float64(times[kind][len(times[kind])/2].Microseconds())/1000, unit)
	}
}

// flood submits one batch per millisecond until ctx is done. Each must be refused for lack of funds.
func (m *member) flood(ctx context.Context, unpaid []repo.Submission) {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for began, sent := time.Now(), 0; ctx.Err() == nil; <-tick.C {
		for ; sent <= int(time.Since(began).Milliseconds()); sent++ {
			if _, err := m.repo.Submit(m.w.t.Context(), unpaid[sent%len(unpaid)]); !errors.Is(err, governance.ErrFunds) {
				m.w.t.Errorf("a batch of the flood: %v", err)
				return
			}
		}
	}
}
