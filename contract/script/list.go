package script

import (
	"cmp"
	"slices"

	"aergo/contract/engine"
	"aergo/contract/script/syntax"
	"aergo/contract/value"
)

func (m *machine) list(x *syntax.List) (engine.Value, error) {
	if x.Query != nil && m.foresees {
		return m.touch(x.Query)
	}

	var elements []engine.Value
	size := 0
	add := func(v engine.Value) (bool, error) {
		elements = append(elements, v)
		if size += 1 + len(v.Text()); size > value.MaxBytes { // before it is all in memory
			return false, engine.Refuse("a list has more than %d bytes", value.MaxBytes)
		}
		return true, m.spend(stepsElement)
	}
	if x.Query != nil {
		if err := m.each(x.Query, 1, func(row []engine.Value) (bool, error) { return add(row[0]) }); err != nil {
			return engine.Value{}, err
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

	if slices.ContainsFunc(elements, func(v engine.Value) bool { return !v.IsKnown() }) {
		return engine.OfUnknown(), nil
	}
	return m.madeList(engine.OfList(elements))
}

// stepsElement is what it costs to put a value into a list.
const stepsElement = 2

// madeList counts the steps that it has taken to make a list, which goes through all that is nested in it.
func (m *machine) madeList(list engine.Value, err error) (engine.Value, error) {
	size := len(list.Text())
	if err != nil { // it may be caught
		size = value.MaxBytes
	}
	return list, cmp.Or(m.spend(1+size/partsForAStep), err)
}

func (m *machine) element(x *syntax.Element) (engine.Value, error) {
	list, err := m.eval(x.List)
	if err != nil {
		return list, err
	}
	place, err := m.eval(x.Place)
	if err != nil || !list.IsKnown() || !place.IsKnown() {
		return engine.OfUnknown(), err
	}

	var found *engine.Value
	if n, ok := place.Int(1, value.MaxBytes); ok {
		err = m.elements(list, n-1, func(v engine.Value) (bool, error) {
			found = &v
			return false, nil
		})
	}
	if err == nil && found == nil {
		err = engine.Refuse("the list has no element %.40s: places count from 1 to its length", place)
	}
	if err != nil {
		return engine.Value{}, err
	}
	return *found, nil
}

// elements calls fn for those of a list from a place on, which counts from 0, until it returns false.
func (m *machine) elements(list engine.Value, from int, fn func(engine.Value) (bool, error)) error {
	if err := m.spend(1 + min(from, len(list.Text()))/partsForAStep + len(list.Text())/bytesForAStep); err != nil {
		return err
	}
	if !list.HasElements() {
		return engine.Refuse("%.40s is no list", list)
	}
	return list.Elements(from, fn)
}
