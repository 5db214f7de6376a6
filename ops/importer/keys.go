package importer

import (
	"slices"

	"aergo/format"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
)

// keyMatcher finds the row of a file that has a given key of the table, even if the file writes that key in
// another notation: see package normalize.
type keyMatcher struct {
	rows         *format.Table
	types        []key.Type     // types of the key's columns; 0 for any type
	tag          byte           // first byte of the last key that had these types; it encodes the first part's type
	texts        bool           // keys may have texts
	nonCanonical map[string]int // rows whose keys are not in canonical form, by normalize.CanonicalKey
	duplicates   [][2]int       // pairs of rows whose keys are spellings of the same key
}

func newKeyMatcher(rows *format.Table) *keyMatcher {
	s := &keyMatcher{rows: rows, nonCanonical: map[string]int{}}
	for _, c := range rows.Columns() {
		if want, stated := table.ComponentType(c.Type); c.Key {
			s.types, s.texts = append(s.types, want), s.texts || !stated || want == key.TypeText
		}
	}
	if !s.texts {
		return s
	}

	i := -1
	for tuple := range rows.Keys {
		i++
		if normalize.IsCanonicalKey(tuple) {
			continue
		}
		if j, twice := s.findVariant(tuple); twice {
			s.duplicates = append(s.duplicates, [2]int{i, j})
		}
		comps, _ := key.Decode(tuple) // cannot fail: the parser has encoded the key
		s.nonCanonical[normalize.CanonicalKey(comps)] = i
	}
	return s
}

// findVariant returns the index of a row whose key is the same as the encoded key tuple, but is spelled
// differently (see [normalize.KeyVariants]).
func (m *keyMatcher) findVariant(tuple []byte) (i int, ok bool) {
	if len(m.nonCanonical) == 0 && m.hasTypes(tuple) && (!m.texts || normalize.IsCanonicalKey(tuple)) {
		return 0, false
	}
	comps, err := key.Decode(tuple)
	if err != nil {
		return 0, false
	}
	if i, ok = m.nonCanonical[normalize.CanonicalKey(comps)]; ok {
		return i, true
	}
	for _, other := range normalize.KeyVariants(comps) {
		if i, ok = m.rows.Find(key.Append(nil, other...)); ok {
			return i, true
		}
	}
	return 0, false
}

// isOtherRow reports whether the table treats two notations of a key as different rows. The first is the key
// of the file's row i, and the second is tuple.
func (f File) isOtherRow(schema *table.Schema, i int, tuple []byte) bool {
	own, _ := key.Decode(f.rowAt(i, true).tuple) // findVariant has decoded both
	other, _ := key.Decode(tuple)
	return query.SpellingOf(schema).TellsApart(own, other)
}

// hasTypes reports whether the components of an encoded key have the same types as the file's key columns.
func (m *keyMatcher) hasTypes(tuple []byte) bool {
	if len(m.types) == 1 && tuple[0] == m.tag { // avoids decoding the keys of most rows
		return true
	}
	comps, _ := key.Decode(tuple)
	has := slices.EqualFunc(comps, m.types, func(c key.Component, want key.Type) bool { return c.Type() == want })
	if has {
		m.tag = tuple[0]
	}
	return has
}

// keyForNewRow converts a key to the types of the file's key columns: an integer becomes a text in a text
// column, and vice versa.
func (m *keyMatcher) keyForNewRow(tuple []byte) []byte {
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) > len(m.types) {
		return tuple
	}
	_, cells := m.rows.FieldNames() // such cells carry no types, unlike JSON
	for i := range comps {
		if n, ok := normalize.AsInteger(comps[i]); ok && m.types[i] == key.TypeInt {
			comps[i] = n
		} else if comps[i].Type() == key.TypeInt && (m.types[i] != 0 || cells) {
			comps[i] = key.Text(comps[i].String())
		}
	}
	return key.Append(nil, comps...)
}

// Keyed returns a copy of the given changes to the table, with each key written as the file writes it.
func (f File) Keyed(all change.List) change.List {
	all = slices.Clone(all)
	for i := range all {
		c, s := &all[i], f.keys()
		c.Tuple = s.keyForNewRow(c.Tuple)
		if c.Added || f.hasRow(c.Tuple) {
			continue
		}
		if row := f.rowAt(s.findVariant(c.Tuple)); row != nil {
			c.Tuple = row.tuple
		}
	}
	return all
}
