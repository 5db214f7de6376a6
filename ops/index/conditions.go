package index

import (
	"bytes"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/ops/columnar"
	"aergo/table/value"
)

// plan is a search of one index that serves the conditions of a contract's query.
type plan struct {
	definition *Definition
	search     Search
}

// rank is higher for a plan that probably finds fewer rows.
func (p plan) rank() int {
	rank := 2 * len(p.search.Equal)
	switch {
	case p.definition.Origin == Unique && len(p.search.Equal) == len(p.definition.fields):
		return 1 << 30
	case p.search.From != nil || p.search.To != nil:
		return rank + 1
	}
	return rank
}

// planSearch returns the search of the index d for the rows of t whose encoded keys begin with prefix, and
// that meet the conditions in where. It reports false if the index serves none of the conditions.
func planSearch(d *Definition, t *relation.Table, prefix []byte, where []lang.Condition) (p plan, ok bool) {
	p.definition = d
	fixed := relation.Row{Table: t, Tuple: prefix} // its columns are NULL, except for those of the prefix
	for i, name := range d.Columns {
		f, column := &d.fields[i], t.ColumnIndex(name)
		if column < 0 || t.InKey(column) != f.InKey || !f.InKey && t.IndexOfID(f.Name) != column {
			break // two columns have this name
		}

		equal, from, to := boundsOf(f, column, where)
		ok = ok || equal != nil
		if equal == nil && f.InKey && len(prefix) > 0 {
			v, _ := fixed.Value(column) // NULL has no key
			equal = sortKey(f, v)
		}
		if equal == nil {
			p.search.From, p.search.To = from, to
			return p, ok || from != nil || to != nil
		}
		p.search.Equal = append(p.search.Equal, [][]byte{equal})
	}
	return p, ok
}

// boundsOf returns the restrictions that the conditions put on a column, as sort keys: the value that it must
// equal, or its lower and upper bound. Each is nil if there is no such restriction.
func boundsOf(f *columnar.Field, column int, where []lang.Condition) (equal, from, to []byte) {
	for _, c := range where {
		if c.Column != column {
			continue
		}
		switch k := sortKey(f, c.Value); {
		case k == nil:
		case c.Relation == lang.Equal:
			return k, nil, nil
		case !sortsAlike(f, c.Value):
		case c.Relation == lang.Less || c.Relation == lang.AtMost:
			if to == nil || bytes.Compare(k, to) < 0 {
				to = k
			}
		case bytes.Compare(k, from) > 0:
			from = k
		}
	}
	return nil, from, to
}

// sortKey returns the sort key that all values of the column's type share if a contract finds them equal to
// v. It returns nil if such values may have different sort keys.
func sortKey(f *columnar.Field, v lang.Value) []byte {
	isAny := f.Type == value.TypeAny
	switch kind := v.Kind(); {
	case kind == lang.Text && (isAny || f.Type == value.TypeText || f.Type.IsDate()):
		return f.AppendTextKey(nil, []byte(v.Text()))
	case kind == lang.Number && (isAny || f.Type.IsNumber()),
		kind == lang.Bool && (isAny || f.Type == value.TypeBool),
		kind == lang.Bytes && (isAny || f.Type == value.TypeBytes):
		if enc, err := v.Append(nil); err == nil {
			return f.AppendKey(nil, enc)
		}
	}
	return nil
}

// sortsAlike reports whether the index sorts the values of v's kind as a contract does. A contract compares
// all texts by their bytes, but an index sorts dates by time, and digits in a column of any type as numbers.
func sortsAlike(f *columnar.Field, v lang.Value) bool {
	return v.Kind() == lang.Number || f.Type == value.TypeText || f.Type == value.TypeBytes
}
