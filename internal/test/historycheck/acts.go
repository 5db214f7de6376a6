// Package historycheck judges merges by who has seen and written what. It plays random histories of several
// people on a Subject, writes down every act with all that its author had, and says after each merge what may
// not be missing and what may not be back.
//
// The package refuses to know how anything is merged: it imports nothing of the product.
package historycheck

import (
	"fmt"
	"math/bits"
	"slices"
)

// A history has two rows of three fields. The one in the middle is a number, to which people add.
const (
	Rows   = 2
	Fields = 3
	Number = 1
	// Existence is the field that says whether a row is there: There or Gone.
	Existence = -1

	Gone  = 0
	There = 1
	// Absent is the value of a field that a row does not have.
	Absent = 0
)

// First returns what a field has when a history begins.
func First(field int) int { return 10 * (field + 1) }

// Kind is what a person does to a cell.
type Kind int

// The kinds of act.
const (
	Put     Kind = iota // write a value
	Add                 // add to the number
	Choose              // write one of the values that are open
	Delete              // delete the row
	Keep                // say that the row stays
	Replace             // write a field as part of writing the whole row; only PlayRivals does
)

// Act is one operation of a transaction.
type Act struct {
	Kind       Kind
	Row, Field int
	Value      int
}

func (a Act) String() string {
	return fmt.Sprintf("%s %d.%d=%d", [...]string{"put", "add", "choose", "delete", "keep", "replace"}[a.Kind], a.Row, a.Field, a.Value)
}

// entry is an act in the act log.
type entry struct {
	Act
	tx    int
	seen  set  // what its author had
	makes bool // the row was deleted for all that its author knew
	whole bool // its transaction belongs together
}

// set is some entries, by their numbers.
type set uint64

// capacity is how many entries a act log holds.
const capacity = 64

// start is the number of the entry that has written the first values, which everybody has seen.
const start = -1

func (s set) has(n int) bool { return n == start || s>>n&1 == 1 }

// actLog is all that anybody has done in a history.
type actLog []entry

// find returns the numbers of those entries of a set of which is says so, ascending.
func (b actLog) find(in set, is func(e *entry) bool) (found []int) {
	for ; in != 0; in &= in - 1 {
		if n := bits.TrailingZeros64(uint64(in)); is(&b[n]) {
			found = append(found, n)
		}
	}
	return found
}

// on returns the entries of some kinds on a cell.
func (b actLog) on(in set, row, field int, kinds ...Kind) []int {
	return b.find(in, func(e *entry) bool { return e.Row == row && e.Field == field && slices.Contains(kinds, e.Kind) })
}

// touches says whether an entry of a set is about a cell. Each says whether its row is there.
func (b actLog) touches(in set, row, field int) bool {
	return b.find(in, func(e *entry) bool { return e.Row == row && (field == Existence || e.Field == field) }) != nil
}

// saw says whether the author of one entry had another one.
func (b actLog) saw(by, n int) bool { return by != start && b[by].seen.has(n) }

// worth returns what the value of a write comes to for somebody who has a set: with all additions that its
// author had not seen. A choice is worth what the value is that it chose, unless that had an addition in it
// which does not count any more.
func (b actLog) worth(write, row, field int, in set) int {
	v := First(field)
	if write != start {
		e := &b[write]
		if v = e.Value; e.Kind == Choose && b.on(e.seen&^in, row, field, Add) == nil {
			for _, w := range slices.Backward(append([]int{start}, b.on(e.seen, row, field, Put)...)) {
				if b.worth(w, row, field, e.seen) == v && in.has(w) {
					return b.worth(w, row, field, in)
				}
			}
		}
	}
	for _, n := range b.on(in, row, field, Add) {
		if !b.saw(write, n) {
			v += b[n].Value
		}
	}
	return v
}

// verdict is what somebody who has a set of entries has to have in a cell, and what they may have there.
type verdict struct {
	must, may []int
	isLoose   bool // the act log has no objection to other values either
}

