package optimistic

import (
	"math/bits"

	"aergo/dtt"
)

// accessLog holds one entry for each piece of state ([dtt.Unit]) that an execution of a transaction touched,
// in the order of first access.
type accessLog[T any] struct {
	entries []T
	units   []dtt.Unit
	// table indexes the entries once there are more than maxLinear. It uses open addressing, has a size that
	// is a power of two, and is at most half full. A bucket counts as empty if its stamp is not the log's
	// current stamp.
	table []bucket
	stamp uint32
}

// bucket is a hash table slot. It maps a [dtt.Unit], such as a field, to the index of that unit's entry in
// the access log.
type bucket struct {
	unit  dtt.Unit
	entry uint32
	stamp uint32
}

// maxLinear is the number of entries in an [accessLog] up to which linear search is faster than hashing.
const maxLinear = 16

func (t *accessLog[T]) reset() {
	clear(t.entries)
	t.entries, t.units = t.entries[:0], t.units[:0]
	t.stamp++
	if t.stamp == 0 {
		clear(t.table)
		t.stamp = 1
	}
}

// find returns the index of u in t.units, or -1 if the log has no access to u.
func (t *accessLog[T]) find(u dtt.Unit) int {
	if len(t.units) > maxLinear {
		if p := t.probe(u); p.stamp == t.stamp {
			return int(p.entry)
		}
		return -1
	}
	for i, have := range t.units {
		if have == u {
			return i
		}
	}
	return -1
}

// add appends an entry for the piece of state u, which must not have an entry yet.
func (t *accessLog[T]) add(u dtt.Unit, entry T) {
	t.entries, t.units = append(t.entries, entry), append(t.units, u)
	n := len(t.units)
	switch {
	case n <= maxLinear:
		return
	case n == maxLinear+1 || 2*n > len(t.table):
		t.rebuild(n)
	default:
		*t.probe(u) = bucket{u, uint32(n - 1), t.stamp}
	}
}

// rebuild inserts all entries into the table, growing it if necessary.
func (t *accessLog[T]) rebuild(n int) {
	if 2*n > len(t.table) {
		t.table = make([]bucket, 4<<bits.Len(uint(n)))
	}
	for i, u := range t.units {
		*t.probe(u) = bucket{u, uint32(i), t.stamp}
	}
}

// probe returns the bucket of the hash table that holds the [dtt.Unit] u, or the empty bucket where u
// belongs.
func (t *accessLog[T]) probe(u dtt.Unit) *bucket {
	mask := uint32(len(t.table) - 1)
	for i := uint32(uint64(u)*0x9e3779b97f4a7c15>>32) & mask; ; i = (i + 1) & mask {
		if p := &t.table[i]; p.stamp != t.stamp || p.unit == u {
			return p
		}
	}
}
