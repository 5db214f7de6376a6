package aergosql

import (
	"cmp"
	"slices"

	"aergo/contract/lang"
	"aergo/table/value"
)

const maxListBytes = value.MaxBytes

// grow charges for one more element of a list, and returns the list's new size. It refuses a list that is too
// long before all of it is in memory.
func (m *machine) grow(size int, element lang.Value) (int, error) {
	if size += 1 + len(element.Text()); size > maxListBytes {
		return size, lang.Refuse("a list has more than %d bytes", maxListBytes)
	}
	return size, m.charge(stepsElement)
}

func (m *machine) makeList(elements []lang.Value) (lang.Value, error) {
	if slices.ContainsFunc(elements, func(v lang.Value) bool { return !v.IsKnown() }) {
		return lang.OfUnknown(), nil
	}
	return m.chargeList(lang.OfList(elements))
}

// stepsElement is what it costs to put a value into a list.
const stepsElement = 2

// chargeList counts the steps that it has taken to make a list, which goes through all that is nested in it.
func (m *machine) chargeList(list lang.Value, err error) (lang.Value, error) {
	size := len(list.Text())
	if err != nil { // it may be caught
		size = value.MaxBytes
	}
	return list, cmp.Or(m.charge(1+size/partsForAStep), err)
}

// inList returns wanted IN list.
func (m *machine) inList(wanted, list lang.Value) (lang.Value, error) {
	if list.Kind() == lang.Null || !list.IsKnown() {
		return list, nil
	}
	out := lang.OfBool(false)
	err := m.eachElement(list, 0, func(v lang.Value) (bool, error) { return m.match(&out, wanted, v) })
	return out, err
}

// element returns list[pos].
func (m *machine) element(list, pos lang.Value) (_ lang.Value, err error) {
	if !list.IsKnown() || !pos.IsKnown() {
		return lang.OfUnknown(), nil
	}

	var found *lang.Value
	if n, ok := pos.Int(1, value.MaxBytes); ok {
		err = m.eachElement(list, n-1, func(v lang.Value) (bool, error) {
			found = &v
			return false, nil
		})
	}
	if err == nil && found == nil {
		err = lang.Refuse("the list has no element %.40s: places count from 1 to its length", pos)
	}
	if err != nil {
		return lang.Value{}, err
	}
	return *found, nil
}

// eachElement calls fn for those of a list from an index on, which counts from 0, until it returns false.
func (m *machine) eachElement(list lang.Value, from int, fn func(lang.Value) (bool, error)) error {
	if err := m.charge(1 + min(from, len(list.Text()))/partsForAStep + len(list.Text())/bytesForAStep); err != nil {
		return err
	}
	if !list.HasElements() {
		return lang.Refuse("%.40s is no list", list)
	}
	return list.Elements(from, fn)
}
