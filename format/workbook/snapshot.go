package workbook

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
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
	// Unshared has a hash for each topic of [Digester.AddUnshared]. It is nil if aergo 0.6 has stored the
	// snapshot, which describes looks in another way.
	Unshared map[string]uint64
	Usual    map[string]*Shape `json:",omitempty"` // by the text of an address; see [Digester.SetUsual]
	Foreign  []string          `json:",omitempty"` // see [Book.Foreign]

	form   *Form       // nil in a stored snapshot
	toFile *translator // built on first use by InFile
}

// Digests holds the hashes of one topic of a sheet, such as its notes, for detecting changes.
type Digests struct {
	Gist  uint64 // covers what all spreadsheet programs write identically
	Looks uint64 // covers the rest, except for what the rows of tables move
	Exact uint64 // covers that, and so counts only as long as the tables keep their rows
	// Loose has the looks of a table's rows by their marks, and those of [Digester.AddLooseLook].
	Loose map[string]uint64 `json:",omitempty"`
}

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
			d.Text, d.Gist = t.text(a, d.Text), t.text(a, d.Gist)
			s.Details[t.identify(a)] = d
		}
	}
	s.Ranges, s.Unshared = f.ranges, f.unshared
	s.Ranges.Details = map[Address][]RowSpan{}
	for a, spans := range f.ranges.Details {
		s.Ranges.Details[t.identify(a)] = spans
	}
	s.Usual, s.Foreign = map[string]*Shape{}, f.Foreign
	for a, look := range f.usual {
		s.Usual[t.identify(a).String()] = look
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
		d := s.Topics[id][f.topic]
		if f.isLook {
			d.Looks += binary.BigEndian.Uint64(sum[:])
		} else {
			d.Gist += binary.BigEndian.Uint64(sum[:])
		}
		s.setTopic(id, f.topic, d)
	}
	for at, sum := range s.form.exact {
		d := s.Topics[t.idOf(at.sheet)][at.topic]
		d.Exact = sum
		s.setTopic(t.idOf(at.sheet), at.topic, d)
	}
	for at, looks := range s.form.loose {
		d := s.Topics[t.idOf(at.sheet)][at.topic]
		d.Loose = looks
		s.setTopic(t.idOf(at.sheet), at.topic, d)
	}
}

func (s *Snapshot) setTopic(id, topic string, d Digests) {
	if s.Topics[id] == nil {
		s.Topics[id] = map[string]Digests{}
	}
	s.Topics[id][topic] = d
}

// IsComparable reports whether one program has saved both versions, so that their looks can be compared.
func (s *Snapshot) IsComparable(other *Snapshot) bool {
	return s.Program == other.Program && s.Unshared != nil && other.Unshared != nil
}

// HasRowsOf reports whether the tables of both versions have the same rows and columns in the same places.
func (s *Snapshot) HasRowsOf(other *Snapshot) bool {
	return slices.EqualFunc(s.Ranges.Tables, other.Ranges.Tables, func(a, b TableRows) bool {
		return a.Header == b.Header && slices.Equal(a.Rows, b.Rows) && slices.Equal(a.Marks, b.Marks)
	}) && maps.EqualFunc(s.Headers, other.Headers, func(a, b Header) bool { return slices.Equal(a.Names, b.Names) })
}

// rowsOn returns the numbers of the rows of the table on a sheet, by mark.
func (s *Snapshot) rowsOn(id string) map[string]int {
	rows := map[string]int{}
	name := s.Outline.compile().nameOf(id)
	if i := slices.IndexFunc(s.Ranges.Tables, func(t TableRows) bool { return t.Sheet == name }); i >= 0 {
		for n, mark := range s.Ranges.Tables[i].Marks {
			rows[mark] = s.Ranges.Tables[i].Rows[n]
		}
	}
	return rows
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
// the earlier version, such details count as changed only if their portable looks differ, or if they are
// certainly new.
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

	m, earlier := s.Outline.compile(), before.Outline.compile()
	isAdded := s.findAdded(before)
	rows, isComparable, hasSameRows := s.Ranges.compare(&before.Ranges), s.IsComparable(before), s.HasRowsOf(before)
	for _, details := range []map[Address]Detail{s.Details, before.Details} {
		for a := range details {
			now, old := s.Details[a], before.Details[a]
			if now.Text == old.Text || !m.has(a) {
				continue
			}
			isRestyled := !isComparable && s.portableAt(a).differsFrom(before.portableAt(a))
			looksSame := !isComparable && !isRestyled || isComparable && now.looksLike(old, a, hasSameRows)
			if looksSame && normalizeGist(a, now.Gist) == normalizeGist(a, old.Gist) &&
				!rows.isEdited(before.Ranges.Details[a], s.Ranges.Details[a]) {
				continue
			}
			if m.isBeyondSizes(a) || earlier.isBeyondSizes(a) {
				continue
			}
			isTypedPlain := now.Gist == Plain && (isNew(a) || !before.hasRow(earlier, a)) // a new cell without a format
			if a.IsInTable() && (isTypedPlain || !s.hasRow(m, a)) {
				continue
			}
			if isComparable || isRestyled || hasPortableGist(a) || isNew(a) || old.Text == "" && isAdded(a) {
				changes[a] = now.Text
			}
		}
	}
	return changes
}

