package hold

import (
	"maps"
	"slices"

	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/operation"
)

// holdDerived holds an incoming write that agrees with one of the target only because both have read the
// cell. If each side doubles 5, the cell is 10 on both, but one doubling would be lost.
func (r *round) holdDerived() {
	if r.sides.IsReplay || r.sides.Mode == object.ModeTheirs || r.sides.Mode == object.ModeOurs {
		return
	}
	rows := r.RowsOfDerivedWrites()
	if len(rows) == 0 {
		return
	}
	derived := func(changes []*change) map[string]rowWork {
		return lineage.GroupByKey(slices.DeleteFunc(r.applied(changes), func(c *change) bool { return !isDerived(c) }), rows)
	}
	ours, theirs := derived(r.unseen(rows)), derived(r.incoming(rows))
	for _, row := range slices.Sorted(maps.Keys(ours)) {
		written := map[[2]string]*change{} // by field and value
		for _, s := range ours[row] {
			for i := 0; i < len(s.Op.Fields) && s.Op.Code == operation.Put; i++ {
				written[[2]string{s.Op.Fields[i].Name, string(s.Op.Fields[i].Value)}] = s.Change
			}
		}
		for _, s := range theirs[row] {
			for _, f := range s.Op.Fields {
				twin := written[[2]string{f.Name, string(f.Value)}]
				if twin == nil || s.Op.Code != operation.Put || r.OpenCells(row)[f.Name] != nil || !r.areConcurrent(s.Tx, twin.Tx) {
					continue
				}
				const words = "both sides have computed this value from the old one, so one change would be lost"
				r.condemn(row, words)
				r.hold(s.Change, entry{HoldCause: object.HoldCause{Reason: object.ReasonHeld, Row: row, Field: f.Name, Words: words}})
			}
		}
	}
}

// isDerived is false for a migration, which counts once if both sides have run it.
func isDerived(c *change) bool { return c.Body.IsDerived() && !c.Body.IsTied() && !recordsVersion(c) }
