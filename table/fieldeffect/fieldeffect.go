// Package fieldeffect applies changes ([execution.FieldEffect]) to the value of a single field, and combines
// a field's deltas: increments, and additions to or removals from a set. It does not check schemas.
package fieldeffect

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"aergo/table/execution"
	"aergo/table/value"
)

// Apply applies the changes in effects, which must all concern one field, to the field's current value, which
// is nil if absent. It appends the new value to dst, and reports whether the field exists afterwards.
func Apply(dst, current []byte, effects []execution.FieldEffect) ([]byte, bool, error) {
	e := effects[0]
	switch {
	case e.Kind >= execution.FieldAdd:
		return changeSet(dst, current, effects)
	case len(effects) > 1:
		return dst, false, errors.New("has several effects")
	case e.Kind == execution.FieldUnset:
		return dst, false, nil
	case e.Kind == execution.FieldIncr && len(current) > 0 && value.KindOf(current) != value.KindNull:
		dst, err := value.AppendSum(dst, current, e.Value)
		return dst, true, err
	}
	return append(dst, e.Value...), true, nil
}

// changeSet is Apply for effects that add or remove elements of a list. Removing from an absent field leaves
// it absent.
func changeSet(dst, list []byte, effects []execution.FieldEffect) ([]byte, bool, error) {
	exists := len(list) > 0
	changes := make([]value.SetChange, 0, len(effects))
	for i := range effects {
		e := &effects[i]
		remove := e.Kind == execution.FieldRemove
		exists = exists || !remove
		if n := len(changes); n > 0 && bytes.Equal(changes[n-1].Element, e.Value) {
			changes[n-1].Remove = remove
			continue
		}
		changes = append(changes, value.SetChange{Element: e.Value, Remove: remove})
	}
	if !exists {
		return dst, false, nil
	}
	dst, err := value.AppendChangedSet(dst, list, changes)
	return dst, true, err
}

// Join combines the deltas of one field into the form that execution.Effect requires: a single increment, or
// one change per list element, sorted by element. It modifies list in place.
func Join(list []execution.FieldEffect) []execution.FieldEffect {
	if len(list) < 2 {
		return list
	}
	if list[0].Kind == execution.FieldIncr {
		for _, f := range list[1:] {
			if sum, err := value.AppendSum(nil, list[0].Value, f.Value); err == nil {
				list[0].Value = sum
			}
		}
		return list[:1]
	}
	// If an element is changed several times, the last change wins.
	slices.SortStableFunc(list, func(a, b execution.FieldEffect) int { return strings.Compare(string(a.Value), string(b.Value)) })
	out := list[:0]
	for _, f := range list {
		if n := len(out); n > 0 && bytes.Equal(out[n-1].Value, f.Value) {
			out[n-1] = f
			continue
		}
		out = append(out, f)
	}
	return out
}

// SameSet reports whether two values are equal as sets, where an empty list equals an absent value.
func SameSet(a, b []byte) bool {
	isEmpty := func(v []byte) bool {
		if value.Absent(v) || value.KindOf(v) != value.KindList {
			return value.Absent(v)
		}
		for range value.Elements(v) {
			return false
		}
		return true
	}
	return bytes.Equal(a, b) || isEmpty(a) && isEmpty(b)
}

// CanAdd reports whether a delta can be applied to the value v, which is nil if absent. The delta is an
// increment if isIncrement is set, and otherwise a change of a list element.
func CanAdd(isIncrement bool, v []byte) bool {
	if value.Absent(v) {
		return true
	}
	switch value.NatureOf(v) {
	case value.KindInteger, value.KindDecimal, value.KindNull:
		return isIncrement
	case value.KindList:
		return !isIncrement
	}
	return false
}

// JoinSet combines the effects on one field into a single effect, and returns it. list[0] must set or unset
// the field, and the remaining effects must be relative changes, such as increments. JoinSet modifies list in
// place.
func JoinSet(list []execution.FieldEffect) []execution.FieldEffect {
	var from []byte
	if list[0].Kind == execution.FieldSet {
		from = list[0].Value
	}
	if v, exists, err := Apply(nil, from, list[1:]); err == nil && exists {
		list[0].Kind, list[0].Value = execution.FieldSet, v
	}
	return list[:1]
}
