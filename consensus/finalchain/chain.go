package finalchain

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Chain holds the fixed parameters of one chain. The consensus.Protocol of an engine embeds it.
type Chain struct {
	// Verifier verifies signatures for all engines of the chain; nil for Ed25519.
	Verifier consensus.Verifier

	genesis consensus.Genesis
	seats   int
	quorum  func(delegates int) int
	first   Set // delegates at the genesis
}

// NewChain returns a chain whose first delegates are elected by e. quorum maps a number of delegates to the
// number that makes a block final. NewChain fills in Delegates, RoundSlots and Prompt of the genesis. The
// error wraps consensus.ErrInvalid.
func NewChain(g consensus.Genesis, seats int, e consensus.Electorate, quorum func(delegates int) int) (*Chain, error) {
	if seats < 1 || seats > consensus.MaxDelegates || g.SlotMillis == 0 {
		return nil, problem.Explain(fmt.Errorf("genesis: %w: %d seats and slots of %d ms", consensus.ErrInvalid, seats, g.SlotMillis),
			"the network's settings are invalid",
			"give --seats a number from 1 to 128, and --slot a time above 0, such as 250ms")
	}
	c := &Chain{seats: seats, quorum: quorum, first: e.Elect(seats)}
	if len(c.first) == 0 {
		return nil, problem.Explain(fmt.Errorf("genesis: %w: no candidate has a vote", consensus.ErrInvalid),
			"the network cannot start, because no delegate can be elected",
			"at least one candidate needs staked tokens; aergo directory show lists the candidates and their stakes")
	}

	g.Delegates, g.RoundSlots, g.Prompt = c.hash(c.first), uint64(len(c.first)), true
	c.genesis = g
	return c, nil
}

// Genesis implements consensus.Protocol.
func (c *Chain) Genesis() consensus.Genesis { return c.genesis }

// NewVerifier returns the verifier for one engine.
func (c *Chain) NewVerifier() consensus.Verifier {
	if c.Verifier != nil {
		return c.Verifier
	}
	return key.NewCache(1 << 8)
}

// Origin returns the chain's [Tip] before the first block.
func (c *Chain) Origin() Tip {
	return Tip{chain: c, ID: c.genesis.ID, Height: c.genesis.Height, Delegates: c.first, Next: c.first}
}

func (c *Chain) hash(s Set) object.Hash { return consensus.HashSet(s, c.quorum(len(s))) }

// Set holds the keys of delegates in ascending order.
type Set []key.Public

// Number returns the position of a delegate, from 1, and 0 for any other key.
func (s Set) Number(k key.Public) uint64 {
	if i, found := slices.BinarySearchFunc(s, k, consensus.CompareKeys); found {
		return uint64(i) + 1
	}
	return 0
}

// Has reports whether a key is in the set.
func (s Set) Has(k key.Public) bool { return s.Number(k) > 0 }

// readSet reads a set of at least one delegate.
func readSet(r *object.Reader) Set {
	s := consensus.ReadKeys(r, consensus.MaxDelegates)
	if len(s) == 0 {
		r.Fail("no delegates")
	}
	for i := 1; i < len(s); i++ {
		if consensus.CompareKeys(s[i-1], s[i]) >= 0 {
			r.Fail("delegate %s out of order", s[i].Short())
		}
	}
	return s
}

// maxBlockBytes bounds the size of a valid block's header and body.
const maxBlockBytes = 512 + consensus.MaxBodyBytes

// CopyBlock returns a deep copy of a received block, or nil if the block cannot be valid. Retaining the
// original would keep its whole message in memory.
func CopyBlock(b *consensus.Block) *consensus.Block {
	if b == nil || len(b.Raw)+len(b.Body) > maxBlockBytes {
		return nil
	}
	c, _ := consensus.NewBlock(bytes.Clone(b.Raw), b.Seal, bytes.Clone(b.Body)) // c is nil if decoding fails
	return c
}
