package columnar

import (
	"bytes"
	"hash/maphash"
	"math/bits"
	"slices"
)

// Hash is a hash index that finds the rows of a batch by their values in some columns. A join probes it at
// random and is limited by memory latency, so it stores only row numbers, which take a fraction of the space
// of a map.
type Hash struct {
	Batch *Batch

	keys      Vector // for each row, the concatenated keys of its values
	seed      maphash.Seed
	firsts    []int32 // by slot, 1 + a key's first row, or 0; a power of two, at most half full
	next      []int32 // by row, 1 + the next row with its key; nil if keys are unique
	irregular []int32
}

// HashRowBytes is the most memory that a Hash needs per row, not counting the keys.
const HashRowBytes = 64

// NewHash builds a hash index of b, which must have been read with fields. It indexes the rows by the columns
// listed in the argument by or, if that argument is nil, by their encoded keys.
func NewHash(b *Batch, fields []Field, by []int) *Hash {
	h := &Hash{Batch: b, keys: b.Keys, seed: maphash.MakeSeed(), firsts: make([]int32, 2<<bits.Len(uint(b.Len())))}
	if by != nil {
		h.keys = rowKeys(b, fields, by)
	}

	for row := b.Len() - 1; row >= 0; row-- {
		if slices.ContainsFunc(by, func(column int) bool { return b.IsIrregular(fields, column, row) }) {
			h.irregular = append(h.irregular, int32(row))
			continue
		}

		first := h.slot(h.keys.At(row))
		if *first != 0 {
			if h.next == nil {
				h.next = make([]int32, b.Len())
			}
			h.next[row] = *first
		}
		*first = int32(row) + 1
	}
	return h
}

// rowKeys returns, for each row, the concatenated sort keys of its values in the given columns. It skips
// values that do not fit their column's type.
func rowKeys(b *Batch, fields []Field, by []int) (keys Vector) {
	var key []byte
	for row := range b.Len() {
		key = key[:0]
		for _, column := range by {
			if !b.IsIrregular(fields, column, row) {
				key = fields[column].AppendKey(key, b.Columns[column].At(row))
			}
		}
		keys.Append(key)
	}
	return keys
}

// slot returns the entry of h.firsts that holds key, or the free entry where it belongs. It uses linear
// probing.
func (h *Hash) slot(key []byte) *int32 {
	mask := uint64(len(h.firsts) - 1)
	for i := maphash.Bytes(h.seed, key); ; i++ {
		if first := &h.firsts[i&mask]; *first == 0 || bytes.Equal(h.keys.At(int(*first-1)), key) {
			return first
		}
	}
}

// appendFirstRows appends the first row for each key, or -1 if there is none. Each step of a probe is a
// likely cache miss, so it performs one step for all keys before the next, which lets the processor overlap
// the misses.
func (h *Hash) appendFirstRows(dst []int32, keys *Vector) []int32 {
	mask, start := uint64(len(h.firsts)-1), len(dst)
	for i := range keys.Len() {
		dst = append(dst, int32(maphash.Bytes(h.seed, keys.At(i))&mask))
	}
	rows := dst[start:]
	for i, slot := range rows {
		rows[i] = h.firsts[slot] - 1
	}
	for i, row := range rows {
		if key := keys.At(i); row >= 0 && !bytes.Equal(h.keys.At(int(row)), key) {
			rows[i] = *h.slot(key) - 1
		}
	}
	return dst
}

// AppendRows appends, in ascending order, the numbers of the rows that match key, which is the concatenated
// sort keys of the indexed columns. It also includes every row in which an indexed column has a value that
// does not fit its type.
func (h *Hash) AppendRows(dst []int32, key []byte) []int32 {
	start := len(dst)
	for n := *h.slot(key); n != 0; n = h.next[n-1] {
		dst = append(dst, n-1)
		if h.next == nil {
			break
		}
	}
	if len(h.irregular) > 0 {
		dst = append(dst, h.irregular...)
		slices.Sort(dst[start:])
	}
	return dst
}
