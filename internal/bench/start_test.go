package bench

import (
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

// maxStart is the longest that aergo status may take on a repository of one row.
const maxStart = 25 * time.Millisecond

// BenchmarkStart times whole processes of aergo status, and fails if their median exceeds maxStart. It builds
// the program, because the test binary also initializes the packages that only tests import.
func BenchmarkStart(b *testing.B) {
	folder := b.TempDir()
	program, err := benchrun.Build(b.TempDir())
	must.Do(b, err)
	env := append(os.Environ(), "AERGO_HOME="+b.TempDir(), "AERGO_IDENTITY=ada")
	aergo := func(args ...string) {
		cmd := exec.Command(program, args...)
		cmd.Dir = folder
		cmd.Env = env
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("aergo %q: %v\n%s", args, err, out)
		}
	}
	aergo("init")
	aergo("put", "accounts", "ada", "balance=10")
	aergo("commit", "-m", "Open an account")

	var times []time.Duration
	for b.Loop() {
		start := time.Now()
		aergo("status")
		times = append(times, time.Since(start))
	}

	slices.Sort(times)
	middle := times[len(times)/2]
	b.ReportMetric(middle.Seconds()*1000, "median-ms")
	if middle > maxStart {
		b.Errorf("aergo status takes %v, want at most %v; GODEBUG=inittrace=1 aergo version shows the slow packages", middle, maxStart)
	}
}
