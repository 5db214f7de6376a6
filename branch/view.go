package branch

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/dtt"
	"aergo/table/execution"
)

// view is the execution.View that confines a transaction to its access list. It shows the rows that the
// [stage] holds in memory, with the changes of the transactions that come earlier in the transaction tree.
type view struct {
	stage    *stage
	space    dtt.Space
	declared []slotAccess // sorted by compareAccess
	ctx      context.Context
	prefixes []string // key prefixes that the transaction may scan
	reserved []string
	txContext
}

// slotOf returns the ID of the [slot] that holds the row with key k. It may fail to find a row that the
// transaction has not declared. If the transaction declares few accesses, as is usual, slotOf searches only
// these accesses instead of the hash table of all loaded rows.
func (v *view) slotOf(k []byte) (uint32, bool) {
	if len(v.declared) > 16 {
		return v.stage.table.find(k)
	}
	for i := range v.declared {
		id := v.declared[i].slot
		if i > 0 && v.declared[i-1].slot == id {
			continue
		}
		if bytes.Equal(v.stage.slot(id).key, k) {
			return id, true
		}
	}
	return 0, false
}

// Exists implements execution.View. A transaction that has declared only delta access to a row's existence,
// as for an increment, may create the row but may not read whether it exists.
func (v *view) Exists(k []byte) (bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.mayRead(slotAccess{slot: id, part: execution.PartExistence}) {
		_, exists, err := v.scannedRow(k, "existence")
		return exists, err
	}
	_, exists := v.stage.cell(v.space, id).read()
	return exists, nil
}

// Field implements execution.View.
func (v *view) Field(k []byte, name string) ([]byte, bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.declares(id, execution.PartField, name, execution.Read) && !v.mayRead(slotAccess{slot: id, part: execution.PartRow}) {
		row, exists, err := v.scannedRow(k, "field "+name)
		if err != nil || !exists {
			return nil, false, err
		}
		return v.stage.runtime.Lookup(row, name)
	}
	row, exists := v.stage.cell(v.space, id).read()
	if !exists {
		return nil, false, nil
	}
	return v.stage.runtime.Lookup(row, name)
}

// Row implements execution.View. A transaction that has declared only delta access to a row, as for an
// increment, may change the declared fields but may not read the row's other fields.
func (v *view) Row(k []byte) ([]byte, bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.mayRead(slotAccess{slot: id, part: execution.PartRow}) {
		return v.scannedRow(k, "row")
	}
	row, exists := v.stage.cell(v.space, id).read()
	return row, exists, nil
}

// scannedRow returns a row that the transaction has not declared by key but may read through a declared
// prefix. access describes the read for the error message.
func (v *view) scannedRow(k []byte, access string) (row []byte, exists bool, err error) {
	if !v.mayScan(k) {
		return nil, false, undeclared(k, access)
	}
	if id, ok := v.stage.table.find(k); ok { // another transaction declares the row, and may have changed it
		row, exists = v.stage.cell(v.space, id).read()
		return row, exists, nil
	}
	return v.stage.base.current().Get(v.ctx, k)
}

func (v *view) mayScan(k []byte) bool {
	return isBelowAny(v.prefixes, k)
}

// declares reports whether the transaction has declared an access to the given part or field of the row id,
// in mode atLeast or a stronger mode.
func (v *view) declares(id uint32, part execution.Part, field string, atLeast execution.Mode) bool {
	want := slotAccess{slot: id, part: part, field: field, mode: atLeast}
	at := v.find(want)
	return at < len(v.declared) && sameUnit(v.declared[at], want)
}

// writesWhole reports whether the transaction may replace or delete the row id.
func (v *view) writesWhole(id uint32) bool {
	return v.declares(id, execution.PartRow, "", execution.Write) && v.declares(id, execution.PartExistence, "", execution.Write)
}

// mayRead reports whether the transaction's access list has the part of a row that want names, in a mode
// other than Delta. want must have mode Read, which sorts first among the accesses to the same part.
func (v *view) mayRead(want slotAccess) bool {
	for at := v.find(want); at < len(v.declared) && sameUnit(v.declared[at], want); at++ {
		if v.declared[at].mode != execution.Delta {
			return true
		}
	}
	return false
}

// find returns the index of the first declared access that does not sort before want. For short declarations
// a scan is faster than a binary search.
func (v *view) find(want slotAccess) int {
	if len(v.declared) > 16 {
		at, _ := slices.BinarySearchFunc(v.declared, want, compareAccess)
		return at
	}
	for i := range v.declared {
		if compareAccess(v.declared[i], want) >= 0 {
			return i
		}
	}
	return len(v.declared)
}

func sameUnit(a, b slotAccess) bool {
	return a.slot == b.slot && a.part == b.part && a.field == b.field
}

func compareAccess(a, b slotAccess) int {
	switch {
	case a.slot != b.slot:
		return cmp.Compare(a.slot, b.slot)
	case a.part != b.part:
		return cmp.Compare(a.part, b.part)
	case a.field != b.field:
		return cmp.Compare(a.field, b.field)
	}
	return cmp.Compare(a.mode, b.mode)
}

// Rows implements execution.View.
func (v *view) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	if !v.mayScan(prefix) {
		return undeclared(prefix, "all rows below it,")
	}
	return v.stage.eachRow(v.ctx, v.space, false, prefix, fn)
}

// writableSlot returns the ID of the [slot] that holds the row which e changes. It returns an error if the
// transaction's access list lacks any part of the row that e changes.
func (v *view) writableSlot(e *execution.Effect) (uint32, error) {
	id, ok := v.slotOf(e.Key)
	if !ok {
		return 0, undeclared(e.Key, "row")
	}
	if e.Kind != execution.EffectFields {
		if !v.writesWhole(id) {
			return 0, undeclared(e.Key, "row")
		}
		return id, nil
	}
	if e.Ensure && !v.declares(id, execution.PartExistence, "", execution.Delta) {
		return 0, undeclared(e.Key, "existence")
	}
	if !v.declares(id, execution.PartRow, "", execution.Delta) {
		return 0, undeclared(e.Key, "row")
	}

	for i := range e.Fields {
		f := &e.Fields[i]
		need := execution.Delta
		if f.Kind == execution.FieldSet || f.Kind == execution.FieldUnset {
			need = execution.Write
		}
		if !v.declares(id, execution.PartField, f.Name, need) && !v.declares(id, execution.PartRow, "", execution.Write) {
			return 0, undeclared(e.Key, "field "+f.Name)
		}
	}
	return id, nil
}

func undeclared(k []byte, access string) error {
	return fmt.Errorf("%s of row %x: %w", access, k, execution.ErrUndeclared)
}
