package replay

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/klauspost/compress/zstd"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// model holds one table's rows by key. Each row maps field names to text values.
type model map[string]map[string]string

func (m model) canonical(key string) []byte {
	row := map[string]string{"k": key}
	maps.Copy(row, m[key])
	data, err := json.Marshal(row)
	if err != nil {
		panic(err) // a map of strings always marshals
	}
	return data
}

func (m model) facts() map[string]any {
	var f Facts
	for k := range m {
		f.Rows++
		f.Digest.Add(m.canonical(k))
	}
	return map[string]any{"n": f.Rows, "digest": f.Digest.String()}
}

func (m model) clone() model {
	out := model{}
	for k, row := range m {
		out[k] = maps.Clone(row)
	}
	return out
}

// edit changes a few rows among a small set of keys, so that branches conflict. If gone is not nil, edit
// records the deleted rows there and never recreates them.
func (m model) edit(r *rand.Rand, gone map[string]bool) {
	letter := func(n int) string { return string(rune('a' + r.IntN(n))) }
	for range r.IntN(4) {
		k := "row " + letter(12)
		if m[k] != nil && r.IntN(4) == 0 {
			delete(m, k)
			if gone != nil {
				gone[k] = true
			}
			continue
		}
		if gone[k] {
			continue
		}
		if m[k] == nil {
			m[k] = map[string]string{}
		}
		if f := letter(4); r.IntN(5) == 0 {
			delete(m[k], f)
		} else {
			m[k][f] = letter(5)
		}
	}
}

// caseWriter builds the files of a replay case.
type caseWriter struct {
	commits, deltas, merges strings.Builder
	states                  []model
	ancestors               []map[int]bool // by commit; each set includes the commit itself
	merged                  int
}

func writeJSONLine(b *strings.Builder, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err) // maps of strings and numbers always marshal
	}
	b.Write(append(data, '\n'))
}

// commit appends a commit with the given state and parents.
func (w *caseWriter) commit(state model, parents ...int) {
	at, before := len(w.states), model{}
	up := map[int]bool{at: true}
	for i, p := range parents {
		if i == 0 {
			before = w.states[p]
		}
		maps.Copy(up, w.ancestors[p])
	}
	writeJSONLine(&w.commits, map[string]any{
		"c": at, "id": fmt.Sprintf("%08d", at), "parents": append([]int{}, parents...), "author": fmt.Sprintf("a%d", at%3),
		"date": time.Unix(int64(at), 0).UTC(), "msg": fmt.Sprint("commit ", at), "tables": map[string]any{"t": state.facts()},
	})
	put, del := []json.RawMessage{}, [][]string{}
	for k := range state {
		if before[k] == nil || !maps.Equal(before[k], state[k]) {
			put = append(put, state.canonical(k))
		}
	}
	for k := range before {
		if state[k] == nil {
			del = append(del, []string{k})
		}
	}
	if len(put)+len(del) > 0 {
		writeJSONLine(&w.deltas, map[string]any{"c": at, "t": "t", "put": put, "del": del})
	}
	w.states, w.ancestors = append(w.states, state), append(w.ancestors, up)
}

// bases returns the best common ancestors of two commits: the common ancestors from which no other common
// ancestor descends.
func (w *caseWriter) bases(a, b int) []int {
	var all, best []int
	for c := range w.ancestors[a] {
		if w.ancestors[b][c] {
			all = append(all, c)
		}
	}
	for _, c := range all {
		if !slices.ContainsFunc(all, func(d int) bool { return d != c && w.ancestors[d][c] }) {
			best = append(best, c)
		}
	}
	slices.Sort(best)
	return best
}

// merge appends a merge of two commits. state is the committed result, which may include manual edits.
func (w *caseWriter) merge(state model, ours, theirs int) {
	at := len(w.states)
	w.commit(state, ours, theirs)
	writeJSONLine(&w.merges, map[string]any{"c": at, "bases": w.bases(ours, theirs),
		"cell": map[string]any{"conflicts": 0, "equals_actual": false}})
	w.merged++
}

// history writes the case and loads it as a History.
func (w *caseWriter) history(t testing.TB) *History {
	t.Helper()
	h, err := LoadHistory(w.folder(t))
	must.Do(t, err)
	return h
}

func (w *caseWriter) folder(t testing.TB) fstest.MapFS {
	t.Helper()
	z, err := zstd.NewWriter(nil)
	must.Do(t, err)
	defer z.Close()
	last := w.states[len(w.states)-1]
	var final strings.Builder
	for _, k := range slices.Sorted(maps.Keys(last)) {
		final.Write(append(last.canonical(k), '\n'))
	}
	facts := last.facts()
	info, err := json.Marshal(map[string]any{"case": "made", "tables": []any{map[string]any{
		"name": "t", "format": "json", "key": []string{"k"}, "final": map[string]any{"rows": facts["n"], "digest": facts["digest"]},
	}}})
	must.Do(t, err)
	return fstest.MapFS{
		"case.json":           {Data: info},
		"commits.jsonl":       {Data: []byte(w.commits.String())},
		"deltas.jsonl.zst":    {Data: z.EncodeAll([]byte(w.deltas.String()), nil)},
		"merges.jsonl":        {Data: []byte(w.merges.String())},
		"final/t.canon.jsonl": {Data: []byte(final.String())},
	}
}

