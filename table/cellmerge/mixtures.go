package cellmerge

import (
	"maps"
	"slices"

	"aergo/table/rowcodec"
)

// mixesRivals reports whether the merged row is wrong because the merge has overlooked a rival.
//
// The edition searches for origins only among the operations that the merged ones had not seen. With three
// rivals, some deleted or waiting, an origin can lie further back. The operations on its row then count for
// every rival. The search may also miss a choice between two rows that waits on both sides. The two then
// count as one, and one may be listed under the other's origin. And an edit of their predecessor can seem to
// keep two deleted rivals alive, so that a block which shows one is taken to show the other. The search is
// frozen with the edition, so a block's producer takes it further, and refuses the merge if the row comes out
// differently.
func (m *Merge) mixesRivals(row string) bool {
	merged := m.Row(row)
	first := merged.merge.search
	if merged.rivals != nil {
		first = merged.rivals.rivalry
	}
	if first == nil {
		return false
	}
	ops, hasMore := first.searchFurther()
	isMistaken := slices.ContainsFunc(first.guessed, first.showsAnotherRow)
	if !hasMore && !isMistaken {
		return false
	}

	plain := m.withoutHooks()
	v := plain.newRowMerge(row).newRivalry()
	v.checksGuesses = true
	v.classify(ops)
	hasJoined := len(first.sameAs) > 0 && v.isRecorded
	isOverlooked := func(origin Tx) bool { return !first.isOrigin(origin) && v.isConcurrentOrigin(origin) }
	if !isMistaken && !hasJoined && !slices.ContainsFunc(v.origins, isOverlooked) {
		return false
	}

	v.assignOrigins()
	got, want := plain.Row(row), v.run()
	if hasJoined && len(v.sameAs) < len(first.sameAs) && got.HasRivals() {
		sameOrigin := func(a, b Alternative) bool { return a.By == b.By }
		if !slices.EqualFunc(got.Open[Existence], want.Open[Existence], sameOrigin) {
			return true
		}
	}
	return !got.sameValues(want.Row)
}

// showsAnotherRow reports whether the values in block b fit another row better than the inferred one.
func (v *rivalry) showsAnotherRow(b Block) bool {
	origin := v.originAt(b)
	return v.findDisputed(b, v.originsOf(b), origin) != origin
}

// isConcurrentOrigin reports whether the authors of origin and of another origin did not know of each other.
func (v *rivalry) isConcurrentOrigin(origin Tx) bool {
	return slices.ContainsFunc(v.origins, func(tx Tx) bool { return tx != origin && !v.Saw(tx, origin) && !v.Saw(origin, tx) })
}

// maxSearchedBlocks keeps the search linear in the number of commits that change one row.
const maxSearchedBlocks = 64

// searchFurther returns v.ops, extended until they include each operation that the author of one of them had
// not seen, and each that such an author or a merge base had although it is now absent.
func (v *rivalry) searchFurther() (ops []*CellOp, hasMore bool) {
	for _, o := range v.ops {
		ops = append(append(ops, o.CellOp), o.fields...)
	}
	isNew := func(a *CellOp) bool {
		_, found := slices.BinarySearchFunc(ops, a, compareOps)
		return !found
	}
	pending := slices.Clip(ops)
	add := func(in, notIn Block) {
		if more := v.Only(in, notIn, v.key); slices.ContainsFunc(more, isNew) {
			pending = append(pending, sortedOps(filterOps(more, isNew))...)
			ops, hasMore = sortedOps(ops, more), true
		}
	}

	for _, base := range v.Bases(v.Ours, v.Theirs) {
		add(base, v.Ours)
	}
	var searched []Block
	for ; len(pending) > 0 && len(searched) < maxSearchedBlocks; pending = pending[1:] {
		if pending[0].Field != Existence {
			continue
		}
		if b := v.Before(pending[0].Tx); !slices.Contains(searched, b) {
			searched = append(searched, b)
			add(v.Ours, b)
			add(v.Theirs, b)
			add(b, v.Ours)
		}
	}
	return ops, hasMore
}

// sameValues reports whether two rows have the same values, whoever wrote them and whichever are shown.
func (r Row) sameValues(other Row) bool {
	return maps.EqualFunc(r.allValues(), other.allValues(), Cell.sameValues)
}

func (r Row) allValues() map[string]Cell {
	cells := map[string]Cell{}
	for name, v := range rowcodec.ByName(r.Fields) {
		cells[name] = Cell{{Value: v}}
	}
	maps.Copy(cells, r.Open)
	return cells
}
