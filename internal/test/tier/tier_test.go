package tier

import (
	"flag"
	"strconv"
	"testing"

	"aergo/internal/test/must"
)

// renamedTest is a test with another name.
type renamedTest struct {
	testing.TB
	name string
}

func (n renamedTest) Name() string { return n.name }

// setShort sets the flag -short until the test ends.
func setShort(t *testing.T, short bool) {
	before := strconv.FormatBool(testing.Short())
	t.Cleanup(func() { must.Do(t, flag.Set("test.short", before)) })
	must.Do(t, flag.Set("test.short", strconv.FormatBool(short)))
}

func TestSizes(t *testing.T) {
	for _, c := range []struct {
		name   string
		short  bool
		rounds int
	}{
		{"TestHistories", true, 4},
		{"TestHistories", false, 20},
		{"TestLongRounds/histories", false, 100},
		{"TestLongRounds/histories", true, 100},
		{"TestMoreHistories", false, 100},
	} {
		setShort(t, c.short)
		test := renamedTest{t, c.name}
		if got := Rounds(test, 100); got != c.rounds {
			t.Errorf("%+v: %d of 100 rounds", c, got)
		}
		if got := Rounds(test, 1); got != 1 {
			t.Errorf("%+v: %d of 1 round", c, got)
		}
	}
}

func TestFlagOverridesTheTier(t *testing.T) {
	setShort(t, false)
	all := flag.CommandLine
	flag.CommandLine = flag.NewFlagSet("test", flag.ContinueOnError)
	defer func() { flag.CommandLine = all }()
	must.Do(t, flag.CommandLine.Parse(nil)) // testing.Short insists on it

	rounds := Flag("rounds", 100, "how many")
	if got := rounds.For(t); got != 20 {
		t.Errorf("%d rounds by default, want 20", got)
	}
	must.Do(t, flag.Set("rounds", "100"))
	if got := rounds.For(t); got != 100 {
		t.Errorf("%d rounds with -rounds=100", got)
	}
}

func TestPattern(t *testing.T) {
	const want = "^(TestSizes|TestFlagOverridesTheTier)$"
	if got := pattern([]func(*testing.T){TestSizes, TestFlagOverridesTheTier}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
