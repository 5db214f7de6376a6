package keyless

import (
	"slices"

	"aergo/internal/lists"
)

// Split cuts a snapshot before each of the rows with the given encoded keys. It returns nil unless the
// snapshot has these rows, in this order.
func (k *Snapshot) Split(tuples [][]byte) (parts []*Snapshot) {
	from := 0
	for _, tuple := range tuples {
		name, _ := keyText(tuple) // a damaged key is not found
		n := slices.Index(k.keys[from:], name)
		if n < 0 {
			return nil
		}
		parts, from = append(parts, k.slice(from, from+n)), from+n
	}
	return append(parts, k.slice(from, len(k.keys)))
}

func (k *Snapshot) slice(from, to int) *Snapshot {
	part := &Snapshot{keys: k.keys[from:to], columns: k.columns}
	for _, column := range k.cells {
		part.cells = append(part.cells, column[from:to])
	}
	return part
}

// Join returns the rows of one or more snapshots with the same columns.
func Join(parts []*Snapshot) *Snapshot {
	all := &Snapshot{columns: parts[0].columns, keys: slices.Concat(lists.Map(parts, func(k *Snapshot) []string { return k.keys })...)}
	for c := range all.columns {
		all.cells = append(all.cells, slices.Concat(lists.Map(parts, func(k *Snapshot) []uint64 { return k.cells[c] })...))
	}
	return all
}

// IsSorted reports whether the rows are in the order of their keys.
func (k *Snapshot) IsSorted() bool { return slices.IsSorted(k.keys) }
