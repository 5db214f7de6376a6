package store

import (
	"slices"

	"aergo/repo/object"
)

// SetReplaced sets the map from replaced objects to their replacements. Reading a replaced object returns the
// bytes of its replacement, whose hash differs. A replaced object can no longer be put, and the next Compact
// removes it.
func (d *Disk) SetReplaced(by map[object.Hash]object.Hash) { d.replaced.Store(&by) }

// replacementOf returns the hash of the object that replaces h, or h itself.
func (d *Disk) replacementOf(h object.Hash) object.Hash {
	if all := d.replaced.Load(); all != nil {
		if by, ok := (*all)[h]; ok {
			return by
		}
	}
	return h
}

// Replaces implements Writer.
func (w *diskWriter) Replaces(h object.Hash) bool { return w.d.replacementOf(h) != h }

// withReplacements wraps a keep function so that it drops replaced objects, and retains the replacements of
// the objects that keep selects. Other replacements must go: the objects that they refer to are dropped, and
// a transfer assumes that a stored object is complete.
func (d *Disk) withReplacements(keep func(object.Hash) bool) func(object.Hash) bool {
	all := d.replaced.Load()
	if all == nil || len(*all) == 0 {
		return keep
	}
	originals := make(map[object.Hash][]object.Hash, len(*all))
	for h, by := range *all {
		originals[by] = append(originals[by], h)
	}
	return func(h object.Hash) bool {
		_, replaced := (*all)[h]
		return !replaced && (keep(h) || slices.ContainsFunc(originals[h], keep))
	}
}
