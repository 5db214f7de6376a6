package mirror

import (
	"errors"
	"testing"
	"time"

	"aergo/server/daemon/setting"
)

func TestScheduleRulesAreParsedAndInvalidOnesRefused(t *testing.T) {
	for line, want := range map[string]job{
		"a/b:ours from master every 1h":                         {"a/b", "ours", "", "master", time.Hour, ""},
		"a:ours from master every 1h as nightly":                {"a", "ours", "", "master", time.Hour, "nightly"},
		"a:ours from origin:team/x every 1s":                    {"a", "ours", "origin", "team/x", time.Second, ""},
		"a:master from https://up.test:8443/a:master every 10m": {"a", "master", "https://up.test:8443/a", "master", 10 * time.Minute, ""},
	} {
		if got, err := parseMerge(line); got != want || err != nil {
			t.Errorf("%s: %+v, %v", line, got, err)
		}
	}

	for _, s := range []*Service{
		{Merges: []string{"a from master every 1h"}},
		{Merges: []string{"a:x from x every 1h"}},
		{Merges: []string{"a:x from y every 999ms"}},
		{Merges: []string{"a:x from y"}},
		{Merges: []string{"a:x from y every 1h as a/b"}},
		{Mirrors: []string{"a from https://up.test/a every 1h as ben"}},
		{Merges: []string{"a:x from https://up.test:8443/a every 1h"}},
		{Merges: []string{"a:x from https://up.test/a every 1h"}},
		{Merges: []string{"a:x from y every 1h", "a:x from y every 2h"}},
		{Mirrors: []string{"../a from https://up.test/a every 1h"}},
		{Mirrors: []string{"a from https://ada:secret@up.test/a every 1h"}},
	} {
		if err := s.Check(); !errors.Is(err, setting.ErrBad) {
			t.Errorf("%q: %v", append(s.Mirrors, s.Merges...), err)
		}
	}
}

func TestScheduleComputesNextRun(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	j := job{"a", "ours", "", "master", time.Hour, ""}
	for name, c := range map[string]struct {
		ago      time.Duration
		failures int
		in       time.Duration
	}{
		"after a restart":          {time.Minute, 0, 59 * time.Minute},
		"overdue":                  {3 * time.Hour, 0, -2 * time.Hour},
		"the clock was set back":   {-24 * time.Hour, 0, time.Hour},
		"after a failure":          {0, 1, firstRetry},
		"after three":              {0, 3, 4 * firstRetry},
		"after very many failures": {0, 1000, time.Hour},
	} {
		kept := newState(j)
		kept.Tried, kept.Failures = now.Add(-c.ago), c.failures
		if got := restoreStates([]job{j}, []State{kept}, now)[0].Next.Sub(now); got != c.in {
			t.Errorf("%s: in %v, want %v", name, got, c.in)
		}
	}
}

func FuzzRules(f *testing.F) {
	f.Add("a:ours from https://up.test:1/a:master every 1h")
	f.Fuzz(func(t *testing.T, line string) {
		parseMirror(line)
		j, err := parseMerge(line)
		if err != nil {
			return
		}
		written := j.repository + ":" + string(j.into) + " from " + j.from() + " every " + j.every.String()
		if j.person != "" {
			written += " as " + j.person
		}
		if again, err := parseMerge(written); again != j || err != nil {
			t.Errorf("%q is read as %+v, and %q as %+v: %v", line, j, written, again, err)
		}
	})
}