// judge returns the verdict on a field. A value may be there until somebody who has seen it replaces it. It
// has to be there unless somebody has replaced the same value as they had it from elsewhere: equal values are
// one. Choices have to be there only if no written value has, and until somebody writes a new one in place of
// the value that they chose.
func (b actLog) judge(in set, row, field int) (v verdict) {
	if field == Existence {
		return b.judgeRow(in, row)
	}
	if b.isMadeInVain(in, row) {
		return verdict{isLoose: true}
	}
	writes := append([]int{start}, b.on(in, row, field, Put, Choose)...)
	worth := map[int]int{}
	for _, w := range writes {
		worth[w] = b.worth(w, row, field, in)
	}

	var chosen []int
	for _, w := range writes {
		isChoice := w != start && b[w].Kind == Choose
		replaces := func(x int) bool { return b.saw(x, w) && (b[x].Kind == Put || isChoice || worth[x] != worth[w]) }
		if slices.ContainsFunc(writes, replaces) {
			continue
		}
		v.may = append(v.may, worth[w])
		rivals := slices.DeleteFunc(slices.Clone(writes[1:]), func(x int) bool {
			sawEqual := slices.ContainsFunc(writes, func(y int) bool { return b.saw(x, y) && worth[y] == worth[w] })
			if isChoice && !sawEqual { // the value that it chose may have been given up since
				sawEqual = slices.ContainsFunc(b.on(b[x].seen&b[w].seen&^in, row, field, Put), func(y int) bool { return b[y].Value == b[w].Value })
			}
			return !sawEqual || worth[x] == worth[w] || b.saw(w, x)
		})
		isSetBack := func(e *entry) bool { return e.Row == row && e.makes && !e.seen.has(w) }
		switch {
		case worth[w] == Absent && b.find(in&^b[w].seen, isSetBack) != nil: // to what another's new row had before
		case !isChoice && len(rivals) == 0:
			v.must = append(v.must, worth[w])
		case isChoice && !slices.ContainsFunc(rivals, func(x int) bool { return b[x].Kind == Put }):
			chosen = append(chosen, worth[w])
		}
	}
	if v.must == nil { // each has turned down what others chose
		return verdict{must: chosen, may: v.may, isLoose: true}
	}
	return v
}

// isMadeInVain says whether two have made a deleted row anew, and one has deleted theirs again without
// knowing of the other. Whether anything is left of theirs depends on who has merged it meanwhile.
func (b actLog) isMadeInVain(in set, row int) bool {
	deletions := b.on(in, row, Existence, Delete)
	if len(deletions) < 2 {
		return false
	}
	made := b.find(in, func(e *entry) bool { return e.Row == row && e.makes })
	for _, d := range deletions {
		isApart := func(x int) bool { return !b.saw(d, x) && !b.saw(x, d) }
		if slices.ContainsFunc(made, func(x int) bool { return b.saw(d, x) }) && slices.ContainsFunc(made, isApart) {
			return true
		}
	}
	return false
}

// judgeRow returns the verdict on whether a row is there. Every act but a deletion says that it is, and that
// has to be asked about as long as the act makes a difference. Whoever has overruled one deletion has
// overruled all that they could not know of.
func (b actLog) judgeRow(in set, row int) (v verdict) {
	acts := b.find(in, func(e *entry) bool { return e.Row == row })
	deletes := func(n int) bool { return n != start && b[n].Kind == Delete }
	for _, w := range append([]int{start}, acts...) {
		against := func(x int) bool { return deletes(x) != deletes(w) }
		if slices.ContainsFunc(acts, func(x int) bool { return against(x) && b.saw(x, w) }) {
			// It is worth a question if the deletion that has seen it may have been overruled.
			if w != start && b.counts(w, in) && slices.ContainsFunc(acts, func(x int) bool { return deletes(x) && !b.saw(x, w) }) {
				v.may = append(v.may, There)
			}
			continue
		}
		if !deletes(w) {
			if v.may = append(v.may, There); w == start || b.counts(w, in) {
				v.must = append(v.must, There)
			}
			continue
		}
		v.may = append(v.may, Gone)
		overrules := func(x int) bool {
			isSameEnd := func(d int) bool { // the row has not come back from it, as far as the author of w knew
				return deletes(d) && b.saw(x, d) && !slices.ContainsFunc(acts, func(e int) bool { return against(e) && b.saw(e, d) && b.saw(w, e) })
			}
			return against(x) && !b.saw(w, x) && (slices.ContainsFunc(acts, isSameEnd) || slices.Contains(b.judgeRow(b[x].seen, row).may, Gone))
		}
		if !slices.ContainsFunc(acts, overrules) {
			v.must = append(v.must, Gone)
		}
	}
	return v
}

// counts says whether an edit still makes a difference to its field.
func (b actLog) counts(n int, in set) bool {
	e := &b[n]
	if slices.ContainsFunc(b.on(in, e.Row, e.Field, Put), func(x int) bool { return b.saw(x, n) }) {
		return false
	}
	if e.Kind != Put {
		return e.Kind == Add
	}
	if !slices.Contains(b.judge(in, e.Row, e.Field).must, b.worth(n, e.Row, e.Field, in)) {
		return false
	}
	return !slices.ContainsFunc(b.on(in, e.Row, Existence, Delete), func(d int) bool { // which had that value
		return slices.Contains(b.judge(b[d].seen, e.Row, e.Field).may, b.worth(n, e.Row, e.Field, b[d].seen))
	})
}
