// Package tier sizes a test for the run that it is part of. There are three tiers:
//
//	short  go test -short, make quick   a smoke test: a few rounds, without the slowest tests
//	usual  go test, make test           every test, with some of its random rounds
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

// Rounds returns how many of its rounds a test plays: all of them in the long tier, and otherwise a
// fraction that is rounded up.
func Rounds(t testing.TB, all int) int {
	stride := Stride(t)
	return (all + stride - 1) / stride
}

// Count is a number of rounds that a flag can override.
type Count struct {
	rounds int
	given  bool
}

// Flag defines a flag for a number of rounds, with the number for the long tier as its default.
func Flag(name string, all int, usage string) *Count {
	c := &Count{rounds: all}
	flag.Func(name, usage, func(text string) (err error) {
		c.given = true
		c.rounds, err = strconv.Atoi(text)
		return err
	})
	return c
}

// For returns the number on the command line if there is one, and otherwise [Rounds] of the default.
func (c *Count) For(t testing.TB) int {
	if c.given {
		return c.rounds
	}
	return Rounds(t, c.rounds)
}

// AtLeast raises the number of rounds that the long tier plays to at least the given number, unless the
// command line has set the number of rounds.
func (c *Count) AtLeast(all int) {
	if !c.given {
		c.rounds = max(c.rounds, all)
	}
}

// NotShort leaves tests that cannot be made small out of the short tier, unless the command line selects
// tests with -run or -skip. TestMain calls it before m.Run.
func NotShort(tests ...func(*testing.T)) {
	flag.Parse()
	run, skip := flag.Lookup("test.run").Value, flag.Lookup("test.skip").Value
	if !testing.Short() || run.String() != "" || skip.String() != "" {
		return
	}
	if err := skip.Set(pattern(tests)); err != nil {
		panic(err)
	}
}

// pattern returns a regular expression that matches exactly the names of the tests.
func pattern(tests []func(*testing.T)) string {
	var names []string
	for _, test := range tests {
		qualified := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name() // such as aergo/repo_test.TestInit
		names = append(names, strings.TrimPrefix(path.Ext(qualified), "."))
	}
	return "^(" + strings.Join(names, "|") + ")$"
}
