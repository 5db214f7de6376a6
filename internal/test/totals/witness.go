package totals

import (
	"fmt"
	"maps"
	"slices"
)

// A Fact is a row or a mark that somebody has written: the row's serial number, or the value of the mark.
type Fact int64

// IsMark reports whether f is a mark, and not a row.
func (f Fact) IsMark() bool { return f >= markBase }

// Who returns the serial number of the row that f is, or was written on.
func (f Fact) Who() int64 { return int64(f % markBase) }

func (f Fact) String() string {
	if f.IsMark() {
		return fmt.Sprintf("the mark %d on row %d", int64(f), f.Who())
	}
	return fmt.Sprint("row ", int64(f))
}

// Sight is what a person finds in their clone of a FileWorld.
type Sight struct {
	Rows         Rows
	Listed       map[Fact]bool // the facts in open conflicts
	HasConflicts bool
}

// shown counts how often the rows show each fact.
func (s Sight) shown() map[Fact]int {
	facts := map[Fact]int{}
	for _, row := range s.Rows {
		facts[Fact(row["who"])]++
		if row["mark"] != 0 {
			facts[Fact(row["mark"])]++
		}
	}
	return facts
}

// facts returns the facts that are shown or listed.
func (s Sight) facts() map[Fact]bool {
	facts := map[Fact]bool{}
	maps.Copy(facts, s.Listed)
	for f := range s.shown() {
		facts[f] = true
	}
	return facts
}

// A Witness knows what people have done on purpose in the history of one clone. It knows no merge rule: a
// merge unites two witnesses, and may itself remove nothing.
type Witness struct {
	written map[Fact]bool
	removed map[Fact]bool // by a person who saw them
	chosen  map[Fact]bool // shown after a person's choice in a conflict
}

// NewWitness returns the witness of a clone that has only its first rows.
func NewWitness(start Rows) Witness {
	return Witness{Sight{Rows: start}.facts(), map[Fact]bool{}, map[Fact]bool{}}
}

// RecordEdit notes a step in which the clone's owner has changed what they see.
func (w Witness) RecordEdit(before, after Sight) {
	left := after.facts()
	maps.Copy(w.written, left)
	for f := range before.facts() {
		if !left[f] {
			w.removed[f] = true
		}
	}
	for f := range before.shown() {
		if after.shown()[f] == 0 {
			w.removed[f] = true
		}
	}
}

// RecordChoice notes the resolution of a conflict, which may keep a row that somebody else has deleted.
func (w Witness) RecordChoice(before, after Sight) {
	w.RecordEdit(before, after)
	for f, n := range after.shown() {
		if w.removed[f] || n > 1 {
			w.chosen[f] = true
		}
	}
}

// Merge adds what another clone's witness knows.
func (w Witness) Merge(other Witness) {
	maps.Copy(w.written, other.written)
	maps.Copy(w.removed, other.removed)
	maps.Copy(w.chosen, other.chosen)
}

// Check judges a clone. Each mark is on the row that its author meant, or is listed as a conflict. No fact is
// gone unless somebody removed it. Without a conflict or a choice, no row is back or there twice.
func (w Witness) Check(s Sight) error {
	for _, name := range slices.Sorted(maps.Keys(s.Rows)) {
		row := s.Rows[name]
		if mark := Fact(row["mark"]); mark != 0 && mark.Who() != row["who"] && !s.Listed[mark] {
			return fmt.Errorf("an edit has landed on another row: row %d has %v", row["who"], mark)
		}
	}

	shown := s.shown()
	for _, f := range slices.Sorted(maps.Keys(w.written)) {
		isUnexplained := !f.IsMark() && !s.HasConflicts && !w.chosen[f]
		switch {
		case shown[f] == 0 && !s.Listed[f] && !w.removed[f]:
			return fmt.Errorf("a change is lost: %v is neither shown nor listed", f)
		case shown[f] > 1 && isUnexplained:
			return fmt.Errorf("a row is doubled: %v is there twice, without a conflict", f)
		case shown[f] > 0 && w.removed[f] && isUnexplained:
			return fmt.Errorf("a deletion is lost: %v is back, without a conflict", f)
		}
	}
	return nil
}
