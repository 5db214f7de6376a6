package workbook

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/internal/lists"
)

// Digester collects the description of a workbook apart from its tables' values (a [Form]). Each part that
// can be merged separately becomes a [Detail]. The other parts become facts, which are hashes that only
// reveal a change. The order and repetitions of facts are ignored.
type Digester struct {
	Ignored Ignored // the properties that a mere save changes

	tables  []*Extent
	sheets  []string
	facts   map[fact]bool
	details map[Address]Detail
	ranges  Ranges
	pivots  []formula.Ref

	exact    map[sheetTopic]uint64 // these are as in Digests
	loose    map[sheetTopic]map[string]uint64
	unshared map[string]uint64 // by topic

	usual     map[Address]*Shape // see SetUsual
	places    map[sheetTopic]map[uint64]place
	positions map[Formula]place // the latest cell for each result of Position
}

type sheetTopic struct{ sheet, topic string }

// Extent describes the part of a sheet that a table occupies.
type Extent struct {
	*Patch
	Marks map[int]string // the mark of each row's key, by row number
	Below int            // the first non-empty row below the table, or 0

	gap  *Gap
	rows map[string]int // row numbers by key, built by RowOf
}

// fact is the hash of a workbook property that is not stored as a separately mergeable [Detail]. A change to
// the property can be detected, but not merged.
type fact struct {
	sheet    string // empty for the whole workbook
	topic    string // a plural noun that names the change in messages
	isLook   bool   // each program writes the property differently
	sum      [sha256.Size]byte
	formulas string
}

// Formula is a text with cell references, as input to one of the hashes by which a [Digester] detects changes
// to a workbook. Its references are translated when sheets, rows or columns move.
type Formula string

// The topics under which a [Digester] groups its facts about a workbook. These topics apply to both XLSX and
// ODS.
const (
	Columns        = "columns"
	ColumnFormulas = "formulas of columns"
	ColumnFormats  = "formats of columns"
	CellsAround    = "cells beside or below the table"
	Arrays         = "array formulas"
	Fonts          = "fonts within cells"
	Notes          = "notes"
	NativeTables   = "tables"
	PivotTables    = "pivot tables"
	Pictures       = "drawings"
	Links          = "links"
	TableOptions   = "options of tables"
	RowLooks       = "heights, groups or options of rows"
	ColumnLooks    = "groups or options of columns"
	Criteria       = "criteria of filters"
	Views          = "zoom or view options"
	Attachments    = "macros or embedded files"
	Windows        = "options of windows"
	PageStyles     = "styles or page setup"
	LooseFiles     = "attached files"
	Filters        = "filters"
	PageBreaks     = "page breaks"
	Styles         = "named styles"
	Theme          = "theme colors or fonts"
	Properties     = "properties"
	Extensions     = "sparklines, slicers or newer rules"

	DocumentProperties = "document properties"
	CalculationOptions = "calculation options"
)

// PivotStyles begins the names of the styles that LibreOffice adds when it shows a pivot table.
const PivotStyles = "Pivot Table "

// NewDigester returns a digester for a workbook with these sheets. ignored lists the words of [Ignored].
func NewDigester(sheets []Sheet, ignored string) *Digester {
	d := &Digester{Ignored: lists.SetOf(strings.Fields(ignored)), facts: map[fact]bool{}, details: map[Address]Detail{}}
	d.exact, d.loose, d.unshared = map[sheetTopic]uint64{}, map[sheetTopic]map[string]uint64{}, map[string]uint64{}
	d.usual = map[Address]*Shape{}
	d.places, d.positions = map[sheetTopic]map[uint64]place{}, map[Formula]place{}
	d.ranges.Details, d.ranges.Cells, d.ranges.cells = map[Address][]RowSpan{}, map[string][]RowSpan{}, map[string]string{}
	for _, s := range sheets {
		d.sheets = append(d.sheets, s.Name)
		if s.Hidden {
			d.AddDetail(Address{Sheet: s.Name, Aspect: Visibility}, Hidden, Hidden)
		}
	}
	return d
}

// AddTable registers a table. All tables must be registered before any property of the workbook is added to
// the digest.
func (d *Digester) AddTable(g *Gap, p *Patch) *Extent {
	t := &Extent{Patch: p, Marks: map[int]string{}, gap: g}
	for i, row := range g.Rows {
		t.Marks[row] = g.Marks[i]
	}
	d.tables = append(d.tables, t)
	d.ranges.Tables = append(d.ranges.Tables, TableRows{Header: g.Header, Rows: g.Rows, Marks: g.Marks, Sheet: p.SheetName})
	return t
}

