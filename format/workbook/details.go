package workbook

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
	"aergo/format/formula"
)

// A detail is a part of a form that has an address, and so can change and merge by itself. Its name is the
// address, and its text is what a person would type:
//
//	Orders!C2         710, late, '007, =SUM(Stock!C2:C{last})
//	Orders!C2 format  the cell's format, as the kind of workbook describes it
//	Orders!C width    18.5, or 18.5 hidden
//	Orders!2 height   30
//	Orders!C2 link    https://example.org, or #Stock!A1
//	Stock!C[tea] link the same for a cell of the table, whose row is named by its key
//
// An empty text is the default: no content, no format, the usual size.

// Aspect is the property of a cell, column or row that a detail holds.
type Aspect string

// The aspects.
const (
	Content    Aspect = ""
	CellFormat Aspect = "format"
	Link       Aspect = "link"
	ColumnSize Aspect = "width"
	RowSize    Aspect = "height"
)

// Address says what a detail describes. Row is 0 for a width, and Column for a height.
type Address struct {
	Sheet       string
	Column, Row int
	Key         string // in place of Row, for a cell of the table
	Aspect      Aspect
}

// String returns the name of the detail.
func (a Address) String() string {
	name := a.Sheet + "!" + formula.ColumnName(a.Column)
	if a.Row > 0 {
		name += strconv.Itoa(a.Row)
	}
	if a.Key != "" {
		name += "[" + a.Key + "]"
	}
	if a.Aspect != Content {
		name += " " + string(a.Aspect)
	}
	return name
}

// ParseAddress is the reverse of String. It returns false for a name that is not a detail's.
func ParseAddress(name string) (a Address, ok bool) {
	rest, key := name, ""
	if from, to := strings.IndexByte(name, '['), strings.LastIndexByte(name, ']'); from >= 0 && from < to {
		rest, key = name[:from]+name[to+1:], name[from+1:to] // no sheet has a bracket in its name
	}
	i := strings.LastIndexByte(rest, '!')
	if i <= 0 {
		return a, false
	}
	place, aspect, _ := strings.Cut(rest[i+1:], " ")
	r, ok := formula.Parse(place + ":" + place)
	a = Address{Sheet: rest[:i], Column: r.Left.N, Row: r.Top.N, Key: key, Aspect: Aspect(aspect)}

	switch a.Aspect {
	case Content:
		ok = ok && a.Column > 0 && a.Row > 0 && key == ""
	case CellFormat, Link:
		ok = ok && a.Column > 0 && (a.Row > 0) == (key == "")
	case ColumnSize:
		ok = ok && a.Row == 0 && key == ""
	case RowSize:
		ok = ok && a.Column == 0 && key == ""
	default:
		ok = false
	}
	return a, ok && a.String() == name
}

// Detail is the value of a detail.
type Detail struct {
	Text string
	// Gist is equal for texts that differ only in how a program spells them, or in where the table ends.
	Gist string
}

// Changes are new texts of details.
type Changes map[Address]string

// Addresses returns the addresses in a fixed order: by sheet, then as a sheet is read.
func (c Changes) Addresses() []Address {
	return slices.SortedFunc(maps.Keys(c), func(a, b Address) int {
		switch {
		case a.Sheet != b.Sheet:
			return strings.Compare(a.Sheet, b.Sheet)
		case a.Row != b.Row:
			return a.Row - b.Row
		case a.Key != b.Key:
			return strings.Compare(a.Key, b.Key)
		case a.Column != b.Column:
			return a.Column - b.Column
		}
		return strings.Compare(string(a.Aspect), string(b.Aspect))
	})
}

// ChangesSince returns the details that differ from those of an earlier form. Only contents and links
// count if another program has saved that one, since each describes formats and sizes in its own way.
func (f *Form) ChangesSince(before *Form) Changes {
	changes := Changes{}
	for _, details := range []map[Address]Detail{f.Details, before.Details} {
		for a := range details {
			if a.Key != "" && !f.keys[a.Key] { // its row is gone
				continue
			}
			if f.Details[a].Gist != before.Details[a].Gist && (a.Aspect == Content || a.Aspect == Link || f.Program == before.Program) {
				changes[a] = f.Details[a].Text
			}
		}
	}
	return changes
}

// DetailEditor is a Book whose forms have details.
type DetailEditor interface {
	// SetDetails changes details, and returns the addresses that the workbook has no place for.
	SetDetails(e *Edits, gap *Gap, changes Changes) (skipped []Address)
}

