package finalchain

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// State is the state of a chain after one of its blocks: a struct that embeds a Tip. The validity of the next
// block depends on nothing else.
type State[S any] interface {
	tip() Tip
	// Apply returns the state after the next block, or an error if the block is invalid. It checks neither
	// the seal nor the content.
	Apply(*consensus.Block) (S, error)
	// Encode returns the canonical encoding.
	Encode() []byte
}

// Tip is the part of a State that all engines have.
type Tip struct {
	ID           object.Hash
	Height, Slot uint64
	Delegates    Set // delegates of the next height
	Next         Set // delegates of the height after the next

	chain *Chain
}

func (t Tip) tip() Tip { return t }

// Quorum returns how many delegates make the next block final.
func (t Tip) Quorum() int { return t.chain.quorum(len(t.Delegates)) }

// HandsOver reports whether the set of delegates changes after the next block.
func (t Tip) HandsOver() bool { return !slices.Equal(t.Delegates, t.Next) }

// Template returns the header of the next block without Content and Operations.
func (t Tip) Template(producer key.Public, slot uint64, extra []byte) consensus.Header {
	g := &t.chain.genesis
	return consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Height: t.Height + 1, Slot: slot, TimeMillis: g.StartOf(slot), Parent: t.ID,
		Delegates: t.chain.hash(t.Delegates), NextDelegates: t.chain.hash(t.Next), Producer: producer, Extra: extra,
	}
}

// AfterHeader returns the tip of the chain once b, the next block, has been added, if b elects nobody. It
// fails unless b's producer is a delegate, and b's header matches the header that [Tip.Template] gives for
// the argument extra.
func (t Tip) AfterHeader(b *consensus.Block, extra []byte) (Tip, error) {
	due := t.Template(b.Producer, b.Slot, extra)
	due.Content, due.Operations = b.Content, b.Operations
	if b.Slot < max(t.Slot, 1) || !t.Delegates.Has(b.Producer) || !bytes.Equal(due.Encode(), b.Raw) {
		return Tip{}, fmt.Errorf("block %s: %w: not the expected header for height %d", b.ID.Short(), consensus.ErrInvalid, due.Height)
	}
	return Tip{chain: t.chain, ID: b.ID, Height: b.Height, Slot: b.Slot, Delegates: t.Next, Next: t.Next}, nil
}

// After is like AfterHeader, for a block whose body must be empty or hold the next set of delegates.
func (t Tip) After(b *consensus.Block, extra []byte) (Tip, error) {
	after, err := t.AfterHeader(b, extra)
	if err != nil {
		return Tip{}, err
	}
	if body := b.EngineBody(); len(body) > 0 {
		r := object.NewReader(body)
		after.Next = readSet(r)
		if err := r.End(); err != nil {
			return Tip{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	return after, nil
}

// BeginState starts the encoding of a consensus engine's saved state, an array whose length is the argument
// items. It writes the first eight elements, and the engine appends the rest.
func (t Tip) BeginState(items int) []byte {
	b := object.AppendUint(t.chain.genesis.BeginState(items, t.ID, t.Height), t.Slot)
	return consensus.AppendKeys(consensus.AppendKeys(b, t.Delegates), t.Next)
}

// ReadTip decodes the output of BeginState, starting at the ID. It is meant for the callback of
// consensus.Genesis.DecodeState.
func (c *Chain) ReadTip(r *object.Reader) Tip {
	return Tip{chain: c, ID: r.Hash(), Height: r.Uint(), Slot: r.Uint(), Delegates: readSet(r), Next: readSet(r)}
}
