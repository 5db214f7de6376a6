package workbook

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"sort"
	"strings"

	"aergo/format/formula"
)

// storedForm is a stored [Form] whose cells can be compared with those of another.
type storedForm struct {
	*version
	gapIndex
	data   []byte
	lines  *sheetMap
	tables map[string]*formTable // by sheet ID
}

// formTable is the place of a table in a storedForm.
type formTable struct {
	*Gap
	names   map[int]string // the headings, by column
	columns map[string]int
	rows    map[string]int  // by mark
	usual   map[Address]int // cache of findUsualRow
	native  int             // the number of native tables on its sheet
	place   TableRows
}

func (t *formTable) last() int {
	if len(t.Rows) == 0 {
		return t.Header
	}
	return t.Rows[len(t.Rows)-1]
}

// headings returns the names of the columns from left to right.
func (t *formTable) headings() []string {
	return slices.SortedFunc(maps.Keys(t.columns), func(a, b string) int { return t.columns[a] - t.columns[b] })
}

func (f Format) readStoredForm(data []byte) (*storedForm, error) {
	_, index, err := openIndex(data)
	if err != nil {
		return nil, err
	}
	b, err := f.OpenBytes(data)
	if err != nil {
		return nil, err
	}
	v, err := f.readVersion(data)
	if err != nil {
		return nil, err
	}
	if index.Outline == nil {
		index.Outline = PlainOutline(v.Sheets)
	}
	s := &storedForm{version: v, gapIndex: index, data: data, lines: index.Outline.compile(), tables: map[string]*formTable{}}
	for _, g := range append([]*Gap{index.Gap}, index.Gaps...) {
		if g == nil || g.Columns == nil || s.lines.named(g.Sheet) == nil {
			return nil, ErrForm
		}
		sheet, err := g.validate(b.Sheets())
		if err != nil {
			return nil, err
		}
		t := &formTable{Gap: g, names: map[int]string{}, columns: map[string]int{}, rows: map[string]int{}, usual: map[Address]int{}}
		t.native, t.place = len(b.Sheets()[sheet].Tables), TableRows{Header: g.Header, Rows: g.Rows, Marks: g.Marks}
		columns := slices.Collect(maps.Values(g.Columns))
		for _, c := range v.cells[g.Sheet] {
			if c.row == g.Header {
				t.names[c.column], t.columns[c.text] = c.text, c.column
			}
			if c.row > t.last() && slices.Contains(columns, c.column) {
				t.place.Below = min(c.row, cmp.Or(t.place.Below, c.row))
			}
		}
		for i, mark := range g.Marks {
			t.rows[mark] = g.Rows[i]
		}
		if len(t.columns) < len(t.names) || len(t.rows) < len(g.Rows) {
			return nil, errAmbiguous
		}
		s.tables[s.lines.idOf(g.Sheet)] = t
	}
	return s, nil
}

var errAmbiguous = errors.New("two rows or columns of a table have one name")

// originOf identifies the last form, up to this one, that has changed more than the tables' columns.
func originOf(m Manifest, data []byte) string {
	sum := sha256.Sum256(data)
	return cmp.Or(m.Origin, hex.EncodeToString(sum[:16]))
}

// findIn returns the address in other of a cell, row or column. In a table, columns go by their headings,
// and rows by their keys.
func (s *storedForm) findIn(other *storedForm, a Address) (Address, bool) {
	permanent := s.lines.identify(a)
	own, t := s.tables[permanent.Sheet], other.tables[permanent.Sheet]
	if own == nil || t == nil || own.names[a.Column] == "" {
		at, ok := other.lines.locate(permanent)
		return at, ok && (t == nil || t.names[at.Column] == "")
	}
	at := Address{Sheet: t.Sheet, Column: t.columns[own.names[a.Column]], Row: a.Row, Aspect: a.Aspect}
	switch above := sort.SearchInts(own.Rows, a.Row+1) - 1; {
	case a.Row == 0 || a.Row == MaxRows:
	case a.Row < own.Header:
		permanent.setColumn(Line{})
		title, ok := other.lines.locate(permanent)
		at.Row = title.Row
		return at, ok && at.Column > 0
	case a.Row > own.last():
		at.Row += t.last() - own.last()
	case above < 0:
		at.Row += t.Header - own.Header
	case t.rows[own.Marks[above]] == 0:
		at.Row = 0
		return at, false
	default:
		at.Row += t.rows[own.Marks[above]] - own.Rows[above]
	}
	return at, at.Column > 0
}

