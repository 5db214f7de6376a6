package workbook

import "slices"

// aergo 0.7 stored a change of a note, or of a whole row's format, only in the form, as a change of a topic.
// These are details now, which no topic describes. So where the donor has changed such a topic, the join
// merges these details of the three forms.

// formerTopic returns the topic to which a detail belonged in 0.7, or "".
func formerTopic(a Address) string {
	switch {
	case a.Aspect == Note:
		return Notes
	case a.Aspect == CellFormat && a.Column == 0:
		return RowLooks
	}
	return ""
}

// copyFormerTopics gives the keeper the donor's changes of the details that belonged to the given topics. It
// reports whether it could.
func (j *joiner) copyFormerTopics(given []string) bool {
	changes := Changes{}
	for _, s := range []*storedForm{j.base, j.donor} {
		for a := range s.Details {
			if !slices.Contains(given, partName(s.lines.idOf(a.Sheet), formerTopic(a))) {
				continue
			}
			was, _ := s.findByRow(j.base, a)
			now, isInDonor := s.findByRow(j.donor, a)
			at, isInKeeper := s.findByRow(j.keeper, a)
			switch {
			case !isInDonor, j.donor.hasDetailOf(j.base, now, was), isInKeeper && j.donor.hasDetailOf(j.keeper, now, at):
			case isInKeeper && j.keeper.hasDetailOf(j.base, at, was):
				changes[at] = j.donor.Details[now].Text
			case a.Aspect == Note || isInKeeper: // a new row only lacks a format, and gets that of its neighbor
				return false
			}
		}
	}
	j.keeper = j.withCells(j.keeper, changes)
	return j.keeper != nil
}

// findByRow is like findIn, but also what lies beside a table follows the table's rows. It returns no address
// if other lacks the place.
func (s *storedForm) findByRow(other *storedForm, a Address) (Address, bool) {
	at, ok := s.findIn(other, a)
	if t := s.tables[s.lines.idOf(a.Sheet)]; ok && t != nil && t.names[a.Column] == "" && a.Row > t.Header {
		for _, name := range t.headings() {
			if in, hasRow := s.findIn(other, Address{Sheet: a.Sheet, Column: t.columns[name], Row: a.Row}); in.Column > 0 {
				at.Row, ok = in.Row, hasRow
				break
			}
		}
	}
	if !ok {
		return Address{}, false
	}
	return at, true
}

// hasDetailOf reports whether the detail of s at own is that of other at its.
func (s *storedForm) hasDetailOf(other *storedForm, own, its Address) bool {
	a, b := s.Details[own], other.Details[its]
	if s.Program == other.Program {
		return a.Gist == b.Gist && a.looksLike(b, own, false)
	}
	return (own.Aspect != Note || a.Gist == b.Gist) && !s.portableAt(own).differsFrom(other.portableAt(its))
}
