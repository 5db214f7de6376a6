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

// world is ada's repository with the contracts oracle and tally, and what an agent of hers has around it.
type world struct {
	*repotest.World
	t      *testing.T
	shop   *repo.Repo
	api    repo.API // of the agent
	folder string   // of its settings
	agent  *Agent
	now    time.Time

	mu      sync.Mutex
	reports []Report
}

// tally takes any answer any number of times, so it shows one that is written twice.
const tally = `
CREATE FUNCTION ring(words TEXT, times INTEGER) AS FOR _i IN 1..times LOOP EMIT Rung(words); END LOOP; END;
CREATE FUNCTION note(words TEXT) AS REQUIRE words <> 'rude' ELSE 'that is rude'; EMIT Noted(words); END;`

const token = "the token of the rates"

// openRepo is a repository that stays open.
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

// trySettings gives the agent settings, if they are sound.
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

// call commits calls, each a function and its arguments.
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

// once runs the agent, and returns its outcomes.
func (w *world) once() string {
	w.t.Helper()
	before := len(w.reports)
	must.Do(w.t, w.agent.Once(w.t.Context()))

	var outcomes []string
	for _, r := range w.reports[before:] {
		outcomes = append(outcomes, string(r.Outcome))
	}
	return strings.Join(outcomes, " ")
}

// eventValues returns the values of events, with commas between those of one.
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

// wants compares how something is printed.
func (w *world) wants(what string, got any, want string) {
	w.t.Helper()
	if fmt.Sprint(got) != want {
		w.t.Fatalf("%s: got %v, want %s\nreports: %+v", what, got, want, w.reports)
	}
}
