package columns

import "encoding/binary"

// Kinds of items, which are the major types of CBOR. Items of higher major types are not split.
const (
	kindNegative = 1
	kindBytes    = 2
	kindText     = 3
	kindArray    = 4
)

// In its column, an array is stored as its CBOR head, followed by one byte (a mark) for each element. For a
// one-byte element, the mark is the element itself. Other elements get one of the following marks, which are
// bytes that no CBOR item begins with.
const (
	elsewhere = 0x1c // the element is in a child column
	rowInside = 0x5c // the element is a byte string holding one array, which is in a child column
)

const (
	maxColumns = 255
	maxDepth   = 12
	root       = column(0)
)

type column uint8

// Each child of a column has a number, its slot; see childColumn.
const (
	slotAfter   = 0 // first of three slots: after elsewhere, rowInside or a one-byte element
	slotElement = 3
	slots       = 128
	fewElements = 8
)

// tree assigns columns to nested values. Given the column of a container and a position within the container,
// it gives the column that stores the values at that position. Columns are numbered in order of first use, so
// splitting data into columns and joining it again use the same numbers.
type tree struct {
	count    int
	children [maxColumns][slots]column
}

func (t *tree) reset() {
	clear(t.children[:t.count])
	t.count = 1
}

// childColumn returns the column for element i of an array of n elements in column c. mark is the byte that
// stands for the previous element in the array's own column. If the argument row is set or the array is
// short, each position has its own meaning, and so its own column. In other arrays, mark determines the
// column, because elements of different kinds may alternate, as keys and values do. Once maxColumns columns
// exist, all elements that would need a new column go to the last column.
func (t *tree) childColumn(c column, i, n int, row bool, mark byte) column {
	slot := min(slotElement+i, slots-1)
	if !row && n > fewElements {
		switch mark {
		case elsewhere:
			slot = slotAfter
		case rowInside:
			slot = slotAfter + 1
		default:
			slot = slotAfter + 2
		}
	}
	b := t.children[c][slot]
	if b == root {
		if t.count < maxColumns {
			t.count++
		}
		b = column(t.count - 1)
		t.children[c][slot] = b
	}
	return b
}

// head reads the head of a CBOR item, and returns the head's size as n. n is 0 if the head is not in its
// shortest form, or if the item is of a kind that this package does not split into columns.
func head(b []byte) (kind byte, arg uint64, n int) {
	if len(b) == 0 || b[0]>>5 > kindArray {
		return 0, 0, 0
	}
	kind, arg = b[0]>>5, uint64(b[0]&31)
	switch {
	case arg < 24:
		return kind, arg, 1
	case arg == 24 && len(b) > 1 && b[1] >= 24:
		return kind, uint64(b[1]), 2
	case arg == 25 && len(b) > 2 && b[1] > 0:
		return kind, uint64(binary.BigEndian.Uint16(b[1:])), 3
	case arg == 26 && len(b) > 4 && binary.BigEndian.Uint16(b[1:]) > 0:
		return kind, uint64(binary.BigEndian.Uint32(b[1:])), 5
	case arg == 27 && len(b) > 8 && binary.BigEndian.Uint32(b[1:]) > 0:
		return kind, binary.BigEndian.Uint64(b[1:]), 9
	}
	return 0, 0, 0
}

// shortSizes maps the first byte of a CBOR item to the item's size, if the item is an integer below 24 or a
// string of less than 24 bytes. For other items it holds 0.
var shortSizes = [256]uint8{
	0x00: 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
	0x20: 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
	0x40: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
	0x60: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
}

func shortSize(first byte) int { return int(shortSizes[first]) }

// isByte reports whether an item with the given first byte is one byte long: a small integer, or an empty
// string or array.
func isByte(first byte) bool { return shortSizes[first] == 1 || first == kindArray<<5 }

// valueSize returns the size of the column value at the start of b, or 0 if there is no valid value.
func valueSize(b []byte) int {
	if len(b) > 0 {
		if n := shortSize(b[0]); n > 0 && n <= len(b) {
			return n
		}
	}
	kind, arg, n := head(b)
	if n == 0 || kind <= kindNegative {
		return n
	}
	if arg > uint64(len(b)-n) {
		return 0
	}
	return n + int(arg)
}
