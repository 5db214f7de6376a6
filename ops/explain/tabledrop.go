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

// While it is open whether a table is dropped, the same is open for its rows and for the rules that refer to
// it. For users that is one conflict: listings show only the table's cell, and deciding it decides the
// others.

// IsExistenceIn reports whether o is the existence of a row of the table.
func IsExistenceIn(o *OpenRecord, tableID string) bool {
	name, key := splitStateKey(o.Row)
	return name == tableID && len(key) > 0 && o.Field == cellmerge.Existence
}

// FollowsTable reports whether o is open only because drop is, the existence of a table.
func FollowsTable(o *OpenRecord, tableID string, drop *OpenRecord) bool {
	var cell cellmerge.Cell
	for _, x := range drop.options() {
		cell = append(cell, cellmerge.Alternative{Value: x.Value, By: cellmerge.Tx(x.Tx)})
	}
	return o.dependsOn() == tableID && o.isRemovedBy(cell)
}

// options returns the values of the cell, the shown one first.
func (o *OpenRecord) options() []Option {
	return slices.DeleteFunc(append([]Option{o.Shown}, o.Others...), func(x Option) bool { return x.Waits })
}

// dependsOn returns the ID of the table whose existence the cell may follow, or "".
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

// isRemovedBy reports whether the cell has an absent value, and only by the drops that a table's cell lists.
func (o *OpenRecord) isRemovedBy(drop cellmerge.Cell) bool {
	removals := slices.DeleteFunc(o.options(), func(x Option) bool { return x.Value != nil })
	return len(removals) > 0 && !slices.ContainsFunc(removals, func(x Option) bool { return !drop.IsPartOfDrop(cellmerge.Tx(x.Tx)) })
}

// withoutFollowers returns the cells of a block except those that only follow the existence of a table.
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
		if !o.isRemovedBy(drops[tableID]) || slices.ContainsFunc(o.Others, func(x Option) bool { return x.Waits }) {
			kept = append(kept, o)
		}
	}
	return kept, nil
}
