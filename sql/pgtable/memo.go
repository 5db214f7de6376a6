package pgtable

import (
	"encoding/binary"

	"aergo/sql/pgtype"
)

// memo caches the decoded forms of a column's recent short values. Most columns repeat their values, and a
// cache hit costs much less than parsing and allocating the value again.
type memo struct {
	entries      []memoEntry // nil while the search is short, and once the values have proved not to repeat
	seen, missed int
}

type memoEntry struct {
	key   [2]uint64 // the encoded value, which states its own length, padded with zeros
	value pgtype.Value
}

const (
	memoBits       = 10
	memoAfterRows  = 512  // the number of values decoded before the cache is allocated
	memoTrialRows  = 8192 // after this many values, the cache is dropped if most of them missed
	maxMemoedBytes = 16
)

// decode is like pgtype.Decode, for values of one type.
func (m *memo) decode(t pgtype.Type, enc []byte) (pgtype.Value, bool) {
	m.seen++
	switch {
	case m.seen == memoAfterRows:
		m.entries = make([]memoEntry, 1<<memoBits)
	case m.seen == memoTrialRows && m.missed > memoTrialRows*2/3:
		m.entries = nil
	}
	if m.entries == nil || len(enc) > maxMemoedBytes {
		return pgtype.Decode(t, enc)
	}

	var padded [maxMemoedBytes]byte
	copy(padded[:], enc)
	key := [2]uint64{binary.LittleEndian.Uint64(padded[:]), binary.LittleEndian.Uint64(padded[8:])}
	const spread = 0x9e3779b97f4a7c15 // Fibonacci hashing
	entry := &m.entries[(key[0]*spread+key[1])*spread>>(64-memoBits)]
	if entry.key == key && entry.value != nil {
		return entry.value, true
	}

	m.missed++
	v, ok := pgtype.Decode(t, enc)
	*entry = memoEntry{key, v}
	return v, ok
}
