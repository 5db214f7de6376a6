package aergosql

import (
	"cmp"
	"slices"

	"aergo/contract/lang"
	"aergo/table/value"
)

const maxListBytes = value.MaxBytes

// grow charges for one more element of a list, and returns the list's new size. Checking the size element by
// element refuses an oversized list before all of it is in memory.
func (m *machine) grow(size int, element lang.Value) (int, error) {
	size += 1 + len(element.Text())
	if size > maxListBytes {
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

// stepsElement is the cost of adding a value to a list.
const stepsElement = 2

// chargeList charges for building a list. The cost depends on the list's encoded size, because building it
// visits all nested values.
func (m *machine) chargeList(list lang.Value, err error) (lang.Value, error) {
	size := len(list.Text())
	if err != nil { // TRY may catch the failure, so charge the maximum
		size = value.MaxBytes
	}
	return list, cmp.Or(m.charge(1+size/partsPerStep), err)
}

// inList evaluates the expression "wanted IN list".
func (m *machine) inList(wanted, list lang.Value) (lang.Value, error) {
	if list.Kind() == lang.Null || !list.IsKnown() {
		return list, nil
	}
	out := lang.OfBool(false)
	err := m.eachElement(list, 0, func(v lang.Value) (bool, error) { return m.match(&out, wanted, v) })
	return out, err
}

// element evaluates the expression "list[pos]". Positions count from 1.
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

// eachElement calls fn for the elements of list, starting at the 0-based index from, until fn returns false.
func (m *machine) eachElement(list lang.Value, from int, fn func(lang.Value) (bool, error)) error {
	if err := m.charge(1 + min(from, len(list.Text()))/partsPerStep + len(list.Text())/bytesPerStep); err != nil {
		return err
	}
	if !list.HasElements() {
		return lang.Refuse("%.40s is no list", list)
	}
	return list.Elements(from, fn)
}
