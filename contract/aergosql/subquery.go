package aergosql

import "aergo/contract/lang"

// scalar returns the single value of a query's result, or NULL if the result has no rows.
func (m *machine) scalar(q *query) (lang.Value, error) {
	if m.cautious {
		return m.predictQuery(q)
	}

	var found []lang.Value
	err := m.eachResult(q, 1, func(values []lang.Value) (bool, error) {
		if found != nil {
			return false, lang.Refuse("a query in an expression has several rows: write LIMIT 1, or an aggregate")
		}
		found = values
		return true, nil
	})
	if found == nil {
		return lang.Value{}, err
	}
	return found[0], err
}

func (m *machine) exists(q *query) (lang.Value, error) {
	if m.cautious {
		return m.predictQuery(q)
	}

	isFound := false
	err := m.eachResult(q, 0, func([]lang.Value) (bool, error) {
		isFound = true
		return false, nil
	})
	if isFound && m.predicting {
		return lang.OfUnknown(), err
	}
	return lang.OfBool(isFound), err
}

func (m *machine) inQuery(wanted lang.Value, q *query) (lang.Value, error) {
	if m.cautious {
		return m.predictQuery(q)
	}

	out := lang.OfBool(false)
	err := m.eachResult(q, 1, func(values []lang.Value) (bool, error) { return m.match(&out, wanted, values[0]) })
	return out, err
}

// collect returns the values of a query's one column as a list.
func (m *machine) collect(q *query) (lang.Value, error) {
	if m.predicting {
		return m.predictQuery(q)
	}

	var elements []lang.Value
	size := 0
	err := m.eachResult(q, 1, func(values []lang.Value) (_ bool, err error) {
		elements = append(elements, values[0])
		size, err = m.grow(size, values[0])
		return size <= maxListBytes, err
	})
	if err != nil {
		return lang.Value{}, err
	}
	return m.makeList(elements)
}

// aggregate returns the result of an aggregate for the current group.
func (m *machine) aggregate(number int, name string) (lang.Value, error) {
	if number >= len(m.aggregates) {
		return lang.Value{}, lang.Refuse("%s stands where no group is answered", name)
	}
	return m.aggregates[number], m.charge(1)
}
