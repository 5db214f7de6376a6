package sheet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
)

// sortItem is a row with a few bytes of its rank, the byte string by which it sorts. Sorting these items
// reads memory in order, whereas comparing whole ranks would miss the processor's caches at every step.
type sortItem struct {
	// digits holds digitBytes bytes of the row's sort key, padded with zeros. Its last byte counts the
	// remaining bytes of the sort key, up to digitBytes+1. The count sorts "a" before "a\x00", and shows
	// whether two rows with equal digits have further bytes to compare.
	digits uint64
	row    span // row.start breaks ties
}

const (
	digitBytes = 7
	// minRadixItems is the number of items from which a radix sort is faster than a comparison sort.
	minRadixItems = 128
)

// sortByRank sorts the rows as sorter.compare would, by their ranks: byte strings that serve as sort keys.
// Rows with equal ranks must already be in key order, both in o.rows and in o.data. buffer must have two
// elements for each row.
func (o *rowOrder) sortByRank(buffer []sortItem, descending bool) {
	items, spare := buffer[:len(o.rows)], buffer[len(o.rows):]
	for i, row := range o.rows {
		items[i].row = row
	}
	o.sortFrom(o.commonPrefix(), items, spare, descending)
	for i, item := range items {
		o.rows[i] = item.row
	}
}

// commonPrefix returns the length of the prefix that the sort keys of all rows share, such as "item " for
// item 1 to item 99.
func (o *rowOrder) commonPrefix() int {
	if len(o.rows) == 0 {
		return 0
	}
	prefix := o.rank(o.rows[0])
	for _, row := range o.rows {
		for !bytes.HasPrefix(o.rank(row), prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return len(prefix)
}

// sortFrom sorts items whose sort keys (ranks) are equal in the bytes before offset. It sorts them by the
// next digitBytes bytes, and then recursively sorts each run of ties.
func (o *rowOrder) sortFrom(offset int, items, spare []sortItem, descending bool) {
	var flip uint64
	switch {
	case descending && offset == 0:
		flip = 1<<56 - 1 // keep the first byte, so that empty cells stay last
	case descending:
		flip = 1<<64 - 1
	}
	for i := range items {
		items[i].digits = readDigits(o.rank(items[i].row)[offset:]) ^ flip
	}
	sortByDigits(items, spare)

	for len(items) > 0 {
		n := 1
		for n < len(items) && items[n].digits == items[0].digits {
			n++
		}
		if n > 1 && byte(items[0].digits^flip) > digitBytes {
			o.sortFrom(offset+digitBytes, items[:n], spare, descending)
		}
		items = items[n:]
	}
}

// readDigits packs the first bytes of rest, the remaining part of a sort key, into the form of
// sortItem.digits.
func readDigits(rest []byte) uint64 {
	if len(rest) > digitBytes {
		return binary.BigEndian.Uint64(rest)&^0xff | (digitBytes + 1)
	}
	digits := uint64(len(rest))
	for i, b := range rest {
		digits |= uint64(b) << (56 - 8*i)
	}
	return digits
}

// sortByDigits is a stable radix sort that skips the bytes in which no items differ.
func sortByDigits(items, spare []sortItem) {
	if len(items) < minRadixItems {
		slices.SortFunc(items, func(a, b sortItem) int {
			if a.digits != b.digits {
				return cmp.Compare(a.digits, b.digits)
			}
			return cmp.Compare(a.row.start, b.row.start)
		})
		return
	}

	var differing uint64
	for _, item := range items {
		differing |= item.digits ^ items[0].digits
	}
	from, to := items, spare[:len(items)]
	for shift := 0; shift < 64; shift += 8 {
		if byte(differing>>shift) == 0 {
			continue
		}
		var next [256]int
		for _, item := range from {
			next[byte(item.digits>>shift)]++
		}
		start := 0
		for b, count := range next {
			next[b], start = start, start+count
		}
		for _, item := range from {
			b := byte(item.digits >> shift)
			to[next[b]] = item
			next[b]++
		}
		from, to = to, from
	}
	copy(items, from)
}
