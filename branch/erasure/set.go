package erasure

import (
	"cmp"
	"crypto/subtle"
	"encoding/binary"
	"iter"
	"maps"
	"slices"

	"aergo/repo/object"
)

// SignedRecord is an erasure's tag with its decoded record.
type SignedRecord struct {
	ID object.Hash // hash of the tag
	*object.Tag
	Record *Record
}

// Sort sorts erasures by time. If two erasures replace the same object, the later erasure wins.
func Sort(all []SignedRecord) {
	slices.SortFunc(all, func(a, b SignedRecord) int {
		return cmp.Or(cmp.Compare(a.TimeMillis, b.TimeMillis), cmp.Compare(a.Name, b.Name))
	})
}

// Text returns the text that replaces a value that was erased for a reason.
func Text(reason string) string { return "erased: " + reason }

// Set is the combined effect of several erasures. A nil *Set is empty.
type Set struct {
	tags     map[object.Hash]bool
	replaced map[object.Hash]object.Hash
	blocks   map[object.Hash]*object.Tag // affected blocks, each with its erasure
	texts    map[string]bool
	values   map[Value]bool
	sum      object.Hash
	newest   uint64
}

// SetOf returns the set of the given erasures, of which the last is the latest.
func SetOf(all ...SignedRecord) *Set { return (*Set)(nil).With(all...) }

// With returns a set that also has the given erasures, which must be later than the erasures in s.
func (s *Set) With(more ...SignedRecord) *Set {
	if len(more) == 0 {
		return s
	}
	out := &Set{
		tags: map[object.Hash]bool{}, replaced: map[object.Hash]object.Hash{}, blocks: map[object.Hash]*object.Tag{},
		texts: map[string]bool{}, values: map[Value]bool{},
	}
	if s != nil {
		maps.Copy(out.tags, s.tags)
		maps.Copy(out.replaced, s.replaced)
		maps.Copy(out.blocks, s.blocks)
		maps.Copy(out.texts, s.texts)
		maps.Copy(out.values, s.values)
		out.newest = s.newest
	}
	for _, e := range more {
		out.tags[e.ID] = true
		out.newest = max(out.newest, e.TimeMillis)
		out.texts[Text(e.Message)] = true
		for _, v := range e.Record.Values {
			v.Empty = false
			out.values[v] = true
		}
		for _, p := range e.Record.Replacements() {
			out.replaced[p.Object] = p.By
		}
		for _, h := range e.Record.Blocks {
			out.blocks[h] = e.Tag
		}
	}

	binary.BigEndian.PutUint64(out.sum[:], uint64(len(out.replaced)))
	for id := range out.tags {
		subtle.XORBytes(out.sum[:], out.sum[:], id[:])
	}
	return out
}

// Len returns the number of records in the set.
func (s *Set) Len() int {
	if s == nil {
		return 0
	}
	return len(s.tags)
}

// Replaced returns the replacement of each replaced object. The caller must not change the map.
func (s *Set) Replaced() map[object.Hash]object.Hash {
	if s == nil {
		return nil
	}
	return s.replaced
}

// Resolve returns the replacement of the object h, or h itself if it has none.
func (s *Set) Resolve(h object.Hash) object.Hash {
	if s != nil {
		if by, ok := s.replaced[h]; ok {
			return by
		}
	}
	return h
}

// After returns a time in milliseconds since 1970 that is later than all erasures of the set, and not before
// now.
func (s *Set) After(now uint64) uint64 {
	if s == nil {
		return now
	}
	return max(now, s.newest+1)
}

// Contains reports whether the set has the erasure whose tag has the hash id.
func (s *Set) Contains(id object.Hash) bool { return s != nil && s.tags[id] }

// Of returns the tag of the erasure that affects block, or nil.
func (s *Set) Of(block object.Hash) *object.Tag {
	if s == nil {
		return nil
	}
	return s.blocks[block]
}

// IsText reports whether text is the replacement text of an erasure in the set.
func (s *Set) IsText(text string) bool { return s != nil && s.texts[text] }

// Erases reports whether the set erases a value, whatever it puts in its place.
func (s *Set) Erases(v Value) bool {
	v.Empty = false
	return s != nil && s.values[v]
}

// Values returns the erased values, in no particular order.
func (s *Set) Values() iter.Seq[Value] {
	if s == nil {
		return func(func(Value) bool) {}
	}
	return maps.Keys(s.values)
}

// Sum returns a fingerprint of the set that does not depend on the order of its erasures. It differs while a
// transfer has put only some of their replacements into effect.
func (s *Set) Sum() object.Hash {
	if s == nil {
		return object.Hash{}
	}
	return s.sum
}