// TableOn returns the table on a sheet, or nil.
func (d *Digester) TableOn(sheet string) *Extent {
	return lists.First(d.tables, func(t *Extent) bool { return strings.EqualFold(t.SheetName, sheet) })
}

// IsHeading reports whether a cell names a column of a table.
func (d *Digester) IsHeading(sheet string, column, row int) bool {
	t := d.TableOn(sheet)
	return t != nil && row == t.Header && t.Within(column)
}

// HasCell is like [Patch.HasCell], for all tables. If the caller has named none, any cell may be in one.
func (d *Digester) HasCell(sheet string, column, row int) bool {
	t := d.TableOn(sheet)
	return len(d.tables) == 0 || t != nil && t.HasCell(sheet, column, row)
}

// AddPivot registers the cells of a pivot table, with their sheet.
func (d *Digester) AddPivot(area formula.Ref) { d.pivots = append(d.pivots, area) }

// IsInPivot reports whether a cell shows a result of a pivot table. That is a cache, like a formula's result.
func (d *Digester) IsInPivot(sheet string, column, row int) bool {
	return slices.ContainsFunc(d.pivots, func(r formula.Ref) bool { return r.Sheet == sheet && r.HasColumn(column) && r.HasRow(row) })
}

// IsFixed reports whether a row has a fixed address: no table's rows can move it.
func (d *Digester) IsFixed(sheet string, row int) bool {
	t := d.TableOn(sheet)
	return t == nil || row <= t.Header
}

// Position returns a name for a cell. The name stays the same when table rows are added or deleted.
func (d *Digester) Position(sheet string, column, row int) Formula {
	name := Formula(d.Ref(formula.Cell(column, row), sheet, 0))
	d.positions[name] = place{column: column, row: row}
	return name
}

