package branch

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/branch/chain"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/store"
)

// readCounter counts how often each object is read.
type readCounter struct {
	store.Reader
	reads map[object.Hash]int
}

func (c readCounter) Get(ctx context.Context, id object.Hash) ([]byte, error) {
	c.reads[id]++
	return c.Reader.Get(ctx, id)
}

// A height index reads each block at most once, for any number of lookups in any order.
func TestLineReadsBlocksOnce(t *testing.T) {
	b := newTestLedger(t, 1)
	blocks := []Block{b.root}
	for i := range 40 {
		blocks = append(blocks, b.commit(blocks[i], put(fmt.Sprint(i))))
	}
	reads := map[object.Hash]int{}
	head := blocks[len(blocks)-1]
	l := chain.NewHeightIndex(Chain{Objects: readCounter{b.mem, reads}}, head)
	random := random.New(t)
	for range 400 {
		want := blocks[random.IntN(len(blocks))]
		got, err := l.At(t.Context(), want.Height)
		must.Do(t, err)
		if got != want.ID {
			t.Fatalf("height %d: %s, not %s", want.Height, got.Short(), want.ID.Short())
		}
	}
	for id, n := range reads {
		if n > 1 {
			t.Errorf("block %s was read %d times", id.Short(), n)
		}
	}
	if _, err := l.At(t.Context(), head.Height+1); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("above the head: %v", err)
	}
}
