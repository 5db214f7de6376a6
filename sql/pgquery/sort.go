package pgquery

import (
	"cmp"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// sortKey is a position in rows to sort by.
type sortKey struct {
	at                       int
	compare                  func(a, b value) int
	isDescending, nullsFirst bool
}

func newSortKey(at int, t pgtype.Type, term pgparse.Term) sortKey {
	return sortKey{at, must(pgtype.Comparer(t)), term.Descending, term.NullsFirst}
}

func (k *sortKey) order(a, b value) int {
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
	order := make([]int32, len(rows))
	for i := range order {
		order[i] = int32(i)
	}
	if len(keys) > 0 {
		slices.SortFunc(order, func(a, b int32) int {
			c.tick()
			return cmp.Or(compareRows(keys, rows[a], rows[b]), int(a-b))
		})
	}
	return order
}

func (c *compiler) sortRows(rows [][]value, keys []sortKey) [][]value {
	sorted := make([][]value, len(rows))
	for i, at := range c.sortedOrder(rows, keys) {
		sorted[i] = rows[at]
	}
	return sorted
}

// sort sorts rows. If a window needs only the first n of them, it keeps about 2n at a time: whenever it has
// that many it drops the worse half, and from then on ignores rows that come after the nth.
func (c *compiler) sort(run rowFunc, keys []sortKey, window rowWindow) rowFunc {
	return func(yield func([]value) bool) bool {
		kept := c.newAccount()
		defer kept.release()
		needed := max(window.needed(), 1)
		var rows [][]value
		var worst []value

		run(func(row []value) bool {
			if worst != nil && compareRows(keys, row, worst) >= 0 {
				return true
			}
			rows = append(rows, kept.keep(row))
			if len(rows)/2 > needed {
				rows = c.sortRows(rows, keys)[:needed:needed]
				worst = rows[needed-1]
				kept.release()
				for _, row := range rows {
					kept.charge(rowBytes(row))
				}
			}
			return true
		})
		return c.each(c.sortRows(rows, keys), yield)
	}
}
