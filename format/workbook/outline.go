package workbook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
)

// Details that are shared with other users through the repository have permanent addresses, called shared
// addresses. In these, a sheet is named by its original name, and a row or a column by a [Line]. Suppose that
// Ann inserts a row below row 2 of Orders and types 715 into it, while Ben changes C4:
//
//	Orders!2.5817 row   inserted   by Ann
//	Orders!C2.5817      715        by Ann
//	Orders!C4           733        by Ben
//
// These are different fields, so they merge, and Ben's value ends up in C5. References in formulas are
// written in the same way.

// Outline says which sheets, rows and columns a workbook has, and where they are. It maps an address to a
// text. For a sheet named Plan, the addresses and their texts are:
//
//	Plan! sheet    added, or removed
//	Plan! name     the sheet's current name
//	Plan! place    a Line by which the sheets are ordered; every sheet has this entry
//	Plan!4 row     inserted, deleted, or moved to a Line such as 1.52
//	Plan!C column  the same texts as for a row
type Outline map[Address]string

const (
	added    = "added"
	removed  = "removed"
	inserted = "inserted"
	deleted  = "deleted"
	movedTo  = "moved to "
)

// IsOutline reports whether the address is part of the [Outline], which says which sheets, rows and columns a
// workbook has.
func (a Address) IsOutline() bool {
	return slices.Contains([]Aspect{SheetState, SheetName, SheetPlace, RowState, ColumnState}, a.Aspect)
}

// PlainOutline returns the [Outline] of a workbook with the given sheets, in which no sheet, row or column
// has been added, removed, renamed or moved.
func PlainOutline(sheets []string) Outline {
	o := Outline{}
	for i, name := range sheets {
		o[Address{Sheet: name, Aspect: SheetPlace}] = Line{N: i + 1}.String()
	}
	return o
}

func isRemoval(a Address, text string) bool {
	return a.Aspect == SheetState && strings.HasPrefix(text, removed) ||
		(a.Aspect == RowState || a.Aspect == ColumnState) && strings.HasPrefix(text, deleted)
}

// containers returns the addresses of the sheet, the row and the column that enclose a, with the aspects
// SheetState, RowState and ColumnState. It omits a itself.
func (a Address) containers() []Address {
	return slices.DeleteFunc([]Address{
		{Sheet: a.Sheet, Aspect: SheetState},
		{Sheet: a.Sheet, Row: a.Row, RowFraction: a.RowFraction, Aspect: RowState},
		{Sheet: a.Sheet, Column: a.Column, ColumnFraction: a.ColumnFraction, Aspect: ColumnState},
	}, func(c Address) bool { return c == a })
}

// Contains reports whether the address other lies in the sheet, row or column that the receiver stands for.
// The receiver must be the address of a whole sheet, row or column: its field Aspect must be SheetState,
// RowState or ColumnState.
func (a Address) Contains(other Address) bool { return slices.Contains(other.containers(), a) }

// removes reports whether the outline marks the sheet, the row or the column that contains the address a as
// removed.
func (o Outline) removes(a Address) bool {
	return slices.ContainsFunc(a.containers(), func(c Address) bool { return isRemoval(c, o[c]) })
}

// contentSums returns a checksum of the cell contents and drawings in details, for each sheet, row and column
// that has any.
func contentSums(details Changes) map[Address]string {
	sums := map[Address]string{}
	for _, a := range details.Addresses() {
		for _, c := range a.containers() {
			if details[a] != "" && (a.Aspect == Content || a.Aspect == Drawing) {
				sum := sha256.Sum256([]byte(sums[c] + a.String() + "\x00" + details[a]))
				sums[c] = fmt.Sprintf(" (%x)", sum[:4])
			}
		}
	}
	return sums
}

// Seal appends a checksum to each removal of a sheet, row or column in c. The checksum covers the cells that
// the author saw in the removed part, which are taken from seen. [Outline.With] compares the checksum to
// detect concurrent edits.
func (c Changes) Seal(seen Changes) {
	sums := contentSums(seen)
	for a, text := range c {
		if isRemoval(a, text) {
			c[a] = text + sums[a]
		}
	}
}

// With returns the outline after applying shared, the changes from the repository. It also returns the
// removals that it did not apply: a sheet, row or column is kept if it has a cell that the author of the
// removal had not seen.
//
// The rows and columns of the sheets listed in tables are left unchanged. They change only when the whole
// workbook is stored anew, because the positions of the tables have to change with them.
func (o Outline) With(shared Changes, tables []string) (next Outline, overruled []Address) {
	next, sums, m := Outline{}, contentSums(shared), o.compile()
	maps.Copy(next, o)
	for _, a := range shared.Addresses() {
		text := shared[a]
		isTable := slices.ContainsFunc(tables, func(name string) bool { return m.idOf(name) == a.Sheet })
		if !a.IsOutline() || isTable && a.Aspect != SheetName && a.Aspect != SheetPlace {
			continue
		}
		word, _, _ := strings.Cut(text, " ")
		switch {
		case !isRemoval(a, text):
			next[a] = text
		case text == word+sums[a]:
			next[a] = word
		default:
			next[a] = inserted
			overruled = append(overruled, a)
		}
	}
	return next, overruled
}

// Restores reports whether next has a sheet, a row or a column that o has removed.
func (o Outline) Restores(next Outline) bool {
	m := next.compile()
	for a, text := range o {
		if isRemoval(a, text) && m.has(a) {
			return true
		}
	}
	return false
}

