package workbook

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/internal/hint"
)

// A detail is a part of a form that has an address, and so can change and merge by itself. Its name is the
// address, and its text is what a person would type:
//
//	Orders!C2         710, late, '007, =SUM(Stock!C2:C{last})
//	Orders!C2 format  the format of a cell, a row or a column, as the kind of workbook describes it
//	Orders!C width    18.5, or 18.5 hidden
//	Orders!2 height   30
//	Orders!C2 link    https://example.org, or #Stock!A1
//	Stock!C[tea] link the same for a cell of the table, whose row is named by its key
//	Stock![tea] format the format of a whole row of the table
//	Orders!C2 note    the note on a cell, as an Object
//	Orders!E2 drawing the charts and pictures that begin in the cell, as an Object
//	[vat] named range the formula that a name stands for; Orders![vat] if only that sheet knows it
//	Orders! view      a setting of the sheet, as an Object
//
// An empty text is the default: no content, no format, the usual size. See Outline for the details that
// add and move sheets, rows and columns.

// Aspect says which property of a cell, column, row or sheet a [Detail] holds, such as a column's width.
type Aspect string

// The properties of a cell, row, column or sheet that a [Detail] can hold.
const (
	Content    Aspect = ""
	CellFormat Aspect = "format"
	Link       Aspect = "link"
	ColumnSize Aspect = "width"
	RowSize    Aspect = "height"
	NamedRange Aspect = "named range"
	Visibility Aspect = "visibility"

	// Objects that are anchored at a cell.
	Drawing            Aspect = "drawing"
	Note               Aspect = "note"
	MergedCells        Aspect = "merged cells"
	ConditionalFormats Aspect = "conditional formats"
	Validations        Aspect = "validations"

	// The properties ([Aspect]) that belong to a whole sheet, and whose values are stored as an [Object].
	Filter     Aspect = "filter"
	View       Aspect = "view"
	PageSetup  Aspect = "page setup"
	TabColor   Aspect = "tab color"
	Protection Aspect = "protection"

	SheetState  Aspect = "sheet"
	SheetName   Aspect = "name"
	SheetPlace  Aspect = "place"
	RowState    Aspect = "row"
	ColumnState Aspect = "column"
)

// Hidden is the stored value of the property Visibility for a hidden sheet. It is also appended to the stored
// size of a hidden row or column.
const Hidden = "hidden"

// Address identifies a detail. Row is 0 for a detail of a column or a sheet, and Column is 0 for a detail of
// a row or a sheet.
type Address struct {
	Sheet       string
	Column, Row int
	// ColumnFraction and RowFraction give the position of a column or row that was inserted between others;
	// see [Line]. They are empty in an address that gives the actual position in a file.
	ColumnFraction, RowFraction string
	Key                         string // row key of a table's cell (replaces Row), or the name of a range
	Aspect                      Aspect
}

// IsInTable reports whether the address is that of a table's cell.
func (a Address) IsInTable() bool { return a.Key != "" && a.Aspect != NamedRange }

func (a Address) row() Line    { return Line{a.Row, a.RowFraction} }
func (a Address) column() Line { return Line{a.Column, a.ColumnFraction} }

func (a *Address) setRow(l Line)    { a.Row, a.RowFraction = l.N, l.Fraction }
func (a *Address) setColumn(l Line) { a.Column, a.ColumnFraction = l.N, l.Fraction }

// String returns the address as text, such as "Orders!C2 format". That text names the [Detail] at the
// address.
func (a Address) String() string {
	name := ""
	if a.Sheet != "" {
		name = a.Sheet + "!" + a.column().letters()
	}
	if a.row() != (Line{}) {
		name += a.row().String()
	}
	if a.Key != "" {
		name += "[" + a.Key + "]"
	}
	if a.Aspect != Content {
		name += " " + string(a.Aspect)
	}
	return name
}

