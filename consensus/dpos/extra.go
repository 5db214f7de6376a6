package dpos

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// Extra is this engine's part of a header, stored in Header.Extra. Validators can check every field except
// MaxProduced, whose true value only the producer knows. But a producer that understates it signs two headers
// that together prove the lie: see the function conflicts.
type Extra struct {
	Round       uint64
	In          object.Hash // in-value revealed; zero in a producer's later blocks of a round
	Signature   object.Hash // In xor all Signatures of the previous round; zero if In is zero
	MaxProduced uint64      // highest earlier slot in which the producer made a block on any fork
	Era         uint64      // completed handovers between sets of delegates, as of the parent
	MaxPrevoted uint64      // slot of the highest block with a quorum of prevotes in this era, as of the parent
}

const extraItems = 7

func (x *Extra) rank() rank { return rank{era: x.Era, prevoted: x.MaxPrevoted} }

// Encode returns the canonical encoding of x.
func (x *Extra) Encode() []byte {
	b := object.AppendArray(make([]byte, 0, 100), extraItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendUint(b, x.Round)
	b = object.AppendOptionalHash(b, x.In)
	b = object.AppendOptionalHash(b, x.Signature)
	b = object.AppendUint(b, x.MaxProduced)
	b = object.AppendUint(b, x.Era)
	return object.AppendUint(b, x.MaxPrevoted)
}

// DecodeExtra reads an Extra. The error wraps object.ErrMalformed.
func DecodeExtra(data []byte) (Extra, error) {
	r := object.NewReader(data)
	r.ArrayOf(extraItems)
	consensus.ReadVersion(r)
	x := Extra{
		Round: r.Uint(), In: r.OptionalHash(), Signature: r.OptionalHash(), MaxProduced: r.Uint(), Era: r.Uint(), MaxPrevoted: r.Uint(),
	}
	return x, r.End()
}
