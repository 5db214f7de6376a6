package interpreter

import (
	"cmp"
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/table/value"
)

func (m *machine) evalListLiteral(x *syntax.List) (lang.Value, error) {
	if x.Query != nil && m.predicting {
		return m.predictQuery(x.Query)
	}

	var elements []lang.Value
	size := 0
	add := func(v lang.Value) (bool, error) {
		elements = append(elements, v)
		size += 1 + len(v.Text())
		if size > value.MaxBytes { // refuse before the whole list is in memory
			return false, lang.Refuse("a list has more than %d bytes", value.MaxBytes)
		}
		return true, m.charge(stepsElement)
	}
	if x.Query != nil {
		if err := m.eachResult(x.Query, 1, func(row []lang.Value) (bool, error) { return add(row[0]) }); err != nil {
			return lang.Value{}, err
		}
	}
	for _, element := range x.Elements {
		v, err := m.eval(element)
		if err == nil {
			_, err = add(v)
		}
		if err != nil {
			return v, err
		}
	}

	if slices.ContainsFunc(elements, func(v lang.Value) bool { return !v.IsKnown() }) {
		return lang.OfUnknown(), nil
	}
	return m.chargeList(lang.OfList(elements))
}

// stepsElement is the cost of adding a value to a list.
const stepsElement = 2

// chargeList charges for building list, in proportion to its size with all nested values. It passes err
// through.
func (m *machine) chargeList(list lang.Value, err error) (lang.Value, error) {
	size := len(list.Text())
	if err != nil { // charge the maximum, since the error may be caught
		size = value.MaxBytes
	}
	return list, cmp.Or(m.charge(1+size/partsPerStep), err)
}

func (m *machine) evalElement(x *syntax.Element) (lang.Value, error) {
	list, err := m.eval(x.List)
	if err != nil {
		return list, err
	}
	pos, err := m.eval(x.Index)
	if err != nil || !list.IsKnown() || !pos.IsKnown() {
		return lang.OfUnknown(), err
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

// eachElement calls fn for each element of list, starting at the given 0-based index, until fn returns false.
func (m *machine) eachElement(list lang.Value, from int, fn func(lang.Value) (bool, error)) error {
	if err := m.charge(1 + min(from, len(list.Text()))/partsPerStep + len(list.Text())/bytesPerStep); err != nil {
		return err
	}
	if !list.HasElements() {
		return lang.Refuse("%.40s is no list", list)
	}
	return list.Elements(from, fn)
}
