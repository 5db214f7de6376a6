package formula

import (
	"cmp"
	"slices"
	"strings"
)

// Move describes how the rows of a table change on its sheet. Deleted rows are closed up by the rows below
// them, and new rows push down the cells below them. Row numbers are as before the move.
type Move struct {
	Sheet        string
	Header, Last int   // the header row and the table's last row
	Gone         []int // the deleted rows, ascending
	Added        int
	// After has the row below which each of the first new rows is inserted, ascending. The other new rows
	// follow the last row.
	After       []int
	Left, Right int // the columns that move; 0 for whole rows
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
	return n - above + m.addedAbove(n)
}

func (m *Move) addedAbove(row int) int {
	if row > m.Last {
		return m.Added
	}
	n, _ := slices.BinarySearch(m.After, row)
	return n
}

// AddedAfter returns the new numbers of the rows that are added directly below a row.
func (m *Move) AddedAfter(row int) (numbers []int) {
	for i := m.addedAbove(row); i < m.addedAbove(row+1); i++ {
		numbers = append(numbers, m.NewRow(i))
	}
	return numbers
}

// NewRow returns the number of the i-th new row, counted from 0, after the move.
func (m *Move) NewRow(i int) int {
	after := m.Last
	if i < len(m.After) {
		after = m.After[i]
	}
	gone, _ := slices.BinarySearch(m.Gone, after+1)
	return after - gone + i + 1
}

// Splits reports whether a row is inserted between two rows of r.
func (m *Move) Splits(r Ref) bool {
	return m.Concerns(r, m.Sheet) && m.addedAbove(r.Top.N) < m.addedAbove(min(r.Bottom.N, m.Last))
}

// NewLast returns the table's last row after the move.
func (m *Move) NewLast() int { return m.Last - len(m.Gone) + m.Added }

// Moves reports whether the cells in the given column of the sheet shift when the table's rows are inserted
// or deleted.
func (m *Move) Moves(column int) bool { return m.Left == 0 || column >= m.Left && column <= m.Right }

// Concerns reports whether the move affects the reference r. The parameter on names the sheet whose formula
// contains r.
func (m *Move) Concerns(r Ref, on string) bool {
	on = cmp.Or(r.Sheet, on)
	return strings.EqualFold(on, m.Sheet) && r.Top.N > 0 && m.Moves(r.Left.N) && m.Moves(r.Right.N)
}

// Area returns where the range r of the table's sheet lies after the move, which may leave it empty. As in a
// spreadsheet, it gets the rows that are inserted between its rows. If grows is set, a range that reaches the
// table's first or last row also gets the new rows beyond that row.
func (m *Move) Area(r Ref, grows bool) Ref {
	if !m.Concerns(r, m.Sheet) {
		return r
	}
	top, bottom := m.Row(r.Top.N), m.Row(r.Bottom.N)
	switch {
	case r.Bottom.N == MaxRows:
		bottom = MaxRows
	case r.Bottom.N == m.Last && grows && m.Last > m.Header:
		bottom = m.NewLast()
	case m.IsGone(r.Bottom.N):
		bottom--
	}
	// A row whose key is changed is deleted, and added in the same place.
	if grows && m.Holds(r.Top.N) && (r.Top.N == m.Header+1 || m.IsGone(r.Top.N)) {
		top -= m.addedAbove(r.Top.N) - m.addedAbove(r.Top.N-1)
	}
	r.Top.N, r.Bottom.N = top, min(bottom, MaxRows)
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
	if copied && r.Top.Fixed && r.Top.N == m.Header+1 {
		moved.Top = r.Top
	}
	readsNeighbor := !r.IsRange && (r.Top.N == row-1 || r.Top.N == row+1)
	if copied && (moved.IsEmpty() || readsNeighbor) {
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
