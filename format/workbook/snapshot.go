package workbook

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
)

// Snapshot is a [Form] in which each separately mergeable part of the workbook ([Detail]) has a permanent
// address, which stays the same when sheets, rows or columns move (see [Outline]). It can be stored as JSON,
// to be compared with a later snapshot.
type Snapshot struct {
	Outline Outline
	Details map[Address]Detail
	Program string
	Headers map[string]Header             // by sheet ID
	Topics  map[string]map[string]Digests // by sheet ID and topic
	Ranges  Ranges

	form   *Form       // nil in a stored snapshot
	toFile *translator // built on first use by InFile
}

// Digests holds the hashes of one topic of a sheet, such as its notes, for detecting changes. Gist covers the
// properties that all spreadsheet programs write identically, and Looks covers the rest.
type Digests struct{ Gist, Looks uint64 }

// Snapshot returns a [Snapshot] of the form. o records which sheets, rows and columns of the form's file have
// moved. If o is nil, none is taken to have moved; see [PlainOutline].
func (f *Form) Snapshot(o Outline) *Snapshot {
	if o == nil {
		o = PlainOutline(f.Sheets)
	}
	s := &Snapshot{Outline: o, Details: f.Details, Program: f.Program, form: f, Headers: map[string]Header{}}
	t := o.compile().translator(false)
	for name, h := range f.headers {
		s.Headers[t.idOf(name)] = h
	}
	if t.pattern != nil {
		s.Details = make(map[Address]Detail, len(f.Details))
		for a, d := range f.Details {
			s.Details[t.identify(a)] = Detail{Text: t.text(a, d.Text), Gist: t.text(a, d.Gist)}
		}
	}
	s.Ranges = f.ranges
	s.Ranges.Details = map[Address][]RowSpan{}
	for a, spans := range f.ranges.Details {
		s.Ranges.Details[t.identify(a)] = spans
	}
	s.sumFacts(t)
	return s
}

func (s *Snapshot) sumFacts(t *translator) {
	facts := map[fact]bool{}
	for f := range s.form.facts {
		f.formulas = NormalizeFormula(t.text(Address{Sheet: f.sheet}, "="+f.formulas))
		facts[f] = true
	}

	s.Topics = map[string]map[string]Digests{}
	for f := range facts {
		id, sum := t.idOf(f.sheet), sha256.Sum256(append(f.sum[:], f.formulas...))
		if s.Topics[id] == nil {
			s.Topics[id] = map[string]Digests{}
		}
		d := s.Topics[id][f.topic]
		if f.isLook {
			d.Looks += binary.BigEndian.Uint64(sum[:])
		} else {
			d.Gist += binary.BigEndian.Uint64(sum[:])
		}
		s.Topics[id][f.topic] = d
	}
}

// Text returns the text of the [Detail] at the address a, such as a cell's content or a column's width.
func (s *Snapshot) Text(a Address) string {
	if a.IsOutline() {
		return s.Outline[a]
	}
	return s.Details[a].Text
}

// InFile finds a [Detail], such as a cell's content, by its permanent address, which does not change when
// rows or columns move. It returns the detail's current address and text in the file, or false if the file
// has no such sheet, row or column.
func (s *Snapshot) InFile(a Address) (at Address, text string, ok bool) {
	if s.toFile == nil {
		s.toFile = s.Outline.compile().translator(true)
	}
	at, ok = s.toFile.locate(a)
	return at, s.toFile.text(a, s.Text(a)), ok
}

// ChangesSince returns each [Detail] of the workbook, such as a cell, a format or a chart, that differs from
// an earlier snapshot. It omits details in removed sheets, rows and columns.
//
// Each spreadsheet program describes formats, sizes and drawings differently. If a different program saved
// the earlier version, such details count as changed only if they are certainly new.
func (s *Snapshot) ChangesSince(before *Snapshot) Changes {
	changes := Changes{}
	for a, text := range s.Outline {
		if text != before.Outline[a] && !s.movesTable(a) {
			changes[a] = text
		}
	}
	isNew := func(a Address) bool {
		return slices.ContainsFunc(a.containers(), func(c Address) bool { return changes[c] == added || changes[c] == inserted })
	}

	m, earlier, drawings := s.Outline.compile(), before.Outline.compile(), map[string]int{} // net drawings added, by sheet
	for sign, details := range map[int]map[Address]Detail{1: s.Details, -1: before.Details} {
		for a := range details {
			if a.Aspect == Drawing {
				drawings[a.Sheet] += sign
			}
		}
	}
	rows := s.Ranges.compare(&before.Ranges)
	for _, details := range []map[Address]Detail{s.Details, before.Details} {
		for a := range details {
			now, old := s.Details[a], before.Details[a]
			if now.Text == old.Text || !m.has(a) ||
				normalizeGist(a, now.Gist) == normalizeGist(a, old.Gist) && !rows.isEdited(before.Ranges.Details[a], s.Ranges.Details[a]) {
				continue
			}
			if m.isBeyondSizes(a) || earlier.isBeyondSizes(a) {
				continue
			}
			if a.IsInTable() && !s.form.keys[Address{Sheet: m.nameOf(a.Sheet), Key: a.Key}] { // the row was deleted
				continue
			}
			if s.Program == before.Program || hasPortableGist(a) || isNew(a) || a.Aspect == Drawing && old.Text == "" && drawings[a.Sheet] > 0 {
				changes[a] = now.Text
			}
		}
	}
	return changes
}

