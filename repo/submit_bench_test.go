package repo_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/lock"
)

// reportLatencies reports the median and 99th percentile of the durations in took, and the throughput.
func reportLatencies(b *testing.B, took []time.Duration) {
	slices.Sort(took)
	at := func(percent int) float64 {
		return float64(took[(len(took)-1)*percent/100].Microseconds()) / 1000
	}
	b.ReportMetric(at(50), "ms-median")
	b.ReportMetric(at(99), "ms-p99")
	b.ReportMetric(float64(len(took))/b.Elapsed().Seconds(), "/s")
}

// BenchmarkSubmit measures how long a client that submits one row waits for its receipt while blocks are
// being sealed. For comparison, it also measures an append and fsync of the same size on the same disk.
func BenchmarkSubmit(b *testing.B) {
	b.Run("sync alone", func(b *testing.B) {
		f, err := os.Create(filepath.Join(b.TempDir(), "file"))
		must.Do(b, err)
		defer f.Close()
		data := make([]byte, 900)
		took := make([]time.Duration, 0, b.N)
		for b.Loop() {
			began := time.Now()
			_, err := f.Write(data)
			must.Do(b, err)
			must.Do(b, f.Sync())
			took = append(took, time.Since(began))
		}
		reportLatencies(b, took)
	})
	for _, clients := range []int{1, 64} {
		b.Run(fmt.Sprintf("clients=%d", clients), func(b *testing.B) { benchSubmit(b, clients) })
	}
}

func benchSubmit(b *testing.B, clients int) {
	dir := b.TempDir()
	opts := repotest.Options(b)
	opts.Clock = time.Now
	opts.Lock, opts.Intake = lock.NewFile(filepath.Join(dir, "lock"), "bench"), lock.NewFile(filepath.Join(dir, "intake"), "bench")
	r, err := repo.Init(b.Context(), osfs.New(dir, osfs.WithBoundOS()), opts)
	must.Do(b, err)
	defer r.Close()
	repotest.Apply(b, r, repotest.PutLine("a", 1))
	repotest.Commit(b, r, "first")
	drafts := make([]repo.Submission, b.N)
	for i := range drafts {
		drafts[i] = repotest.Draft(b, r, "master", repotest.PutLine(fmt.Sprint(i), i))
	}
	ctx, stop := context.WithCancel(b.Context())
	ended := make(chan error, 1)
	blocks := 0
	go func() {
		ended <- r.KeepSealing(ctx, repo.SealPolicy{Report: func(s repo.SealedSubmissions, err error) {
			if err != nil || s.Changed+s.Refused > 0 {
				b.Errorf("sealed %+v, %v", s, err)
			}
			blocks++
		}})
	}()
	took := make([]time.Duration, b.N)
	var all sync.WaitGroup
	b.ResetTimer()
	for c := range clients {
		all.Go(func() {
			for i := c; i < b.N; i += clients {
				began := time.Now()
				if _, err := r.Submit(b.Context(), drafts[i]); err != nil {
					b.Error(err)
				}
				took[i] = time.Since(began)
			}
		})
	}
	all.Wait()
	b.StopTimer()
	reportLatencies(b, took)
	stop()
	must.Do(b, <-ended)
	b.ReportMetric(float64(blocks), "blocks")
}
