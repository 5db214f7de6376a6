// Package tier sizes a test for the run that it is part of. There are three tiers:
//
//	short  go test -short, make quick   a smoke test: a few rounds, without the slowest tests
//	usual  go test, make test           every test, with some of its random rounds
//	long   make long                    every round
//
// A test is in the long tier if its name starts with TestLong or TestMore. So a test that calls [Rounds] or
// [Count.For] must also run as a subtest of its package's TestLongRounds, or no tier plays all its rounds.
package tier

import (
	"flag"
	"path"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
)

// The short and the usual tier play one in this many rounds.
const (
	shortDivisor = 25
	usualDivisor = 5
)

// pick returns the value for the tier that t runs in.
func pick(t testing.TB, short, usual, long int) int {
	switch name := t.Name(); {
	case strings.HasPrefix(name, "TestLong"), strings.HasPrefix(name, "TestMore"):
		return long
	case testing.Short():
		return short
	default:
		return usual
	}
}

// Rounds returns how many of a test's rounds t plays: all of them in the long tier, and otherwise a
// fraction that is rounded up.
func Rounds(t testing.TB, all int) int {
	divisor := pick(t, shortDivisor, usualDivisor, 1)
	return (all + divisor - 1) / divisor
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
