package chain

import (
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/branch/runset"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/state"
)

// verdictFixture is a verdict tree together with a model of its verdicts, by batch.
type verdictFixture struct {
	tree  VerdictTree
	model map[object.Hash]verdictMap
}

func newVerdictFixture(t *testing.T) verdictFixture {
	t.Helper()
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(t, err)
	return verdictFixture{VerdictTree{state.New(nodes, root)}, map[object.Hash]verdictMap{}}
}

// addEntries adds entries to the tree and to the model. The trees of a test share nodes.
func (d *verdictFixture) addEntries(t *testing.T, nodes *state.Overlay, entries []object.Entry, marks map[object.Hash]uint64, workers int) {
	t.Helper()
	var err error
	d.tree, err = VerdictTree{state.New(nodes, d.tree.Root())}.Add(t.Context(), nodes, entries, marks, workers)
	must.Do(t, err)
	for _, e := range entries {
		if d.model[e.Batch] == nil {
			d.model[e.Batch] = verdictMap{}
		}
		maps.Copy(d.model[e.Batch], verdictMapOf(e.Runs))
	}
}

func sampleBatches() (ids []object.Hash, marks map[object.Hash]uint64) {
	marks = map[object.Hash]uint64{}
	for i := range byte(5) {
		id := object.Sum([]byte{i})
		ids, marks[id] = append(ids, id), uint64(i)*3%4
	}
	return ids, marks
}

// randomEntries returns random entries for a block, in which no transaction occurs twice.
func randomEntries(rng *rand.Rand, ids []object.Hash) []object.Entry {
	var out []object.Entry
	for _, id := range ids {
		if rng.IntN(2) == 0 {
			continue
		}
		runs := shuffled(rng, randomRuns(rng, 1+rng.IntN(5), []uint64{3, 50, 2 * verdictSpan}[rng.IntN(3)]))
		n := rng.IntN(len(runs) + 1)
		for _, part := range [][]object.Run{runs[:n], runs[n:]} {
			if len(part) > 0 {
				out = append(out, object.Entry{Batch: id, Runs: part})
			}
		}
	}
	return out
}

// A verdict tree gives the same answers as a map of verdicts, and its root does not depend on the order in
// which they were added.
func TestAccountIsATableOfVerdicts(t *testing.T) {
	rng := random.New(t)
	ids, marks := sampleBatches()
	for range 20 {
		nodes := state.NewOverlay(nil)
		_, err := state.WriteEmpty(nodes)
		must.Do(t, err)
		a, b := newVerdictFixture(t), newVerdictFixture(t)
		for range 1 + rng.IntN(6) {
			a.addEntries(t, nodes, randomEntries(rng, ids), marks, 1+rng.IntN(4))
		}
		excluded := 0
		for id, want := range a.model {
			got, err := VerdictTree{state.New(nodes, a.tree.Root())}.Runs(t.Context(), marks[id], id)
			must.Do(t, err)
			if !slices.Equal(got, want.runs()) {
				t.Fatalf("account says %v, want %v", got, want.runs())
			}
			for _, v := range want {
				if v == object.VerdictExcluded {
					excluded++
				}
			}
		}
		must.Do(t, a.tree.EachExcluded(t.Context(), func(batch object.Hash, index uint64) error {
			if v, ok := a.model[batch][index]; !ok || v != object.VerdictExcluded {
				t.Errorf("transaction %d is %v, but listed as excluded", index, v)
			}
			excluded--
			return nil
		}))
		if excluded != 0 {
			t.Errorf("%d excluded transactions are not listed", excluded)
		}
		// Add the same verdicts to another tree, one batch at a time and in another order.
		for i := range ids {
			id := ids[(i+2)%len(ids)]
			if len(a.model[id]) > 0 {
				b.addEntries(t, nodes, []object.Entry{{Batch: id, Runs: shuffled(rng, a.model[id].runs())}}, marks, 1)
			}
		}
		if a.tree.Root() != b.tree.Root() {
			t.Fatal("the same verdicts give another root")
		}
	}
}

