package jsonedit

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/table/value"
)

// Editing a row member by member assumes that every column has a member of its own, at the path that its name
// spells. That fails if names overlap: address and address.city need the same member, as do No. and No\., and
// a member named $value is escaped. In a file with such columns, each edited row is therefore read back. If
// it lacks the intended values, it is written afresh by package value, which can spell every row.

// nameSet collects the names of columns, and notices whether they may overlap.
type nameSet struct {
	isParent   map[string]bool // true for a name's part before a dot, and false for a whole name
	mayOverlap bool
}

func (s *nameSet) add(names ...string) {
	for _, name := range names {
		s.mayOverlap = s.mayOverlap || strings.ContainsAny(name, `$\`)
		s.mark(name, false)
		for i := range len(name) {
			if name[i] == '.' {
				s.mark(name[:i], true)
			}
		}
	}
}

func (s *nameSet) mark(name string, isParent bool) {
	if s.isParent == nil {
		s.isParent = map[string]bool{}
	}
	was, found := s.isParent[name]
	s.isParent[name], s.mayOverlap = isParent, s.mayOverlap || found && was != isParent
}

// mendObject returns after, an edited JSON object, if it has the intended fields, and otherwise an object
// that has them. edit computes these fields from those of before; of two with one name, the first counts.
func (e *editor) mendObject(before, after []byte, edit func(old []value.Field) []value.Field) []byte {
	if !e.nameSet.mayOverlap {
		return after
	}
	old, err := parseFields(before)
	if err != nil { // a trailing comma, which only the file's reader forgives
		return after
	}
	want := encodeFields(edit(old))
	if got, err := parseFields(after); err == nil && bytes.Equal(encodeFields(got), want) {
		return after
	}
	return jsonscan.UnfoldDeep(want)
}

// mendRendered is like mendObject for a row that was rendered in a shared style. A style may spell the values
// differently, so only the names are compared. The result does not depend on the layout of the text before.
func (e *editor) mendRendered(before, after []byte) []byte {
	if !e.nameSet.mayOverlap {
		return after
	}
	want, err := e.fieldsOf(before)
	if err != nil {
		return after
	}
	if got, err := e.fieldsOf(after); err == nil && slices.Equal(filledNames(got), filledNames(want)) {
		return after
	}
	return replace(after, e.fieldsSpan(after), jsonscan.UnfoldDeep(encodeFields(want)))
}

func filledNames(fields []value.Field) (names []string) {
	for _, f := range fields {
		if !format.IsEmpty(f.Enc) {
			names = append(names, f.Name)
		}
	}
	return names
}

// encodeFields returns the JSON object of the fields that are not null.
func encodeFields(fields []value.Field) []byte {
	slices.SortStableFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	fields = slices.CompactFunc(fields, func(a, b value.Field) bool { return a.Name == b.Name })
	fields = slices.DeleteFunc(fields, func(f value.Field) bool { return value.Absent(f.Enc) || value.KindOf(f.Enc) == value.KindNull })
	return value.AppendExactJSONObject(nil, fields)
}

func (e *editor) fieldsOf(text []byte) ([]value.Field, error) {
	at := e.fieldsSpan(text)
	return parseFields(text[at.from:at.to])
}

// parseFields returns the fields of a JSON object, as the file's reader finds them.
func parseFields(object []byte) ([]value.Field, error) {
	object, _ = jsonscan.RoundTiny(object)
	object = jsonscan.FoldDeep(object)
	return value.ParseJSONObject(object)
}
