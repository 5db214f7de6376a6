package workbook

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
)

// Follow returns the snapshot of a later version of the file. It finds the sheets, rows and columns that have
// been added, removed, renamed or moved since.
func (s *Snapshot) Follow(later *Form) *Snapshot {
	m, o := s.Outline.compile(), maps.Clone(s.Outline)
	located := map[Address]Detail{}
	for a, d := range s.Details {
		if at, ok := m.locate(a); ok {
			located[at] = d
		}
	}
	before, after := cellsBySheet(located), cellsBySheet(later.Details)
	for id, h := range s.Headers {
		before[m.nameOf(id)] = append(before[m.nameOf(id)], h.cells()...)
	}
	for name, h := range later.headers {
		after[name] = append(after[name], h.cells()...)
	}

	for i, old := range o.followSheets(m, later.Sheets, before, after) {
		if old == nil {
			continue
		}
		name := later.Sheets[i]
		was, isTable := s.Headers[old.id]
		if isTable {
			o.followTable(old, was, later.headers[name], before[old.name], after[name])
		} else {
			o.followLines(old, before[old.name], after[name])
		}
	}
	return later.Snapshot(o)
}

// placedCell is the position and content of a cell. The text of a formula omits its references, which change
// when the cell moves.
type placedCell struct {
	column, row int
	text        string
}

func cellsBySheet(details map[Address]Detail) map[string][]placedCell {
	all, pattern := map[string][]placedCell{}, refPattern()
	for a, d := range details {
		if a.Aspect != Content {
			continue
		}
		text := d.Text
		if strings.HasPrefix(text, "=") {
			text = withoutRefs(text, pattern)
		}
		all[a.Sheet] = append(all[a.Sheet], placedCell{a.Column, a.Row, text})
	}
	return all
}

// withoutRefs returns the part of a formula that stays when rows, columns and sheets move.
func withoutRefs(text string, pattern *regexp.Regexp) string {
	return NormalizeFormula(formula.Replace(text, pattern, func(string) string { return "sheet" }, func(_, _ string) string { return "#" }))
}

// Header is the row with the names of a table's columns.
type Header struct {
	Row   int
	Names []string // by column, from 0
}

func (h Header) cells() (all []placedCell) {
	for i, name := range h.Names {
		if name != "" {
			all = append(all, placedCell{i + 1, h.Row, name})
		}
	}
	return all
}

// followSheets updates o to match names, the file's current list of sheets. For each name it returns the
// corresponding old sheet, or nil if the sheet is new. A sheet with a new name counts as renamed if it has
// most of the cells of a sheet that has disappeared.
func (o Outline) followSheets(m *sheetMap, names []string, before, after map[string][]placedCell) []*sheetLines {
	was := lists.Map(names, m.named)
	for _, old := range m.sheets {
		if slices.Contains(was, old) {
			continue
		}
		texts, best, most := textsOf(before[old.name]), -1, -1
		for i, name := range names {
			if was[i] != nil {
				continue
			}
			others := textsOf(after[name])
			if n := texts.countShared(others); n > most && 2*n >= min(len(texts), len(others)) && (n > 0 || len(texts) == 0) {
				best, most = i, n
			}
		}
		if best >= 0 {
			was[best] = old
		} else {
			o[Address{Sheet: old.id, Aspect: SheetState}] = removed
		}
	}

	ids, x := make([]string, len(names)), &alignment{after: make([]tokens, len(names))}
	for i, name := range names {
		x.from = append(x.from, slices.Index(m.sheets, was[i]))
		if was[i] != nil {
			ids[i] = was[i].id
		} else {
			ids[i] = o.addSheet(name)
		}
		if was[i] == nil && ids[i] != name || was[i] != nil && was[i].name != name {
			o[Address{Sheet: ids[i], Aspect: SheetName}] = name
		}
		x.after[i] = tokens{ids[i]}
	}
	x.findMoved()
	x.rankNewcomers(func(old int) Line {
		if old == len(m.sheets) {
			return Line{N: MaxRows}
		}
		return m.sheets[old].place
	}, len(m.sheets), func(now int, rank Line) { o[Address{Sheet: ids[now], Aspect: SheetPlace}] = rank.String() })
	return was
}

func textsOf(cells []placedCell) tokens {
	all := lists.Map(cells, func(c placedCell) string { return c.text })
	slices.Sort(all)
	return all
}

// addSheet records a new sheet and returns its ID. The ID is the sheet's name, with a numeric suffix if
// another sheet has already used that ID.
func (o Outline) addSheet(name string) (id string) {
	id = name
	for n := 2; o[Address{Sheet: id, Aspect: SheetPlace}]+o[Address{Sheet: id, Aspect: SheetState}] != ""; n++ {
		id = name + "~" + strconv.Itoa(n)
	}
	o[Address{Sheet: id, Aspect: SheetState}] = added
	return id
}

// rankNewcomers calls set for each inserted or moved row or column, with a rank (a sort key) between the
// ranks of its unmoved neighbors. The function rank returns the rank for an index in the old version. It is
// also called with end, the index after the last row or column.
func (x *alignment) rankNewcomers(rank func(old int) Line, end int, set func(now int, rank Line)) {
	low := Line{}
	for first := 0; first < len(x.from); first++ {
		last := first
		for last < len(x.from) && (x.from[last] < 0 || x.moved[last]) {
			last++
		}
		high := rank(end)
		if last < len(x.from) {
			high = rank(x.from[last])
		}
		if last > first {
			sum := sha256.Sum256(fmt.Append(nil, x.after[first:last]))
			salt := fmt.Sprintf("%04d", binary.BigEndian.Uint32(sum[:])%10000)
			for i, l := range linesBetween(low, high, last-first, salt) {
				set(first+i, l)
			}
		}
		low, first = high, last
	}
}

