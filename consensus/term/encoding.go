package term

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// MaxRollBytes is the maximum size of an encoded [Roll], the record of terms and seats.
const MaxRollBytes = 8 << 20

const (
	rollItems    = 15
	maxNameBytes = 256
)

// Encode returns the canonical encoding of r, and nil if r is nil.
func (r *Roll) Encode() []byte {
	if r == nil {
		return nil
	}
	return object.Encode(make([]byte, 0, 128+96*len(r.Records)), r.layout)
}

// DecodeRoll decodes the result of Roll.Encode, which may be empty. The error wraps object.ErrMalformed.
func DecodeRoll(data []byte) (*Roll, error) {
	if len(data) == 0 {
		return nil, nil
	}
	return object.DecodeNew(data, (*Roll).layout)
}

func (r *Roll) layout(c *object.Coder) {
	c.Versioned(rollItems, consensus.Version)
	c.Uint(&r.Length)
	c.Bool(&r.BySlot)
	c.Uint(&r.Term)
	c.Uint(&r.End)
	codeRecords(c, &r.Records)
	c.Uint(&r.Ended.Term)
	c.Hash(&r.Ended.Seed)
	codeRecords(c, &r.Ended.Records)

	c.List(&r.Ranking, MaxRanking, func(name *string) { c.Text(name, maxNameBytes) })
	c.UintMax(&r.Seats, consensus.MaxDelegates)
	c.Bool(&r.Elected)
	c.List(&r.Seated, consensus.MaxDelegates, c.Key)
	c.List(&r.Convicted, maxConvicted, c.Key)
	c.List(&r.Unreported, maxConvicted, c.Key)

	if r.Length == 0 {
		c.Fail("terms have no length")
	}
}

func codeRecords(c *object.Coder, all *[]Record) {
	for _, r := range c.Elements(all, maxRecords) {
		c.Array(5)
		c.Key(&r.Key)
		c.Uint(&r.Made)
		c.Uint(&r.Missed)
		c.Uint(&r.Originated)
		c.Bool(&r.Convicted)
	}
}

// Commit returns the hash that a block's content carries. The hash covers the consensus engine's state and
// the [Roll] r, both as they are after the block's parent. If r is nil, it is the hash of the state alone.
func Commit(state []byte, r *Roll) object.Hash {
	if r == nil {
		return object.Sum(state)
	}
	b := object.AppendHash(object.AppendArray(nil, 2), object.Sum(state))
	return object.Sum(object.AppendHash(b, object.Sum(r.Encode())))
}
