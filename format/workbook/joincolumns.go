package workbook

import (
	"maps"
	"slices"
	"strings"

	"aergo/format"
)

// A join finds a table's columns by their headings, and compares topics that refer to columns by number. So
// it first gives its three forms the same headings, and for the topics also the same columns.

// A renaming gives a column of a table another heading.
type renaming struct {
	name    string // as in [Gap]
	heading string // the text of its cell
}

// renamings returns the columns of a table in base that s has renamed, by their old names.
func (s *storedForm) renamings(base *storedForm, id string) map[string]renaming {
	all, was, t := map[string]renaming{}, base.tables[id], s.tables[id]
	if was == nil || t == nil {
		return nil
	}
	for name, column := range t.Columns {
		n, isOld := base.lines.byID[id].columns.number(s.lines.byID[id].columns.line(column))
		heading := s.Details[Address{Sheet: t.Sheet, Column: column, Row: t.Header}].Text
		for old, at := range was.Columns {
			if isOld && at == n && t.Columns[old] == 0 && was.Columns[name] == 0 && KindOfInput(heading) == TextInput {
				all[old] = renaming{name, strings.TrimPrefix(heading, "'")}
			}
		}
	}
	return all
}

// renameColumns gives all three forms the headings that either side has changed. It fails if the sides have
// given one column two names, or two columns one name.
func (j *joiner) renameColumns(id string) bool {
	all := j.keeper.renamings(j.base, id)
	for old, r := range j.donor.renamings(j.base, id) {
		if own, isRenamed := all[old]; all == nil || isRenamed && own != r {
			return false
		}
		all[old] = r
	}
	for _, s := range []**storedForm{&j.keeper, &j.base, &j.donor} {
		*s = j.withHeadings(*s, id, all)
		if *s == nil {
			return false
		}
	}
	return true
}

// withHeadings returns s with some columns renamed, or nil if one of the names is taken.
func (f Format) withHeadings(s *storedForm, id string, all map[string]renaming) *storedForm {
	t, headings := s.tables[id], map[int]string{}
	for old, r := range all {
		if t.Columns[old] > 0 {
			headings[t.Columns[old]] = r.heading
		}
	}
	if len(headings) == 0 {
		return s
	}
	return f.edited(s, func(b Book) bool {
		e, err := t.emptyEdits(b)
		if err != nil {
			return false
		}
		for old, r := range all {
			if t.Columns[old] > 0 && t.Columns[r.name] > 0 {
				return false
			}
			if column := t.Columns[old]; column > 0 {
				t.Columns[r.name] = column
				delete(t.Columns, old)
			}
		}
		e.Renamed = headings
		_, err = b.Apply(e)
		return err == nil
	})
}

// emptyEdits returns edits of the table in b, which is its form.
func (t *formTable) emptyEdits(b Book) (*Edits, error) {
	p, err := t.locate(b.Sheets())
	if err != nil {
		return nil, err
	}
	e := newEdits(p)
	e.Last = t.last()
	for name, at := range t.Columns {
		e.Columns[at] = format.Column{Name: name}
	}
	return e, nil
}

// JoinFields merges three versions of a map from the names of columns to their fields. It returns false if
// the sides have given one field two names.
func JoinFields(base, a, b map[string]string) (map[string]string, bool) {
	joined := map[string]string{}
	maps.Copy(joined, a)
	maps.DeleteFunc(joined, func(name, field string) bool { return base[name] == field && b[name] != field })
	for name, field := range b {
		if base[name] != field {
			if joined[name] != field && (joined[name] != "" || slices.Contains(slices.Collect(maps.Values(joined)), field)) {
				return nil, false
			}
			joined[name] = field
		}
	}
	return joined, true
}

// joinTables returns the keeper's list of further tables, with the donor's new names of columns.
func joinTables(keeper, base, donor []TableSheet) (all []TableSheet, ok bool) {
	for _, t := range keeper {
		isSame := func(other TableSheet) bool { return other.Table == t.Table }
		if was, given := slices.IndexFunc(base, isSame), slices.IndexFunc(donor, isSame); was >= 0 && given >= 0 {
			if t.Fields, ok = JoinFields(base[was].Fields, t.Fields, donor[given].Fields); !ok {
				return nil, false
			}
		}
		all = append(all, t)
	}
	return all, true
}

