package importer

import (
	"bytes"
	"slices"

	"aergo/format/keyless"
	"aergo/ops/importer/change"
)

// omitKnown takes the snapshot of a copy without a key, and returns that of its excerpt. It returns nil if
// the gaps do not fit: an index belongs to the bytes of a copy, whose rows may have got other keys since.
func (x *excerpt) omitKnown(whole *keyless.Snapshot) *keyless.Snapshot {
	if whole == nil || x.isSorted && !slices.IsSorted(whole.Keys()) {
		return nil
	}
	edges, at := x.edges, 0
	for _, g := range x.gaps {
		for _, tuple := range [][]byte{g.marks[0].Key, g.after} {
			n := slices.Index(whole.Keys()[at:], longestComponent(tuple))
			if n < 0 {
				return nil
			}
			edges, at = append(edges, at+n), at+n
		}
	}
	return whole.Omit(edges)
}

// hasKnownRows reports whether f has just the rows that it was matched with, in their order.
func (f File) hasKnownRows() bool {
	return f.Reading.Known != nil && bytes.Equal(f.snapshot.Bytes(), f.Reading.Known.Bytes())
}

// Snapshot returns the rows of a file without a key column: those of the whole file, also if f is an excerpt.
func (f File) Snapshot() *keyless.Snapshot { return f.snapshot.Whole() }

// Expecting returns f, ready to reread a version that has the given changes, and to give its rows their keys.
func (f File) Expecting(changes change.List) (_ File, err error) {
	if f.HidesKey() && f.Reading.Known != nil {
		f.Reading.Known, err = f.Reading.Known.After(f.AsWritten(changes))
	}
	return f, err
}