// isBeyondSizes reports whether a addresses a property of a whole column, such as its width, and that
// column's number exceeds SizedColumns.
func (m *sheetMap) isBeyondSizes(a Address) bool {
	at, ok := m.locate(a)
	return ok && at.Row == 0 && !at.IsInTable() && at.Column > SizedColumns
}

// movesTable reports whether the [Detail] at the address a records an inserted, deleted or moved row or
// column on a sheet that holds a table.
func (s *Snapshot) movesTable(a Address) bool {
	_, isTable := s.Headers[a.Sheet]
	return isTable && (a.Aspect == RowState || a.Aspect == ColumnState)
}

// hasPortableGist reports whether the workbook property at the address a, such as a cell's content or link,
// has the same [Detail.Gist] whichever spreadsheet program saved the file.
func hasPortableGist(a Address) bool {
	isOwnName := a.Aspect == NamedRange && !strings.HasPrefix(a.Key, "_xlnm") // unlike built-in names, such as the print area
	return isOwnName || slices.Contains([]Aspect{Content, Link, Visibility, MergedCells}, a.Aspect)
}

func normalizeGist(a Address, gist string) string { return rewriteFormulas(a, gist, NormalizeFormula) }

// OtherChanges describes the changes to the workbook since an earlier snapshot that cannot be stored as a
// [Detail] with an address of its own, such as "other notes on sheet Plan".
func (s *Snapshot) OtherChanges(before *Snapshot) (words []string) {
	m := s.Outline.compile()
	for id, topics := range s.Topics {
		for topic := range topics {
			words = append(words, s.describeTopic(before, m, id, topic))
		}
	}
	for id, topics := range before.Topics {
		for topic := range topics {
			words = append(words, s.describeTopic(before, m, id, topic))
		}
	}
	for a, text := range s.Outline {
		if text != before.Outline[a] && s.movesTable(a) && a.Aspect == RowState {
			words = append(words, "moved rows on sheet "+m.nameOf(a.Sheet))
		} else if text != before.Outline[a] && s.movesTable(a) {
			words = append(words, describeColumns(before.Headers[a.Sheet], s.Headers[a.Sheet])+" on sheet "+m.nameOf(a.Sheet))
		}
	}
	words = append(words, s.rangeChanges(before)...)
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(w string) bool { return w == "" })
}

// ChangesOnlyColumns reports whether all of OtherChanges concern the tables' columns and the cells around
// them, which [Format.JoinForms] can take to another form.
func (s *Snapshot) ChangesOnlyColumns(before *Snapshot) bool {
	m := s.Outline.compile()
	for _, side := range []*Snapshot{s, before} {
		for id, topics := range side.Topics {
			for topic := range topics {
				isJoined := slices.Contains([]string{Columns, ColumnFormulas, ColumnFormats, CellsAround}, topic) ||
					topic == NativeTables && s.describeTopic(before, m, id, Columns) != ""
				if !isJoined && s.describeTopic(before, m, id, topic) != "" {
					return false
				}
			}
		}
	}
	for a, text := range s.Outline {
		if text != before.Outline[a] && s.movesTable(a) && (a.Aspect == RowState || text != inserted) {
			return false
		}
	}
	return true
}

// describeTopic describes how one category of a sheet's content, such as its columns, has changed since the
// snapshot before. It returns "" if that category is unchanged or the sheet has been removed.
func (s *Snapshot) describeTopic(before *Snapshot, m *sheetMap, id, topic string) string {
	now, old := s.Topics[id][topic], before.Topics[id][topic]
	isNew := id != "" && before.Outline[Address{Sheet: id, Aspect: SheetPlace}] == ""
	switch {
	case id != "" && m.byID[id] == nil, now == old, now.Gist == old.Gist && s.Program != before.Program && !isNew:
		return ""
	case id == "":
		return "other " + topic
	case topic == Columns:
		return describeColumns(before.Headers[id], s.Headers[id]) + " on sheet " + m.nameOf(id)
	}
	return "other " + topic + " on sheet " + m.nameOf(id)
}

// describeColumns says how the header of a table has changed.
func describeColumns(was, now Header) string {
	var words []string
	for _, side := range []struct {
		verb      string
		has, lack []string
	}{{"new", now.Names, was.Names}, {"no", was.Names, now.Names}} {
		for _, name := range side.has {
			if name != "" && !slices.Contains(side.lack, name) {
				words = append(words, side.verb+" column "+name)
			}
		}
	}
	return cmp.Or(strings.Join(words, ", "), "moved columns")
}
