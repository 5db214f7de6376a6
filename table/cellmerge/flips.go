package cellmerge

import "slices"

// FlipsExistence reports whether the merge leaves a row's existence open, but wrongly shows the other side of
// that conflict. Call it after FindBlocked.
//
// The merge finds the target's shown value by its writer. But if several people have deleted a row and one
// has created it again, the row's presence can be attributed to one of the deletions. The merge then finds
// that deletion, and hides the row. The editions are frozen, so a block's producer refuses the merge.
func (m *Merge) FlipsExistence(row string) bool {
	merged := m.Row(row)
	now := merged.Open[Existence]
	if m.Ours == m.Theirs || now == nil || now.HasRivals() {
		return false
	}
	was := m.newRowMerge(row).rowAt(m.Ours).Open[Existence]
	if was == nil || was.HasRivals() || was[0].By == (Tx{}) || (was.Shown() == nil) == (now.Shown() == nil) {
		return false
	}
	return slices.ContainsFunc(now, func(a Alternative) bool { return a.By == was[0].By && (a.Value == nil) == (now.Shown() == nil) })
}
