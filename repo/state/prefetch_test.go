package state

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// lackingStore is a store that lacks a node.
type lackingStore struct {
	next NodeReader
	lost object.Hash
}

func (l lackingStore) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if h == l.lost {
		return nil, errNoNode(h)
	}
	return l.next.Get(ctx, h)
}

// TestReadAheadReturnsRowsBeforeMissingLeaf scans a large tree with one leaf missing at a time. The scan must
// return all rows before that leaf, and then the error. A scan that stops early must not have prefetched
// much.
func TestReadAheadReturnsRowsBeforeMissingLeaf(t *testing.T) {
	tree, store := emptyTree(t)
	var edits []Edit
	for i := range 40_000 {
		edits = append(edits, Edit{Key: fmt.Appendf(nil, "%06d", i), Value: fmt.Appendf(nil, "the value of row %d", i)})
	}
	tree = update(t, tree, store, edits, 1)
	type leaf struct {
		hash   object.Hash
		before int // number of rows before the leaf
	}
	var leaves []leaf
	rows := 0
	must.Do(t, tree.Walk(t.Context(), func(h object.Hash, level int) (bool, error) {
		if level > 0 {
			return true, nil
		}
		n, err := readNode(t.Context(), store, h)
		if err == nil {
			leaves = append(leaves, leaf{h, rows})
			rows += n.len()
		}
		return false, err
	}))
	if len(leaves) < 6*prefetchLeaves {
		t.Fatalf("%d leaves show little", len(leaves))
	}
	for i := 0; i < len(leaves); i += 7 {
		seen := 0
		err := New(lackingStore{store, leaves[i].hash}, tree.Root()).Range(t.Context(), nil, nil, func(key, _ []byte) error {
			if want := edits[seen].Key; string(key) != string(want) {
				return fmt.Errorf("row %s in place of %s", key, want)
			}
			seen++
			return nil
		})
		if !errors.Is(err, ErrNoNode) || seen != leaves[i].before {
			t.Errorf("without leaf %d there are %d rows, want %d; %v", i, seen, leaves[i].before, err)
		}
	}
	counted := &readCounter{next: store, reads: map[object.Hash]int{}}
	c := New(counted, tree.Root()).Cursor(t.Context())
	for range leaves[prefetchAfter+1].before {
		c.Next()
	}
	if c.fetching != nil {
		<-c.fetching.done
	}
	if most := prefetchAfter + 2*prefetchLeaves + 5; len(counted.reads) > most {
		t.Errorf("%d nodes were read for %d leaves, want at most %d", len(counted.reads), prefetchAfter+1, most)
	}
}
