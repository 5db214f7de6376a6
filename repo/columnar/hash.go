package columnar

import "slices"

// Hash finds the rows of a batch by their values in some columns.
type Hash struct {
	Batch *Batch

	firsts    map[string]int32 // by the keys of the values, one behind the other
	next      []int32          // the row that follows each among those with its values; 0 for none
	irregular []int32
}

// HashRowBytes is what a Hash takes for each row, at most, beside the keys of its values.
const HashRowBytes = 64

// NewHash returns the hash of a batch that was read with some fields, by some of these. Without any it is by the
// encoded keys of the rows.
func NewHash(b *Batch, fields []Field, by []int) *Hash {
	h := &Hash{Batch: b, firsts: map[string]int32{}, next: make([]int32, b.Len())}
	var key []byte
	for row := b.Len() - 1; row >= 0; row-- {
		if slices.ContainsFunc(by, func(column int) bool { return b.IsIrregular(fields, column, row) }) {
			h.irregular = append(h.irregular, int32(row))
			continue
		}

		if key = key[:0]; by == nil {
			key = append(key, b.Keys.At(row)...)
		}
		for _, column := range by {
			key = fields[column].AppendKey(key, b.Columns[column].At(row))
		}
		h.next[row] = h.firsts[string(key)]
		h.firsts[string(key)] = int32(row)
	}
	return h
}

// AppendRows appends, in their order, the rows whose values have these keys, one behind the other, and those that have
// an irregular value in one of the columns.
func (h *Hash) AppendRows(dst []int32, key []byte) []int32 {
	start := len(dst)
	for row, ok := h.firsts[string(key)]; ok; row, ok = h.next[row], h.next[row] != 0 {
		dst = append(dst, row)
	}
	if len(h.irregular) > 0 {
		dst = append(dst, h.irregular...)
		slices.Sort(dst[start:])
	}
	return dst
}
