package merge

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"aergo/branch"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/object"
	"aergo/repo/store"
)

// dag is a history of blocks that have only parents, absorbed heads and times.
type dag struct {
	chain     branch.Chain
	blocks    []branch.Block
	ancestors []map[int]bool // for each block, including the block itself
	index     map[object.Hash]int
}

// randomDAG returns a random history of n blocks. Some have no parent, most have one, and some also absorb
// another block.
func randomDAG(t testing.TB, rng *rand.Rand, n int) *dag {
	mem := memstore.New()
	d := &dag{chain: branch.Chain{Objects: mem}, index: map[object.Hash]int{}}
	w, err := mem.Begin(t.Context())
	must.Do(t, err)
	near := 2 + rng.IntN(n)
	for i := range n {
		h := &object.Header{Lineage: object.Hash{1}, Branch: object.Hash{byte(i), byte(i >> 8)}, TimeMillis: uint64(rng.IntN(3))}
		ancestors := map[int]bool{i: true}
		join := func(to *object.Hash) {
			at := max(0, i-near) + rng.IntN(min(i, near))
			up := d.blocks[at]
			*to = up.ID
			h.TimeMillis = max(h.TimeMillis, up.TimeMillis+1+uint64(rng.IntN(2)))
			for a := range d.ancestors[at] {
				ancestors[a] = true
			}
		}
		if i > 0 && rng.IntN(12) > 0 {
			join(&h.Parent)
			h.Height = 1
			if rng.IntN(3) == 0 {
				join(&h.Absorbed)
			}
		}
		id := object.Sum(h.Encode())
		must.Do(t, w.PutSealed(object.KindHeader, id, h.Encode(), []byte{1}))
		d.blocks = append(d.blocks, branch.Block{ID: id, Header: h})
		d.ancestors = append(d.ancestors, ancestors)
		d.index[id] = i
	}
	must.Do(t, w.Commit(t.Context()))
	return d
}

// bases returns the merge bases of two blocks, computed directly from the definition.
func (d *dag) bases(x, y int) map[int]bool {
	best := map[int]bool{}
	for a := range d.ancestors[x] {
		if d.ancestors[y][a] {
			best[a] = true
		}
	}
	for a := range best {
		for b := range best {
			if a != b && d.ancestors[b][a] {
				delete(best, a)
				break
			}
		}
	}
	return best
}

func TestBasesOfRandomHistories(t *testing.T) {
	rng := random.New(t)
	several, none := 0, 0
	for range tier.Rounds(t, 30) {
		d := randomDAG(t, rng, 3+rng.IntN(45))
		for x := range d.blocks {
			for y := range d.blocks {
				bases, sourceOnly, err := findBases(t.Context(), d.chain, d.blocks[x], d.blocks[y])
				must.Do(t, err)
				want := d.bases(x, y)
				if len(bases) != len(want) {
					t.Fatalf("%d and %d have %d bases, want %v", x, y, len(bases), want)
				}
				for i, b := range bases {
					if !want[d.index[b.ID]] || i > 0 && bases[i-1].TimeMillis < b.TimeMillis {
						t.Fatalf("base %d of %d and %d is %d, want %v, latest first", i, x, y, d.index[b.ID], want)
					}
				}
				switch len(want) {
				case 0:
					none++
				case 1:
				default:
					several++
				}
				for a := range d.ancestors[y] {
					if _, only := sourceOnly[d.blocks[a].ID]; only == d.ancestors[x][a] {
						t.Fatalf("is %d only in the source %d, not in %d? walk says %v", a, y, x, only)
					}
				}
				if len(sourceOnly)+countCommon(d.ancestors[x], d.ancestors[y]) != len(d.ancestors[y]) {
					t.Fatalf("%d blocks are said to be only in the source", len(sourceOnly))
				}
				is, err := IsAncestor(t.Context(), d.chain, d.blocks[x], d.blocks[y])
				must.Do(t, err)
				if is != d.ancestors[y][x] {
					t.Fatalf("IsAncestor(%d, %d) = %v", x, y, is)
				}
			}
		}
	}
	if several == 0 || none == 0 {
		t.Errorf("%d pairs with several bases, %d with none: the histories are too simple", several, none)
	}
}

func countCommon(a, b map[int]bool) (n int) {
	for x := range a {
		if b[x] {
			n++
		}
	}
	return n
}

// The cost of finding a merge base depends on how far the heads have diverged, not on the length of their
// common history.
func TestBaseDoesNotWalkTheWholeHistory(t *testing.T) {
	mem := memstore.New()
	w, err := mem.Begin(t.Context())
	must.Do(t, err)
	put := func(h object.Header, parent *branch.Block) branch.Block {
		if parent != nil {
			h.Parent, h.Height, h.TimeMillis = parent.ID, parent.Height+1, parent.TimeMillis+1
		}
		h.Lineage = object.Hash{1}
		id := object.Sum(h.Encode())
		must.Do(t, w.PutSealed(object.KindHeader, id, h.Encode(), []byte{1}))
		return branch.Block{ID: id, Header: &h}
	}
	at := put(object.Header{}, nil)
	for range 1000 {
		at = put(object.Header{}, &at)
	}
	x, y := put(object.Header{Branch: object.Hash{1}}, &at), put(object.Header{Branch: object.Hash{2}}, &at)
	counted := &readCounter{Reader: w}
	bases, err := Base(t.Context(), branch.Chain{Objects: counted}, x, y)
	must.Do(t, err)
	if len(bases) != 1 || bases[0].ID != at.ID {
		t.Fatalf("bases are %v", bases)
	}
	if counted.reads > 5 {
		t.Errorf("%d blocks were read", counted.reads)
	}
	if is, err := IsAncestor(t.Context(), branch.Chain{Objects: counted}, x, y); is || err != nil || counted.reads > 10 {
		t.Errorf("IsAncestor: %v, %v, after %d reads", is, err, counted.reads)
	}
	must.Do(t, w.Rollback())
}

func BenchmarkBase(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{100, 10_000} {
		d := randomDAG(b, rng, n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if _, err := Base(b.Context(), d.chain, d.blocks[n-1], d.blocks[n-2]); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// readCounter counts the objects that are read from a store.
type readCounter struct {
	store.Reader
	reads int
}

func (c *readCounter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	c.reads++
	return c.Reader.Get(ctx, h)
}