// SetDetails returns a workbook with some details changed, and notes on those that it has no place for. The
// other arguments are as for Edit.
func (f Format) SetDetails(file []byte, rows *format.Table, changes Changes, opt format.Options) ([]byte, []string, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err != nil {
		return nil, nil, err
	}
	g, err := e.gap(b.Sheets()[e.Sheet].Name, rows)
	if err != nil {
		return nil, nil, err
	}

	skipped := changes.Addresses()
	if editor, ok := b.(DetailEditor); ok {
		skipped = editor.SetDetails(e, g, changes)
	}
	// Nothing is lost by a default, nor by the details of a deleted row.
	skipped = slices.DeleteFunc(skipped, func(a Address) bool { return changes[a] == "" || a.Key != "" })
	var notes []string
	if len(skipped) > 0 {
		notes = append(notes, fmt.Sprintf("it has no place for %d of the shared cells and formats, such as %s = %.80q",
			len(skipped), skipped[0], changes[skipped[0]]))
	}
	var out bytes.Buffer
	err = b.Write(&out)
	return out.Bytes(), notes, err
}

// AddressOf returns the address of a cell's detail. It returns false for a cell beside or below the table,
// which moves with the table's rows and has no key.
func (d *Digester) AddressOf(sheet string, column, row int, aspect Aspect) (Address, bool) {
	if sheet != d.gap.Sheet || row <= d.gap.Header {
		return Address{Sheet: sheet, Column: column, Row: row, Aspect: aspect}, true
	}
	key := d.gap.keys[row]
	return Address{Sheet: sheet, Column: column, Key: key, Aspect: aspect}, key != "" && column >= d.left && column <= d.right
}

// RowOf returns the row of an address, and false if the sheet has no such place.
func (d *Digester) RowOf(a Address) (row int, ok bool) {
	if a.Key == "" {
		return a.Row, a.Sheet != d.gap.Sheet || a.Row <= d.gap.Header
	}
	if d.rows == nil {
		d.rows = map[string]int{}
		for row, key := range d.gap.keys {
			d.rows[key] = row
		}
	}
	row, ok = d.rows[a.Key]
	return row, ok && a.Sheet == d.gap.Sheet
}

// AnchorFormula returns a formula that stays right while the table's rows come and go. The end of a range in
// the table's last row becomes {last}, the second row below the table {last+2}, and another row of the table
// {row MARK}. The formula stands on the sheet named on.
func (d *Digester) AnchorFormula(text, on string) string {
	return formula.Rewrite(text, func(r formula.Ref) string {
		sheet := on
		if r.Sheet != "" {
			sheet = r.Sheet
		}
		if !strings.EqualFold(sheet, d.gap.Sheet) || r.Top.N == 0 || r.Left.N < d.left || r.Right.N > d.right {
			return r.String()
		}

		from, to, isRange := strings.Cut(r.String(), ":")
		if !isRange || r.Top.N > d.gap.Header+1 {
			from = d.anchorCorner(from, r.Top.N, false)
		}
		if !isRange {
			return from
		}
		return from + ":" + d.anchorCorner(to, r.Bottom.N, true)
	})
}

func (d *Digester) anchorCorner(corner string, row int, endsRange bool) string {
	column := strings.TrimRight(corner, "0123456789")
	switch mark := d.Marks[row]; {
	case row <= d.gap.Header || row == MaxRows:
	case row > d.last:
		return fmt.Sprintf("%s{last+%d}", column, row-d.last)
	case row == d.last && endsRange:
		return column + "{last}"
	case len(mark) == 2*markBytes:
		return column + "{row " + mark + "}"
	}
	return corner
}

// ResolveFormula is the reverse of AnchorFormula, for the rows that the table has now. It returns false if a
// row is gone.
func (d *Digester) ResolveFormula(text string) (resolved string, ok bool) {
	if !strings.Contains(text, "{") {
		return text, true
	}
	ok = true
	anchors := regexp.MustCompile(`"[^"]*"|\{(last(\+\d{1,7})?|row [0-9a-f]+)\}`)
	resolved = anchors.ReplaceAllStringFunc(text, func(anchor string) string {
		if anchor[0] == '"' {
			return anchor
		}
		anchor = strings.Trim(anchor, "{}")
		if below, isLast := strings.CutPrefix(anchor, "last"); isLast {
			n, _ := strconv.Atoi(below) // 0 for the last row itself
			return strconv.Itoa(min(d.last+n, MaxRows))
		}
		i := slices.Index(d.gap.Marks, strings.TrimPrefix(anchor, "row "))
		if i < 0 {
			ok = false
			return anchor
		}
		return strconv.Itoa(d.gap.Rows[i])
	})
	return resolved, ok
}