// Ref is like Position, but for the reference r. The parameter on names the sheet whose formula contains r.
// If the formula is copied down a column, row is its row, and relative references are counted from there;
// otherwise row is 0.
//
// The result is still a reference if it can later be adjusted for moved sheets, rows and columns (see
// [Outline]). Otherwise it is a quoted string. For a range, that string does not say in which rows of the
// table the range begins and ends.
func (d *Digester) Ref(r formula.Ref, on string, row int) string {
	t := d.TableOn(cmp.Or(r.Sheet, on))
	switch {
	case isCopied(r, row):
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
	return fmt.Sprintf(`"%d,below %d"`, r.Left.N, max(r.Top.N-cmp.Or(t.Below, t.Last+1), -1))
}

// isCopied reports whether a reference in a table's row is of the kind that is copied down a column. On the
// row's own sheet, it then reads that row or its neighbor, unlike a subtotal.
func isCopied(r formula.Ref, row int) bool {
	isNear := func(l formula.Line) bool { return l.Fixed || r.Sheet != "" || l.N >= row-1 && l.N <= row+1 }
	return row > 0 && r.Top.N > 0 && (!r.Top.Fixed || !r.Bottom.Fixed) && (r.HasRow(row) || isNear(r.Top) && isNear(r.Bottom))
}

// FormulaGist returns a normalized form of a formula, in which each cell reference is replaced by the result
// of [Digester.Ref].
func (d *Digester) FormulaGist(text, on string, row int) string {
	return formula.Rewrite(text, func(r formula.Ref) string { return d.Ref(r, on, row) })
}

// AddGist adds to the digest the hash of a workbook property that all spreadsheet programs write identically.
// topic names the property in messages.
func (d *Digester) AddGist(sheet, topic string, parts ...any) {
	d.addFact(fact{sheet: sheet, topic: topic}, parts)
}

// AddLook records a property of the workbook's appearance as a hash, which only reveals whether the property
// has changed. Each spreadsheet program writes such properties differently.
func (d *Digester) AddLook(sheet, topic string, parts ...any) {
	d.addFact(fact{sheet: sheet, topic: topic, isLook: true}, parts)
}

func (d *Digester) addFact(f fact, parts []any) {
	var text []byte
	var at place
	for _, part := range parts {
		if name, ok := part.(Named); ok {
			at.name = string(name)
		}
		if formula, ok := part.(Formula); ok {
			f.formulas, at = f.formulas+string(formula)+",", cmp.Or(at, d.positions[formula])
		} else {
			text = fmt.Appendln(text, part)
		}
	}
	if at != (place{}) {
		d.addPlace(sheetTopic{f.sheet, f.topic}, hashOf(string(text)+f.formulas), at)
	}
	f.sum = sha256.Sum256(text)
	d.facts[f] = true
}

// AddDetail records the [Detail] at address a, such as a cell's content or format. text is the detail's text,
// and gist is a normalized text that is used for comparisons.
func (d *Digester) AddDetail(a Address, text, gist string) {
	d.details[a] = Detail{Text: text, Gist: gist}
}

// Form returns a Form with the workbook's mergeable parts ([Detail]) and the hashes of its other properties,
// as far as d has collected them. The caller must set the Form's Data.
func (d *Digester) Form(program string) Form {
	f := Form{Sheets: d.sheets, Details: d.details, Program: program, facts: d.facts, keys: map[Address]int{}, headers: map[string]Header{}}
	f.ranges, f.exact, f.loose, f.unshared = d.ranges, d.exact, d.loose, d.unshared
	f.usual, f.places = d.usual, d.places
	for i, t := range d.tables {
		f.ranges.Tables[i].Below = t.Below
		f.TableSheets = append(f.TableSheets, t.SheetName)
		f.headers[t.SheetName] = Header{t.Header, t.Names}
		for row, key := range t.gap.keys {
			f.keys[Address{Sheet: t.SheetName, Key: key}] = row
		}
	}
	return f
}

// Plain is the gist of a table's cell without a format, in a column whose other cells have one.
const Plain = "plain"

// ColumnTraits groups the cells of a table by a property (a trait), such as their formula or formatting. It
// maps each column and trait to the rows that have the trait. A row is given by its mark, a short hash of its
// key.
type ColumnTraits map[int]map[string][]string

// Add records that a cell has a trait, such as a certain formula or formatting. The cell is given by its
// column and by mark, the short hash of its row's key.
func (u ColumnTraits) Add(column int, trait, mark string) {
	if u[column] == nil {
		u[column] = map[string][]string{}
	}
	u[column][trait] = append(u[column][trait], mark)
}

// MostCommon returns the most frequent of the properties, such as formats, that u records for the cells of a
// column.
func (u ColumnTraits) MostCommon(column int) (most string) {
	all := u[column]
	for trait, marks := range all {
		if n := len(marks) - len(all[most]); n > 0 || n == 0 && trait < most {
			most = trait
		}
	}
	return most
}

// each calls fn once for each column's most common trait, with "" as mark, and once for each cell that has a
// different trait. For traits and marks, see [ColumnTraits.Add].
func (u ColumnTraits) each(fn func(column int, trait, mark string)) {
	for column, all := range u {
		most := u.MostCommon(column)
		for trait, marks := range all {
			if trait == most {
				marks = []string{""}
			}
			for _, mark := range marks {
				fn(column, trait, mark)
			}
		}
	}
}

// Columns adds the formulas and formatting of a table's cells to the description of the workbook that d
// collects. It does not record that a cell lacks a formula or formatting: a row that a user types below the
// others is often unformatted, and a value may be typed over a formula.
func (d *Digester) Columns(sheet string, formulas, looks ColumnTraits) {
	t := d.TableOn(sheet)
	rows := map[string]int{"": t.Header + 1} // the first cell stands for its column
	for row, mark := range t.Marks {
		rows[mark] = row
	}
	addPlace := func(topic string, column int, trait, mark string) {
		d.addPlace(sheetTopic{sheet, topic}, hashOf([]any{t.ColumnName(column), trait, mark}), place{column: column, row: rows[mark]})
	}
	formulas.each(func(column int, trait, mark string) {
		if trait != "" {
			d.AddGist(sheet, ColumnFormulas, column, Formula(trait), mark)
			addPlace(ColumnFormulas, column, trait, mark)
		}
	})
	looks.each(func(column int, trait, mark string) {
		if trait != "" {
			d.AddLook(sheet, ColumnFormats, column, trait, mark)
			addPlace(ColumnFormats, column, trait, mark)
		}
	})
}

// NormalizeFormula removes the differences in how programs spell a formula: case, spaces, apostrophes,
// function prefixes and empty parentheses. Texts in quotes stay as they are.
func NormalizeFormula(text string) string {
	pieces := strings.Split(text, `"`)
	for i := 0; i < len(pieces); i += 2 {
		pieces[i] = strings.ToLower(pieces[i])
		for _, other := range []string{" ", "'", "_xlfn.", "_xlws.", "()"} {
			pieces[i] = strings.ReplaceAll(pieces[i], other, "")
		}
	}
	return strings.Join(pieces, `"`)
}

// CellInput returns the content of a cell, to be passed to [Digester.AddGist]. gist is the result of
// [Digester.FormulaGist] for the cell's formula, or "" if the cell has no formula.
func CellInput(c Cell, gist string) any {
	if gist == "" {
		return c.Text
	}
	return Formula("=" + gist)
}