// randomHistory returns a case of random forks, edits and merges with the given number of commits.
func randomHistory(r *rand.Rand, commits int) *caseWriter {
	w := &caseWriter{}
	root := model{}
	for range 6 {
		root.edit(r, nil)
	}
	w.commit(root)
	tips := []int{0}
	join := func(i, j int) {
		state := w.states[tips[i]].clone()
		if r.IntN(3) == 0 {
			state.edit(r, nil)
		}
		if w.ancestors[tips[i]][tips[j]] || w.ancestors[tips[j]][tips[i]] {
			return // one tip already contains the other
		}
		w.merge(state, tips[i], tips[j])
		tips[i] = len(w.states) - 1
	}
	for len(w.states) < commits {
		i := r.IntN(len(tips))
		switch n := r.IntN(10); {
		case n == 0 && len(tips) < 5:
			tips = append(tips, tips[i])
		case n <= 2 && len(tips) > 1:
			join(i, (i+1+r.IntN(len(tips)-1))%len(tips))
		default:
			state := w.states[tips[i]].clone()
			state.edit(r, nil)
			w.commit(state, tips[i])
			tips[i] = len(w.states) - 1
		}
	}
	return w
}

// TestRandomHistoriesReplayAndVerify replays generated histories, which have far more conflicts than real
// ones, and merges whose result was discarded. Every state must match its record, every merge must find its
// bases, and every block must be valid.
func TestRandomHistoriesReplayAndVerify(t *testing.T) {
	r := random.New(t)
	var excluded, edited int
	for range rounds(3) {
		w := randomHistory(r, 60)
		fs := faultfs.New()
		got := replayHistory(t, fs, w.history(t), 1+r.IntN(3))
		if len(got.Merges) != w.merged {
			t.Fatalf("%d merges, want %d", len(got.Merges), w.merged)
		}
		for i := range got.Merges {
			if m := &got.Merges[i]; !m.BasesAgree {
				t.Errorf("merge %d: bases %v, want commits %v", m.Commit, m.Account.Bases, m.KnownAs.Bases)
			}
		}
		totals := got.Totals()
		if v := verifyRepository(t, fs); v.Blocks <= 60 || v.Excluded < uint64(totals.Excluded) {
			t.Errorf("it verifies as %+v", v)
		}
		excluded, edited = excluded+totals.Excluded, edited+totals.HandEdits
	}
	if excluded == 0 || edited == 0 {
		t.Errorf("%d excluded and %d edits by hand: the histories have no conflicts", excluded, edited)
	}
}

// TestMergeOfTwoBranchesAgreesWithThreeWayCellMerge merges two branches that have never been merged before.
// Wherever a three-way merge by cell has a result, aergo must have the same one. Aergo may resolve more,
// because it sees the individual steps: for example, both sides change a row alike and one then deletes it.
// The source never recreates a deleted row, because its transactions know only the version of the old row,
// which would cause more exclusions. If the target does, an edit of the old row may wait.
func TestMergeOfTwoBranchesAgreesWithThreeWayCellMerge(t *testing.T) {
	r := random.New(t)
	clean, excluded := 0, 0
	for range rounds(40) {
		w := &caseWriter{}
		root, gone := model{}, map[string]bool{}
		for range 4 {
			root.edit(r, nil)
		}
		w.commit(root)
		var tips [2]int
		isReused := map[string]bool{}
		for side := range tips {
			for range 1 + r.IntN(4) {
				state := w.states[tips[side]].clone()
				state.edit(r, []map[string]bool{nil, gone}[side])
				for k := range root {
					if state[k] != nil && w.states[tips[side]][k] == nil {
						isReused[k] = true
					}
				}
				w.commit(state, tips[side])
				tips[side] = len(w.states) - 1
			}
		}
		w.merge(w.states[tips[0]].clone(), tips[0], tips[1])
		got := replayHistory(t, faultfs.New(), w.history(t), 1)
		m := &got.Merges[0]
		differ, waiting := m.Cells.Differ, 0
		for _, x := range m.Account.Excluded {
			if k, _ := x.Key[0].Text(); isReused[k] {
				differ = slices.DeleteFunc(differ, func(row string) bool { return strings.Contains(row, k) })
				waiting++
			}
		}
		isClean := m.Clean() || waiting > 0 && waiting == len(m.Account.Excluded)
		if len(differ) > 0 || m.Cells.Conflicts == 0 && !isClean {
			t.Errorf("%s\n%s%s", got, w.commits.String(), w.deltas.String())
		}
		if m.Cells.Conflicts == 0 {
			clean++
		}
		excluded += len(m.Account.Excluded)
	}
	if clean == 0 || excluded == 0 {
		t.Errorf("%d merges without conflict by cell, and %d excluded in all: nothing was tried", clean, excluded)
	}
}

// rounds returns the number of random trials: n, or 20 times as many when the full set of cases is replayed.
func rounds(n int) int {
	if os.Getenv(casesVariable) != "" {
		return 20 * n
	}
	return n
}
