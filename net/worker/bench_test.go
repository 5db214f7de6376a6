//go:build unix

package worker

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

func processorTime(b *testing.B, who int) time.Duration {
	var u syscall.Rusage
	must.Do(b, syscall.Getrusage(who, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// benchmarkDaemon reports the processor time that the work takes in this process, both without workers and
// with two. It also prints the workers' processor time, which includes their startup and the preparation.
func benchmarkDaemon(b *testing.B, prepare func(b *testing.B, p *Pool) (work func())) {
	for _, workers := range []int{0, 2} {
		before := processorTime(b, syscall.RUSAGE_CHILDREN)
		b.Run(fmt.Sprint("workers=", workers), func(b *testing.B) {
			p := newPool(b)
			p.opts.Jobs = 16
			work := prepare(b, p)
			for range workers {
				p.opts.Addresses = append(p.opts.Addresses, startProcess(b, "kill 1000000000"))
			}
			p.Refresh(b.Context())

			began := processorTime(b, syscall.RUSAGE_SELF)
			work()
			first := processorTime(b, syscall.RUSAGE_SELF)
			hits, misses := counter(b, p, "hit"), counter(b, p, "miss")
			for b.Loop() {
				work()
			}
			b.ReportMetric((first-began).Seconds()*1e3, "first-daemon-ms")
			b.ReportMetric((processorTime(b, syscall.RUSAGE_SELF)-first).Seconds()*1e3/float64(b.N), "daemon-ms/op")
			hits, misses = counter(b, p, "hit")-hits, counter(b, p, "miss")-misses
			b.ReportMetric(float64(hits)/float64(max(hits+misses, 1)), "hit-ratio")
		})
		fmt.Println("workers, in all:", processorTime(b, syscall.RUSAGE_CHILDREN)-before)
	}
}

// BenchmarkCalls validates a block of 160 calls, which each loop and then change one row.
func BenchmarkCalls(b *testing.B) {
	for _, rounds := range []int{10, 1000, 30_000} {
		b.Run(fmt.Sprint("rounds=", rounds), func(b *testing.B) {
			benchmarkDaemon(b, func(b *testing.B, p *Pool) func() {
				r := newBank(b, p)
				var lines []string
				for i := range 160 {
					lines = append(lines, callLine("spin", i, rounds))
				}
				commit(b, r, lines...)
				return func() { repotest.Verify(b, r) }
			})
		})
	}
}

func BenchmarkAggregate(b *testing.B) {
	benchmarkDaemon(b, func(b *testing.B, p *Pool) func() {
		r := newOrders(b, p, 500_000)
		return func() { query(b, r, byCity) }
	})
}
