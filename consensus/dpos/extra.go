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

func (x *Extra) layout(c *object.Coder) {
	c.Versioned(extraItems, consensus.Version)
	c.Uint(&x.Round)
	c.OptionalHash(&x.In)
	c.OptionalHash(&x.Signature)
	c.Uint(&x.MaxProduced)
	c.Uint(&x.Era)
	c.Uint(&x.MaxPrevoted)
}

// Encode returns the canonical encoding of x.
func (x *Extra) Encode() []byte { return object.Encode(make([]byte, 0, 100), x.layout) }

// DecodeExtra reads an Extra. The error wraps object.ErrMalformed.
func DecodeExtra(data []byte) (Extra, error) { return object.Decode(data, (*Extra).layout) }
