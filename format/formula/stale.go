package formula

import (
	"cmp"
	"slices"
	"strings"
)

// CellSet is a set of changed cells, by lower-case sheet name, column and row.
type CellSet map[string]map[int]map[int]bool

// Add adds a cell. It does nothing on a nil CellSet.
func (t CellSet) Add(sheet string, column, row int) {
	if t == nil {
		return
	}
	sheet = strings.ToLower(sheet)
	if t[sheet] == nil {
		t[sheet] = map[int]map[int]bool{}
	}
	if t[sheet][column] == nil {
		t[sheet][column] = map[int]bool{}
	}
	t[sheet][column][row] = true
}

// intersects reports whether one of the cells lies in an area.
func (t CellSet) intersects(a Ref) bool {
	for column, rows := range t[strings.ToLower(a.Sheet)] {
		if !a.HasColumn(column) {
			continue
		}
		if a.Top.N > 0 && a.Bottom.N-a.Top.N < len(rows) {
			for row := a.Top.N; row <= a.Bottom.N; row++ {
				if rows[row] {
					return true
				}
			}
			continue
		}
		for row := range rows {
			if a.HasRow(row) {
				return true
			}
		}
	}
	return false
}

// Has reports whether the set contains a cell.
func (t CellSet) Has(sheet string, column, row int) bool {
	return t[strings.ToLower(sheet)][column][row]
}

// Dependent is a formula with the cells that it reads.
type Dependent struct {
	Area         Ref // the cells that the formula calculates, with their sheet
	reads        []Ref
	readsUnknown bool // the formula may read any cell
}

// Read records a reference of the formula. It can be passed to Rewrite.
func (d *Dependent) Read(r Ref) string {
	r.Sheet = cmp.Or(r.Sheet, d.Area.Sheet)
	d.reads = append(d.reads, r)
	return ""
}

// ReadName records which cells the formula reads by using the name n, which may be a named range or a
// function. names maps the known names, in lower case, to their cells.
func (d *Dependent) ReadName(n Name, names map[string]Ref) {
	word := strings.ToLower(n.Text)
	area, known := names[word]
	switch {
	case n.IsCall:
		d.readsUnknown = d.readsUnknown || word == "offset" || word == "indirect" || word == "row"
	case word == "true" || word == "false":
	case !known:
		d.readsUnknown = true
	case strings.Contains(n.Parts, "[#This Row]"):
		area.Top, area.Bottom = d.Area.Top, d.Area.Bottom
		d.Read(area)
	default:
		d.Read(area)
	}
}

// ReadsOwnRow reports whether a formula reads only cells of its own row, and so do its copies in other rows.
// It also returns the formula without its references.
func ReadsOwnRow(text string, row int) (bare string, is bool) {
	var d Dependent
	bare = Scan(text, d.Read, func(n Name) {
		if !strings.Contains(n.Parts, "[#This Row]") {
			d.ReadName(n, nil)
		}
	})
	isOther := func(r Ref) bool { return r.Sheet != "" || r.Top.N != row || r.Top.Fixed || r.Bottom != r.Top }
	return bare, !d.readsUnknown && !slices.ContainsFunc(d.reads, isOther)
}

const (
	// maxPasses is the number of passes over the formulas after which all remaining formulas count as stale.
	maxPasses = 50
	// maxArrayCells limits the number of cells that are added to a CellSet for one array formula.
	maxArrayCells = 1 << 20
)

// AddDependents adds the cells of all formulas that depend, directly or indirectly, on a cell in the set. It
// overwrites the slice all.
func (t CellSet) AddDependents(all []*Dependent) {
	for pass, before := 0, 0; len(t) > 0 && before != len(all); pass++ {
		before = len(all)
		all = slices.DeleteFunc(all, func(d *Dependent) bool {
			if pass < maxPasses && !d.readsUnknown && !slices.ContainsFunc(d.reads, t.intersects) {
				return false
			}
			for row, n := d.Area.Top.N, 0; row <= d.Area.Bottom.N && n < maxArrayCells; row++ {
				for column := d.Area.Left.N; column <= d.Area.Right.N; column, n = column+1, n+1 {
					t.Add(d.Area.Sheet, column, row)
				}
			}
			return true
		})
	}
}
