package optimistic

import (
	"slices"

	"aergo/dtt"
)

// accessLog holds one entry for each piece of state ([dtt.Unit]) that an execution of a transaction touched,
// in the order of first access.
type accessLog[T any] struct {
	entries []T
	units   []dtt.Unit
	index   map[dtt.Unit]int // the positions of the units after the first maxLinear
}

// maxLinear is the number of entries in an [accessLog] up to which linear search is faster than hashing.
const maxLinear = 16

func (t *accessLog[T]) reset() {
	clear(t.entries)
	t.entries, t.units = t.entries[:0], t.units[:0]
	clear(t.index)
}

// find returns the index of u in t.units, or -1 if the log has no access to u.
func (t *accessLog[T]) find(u dtt.Unit) int {
	if i, ok := t.index[u]; ok {
		return i
	}
	return slices.Index(t.units[:min(len(t.units), maxLinear)], u)
}

// add appends an entry for the piece of state u, which must not have an entry yet.
func (t *accessLog[T]) add(u dtt.Unit, entry T) {
	if n := len(t.units); n >= maxLinear {
		if t.index == nil {
			t.index = map[dtt.Unit]int{}
		}
		t.index[u] = n
	}
	t.entries, t.units = append(t.entries, entry), append(t.units, u)
}
