package workbook

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"

	"aergo/format/formula"
)

// version is one version of a workbook, read as if it had no tables, so that every cell is a detail.
type version struct {
	Form
	cells map[string][]placedCell
	// inColumn has the formulas of each column, without their references, as the Key of its address.
	inColumn map[Address]bool
	// objects has the addresses of charts and rules, by their names in Details. Such a name's Gist is the
	// object's text. See nameObjects.
	objects map[Address]Address
}

func (f Format) readVersion(file []byte) (*version, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, err
	}
	form, err := b.Strip(nil)
	if err != nil {
		return nil, err
	}
	if lister, ok := b.(RuleLister); ok {
		rules, err := lister.Rules()
		if err != nil {
			return nil, err
		}
		maps.Copy(form.Details, rules.Details)
	}
	v := &version{Form: form, cells: cellsBySheet(form.Details), inColumn: map[Address]bool{}}
	v.nameObjects()
	for sheet, cells := range v.cells {
		for _, c := range cells {
			if KindOfInput(c.text) == FormulaInput {
				v.inColumn[Address{Sheet: sheet, Column: c.column, Key: c.text}] = true
			}
		}
	}
	return v, nil
}

// isFilledDown reports whether the formula at a is a copy of the formula above or below it.
func (v *version) isFilledDown(a Address) bool {
	text := v.Details[a].Text
	return a.Row > 0 && slices.ContainsFunc([]int{-1, 1}, func(down int) bool {
		return v.Details[Address{Sheet: a.Sheet, Column: a.Column, Row: a.Row + down}].Text == formula.Copy(text, 0, down)
	})
}

// pairing says where the sheets, rows and columns of one version are in another, by lower-case sheet name.
type pairing map[string]*sheetPair

type sheetPair struct {
	old, name     string
	rows, columns linePairs
}

// pairVersions pairs two versions by their contents. keys has the key columns of the tables, by sheet.
func pairVersions(from, to *version, keys map[string][]string) pairing {
	p, o := pairing{}, PlainOutline(from.Sheets)
	for i, old := range o.followSheets(o.compile(), to.Sheets, from.cells, to.cells) {
		if old == nil {
			continue
		}
		name := to.Sheets[i]
		before, after := from.cells[old.name], to.cells[name]
		columns := alignColumns(before, after)
		a, b := readKeys(before, keys[name]), readKeys(after, keys[name])
		if a != nil && b != nil {
			before, after = a.reduce(before, b), b.reduce(after, a)
		}
		_, isTable := keys[name]
		rows := alignRows(columns, before, after)
		p[strings.ToLower(old.name)] = &sheetPair{old.name, name, pairsOf(rows, isTable), pairsOf(columns, isTable)}
	}
	return p
}

// sheetKeys are the keys of a table's rows, as a version of its sheet has them.
type sheetKeys struct {
	isKey       map[int]bool    // by column
	ofRow       map[int]string  // lacks the rows whose key has a formula
	all         map[string]bool // the values of ofRow
	hasFormulas bool            // a version holds no results, so these keys are unknown
}

// readKeys returns nil if no cell names a key column.
func readKeys(cells []placedCell, key []string) *sheetKeys {
	k, header := &sheetKeys{isKey: map[int]bool{}, ofRow: map[int]string{}, all: map[string]bool{}}, MaxRows
	for _, c := range cells {
		if c.row > header || !slices.Contains(key, c.text) {
			continue
		}
		if c.row < header {
			clear(k.isKey)
		}
		header, k.isKey[c.column] = c.row, true
	}
	if len(k.isKey) == 0 {
		return nil
	}

	parts, isComputed := map[int][]string{}, map[int]bool{}
	for _, c := range cells {
		if c.row > header && k.isKey[c.column] {
			parts[c.row] = append(parts[c.row], c.text)
			isComputed[c.row] = isComputed[c.row] || KindOfInput(c.text) == FormulaInput
		}
	}
	for row, texts := range parts {
		if isComputed[row] {
			k.hasFormulas = true
			continue
		}
		k.ofRow[row] = strings.Join(slices.Sorted(slices.Values(texts)), "\x00")
		k.all[k.ofRow[row]] = true
	}
	return k
}

// reduce leaves only the key of each row that has one. A row keeps all its cells if the other version may
// have it under a formula, since only these can pair it then.
func (k *sheetKeys) reduce(cells []placedCell, other *sheetKeys) []placedCell {
	return slices.DeleteFunc(slices.Clone(cells), func(c placedCell) bool {
		key, hasKey := k.ofRow[c.row]
		return hasKey && !k.isKey[c.column] && (other.all[key] || !other.hasFormulas)
	})
}

// forward returns the address in the second version, or false if that lacks the sheet, row or column.
func (p pairing) forward(a Address) (Address, bool) {
	s := p[strings.ToLower(a.Sheet)]
	if s == nil {
		return a, a.Sheet == ""
	}
	a.Sheet, a.Row, a.Column = s.name, s.rows.to.Of(a.Row), s.columns.to.Of(a.Column)
	return a, a.Key != "" || a.Row > 0 && a.Column > 0
}

