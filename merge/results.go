package merge

import (
	"context"
	"maps"

	"aergo/branch"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/derived"
	"aergo/table/value"
)

// recalculatedRows finds the rows that one side of a merge has deleted, and in which the other side has only
// recalculated formulas (see package derived). These rows need special treatment: in a column with a running
// total, any edit changes the results in other rows, so deleting a row would always conflict. Instead, the
// merge keeps these rows deleted, by an ordinary conflict resolution that the merge's author signs.
type recalculatedRows struct {
	ctx     context.Context
	ledger  *branch.Ledger
	plan    *Plan
	records [2]*derived.Records // formula records of the target and of the source
	err     error
}

func newRecalculatedRows(ctx context.Context, l *branch.Ledger, p *Plan) *recalculatedRows {
	records := [2]*derived.Records{derived.NewRecords(ctx, l.State(p.Target)), derived.NewRecords(ctx, l.State(p.Source))}
	return &recalculatedRows{ctx: ctx, ledger: l, plan: p, records: records}
}

// staysDeleted reports whether a row is one of them.
func (c *recalculatedRows) staysDeleted(row string, merged *cellmerge.RowResult) bool {
	kept, gone, records := merged.Ours.Fields, merged.Theirs.Fields, c.records[0]
	if kept == nil {
		kept, gone, records = gone, kept, c.records[1]
	}
	if gone != nil || len(c.plan.Bases) != 1 || len(merged.Ours.Open)+len(merged.Theirs.Open) > 0 || c.err != nil {
		return false
	}
	base, wasThere, err := c.ledger.State(c.plan.Bases[0]).Get(c.ctx, []byte(row))
	if !wasThere {
		c.err = err
		return false
	}

	changed := changedFields(base, kept)
	isRecalculated := len(changed) > 0
	for field, enc := range changed {
		isRecalculated = isRecalculated && records.IsResult([]byte(row), field, enc)
	}
	c.err = records.Err()
	return isRecalculated
}

// changedFields returns the fields in which row differs from base, with their new values. A removed field
// maps to nil.
func changedFields(base, row []byte) map[string][]byte {
	changed := map[string][]byte{}
	for name := range table.Fields(base) {
		changed[string(name)] = nil
	}
	for name, enc := range table.Fields(row) {
		changed[string(name)] = enc
	}
	maps.DeleteFunc(changed, func(name string, enc []byte) bool {
		old, _ := table.Lookup(base, name)
		return value.Equal(old, enc)
	})
	return changed
}
