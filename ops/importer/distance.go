package importer

import (
	"slices"

	"aergo/format"
)

// Distance says how far a file is from the version that its edits are taken to start from.
type Distance struct {
	Cells, ChangedCells int // in the rows that both have, without their keys
	Rows                int // in that version
	Added, Removed      int // rows
	LackingColumns      int
	Others              int // new and renamed columns, and changes besides the rows
	// Lookalikes counts the rows without a key that have lost a value. Only their other cells say that they
	// are edits, so each may as well be a new row.
	Lookalikes int
}

// Distance returns the size of the edits.
func (e *Edits) Distance() Distance {
	d := Distance{Rows: e.Copy.Rows.Len(), Others: len(e.Fresh) + len(e.Renamed)}
	for _, c := range e.Changes {
		switch {
		case c.Added:
			d.Added++
		case c.Removed:
			d.Removed++
		default:
			d.ChangedCells += len(c.Fields)
			if e.File.HidesKey() && slices.ContainsFunc(c.Fields, func(f format.FieldChange) bool { return f.Before != nil }) {
				d.Lookalikes++
			}
		}
	}
	d.Cells = (d.Rows - d.Removed) * len(e.Copy.Names)
	inFile := e.File.Names.Reversed()
	for _, name := range e.Copy.Names {
		if inFile[name] == "" {
			d.LackingColumns++
		}
	}
	return d
}

// Size returns the number of edits.
func (d Distance) Size() int {
	return d.ChangedCells + d.Added + d.Removed + d.LackingColumns + d.Others
}

// IsNear reports whether the file looks like an edited copy of the version, rather than like another list of
// the same things: it has all columns, three in four of the rows, and half of their cells.
func (d Distance) IsNear() bool {
	return d.LackingColumns == 0 && 4*d.Removed <= d.Rows && 2*d.ChangedCells <= d.Cells
}
