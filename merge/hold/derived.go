package hold

import (
	"aergo/repo/object"
	"aergo/table/operation"
)

// Two writes may agree only because both have read the cell. If each side doubles 5, the cell is 10 on both,
// but one doubling would be lost.

// findDerivedRows returns the rows where that may happen. Whoever chooses a side accepts its value.
func (r *round) findDerivedRows() map[string]bool {
	if r.prefersSource() || r.sides.Mode == object.ModeOurs {
		return nil
	}
	return r.RowsOfDerivedWrites()
}

// findEqualResults adds a clash for each such pair of writes.
func (f *clashFinder) findEqualResults(row string, theirs, ours rowWork) {
	const words = "both sides have computed this value from the old one, so one change would be lost"
	written := map[[2]string]*change{} // by field and value
	for _, s := range ours {
		for _, arg := range listDerived(s) {
			written[[2]string{arg.Name, string(arg.Value)}] = s.Change
		}
	}
	for _, s := range theirs {
		for _, arg := range listDerived(s) {
			twin := written[[2]string{arg.Name, string(arg.Value)}]
			if twin != nil && f.OpenCells(row)[arg.Name] == nil && f.areConcurrent(s.Tx, twin.Tx) && !f.IsRuled(row, arg.Name) {
				f.found = append(f.found, clash{cell: cell{row, arg.Name}, incoming: s.Change, ours: twin, words: words})
			}
		}
	}
}

func listDerived(s step) []operation.Arg {
	if s.Op.Code != operation.Put || !isDerived(s.Change) {
		return nil
	}
	return s.Op.Fields
}

// isDerived is false for a migration, which counts once if both sides have run it.
func isDerived(c *change) bool { return c.Body.IsDerived() && !c.Body.IsTied() && !c.RecordsVersion() }
