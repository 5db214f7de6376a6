package columnar

import (
	"bytes"
	"hash/maphash"
	"math/bits"
	"slices"
)

// Hash finds the rows of a batch by their values in some columns. A join probes it at random, and mostly
// waits for memory. So it holds only row numbers, which take a fraction of the space of a map.
type Hash struct {
	Batch *Batch

	keys      Vector // of each row: the keys of its values, concatenated
	seed      maphash.Seed
	firsts    []int32 // for each key 1 + its first row, at its slot; a power of two of them, at least half of which are 0
	next      []int32 // 1 + the row that follows each among those with its key; nil if no two have the same
	irregular []int32
}

// HashRowBytes is what a Hash takes for each row, at most, beside the keys of its values.
const HashRowBytes = 64

// NewHash indexes a batch that was read with these fields by the columns in by, or by the rows' encoded
// keys if by is nil.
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

// rowKeys returns for each row the keys of its regular values in some columns, concatenated.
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

// slot returns the place of a key among the firsts: the next one, from where its hash points, that has it or
// is free.
func (h *Hash) slot(key []byte) *int32 {
	mask := uint64(len(h.firsts) - 1)
	for i := maphash.Bytes(h.seed, key); ; i++ {
		if first := &h.firsts[i&mask]; *first == 0 || bytes.Equal(h.keys.At(int(*first-1)), key) {
			return first
		}
	}
}

// appendFirstRows appends for each key its first row, or -1 if it has none. A probe waits for memory at each
// step. Taking one step for all keys before the next lets the processor overlap the waits.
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

// AppendRows appends, in order, the rows whose concatenated value keys equal key, and those with an
// irregular value in one of the columns.
func (h *Hash) AppendRows(dst []int32, key []byte) []int32 {
	start := len(dst)
	for n := *h.slot(key); n != 0; n = h.next[n-1] {
		if dst = append(dst, n-1); h.next == nil {
			break
		}
	}
	if len(h.irregular) > 0 {
		dst = append(dst, h.irregular...)
		slices.Sort(dst[start:])
	}
	return dst
}
