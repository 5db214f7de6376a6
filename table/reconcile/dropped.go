package reconcile

import (
	"errors"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// If one side of a merge drops a column that the other side has edited meanwhile, that is a conflict. If the
// source has dropped the column, the conflict is reported on the column's cell in the schema row. If the
// target has dropped the column, the conflict is reported on the edited values.

// dropsColumn reports whether row is a table's schema, and the source's operations on it drop a column.
func (r *Reconciler) dropsColumn(row *mergedRow) bool {
	return row.key[0] == byte(key.KindSchema) && slices.ContainsFunc(row.ops, func(at opPosition) bool {
		return slices.ContainsFunc(r.txs[at.tx].ops[at.op].Fields, func(a operation.Arg) bool { return r.isDropped(a.Name, a.Value) })
	})
}

func (r *Reconciler) isDropped(field string, cell []byte) bool {
	_, dropped := r.tables.DroppedColumn(field, cell)
	return dropped
}

// errEdited stops a scan of changed rows at the first edited value.
var errEdited = errors.New("edited")

// disputeEditedColumns marks a column as conflicting if the source has dropped it and the target has changed
// its values since the merge base.
func (r *Reconciler) disputeEditedColumns(row *mergedRow) error {
	kind, table, _, err := key.Split(row.key)
	if err != nil || kind != key.KindSchema || row.Changes == nil {
		return nil
	}
	for _, c := range row.cells {
		field, dropped := r.tables.DroppedColumn(c.field, c.value)
		if c.status != execution.CellTaken || !dropped || r.isDropped(c.field, roweffect.Value(row.Ours, c.field)) {
			continue
		}
		err := row.Changes(key.TablePrefix(table), func(before, now []byte) error {
			if v := roweffect.Value(now, field); v != nil && !value.Equal(roweffect.Value(before, field), v) {
				return errEdited
			}
			return nil
		})
		if errors.Is(err, errEdited) {
			c.status, c.reason, c.value = execution.CellDisputed, object.ReasonFieldChanged, nil
		} else if err != nil {
			return err
		}
	}
	return nil
}
