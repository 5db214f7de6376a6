package workbook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"aergo/format/formula"
)

// The columns of a table and their formulas are part of the stored form, which is one value. Two forms can
// still be joined if one of them, the donor, has changed nothing else besides some topics (graft.go). The
// other, the keeper, gets the donor's new headings and columns, its topics, and then each cell that only the
// donor has changed.
//
// Two people who append a column both call it F. The donor's is inserted before the keeper's, so it gets a
// new permanent name, and the details that mention it must follow.

// Stored is a stored form with the details that have changed since.
type Stored struct {
	Form    []byte
	Details Changes
}

// Join is the result of JoinForms. Its Details are those that the merge of the sides' details would get
// wrong.
type Join struct {
	Stored
	Gone []Address // the details to remove
}

// JoinForms merges two stored forms. It returns nil if they conflict, or one cannot be read. The order of a
// and b does not matter.
func (f Format) JoinForms(base, a, b Stored) *Join {
	// Of two forms that could be the keeper, take the one that has kept more, such as slicers.
	if cmp.Or(f.countForeign(b.Form)-f.countForeign(a.Form), bytes.Compare(a.Form, b.Form)) > 0 {
		a, b = b, a
	}
	if joined := f.joinInto(a, base, b); joined != nil {
		return joined
	}
	return f.joinInto(b, base, a)
}

func (f Format) countForeign(form []byte) int {
	b, err := f.OpenBytes(form)
	if err != nil {
		return 0
	}
	return len(b.Foreign())
}

type joiner struct {
	Format
	keeper, base, donor *storedForm
}

func (f Format) joinInto(keeper, base, donor Stored) *Join {
	var forms [3]*storedForm
	for i, s := range []Stored{keeper, base, donor} {
		form, err := f.readStoredForm(s.Form)
		if err != nil {
			return nil
		}
		forms[i] = form
	}
	j := &joiner{f, forms[0], forms[1], forms[2]}
	given, ok := j.donor.partsSince(j.base)
	if !ok || !j.joinWorkbooks(given) {
		return nil
	}
	m := j.keeper.Manifest
	m.Origin, m.Changes = originOf(forms[0].Manifest, keeper.Form), slices.Concat(m.Changes, j.donor.Manifest.Changes)
	m.Lineage = lineageOf(forms[0].Manifest, keeper.Form)
	if m.Tables, ok = joinTables(m.Tables, j.base.Tables, j.donor.Tables); !ok {
		return nil
	}
	if len(given) > 0 {
		m.Origin = ""
	}
	data, err := WithManifest(j.keeper.data, m)
	if err != nil {
		return nil
	}
	joined := &Join{Stored: Stored{data, Changes{}}}
	j.moveDetails(joined, keeper.Details, base.Details, donor.Details)
	return joined
}

// joinWorkbooks gives the keeper the donor's changes, among them the topics in given.
func (j *joiner) joinWorkbooks(given []string) bool {
	kept, isJoinable := j.keeper.partsSince(j.base)
	if len(given) > 0 && !isJoinable {
		return false
	}
	isAlike := j.describeForm(j.keeper).isAlike(j.describeForm(j.donor)) // as when a program has tidied both in the same way
	tables := slices.Sorted(maps.Keys(j.donor.tables))
	if slices.ContainsFunc(tables, j.losesGaps) {
		return false
	}
	if isAlike {
		tables = nil
	}
	if slices.ContainsFunc(tables, func(id string) bool { return !j.renameColumns(id) || !j.keepsColumns(id) }) {
		return false
	}
	if !isAlike {
		j.keeper = j.withColumns(j.keeper, j.base, j.donor)
	}
	if j.keeper == nil || len(given) > 0 && (!j.graftParts(given, kept) || !j.copyFormerTopics(given)) {
		return false
	}
	return !slices.ContainsFunc(tables, func(id string) bool { return !j.copyCells(id) })
}

// losesGaps reports whether the donor has inserted or deleted empty rows in a table, unlike the keeper. A
// join moves no row.
func (j *joiner) losesGaps(id string) bool {
	differs := func(s *storedForm) bool {
		return s.tables[id] != nil && !j.donor.tables[id].place.keepsGapsOf(&s.tables[id].place)
	}
	return differs(j.base) && differs(j.keeper)
}

// edited returns s after a change to its workbook and its index, or nil if that fails.
func (f Format) edited(s *storedForm, change func(Book) bool) *storedForm {
	b, err := f.OpenBytes(s.data)
	if err != nil || !change(b) {
		return nil
	}
	index, err := json.Marshal(s.gapIndex)
	if err != nil {
		return nil
	}
	b.Put(GapPart, index)
	data, err := b.Bytes()
	if err != nil {
		return nil
	}
	s, _ = f.readStoredForm(data) // nil on an error
	return s
}

func (f Format) withCells(s *storedForm, changes Changes) *storedForm {
	if len(changes) == 0 {
		return s
	}
	return f.edited(s, func(b Book) bool { return len(b.SetDetails(nil, changes)) == 0 })
}

