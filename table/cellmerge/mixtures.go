package cellmerge

import (
	"maps"
	"slices"
)

// MixesRivals reports whether the merged row is wrong because the merge has overlooked a rival. Call it after
// FindBlocked. It may read more history than the merge has.
//
// The edition searches for origins only among the operations that the merged ones had not seen. With three
// rivals, some deleted or waiting, an origin can lie further back. The operations on its row then count
// for every rival. That search is frozen with the edition, so a block's producer takes it further, and
// refuses the merge if the row comes out differently.
func (m *Merge) MixesRivals(row string) bool {
	if merged := m.Row(row); merged.rivals == nil && !merged.merge.mayMissRivals {
		return false
	}
	plain := &Merge{History: m.History, Ours: m.Ours, Theirs: m.Theirs, Done: m.Done, Left: m.Left, Forced: m.Forced}
	v := plain.newRowMerge(row).newRivalry()
	v.loadOps()
	found := len(v.origins)
	v.loadConcurrentOps()
	if !slices.ContainsFunc(v.origins[found:], v.isConcurrentOrigin) {
		return false
	}
	v.assignOrigins()
	return !v.run().sameValues(plain.Row(row).Row)
}

// isConcurrentOrigin reports whether the authors of origin and of another origin did not know of each other.
func (v *rivalry) isConcurrentOrigin(origin Tx) bool {
	return slices.ContainsFunc(v.origins, func(tx Tx) bool { return tx != origin && !v.Saw(tx, origin) && !v.Saw(origin, tx) })
}

// maxSearchedBlocks keeps the search linear in the number of commits that change one row.
const maxSearchedBlocks = 64

// loadConcurrentOps extends v.ops until it has each operation that the author of one of them had not seen,
// or had seen although it is now absent.
func (v *rivalry) loadConcurrentOps() {
	var ops []*CellOp
	for _, o := range v.ops {
		ops = append(append(ops, o.CellOp), o.fields...)
	}
	searched := map[Block]bool{}
	for count := 0; count < len(ops); {
		count = len(ops)
		lists := [][]*CellOp{ops}
		for _, a := range ops {
			if b := v.Before(a.Tx); !searched[b] && len(searched) < maxSearchedBlocks {
				searched[b] = true
				lists = append(lists, v.Only(v.Ours, b, v.key), v.Only(v.Theirs, b, v.key), v.Only(b, v.Ours, v.key))
			}
		}
		ops = sortedOps(lists...)
	}
	v.classify(ops)
}

// sameValues reports whether two rows have the same values, whoever wrote them and whichever are shown.
func (r Row) sameValues(other Row) bool {
	return maps.EqualFunc(r.allValues(), other.allValues(), Cell.sameValues)
}

func (r Row) allValues() map[string]Cell {
	cells := map[string]Cell{}
	for name, v := range valuesByName(r.Fields) {
		cells[name] = Cell{{Value: v}}
	}
	maps.Copy(cells, r.Open)
	return cells
}
