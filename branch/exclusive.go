package branch

import (
	"bytes"
	"context"
	"slices"
)

// exclusiveView is the state as seen by a transaction that runs alone, and so may access any row. It loads
// undeclared rows into the executor's working memory ([stage]) on first use, which is safe because no other
// transaction is running.
type exclusiveView struct {
	ctx   context.Context
	stage *stage
	txContext
}

// slotOf returns the index of the [slot] that holds the row with key k in memory. If the row has no slot yet,
// it loads the row into a new slot.
func (v *exclusiveView) slotOf(k []byte) (uint32, error) {
	s := v.stage
	if id, ok := s.table.find(k); ok {
		return id, nil
	}
	row, exists, err := s.base.current().Get(v.ctx, k)
	if err != nil {
		return 0, err
	}
	id := s.table.intern(k)
	sl := s.slot(id)
	sl.before, sl.existed = row, exists
	sl.row, sl.exists = row, exists
	at, _ := slices.BinarySearchFunc(s.sorted, sl.key, func(id uint32, k []byte) int { return bytes.Compare(s.slot(id).key, k) })
	s.sorted = slices.Insert(s.sorted, at, id)
	return id, nil
}

// Exists implements execution.View.
func (v *exclusiveView) Exists(k []byte) (bool, error) {
	id, err := v.slotOf(k)
	if err != nil {
		return false, err
	}
	return v.stage.slot(id).exists, nil
}

// Field implements execution.View.
func (v *exclusiveView) Field(k []byte, name string) ([]byte, bool, error) {
	id, err := v.slotOf(k)
	if err != nil || !v.stage.slot(id).exists {
		return nil, false, err
	}
	return v.stage.runtime.Lookup(v.stage.slot(id).row, name)
}

// Row implements execution.View.
func (v *exclusiveView) Row(k []byte) ([]byte, bool, error) {
	id, err := v.slotOf(k)
	if err != nil {
		return nil, false, err
	}
	return v.stage.slot(id).row, v.stage.slot(id).exists, nil
}

// Rows implements execution.View.
func (v *exclusiveView) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	return v.stage.eachRow(v.ctx, 0, true, prefix, fn)
}
