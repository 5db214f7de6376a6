package columns

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// The encodings of a column's values.
const (
	asPlain       = 0
	asDifferences = 1
	asDictionary  = 2
)

const (
	fewValues  = 16   // shorter columns are not encoded
	maxEntries = 4096 // maximum size of a dictionary
	byteValues = 256
)

// deltaEncode replaces numbers by their differences if most differences are small, as with consecutive keys.
// It reports whether it did.
func deltaEncode(values []byte) bool {
	if !isNearlySequential(values) {
		return false
	}
	first, last := byte(0), uint64(0)
	for i := 0; i < len(values); {
		n, _ := digits(values[i])
		at := values[i+1 : i+1+n]
		v := number(at)
		if values[i] == first {
			setNumber(at, v-last)
		}
		first, last = values[i], v
		i += 1 + n
	}
	return true
}

// deltaDecode is the inverse of deltaEncode.
func deltaDecode(values []byte) {
	first, last := byte(0), uint64(0)
	for i := 0; i < len(values); {
		n, ok := digits(values[i])
		if !ok || n > len(values)-i-1 {
			return // the column is damaged, which Join will detect
		}
		at := values[i+1 : i+1+n]
		if values[i] == first {
			setNumber(at, number(at)+last)
		}
		first, last = values[i], number(at)
		i += 1 + n
	}
}

// isNearlySequential reports whether all values are numbers, and most are slightly above their predecessors.
func isNearlySequential(values []byte) bool {
	near, count := 0, 0
	first, last := byte(0), uint64(0)
	for i := 0; i < len(values); {
		n, ok := digits(values[i])
		if !ok {
			return false
		}
		v := number(values[i+1 : i+1+n])
		if values[i] == first && n > 0 && v > last && v-last < 1<<(8*n-4) {
			near++
		}
		first, last = values[i], v
		count++
		i += 1 + n
	}
	return count >= fewValues && 2*near > count
}

// digits returns the number of bytes that follow the first byte of a CBOR item that counts as a number: an
// integer, or a byte string of at most 8 bytes. ok is false for other CBOR items.
func digits(first byte) (n int, ok bool) {
	arg := first & 31
	switch first >> 5 {
	case 0, 1:
		if arg < 24 {
			return 0, true
		}
		return 1 << (arg - 24), arg < 28
	case kindBytes:
		return int(arg), arg <= 8
	}
	return 0, false
}

func number(b []byte) uint64 {
	v := uint64(0)
	for _, x := range b {
		v = v<<8 | uint64(x)
	}
	return v
}

func setNumber(b []byte, v uint64) {
	for i := len(b) - 1; i >= 0; i-- {
		b[i] = byte(v)
		v >>= 8
	}
}

// dictionaryEncode sets s.coded to the dictionary encoding of values: the distinct values, followed by their
// indexes in order. It reports whether that encoding should be used, which requires few distinct values and a
// saving in size.
func (s *splitter) dictionaryEncode(values []byte) bool {
	if len(values) < fewValues {
		return false
	}
	if n := valueSize(values); bytes.Equal(values[n:], values[:len(values)-n]) {
		s.coded = append(append(s.coded[:0], 1), values[:n]...)
		s.coded = binary.AppendUvarint(s.coded, uint64(len(values)/n))
		return true
	}
	if len(values) < MinSeparateBytes || !s.internValues(values) {
		return false
	}
	s.coded = slices.Insert(s.coded, 0, binary.AppendUvarint(nil, uint64(s.entries.len()))...)
	for _, i := range s.indexes {
		s.coded = append(s.coded, byte(i))
	}
	if s.entries.len() > byteValues {
		for _, i := range s.indexes {
			s.coded = append(s.coded, byte(i>>8))
		}
	}
	return len(s.coded) < len(values)
}

// internValues sets s.coded to the distinct values, and s.indexes to the index of each value among them. It
// returns false if there are too many distinct values.
func (s *splitter) internValues(values []byte) bool {
	s.entries.reset()
	s.indexes, s.coded = s.indexes[:0], s.coded[:0]
	for len(values) > 0 {
		n := valueSize(values)
		i, isNew := s.entries.intern(values[:n])
		if isNew {
			if i == maxEntries || i >= byteValues && int(i) > len(s.indexes)*3/4 {
				return false
			}
			s.coded = append(s.coded, values[:n]...)
		}
		s.indexes = append(s.indexes, i)
		values = values[n:]
	}
	return true
}

// entryTable numbers the distinct values of a column. Unlike a map, it does not copy them.
type entryTable struct {
	seed    maphash.Seed
	buckets [2 * maxEntries]uint16 // 1 + an index of values, or 0; collisions go to the next bucket
	values  [][]byte
}

func (t *entryTable) len() int { return len(t.values) }

func (t *entryTable) reset() {
	clear(t.buckets[:])
	t.values = t.values[:0]
}

// intern returns the number of v, which it adds if it is new. The table must have at most maxEntries values.
func (t *entryTable) intern(v []byte) (i uint16, isNew bool) {
	for at := maphash.Bytes(t.seed, v); ; at++ {
		bucket := &t.buckets[at%uint64(len(t.buckets))]
		if *bucket == 0 {
			t.values = append(t.values, v)
			*bucket = uint16(len(t.values))
			return *bucket - 1, true
		}
		if bytes.Equal(t.values[*bucket-1], v) {
			return *bucket - 1, false
		}
	}
}

// expand decodes a dictionary-encoded column into at most maxBytes, which it appends to out. It returns false
// if the column is malformed or too large.
func (h *columnReader) expand(out []byte, maxBytes int) ([]byte, bool) {
	b := h.values
	count, k := binary.Uvarint(b)
	if k <= 0 || count == 0 || count > maxEntries {
		return out, false
	}
	b = b[k:]
	entries := make([][]byte, count)
	for i := range entries {
		n := valueSize(b)
		if n == 0 {
			return out, false
		}
		entries[i], b = b[:n], b[n:]
	}
	if count == 1 {
		times, k := binary.Uvarint(b)
		if k <= 0 || k != len(b) || times > uint64(maxBytes/len(entries[0])) {
			return out, false
		}
		h.values, h.same, h.left = nil, entries[0], int(times)
		return out, true
	}
	low, high := b, []byte(nil)
	if count > byteValues {
		if len(b)%2 != 0 {
			return out, false
		}
		low, high = b[:len(b)/2], b[len(b)/2:]
	}
	from, end := len(out), len(out)+maxBytes
	for i, x := range low {
		entry := int(x)
		if high != nil {
			entry |= int(high[i]) << 8
		}
		if entry >= len(entries) || len(out)+len(entries[entry]) > end {
			return out, false
		}
		out = append(out, entries[entry]...)
	}
	h.values = out[from:]
	return out, true
}