// findAdded returns a test for the details that a person has added since before, whichever program saved it.
func (s *Snapshot) findAdded(before *Snapshot) func(Address) bool {
	has, had := s.countDetails(), before.countDetails()
	return func(a Address) bool {
		kind := Address{Sheet: a.Sheet, Aspect: a.Aspect}
		_, hadTopic := before.Topics[a.Sheet][string(a.Aspect)]
		if _, hadOthers := before.Topics[a.Sheet][Pictures]; hadOthers && strings.HasPrefix(s.Details[a].Text, "shape") {
			return false // it may stand for a drawing that the program does not know, such as a slicer
		}
		return a.Aspect == Drawing && has[kind] > had[kind] || isAddedByPeople(string(a.Aspect)) && had[kind] == 0 && !hadTopic
	}
}

// countDetails returns the number of details by sheet and aspect.
func (s *Snapshot) countDetails() map[Address]int {
	counts := map[Address]int{}
	for a := range s.Details {
		counts[Address{Sheet: a.Sheet, Aspect: a.Aspect}]++
	}
	return counts
}

// looksLike reports whether two details at a, from one program, agree in what their gists leave out.
func (d Detail) looksLike(other Detail, a Address, hasSameRows bool) bool {
	if a.Aspect != ColumnSize && a.Aspect != RowSize {
		return d.Shape.equals(other.Shape, hasSameRows)
	}
	const drift = 0.011 // programs convert sizes to their own units and back, which changes them by up to 1%
	size := func(text string) float64 {
		n, _ := strconv.ParseFloat(strings.TrimRight(text, " abcdefghijklmnopqrstuvwxyz"), 64) // no size counts as 0
		return n
	}
	return math.Abs(size(d.Text)-size(other.Text)) <= drift*size(d.Text)
}

// hasRow reports whether a table has the row of a. A stored snapshot does not know.
func (s *Snapshot) hasRow(m *sheetMap, a Address) bool {
	return a.rowsBelow() > 0 || s.form != nil && s.form.keys[Address{Sheet: m.nameOf(a.Sheet), Key: a.Key}] > 0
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

// builtInName begins the names that spreadsheets define themselves, such as the print area.
const builtInName = "_xlnm"

// hasPortableGist reports whether the workbook property at the address a, such as a cell's content or link,
// has the same [Detail.Gist] whichever spreadsheet program saved the file.
func hasPortableGist(a Address) bool {
	isOwnName := a.Aspect == NamedRange && !strings.HasPrefix(a.Key, builtInName)
	return isOwnName || slices.Contains([]Aspect{Content, Link, Note, Visibility, MergedCells}, a.Aspect)
}

func normalizeGist(a Address, gist string) string { return rewriteFormulas(a, gist, NormalizeFormula) }

// OtherChanges describes the changes to the workbook since an earlier snapshot that cannot be stored as a
// [Detail] with an address of its own, such as "changed validations at Plan!C2".
func (s *Snapshot) OtherChanges(before *Snapshot) (words []string) {
	m := s.Outline.compile()
	for _, at := range s.changedTopics(before, s.HasRowsOf(before)) {
		if at.topic == Columns {
			words = append(words, describeColumns(m.nameOf(at.sheet), before.Headers[at.sheet], s.Headers[at.sheet]))
		} else {
			words = append(words, "changed "+s.describeTopic(before, m, at))
		}
	}
	for a, text := range s.Outline {
		if text != before.Outline[a] && s.movesTable(a) && a.Aspect == RowState {
			words = append(words, "moved rows on sheet "+m.nameOf(a.Sheet))
		} else if text != before.Outline[a] && s.movesTable(a) {
			words = append(words, describeColumns(m.nameOf(a.Sheet), before.Headers[a.Sheet], s.Headers[a.Sheet]))
		}
	}
	words = append(words, s.rangeChanges(before)...)
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(w string) bool { return w == "" })
}

// A Step says how a form follows from the one before it.
type Step struct {
	IsJoinable bool     // [Format.JoinForms] may take all of its changes to another form
	Parts      []string // the topics that it changes besides the tables' columns and the cells around them
}

// StepSince sorts the changes that OtherChanges describes.
func (s *Snapshot) StepSince(before *Snapshot) Step {
	for a, text := range s.Outline {
		if text != before.Outline[a] && s.movesTable(a) && (a.Aspect == RowState || text != inserted) {
			return Step{}
		}
	}
	step, changed := Step{IsJoinable: true}, s.changedTopics(before, s.HasRowsOf(before))
	for _, at := range changed {
		if !isOfColumns(at.topic) && (at.topic != NativeTables || !slices.Contains(changed, sheetTopic{at.sheet, Columns})) {
			step.Parts = append(step.Parts, partName(at.sheet, at.topic))
		}
	}
	return step
}

