package columns

import (
	"encoding/binary"
	"hash/maphash"
	"sync"
)

// MaxBytes returns the maximum size of a payload after Split, which adds a one-byte mark for each element of
// two or more bytes.
func MaxBytes(payloadBytes int) int { return payloadBytes + payloadBytes/2 + 1 + 4*maxColumns }

// MinSeparateBytes is the size from which a column is worth compressing separately from its neighbours.
const MinSeparateBytes = 2 << 10

// usualBytes is the largest average size of a payload's CBOR items at which splitting it into columns is
// worthwhile. A piece of a file, for example, has only a few large items.
const usualBytes = 128

// splitter distributes the CBOR items of the data being compressed among columns.
type splitter struct {
	tree
	values  [maxColumns][]byte
	items   int
	entries entryTable // the dictionary being built
	indexes []uint16
	coded   []byte
}

var splitters = sync.Pool{New: func() any { return &splitter{entries: entryTable{seed: maphash.MakeSeed()}} }}

// Split appends a payload of at most 2 MiB to out, column by column. cuts holds the offsets in the appended
// data at which large columns begin and end. Split returns nil if the payload has too few items for splitting
// to be worthwhile.
func Split(out, payload []byte) (split []byte, cuts []int) {
	s := splitters.Get().(*splitter)
	defer splitters.Put(s)
	s.reset()
	for i := range s.values {
		s.values[i] = s.values[i][:0]
	}
	s.items = 0
	rest := payload
	for isArray(rest) {
		n := itemSize(rest, maxDepth)
		if n == 0 {
			break
		}
		s.array(root, rest[:n], false, maxDepth)
		rest = rest[n:]
	}
	if s.items*usualBytes < len(payload) {
		return nil, nil
	}
	return s.write(out, rest)
}

// isArray reports whether b begins with an array that has elements.
func isArray(b []byte) bool { return len(b) > 1 && b[0]>>5 == kindArray && b[0]&31 > 0 }

// array moves the array at the start of b to column c, and its elements to the columns below c. It returns
// the array's size. The array must be well-formed, and nested at most depth deep.
func (s *splitter) array(c column, b []byte, row bool, depth int) int {
	count, n := arrayHead(b)
	s.items += count

	values := &s.values[c]
	at := len(*values) + n
	*values = append(*values, b[:n+count]...) // the head, and space for the marks
	before := byte(0)
	for i := range count {
		mark, size := b[n], 1
		if !isByte(mark) {
			mark, size = s.element(s.childColumn(c, i, count, row, before), b[n:], row, depth-1)
		}
		n += size
		(*values)[at+i] = mark // index afresh: nested elements may have reallocated this column
		before = mark
	}
	return n
}

// arrayHead returns the number of elements of the array that b begins with, and the size of its head.
func arrayHead(b []byte) (count, n int) {
	if b[0]&31 < 24 {
		return int(b[0] & 31), 1
	}
	_, arg, n := head(b)
	return int(arg), n
}

// element moves the array element at the start of b to column e. It returns the element's size, and the
// marker byte that takes the element's place in the column of the enclosing array.
func (s *splitter) element(e column, b []byte, row bool, depth int) (mark byte, size int) {
	kind, n := b[0]>>5, shortSize(b[0])
	if kind == kindArray {
		return elsewhere, s.array(e, b, row, depth)
	}
	if n == 0 {
		n = valueSize(b)
	}
	if kind == kindBytes {
		_, _, at := head(b)
		if inside := b[at:n]; isArray(inside) && itemSize(inside, depth) == len(inside) {
			s.array(e, inside, true, depth)
			return rowInside, n
		}
	}
	s.values[e] = append(s.values[e], b[:n]...)
	return elsewhere, n
}

// itemSize returns the size of the CBOR item at the start of b, or 0 if the item cannot be split into
// columns. b must not be empty.
func itemSize(b []byte, depth int) int {
	kind, arg, n := b[0]>>5, uint64(b[0]&31), 1
	if arg >= 24 || kind > kindArray {
		kind, arg, n = head(b)
	}
	switch {
	case n == 0 || kind <= kindNegative:
		return n
	case arg > uint64(len(b)-n):
		return 0
	case kind != kindArray:
		return n + int(arg)
	case depth == 0:
		return 0
	}
	for range int(arg) {
		if n == len(b) {
			return 0
		}
		m := shortSize(b[n])
		if m == 0 {
			m = itemSize(b[n:], depth-1)
		}
		if m == 0 || m > len(b)-n {
			return 0
		}
		n += m
	}
	return n
}

// write appends the columns to out, each in its shortest form, followed by rest, the data that is in no
// column.
func (s *splitter) write(out, rest []byte) (split []byte, cuts []int) {
	var hows [maxColumns]byte
	for i, v := range s.values[:s.count] {
		switch {
		case deltaEncode(v):
			hows[i] = asDifferences
		case s.dictionaryEncode(v):
			hows[i] = asDictionary
			s.values[i] = append(v[:0], s.coded...)
		}
	}
	start := len(out)
	out = append(out, byte(s.count))
	for i, v := range s.values[:s.count] {
		out = binary.AppendUvarint(out, uint64(len(v))<<2|uint64(hows[i]))
	}
	for _, v := range s.values[:s.count] {
		if at := len(out) - start; len(v) >= MinSeparateBytes {
			cuts = append(cuts, at, at+len(v))
		}
		out = append(out, v...)
	}
	return append(out, rest...), cuts
}
