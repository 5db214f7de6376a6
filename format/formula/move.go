package formula

import (
	"slices"
	"strings"
)

// Move describes how the rows of a table change on its sheet. Deleted rows are closed up by the rows below
// them. New rows are appended after the last row, and push down the cells below the table. Row numbers are as
// before the move.
type Move struct {
	Sheet        string
	Header, Last int   // the header row and the table's last row
	Gone         []int // the deleted rows, ascending
	Added        int
	Left, Right  int // the columns that move; 0 for whole rows
}

// IsNone reports whether no row is added or deleted.
func (m *Move) IsNone() bool { return len(m.Gone) == 0 && m.Added == 0 }

// IsGone reports whether a row is deleted.
func (m *Move) IsGone(row int) bool {
	_, gone := slices.BinarySearch(m.Gone, row)
	return gone
}

// Holds reports whether a row is a data row of the table.
func (m *Move) Holds(row int) bool { return row > m.Header && row <= m.Last }

// Row returns the number that row n of the sheet has after the insertions and deletions of rows that m
// describes. For a deleted row, it returns the number of the row that takes its place.
func (m *Move) Row(n int) int {
	above, _ := slices.BinarySearch(m.Gone, n)
	if n > m.Last {
		n += m.Added
	}
	return n - above
}

// NewLast returns the table's last row after the move.
func (m *Move) NewLast() int { return m.Last - len(m.Gone) + m.Added }

// Moves reports whether the cells in the given column of the sheet shift when the table's rows are inserted
// or deleted.
func (m *Move) Moves(column int) bool { return m.Left == 0 || column >= m.Left && column <= m.Right }

// Concerns reports whether the move affects the reference r. The parameter on names the sheet whose formula
// contains r.
func (m *Move) Concerns(r Ref, on string) bool {
	if r.Sheet != "" {
		on = r.Sheet
	}
	return strings.EqualFold(on, m.Sheet) && r.Top.N > 0 && m.Moves(r.Left.N) && m.Moves(r.Right.N)
}

// Area returns where the cell range r, on the table's sheet, lies after the table's rows have been deleted
// and added as m describes. If grows is set, a range that ends in the table's last row is extended over the
// new rows. The result may be empty.
func (m *Move) Area(r Ref, grows bool) Ref {
	if !m.Concerns(r, m.Sheet) {
		return r
	}
	bottom := m.Row(r.Bottom.N+1) - 1
	switch {
	case r.Bottom.N == MaxRows:
		bottom = MaxRows
	case r.Bottom.N == m.Last && (!grows || m.Last == m.Header):
		bottom -= m.Added
	}
	r.Top.N, r.Bottom.N = m.Row(r.Top.N), min(bottom, MaxRows)
	return r
}

// Ref returns the reference r as it is after the move. The parameter on names the sheet whose formula
// contains r. row is the table row of that formula if it was copied down a column, and 0 otherwise.
//
// A range that ends in the table's last row grows, as the range of a sum should. It does not grow if it ends
// there only because its formula was copied down, as in a running total. Likewise, a copied formula that
// reads the row above or below its own row reads its new neighbour after the move.
func (m *Move) Ref(r Ref, on string, row int) Ref {
	if !m.Concerns(r, on) {
		return r
	}
	copied := row > 0 && !r.Bottom.Fixed
	moved := m.Area(r, r.IsRange && !copied && (r.Top.N < r.Bottom.N || m.Last == m.Header+1))
	if moved.IsEmpty() && copied {
		if near := m.Carry(r, on, row, m.Row(row)); near.Top.N > m.Header && near.Bottom.N <= m.NewLast() {
			return near
		}
	}
	return moved
}

// Carry adjusts a reference in a formula that is copied to another row. from is the number of the original
// row before the move m, and to is the number of the destination row after the move.
func (m *Move) Carry(r Ref, on string, from, to int) Ref {
	moved := r
	if m.Concerns(r, on) {
		moved = m.Area(r, r.IsRange && (r.Top.N < r.Bottom.N || m.Last == m.Header+1))
	}
	if !r.Top.Fixed {
		moved.Top = r.Top.shift(to-from, MaxRows)
	}
	if !r.Bottom.Fixed {
		moved.Bottom = r.Bottom.shift(to-from, MaxRows)
	}
	if r.Top.Fixed && r.Bottom.Fixed {
		return moved
	}
	return moved.normalize()
}
