package ancestry

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// graph holds blocks in memory, and counts how many are read.
type graph struct {
	t       *testing.T
	blocks  map[object.Hash]Block
	heights map[object.Hash]uint64
	all     []Block
	reads   int
}

func newGraph(t *testing.T) *graph {
	return &graph{t: t, blocks: map[object.Hash]Block{}, heights: map[object.Hash]uint64{}}
}

func (g *graph) read(_ context.Context, id object.Hash) (Block, error) {
	g.reads++
	b, ok := g.blocks[id]
	if !ok {
		return b, fmt.Errorf("no block %s", id.Short())
	}
	return b, nil
}

// add gives b an ID, and shortcuts if hasShortcuts is set, adds it to the graph and returns it.
func (g *graph) add(b Block, hasShortcuts bool) Block {
	b.ID = object.Sum(fmt.Append(nil, len(g.all)))
	if !b.Parent.IsZero() {
		g.heights[b.ID] = g.heights[b.Parent] + 1
	}
	if hasShortcuts {
		var err error
		b.Shortcuts, err = NewShortcuts(g.t.Context(), g.read, b, g.heights[b.ID])
		must.Do(g.t, err)
	}
	g.blocks[b.ID] = b
	g.all = append(g.all, b)
	return b
}

// ancestors returns the heads and all their ancestors. It is the reference model: it follows every edge, and
// uses no shortcut.
func (g *graph) ancestors(heads ...object.Hash) map[object.Hash]bool {
	found := map[object.Hash]bool{}
	for ; len(heads) > 0; heads = heads[1:] {
		if id := heads[0]; !id.IsZero() && !found[id] {
			found[id] = true
			heads = append(heads, g.blocks[id].Parent, g.blocks[id].Absorbed)
		}
	}
	return found
}

// filter returns the blocks of set for which keep is true.
func filter(set map[object.Hash]bool, keep func(object.Hash) bool) map[object.Hash]bool {
	out := maps.Clone(set)
	maps.DeleteFunc(out, func(id object.Hash, _ bool) bool { return !keep(id) })
	return out
}

func idsOf(blocks ...Block) map[object.Hash]bool {
	ids := map[object.Hash]bool{}
	for _, b := range blocks {
		ids[b.ID] = true
	}
	return ids
}

// randomGraph makes four branches that fork and merge. Their clocks differ, so that blocks of different
// branches can have the same time, and the first blocks are of an edition without shortcuts.
func randomGraph(t *testing.T, r *rand.Rand) *graph {
	g := newGraph(t)
	root := g.add(Block{TimeMillis: 1}, false)
	heads := [...]Block{root, root, root, g.add(Block{TimeMillis: 1}, false)}
	mergeEvery, opaqueEvery, upgrade := 2+r.IntN(60), 1+r.IntN(200), r.IntN(100)
	for i := range 700 {
		at := max(0, r.IntN(10)-6)
		if at > 0 && r.IntN(30) == 0 {
			heads[at] = g.all[r.IntN(len(g.all))]
		}
		b := Block{Parent: heads[at].ID, IsOpaque: r.IntN(opaqueEvery) == 0}
		if b.IsOpaque && r.IntN(20) > 0 {
			b.OpaqueRows = NewRowSet(fmt.Sprint(r.IntN(9)), fmt.Sprint(r.IntN(99)))
		}
		b.TimeMillis = max(heads[at].TimeMillis+1, uint64(r.IntN(2)*i))
		if other := heads[r.IntN(len(heads))]; r.IntN(mergeEvery) == 0 {
			b.Absorbed = other.ID
			b.TimeMillis = max(b.TimeMillis, other.TimeMillis+1)
		}
		heads[at] = g.add(b, i >= upgrade)
	}
	return g
}

func TestShortcutsDescribeTheirRegions(t *testing.T) {
	random.Each(t, 4, func(t *testing.T, seed uint64) {
		g := randomGraph(t, rand.New(rand.NewPCG(seed, 0)))
		for _, b := range g.all {
			for i, got := range b.Shortcuts.Decode() {
				want := Shortcut{To: b.ID, SinceMillis: b.TimeMillis}
				for range Span(i) {
					want.To = g.blocks[want.To].Parent
				}
				before := g.ancestors(want.To)
				for id := range filter(g.ancestors(b.ID), func(id object.Hash) bool { return !before[id] }) {
					want.extend(regionOf(g.blocks[id]))
				}
				if got != want {
					t.Fatalf("shortcut %d at height %d is %+v, want %+v", i, g.heights[b.ID], got, want)
				}
			}
		}
	})
}

