package pgquery

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
)

// sortKey identifies a column to sort rows by, and says how its values are ordered.
type sortKey struct {
	at                       int
	compare                  func(a, b value) int
	isDescending, nullsFirst bool
	isPadded                 bool // trailing spaces are ignored
	isLoose                  bool
}

func newSortKey(at int, of Column, term pgparse.Term) sortKey {
	k := sortKey{at, must(pgtype.Comparer(of.Type)), term.Descending, term.NullsFirst, of.Type == pgtype.BPChar, of.isLoose || of.IsAny}
	if k.isLoose {
		k.compare = pgtype.CompareLoosely
	}
	return k
}

func (k *sortKey) order(a, b value) int {
	a, b = withoutException(a), withoutException(b)
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil || b == nil:
		if a == nil == k.nullsFirst {
			return -1
		}
		return 1
	case k.isDescending:
		return k.compare(b, a)
	}
	return k.compare(a, b)
}

const signBit = 1 << 63

// abbreviate returns an abbreviated sort key for v. If the abbreviations of two values differ, they sort in
// the same order as the values.
func (k *sortKey) abbreviate(v value) uint64 {
	var n uint64
	switch v := v.(type) {
	case nil, *Exception:
		if k.nullsFirst {
			return 0
		}
		return math.MaxUint64
	case int64:
		n = uint64(v) ^ signBit
	case datetime.Date:
		n = uint64(v) ^ signBit
	case datetime.Timestamp:
		n = uint64(v) ^ signBit
	case string:
		if k.isLoose {
			break
		}
		if k.isPadded {
			v = strings.TrimRight(v, " ")
		}
		var first [8]byte
		copy(first[:], v)
		n = binary.BigEndian.Uint64(first[:])
	case numeric.Number:
		n = abbreviateFloat(v.Float())
	case float64:
		n = abbreviateFloat(v)
	}
	if k.isDescending {
		return ^n
	}
	return n
}

// abbreviateFloat returns bits that sort as floats do, with NaN last.
func abbreviateFloat(f float64) uint64 {
	switch {
	case math.IsNaN(f):
		return math.MaxUint64
	case f < 0:
		return ^math.Float64bits(f)
	}
	return math.Float64bits(f) | signBit // -0 has the sign bit already, so it equals +0
}

func compareRows(keys []sortKey, a, b []value) int {
	for i := range keys {
		k := &keys[i]
		if order := k.order(a[k.at], b[k.at]); order != 0 {
			return order
		}
	}
	return 0
}

// sortedOrder returns the indexes of rows in the order of the keys. Equal rows keep their order.
func (c *compiler) sortedOrder(rows [][]value, keys []sortKey) []int32 {
	// Most comparisons need only the abbreviated keys, which are contiguous in memory.
	type entry struct {
		first, second uint64
		at            int32
	}
	entries := make([]entry, len(rows))
	isExact := true // equal abbreviations of the first key imply equal values
	for i, row := range rows {
		e := &entries[i]
		e.at = int32(i)
		if len(keys) > 0 {
			v := row[keys[0].at]
			_, isInteger := v.(int64)
			e.first = keys[0].abbreviate(v)
			isExact = isExact && (v == nil || isInteger && e.first != 0 && e.first != math.MaxUint64)
		}
		if len(keys) > 1 && isExact {
			e.second = keys[1].abbreviate(row[keys[1].at])
		}
	}
	slices.SortFunc(entries, func(a, b entry) int {
		c.tick()
		switch {
		case a.first != b.first:
			return cmp.Compare(a.first, b.first)
		case a.second != b.second && isExact:
			return cmp.Compare(a.second, b.second)
		}
		return cmp.Or(compareRows(keys, rows[a.at], rows[b.at]), int(a.at-b.at))
	})

	return lists.Map(entries, func(e entry) int32 { return e.at })
}

func (c *compiler) sortRows(rows [][]value, keys []sortKey) [][]value {
	return lists.Map(c.sortedOrder(rows, keys), func(at int32) []value { return rows[at] })
}

// cutoff is the last row that a sort with a LIMIT still needs.
type cutoff struct {
	keys  []sortKey
	worst []value // nil while all rows are needed
}

// admits reports whether a row whose first sort key has the value v may still be within the query's LIMIT.
func (t *cutoff) admits(v value) bool {
	return t.worst == nil || t.keys[0].order(v, t.worst[t.keys[0].at]) <= 0
}

// sort sorts rows. If the OFFSET and LIMIT in window need only the first n rows, at most about 2n are
// buffered: whenever the buffer is full, sort keeps only the first n, and from then on ignores rows that sort
// after the nth.
func (c *compiler) sort(run rowFunc, by *cutoff, window rowLimit) rowFunc {
	keys := by.keys
	return func(yield func([]value) bool) bool {
		kept := c.newAccount()
		defer kept.release()
		needed := max(window.needed(), 1)
		var rows [][]value
		by.worst = nil

		run(func(row []value) bool {
			if by.worst != nil && compareRows(keys, row, by.worst) >= 0 {
				return true
			}
			rows = append(rows, kept.copyRow(row))
			if len(rows)/2 > needed {
				rows = c.sortRows(rows, keys)[:needed:needed]
				kept.release()
				for i, row := range rows {
					rows[i] = kept.copyRow(row)
				}
				by.worst = rows[needed-1]
			}
			return true
		})
		return c.yieldRows(c.sortRows(rows, keys), yield)
	}
}
