package columns

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync"
)

var errDamaged = errors.New("columns do not fit together")

// joiner reassembles a payload that was split into columns, by putting its CBOR items back in their original
// order.
type joiner struct {
	tree
	columns  [maxColumns]columnReader
	out      []byte
	end      int // maximum length of out
	expanded []byte
}

// columnReader holds the unread values of one column of a payload that was split into columns for
// compression.
type columnReader struct {
	values []byte
	same   []byte // set if all values are equal; left then counts them
	left   int
}

var joiners = sync.Pool{New: func() any { return &joiner{} }}

// Join is the inverse of Split: it reassembles the payload from b, and appends it to out. It fails if the
// payload has more than maxBytes bytes. It modifies b.
func Join(out, b []byte, maxBytes int) ([]byte, error) {
	j := joiners.Get().(*joiner)
	defer joiners.Put(j)
	j.reset()
	j.expanded = j.expanded[:0]
	n, rest, err := j.read(b, MaxBytes(maxBytes))
	if err != nil {
		return nil, err
	}
	end := len(out) + maxBytes
	j.out, j.end = out, end+maxDepth // a row's head may be a byte too long until the row is complete
	for j.columns[root].left > 0 || len(j.columns[root].values) > 0 {
		if !j.element(root, false, maxDepth) {
			return nil, errDamaged
		}
	}
	out, j.out = j.out, nil
	for i := range j.columns[:n] {
		if h := &j.columns[i]; h.left > 0 || len(h.values) > 0 {
			return nil, errDamaged
		}
	}
	if len(out)+len(rest) > end {
		return nil, errDamaged
	}
	return append(out, rest...), nil
}

// read parses the n columns, and the data that belongs to no column. The parameter remaining bounds the total
// size in bytes of the columns' values.
func (j *joiner) read(b []byte, remaining int) (n int, rest []byte, err error) {
	if len(b) == 0 || b[0] == 0 || b[0] > maxColumns {
		return 0, nil, errDamaged
	}
	n, b = int(b[0]), b[1:]
	var sizes [maxColumns]uint64
	for i := range n {
		size, k := binary.Uvarint(b)
		if k <= 0 {
			return 0, nil, errDamaged
		}
		sizes[i], b = size, b[k:]
	}
	clear(j.columns[:])
	for i, s := range sizes[:n] {
		how, size := s&3, s>>2
		if size > uint64(len(b)) {
			return 0, nil, errDamaged
		}
		h := &j.columns[i]
		h.values, b = b[:size], b[size:]
		switch how {
		case asDifferences:
			deltaDecode(h.values)
		case asDictionary:
			from := len(j.expanded)
			var ok bool
			if j.expanded, ok = h.expand(j.expanded, remaining); !ok {
				return 0, nil, errDamaged
			}
			remaining -= len(j.expanded) - from + h.left*len(h.same)
		}
	}
	return n, b, nil
}

// element appends the next value of column e. It returns false if the input is malformed.
func (j *joiner) element(e column, row bool, depth int) bool {
	h := &j.columns[e]
	v := h.same
	if v == nil {
		v = h.values
	} else if h.left--; h.left < 0 {
		return false
	}
	if len(v) == 0 {
		return false
	}
	n := shortSize(v[0])
	if n == 0 {
		n = valueSize(v)
	}
	if n == 0 || n > len(v) {
		return false
	}
	if h.same == nil {
		h.values = v[n:]
	}
	if isArray(v) {
		return j.array(e, v[:n], row, depth)
	}
	j.out = append(j.out, v[:n]...)
	return true
}

// array appends the array v of column c to the output, unless that makes the payload too long.
func (j *joiner) array(c column, v []byte, row bool, depth int) bool {
	if depth == 0 || len(j.out) > j.end {
		return false
	}
	_, arg, n := head(v)
	j.out = append(j.out, v[:n]...)
	before := byte(0)
	for i, mark := range v[n:] {
		switch mark {
		case elsewhere:
			if !j.element(j.childColumn(c, i, int(arg), row, before), row, depth-1) {
				return false
			}
		case rowInside:
			if !j.row(j.childColumn(c, i, int(arg), row, before), depth-1) {
				return false
			}
		default:
			j.out = append(j.out, mark)
		}
		before = mark
	}
	return len(j.out) <= j.end
}

// row appends a CBOR byte string whose content is an encoded array. The size of the byte string's CBOR head
// is known only after the array has been appended.
func (j *joiner) row(c column, depth int) bool {
	at := len(j.out)
	j.out = append(j.out, 0x58, 0) // assume the usual two-byte head
	if !j.element(c, true, depth) {
		return false
	}
	size := len(j.out) - at - 2
	switch {
	case size < 24:
		j.out[at] = kindBytes<<5 | byte(size)
		j.out = slices.Delete(j.out, at+1, at+2)
	case size < 1<<8:
		j.out[at+1] = byte(size)
	case size < 1<<16:
		j.out = slices.Insert(j.out, at+1, byte(size>>8))
		j.out[at], j.out[at+2] = 0x59, byte(size)
	default:
		j.out = slices.Insert(j.out, at+1, byte(size>>24), byte(size>>16), byte(size>>8))
		j.out[at], j.out[at+4] = 0x5a, byte(size)
	}
	return true
}
