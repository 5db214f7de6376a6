package table

import (
	"strings"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/reconcile"
	"aergo/table/roweffect"
)

// Reconcile returns a Reconciler that compares the two sides of one merge by the rules of edition 1.
//
// Deprecated: Merges of later editions follow other rules. Use Merge of package repo.
func (rt *Runtime) Reconcile() execution.Reconciler { return reconcile.New(rt, rt) }

// Operations calls take with a transaction's operations, which are valid until it returns.
func (rt *Runtime) Operations(tx *object.Transaction, dict any, take func([]Op)) {
	h := rt.hands.Get().(*hand)
	defer rt.hands.Put(h)
	take(h.decode(tx, dict))
}

// DroppedColumn returns the field of rows that a cell of a schema row states as dropped, and false if it
// states no such thing.
func DroppedColumn(field string, cell []byte) (string, bool) {
	c, ok := parseCell(field, cell)
	return strings.TrimPrefix(field, schemaColumnMark), ok && c.Dropped
}

// MergeColumn returns what both sides of a merge make of a cell that states a column, and false if they have
// changed a part of it differently.
func MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool) {
	return mergeCells(field, base, ours, theirs)
}

// DroppedColumn is the function DroppedColumn.
func (rt *Runtime) DroppedColumn(field string, cell []byte) (string, bool) {
	return DroppedColumn(field, cell)
}

// MergeColumn is the function MergeColumn.
func (rt *Runtime) MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool) {
	return MergeColumn(field, base, ours, theirs)
}

// JoinRows merges two rows that have come from one, as edition 1 does: see roweffect.Join.
func (rt *Runtime) JoinRows(from, a, b []byte) (row []byte, changed, clashes []string) {
	return roweffect.Join(from, a, b)
}

// WithField returns a row with a field as another row has it, nil for none.
func (rt *Runtime) WithField(row, other []byte, field string) ([]byte, error) {
	return roweffect.WithField(row, other, field)
}