func isOfColumns(topic string) bool {
	return slices.Contains([]string{Columns, ColumnFormulas, ColumnFormats, CellsAround}, topic)
}

// changedTopics returns the topics that differ from those of before, with the IDs of their sheets. It omits
// removed sheets.
func (s *Snapshot) changedTopics(before *Snapshot, hasSameRows bool) (changed []sheetTopic) {
	m, all := s.Outline.compile(), map[sheetTopic]bool{}
	for _, side := range []*Snapshot{s, before} {
		for id, topics := range side.Topics {
			for topic := range topics {
				all[sheetTopic{id, topic}] = id == "" || m.byID[id] != nil
			}
		}
	}
	for at, isThere := range all {
		now, old := s.Topics[at.sheet][at.topic], before.Topics[at.sheet][at.topic]
		isNew := at.sheet != "" && before.Outline[Address{Sheet: at.sheet, Aspect: SheetPlace}] == ""
		hasNewLooks := (isNew || s.IsComparable(before)) &&
			(now.Looks != old.Looks || hasSameRows && now.Exact != old.Exact || s.changesLoose(before, at))
		if !s.IsComparable(before) {
			_, isOld := before.Topics[at.sheet][at.topic]
			hasNewLooks = hasNewLooks || !isOld && isAddedByPeople(at.topic) || at.topic == ColumnFormats && s.changesUsualFormat(before, at.sheet)
		}
		if isThere && (now.Gist != old.Gist || hasNewLooks) {
			changed = append(changed, at)
		}
	}
	return changed
}

// changesLoose reports whether a row of both versions has another look, or anything has a new one. A sort
// moves a row's cells and leaves its height in place, which changes nothing.
func (s *Snapshot) changesLoose(before *Snapshot, at sheetTopic) bool {
	now, old := s.Topics[at.sheet][at.topic].Loose, before.Topics[at.sheet][at.topic].Loose
	if maps.Equal(now, old) {
		return false
	}
	known, rows, inPlace := lists.SetOf(slices.Collect(maps.Values(old))), s.rowsOn(at.sheet), map[int]uint64{}
	earlier := before.rowsOn(at.sheet)
	for mark, row := range earlier {
		inPlace[row] = old[mark]
	}
	for mark := range earlier {
		if row := rows[mark]; row > 0 && now[mark] != old[mark] && now[mark] != inPlace[row] {
			return true
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(now)), func(look uint64) bool { return !known[look] })
}

// Differences names what differs between two versions from one program, apart from values and formulas, and
// from the details in shared. A merge of their forms would not carry these. patched has the keys of the rows
// that aergo has written into either version, whose looks are guesses.
func (s *Snapshot) Differences(other *Snapshot, shared Changes, patched [][]byte) (words []string) {
	m, earlier, isPatched := s.Outline.compile(), other.Outline.compile(), map[string]bool{}
	for _, tuple := range patched {
		text, _ := keyText(tuple) // a damaged key names no row
		isPatched[keyName(text)] = true
	}
	isUnsure := map[string]bool{} // the sheets on which patched rows may have changed a column's usual format
	for _, at := range s.changedTopics(other, false) {
		own, old := s.Topics[at.sheet][at.topic], other.Topics[at.sheet][at.topic]
		switch {
		case at.sheet != "" && earlier.byID[at.sheet] == nil: // a new sheet
		case own.Looks == old.Looks && (isOfColumns(at.topic) || len(patched) > 0): // only values, or patched rows
		case at.topic == ColumnFormats && len(patched) > 0 && s.hasMixedFormats(at.sheet) && other.hasMixedFormats(at.sheet):
			isUnsure[at.sheet] = true
		default:
			words = append(words, s.describeTopic(other, m, at))
		}
	}
	for a := range s.ChangesSince(other) {
		at, isThere := m.locate(a)
		switch _, isShared := shared[a]; {
		case !isThere || isShared || a.IsOutline() || hasPortableGist(a) || !earlier.has(a): // the forms carry it
		case !a.IsInTable():
			words = append(words, at.String())
		case !isPatched[a.Key] && !isUnsure[a.Sheet]:
			at.Row, at.Key = s.form.keys[Address{Sheet: at.Sheet, Key: at.Key}], ""
			words = append(words, at.String())
		}
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// hasMixedFormats reports whether a cell of the table on a sheet has another format than most of its column.
func (s *Snapshot) hasMixedFormats(id string) bool {
	for a := range s.Details {
		if a.Sheet == id && a.IsInTable() && a.Aspect == CellFormat {
			return true
		}
	}
	return false
}

// UnsharedDifferences names the topics of [Digester.AddUnshared] that differ between two versions.
func (s *Snapshot) UnsharedDifferences(other *Snapshot) []string {
	return slices.DeleteFunc([]string{Criteria, Views, Fonts}, func(topic string) bool { return s.Unshared[topic] == other.Unshared[topic] })
}
