package dpos

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// VoteState records a delegate's latest block. It ensures that even after a crash, the delegate produces no
// block in that slot or an earlier slot, and none on a chain that ranks lower in the fork choice. It is
// synced to disk before the block is sent. The block is part of the same record, because if the block were
// lost, the delegate would be bound to a rank that no existing chain has.
type VoteState struct {
	Slot     uint64 // highest slot in which the delegate made a block
	Era      uint64 // Extra.Era of that block
	Prevoted uint64 // Extra.MaxPrevoted of that block
	Block    []byte // the block, as written by Block.Encode; may be empty
}

func (p VoteState) rank() rank { return rank{era: p.Era, prevoted: p.Prevoted} }

func (p *VoteState) layout(c *object.Coder) {
	c.Versioned(5, consensus.Version)
	c.Uint(&p.Slot)
	c.Uint(&p.Era)
	c.Uint(&p.Prevoted)
	c.Bytes(&p.Block, consensus.MaxBlockBytes)
}

// Encode returns the canonical encoding of p.
func (p VoteState) Encode() []byte { return object.Encode(make([]byte, 0, len(p.Block)+32), p.layout) }

// DecodeVoteState reads a VoteState. The error wraps object.ErrMalformed.
func DecodeVoteState(data []byte) (VoteState, error) { return object.Decode(data, (*VoteState).layout) }
