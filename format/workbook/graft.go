package workbook

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A topic, such as the pivot tables of a sheet, is part of the stored form. If only the donor of a join has
// changed it, its XML is copied into the keeper. That XML may depend on the rest of its file, as on the
// numbering of styles. So a graft counts only if the keeper then has the donor's digest for that topic, and
// its own for all others.

// partName returns the key of a topic in [Manifest.Parts]. Sheet names have no slash.
func partName(id, topic string) string { return id + "/" + topic }

// lineageOf identifies the last form, up to this one, that has changed more than columns and topics.
func lineageOf(m Manifest, data []byte) string {
	if m.Lineage != "" {
		return m.Lineage
	}
	return originOf(m, data)
}

// partsSince returns the names of the topics that have changed since base. It returns false if more has
// changed than topics and columns.
func (s *storedForm) partsSince(base *storedForm) (names []string, ok bool) {
	if lineageOf(s.Manifest, s.data) != lineageOf(base.Manifest, base.data) {
		return nil, false
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Parts)), func(name string) bool { return s.Parts[name] == base.Parts[name] }), true
}

// graftParts gives the keeper the topics that the donor has changed, and reports whether it could. kept has
// those that the keeper has changed.
func (j *joiner) graftParts(given, kept []string) bool {
	// A new column moves the references of topics, which is no change of them.
	aligned, was := j.withColumns(j.donor, j.base, j.keeper), j.describeForm(j.withColumns(j.base, j.base, j.keeper))
	if aligned == nil && !j.donor.hasColumnsOf(j.base) {
		return false
	}
	aligned = cmp.Or(aligned, j.donor)
	want, donor := j.describeForm(j.keeper), j.describeForm(aligned)
	from, err := j.OpenBytes(aligned.data)
	if err != nil {
		return false
	}
	if want == nil || donor == nil {
		return false
	}

	hasSameRows := want.HasRowsOf(donor)
	graft := func(b Book) bool {
		for _, name := range given {
			id, topic, _ := strings.Cut(name, "/")
			at, other := sheetTopic{id, topic}, donor.Topics[id][topic]
			isMoved := was != nil && was.Topics[id][topic].Looks == other.Looks && want.Topics[id][topic].Exact != other.Exact
			switch {
			case donor.hasTopicOf(was, at), want.hasTopicOf(donor, at) && !isMoved: // a new column, or saving, has changed it
				continue
			case slices.Contains(kept, name) && !want.hasTopicOf(was, at), (other.Exact != 0 || topic == Notes) && !hasSameRows:
				return false
			case id != "" && (j.keeper.lines.byID[id] == nil || j.donor.lines.byID[id] == nil):
				return false
			case !b.Graft(from, j.donor.lines.nameOf(id), j.keeper.lines.nameOf(id), topic):
				return false
			}
			want.setTopic(id, topic, other)
		}
		return true
	}
	if j.keeper.Parts == nil {
		j.keeper.Parts = map[string]string{}
	}
	for _, name := range given {
		j.keeper.Parts[name] = Checksum(j.keeper.Parts[name] + j.donor.Parts[name])
	}
	j.keeper = j.edited(j.keeper, graft)
	got := j.describeForm(j.keeper)
	return got != nil && hasTopics(got, want) && hasTopics(want, got)
}

// hasTopicOf reports whether a topic is the same in two forms, apart from the rows of their tables. other may
// be nil.
func (s *Snapshot) hasTopicOf(other *Snapshot, at sheetTopic) bool {
	if other == nil {
		return false
	}
	a, b := s.Topics[at.sheet][at.topic], other.Topics[at.sheet][at.topic]
	return a.Gist == b.Gist && a.Looks == b.Looks && (a.Exact == b.Exact || !s.HasRowsOf(other)) &&
		!s.changesLoose(other, at) && !other.changesLoose(s, at)
}

// hasColumnsOf reports whether the tables of two forms have the same headings.
func (s *storedForm) hasColumnsOf(other *storedForm) bool {
	return maps.EqualFunc(s.tables, other.tables, func(a, b *formTable) bool { return slices.Equal(a.headings(), b.headings()) })
}

// isAlike reports whether two forms from one program differ in nothing but their tables' rows and details.
func (s *Snapshot) isAlike(other *Snapshot) bool {
	return s != nil && other != nil && s.IsComparable(other) && len(s.OtherChanges(other))+len(other.OtherChanges(s)) == 0
}

func hasTopics(s, other *Snapshot) bool {
	for id, topics := range other.Topics {
		for topic, d := range topics {
			if !reflect.DeepEqual(s.Topics[id][topic], d) {
				return false
			}
		}
	}
	return true
}

// describeForm returns the snapshot of a stored form, or nil if that is nil or damaged.
func (f Format) describeForm(s *storedForm) *Snapshot {
	if s == nil {
		return nil
	}
	b, err := f.OpenBytes(s.data)
	if err != nil {
		return nil
	}
	var placed []Placement
	for _, g := range append([]*Gap{s.Gap}, s.Gaps...) {
		e, err := s.tables[s.lines.idOf(g.Sheet)].emptyEdits(b)
		if err != nil {
			return nil
		}
		own := *g // Strip replaces the gap's traits
		placed = append(placed, Placement{e, &own})
	}
	form, err := b.Strip(placed)
	if err != nil {
		return nil
	}
	return form.Snapshot(s.Outline)
}