func TestShortcutsChangeNoAnswer(t *testing.T) {
	random.Each(t, 4, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		g := randomGraph(t, r)
		for range 60 {
			g.checkPair(g.all[r.IntN(len(g.all))], g.all[r.IntN(len(g.all))])
		}
	})
}

// checkPair compares the walks from two heads with the model.
func (g *graph) checkPair(a, b Block) {
	t, ctx := g.t, g.t.Context()
	ofA, ofB := g.ancestors(a.ID), g.ancestors(b.ID)
	shared := filter(ofB, func(id object.Hash) bool { return ofA[id] })
	onlyB := filter(ofB, func(id object.Hash) bool { return !ofA[id] })
	best := maps.Clone(shared)
	for id := range shared {
		delete(best, g.blocks[id].Parent)
		delete(best, g.blocks[id].Absorbed)
	}

	common, alone, err := Common(ctx, g.read, Head{Block: a}, Head{Block: b})
	must.Do(t, err)
	if !maps.Equal(idsOf(common...), best) || !maps.EqualFunc(alone, onlyB, func(Block, bool) bool { return true }) {
		t.Fatalf("%d common and %d alone, want %d and %d", len(common), len(alone), len(best), len(onlyB))
	}
	row := NewRowSet(fmt.Sprint(a.TimeMillis % 12))
	opaque, err := Opaque(ctx, g.read, b, a, fmt.Sprint(a.TimeMillis%12))
	must.Do(t, err)
	mayHave := func(id object.Hash) bool {
		rows := g.blocks[id].OpaqueRows
		return g.blocks[id].IsOpaque && (rows == AnyRow || strings.Contains(string(rows), string(row)))
	}
	if want := filter(onlyB, mayHave); !maps.Equal(idsOf(opaque...), want) {
		t.Fatalf("%d opaque blocks, want %d", len(opaque), len(want))
	}
	is, err := IsAncestor(ctx, g.read, a, b)
	must.Do(t, err)
	if is != ofB[a.ID] {
		t.Fatalf("IsAncestor is %v", is)
	}
}

func TestAMalformedListHasNoShortcuts(t *testing.T) {
	list := EncodeShortcuts(Shortcut{SinceMillis: 1}, Shortcut{HasOpaque: true})
	for n := range len(list) {
		if got := list[:n].Decode(); got != nil {
			t.Errorf("%d of %d bytes have the shortcuts %+v", n, len(list), got)
		}
	}
}

func TestWalksSkipTheHistorySinceAnOldFork(t *testing.T) {
	g, ctx := newGraph(t), t.Context()
	var head, old Block
	for i := range uint64(10_000) {
		next := Block{Parent: head.ID, TimeMillis: 2*i + 2, IsOpaque: i == 5000}
		if i%10 == 9 { // a short branch is merged
			next.Absorbed = g.add(Block{Parent: head.Parent, TimeMillis: 2*i + 1}, true).ID
		}
		head = g.add(next, true)
		if i == 5 {
			old = head
		}
	}
	source := g.add(Block{Parent: old.ID, TimeMillis: head.TimeMillis + 1}, true)

	for name, walk := range map[string]func() (bool, error){
		"Common": func() (bool, error) {
			common, _, err := Common(ctx, g.read, Head{Block: head}, Head{Block: source})
			return len(common) == 1 && common[0].ID == old.ID, err
		},
		"Opaque": func() (bool, error) {
			opaque, err := Opaque(ctx, g.read, head, source)
			return len(opaque) == 1, err
		},
		"IsAncestor": func() (bool, error) { return IsAncestor(ctx, g.read, old, head) },
	} {
		g.reads = 0
		if isRight, err := walk(); err != nil || !isRight || g.reads > 200 {
			t.Errorf("%s: right is %v after %d reads, %v", name, isRight, g.reads, err)
		}
	}
}

func TestTooManyRowsStandForAnyRow(t *testing.T) {
	var keys []string
	for i := range maxShortcutRows {
		keys = append(keys, fmt.Sprint(i))
	}
	full, other := NewRowSet(keys...), NewRowSet("other")
	if full.union(NewRowSet(keys[7])) != full || full.mayOverlap(other) || full.union(other) != AnyRow || !AnyRow.mayOverlap(other) {
		t.Error("a full set is wrong, or does not overflow")
	}
	longest := EncodeShortcuts(slices.Repeat([]Shortcut{{SinceMillis: 1 << 62, HasOpaque: true, OpaqueRows: full}}, maxShortcuts)...)
	if len(longest) > object.MaxExtensionBytes || len(longest.Decode()) != maxShortcuts {
		t.Errorf("the longest list has %d bytes", len(longest))
	}
}
