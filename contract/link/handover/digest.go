package handover

import (
	"crypto/sha256"
	"hash"

	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// minLongValueBytes is the smallest size at which a value may be stored outside its row in one ledger, and
// inside its row in another.
const minLongValueBytes = 96

// Digest is a running hash of rows. It is the same in every ledger whose rows have the same visible contents,
// however they are stored. The zero Digest has no rows.
type Digest struct {
	Rows   uint64
	hash   hash.Hash
	record []byte
}

// Add adds a row, given its encoded key and its fields as returned by table.Schema.Show. Rows must be added
// in key order.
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

// longValueName returns the reference that would replace enc if it were stored as a long value. Short values
// and existing references are returned unchanged.
func longValueName(enc []byte) []byte {
	if len(enc) < minLongValueBytes || value.IsLong(enc) {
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
