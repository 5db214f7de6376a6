package formula

import (
	"slices"
	"strings"
)

// CellSet is a set of changed cells, by lower-case sheet name, column and row.
type CellSet map[string]map[int]map[int]bool

// Add adds a cell. A nil CellSet takes none.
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

// Has reports whether a cell is among them.
func (t CellSet) Has(sheet string, column, row int) bool {
	return t[strings.ToLower(sheet)][column][row]
}

// Dependent is a formula with what it reads.
type Dependent struct {
	Area     Ref // that it calculates, with its sheet
	reads    []Ref
	anything bool // what it reads is not known
}

// Read notes a reference of the formula. It is for Rewrite.
func (d *Dependent) Read(r Ref) string {
	if r.Sheet == "" {
		r.Sheet = d.Area.Sheet
	}
	d.reads = append(d.reads, r)
	return ""
}

// ReadName notes what a word of the formula reads. names are the cells of those that are known, in small
// letters.
func (d *Dependent) ReadName(n Name, names map[string]Ref) {
	word := strings.ToLower(n.Text)
	area, known := names[word]
	switch {
	case n.IsCall:
		d.anything = d.anything || word == "offset" || word == "indirect" || word == "row"
	case word == "true" || word == "false":
	case !known:
		d.anything = true
	case strings.Contains(n.Parts, "[#This Row]"):
		area.Top, area.Bottom = d.Area.Top, d.Area.Bottom
		d.Read(area)
	default:
		d.Read(area)
	}
}

const (
	// maxPasses is how often formulas that read each other are gone through before all count as stale.
	maxPasses = 50
	// maxArrayCells bounds what is marked of the cells that one formula says it calculates.
	maxArrayCells = 1 << 20
)

// AddDependents adds the cells of all formulas that depend on a touched cell, directly or not. It modifies
// all.
func (t CellSet) AddDependents(all []*Dependent) {
	for pass, before := 0, 0; len(t) > 0 && before != len(all); pass++ {
		before = len(all)
		all = slices.DeleteFunc(all, func(d *Dependent) bool {
			if pass < maxPasses && !d.anything && !slices.ContainsFunc(d.reads, t.intersects) {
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
