// Package fieldeffect applies effects to the value of a single field, and combines a field's deltas. It does
// not check schemas.
package fieldeffect

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"aergo/table/execution"
	"aergo/table/value"
)

// Apply appends what effects of one name make of a field's value, nil if it is absent, and reports whether
// the field is there then.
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

// changeSet is Apply for elements of a list. Removing from none leaves none.
func changeSet(dst, list []byte, effects []execution.FieldEffect) ([]byte, bool, error) {
	there := len(list) > 0
	changes := make([]value.SetChange, 0, len(effects))
	for i := range effects {
		e := &effects[i]
		remove := e.Kind == execution.FieldRemove
		there = there || !remove
		if n := len(changes); n > 0 && bytes.Equal(changes[n-1].Element, e.Value) {
			changes[n-1].Remove = remove
			continue
		}
		changes = append(changes, value.SetChange{Element: e.Value, Remove: remove})
	}
	if !there {
		return dst, false, nil
	}
	dst, err := value.AppendChangedSet(dst, list, changes)
	return dst, true, err
}

// Join brings the deltas of one field into the form that an effect has: one sum, or the
// elements that join and leave, ascending.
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
	// Of several changes of one element the last one counts.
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

// SameSet reports whether two values are the same to who adds to them: an empty list is like none.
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

// CanAdd reports whether a sum, or an element, can be added to a value, nil for none.
func CanAdd(sum bool, v []byte) bool {
	if value.Absent(v) {
		return true
	}
	switch value.NatureOf(v) {
	case value.KindInteger, value.KindDecimal, value.KindNull:
		return sum
	case value.KindList:
		return !sum
	}
	return false
}

// JoinSet returns the effect that sets a field to what it is set to with the deltas behind that.
func JoinSet(list []execution.FieldEffect) []execution.FieldEffect {
	var from []byte
	if list[0].Kind == execution.FieldSet {
		from = list[0].Value
	}
	if v, there, err := Apply(nil, from, list[1:]); err == nil && there {
		list[0].Kind, list[0].Value = execution.FieldSet, v
	}
	return list[:1]
}