func TestMissingIsWhatTheTargetHasNotDecided(t *testing.T) {
	rng := random.New(t)
	ids, marks := sampleBatches()
	for range 40 {
		nodes := state.NewOverlay(nil)
		_, err := state.WriteEmpty(nodes)
		must.Do(t, err)
		a, b := newVerdictFixture(t), newVerdictFixture(t)
		for range rng.IntN(4) {
			both := randomEntries(rng, ids)
			a.addEntries(t, nodes, both, marks, 1)
			b.addEntries(t, nodes, both, marks, 1)
		}
		a.addEntries(t, nodes, randomEntries(rng, ids), marks, 1)
		b.addEntries(t, nodes, randomEntries(rng, ids), marks, 1)
		want := map[object.Hash]verdictMap{}
		for id, there := range b.model {
			for i, v := range there {
				if hasVerdict(a.model[id], i) {
					continue
				}
				if want[id] == nil {
					want[id] = verdictMap{}
				}
				want[id][i] = v
			}
		}
		target, source := VerdictTree{state.New(nodes, a.tree.Root())}, VerdictTree{state.New(nodes, b.tree.Root())}
		must.Do(t, EachMissing(t.Context(), target, source, func(e BatchVerdicts) error {
			if e.MarkHeight != marks[e.Batch] || !slices.Equal(e.Runs, want[e.Batch].runs()) {
				t.Errorf("missing are %v at mark %d, want %v at %d", e.Runs, e.MarkHeight, want[e.Batch].runs(), marks[e.Batch])
			}
			delete(want, e.Batch)
			return nil
		}))
		if len(want) != 0 {
			t.Errorf("%d batches were not reported", len(want))
		}
	}
}

func TestDamagedAccountsAreReported(t *testing.T) {
	good := verdictKey(1, object.Hash{1}, 0)
	ok := object.AppendRuns(nil, []object.Run{{First: 0, Count: 1}})
	for name, row := range map[string][2][]byte{
		"short key":       {good[:20], ok},
		"no runs":         {good, []byte{0x01}},
		"outside":         {good, object.AppendRuns(nil, []object.Run{{First: verdictSpan, Count: 1}})},
		"beyond its end":  {good, object.AppendRuns(nil, []object.Run{{First: 1, Count: verdictSpan}})},
		"of all numbers":  {good, object.AppendRuns(nil, []object.Run{{First: 0, Count: object.MaxBatchItems}})},
		"overlapping":     {good, object.AppendRuns(nil, []object.Run{{First: 0, Count: 5}, {First: 4, Count: 5}})},
		"not in order":    {good, object.AppendRuns(nil, []object.Run{{First: 10, Count: 5}, {First: 4, Count: 2}})},
		"in another span": {binary.BigEndian.AppendUint32(slices.Clone(good[:len(good)-4]), 1), ok},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := state.NewOverlay(nil)
			root, err := state.WriteEmpty(nodes)
			must.Do(t, err)
			empty := VerdictTree{state.New(nodes, root)}
			tree, err := empty.Update(t.Context(), nodes, []state.Edit{{Key: row[0], Value: row[1]}}, 1)
			must.Do(t, err)
			bad := VerdictTree{tree}
			if err := EachMissing(t.Context(), empty, bad, func(BatchVerdicts) error { return nil }); !errors.Is(err, object.ErrMalformed) {
				t.Errorf("missing: %v", err)
			}
			if err := bad.EachExcluded(t.Context(), func(object.Hash, uint64) error { return nil }); !errors.Is(err, object.ErrMalformed) {
				t.Errorf("excluded: %v", err)
			}
			if _, err := bad.Runs(t.Context(), 1, object.Hash{1}); name != "short key" && !errors.Is(err, object.ErrMalformed) {
				t.Errorf("runs: %v", err)
			}
		})
	}
}

func FuzzAccountRuns(f *testing.F) {
	f.Add(object.AppendRuns(nil, []object.Run{{First: 0, Count: 3}, {First: 3, Count: 1, Verdict: object.VerdictExcluded}}), uint64(0))
	f.Add(object.AppendRuns(nil, []object.Run{{First: 5000, Count: 1}}), uint64(1))
	f.Add(object.AppendRuns(nil, []object.Run{{First: 4000, Count: 200}}), uint64(0))
	f.Fuzz(func(t *testing.T, data []byte, span uint64) {
		span %= 1 << 32
		runs, err := decodeRuns(data, span)
		if err != nil {
			return
		}
		if string(object.AppendRuns(nil, runs)) != string(data) {
			t.Error("what was accepted is encoded otherwise")
		}
		if _, twice := runset.Overlap(runs); twice {
			t.Error("runs that overlap are accepted")
		}
		if len(runs) > 0 && (runs[0].First/verdictSpan != span || (runset.End(runs[len(runs)-1])-1)/verdictSpan != span) {
			t.Error("runs outside the span are accepted")
		}
	})
}
