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

// TestNothingIsLostSilently has a person open a file before or after colleagues' writes, and save one edit.
// The model knows the version that was opened. Without a question, the table must have both sides' edits, and
// a cell that both have changed must be asked about.
func TestNothingIsLostSilently(t *testing.T) {
	r := random.New(t)
	s := newShop(t, items{0: {"a", "x", 1000}, 1: {"b", "y", 1000}})
	s.operation = "pull"
	unique := 0
	// editCell changes a name or a place to a new word, or sells an amount that nobody else sells.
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
			s.become(want)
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

		// A save of the newest version ends the round: no older one is open any more.
		s.write()
		window = s.inFile()
		editCell(0, 0)(window)
		s.save(window)
		must.Do(t, s.add(worktree.Request{AsIs: true}))
	}
}
