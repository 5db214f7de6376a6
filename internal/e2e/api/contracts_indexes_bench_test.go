//go:build unix

package api_test

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// BenchmarkSearchByIndex measures calls that find a member by a UNIQUE column: single calls that only read,
// and blocks of calls that each change the member. The first call builds the index.
func BenchmarkSearchByIndex(b *testing.B) {
	for _, members := range []int{1000, 100_000} {
		for _, how := range []string{"scan", "index"} {
			b.Run(fmt.Sprint(members, "/", how), func(b *testing.B) {
				opts := repotest.Options(b)
				opts.Workers = 1
				if how == "index" {
					opts.DerivedPath = b.TempDir()
				}
				r := repotest.Init(b, faultfs.New(), opts)
				foundClub(b, r, members)
				blocks := []int{100, 1000}
				if how == "scan" && members > 1000 { // the larger block would take minutes
					blocks = blocks[:1]
				}
				for b.Loop() {
					measureSearches(b, r, members, blocks)
				}
			})
		}
	}
}

func measureSearches(b *testing.B, r *repo.Repo, members int, blocks []int) {
	rng := rand.New(rand.NewPCG(1, 1))
	measure := func(unit string, calls int, run func()) {
		before := processorTime(b)
		run()
		b.ReportMetric(float64((processorTime(b)-before).Microseconds())/float64(calls), "µs/"+unit)
	}

	measure("first-read", 1, func() { findMember(b, r, "none", "") })
	measure("read", 100, func() {
		for range 100 {
			if who := fmt.Sprint(rng.IntN(members)); findMember(b, r, "m"+who, "") != who {
				b.Fatalf("member %s is not found", who)
			}
		}
	})
	for _, size := range blocks {
		calls := make([]string, size)
		for i := range calls {
			calls[i] = fmt.Sprintf(`{"call":"club.reward","args":["m%d"]}`, rng.IntN(members))
		}
		repotest.Submit(b, r, repotest.DraftCalls(b, r, "master", calls...))
		measure(fmt.Sprint("call-of-", size), size, func() {
			_, err := r.SealSubmissions(b.Context(), "master")
			must.Do(b, err)
		})
	}
}

func processorTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	must.Do(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
