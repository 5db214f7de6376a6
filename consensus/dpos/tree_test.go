package dpos

import (
	"bytes"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// follower is a node without a key that treats the content of every block as valid.
type follower struct{ *Engine }

func (f follower) step(in consensus.Input) {
	for _, out := range f.Step(in) {
		if out, ok := out.(consensus.Execute); ok {
			f.step(consensus.ExecuteResult{ID: out.Block.ID, Valid: true})
		}
	}
}

// TestHeadsAgreeWithoutAnotherBlock sends two blocks of equal rank to two nodes, and delays one block on its
// way to one node. The nodes may choose different heads at first, but must agree two slots later without
// another block.
func TestHeadsAgreeWithoutAnotherBlock(t *testing.T) {
	c, s := newChain(t, 4, 4)
	second := c.makeBlock(s, 2, 0, nil, nil)
	first := second
	for i := byte(0); bytes.Compare(first.ID[:], second.ID[:]) >= 0; i++ {
		first = c.makeBlock(s, 1, 0, nil, func(h *consensus.Header, _ *Extra) { h.Content = object.Sum([]byte{i}) })
	}
	var nodes [2]follower
	for i := range nodes {
		e, err := New(Config{Genesis: c.Genesis, Verifier: key.NewCache(4)}, nil)
		must.Do(t, err)
		nodes[i] = follower{e}
	}
	show := func(f follower, b *consensus.Block) {
		f.step(consensus.Delivery{From: 1, Message: consensus.Announce{Blocks: []*consensus.Block{b}}})
	}
	for i, want := range [][len(nodes)]object.Hash{{first.ID, c.ID}, {first.ID, second.ID}, {first.ID, second.ID}, {first.ID, first.ID}} {
		slot := uint64(i + 1)
		for _, f := range nodes {
			f.step(consensus.Tick{NowMillis: c.StartOf(slot)})
		}
		switch slot {
		case 1:
			show(nodes[0], first)
		case 2:
			show(nodes[0], second)
			show(nodes[1], second)
			show(nodes[1], first)
		}
		for j, f := range nodes {
			if got := f.Status().Head; got != want[j] {
				t.Errorf("slot %d: the head of node %d is %s, want %s", slot, j, got.Short(), want[j].Short())
			}
		}
	}
}
