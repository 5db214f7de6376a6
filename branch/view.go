package branch

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/dtt"
	"aergo/table/execution"
)

// view confines one transaction to what it declared. It reads the rows of the stage as
// the transactions before it in the tree left them.
type view struct {
	stage    *stage
	space    dtt.Space
	declared []reach // in the order of compareReach
	ctx      context.Context
	below    []string // prefixes of all keys that it may read
	authorship
}

// slotOf returns the number of the slot of a row, if the transaction declared any of it.
// Most transactions declare a handful, for which a look at each beats a search.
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

// Exists implements execution.View. A Delta of existence is the right to make the row, not
// to look whether others have.
func (v *view) Exists(k []byte) (bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.reads(reach{slot: id, part: execution.PartExistence}) {
		_, exists, err := v.rowBelow(k, "existence")
		return exists, err
	}
	_, exists := v.stage.cell(v.space, id).read()
	return exists, nil
}

// Field implements execution.View.
func (v *view) Field(k []byte, name string) ([]byte, bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.declares(id, execution.PartField, name, execution.Read) && !v.reads(reach{slot: id, part: execution.PartRow}) {
		row, exists, err := v.rowBelow(k, "field "+name)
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

// Row implements execution.View. A Delta of the row is the right to change fields of its
// own, not to read the others.
func (v *view) Row(k []byte) ([]byte, bool, error) {
	id, ok := v.slotOf(k)
	if !ok || !v.reads(reach{slot: id, part: execution.PartRow}) {
		return v.rowBelow(k, "row")
	}
	row, exists := v.stage.cell(v.space, id).read()
	return row, exists, nil
}

// rowBelow returns a row that the transaction has not named, if it may read all rows below a prefix of its
// key.
func (v *view) rowBelow(k []byte, what string) (row []byte, exists bool, err error) {
	if !v.readsBelow(k) {
		return nil, false, undeclared(k, what)
	}
	if id, ok := v.stage.table.find(k); ok { // some transaction names it, and may have changed it
		row, exists = v.stage.cell(v.space, id).read()
		return row, exists, nil
	}
	return v.stage.base.Get(v.ctx, k)
}

func (v *view) readsBelow(k []byte) bool {
	return slices.ContainsFunc(v.below, func(p string) bool { return strings.HasPrefix(string(k), p) })
}

// declares says whether the transaction declared a unit at least so strongly.
func (v *view) declares(id uint32, part execution.Part, field string, atLeast execution.Mode) bool {
	want := reach{slot: id, part: part, field: field, mode: atLeast}
	at := v.find(want)
	return at < len(v.declared) && sameUnit(v.declared[at], want)
}

// reads says whether the transaction declared a unit as more than a Delta. want is of mode
// Read, the first in the order of one unit's accesses.
func (v *view) reads(want reach) bool {
	for at := v.find(want); at < len(v.declared) && sameUnit(v.declared[at], want); at++ {
		if v.declared[at].mode != execution.Delta {
			return true
		}
	}
	return false
}

// find returns the first declared access that does not sort before want. Most
// transactions declare a handful, for which a scan beats a search.
func (v *view) find(want reach) int {
	if len(v.declared) > 16 {
		at, _ := slices.BinarySearchFunc(v.declared, want, compareReach)
		return at
	}
	for i := range v.declared {
		if compareReach(v.declared[i], want) >= 0 {
			return i
		}
	}
	return len(v.declared)
}

func sameUnit(a, b reach) bool { return a.slot == b.slot && a.part == b.part && a.field == b.field }

func compareReach(a, b reach) int {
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
	if !v.readsBelow(prefix) {
		return undeclared(prefix, "all rows below it,")
	}
	return v.stage.eachRow(v.ctx, v.space, prefix, fn)
}

// writable returns the slot of an effect's row, if the transaction declared all that the
// effect changes.
func (v *view) writable(e *execution.Effect) (uint32, error) {
	id, ok := v.slotOf(e.Key)
	if !ok {
		return 0, undeclared(e.Key, "row")
	}
	if e.Kind != execution.EffectFields {
		if !v.declares(id, execution.PartRow, "", execution.Write) || !v.declares(id, execution.PartExistence, "", execution.Write) {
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

func undeclared(k []byte, what string) error {
	return fmt.Errorf("%s of row %x: %w", what, k, execution.ErrUndeclared)
}
