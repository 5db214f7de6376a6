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
	b = appendOptional(b, x.In)
	b = appendOptional(b, x.Signature)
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
		Round: r.Uint(), In: readOptional(r), Signature: readOptional(r), MaxProduced: r.Uint(), Era: r.Uint(), MaxPrevoted: r.Uint(),
	}
	return x, r.End()
}

// appendOptional writes a hash, or an empty byte string if it is zero.
func appendOptional(b []byte, h object.Hash) []byte {
	if h.IsZero() {
		return object.AppendBytes(b, nil)
	}
	return object.AppendHash(b, h)
}

func readOptional(r *object.Reader) object.Hash {
	b := r.Bytes(object.HashSize)
	if r.Err() != nil || len(b) == 0 {
		return object.Hash{}
	}
	if len(b) != object.HashSize || object.Hash(b).IsZero() {
		r.Fail("optional hash is neither empty nor a hash")
		return object.Hash{}
	}
	return object.Hash(b)
}
