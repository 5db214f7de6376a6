package dpos

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// Promise records a delegate's latest block, so that even after a crash it produces no block in that slot or
// an earlier one, and none on a chain of lower rank. It is synced before the block is sent. The block is part
// of the same record, because a promise without its block would bind the delegate to a rank that no chain
// has.
type Promise struct {
	Slot     uint64 // highest slot in which the delegate made a block
	Era      uint64 // Extra.Era of that block
	Prevoted uint64 // Extra.MaxPrevoted of that block
	Block    []byte // the block, as written by Block.Encode; may be empty
}

func (p Promise) rank() rank { return rank{era: p.Era, prevoted: p.Prevoted} }

// Encode returns the canonical encoding of p.
func (p Promise) Encode() []byte {
	b := object.AppendArray(make([]byte, 0, len(p.Block)+32), 5)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendUint(b, p.Slot)
	b = object.AppendUint(b, p.Era)
	b = object.AppendUint(b, p.Prevoted)
	return object.AppendBytes(b, p.Block)
}

// DecodePromise reads a promise. The error wraps object.ErrMalformed.
func DecodePromise(data []byte) (Promise, error) {
	r := object.NewReader(data)
	r.ArrayOf(5)
	consensus.ReadVersion(r)
	p := Promise{Slot: r.Uint(), Era: r.Uint(), Prevoted: r.Uint(), Block: r.Bytes(consensus.MaxBlockBytes)}
	return p, r.End()
}