// back is the reverse of forward.
func (p pairing) back(a Address) (Address, bool) {
	for _, s := range p {
		if s.name == a.Sheet {
			a.Sheet, a.Row, a.Column = s.old, s.rows.from.Of(a.Row), s.columns.from.Of(a.Column)
			return a, a.Key != "" || a.Row > 0 && a.Column > 0
		}
	}
	return a, a.Sheet == ""
}

func (p pairing) sheetName(old string) string {
	if s := p[strings.ToLower(old)]; s != nil && s.name != s.old {
		return s.name
	}
	return old
}

// Numbers has for each row or column of one version its number in another, or 0.
type Numbers []int

// Of returns the number for any line.
func (all Numbers) Of(line int) int {
	if line < 0 || line >= len(all) {
		return 0
	}
	return all[line]
}

// linePairs pairs the rows, or the columns, of two versions of a sheet.
type linePairs struct {
	commonLines
	to, from Numbers
	oldEnd   int // the last line with content in the old version
}

// pairsOf returns the pairs of x. A line that is appended to a table is new. On other sheets it was empty.
func pairsOf(x *alignment, isTable bool) linePairs {
	end := func(lines []tokens) (n int) {
		for n = len(lines); isTable && n > 0 && len(lines[n-1]) == 0; n-- {
		}
		return n
	}
	l := linePairs{to: make(Numbers, len(x.before)+1), from: make(Numbers, len(x.after)+1), oldEnd: end(x.before)}
	for now, old := range x.from[:end(x.after)] {
		if old >= 0 && old < l.oldEnd {
			l.to[old+1], l.from[now+1] = now+1, old+1
			l.old, l.now = append(l.old, old+1), append(l.now, now+1)
		}
	}
	slices.Sort(l.old)
	l.isWhole = len(l.old) == l.oldEnd && l.oldEnd == end(x.after)
	return l
}

// ending says what has happened to the last lines of a sheet if they are gone. The cells do not show that.
type ending bool

const (
	deletedEnd ending = false
	clearedEnd ending = true
)

// span returns where a spreadsheet moves a range of lines, with last < first if all are deleted. A single
// line is followed wherever it goes, whereas a longer range ignores a sort.
func (l *linePairs) span(first, last, limit int, e ending) (int, int) {
	if first == 0 || len(l.old) == 0 {
		return first, last
	}
	if first == last && l.to.Of(first) > 0 {
		return l.to[first], l.to[first]
	}
	end, newEnd := l.oldEnd, l.now[len(l.now)-1]
	if e == clearedEnd {
		end = l.old[len(l.old)-1]
	}

	top, bottom := newEnd+max(first-end, 1), 0
	if i := sort.SearchInts(l.old, first); i < len(l.old) {
		top = l.now[i]
	}
	switch i := sort.SearchInts(l.old, last+1); {
	case last == limit:
		bottom = limit
	case last > end:
		bottom = min(newEnd+last-end, limit)
	case i > 0:
		bottom = l.now[i-1]
	}
	return top, bottom
}

// cellPair is a cell, or a name, of a version with its address in another version.
type cellPair struct {
	*version
	pairing
	at, to Address
}

func (c cellPair) text() string {
	if c.version == nil {
		return ""
	}
	return c.Details[c.at].Text
}

// follow returns a reference of the cell's formula as the other version would have it. A formula that is
// filled down, such as a running total, keeps reading its own row and its neighbors.
func (c cellPair) follow(r formula.Ref, e ending) formula.Ref {
	s, moved := c.pairing[strings.ToLower(cmp.Or(r.Sheet, c.at.Sheet))], r
	if s == nil {
		return r
	}
	moved.Sheet = c.sheetName(r.Sheet)
	moved.Left.N, moved.Right.N = s.columns.span(r.Left.N, r.Right.N, MaxColumns, clearedEnd)
	moved.Top.N, moved.Bottom.N = s.rows.span(r.Top.N, r.Bottom.N, MaxRows, e)
	if r.Sheet == "" && isCopied(r, c.at.Row) && (!r.IsRange || r.Top.Fixed) && c.isFilledDown(c.at) {
		moved.Bottom.N = r.Bottom.N + c.to.Row - c.at.Row
		if !r.IsRange {
			moved.Top = moved.Bottom
		}
	}
	return moved
}

// readsSame reports whether the formula other, in the other version, reads the same cells as the cell's own
// formula, among the rows that both versions have.
func (c cellPair) readsSame(other string, e ending) bool {
	return slices.EqualFunc(refsOf(c.text()), refsOf(other), func(own, r formula.Ref) bool {
		moved, s := c.follow(own, e), c.pairing[strings.ToLower(cmp.Or(own.Sheet, c.at.Sheet))]
		if s != nil && own.IsRange && s.rows.coversSame([2]int{own.Top.N, own.Bottom.N}, [2]int{r.Top.N, r.Bottom.N}) {
			moved.Top.N, moved.Bottom.N = r.Top.N, r.Bottom.N
		}
		return moved.String() == r.String() && strings.EqualFold(moved.Sheet, r.Sheet)
	})
}

// refsOf returns the references in a cell's input.
func refsOf(text string) []formula.Ref {
	if KindOfInput(text) != FormulaInput {
		return nil
	}
	return formula.Refs(text)
}
