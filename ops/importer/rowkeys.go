package importer

import (
	"bytes"
	"slices"

	"aergo/format"
	"aergo/format/keyless"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
)

// The rows of a file without a key get their keys from a snapshot of its copy. An excerpt is read with that
// snapshot less the rows in its gaps. The gaps keep these, so that the next snapshot is whole again.

// omitKnown moves the rows in the gaps out of whole, and returns the others. It returns nil if the gaps do
// not fit: an index belongs to the bytes of a copy, whose rows may have got other keys since.
func (x *excerpt) omitKnown(whole *keyless.Snapshot) *keyless.Snapshot {
	if whole == nil || x.isSorted && !whole.IsSorted() {
		return nil
	}
	var edges [][]byte
	for _, g := range x.gaps {
		edges = append(edges, g.marks[0].Key, g.after)
	}
	parts := whole.Split(edges)
	if parts == nil {
		return nil
	}
	kept := parts[:1:1]
	for i := range x.gaps {
		x.gaps[i].known, kept = parts[2*i+1], append(kept, parts[2*i+2])
	}
	return keyless.Join(kept)
}

// hasKnownRows reports whether f has just the rows that it was matched with, in their order.
func (f File) hasKnownRows() bool {
	return f.Reading.Known != nil && bytes.Equal(f.snapshot.Bytes(), f.Reading.Known.Bytes())
}

// Snapshot returns the rows of a file without a key column: those of the whole file, also if f is an excerpt.
func (f File) Snapshot() *keyless.Snapshot {
	if f.excerpt == nil {
		return f.snapshot
	}
	kept := f.snapshot.Split(lists.Map(f.excerpt.gaps, func(g gap) []byte { return g.after })) // carryGapsTo has found these rows
	parts := kept[:1:1]
	for i, g := range f.excerpt.gaps {
		parts = append(parts, g.known, kept[i+1])
	}
	return keyless.Join(parts)
}

// Expecting returns f, ready to reread a version that has the given changes, and to give its rows their keys.
func (f File) Expecting(changes change.List) (_ File, err error) {
	if f.HidesKey() && f.Reading.Known != nil {
		f.Reading.Known, err = f.Reading.Known.After(f.AsWritten(changes))
	}
	return f, err
}

// mayMatchOtherwise reports whether the rows of a file without a key might pair differently among more rows.
// Labels and constant columns are told from all rows. That matters if a row may have taken the place of
// another, or has kept less than half of its cells.
func (e *Edits) mayMatchOtherwise() bool {
	added, _, removed := e.Changes.Count()
	isRewritten := func(c format.Change) bool { return !c.Added && !c.Removed && 2*len(c.Fields) > len(e.File.Names) }
	return e.File.HidesKey() && (added > 0 && removed > 0 || slices.ContainsFunc(e.Changes, isRewritten))
}