// copyCells gives the keeper the contents and formats that the donor has changed, from a table's header down.
func (j *joiner) copyCells(id string) bool {
	cells, ok := j.listCells(id)
	if !ok {
		return false
	}
	changes := Changes{}
	for at := range cells {
		was, _ := j.base.textFor(j.keeper, at)
		given, fits := j.donor.textFor(j.keeper, at)
		has := j.keeper.Details[at].Text
		isSame := func(a, b string) bool { return normalizeGist(at, a) == normalizeGist(at, b) }
		_, isOld := j.keeper.findIn(j.base, Address{Sheet: at.Sheet, Column: at.Column})
		isResaved := func(s *storedForm) bool { // another program has only spelt the format differently
			return s.Program != j.base.Program && !s.portableFor(j.keeper, at).differsFrom(j.base.portableFor(j.keeper, at))
		}
		usual, isRestyled := j.findNewUsualFormat(at, was)
		switch isFormat := at.Aspect == CellFormat; {
		case isSame(given, was), isSame(given, has), isFormat && isOld && isResaved(j.donor):
		case fits && (isSame(has, was) || isFormat && (!isOld || isResaved(j.keeper))):
			changes[at] = given
		case isRestyled && isSame(given, usual): // only the keeper has given the cell a format of its own
		case isRestyled && isSame(has, usual):
			changes[at] = given
		default:
			return false
		}
	}
	j.keeper = j.withCells(j.keeper, changes)
	return j.keeper != nil
}

// findNewUsualFormat returns the format that both sides have given the column of a table's cell, as saving
// may do, if the cell has had the column's old format.
func (j *joiner) findNewUsualFormat(at Address, was string) (usual string, ok bool) {
	var texts [3]string
	for i, s := range []*storedForm{j.base, j.keeper, j.donor} {
		own, ok := s.findCell(j.keeper, at)
		t := s.tables[s.lines.idOf(own.Sheet)]
		if !ok || at.Aspect != CellFormat || t == nil || own.Row <= t.Header || own.Row > t.last() {
			return "", false
		}
		own.Row = s.findUsualRow(Address{Sheet: own.Sheet, Column: own.Column, Aspect: CellFormat})
		texts[i] = s.Details[own].Text
	}
	return texts[1], texts[0] == was && texts[1] == texts[2]
}

// listCells returns the keeper's cells that copyCells compares. It fails if the donor has changed a cell that
// the keeper lacks.
func (j *joiner) listCells(id string) (map[Address]bool, bool) {
	cells, t := map[Address]bool{}, j.keeper.tables[id]
	for _, s := range []*storedForm{j.base, j.donor} {
		own := s.tables[id]
		for a, d := range s.Details {
			if a.Sheet != own.Sheet || a.Row < own.Header || a.Column == 0 || a.Aspect != Content && a.Aspect != CellFormat {
				continue
			}
			if at, ok := s.findIn(j.keeper, a); ok {
				cells[at] = true
			} else if s == j.donor && a.Aspect == Content && j.isLost(a, d.Text, at.Column > 0 && at.Row == 0) {
				return nil, false
			}
		}
	}
	for column := range t.names {
		for _, row := range t.Rows {
			cells[Address{Sheet: t.Sheet, Column: column, Row: row}] = true
			cells[Address{Sheet: t.Sheet, Column: column, Row: row, Aspect: CellFormat}] = true
		}
	}
	return cells, true
}

// isLost reports whether a cell that the keeper lacks has a change of the donor. A new row gets the usual
// formula anyway.
func (j *joiner) isLost(a Address, text string, lacksOnlyRow bool) bool {
	column := Address{Sheet: a.Sheet, Column: a.Column}
	if lacksOnlyRow && j.donor.describeCell(column, a.Row) == j.donor.describeCell(column, j.donor.findUsualRow(column)) {
		return false
	}
	was, _ := j.base.textFor(j.donor, a)
	return normalizeGist(a, was) != normalizeGist(a, text)
}

// moveDetails makes the donor's new details follow the columns that have other permanent names in the keeper.
func (j *joiner) moveDetails(joined *Join, keeper, base, donor Changes) {
	pattern, moved := refPattern(), Changes{}
	for _, a := range donor.Addresses() {
		if was, had := base[a]; had && was == donor[a] || a.IsOutline() {
			continue
		}
		to := a
		to.setColumn(j.followColumn(a.Sheet, a.column()))
		text := rewriteFormulas(a, donor[a], func(text string) string {
			return formula.Replace(text, pattern, func(name string) string { return name }, func(sheet, ref string) string {
				return j.followColumns(cmp.Or(sheet, a.Sheet), ref)
			})
		})
		kept, isKept := keeper[a]
		switch {
		case to == a && text != donor[a] && kept == base[a]:
			moved[a] = text
		case to == a:
		case isKept:
			moved[to], joined.Details[a] = text, kept
		default:
			moved[to], joined.Gone = text, append(joined.Gone, a)
		}
	}
	maps.Copy(joined.Details, moved)
}

// followColumn returns the keeper's permanent name for a column of the donor.
func (j *joiner) followColumn(id string, column Line) Line {
	t := j.donor.tables[id]
	if t == nil {
		return column
	}
	n, ok := j.donor.lines.byID[id].columns.number(column)
	if at := j.keeper.tables[id].columns[t.names[n]]; ok && at > 0 {
		return j.keeper.lines.byID[id].columns.line(at)
	}
	return column
}

// followColumns is followColumn for a reference in a detail.
func (j *joiner) followColumns(id, ref string) string {
	corners := strings.Split(ref, ":")
	for i, corner := range corners {
		name := strings.Trim(corner[:strings.IndexAny(corner+"0", "0123456789{")], "$")
		if column := parseColumn(name); column != (Line{}) {
			corners[i] = strings.Replace(corner, name, j.followColumn(id, column).letters(), 1)
		}
	}
	return strings.Join(corners, ":")
}
