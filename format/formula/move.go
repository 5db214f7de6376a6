package formula

import (
	"slices"
	"strings"
)

// Move says how the rows of a table change on its sheet: some go, and those below close the gap; new ones
// come behind the last, and push down what stands below the table. Rows are counted as before the move.
type Move struct {
	Sheet        string
	Header, Last int   // the row with the columns' names, and the table's last one
	Gone         []int // ascending
	Added        int
	Left, Right  int // the columns that move; 0 for whole rows
}

// IsNone reports whether all stays where it is.
func (m *Move) IsNone() bool { return len(m.Gone) == 0 && m.Added == 0 }

// IsGone reports whether a row goes.
func (m *Move) IsGone(row int) bool {
	_, gone := slices.BinarySearch(m.Gone, row)
	return gone
}

// Holds reports whether a row is one of the table's.
func (m *Move) Holds(row int) bool { return row > m.Header && row <= m.Last }

// Row returns where a row goes, or which row takes the place of one that is gone.
func (m *Move) Row(n int) int {
	above, _ := slices.BinarySearch(m.Gone, n)
	if n > m.Last {
		n += m.Added
	}
	return n - above
}

// NewLast returns the table's last row after the move.
func (m *Move) NewLast() int { return m.Last - len(m.Gone) + m.Added }

// Moves reports whether the cells of a column move.
func (m *Move) Moves(column int) bool { return m.Left == 0 || column >= m.Left && column <= m.Right }

// Concerns reports whether a reference that stands on a sheet follows the move.
func (m *Move) Concerns(r Ref, on string) bool {
	if r.Sheet != "" {
		on = r.Sheet
	}
	return strings.EqualFold(on, m.Sheet) && r.Top.N > 0 && m.Moves(r.Left.N) && m.Moves(r.Right.N)
}

// Area returns where cells of the table's sheet are after the move. With grows, an area that ends in the
// table's last row takes in the new ones. The result may be empty.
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

// Ref returns a reference after the move. It stands on a sheet, and row is that of the table into which
// its formula has been copied, else 0.
//
// A range that ends in the table's last row grows, as that of a sum does, unless it ends there only because
// its formula was copied down, as that of a running total does. For the same reason a formula in the table
// that reads the row above, or below, reads the one that is there afterwards.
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

// Carry returns a reference of a formula that is copied from a row before the move to a row after it.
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
