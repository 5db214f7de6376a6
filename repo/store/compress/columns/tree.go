package columns

import "encoding/binary"

// Kinds of items, which are the major types of CBOR. Those above are not split.
const (
	kindNegative = 1
	kindBytes    = 2
	kindText     = 3
	kindArray    = 4
)

// In its column an array is its head, and a byte for each element: an element of one byte itself, or one of
// these, with which no item of CBOR begins.
const (
	elsewhere = 0x1c // the element is in a column below
	rowInside = 0x5c // in a column below is an array, which is all that the element, a byte string, holds
)

const (
	maxColumns = 255
	maxDepth   = 12
	root       = column(0)
)

type column uint8

// Slots are the places below a column.
const (
	slotBehind  = 0 // behind an element elsewhere, a row, or one of one byte
	slotElement = 3
	slots       = 128
	fewElements = 8
)

// tree says which columns there are. Splitting and joining number them alike, in the order in which they come
// up.
type tree struct {
	count int
	under [maxColumns][slots]column
}

func (t *tree) reset() {
	clear(t.under[:t.count])
	t.count = 1
}

// below returns the column of element i of n, before which mark stands for the one in front of it. In a row
// each element has a meaning of its own, and so it is in a short array. In others it is the one in front that
// tells: a key comes behind a value. When there are too many columns, the last one takes the rest.
func (t *tree) below(c column, i, n int, row bool, mark byte) column {
	slot := min(slotElement+i, slots-1)
	if !row && n > fewElements {
		switch mark {
		case elsewhere:
			slot = slotBehind
		case rowInside:
			slot = slotBehind + 1
		default:
			slot = slotBehind + 2
		}
	}
	b := t.under[c][slot]
	if b == root {
		if t.count < maxColumns {
			t.count++
		}
		b = column(t.count - 1)
		t.under[c][slot] = b
	}
	return b
}

// head reads the head of an item, which is n bytes long; 0 if it is not the shortest, or the item none of
// those that are split.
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

// shortSizes holds, by its first byte, the size of an item that is an integer below 24 or a string of less
// than 24 bytes. For other items it holds 0.
var shortSizes = [256]uint8{
	0x00: 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
	0x20: 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
	0x40: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
	0x60: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
}

func shortSize(first byte) int { return int(shortSizes[first]) }

// isByte reports whether an item that begins so is of one byte: a small integer, or something empty.
func isByte(first byte) bool { return shortSizes[first] == 1 || first == kindArray<<5 }

// valueSize returns the size of the value that a column goes on with, and 0 if there is none.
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