// Locate translates a, the address of a workbook's [Detail], to the position of that detail in a file whose
// sheets, rows and columns are arranged as o describes.
func (o Outline) Locate(a Address) (Address, bool) { return o.compile().locate(a) }

// HasSheet reports whether the sheet with a permanent name is still there. The empty name is the workbook's.
func (o Outline) HasSheet(id string) bool {
	_, placed := o[Address{Sheet: id, Aspect: SheetPlace}]
	state := Address{Sheet: id, Aspect: SheetState}
	return id == "" || placed && !isRemoval(state, o[state])
}

// IsPlain reports whether every sheet, row and column has its original name and number.
func (o Outline) IsPlain() bool { return o.compile().isPlain() }

// SheetID returns the permanent name of the sheet that is currently called name. The addresses of the
// [Detail] values that clones share use that permanent name.
func (o Outline) SheetID(name string) string { return o.compile().idOf(name) }

// sheetMap is an [Outline], the record of a workbook's sheets, rows and columns, compiled into a form that
// translates cell addresses.
type sheetMap struct {
	sheets []*sheetLines // in their order, without the removed ones
	byID   map[string]*sheetLines
}

// sheetLines holds the name and position of one sheet in a [sheetMap], and the arrangement of its rows and
// columns.
type sheetLines struct {
	id, name      string
	place         Line
	rows, columns axis
}

func (o Outline) compile() *sheetMap {
	m := &sheetMap{byID: map[string]*sheetLines{}}
	for a, text := range o {
		state := Address{Sheet: a.Sheet, Aspect: SheetState}
		if a.Aspect == SheetPlace && !isRemoval(state, o[state]) {
			s := &sheetLines{id: a.Sheet, name: cmp.Or(o[Address{Sheet: a.Sheet, Aspect: SheetName}], a.Sheet), place: parseRow(text)}
			m.sheets, m.byID[s.id] = append(m.sheets, s), s
		}
	}
	for a, text := range o {
		if s := m.byID[a.Sheet]; s != nil && a.Aspect == RowState {
			s.rows.setState(a.row(), text, parseRow)
		} else if s != nil && a.Aspect == ColumnState {
			s.columns.setState(a.column(), text, parseColumn)
		}
	}

	slices.SortFunc(m.sheets, func(a, b *sheetLines) int { return cmp.Or(a.place.compare(b.place), strings.Compare(a.id, b.id)) })
	taken := map[string]bool{}
	for _, s := range m.sheets { // two people may have given two sheets one name
		for n, wanted := 2, s.name; taken[strings.ToLower(s.name)]; n++ {
			s.name = fmt.Sprintf("%.25s (%d)", wanted, n)
		}
		taken[strings.ToLower(s.name)] = true
		s.rows.sort()
		s.columns.sort()
	}
	return m
}

// setState records whether the row or column l was inserted, deleted or moved, according to text, which is a
// stored RowState or ColumnState value. An invalid text leaves l at its original position.
func (x *axis) setState(l Line, text string, parse func(string) Line) {
	to, isMoved := strings.CutPrefix(text, movedTo)
	switch {
	case text == inserted && l.Fraction != "":
		x.set(l, l)
	case strings.HasPrefix(text, deleted):
		x.set(l, Line{})
	case isMoved && parse(to).Fraction != "":
		x.set(l, parse(to))
	}
}

// named returns the sheet with the given name, ignoring case, or nil.
func (m *sheetMap) named(name string) *sheetLines {
	return lists.First(m.sheets, func(s *sheetLines) bool { return strings.EqualFold(s.name, name) })
}

func (m *sheetMap) idOf(name string) string {
	if s := m.named(name); s != nil {
		return s.id
	}
	return name
}

func (m *sheetMap) nameOf(id string) string {
	if s := m.byID[id]; s != nil {
		return s.name
	}
	return id
}

func (m *sheetMap) isPlain() bool {
	return !slices.ContainsFunc(m.sheets, func(s *sheetLines) bool { return s.id != s.name || !s.rows.isPlain() || !s.columns.isPlain() })
}

func (m *sheetMap) has(a Address) bool {
	_, ok := m.locate(a)
	return ok
}

// identify converts an address within the file to the permanent address that is used in the repository, which
// stays the same when sheets are renamed or rows and columns move.
func (m *sheetMap) identify(a Address) Address {
	s := m.named(a.Sheet)
	if s == nil {
		return a
	}
	a.Sheet = s.id
	if a.Row > 0 {
		a.setRow(s.rows.line(a.Row))
	}
	if a.Column > 0 {
		a.setColumn(s.columns.line(a.Column))
	}
	return a
}

// locate converts a permanent address, as used in the repository, to the current position in the file. It is
// the reverse of identify. It returns false if the file has no such position.
func (m *sheetMap) locate(a Address) (Address, bool) {
	s := m.byID[a.Sheet]
	if s == nil {
		return a, a.Sheet == ""
	}
	at, hasRow, hasColumn := Address{Sheet: s.name, Key: a.Key, Aspect: a.Aspect}, true, true
	if a.row() != (Line{}) {
		at.Row, hasRow = s.rows.number(a.row())
	}
	if a.column() != (Line{}) {
		at.Column, hasColumn = s.columns.number(a.column())
	}
	return at, hasRow && hasColumn && at.Row <= MaxRows && at.Column <= MaxColumns
}