// findUsualRow returns a row that has the most frequent formula or format of a table's column.
func (s *storedForm) findUsualRow(column Address) int {
	t := s.tables[s.lines.idOf(column.Sheet)]
	if row, ok := t.usual[column]; ok {
		return row
	}
	counts, most := map[string]int{}, 0
	for _, row := range t.Rows {
		gist := s.describeCell(column, row)
		counts[gist]++
		if counts[gist] > most {
			most, t.usual[column] = counts[gist], row
		}
	}
	return t.usual[column]
}

// describeCell returns a text that is equal for the cells of a column that are copies of each other.
func (s *storedForm) describeCell(column Address, row int) string {
	column.Row = row
	text := s.Details[column].Text
	if !isFormula(column, text) {
		return text
	}
	return formula.Copy(text, 0, MaxRows/2-row)
}

// findCell returns the cell of s that stands for a cell of other. For a row that s lacks, that is a usual
// cell of its column.
func (s *storedForm) findCell(other *storedForm, at Address) (own Address, ok bool) {
	own, ok = other.findIn(s, at)
	if !ok && own.Column > 0 && own.Row == 0 && s.tables[s.lines.idOf(own.Sheet)] != nil {
		own.Row = s.findUsualRow(own)
		ok = own.Row > 0
	}
	return own, ok
}

// portableFor returns the portable look that s has for a cell of other, or nil.
func (s *storedForm) portableFor(other *storedForm, at Address) *Shape {
	own, ok := s.findCell(other, at)
	if !ok {
		return nil
	}
	return s.portableAt(own)
}

// textFor returns what s has for a cell of other, with the references of other. It returns false if other
// lacks something that the text refers to.
func (s *storedForm) textFor(other *storedForm, at Address) (text string, fits bool) {
	own, ok := s.findCell(other, at)
	if !ok {
		return "", true
	}
	text, fits = s.Details[own].Text, true
	if !isFormula(own, text) {
		return text, true
	}
	text = formula.Rewrite(text, func(r formula.Ref) string {
		moved, ok := s.followRef(other, r, own, at.Row)
		fits = fits && ok && (r.Sheet == "" || strings.EqualFold(r.Sheet, other.lines.nameOf(s.lines.idOf(r.Sheet))))
		return moved.String()
	})
	return text, fits
}

// followRef translates a reference in the cell own for a cell of other, which is in the given row.
func (s *storedForm) followRef(other *storedForm, r formula.Ref, own Address, row int) (_ formula.Ref, fits bool) {
	sheet := cmp.Or(r.Sheet, own.Sheet)
	from, to := s.tables[s.lines.idOf(sheet)], other.tables[s.lines.idOf(sheet)]
	isFilledDown := isCopied(r, own.Row) && own.Row <= s.tables[s.lines.idOf(own.Sheet)].last()
	isInTable := r.IsRange && from != nil && to != nil
	follow := func(column, line *formula.Line, isEnd bool) bool {
		a := Address{Sheet: sheet, Column: column.N}
		switch {
		case isFilledDown && !line.Fixed:
			line.N += row - own.Row
		case isInTable && !isEnd && line.N == from.Header+1:
			line.N = to.Header + 1
		case isInTable && isEnd && line.N == from.last():
			line.N = to.last()
		default:
			a.Row = line.N
		}
		at, ok := s.findIn(other, a)
		column.N, line.N = at.Column, cmp.Or(at.Row, line.N)
		return ok
	}
	fits = follow(&r.Left, &r.Top, false) && follow(&r.Right, &r.Bottom, true)
	return r, fits
}

// LinkForm records in the stored form next how it follows from old. step is the result of
// [Snapshot.StepSince].
func (f Format) LinkForm(old, next []byte, step Step) ([]byte, error) {
	_, index, err := openIndex(next)
	if err != nil {
		return nil, err
	}
	if _, before, err := openIndex(old); err == nil && step.IsJoinable { // next may replace a damaged form
		if len(step.Parts) == 0 {
			index.Origin = originOf(before.Manifest, old)
		}
		index.Lineage, index.Parts = lineageOf(before.Manifest, old), map[string]string{}
		maps.Copy(index.Parts, before.Parts)
		for _, name := range step.Parts {
			index.Parts[name] = Checksum(before.Parts[name] + string(next))
		}
	}
	return WithManifest(next, index.Manifest)
}
