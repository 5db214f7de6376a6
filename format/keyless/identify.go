package keyless

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
)

// Extent says how much of the table a file covers.
type Extent bool

const (
	// Whole is a file that has all rows which still exist, in any order.
	Whole Extent = true
	// Part is a file that may have only new rows, like next month's statement. This month's rent is then not
	// an edit of last month's. A row counts as edited only if it replaces another among unchanged ones.
	Part Extent = false
)

// Identify gives keys to the rows that Read has returned: to each that of the known row which it was, or a
// new one. known is nil for a new table, whose keys follow from the file alone, so that the same file
// imported on two branches is the same rows. All later keys differ from those that anybody else makes.
func Identify(t *format.Table, known *Snapshot, extent Extent) error {
	if Is(format.KeyNames(t.Columns())) {
		return nil
	}
	file := withColumns(t.Columns())
	if err := t.Each(func(_ int, _, row []byte) error { return file.Add(nil, row) }); err != nil {
		return err
	}
	mark := rand.Text()
	if known == nil {
		sum := sha256.Sum256(file.Bytes())
		known, mark = &Snapshot{}, base32.StdEncoding.EncodeToString(sum[:])
	}

	keys := make([]string, t.Len())
	for i, was := range matchRows(known, file, extent) {
		if was >= 0 {
			keys[i] = known.keys[was]
		}
	}
	fillKeys(keys, known.keys, strings.ToLower(mark[:markLength]))
	t.SetKeys(Column, keys)
	return nil
}

// KeysAfter returns a generator of globally unique keys that sort after last, which is "" for an empty table.
func KeysAfter(last string) func() string {
	place, mark := keyPosition(last)/unit*unit, strings.ToLower(rand.Text()[:markLength])
	return func() string {
		place += unit
		return keyAt(place, mark)
	}
}

// A key is a place and a mark, as in 0000017-k3x9qa or 0000017.0001-b7w2mm. The place orders rows. The mark
// is the same for all keys that are made at once, and keeps them from those of others.
const (
	markLength = 6
	unit       = 1_000_000_000 // places between one row of a new table and the next
	gapDivisor = 1000          // for how many more rows a gap is divided
)

// keyPosition returns the place in a key, 0 if somebody has made it by hand.
func keyPosition(key string) uint64 {
	number, _, _ := strings.Cut(key, "-")
	whole, decimals, _ := strings.Cut(number, ".")
	if len(whole) > 9 || len(decimals) > 9 {
		return 0
	}
	place, err := strconv.ParseUint(whole+decimals+"000000000"[len(decimals):], 10, 64)
	if err != nil {
		return 0
	}
	return place
}

func keyAt(place uint64, mark string) string {
	if place%unit == 0 {
		return fmt.Sprintf("%07d-%s", place/unit, mark)
	}
	return strings.TrimRight(fmt.Sprintf("%07d.%09d", place/unit, place%unit), "0") + "-" + mark
}

// fillKeys makes the keys that are empty: between those of their neighbours, or behind all others where there
// is no free position.
func fillKeys(keys, known []string, mark string) {
	var last uint64
	for _, k := range known {
		last = max(last, keyPosition(k))
	}
	var taken uint64 // gaps of a file that somebody has sorted overlap
	for from := 0; from < len(keys); from++ {
		if keys[from] != "" {
			continue
		}
		var low, high uint64
		n := slices.IndexFunc(keys[from:], func(k string) bool { return k != "" })
		if n < 0 {
			n = len(keys) - from
		} else {
			high = keyPosition(keys[from+n])
		}
		if from > 0 {
			low = keyPosition(keys[from-1])
		}
		first, step := positionsBetween(max(low, taken), high, uint64(n))
		if step == 0 {
			first, step = (last/unit+1)*unit, unit
			last = first + uint64(n-1)*step
		} else {
			taken = first + uint64(n-1)*step
		}
		for i := range n {
			keys[from+i] = keyAt(first+uint64(i)*step, mark)
		}
		from += n
	}
}

// positionsBetween returns n places in a gap, and a step of 0 if it has not so many. They lie next to the
// neighbour that came last, as far as its position shows that, so that a list which grows at its top has free
// positions for years.
func positionsBetween(low, high, n uint64) (first, step uint64) {
	if high <= low+n {
		return 0, 0
	}
	for step = 1; step*10 <= (high-low)/(n+1)/gapDivisor; {
		step *= 10
	}
	if low == 0 || len(keyAt(high, "")) > len(keyAt(low, "")) {
		return high - n*step, step
	}
	return low + step, step
}
