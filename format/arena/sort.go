package arena

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
)

// AppendKey appends the key of a row to dst, given the row's line number and its cells.
type AppendKey func(dst []byte, line int, row []byte) ([]byte, error)

// Duplicate describes a key that occurs in two rows.
type Duplicate struct {
	Key         []byte
	Line, First int // lines of the second row and of the first
}

// Sort sorts the rows by key, and reports whether they were out of order. If they are already sorted, it
// reads each key only once. If keys repeat, Sort returns the duplicates by line, and changes nothing.
func (a *Rows) Sort(key AppendKey) (reordered bool, duplicates []Duplicate, err error) {
	total, common, ascending, err := a.measureKeys(key)
	if err != nil || ascending {
		return false, nil, err
	}
	order, keys, err := a.sortedOrder(key, total, common)
	if err != nil {
		return false, nil, err
	}
	duplicates = a.findDuplicates(order, keys)
	if duplicates != nil {
		return true, duplicates, nil
	}
	for i, o := range order {
		a.Starts[i] = o.ref
	}
	return true, nil, nil
}

// measureKeys returns the total length of the keys, the length of the prefix that they all share, and whether
// they ascend strictly.
func (a *Rows) measureKeys(key AppendKey) (total, common int, ascending bool, err error) {
	ascending = true
	var first, last, next []byte
	for i, ref := range a.Starts {
		line, row := TakeLine(a.At(ref))
		if next, err = key(next[:0], line, row); err != nil {
			return 0, 0, false, err
		}
		total += len(next)
		if i == 0 {
			first = bytes.Clone(next)
			common = len(first)
		} else {
			ascending = ascending && bytes.Compare(last, next) < 0
			common = commonPrefix(first[:common], next)
		}
		last, next = next, last
		a.ReleaseBehind(i)
	}
	return total, common, ascending, nil
}

func commonPrefix(a, b []byte) int {
	n := min(len(a), len(b))
	for i := range n {
		if a[i] != b[i] {
			return i
		}
	}
	return n
}

// keyOrder represents a row while the rows are being sorted by key.
type keyOrder struct {
	prefix uint64 // first 8 bytes of the key after the common prefix, zero-padded
	from   uint64 // offset of the length-prefixed key in the key buffer
	ref    Ref
}

// sortedOrder returns the rows sorted by key, with equal keys in input order, and the buffer that holds the
// keys.
func (a *Rows) sortedOrder(key AppendKey, total, common int) ([]keyOrder, []byte, error) {
	order := make([]keyOrder, len(a.Starts))
	keys := make([]byte, 0, total+2*len(a.Starts)) // a key is shorter than 2^14 bytes
	var next []byte
	for i, ref := range a.Starts {
		line, row := TakeLine(a.At(ref))
		var err error
		if next, err = key(next[:0], line, row); err != nil {
			return nil, nil, err
		}
		var head [8]byte
		copy(head[:], next[common:])
		order[i] = keyOrder{binary.BigEndian.Uint64(head[:]), uint64(len(keys)), ref}
		keys = binary.AppendUvarint(keys, uint64(len(next)))
		keys = append(keys, next...)
		a.ReleaseBehind(i)
	}
	slices.SortFunc(order, func(a, b keyOrder) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		if c := bytes.Compare(a.key(keys), b.key(keys)); c != 0 {
			return c
		}
		return cmp.Compare(a.ref, b.ref)
	})
	return order, keys, nil
}

func (o keyOrder) key(keys []byte) []byte {
	n, size := binary.Uvarint(keys[o.from:])
	from := o.from + uint64(size)
	return keys[from : from+n]
}

// findDuplicates returns the rows whose key an earlier row has, in the order of the input.
func (a *Rows) findDuplicates(order []keyOrder, keys []byte) (all []Duplicate) {
	for i := 1; i < len(order); i++ {
		x, y := order[i-1], order[i]
		if x.prefix == y.prefix && bytes.Equal(x.key(keys), y.key(keys)) {
			first, _ := TakeLine(a.At(x.ref))
			line, _ := TakeLine(a.At(y.ref))
			all = append(all, Duplicate{Key: y.key(keys), Line: line, First: first})
		}
	}
	slices.SortFunc(all, func(x, y Duplicate) int { return cmp.Compare(x.Line, y.Line) })
	return all
}
