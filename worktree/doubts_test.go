package worktree_test

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/worktree"
)

// TestNothingIsLostSilently has a user open a file before or after colleagues' changes are written to it, and
// save one edit. The model tracks which version was opened. If staging reports no conflict, the table must
// have both sides' edits. A cell that both sides have changed must be reported as a conflict, unless it is a
// counter.
func TestNothingIsLostSilently(t *testing.T) {
	r := random.New(t)
	s := newShop(t, items{0: {"a", "x", 1000}, 1: {"b", "y", 1000}})
	s.operation = "pull"
	unique := 0
	// editCell returns an edit that sets a name or a place to a unique word, or subtracts a unique amount
	// from the counter.
	editCell := func(id, column int) func(items) {
		unique++
		word, sold := fmt.Sprint("w", unique), unique
		return func(rows items) {
			row := rows[id]
			switch column {
			case 0:
				row.name = word
			case 1:
				row.place = word
			default:
				row.left -= sold
			}
			rows[id] = row
		}
	}

	for round := range tier.Rounds(t, 210) {
		window, want := s.inFile(), s.inTable()
		unseen := map[[2]int]bool{}
		for range r.IntN(3) {
			cell := [2]int{r.IntN(2), r.IntN(3)}
			editCell(cell[0], cell[1])(want)
			unseen[cell] = true
			s.setTable(want)
			s.write()
			if r.IntN(3) == 0 {
				window = s.inFile()
				clear(unseen)
			}
		}
		theirs := maps.Clone(want)
		cell := [2]int{r.IntN(2), r.IntN(3)}
		edit := editCell(cell[0], cell[1])
		edit(window)
		edit(want)
		s.save(window)

		step := fmt.Sprint("round ", round)
		err := s.add(worktree.Request{Unasked: true})
		switch {
		case errors.Is(err, worktree.ErrDisputed):
			s.want(step, "table", s.inTable(), theirs)
			s.want(step, "file", s.inFile(), window)
			must.Do(t, s.add(worktree.Request{}))
		case unseen[cell] && cell[1] != 2:
			t.Fatalf("%s: cell %v replaces a value that its editor has not seen: %v", step, cell, err)
		default:
			must.Do(t, err)
			s.want(step, "table", s.inTable(), want)
		}

		// End the round by saving the newest version, which shows that no older version is still open.
		s.write()
		window = s.inFile()
		editCell(0, 0)(window)
		s.save(window)
		must.Do(t, s.add(worktree.Request{AsIs: true}))
	}
}
