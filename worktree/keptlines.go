package worktree

import (
	"bytes"
	"context"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/worktree/record"
)

// A write may replace a row without a key by an equal row in the same place, as when an exported row comes
// back through git. The file then has the same line before and after. Whichever version the user has opened,
// they see that line and edit that line, so it is no evidence of a version. An edit of it goes to the row
// that it shows now, exactly as if the user had opened the file again.
//
// Equal cells alone prove nothing: a colleague may delete one sale and enter an equal one further down. So
// the places are compared when the file is written, and the step records the result. A pair that is not
// recorded counts as a deletion and a new row.

// placedRow is a row that a write has removed or added, and its place in the version that has it.
type placedRow struct {
	tuple []byte
	cells string // see copies.CellsOf
	above string // the key of the nearest row above it that both versions have
}

// oldLines describes a file as it was before a write.
type oldLines struct {
	copied  string // the name of its copy
	removed []placedRow
	wrote   change.List
}

// findOldLines returns nil unless a write has replaced a row without a key by an equal one. It also does so
// for a file with edits, whose lines may be in other places than those of its copy.
func findOldLines(e *edits, copied string, wrote change.List) *oldLines {
	added, _, removed := wrote.Count()
	if !e.Copy.HidesKey() || added == 0 || removed == 0 || len(e.Changes)+len(e.unseen) > 0 {
		return nil
	}
	old := &oldLines{copied: copied, removed: placeRows(e.Copy, wrote), wrote: wrote}
	isRemoved := lists.Set(old.removed, func(r placedRow) string { return r.cells })
	if !slices.ContainsFunc(wrote, func(c format.Change) bool { return c.Added && isRemoved[copies.CellsOf(c)] }) {
		return nil
	}
	return old
}

// placeRows returns the rows of a version that wrote removes or adds, from top to bottom.
func placeRows(version importer.File, wrote change.List) (rows []placedRow) {
	changes, above := wrote.ByKey(), ""
	for _, i := range version.Rows.InputOrder() {
		_ = version.Rows.EachIn(i, i+1, func(_ int, tuple, _ []byte) error { // cannot fail: Sort has already read the rows
			if c := changes[string(tuple)]; c != nil && (c.Added || c.Removed) {
				rows = append(rows, placedRow{c.Tuple, copies.CellsOf(*c), above})
			} else {
				above = string(tuple)
			}
			return nil
		})
	}
	return rows
}

// recordKeptLines adds its kept lines to the step that a write has just recorded. The file must have its
// final order.
func (wr *writer) recordKeptLines(ctx context.Context, done *WriteResult) error {
	old, w, e := done.lines, wr.record.Files[done.Path], &edits{}
	if old == nil || w == nil || len(w.Since) == 0 {
		return nil
	}
	if err := wr.comparer.readCopy(ctx, w, e); err != nil {
		return err
	}
	kept := pairLines(old.removed, placeRows(e.Copy, old.wrote), w.Copy == old.copied)
	if len(kept) == 0 {
		return nil
	}

	s, err := wr.record.LoadStep(w.Since[0], &e.Edits)
	if err != nil {
		return err
	}
	s.Kept = append(s.Kept, kept...)
	name, err := wr.record.StoreStep(s, e.Table.Schema)
	if err != nil {
		return err
	}
	w.Since = slices.Concat([]string{name}, w.Since[1:])
	return nil
}

// pairLines pairs the removed and added rows that have the same cells and place, and have not changed their
// order. In a file that has kept all its bytes, only equal lines can have changed places.
func pairLines(removed, added []placedRow, hasSameBytes bool) (kept []record.KeptLine) {
	placeOf := func(r placedRow) [2]string {
		if hasSameBytes {
			return [2]string{r.cells}
		}
		return [2]string{r.cells, r.above}
	}
	at := map[[2]string][]int{}
	for i, r := range added {
		at[placeOf(r)] = append(at[placeOf(r)], i)
	}

	next := 0
	for _, r := range removed {
		equal := at[placeOf(r)]
		if i, _ := slices.BinarySearch(equal, next); i < len(equal) {
			kept, next = append(kept, record.KeptLine{From: r.tuple, To: added[equal[i]].tuple}), equal[i]+1
		}
	}
	return kept
}

// lineKeys maps the keys that a file's lines had at some time to their present keys. It lacks those that are
// the same.
//
// It only ever exchanges two keys, so no two rows get the same key. That matters if a write brings back a key
// that an older one has removed, as a checkout does.
type lineKeys map[string][]byte

func (keys lineKeys) of(tuple []byte) []byte {
	if now, ok := keys[string(tuple)]; ok {
		return now
	}
	return tuple
}

// follow removes the kept lines from steps, newest first, and gives the other rows their present keys.
func (keys lineKeys) follow(steps []record.Step) {
	for i, s := range steps {
		if len(keys)+len(s.Kept) == 0 {
			continue
		}
		rows, isKept := s.Changes.ByKey(), map[string]bool{}
		var kept []record.KeptLine
		for _, line := range s.Kept {
			from, to := rows[string(line.From)], rows[string(line.To)]
			if from == nil || to == nil || !from.Removed || !to.Added || copies.CellsOf(*from) != copies.CellsOf(*to) {
				continue // the step has been combined with one that changes the line
			}
			delete(rows, string(line.From))
			delete(rows, string(line.To))
			kept, isKept[string(line.From)], isKept[string(line.To)] = append(kept, line), true, true
		}

		changes := slices.DeleteFunc(slices.Clone(s.Changes), func(c format.Change) bool { return isKept[string(c.Tuple)] })
		for j := range changes {
			changes[j].Tuple = keys.of(changes[j].Tuple)
		}
		slices.SortFunc(changes, func(a, b format.Change) int { return bytes.Compare(a.Tuple, b.Tuple) })
		steps[i].Changes = changes
		for _, line := range kept {
			keys[string(line.From)], keys[string(line.To)] = keys.of(line.To), keys.of(line.From)
		}
	}
}
