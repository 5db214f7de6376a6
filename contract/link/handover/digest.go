package handover

import (
	"crypto/sha256"
	"hash"

	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// namedBytes is the size from which on a value may be stored by itself in one ledger, and in its row in
// another.
const namedBytes = 96

// Digest is the hash of some rows. It is the same in each ledger that shows them alike. The zero Digest has
// no rows.
type Digest struct {
	Rows   uint64
	hash   hash.Hash
	record []byte
}

// Add adds a row, by its encoded key and its fields as table.Schema.Show has them. Rows come in the order of
// keys.
func (d *Digest) Add(tuple, shown []byte) {
	if d.hash == nil {
		d.hash = sha256.New()
	}

	d.record = object.AppendUint(object.AppendBytes(d.record[:0], tuple), uint64(table.FieldCount(shown)))
	for name, enc := range table.Fields(shown) {
		d.record = object.AppendBytes(object.AppendBytes(d.record, name), longValueName(enc))
	}
	d.hash.Write(d.record)
	d.Rows++
}

// longValueName returns the name that a value has, or would have, as a long one. Others stay as they are.
func longValueName(enc []byte) []byte {
	if len(enc) < namedBytes || value.IsLong(enc) {
		return enc
	}
	if name, err := value.AppendLong(nil, enc, func(object.Hash, []byte) error { return nil }); err == nil {
		return name
	}
	return enc
}

// Sum returns the hash of the rows so far.
func (d *Digest) Sum() object.Hash {
	if d.hash == nil {
		return object.Sum(nil)
	}
	return object.Hash(d.hash.Sum(nil))
}