// MarshalText implements encoding.TextMarshaler.
func (a Address) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *Address) UnmarshalText(name []byte) error {
	parsed, ok := ParseAddress(string(name))
	if !ok {
		return hint.With(fmt.Errorf("%q is not an address in a workbook", name),
			"the workbook's stored formatting is damaged, but the rows are not; aergo export TABLE writes them without it")
	}
	*a = parsed
	return nil
}

// ParseAddress is the reverse of String. It returns false for a name that is not a detail's.
func ParseAddress(name string) (a Address, ok bool) {
	rest, key := name, ""
	if from, to := strings.IndexByte(name, '['), strings.LastIndexByte(name, ']'); from >= 0 && from < to {
		rest, key = name[:from]+name[to+1:], name[from+1:to] // sheet names cannot contain brackets
	}
	if rest == " "+string(NamedRange) {
		a = Address{Key: key, Aspect: NamedRange}
		return a, key != "" && a.String() == name
	}
	i := strings.LastIndexByte(rest, '!')
	if i <= 0 {
		return a, false
	}
	place, aspect, _ := strings.Cut(rest[i+1:], " ")
	digits := strings.IndexAny(place+"0", "0123456789")
	a = Address{Sheet: rest[:i], Key: key, Aspect: Aspect(aspect)}
	a.setColumn(parseColumn(place[:digits]))
	a.setRow(parseRow(place[digits:]))

	hasColumn, hasRow := a.column() != Line{}, a.row() != Line{}
	switch a.Aspect {
	case Content, Drawing, MergedCells, ConditionalFormats, Validations:
		ok = hasColumn && hasRow && key == ""
	case CellFormat:
		ok = !hasRow && (hasColumn || key != "") || hasRow && key == ""
	case Link, Note:
		ok = hasColumn && hasRow == (key == "")
	case ColumnSize: // without a column, it is the default width
		ok = !hasRow && key == ""
	case ColumnState:
		ok = hasColumn && !hasRow && key == ""
	case NamedRange:
		ok = !hasColumn && !hasRow && key != ""
	case RowSize, RowState:
		ok = !hasColumn && hasRow && key == ""
	default:
		ok = !hasColumn && !hasRow && key == "" && (a.IsOutline() || a.Aspect.IsObject() || a.Aspect == Visibility)
	}
	return a, ok && a.String() == name
}

// Detail is the value of one separately mergeable part of a workbook, such as a cell's content or a column's
// width. An [Address] identifies the part.
type Detail struct {
	Text string
	// Gist is a normalized version of Text for comparisons. It is equal for texts that differ only in how a
	// spreadsheet program spells them, or in the row at which the table ends.
	Gist  string
	Shape *Shape `json:",omitempty"` // of an object
	// Portable describes a format, a size or a setting in the same way for all programs; see portable.go.
	Portable *Shape `json:",omitempty"`
}

// Changes maps the [Address] of each changed [Detail], such as a cell's content or a column's width, to its
// new text.
type Changes map[Address]string

// Addresses returns the addresses sorted by sheet, row, key, column and aspect.
func (c Changes) Addresses() []Address {
	return slices.SortedFunc(maps.Keys(c), func(a, b Address) int {
		return cmp.Or(strings.Compare(a.Sheet, b.Sheet), a.row().compare(b.row()), strings.Compare(a.Key, b.Key),
			a.column().compare(b.column()), strings.Compare(string(a.Aspect), string(b.Aspect)))
	})
}

// AddressOf returns the address under which one aspect of a cell, such as its format, is stored. It returns
// false for a cell beside or below a table, because such a cell moves with the table's rows but has no row
// key to identify it.
func (d *Digester) AddressOf(sheet string, column, row int, aspect Aspect) (Address, bool) {
	t := d.TableOn(sheet)
	if t == nil || row <= t.Header {
		return Address{Sheet: sheet, Column: column, Row: row, Aspect: aspect}, true
	}
	if aspect == Drawing { // all drawings in a column form one detail
		return Address{Sheet: sheet, Column: column, Row: t.Header + 1, Aspect: aspect}, true
	}
	key := t.gap.keys[row]
	return Address{Sheet: sheet, Column: column, Key: key, Aspect: aspect}, key != "" && t.Within(column)
}