// followLines records in o the rows and columns of a sheet that have been inserted, deleted or moved.
func (o Outline) followLines(s *sheetLines, before, after []placedCell) {
	now := lists.SetOf(after)
	if !slices.ContainsFunc(before, func(c placedCell) bool { return !now[c] }) {
		return
	}

	columns := alignColumns(before, after)
	o.record(s, ColumnState, columns)
	o.record(s, RowState, alignRows(columns, before, after))
}

// alignColumns compares columns as bags of cells, which the order of rows does not affect.
func alignColumns(before, after []placedCell) *alignment {
	byColumn := func(c placedCell) (int, string) { return c.column, c.text }
	return align(group(before, byColumn), group(after, byColumn))
}

// alignRows pairs the rows of two versions of a sheet. It ignores the cells of inserted and deleted columns.
func alignRows(columns *alignment, before, after []placedCell) *alignment {
	before = slices.DeleteFunc(slices.Clone(before), func(c placedCell) bool {
		return c.column <= len(columns.isPaired) && !columns.isPaired[c.column-1]
	})
	var kept []placedCell
	for _, c := range after {
		if c.column <= len(columns.from) {
			c.column = columns.from[c.column-1] + 1
		}
		if c.column > 0 {
			kept = append(kept, c)
		}
	}
	byRow := func(c placedCell) (int, string) { return c.row, strconv.Itoa(c.column) + " " + c.text }
	return align(group(before, byRow), group(kept, byRow))
}

// followTable records in o how the rows and columns of a sheet with a table have moved. Unlike followLines,
// it detects the moves by comparing the table's old and new header.
func (o Outline) followTable(s *sheetLines, was, now Header, before, after []placedCell) {
	columns := alignColumns(was.cells(), now.cells())
	o.record(s, ColumnState, columns)
	if was.Row != now.Row {
		o.record(s, RowState, alignRows(columns, before, after))
	}
}

// group groups cells by row or by column. For each cell, the function by returns the number of the cell's row
// or column, and the string that stands for the cell in the result.
func group(cells []placedCell, by func(placedCell) (int, string)) (lines []tokens) {
	for _, c := range cells {
		n, token := by(c)
		lines = append(lines, make([]tokens, max(n-len(lines), 0))...)
		lines[n-1] = append(lines[n-1], token)
	}
	return lines
}

// record adds to o the rows or columns of a sheet that were deleted, inserted or moved, according to x, which
// pairs the old rows or columns with the new.
func (o Outline) record(s *sheetLines, aspect Aspect, x *alignment) {
	lines, format, set := &s.rows, Line.String, (*Address).setRow
	if aspect == ColumnState {
		lines, format, set = &s.columns, Line.letters, (*Address).setColumn
	}
	address := func(l Line) Address {
		a := Address{Sheet: s.id, Aspect: aspect}
		set(&a, l)
		return a
	}

	for old, isPaired := range x.isPaired {
		if !isPaired {
			o[address(lines.line(old+1))] = deleted
		}
	}
	x.rankNewcomers(func(old int) Line { return lines.rank(lines.line(old + 1)) }, len(x.before), func(now int, rank Line) {
		if x.from[now] >= 0 {
			o[address(lines.line(x.from[now]+1))] = movedTo + format(rank)
			return
		}
		for o[address(rank)] != "" { // the name belongs to a deleted or moved line
			rank.Fraction += "01"
		}
		o[address(rank)] = inserted
	})
}

// FollowSheet returns the name that a table's sheet has in a later version of its workbook. If no sheet has
// the old name any more, it returns the name of the new sheet whose first rows are most like the old sheet's,
// provided that most of their texts are the same, or else of a new sheet in the old sheet's place.
func (f Format) FollowSheet(file []byte, opt format.Options, later []byte) (string, error) {
	var versions [2][]Heading
	name := ""
	for i, data := range [][]byte{file, later} {
		b, err := f.OpenBytes(data)
		if err != nil {
			return "", err
		}
		all := slices.Clone(b.Sheets())
		if i == 0 {
			chosen, err := Choose(all, opt)
			if err != nil {
				return "", err
			}
			name = all[chosen].Name
		}
		for j := range all {
			all[j].Hidden = false
		}
		if versions[i], err = Headings(all); err != nil {
			return "", err
		}
	}

	var names [2][]string
	cells := [2]map[string][]placedCell{{}, {}}
	for i, headings := range versions {
		for _, h := range headings {
			names[i], cells[i][h.Sheet] = append(names[i], h.Sheet), Header{Names: h.Texts}.cells()
		}
	}
	o := PlainOutline(names[0])
	o.followSheets(o.compile(), names[1], cells[0], cells[1])
	m := o.compile()
	if at := slices.Index(names[0], name); m.byID[name] == nil && at < len(names[1]) && !slices.Contains(names[0], m.idOf(names[1][at])) {
		return names[1][at], nil
	}
	return m.nameOf(name), nil
}
