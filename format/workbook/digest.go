package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
)

// Digester makes the digests of a form from facts about it, whose order and repetitions say nothing.
type Digester struct {
	Marks map[int]string // of the table's rows
	Below int            // the first row with anything on it below the table

	gap               *Gap
	last, left, right int
	gist, looks       factSet
	contents          factSet
	details           map[Address]Detail
	rows              map[string]int // by key; see RowOf
}

// NewDigester returns a digester for the table of a patch.
func NewDigester(g *Gap, p *Patch) *Digester {
	d := &Digester{Marks: map[int]string{}, Below: p.Last + 1, gap: g, last: p.Last, left: p.Left, right: p.Right}
	for i, row := range g.Rows {
		d.Marks[row] = g.Marks[i]
	}
	return d
}

// Position names a row of a sheet in a way that stays when the table's rows come and go.
func (d *Digester) Position(sheet string, column, row int) string {
	switch {
	case !strings.EqualFold(sheet, d.gap.Sheet) || row <= d.gap.Header || column < d.left || column > d.right:
		return strconv.Itoa(row)
	case row <= d.last:
		return "row " + d.Marks[row]
	}
	return "below " + strconv.Itoa(max(row-d.Below, -1))
}

// Area is Position for a reference. Of a range it does not say where in the table it begins and ends.
func (d *Digester) Area(r formula.Ref, on string) string {
	if r.Sheet != "" {
		on = r.Sheet
	}
	if !r.IsRange {
		return fmt.Sprint(r.Left.N, ",", d.Position(on, r.Left.N, r.Top.N))
	}
	if strings.EqualFold(on, d.gap.Sheet) {
		r.Top.N, r.Bottom.N = min(r.Top.N, d.gap.Header+1), min(r.Bottom.N, d.gap.Header+1)
	}
	return fmt.Sprintf("%d,%d:%d,%d", r.Left.N, r.Top.N, r.Right.N, r.Bottom.N)
}

// Ref is Area for a reference of a formula. In one that is copied down to a row, rows count from that; else
// row is 0.
func (d *Digester) Ref(r formula.Ref, on string, row int) string {
	if row == 0 || r.Top.Fixed && r.Bottom.Fixed || r.Top.N == 0 {
		return d.Area(r, on)
	}
	if r.Top.Fixed {
		r.Top.N = row
	}
	if r.Bottom.Fixed {
		r.Bottom.N = row
	}
	return fmt.Sprintf("%d,%d%t:%d,%d%t", r.Left.N, r.Top.N-row, r.Top.Fixed, r.Right.N, r.Bottom.N-row, r.Bottom.Fixed)
}

type factSet map[[sha256.Size]byte]bool

func (f *factSet) add(parts []any) {
	if *f == nil {
		*f = factSet{}
	}
	(*f)[sha256.Sum256(fmt.Appendln(nil, parts...))] = true
}

func (f factSet) digest(before string) string {
	sum := sha256.New()
	sum.Write([]byte(before))
	for _, fact := range slices.SortedFunc(maps.Keys(f), func(a, b [sha256.Size]byte) int { return slices.Compare(a[:], b[:]) }) {
		sum.Write(fact[:])
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Gist adds a fact that all programs write alike.
func (d *Digester) Gist(parts ...any) { d.gist.add(parts) }

// Look adds another fact.
func (d *Digester) Look(parts ...any) { d.looks.add(parts) }

// Detail adds a detail.
func (d *Digester) Detail(a Address, text, gist string) {
	if d.details == nil {
		d.details = map[Address]Detail{}
	}
	d.details[a] = Detail{Text: text, Gist: gist}
	if a.Aspect == Content {
		d.contents.add([]any{a.Sheet, a.Column, a.Row, gist})
	}
}

// Form returns one that has all but its data.
func (d *Digester) Form(program string) Form {
	gist := d.gist.digest("")
	keys := map[string]bool{}
	for _, key := range d.gap.keys {
		keys[key] = true
	}
	return Form{
		Details: d.details, Digest: d.looks.digest(gist), Gist: gist, Contents: d.contents.digest(gist), Program: program, keys: keys,
	}
}

// Look is what a cell looks like.
type Look struct{ Numbers, Rest string }

// Beyond returns in what a look differs from the plain one, empty if in nothing. The number format of a
// formula does not count: spreadsheets give it that of the cells it reads.
func (l Look) Beyond(plain Look, isFormula bool) string {
	if isFormula {
		l.Numbers = plain.Numbers
	}
	if l == plain {
		return ""
	}
	return l.Numbers + " " + l.Rest
}

// ColumnTraits says what the cells of a table have: by column and by what they have, the marks of their rows.
type ColumnTraits map[int]map[string][]string

// Add adds a cell.
func (u ColumnTraits) Add(column int, has, mark string) {
	if u[column] == nil {
		u[column] = map[string][]string{}
	}
	u[column][has] = append(u[column][has], mark)
}

// Most returns what most cells of a column have.
func (u ColumnTraits) Most(column int) (most string) {
	all := u[column]
	for has, marks := range all {
		if n := len(marks) - len(all[most]); n > 0 || n == 0 && has < most {
			most = has
		}
	}
	return most
}

// each gives what most cells of a column have, without a mark, and what each of the others has.
func (u ColumnTraits) each(fn func(column int, has, mark string)) {
	for column, all := range u {
		most := u.Most(column)
		for has, marks := range all {
			if has == most {
				marks = []string{""}
			}
			for _, mark := range marks {
				fn(column, has, mark)
			}
		}
	}
}

// Columns adds the formulas and the looks of a table's cells. It is no fact that a cell has none: a row that
// is typed below the others often has no looks, and a value may be typed over a formula.
func (d *Digester) Columns(formulas, looks ColumnTraits) {
	formulas.each(func(column int, has, mark string) {
		if has != "" {
			d.Gist("column", column, has, mark)
		}
	})
	looks.each(func(column int, has, mark string) {
		if has != "" {
			d.Look("column", column, has, mark)
		}
	})
}

// NormalizeFormula returns a formula without what programs write in different ways.
func NormalizeFormula(text string) string {
	text = strings.ToLower(text)
	for _, other := range []string{" ", "'", "_xlfn.", "_xlws.", "()"} {
		text = strings.ReplaceAll(text, other, "")
	}
	return text
}

// CellInput returns what somebody has typed into a cell: its formula, which NormalizeFormula has made, or its
// value.
func CellInput(c Cell, alike string) string {
	if alike == "" {
		return c.Text
	}
	return "=" + alike
}