// RowOf returns the number of the row that the address a refers to, or false if the sheet has no such row.
func (d *Digester) RowOf(a Address) (row int, ok bool) {
	t := d.TableOn(a.Sheet)
	if !a.IsInTable() || t == nil {
		return a.Row, !a.IsInTable() && (t == nil || a.Row <= t.Header || a.Aspect == Drawing)
	}
	if n := a.rowsBelow(); n > 0 {
		return t.Last + n, n <= MaxRows-t.Last
	}
	if t.rows == nil {
		t.rows = map[string]int{}
		for row, key := range t.gap.keys {
			t.rows[key] = row
		}
	}
	row, ok = t.rows[a.Key]
	return row, ok
}

// AnchorFormula replaces the row numbers in a formula with placeholders, so that the formula stays correct
// when table rows are added or deleted. The end of a range in the table's last row becomes {last}, and the
// second row below the table becomes {last+2}. Any other row of the table becomes {row MARK}, where MARK is a
// short hash of the row's key. The parameter on names the sheet that contains the formula.
func (d *Digester) AnchorFormula(text, on string) string {
	return formula.Rewrite(text, func(r formula.Ref) string {
		t := d.TableOn(cmp.Or(r.Sheet, on))
		if t == nil || r.Top.N == 0 || !t.Within(r.Left.N) || !t.Within(r.Right.N) {
			return r.String()
		}

		from, to, isRange := strings.Cut(r.String(), ":")
		if !isRange || r.Top.N > t.Header+1 {
			from = t.anchorCorner(from, r.Top.N, false)
		}
		if !isRange {
			return from
		}
		return from + ":" + t.anchorCorner(to, r.Bottom.N, true)
	})
}

func (t *Extent) anchorCorner(corner string, row int, endsRange bool) string {
	column := strings.TrimRight(corner, "0123456789")
	switch mark := t.Marks[row]; {
	case row <= t.Header || row == MaxRows:
	case row > t.Last:
		return fmt.Sprintf("%s{last+%d}", column, row-t.Last)
	case row == t.Last && endsRange:
		return column + "{last}"
	case len(mark) == 2*markBytes:
		return column + "{row " + mark + "}"
	}
	return corner
}

// ResolveFormula is the inverse of AnchorFormula: it replaces placeholders such as {last} with the tables'
// current row numbers. It returns false if a placeholder refers to a deleted row.
func (d *Digester) ResolveFormula(text, on string) (resolved string, ok bool) {
	if !strings.Contains(text, "{") {
		return text, true
	}
	ok = true
	anchors := regexp.MustCompile(`\{[^{}]*\}`)
	resolved = formula.Replace(text, refPattern(), func(name string) string { return name }, func(sheet, ref string) string {
		return anchors.ReplaceAllStringFunc(ref, func(anchor string) string {
			row := d.TableOn(cmp.Or(sheet, on)).resolveAnchor(strings.Trim(anchor, "{}"))
			ok = ok && row > 0
			return strconv.Itoa(row)
		})
	})
	return resolved, ok
}

// resolveAnchor returns the row number that a placeholder such as {last} stands for, or 0 if the row does not
// exist. t is nil for a sheet without a table.
func (t *Extent) resolveAnchor(anchor string) int {
	if t == nil {
		return 0
	}
	if below, isLast := strings.CutPrefix(anchor, "last"); isLast {
		n, _ := strconv.Atoi(below) // a bare "last" gives 0
		return t.Last + min(max(n, 0), MaxRows-t.Last)
	}
	if i := slices.Index(t.gap.Marks, strings.TrimPrefix(anchor, "row ")); i >= 0 {
		return t.gap.Rows[i]
	}
	return 0
}
