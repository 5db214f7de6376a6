package keyless

import (
	"slices"

	"aergo/internal/lists"
)

// The excerpt of a large file is matched with a snapshot that omits the same rows. The snapshots that follow
// from that one carry these rows along, and they count wherever a column is judged by all of its cells.

// gap is a run of omitted rows.
type gap struct {
	*Snapshot
	next string // the key of the row below
}

// Keys returns the keys of the rows, which the caller must not change.
func (k *Snapshot) Keys() []string { return k.keys }

// Omit returns the snapshot without the rows from the first index to the second, from the third to the
// fourth, and so on. It returns nil unless these ascend, and a row follows each gap.
func (k *Snapshot) Omit(edges []int) *Snapshot {
	if len(edges)%2 > 0 || !slices.IsSorted(slices.Concat([]int{0}, edges, []int{len(k.keys) - 1})) {
		return nil
	}
	var kept []*Snapshot
	var gaps []gap
	from := 0
	for span := range slices.Chunk(edges, 2) {
		kept, gaps, from = append(kept, k.slice(from, span[0])), append(gaps, gap{k.slice(span[0], span[1]), k.keys[span[1]]}), span[1]
	}
	out := join(append(kept, k.slice(from, len(k.keys))))
	out.gaps = gaps
	return out
}

// Whole returns the snapshot with its omitted rows. It must still have the row below each gap.
func (k *Snapshot) Whole() *Snapshot {
	if k == nil || k.gaps == nil {
		return k
	}
	var parts []*Snapshot
	from := 0
	for _, g := range k.gaps {
		to := from + slices.Index(k.keys[from:], g.next)
		parts, from = append(parts, k.slice(from, to), g.Snapshot), to
	}
	return join(append(parts, k.slice(from, len(k.keys))))
}

func (k *Snapshot) slice(from, to int) *Snapshot {
	part := &Snapshot{keys: k.keys[from:to], columns: k.columns}
	for _, column := range k.cells {
		part.cells = append(part.cells, column[from:to])
	}
	return part
}

// join returns the rows of one or more snapshots with the same columns.
func join(parts []*Snapshot) *Snapshot {
	all := &Snapshot{columns: parts[0].columns, keys: slices.Concat(lists.Map(parts, (*Snapshot).Keys)...)}
	for c := range all.columns {
		all.cells = append(all.cells, slices.Concat(lists.Map(parts, func(k *Snapshot) []uint64 { return k.cells[c] })...))
	}
	return all
}
