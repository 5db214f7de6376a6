package workbook

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"aergo/format/formula"
	"aergo/internal/lists"
)

// Ranges records which rows of a workbook's tables its formulas read.
//
// A range changes when a row is inserted into it, which is no edit of the formula, so [Detail.Gist] omits its
// rows. To find an edit, each end of the range is counted in the rows that both versions have. If C2:C4
// becomes C2:C5, that is an edit unless one of its four rows is new.
type Ranges struct {
	Tables  []TableRows
	Details map[Address][]RowSpan
	Cells   map[string][]RowSpan // the formulas that are no details, by sheet and [Digester.Position]

	cells map[string]string // the address for each key of Cells
}

// TableRows says where the rows of a table are. The fields are as in [Gap] and [Extent].
type TableRows struct {
	Header int
	Rows   []int
	Marks  []string
	Sheet  string
	Below  int `json:",omitempty"`
}

// RowSpan is the rows of a range on the sheet of a table, which is an index in Ranges.Tables.
type RowSpan struct{ Table, Top, Bottom int }

// AddFormula records the formula of a cell or a name as a detail.
func (d *Digester) AddFormula(a Address, text string) {
	d.AddDetail(a, "="+d.AnchorFormula(text, a.Sheet), "="+d.FormulaGist(text, a.Sheet, 0))
	if spans := d.spansOf(text, a.Sheet, 0); spans != nil && hasPortableGist(a) {
		d.ranges.Details[a] = spans
	}
}

// AddRanges records the ranges of a formula that is no detail.
func (d *Digester) AddRanges(sheet string, column, row int, text string) {
	tableRow := 0
	if t := d.TableOn(sheet); t != nil && t.Marks[row] != "" {
		tableRow = row
	}
	if spans := d.spansOf(text, sheet, tableRow); spans != nil {
		at := sheet + "[" + string(d.Position(sheet, column, row))
		d.ranges.Cells[at] = append(d.ranges.Cells[at], spans...)
		d.ranges.cells[at] = Address{Sheet: sheet, Column: column, Row: row}.String()
	}
}

// spansOf returns the ranges whose rows [Digester.FormulaGist] omits.
func (d *Digester) spansOf(text, on string, row int) (spans []RowSpan) {
	for _, r := range formula.Refs(text) {
		if t := d.TableOn(cmp.Or(r.Sheet, on)); t != nil && r.IsRange && !isCopied(r, row) {
			spans = append(spans, RowSpan{slices.Index(d.tables, t), r.Top.N, r.Bottom.N})
		}
	}
	return spans
}

// HasRowsOf reports whether the tables have all rows that a result of [Digester.AnchorFormula] names.
func (r *Ranges) HasRowsOf(text string) bool {
	for _, rest := range strings.Split(text, "{row ")[1:] {
		mark, _, _ := strings.Cut(rest, "}")
		if !slices.ContainsFunc(r.Tables, func(t TableRows) bool { return slices.Contains(t.Marks, mark) }) {
			return false
		}
	}
	return true
}

// commonLines has the rows, or columns, that two versions of a sheet share: their numbers in each, ascending.
type commonLines struct {
	old, now []int
	isWhole  bool // no line is inserted or deleted
}

// coversSame reports whether a range in the old version and a range in the new one, each given by its first
// and last line, differ only by inserted and deleted lines.
func (c *commonLines) coversSame(old, now [2]int) bool {
	if c.isWhole {
		return old == now
	}
	return sort.SearchInts(c.old, old[0]) == sort.SearchInts(c.now, now[0]) &&
		sort.SearchInts(c.old, old[1]+1) == sort.SearchInts(c.now, now[1]+1)
}

// commonRows has the common rows of each table.
type commonRows []commonLines

func (r *Ranges) compare(before *Ranges) (all commonRows) {
	for i := 0; i < len(r.Tables) && len(r.Tables) == len(before.Tables); i++ {
		old, now := &before.Tables[i], &r.Tables[i]
		c := commonLines{old: old.rowsAlsoIn(now), now: now.rowsAlsoIn(old)}
		c.isWhole = len(c.old) == len(old.Rows) && slices.Equal(old.Rows, now.Rows)
		all = append(all, c)
	}
	return all
}

func (t *TableRows) rowsAlsoIn(other *TableRows) (rows []int) {
	has := lists.SetOf(other.Marks)
	for i, mark := range t.Marks {
		if has[mark] {
			rows = append(rows, t.Rows[i])
		}
	}
	return rows
}

// isEdited reports whether the ranges of a formula that is otherwise unchanged cover other rows than before.
func (all commonRows) isEdited(old, now []RowSpan) bool {
	return len(all) > 0 && len(old) == len(now) && !slices.EqualFunc(old, now, func(a, b RowSpan) bool {
		return all[b.Table].coversSame([2]int{a.Top, a.Bottom}, [2]int{b.Top, b.Bottom})
	})
}

// rangeChanges describes the edited ranges of formulas that are no details, and the tables whose rows are not
// where [Format.Edit] would put them.
func (s *Snapshot) rangeChanges(before *Snapshot) (words []string) {
	rows := s.Ranges.compare(&before.Ranges)
	for at, spans := range s.Ranges.Cells {
		if rows.isEdited(before.Ranges.Cells[at], spans) {
			words = append(words, "changed ranges in the formula at "+s.form.ranges.cells[at])
		}
	}
	for i := range rows {
		now, old := &s.Ranges.Tables[i], &before.Ranges.Tables[i]
		if !now.hasSpacingOf(old, &rows[i]) || !now.keepsGapsOf(old) {
			words = append(words, "changed gaps between the rows on sheet "+s.form.TableSheets[i])
		}
	}
	return words
}

// hasSpacingOf reports whether the empty rows and subtotals between the rows of t are where old has them,
// given that a new row directly follows the row before it.
func (t *TableRows) hasSpacingOf(old *TableRows, c *commonLines) bool {
	between := 0 // the number of such rows so far
	for i, row := range t.Rows {
		if n, isOld := slices.BinarySearch(c.now, row); isOld && n < len(c.old) {
			between = c.old[n] - old.Header - 1 - sort.SearchInts(old.Rows, c.old[n])
		}
		if row != t.Header+1+i+between {
			return false
		}
	}
	return true
}

// keepsGapsOf reports whether no empty row has been inserted or deleted since old, down to the totals or
// notes below the table. A new row may fill an empty one, and a cleared row leaves one.
func (t *TableRows) keepsGapsOf(old *TableRows) bool {
	was, now := slices.Insert(old.rowsAlsoIn(t), 0, old.Header), slices.Insert(t.rowsAlsoIn(old), 0, t.Header)
	if old.Below > 0 && t.Below > 0 {
		was, now = append(was, old.Below), append(now, t.Below)
	}
	for i := 1; i < len(now) && len(now) == len(was); i++ {
		growth := now[i] - now[i-1] - (was[i] - was[i-1])
		if growth > t.countBetween(now[i-1], now[i]) || -growth > old.countBetween(was[i-1], was[i]) {
			return false
		}
	}
	return true
}

func (t *TableRows) countBetween(above, below int) int {
	return sort.SearchInts(t.Rows, below) - sort.SearchInts(t.Rows, above+1)
}
