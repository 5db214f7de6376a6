package state

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

func graftKey(i int) []byte { return fmt.Appendf(nil, "%07d", i) }

// editsBetween returns random edits for a share of the keys from lo up to hi.
func editsBetween(r *rand.Rand, lo, hi int, share, deletes float64) (edits []Edit) {
	size := []int{2, 40, 400}[r.IntN(3)]
	for i := lo; i < hi; i++ {
		if r.Float64() < share {
			edits = append(edits, Edit{Key: graftKey(i), Value: bytesOf(r, 1+r.IntN(size)), Delete: r.Float64() < deletes})
		}
	}
	return edits
}

func TestGraftGivesTheTreeThatUpdateGives(t *testing.T) {
	const keys = 6000
	first := random.Seed(t)
	for seed := first; seed < first+60; seed++ {
		r := rand.New(rand.NewPCG(seed, 0))
		share := func() float64 { return []float64{0, 0.002, 0.3, 1, 1}[r.IntN(5)] }
		deletes := func() float64 { return []float64{0, 0, 0.5, 1}[r.IntN(4)] }
		base, store := emptyTree(t)
		base = update(t, base, store, editsBetween(r, 0, keys, share(), 0), 1)

		lo, hi := r.IntN(keys/2)*r.IntN(2), keys-r.IntN(keys/2)*r.IntN(2)
		theirs := editsBetween(r, lo, hi, share(), deletes())
		source := update(t, base, store, theirs, 1)
		ours := append(editsBetween(r, 0, lo, share(), deletes()), editsBetween(r, hi, keys, share(), deletes())...)
		target := update(t, base, store, ours, 1)

		got, err := target.Graft(t.Context(), store, base, source, Span{From: graftKey(lo), To: graftKey(hi)}, 2)
		must.Do(t, err)
		must.Do(t, got.Range(t.Context(), nil, nil, func(_, _ []byte) error { return nil }))
		if want := update(t, target, store, theirs, 1); got.Root() != want.Root() {
			t.Fatalf("seed %d: Graft gives the root %s, and Update %s", seed, got.Root().Short(), want.Root().Short())
		}
	}
}

type graftReader struct {
	NodeReader
	reads atomic.Int64
}

func (c *graftReader) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	c.reads.Add(1)
	return c.NodeReader.Get(ctx, h)
}

func TestGraftReadsFewLeaves(t *testing.T) {
	const keys = 60000
	rows := func(lo, hi int, value string) (edits []Edit) {
		for i := lo; i < hi; i++ {
			edits = append(edits, Edit{Key: graftKey(i), Value: fmt.Appendf(nil, "%100s", value)})
		}
		return edits
	}
	base, store := emptyTree(t)
	base = update(t, base, store, rows(0, keys, "base"), 1)
	target, source := update(t, base, store, rows(0, 100, "ours"), 1), update(t, base, store, rows(100, keys, "theirs"), 1)
	leaves := int64(0)
	must.Do(t, source.Walk(t.Context(), func(_ object.Hash, level int) (bool, error) {
		if level == 0 {
			leaves++
		}
		return true, nil
	}))

	counted := &graftReader{NodeReader: store}
	_, err := New(counted, target.Root()).
		Graft(t.Context(), store, New(counted, base.Root()), New(counted, source.Root()), Span{From: graftKey(100)}, 1)
	must.Do(t, err)
	if reads := counted.reads.Load(); reads > leaves/4 {
		t.Errorf("Graft read %d nodes for %d leaves", reads, leaves)
	}
}
