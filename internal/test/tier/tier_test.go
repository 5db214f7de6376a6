package tier

import (
	"flag"
	"strconv"
	"testing"

	"aergo/internal/test/must"
)

// setShort sets the flag -short until the test ends.
func setShort(t *testing.T, short bool) {
	before := strconv.FormatBool(testing.Short())
	t.Cleanup(func() { must.Do(t, flag.Set("test.short", before)) })
	must.Do(t, flag.Set("test.short", strconv.FormatBool(short)))
}

func TestRoundsAndStrideDependOnTheTier(t *testing.T) {
	for _, c := range []struct {
		tier           string
		short          bool
		rounds, stride int
	}{
		{"", true, 5, 23},
		{"", false, 15, 7},
		{"long", false, 100, 1},
		{"long", true, 100, 1},
	} {
		setShort(t, c.short)
		t.Setenv("AERGO_TIER", c.tier)
		if rounds, stride := Rounds(t, 100), Stride(t); rounds != c.rounds || stride != c.stride {
			t.Errorf("%+v: %d of 100 rounds, with a stride of %d", c, rounds, stride)
		}
		if got := Rounds(t, 1); got != 1 {
			t.Errorf("%+v: %d of 1 round", c, got)
		}
	}
}

func TestFlagOverridesTheTier(t *testing.T) {
	setShort(t, false)
	t.Setenv("AERGO_TIER", "")
	all := flag.CommandLine
	flag.CommandLine = flag.NewFlagSet("test", flag.ContinueOnError)
	defer func() { flag.CommandLine = all }()
	must.Do(t, flag.CommandLine.Parse(nil)) // testing.Short panics before flags are parsed

	rounds := Flag("rounds", 100, "how many")
	if got := rounds.For(t); got != 15 {
		t.Errorf("%d rounds by default, want 15", got)
	}
	must.Do(t, flag.Set("rounds", "100"))
	if got := rounds.For(t); got != 100 {
		t.Errorf("%d rounds with -rounds=100", got)
	}
}

func TestPatternListsExactlyTheGivenTestNames(t *testing.T) {
	const want = "^(TestRoundsAndStrideDependOnTheTier|TestFlagOverridesTheTier)$"
	if got := Pattern([]func(*testing.T){TestRoundsAndStrideDependOnTheTier, TestFlagOverridesTheTier}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
