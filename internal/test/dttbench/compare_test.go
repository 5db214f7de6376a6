package dttbench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/workload"
)

const (
	// dataVariable is the environment variable that names the folder of real data. ethereumFolder is a
	// subfolder of it.
	dataVariable   = "AERGO_REPLAY_DATA"
	ethereumFolder = "eth-transfers"
)

// BenchmarkCompare measures every workload on every engine and prints one table.
func BenchmarkCompare(b *testing.B) {
	for b.Loop() {
		var results []Result
		for _, load := range loads(b, 10_000) {
			r, err := Measure(b.Context(), load, time.Second)
			must.Do(b, err)
			results = append(results, r)
		}
		fmt.Println(Table(results))
	}
}

// loads returns the standard workloads, plus the Ethereum workloads if the folder of real data is set.
func loads(t testing.TB, n int) []workload.Load {
	t.Helper()
	loads, err := workload.Standard(n)
	must.Do(t, err)
	if folder := os.Getenv(dataVariable); folder != "" {
		more, err := workload.Ethereum(os.DirFS(filepath.Join(folder, ethereumFolder)))
		must.Do(t, err)
		loads = append(loads, more...)
	}
	return loads
}

// On every workload, every engine must reach the same state as the serial engine.
func TestEveryEngineReachesTheSerialState(t *testing.T) {
	for _, n := range []int{0, 1, 100} {
		var results []Result
		for _, load := range loads(t, n) {
			r, err := Measure(t.Context(), load, 0)
			must.Do(t, err)
			if len(r.Best) != len(Engines()) || r.Eight < 1 {
				t.Errorf("%+v", r)
			}
			results = append(results, r)
		}
		lines := strings.Split(strings.TrimSpace(Table(results)), "\n")
		if len(lines) != 2+len(results) {
			t.Errorf("%q", lines)
		}
		for _, line := range lines {
			if strings.Count(line, "|") != strings.Count(lines[0], "|") {
				t.Errorf("%s has other columns than %s", line, lines[0])
			}
		}
	}
}

// A run that skips transactions ends in the wrong state, and must be an error instead of a measurement.
func TestWrongStateIsRefused(t *testing.T) {
	b, err := newFixture(t.Context(), loads(t, 10)[0].Blocks[0], 1)
	must.Do(t, err)
	if _, err := b.timeRun(func() error { b.Run(3); return nil }); !errors.Is(err, ErrState) {
		t.Errorf("got %v", err)
	}
}
