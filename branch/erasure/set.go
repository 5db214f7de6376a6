package erasure

import (
	"cmp"
	"crypto/subtle"
	"maps"
	"slices"

	"aergo/repo/object"
)

// Signed is the tag of an erasure with its record.
type Signed struct {
	ID object.Hash // of the tag's record
	*object.Tag
	Record *Record
}

// Sort brings erasures into the order in which they count: where two replace one object, the later one does.
func Sort(all []Signed) {
	slices.SortFunc(all, func(a, b Signed) int {
		return cmp.Or(cmp.Compare(a.TimeMillis, b.TimeMillis), cmp.Compare(a.Name, b.Name))
	})
}

// Text returns the text that replaces a value that was erased for a reason.
func Text(reason string) string { return "erased: " + reason }

// Set is the combined effect of some erasures. The nil Set has none.
type Set struct {
	tags     map[object.Hash]bool
	replaced map[object.Hash]object.Hash
	blocks   map[object.Hash]*object.Tag // by which each cannot be executed as it was
	texts    map[string]bool
	newest   uint64
}

// With returns the set with further erasures, which are later than those in it.
func (s *Set) With(more ...Signed) *Set {
	if len(more) == 0 {
		return s
	}
	out := &Set{tags: map[object.Hash]bool{}, replaced: map[object.Hash]object.Hash{}, blocks: map[object.Hash]*object.Tag{}, texts: map[string]bool{}}
	if s != nil {
		maps.Copy(out.tags, s.tags)
		maps.Copy(out.replaced, s.replaced)
		maps.Copy(out.blocks, s.blocks)
		maps.Copy(out.texts, s.texts)
		out.newest = s.newest
	}
	for _, e := range more {
		out.tags[e.ID] = true
		out.newest = max(out.newest, e.TimeMillis)
		out.texts[Text(e.Message)] = true
		for _, list := range [...][]Replaced{e.Record.States, e.Record.Chunks} {
			for _, p := range list {
				out.replaced[p.Object] = p.By
			}
		}
		for _, h := range e.Record.Blocks {
			out.blocks[h] = e.Tag
		}
	}
	return out
}

// Replaced returns the replacement of each replaced object. The caller must not change the map.
func (s *Set) Replaced() map[object.Hash]object.Hash {
	if s == nil {
		return nil
	}
	return s.replaced
}

// InPlaceOf returns the object that is stored in the place of another one, which is h itself for most.
func (s *Set) InPlaceOf(h object.Hash) object.Hash {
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

// Holds says whether the set has the erasure whose tag's record is id.
func (s *Set) Holds(id object.Hash) bool { return s != nil && s.tags[id] }

// Of returns the tag of the erasure that keeps a block from being executed as it was, nil for other blocks.
func (s *Set) Of(block object.Hash) *object.Tag {
	if s == nil {
		return nil
	}
	return s.blocks[block]
}

// IsText says whether a text stands in the place of an erased value.
func (s *Set) IsText(text string) bool { return s != nil && s.texts[text] }

// Sum returns a hash that differs for sets of other erasures.
func (s *Set) Sum() object.Hash {
	var sum object.Hash
	if s != nil {
		for id := range s.tags {
			subtle.XORBytes(sum[:], sum[:], id[:])
		}
	}
	return sum
}
