package workbook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"aergo/format/formula"
)

// Digester collects the details of a form, and facts about the rest of it. The order and the repetitions of
// facts say nothing.
type Digester struct {
	tables  []*Extent
	sheets  []string
	facts   map[fact]bool
	details map[Address]Detail
}

// Extent is where a table stands.
type Extent struct {
	*Patch
	Marks map[int]string // of its rows
	Below int            // the first row with anything on it below the table

	gap  *Gap
	rows map[string]int // by key; see RowOf
}

// fact is something that a workbook has, and that no detail holds.
type fact struct {
	sheet    string // empty for the whole workbook
	topic    string // a plural, by which a change is named
	isLook   bool   // programs write it in different ways
	sum      [sha256.Size]byte
	formulas string
}

// Formula is a part of a fact whose references follow the outline.
type Formula string

// The topics that both kinds of workbooks have.
const (
	Columns        = "columns"
	ColumnFormulas = "formulas of columns"
	ColumnFormats  = "formats of columns"
	CellsAround    = "cells beside or below the table"
	Arrays         = "array formulas"
	Fonts          = "fonts within cells"
	Notes          = "notes"
	NativeTables   = "tables or pivot tables"
	Pictures       = "drawings"
	Links          = "links"
	Rules          = "rules"
	Attachments    = "macros or embedded files"
)

// NewDigester returns a digester for a workbook with these sheets.
func NewDigester(sheets []Sheet) *Digester {
	d := &Digester{facts: map[fact]bool{}, details: map[Address]Detail{}}
	for _, s := range sheets {
		d.sheets = append(d.sheets, s.Name)
		if s.Hidden {
			d.Detail(Address{Sheet: s.Name, Aspect: Visibility}, Hidden, Hidden)
		}
	}
	return d
}

// AddTable makes a table known. All tables must be known before the first fact.
func (d *Digester) AddTable(g *Gap, p *Patch) *Extent {
	t := &Extent{Patch: p, Marks: map[int]string{}, Below: p.Last + 1, gap: g}
	for i, row := range g.Rows {
		t.Marks[row] = g.Marks[i]
	}
	d.tables = append(d.tables, t)
	return t
}

// TableOn returns the table on a sheet, or nil.
func (d *Digester) TableOn(sheet string) *Extent {
	for _, t := range d.tables {
		if strings.EqualFold(t.SheetName, sheet) {
			return t
		}
	}
	return nil
}

// IsHeading reports whether a cell names a column of a table.
func (d *Digester) IsHeading(sheet string, column, row int) bool {
	t := d.TableOn(sheet)
	return t != nil && row == t.Header && t.Within(column)
}

// IsFixed reports whether a row has a fixed address: no table's rows can move it.
func (d *Digester) IsFixed(sheet string, row int) bool {
	t := d.TableOn(sheet)
	return t == nil || row <= t.Header
}

// Position names a cell in a way that stays when a table's rows come and go.
func (d *Digester) Position(sheet string, column, row int) Formula {
	return Formula(d.Ref(formula.Cell(column, row), sheet, 0))
}

// Ref is Position for a reference that stands on a sheet. In a formula that is copied down to a row, rows
// count from that row; else row is 0. A reference stays one if it can follow the outline, and otherwise
// becomes a text, which of a range does not say where in the table it begins and ends.
func (d *Digester) Ref(r formula.Ref, on string, row int) string {
	t := d.TableOn(cmp.Or(r.Sheet, on))
	switch {
	case row > 0 && r.Top.N > 0 && (!r.Top.Fixed || !r.Bottom.Fixed):
		if r.Top.Fixed {
			r.Top.N = row
		}
		if r.Bottom.Fixed {
			r.Bottom.N = row
		}
		return fmt.Sprintf(`"%d,%d%t:%d,%d%t"`, r.Left.N, r.Top.N-row, r.Top.Fixed, r.Right.N, r.Bottom.N-row, r.Bottom.Fixed)
	case t == nil:
		return r.String()
	case r.IsRange:
		return fmt.Sprintf(`"%d,%d:%d,%d"`, r.Left.N, min(r.Top.N, t.Header+1), r.Right.N, min(r.Bottom.N, t.Header+1))
	case r.Top.N <= t.Header || !t.Within(r.Left.N):
		return fmt.Sprintf(`"%d,%d"`, r.Left.N, r.Top.N)
	case r.Top.N <= t.Last:
		return fmt.Sprintf(`"%d,row %s"`, r.Left.N, t.Marks[r.Top.N])
	}
	return fmt.Sprintf(`"%d,below %d"`, r.Left.N, max(r.Top.N-t.Below, -1))
}

// FormulaGist returns a formula with each reference as Ref names it.
func (d *Digester) FormulaGist(text, on string, row int) string {
	return formula.Rewrite(text, func(r formula.Ref) string { return d.Ref(r, on, row) })
}

// Gist adds a fact that all programs write alike.
func (d *Digester) Gist(sheet, topic string, parts ...any) {
	d.addFact(fact{sheet: sheet, topic: topic}, parts)
}

// Look adds another fact.
func (d *Digester) Look(sheet, topic string, parts ...any) {
	d.addFact(fact{sheet: sheet, topic: topic, isLook: true}, parts)
}

func (d *Digester) addFact(f fact, parts []any) {
	var text []byte
	for _, part := range parts {
		if formula, ok := part.(Formula); ok {
			f.formulas += string(formula) + ","
		} else {
			text = fmt.Appendln(text, part)
		}
	}
	f.sum = sha256.Sum256(text)
	d.facts[f] = true
}

// Detail adds a detail.
func (d *Digester) Detail(a Address, text, gist string) {
	d.details[a] = Detail{Text: text, Gist: gist}
}

// Form returns a form that lacks only its data.
func (d *Digester) Form(program string) Form {
	f := Form{Sheets: d.sheets, Details: d.details, Program: program, facts: d.facts, keys: map[Address]bool{}, headers: map[string]Header{}}
	for _, t := range d.tables {
		f.TableSheets = append(f.TableSheets, t.SheetName)
		f.headers[t.SheetName] = Header{t.Header, t.Names}
		for _, key := range t.gap.keys {
			f.keys[Address{Sheet: t.SheetName, Key: key}] = true
		}
	}
	return f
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
func (d *Digester) Columns(sheet string, formulas, looks ColumnTraits) {
	formulas.each(func(column int, has, mark string) {
		if has != "" {
			d.Gist(sheet, ColumnFormulas, column, Formula(has), mark)
		}
	})
	looks.each(func(column int, has, mark string) {
		if has != "" {
			d.Look(sheet, ColumnFormats, column, has, mark)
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

// CellInput returns what a person has typed into a cell, as part of a fact. gist is that of its formula.
func CellInput(c Cell, gist string) any {
	if gist == "" {
		return c.Text
	}
	return Formula("=" + gist)
}
