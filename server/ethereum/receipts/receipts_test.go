package receipts

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// tree is a tree of blocks with their receipts. It is also the reference model for the index, and answers
// queries by scanning all blocks.
type tree struct {
	blocks   map[object.Hash]branch.Block
	receipts map[object.Hash][]Receipt
	reads    int // number of calls to Receipts
}

func newTree() *tree {
	return &tree{blocks: map[object.Hash]branch.Block{}, receipts: map[object.Hash][]Receipt{}}
}

func (w *tree) Block(_ context.Context, id object.Hash) (branch.Block, error) {
	return w.blocks[id], nil
}

func (w *tree) Receipts(_ context.Context, b branch.Block) ([]Receipt, error) {
	w.reads++
	if _, isHere := w.receipts[b.ID]; !isHere {
		return nil, ErrPruned
	}
	return w.receipts[b.ID], nil // not a copy: the index fills in fields that the model needs
}

// addBlock adds a child of parent with the given receipts. The first block has a zero parent.
func (w *tree) addBlock(parent branch.Block, all ...Receipt) branch.Block {
	b := branch.Block{ID: object.Sum(fmt.Append(nil, len(w.blocks))), Header: &object.Header{Parent: parent.ID}}
	if parent.Header != nil {
		b.Height = parent.Height + 1
	}
	w.blocks[b.ID], w.receipts[b.ID] = b, all
	return b
}

// chain returns the IDs of the blocks from the first block to head.
func (w *tree) chain(head object.Hash) []object.Hash {
	if head.IsZero() {
		return nil
	}
	return append(w.chain(w.blocks[head].Parent), head)
}

func (w *tree) logs(blocks []object.Hash, f Filter) []Log {
	all := []Log{}
	for _, id := range blocks {
		for _, r := range w.receipts[id] {
			all = append(all, r.Logs...)
		}
	}
	return slices.DeleteFunc(all, func(l Log) bool {
		lacks := len(f.Addresses) > 0 && !slices.Contains(f.Addresses, l.Address)
		for i, choices := range f.Topics {
			lacks = lacks || i >= len(l.Topics) || len(choices) > 0 && !slices.Contains(choices, l.Topics[i])
		}
		return lacks
	})
}

func randomList[T any](rng *rand.Rand, most int, one func() T) (all []T) {
	for range rng.IntN(most + 1) {
		all = append(all, one())
	}
	return all
}

func open(t *testing.T) *Index {
	x, err := Open(t.TempDir(), nil)
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, x.Close()) })
	return x
}

// The index gives the same answers as a scan while the head advances, forks and rewinds, with the same
// transactions on several chains.
func TestIndexAnswersAsAWalk(t *testing.T) {
	rng, w, x := random.New(t), newTree(), open(t)
	address := func() wire.Address { return wire.Address{byte(rng.IntN(3))} }
	topic := func() wire.Hash { return wire.Hash{byte(rng.IntN(3))} }
	log := func() Log { return Log{Address: address(), Topics: randomList(rng, 4, topic), Data: wire.Bytes{}} }

	heads := []branch.Block{w.addBlock(branch.Block{})}
	for round := range 120 {
		earlier := heads[len(heads)-1]
		head := earlier
		if rng.IntN(8) == 0 {
			head = heads[max(0, len(heads)-1-rng.IntN(10))]
		}
		for range rng.IntN(3) {
			all := randomList(rng, 2, func() Receipt { return Receipt{Logs: randomList(rng, 2, log)} })
			for i := range all {
				all[i].Hash = wire.Hash{byte(head.Height), byte(i)}
			}
			head = w.addBlock(head, all...)
		}
		heads = append(heads, head)

		f := Filter{randomList(rng, 2, address), randomList(rng, 2, func() []wire.Hash { return randomList(rng, 2, topic) })}
		must.Do(t, x.Use(t.Context(), w, head, func(c *Chain) error {
			w.checkChain(t, rng, c, f)
			if round > 0 {
				w.checkSince(t, c, f, earlier.ID)
			}
			return nil
		}))
	}
	if w.reads != len(w.blocks) {
		t.Errorf("%d blocks were read %d times", len(w.blocks), w.reads)
	}
}

