package branch

import (
	"bytes"
	"context"
	"slices"
)

// aloneView is the state as a transaction sees it that runs alone: all of it. Rows that
// nobody declared get slots when they are first touched; as nothing else runs, nobody sees
// the table of slots change.
type aloneView struct {
	ctx   context.Context
	stage *stage
	authorship
}

// slotOf returns the number of the slot of a row.
func (v *aloneView) slotOf(k []byte) (uint32, error) {
	s := v.stage
	if id, ok := s.table.find(k); ok {
		return id, nil
	}
	row, exists, err := s.base.Get(v.ctx, k)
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
func (v *aloneView) Exists(k []byte) (bool, error) {
	id, err := v.slotOf(k)
	if err != nil {
		return false, err
	}
	return v.stage.slot(id).exists, nil
}

// Field implements execution.View.
func (v *aloneView) Field(k []byte, name string) ([]byte, bool, error) {
	id, err := v.slotOf(k)
	if err != nil || !v.stage.slot(id).exists {
		return nil, false, err
	}
	return v.stage.runtime.Lookup(v.stage.slot(id).row, name)
}

// Row implements execution.View.
func (v *aloneView) Row(k []byte) ([]byte, bool, error) {
	id, err := v.slotOf(k)
	if err != nil {
		return nil, false, err
	}
	return v.stage.slot(id).row, v.stage.slot(id).exists, nil
}

// Rows implements execution.View.
func (v *aloneView) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	return v.stage.eachRow(v.ctx, 0, prefix, fn)
}
