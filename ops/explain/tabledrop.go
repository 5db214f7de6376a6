package explain

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
)

// A conflict about whether a table is dropped also causes conflicts about whether its rows exist, and about
// the rules that refer to the table. Users see a single conflict: listings show only the conflict about the
// table, and deciding it decides the dependent conflicts too.

// IsExistenceIn reports whether o is a conflict about whether a row of the table exists.
func IsExistenceIn(o *OpenRecord, tableID string) bool {
	name, key := splitStateKey(o.Row)
	return name == tableID && len(key) > 0 && o.Field == cellmerge.Existence
}

// FollowsTable reports whether the conflict o is undecided only because the conflict drop is undecided. drop
// is the conflict about whether the table with the ID tableID exists.
func FollowsTable(o *OpenRecord, tableID string, drop *OpenRecord) bool {
	var cell cellmerge.Cell
	for _, x := range drop.options() {
		cell = append(cell, cellmerge.Alternative{Value: x.Value, By: cellmerge.Tx(x.Tx)})
	}
	return o.dependsOn() == tableID && o.isRemovedBy(cell)
}

// options returns the competing values of the conflicting cell, starting with the value that the branch
// shows. It omits the values of transactions that wait.
func (o *OpenRecord) options() []Option {
	return slices.DeleteFunc(append([]Option{o.Shown}, o.Others...), func(x Option) bool { return x.Waits })
}

// dependsOn returns the ID of a table such that dropping that table may have caused the conflict o, or "" if
// there is no such table.
func (o *OpenRecord) dependsOn() string {
	name, key := splitStateKey(o.Row)
	if len(key) > 0 && o.Field == cellmerge.Existence {
		return name
	}
	for _, x := range o.options() {
		if to := table.ReferencedTable(o.Field, x.Value); to != "" && to != name && len(key) == 0 {
			return to
		}
	}
	return ""
}

// isRemovedBy reports whether the conflict o has alternatives that remove the value, and all of them were
// written as part of dropping the table. The argument drop is the schema cell that lists the transactions
// which drop the table.
func (o *OpenRecord) isRemovedBy(drop cellmerge.Cell) bool {
	removals := slices.DeleteFunc(o.options(), func(x Option) bool { return x.Value != nil })
	return len(removals) > 0 && !slices.ContainsFunc(removals, func(x Option) bool { return !drop.IsPartOfDrop(cellmerge.Tx(x.Tx)) })
}

// withoutFollowers filters a list of conflicting cells. It omits each cell that is in conflict only because
// the branches disagree on whether a table is dropped.
func withoutFollowers(ctx context.Context, l *branch.Ledger, at branch.Block, cells []*OpenRecord) ([]*OpenRecord, error) {
	drops := map[string]cellmerge.Cell{"": nil}
	var kept []*OpenRecord
	for _, o := range cells {
		tableID := o.dependsOn()
		if _, isKnown := drops[tableID]; !isKnown {
			k, err := rowkey.Schema(tableID)
			if err != nil {
				return nil, err
			}
			open, err := conflicts.Cells(ctx, l.State(at), string(k))
			if err != nil {
				return nil, err
			}
			drops[tableID] = open[table.DroppedField]
		}
		if !o.isRemovedBy(drops[tableID]) || o.HasWaiting() {
			kept = append(kept, o)
		}
	}
	return kept, nil
}
