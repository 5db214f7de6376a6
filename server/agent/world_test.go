package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/contract/templates"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// world holds ada's repository with the contracts oracle and tally, and an agent that works on it.
type world struct {
	*repotest.World
	t      *testing.T
	shop   *repo.Repo
	api    repo.API // the repository as the agent opens it
	folder string   // holds the agent's settings
	agent  *Agent
	now    time.Time

	mu      sync.Mutex
	reports []Report
}

// tally is a contract that accepts the same answer any number of times, so that an answer that is written
// twice shows.
const tally = `
CREATE FUNCTION ring(words TEXT, times INTEGER) AS FOR _i IN 1..times LOOP EMIT Rung(words); END LOOP; END;
CREATE FUNCTION note(words TEXT) AS REQUIRE words <> 'rude' ELSE 'that is rude'; EMIT Noted(words); END;`

const token = "the token of the rates"

// openRepo is a repository whose Close does nothing.
type openRepo struct{ repo.API }

func (openRepo) Close() error { return nil }

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{World: repotest.NewWorld(t), t: t, folder: t.TempDir(), now: time.Date(2030, 1, 1, 0, 30, 0, 0, time.UTC)}
	w.shop = w.Init("shop", "ada")
	w.api = w.shop

	oracle, _ := templates.Source("oracle", "oracle")
	for name, source := range map[string]string{"oracle": oracle, "tally": tally} {
		_, err := w.shop.SetContract(t.Context(), name, []byte(source))
		must.Do(t, err)
	}
	repotest.Commit(t, w.shop, "contracts")

	w.agent = &Agent{
		Open:  func(context.Context) (repo.API, error) { return openRepo{w.api}, nil },
		State: faultfs.New(),
		Now:   func() time.Time { return w.now },
		Report: func(r Report) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.reports = append(w.reports, r)
		},
	}
	return w
}

func (w *world) write(name, text string) string {
	w.t.Helper()
	path := filepath.Join(w.folder, name)
	must.Do(w.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// trySettings loads text as the agent's settings, and returns an error if they are invalid.
func (w *world) trySettings(text string) (err error) {
	getenv := func(name string) string { return map[string]string{"RATES_TOKEN": token}[name] }
	if w.agent.Settings, err = Read(w.write("agent.toml", text), getenv); err != nil {
		return err
	}
	return w.agent.Check(w.t.Context())
}

func (w *world) settings(format string, args ...any) {
	w.t.Helper()
	must.Do(w.t, w.trySettings(fmt.Sprintf(format, args...)))
}

// call commits contract calls. Each call is the name of a function, followed by its arguments.
func (w *world) call(api repo.API, calls ...[]any) {
	w.t.Helper()
	for _, c := range calls {
		line, err := json.Marshal(map[string]any{"call": c[0], "args": c[1:]})
		must.Do(w.t, err)
		repotest.Apply(w.t, api, string(line))
	}
	repotest.Commit(w.t, api, "calls")
}

func ring(words string, times int) []any { return []any{"tally.ring", words, times} }

// runOnce runs the agent once, and returns the outcomes that it reports, separated by spaces.
func (w *world) runOnce() string {
	w.t.Helper()
	before := len(w.reports)
	must.Do(w.t, w.agent.Once(w.t.Context()))

	var outcomes []string
	for _, r := range w.reports[before:] {
		outcomes = append(outcomes, string(r.Outcome))
	}
	return strings.Join(outcomes, " ")
}

// eventValues returns one string for each matching event, with the event's values joined by commas.
func (w *world) eventValues(contract, event string) (all []string) {
	w.t.Helper()
	must.Do(w.t, w.shop.Events(w.t.Context(), repo.EventsRequest{Contract: contract, Event: event}, func(e repo.TracedEvent) error {
		var texts []string
		for _, enc := range e.Values {
			texts = append(texts, string(value.AppendPlain(nil, enc)))
		}
		all = append(all, strings.Join(texts, ","))
		return nil
	}))
	return all
}

// wantEqual fails the test unless got, formatted by fmt.Sprint, equals want.
func (w *world) wantEqual(what string, got any, want string) {
	w.t.Helper()
	if fmt.Sprint(got) != want {
		w.t.Fatalf("%s: got %v, want %s\nreports: %+v", what, got, want, w.reports)
	}
}