func (w *tree) checkChain(t *testing.T, rng *rand.Rand, c *Chain, f Filter) {
	chain := w.chain(c.head.ID)
	last := rng.IntN(len(chain))
	first := rng.IntN(last + 1)
	if got, err := c.At(uint64(last)); got != chain[last] {
		t.Fatalf("the block at %d is %s, want %s: %v", last, got, chain[last], err)
	}

	got, err := c.Logs(f, uint64(first), uint64(last))
	if want := w.logs(chain[first:last+1], f); !reflect.DeepEqual(got, want) {
		t.Fatalf("%v from %d to %d picks %d logs, want %d: %v", f, first, last, len(got), len(want), err)
	}

	found, err := c.Find(wire.Hash{byte(last - 1), 1})
	must.Do(t, err)
	if isThere := len(w.receipts[chain[last]]) > 1; (found != nil) != isThere || isThere && found.Block != wire.Hash(chain[last]) {
		t.Fatalf("the second transaction at %d is %+v", last, found)
	}
}

func (w *tree) checkSince(t *testing.T, c *Chain, f Filter, earlier object.Hash) {
	now, before := w.chain(c.head.ID), w.chain(earlier)
	shared := 0
	for shared < min(len(now), len(before)) && now[shared] == before[shared] {
		shared++
	}
	if has, err := c.Has(earlier); has != (shared == len(before)) {
		t.Fatalf("the chain has the earlier head: %v, %v", has, err)
	}

	removed, first, err := c.Since(f, earlier)
	if want := w.logs(before[shared:], f); int(first) != shared || len(removed) != len(want) || len(want) > 0 && !removed[0].Removed {
		t.Fatalf("%d logs are removed, and height %d is new; want %d and %d: %v", len(removed), first, len(want), shared, err)
	}
}

// A filter with a rare topic and a common address reads only the topic's entries, and an old block is reached
// in a few links.
func TestCostFollowsTheAnswer(t *testing.T) {
	w, x := newTree(), open(t)
	head := w.addBlock(branch.Block{})
	for i := range 1000 {
		head = w.addBlock(head, Receipt{Logs: []Log{{Topics: []wire.Hash{wire.Hash(wire.BigOf(uint64(i)))}}}})
	}
	head = w.addBlock(head, Receipt{Logs: make([]Log, MaxLogs)})

	must.Do(t, x.Use(t.Context(), w, head, func(c *Chain) error {
		f := Filter{Addresses: []wire.Address{{}}, Topics: [][]wire.Hash{{wire.Hash(wire.BigOf(3))}}}
		if all, err := c.rarest(f.conditions(), 0, head.Height); len(all) != 1 {
			t.Errorf("%d candidates for one log: %v", len(all), err)
		}

		links := 0
		for at := (blockRef{head.ID, head.Height}); at.Height > 0; links++ {
			l, err := c.readLink(at.ID)
			must.Do(t, err)
			at = l.Jump
		}
		if links > 10 {
			t.Errorf("%d links lead back %d blocks", links, head.Height)
		}

		if _, err := c.Logs(Filter{}, head.Height-1, head.Height); !errors.Is(err, ErrTooMany) {
			t.Errorf("one log more than MaxLogs: %v", err)
		}
		return nil
	}))
}

func TestPrunedBlocksAreNotTakenForEmpty(t *testing.T) {
	w := newTree()
	pruned := w.addBlock(w.addBlock(branch.Block{}))
	delete(w.receipts, pruned.ID)
	head := w.addBlock(pruned, Receipt{Logs: []Log{{Topics: []wire.Hash{}, Data: wire.Bytes{}}}})

	must.Do(t, open(t).Use(t.Context(), w, head, func(c *Chain) error {
		_, ofBlock := c.Receipts(pruned.ID)
		_, ofOne := c.Receipt(pruned.ID, 0)
		_, ofLogs := c.Logs(Filter{}, 0, head.Height)
		for _, err := range []error{ofBlock, ofOne, ofLogs} {
			if !errors.Is(err, ErrPruned) {
				t.Errorf("a pruned block: %v", err)
			}
		}
		logs, err := c.Logs(Filter{}, head.Height, head.Height)
		if len(logs) != 1 {
			t.Errorf("the block after it has the logs %v", logs)
		}
		return err
	}))
}
