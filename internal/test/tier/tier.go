// Package tier sizes a test for the run that it is part of. There are three tiers:
//
//	short  go test -short, make quick   a smoke test: a few rounds, without the slowest tests
//	usual  go test, make test-all       every test, with some of its random rounds
//	long   make long                    every round
//
// The long tier is selected by AERGO_TIER=long. make long finds every test that uses [Rounds], [Stride] or
// [Flag], and runs it again in that tier.
package tier

import (
	"flag"
	"os"
	"path"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Stride returns the distance between the steps that a test tries out of a long series, such as the writes
// at which a disk may fail. It is 1 in the long tier.
func Stride(t testing.TB) int {
	switch name := os.Getenv("AERGO_TIER"); {
	case name == "long":
		return 1
	case name != "":
		t.Fatalf("AERGO_TIER is %q: want long, or nothing", name)
		return 1
	case testing.Short():
		return 23
	default:
		return 7 // odd, so that both phases of an alternating series are tried
	}
}

// Rounds returns how many rounds a test runs, given its full number of rounds in all. It returns the full
// number if the long tests are selected, and otherwise a fraction of it, rounded up.
func Rounds(t testing.TB, all int) int {
	stride := Stride(t)
	return (all + stride - 1) / stride
}

// IsProtected reports whether this is the second run of the tests of hosting, in which package hosttest
// protects master. AERGO_PROTECTED=1 selects it.
func IsProtected() bool { return os.Getenv("AERGO_PROTECTED") != "" }

// Count is the number of rounds that a test runs, which a command-line flag can override.
type Count struct {
	rounds int
	given  bool
}

// Flag defines a command-line flag for a test's number of rounds. Its default is the argument all, the number
// of rounds in the long tier of tests.
func Flag(name string, all int, usage string) *Count {
	c := &Count{rounds: all}
	flag.Func(name, usage, func(text string) (err error) {
		c.given = true
		c.rounds, err = strconv.Atoi(text)
		return err
	})
	return c
}

// For returns how many rounds the test t plays: the number given by the command-line flag or, without the
// flag, the default number as scaled by [Rounds].
func (c *Count) For(t testing.TB) int {
	if c.given {
		return c.rounds
	}
	return Rounds(t, c.rounds)
}

// AtLeast raises to at least the given number the rounds that a test plays in a long run (make long). It does
// nothing if the command line has set the number of rounds.
func (c *Count) AtLeast(all int) {
	if !c.given {
		c.rounds = max(c.rounds, all)
	}
}

// NotShort leaves tests that cannot be made small out of the short tier. They still run under the race
// detector, since they include the busiest networks. TestMain calls it before m.Run.
func NotShort(tests ...func(*testing.T)) {
	if !hasRaceDetector() {
		leaveOutOfShort(tests)
	}
}

// NotUnderRace is like NotShort for go test -race -short. It is for tests that do one thing after another
// thousands of times, where the detector costs much and finds nothing.
func NotUnderRace(tests ...func(*testing.T)) {
	if hasRaceDetector() {
		leaveOutOfShort(tests)
	}
}

// hasRaceDetector reports whether the test was built with -race.
func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// leaveOutOfShort leaves tests out of the short tier, unless the command line selects tests with -run or
// -skip.
func leaveOutOfShort(tests []func(*testing.T)) {
	flag.Parse()
	run, skip := flag.Lookup("test.run").Value, flag.Lookup("test.skip").Value
	if !testing.Short() || run.String() != "" || skip.String() != "" {
		return
	}
	if err := skip.Set(Pattern(tests)); err != nil {
		panic(err)
	}
}

// Pattern returns a regular expression that matches exactly the names of the tests.
func Pattern(tests []func(*testing.T)) string {
	var names []string
	for _, test := range tests {
		qualified := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name() // such as aergo/repo_test.TestInit
		names = append(names, strings.TrimPrefix(path.Ext(qualified), "."))
	}
	return "^(" + strings.Join(names, "|") + ")$"
}