// keepsColumns reports whether the donor has a table's old columns in their order, and a heading for each
// column that it has inserted.
func (j *joiner) keepsColumns(id string) bool {
	base, donor := j.base.tables[id], j.donor.tables[id]
	if base == nil || j.keeper.tables[id] == nil || base.native != donor.native {
		return false
	}
	for a, text := range j.donor.Outline {
		if a.Sheet == id && a.Aspect == ColumnState && text == inserted && j.base.Outline[a] != text {
			if at, _ := j.donor.lines.locate(a); donor.names[at.Column] == "" {
				return false
			}
		}
	}
	return slices.Equal(base.headings(), slices.DeleteFunc(donor.headings(), func(name string) bool { return base.columns[name] == 0 }))
}

// withColumns returns s with the columns that from has and base lacks, each after its left neighbor. It
// returns nil if there is no room for one.
func (f Format) withColumns(s, base, from *storedForm) *storedForm {
	for _, id := range slices.Sorted(maps.Keys(from.tables)) {
		given, left := from.tables[id], 0
		if s.tables[id] == nil || base.tables[id] == nil {
			continue
		}
		for _, name := range given.headings() {
			t, columns := s.tables[id], &s.lines.byID[id].columns
			if t.columns[name] == 0 && base.tables[id].columns[name] == 0 {
				if t.native > 0 && (left == 0 || t.names[left+1] == "") { // a native table grows only in its middle
					return nil
				}
				line := from.lines.byID[id].columns.line(given.columns[name])
				if _, isTaken := columns.number(line); isTaken || line.Fraction == "" {
					line = linesBetween(columns.rank(columns.line(left)), columns.rank(columns.line(left+1)), 1, "")[0]
				}
				s = f.withColumn(s, from, id, name, line)
				if s == nil {
					return nil
				}
			}
			if at := s.tables[id].columns[name]; at > 0 {
				left = at
			}
		}
	}
	return s
}

// withColumn returns s with a column of a table in from, which gets the permanent name line, or nil.
func (f Format) withColumn(s, from *storedForm, id, name string, line Line) *storedForm {
	s, err := f.readStoredForm(s.data) // the caller's stays as it is
	if err != nil {
		return nil
	}
	state := Address{Sheet: id, Aspect: ColumnState}
	state.setColumn(line)
	s.Outline[state] = inserted
	r := newRearrangement(s.lines, s.Outline.compile())
	at, ok := s.Outline.Locate(state)
	if r == nil || !ok {
		return nil
	}
	t, given := s.tables[id], from.tables[id]
	t.insertColumn(at.Column, given.Gap, given.columns[name])
	heading := from.Details[Address{Sheet: given.Sheet, Column: given.columns[name], Row: given.Header}].Text
	s = f.edited(s, func(b Book) bool { return b.Rearrange(r) == nil })
	if s == nil {
		return nil
	}
	return f.withCells(s, Changes{{Sheet: at.Sheet, Column: at.Column, Row: t.Header}: heading})
}

// insertColumn records that a column of another gap has been inserted at the given number.
func (t *formTable) insertColumn(at int, from *Gap, column int) {
	for name, n := range t.Columns {
		if n >= at {
			t.Columns[name]++
		}
	}
	for name, n := range from.Columns {
		if n == column {
			t.Columns[name] = at
		}
	}
	t.TextDates, t.Numbers = insertAt(t.TextDates, at, from.TextDates, column), insertAt(t.Numbers, at, from.Numbers, column)
	for row, traits := range t.Traits {
		t.Traits[row] = insertAt(traits, at, nil, 0)
	}
	for i, row := range from.Rows {
		if trait, ok := from.Traits[row][column]; ok && t.Traits != nil && t.rows[from.Marks[i]] > 0 {
			t.Traits.Set(at, t.rows[from.Marks[i]], trait)
		}
	}
}

func insertAt[V any](byColumn map[int]V, at int, from map[int]V, column int) map[int]V {
	out := map[int]V{}
	for n, v := range byColumn {
		if n >= at {
			n++
		}
		out[n] = v
	}
	if v, ok := from[column]; ok {
		out[at] = v
	}
	return out
}
