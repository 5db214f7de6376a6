package branch

import (
	"bytes"
	"hash/maphash"
	"sync"

	"aergo/table/execution"
)

// slot holds one row that is accessed by the transactions of a [stage].
type slot struct {
	cell    // current value
	key     []byte
	before  []byte // value before the stage
	existed bool

	written bool             // some access is not a Read
	shared  bool             // some access is a Delta, so transactions may change the row in parallel
	claimed bool             // a cut claims the row; see spaces.go
	lastTx  int32            // last transaction that declared the row
	touches int32            // number of transactions that declare the row
	growth  execution.Growth // bound on the bytes that the stage adds
}

// cell holds the value of a row, which may be absent.
type cell struct {
	mu     sync.Mutex
	row    []byte // never modified in place
	exists bool
}

// contended reports whether the order of two transactions can affect the row.
func (sl *slot) contended() bool { return sl.touches > 1 && sl.written }

func (c *cell) read() ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.row, c.exists
}

// slotTable assigns IDs, in order of first use, to the rows that a group of transactions ([stage]) accesses.
// It is an open-addressing hash table whose memory is reused for the next group. It does not change while
// transactions run in parallel, so lookups need no lock.
type slotTable struct {
	seed    maphash.Seed
	buckets []bucket // length is a power of two; less than two thirds are used
	slots   []*slot  // slots[count:] are kept for reuse
	count   int
	fresh   []slot // preallocated slots
	keys    []byte // arena for keys
}

// bucket is an entry of the hash table. Collisions are resolved by linear probing.
type bucket struct {
	tag  uint32 // high bits of the hash
	slot uint32 // slot ID plus one; 0 if the bucket is empty
}

func newSlotTable() slotTable { return slotTable{seed: maphash.MakeSeed()} }

func (t *slotTable) reset() {
	clear(t.buckets)
	t.count = 0
}

func (t *slotTable) all() []*slot { return t.slots[:t.count] }

// find returns the ID of the [slot] that holds the row with the key k, and whether there is such a slot.
func (t *slotTable) find(k []byte) (id uint32, ok bool) {
	if len(t.buckets) == 0 {
		return 0, false
	}
	id, _ = t.probe(k, maphash.Bytes(t.seed, k))
	return id - 1, id > 0
}

// probe looks up the row with the key k in the hash table. It returns one plus the index of the row's [slot]
// in t.slots or, if the row is absent, 0 and the index of the empty bucket where k belongs.
func (t *slotTable) probe(k []byte, hash uint64) (id uint32, at int) {
	mask := len(t.buckets) - 1
	for at = int(hash) & mask; ; at = (at + 1) & mask {
		p := t.buckets[at]
		if p.slot == 0 || p.tag == uint32(hash>>32) && bytes.Equal(t.slots[p.slot-1].key, k) {
			return p.slot, at
		}
	}
}

// intern returns the ID of the [slot] that holds the row with the key k. If there is no such slot, it adds a
// slot with a copy of k.
func (t *slotTable) intern(k []byte) uint32 {
	if 3*(t.count+1) > 2*len(t.buckets) {
		t.grow()
	}
	hash := maphash.Bytes(t.seed, k)
	id, at := t.probe(k, hash)
	if id == 0 {
		t.add(k)
		id = uint32(t.count)
		t.buckets[at] = bucket{tag: uint32(hash >> 32), slot: id}
	}
	return id - 1
}

func (t *slotTable) grow() {
	t.buckets = make([]bucket, max(64, 2*len(t.buckets)))
	for i, sl := range t.all() {
		hash := maphash.Bytes(t.seed, sl.key)
		_, at := t.probe(sl.key, hash)
		t.buckets[at] = bucket{tag: uint32(hash >> 32), slot: uint32(i) + 1}
	}
}

func (t *slotTable) add(k []byte) {
	if t.count == len(t.slots) {
		if len(t.fresh) == 0 {
			t.fresh = make([]slot, min(max(16, t.count), 1024))
		}
		if cap(t.keys)-len(t.keys) < len(k) {
			t.keys = make([]byte, 0, min(max(1024, 32*t.count), 64<<10)+len(k))
		}
		from := len(t.keys)
		t.keys = t.keys[:from+len(k)]
		t.fresh[0].key = t.keys[from:len(t.keys):len(t.keys)]
		t.slots = append(t.slots, &t.fresh[0])
		t.fresh = t.fresh[1:]
	}

	sl := t.slots[t.count]
	sl.key = append(sl.key[:0], k...)
	sl.before = nil
	sl.row = nil
	sl.existed = false
	sl.exists = false
	sl.written = false
	sl.shared = false
	sl.claimed = false
	sl.lastTx = -1
	sl.touches = 0
	sl.growth.Reset()
	t.count++
}
