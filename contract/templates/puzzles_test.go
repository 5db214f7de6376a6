package templates_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/puzzle"
	"aergo/internal/test/memledger"
	"aergo/internal/test/must"
)

// puzzleNetwork is a network with puzzles, in which ada and ben are candidates with 3,000 tokens each.
type puzzleNetwork struct {
	*memledger.Ledger
	t    testing.TB
	term int
}

func newPuzzleNetwork(t testing.TB, kind string, difficulty int) *puzzleNetwork {
	t.Helper()
	m := &puzzleNetwork{Ledger: memledger.New(), t: t}
	must.Do(t, m.Install("ada", "treasury", "stake", "governor", "puzzles"))
	m.call("ada", "treasury.configure", "puzzles", true)
	m.call("ada", "treasury.configure", "tiers", 1)
	m.call("ada", "treasury.mint", "ada", 6000)
	m.call("ada", "stake.seat", "ada", 3000)
	m.call("ada", "stake.seat", "ben", 3000)
	m.call("ada", "puzzles.configure", kind, difficulty, 40, 1000)
	m.endTerm()
	return m
}

// call makes a call that must succeed, and returns its answer as JSON.
func (m *puzzleNetwork) call(caller, function string, args ...any) string {
	m.t.Helper()
	result, err := m.Call(caller, function, args...)
	must.Do(m.t, err)
	for _, e := range result.Events {
		if e.Name == "Skipped" {
			m.t.Fatalf("%s has skipped a call: %q", function, e.Values)
		}
	}
	return result.Value.Plain()
}

// endTerm ends a term in which each delegate has made one block, for a reward of 1,000.
func (m *puzzleNetwork) endTerm() {
	m.t.Helper()
	m.term++
	report := []any{[]any{"ada", 1, 0, false, 0}, []any{"ben", 1, 0, false, 0}}
	m.call("network:", "governor.end_term", m.term, report, []byte{byte(m.term)})
}

// solve solves solver's next puzzle for candidate, and returns the arguments for puzzles.submit.
func (m *puzzleNetwork) solve(solver, candidate string) []any {
	m.t.Helper()
	var p puzzle.Puzzle
	var round, first int64
	answer := m.call(solver, "puzzles.puzzle", candidate)
	must.Do(m.t, json.Unmarshal([]byte(answer), &[]any{&round, &p.Kind, &p.Difficulty, &p.Challenge, &first}))
	solution, err := p.Solve(m.t.Context(), first)
	must.Do(m.t, err)

	weights := []any{}
	for _, w := range solution.Weights {
		weights = append(weights, w)
	}
	return []any{candidate, round, solution.Attempt, weights}
}

func (m *puzzleNetwork) expectBacking(want string) {
	m.t.Helper()
	rows, err := m.Rows("stake_ranks", "name", "rank", "backing")
	must.Do(m.t, err)
	if got := fmt.Sprint(rows); got != want {
		m.t.Errorf("term %d: name, rank and backing are %s, want %s", m.term, got, want)
	}
}

// TestSolutionCountsOnceForItsSolver checks that the contract accepts each of the solver's solutions only
// once, and only from the person who solved it.
func TestSolutionCountsOnceForItsSolver(t *testing.T) {
	for kind, difficulties := range map[string][]int{puzzle.Hash: {12, 13, 14, 15}, puzzle.Network: {12000}} {
		for _, difficulty := range difficulties {
			m := newPuzzleNetwork(t, kind, difficulty)
			for range 3 {
				solution := m.solve("cy", "ben")
				if _, err := m.Call("dan", "puzzles.submit", solution...); err == nil || !strings.Contains(err.Error(), "does not solve") {
					t.Errorf("%s %d: a stolen solution gets %v", kind, difficulty, err)
				}
				m.call("cy", "puzzles.submit", solution...)
				if _, err := m.Call("cy", "puzzles.submit", solution...); err == nil || !strings.Contains(err.Error(), "counts twice") {
					t.Errorf("%s %d: a repeated solution gets %v", kind, difficulty, err)
				}
			}
		}
	}
}

// TestWorkBacksForOneTerm follows a pool's work from the puzzles to the ranking, and to its rewards.
func TestWorkBacksForOneTerm(t *testing.T) {
	m := newPuzzleNetwork(t, puzzle.Hash, 4)
	for _, solver := range strings.Fields("cy cy cy cy cy cy dan dan") {
		m.call(solver, "puzzles.submit", m.solve(solver, "ben")...)
	}
	m.expectBacking(`[['ada' 1 3000] ['ben' 2 3000]]`)

	// The solutions are worth 8,000, but work is at most 40 % of all backing.
	m.endTerm()
	m.expectBacking(`[['ada' 2 3000] ['ben' 1 7000]]`)
	m.endTerm()
	m.expectBacking(`[['ada' 1 3000] ['ben' 2 3000]]`)

	// ben keeps a tenth of 1,000, and the pool gets four sevenths of the rest.
	if cy, dan := m.call("cy", "puzzles.withdraw"), m.call("dan", "puzzles.withdraw"); cy != "385" || dan != "129" {
		t.Errorf("cy gets %s and dan %s, want 385 and 129", cy, dan)
	}
	if left := m.call("ada", "treasury.balanceOf", "contract:puzzles"); left != "0" || m.call("ada", "treasury.check_supply") != "true" {
		t.Errorf("the contract keeps %s tokens, or the supply is wrong", left)
	}
}

// BenchmarkPuzzles compares solving with checking, at the difficulties that the manual recommends.
func BenchmarkPuzzles(b *testing.B) {
	for kind, difficulty := range map[string]int{puzzle.Hash: 20, puzzle.Network: 5000} {
		m := newPuzzleNetwork(b, kind, difficulty)
		b.Run(kind+"/solve", func(b *testing.B) {
			for b.Loop() {
				m.call("cy", "puzzles.submit", m.solve("cy", "ben")...)
			}
		})
		solution := m.solve("cy", "ben")
		b.Run(kind+"/check", func(b *testing.B) {
			for b.Loop() {
				_, err := m.Clone().Call("cy", "puzzles.submit", solution...)
				must.Do(b, err)
			}
		})
	}
}
