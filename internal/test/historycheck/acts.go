// Package historycheck checks merges against a model of who has seen and written each value. It plays random
// histories of several people on a Subject, and logs every act together with the acts that its author had
// seen. After each merge it derives from the log which values must be present, and which must not reappear.
//
// The package deliberately knows nothing about how merging is implemented: it imports no product code.
package historycheck

import (
	"fmt"
	"math/bits"
	"slices"
)

// A history has two rows of three fields each. The middle field is a number, to which people add.
const (
	Rows   = 2
	Fields = 3
	Number = 1
	// Existence is the pseudo-field that records whether a row exists. Its value is There or Gone.
	Existence = -1

	Gone  = 0
	There = 1
	// Absent is the value of a field that a row does not have.
	Absent = 0
)

// First returns the value of a field at the start of a history.
func First(field int) int { return 10 * (field + 1) }

// Kind is the type of an [Act], one operation of a transaction on a cell.
type Kind int

// The kinds of edit that can be made to a row in a test history.
const (
	Put     Kind = iota // write a value
	Add                 // add to the number
	Choose              // resolve a conflict by writing one of its values
	Delete              // delete the row
	Keep                // resolve a conflict by keeping the row
	Replace             // write a field as part of a whole row; used only by PlayRivals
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

// entry records one edit ([Act]) in the log of a history, with the circumstances in which it was made.
type entry struct {
	Act
	tx         int
	seen       entrySet // the entries that the author's branch had
	createsRow bool     // the row was deleted on the author's branch
	isAtomic   bool     // the act belongs to an atomic transaction
}

// entrySet is a set of actions in a test history. Bit i stands for entry i of the [actLog], which lists all
// actions.
type entrySet uint64

// capacity is the maximum number of entries in an actLog.
const capacity = 64

// initialWrite is the index of an imaginary entry that wrote the initial values. Every entrySet contains it.
const initialWrite = -1

func (s entrySet) has(n int) bool { return n == initialWrite || s>>n&1 == 1 }

// actLog lists every action that any person has taken during a test history.
type actLog []entry

// find returns, in ascending order, the indexes of the log entries that belong to the given set and satisfy
// match.
func (b actLog) find(in entrySet, match func(e *entry) bool) (found []int) {
	for ; in != 0; in &= in - 1 {
		if n := bits.TrailingZeros64(uint64(in)); match(&b[n]) {
			found = append(found, n)
		}
	}
	return found
}

// findOnCell returns the indexes of the log entries that belong to the given set, act on the given cell, and
// have one of the given kinds.
func (b actLog) findOnCell(in entrySet, row, field int, kinds ...Kind) []int {
	return b.find(in, func(e *entry) bool { return e.Row == row && e.Field == field && slices.Contains(kinds, e.Kind) })
}

// touches reports whether any log entry of the given set acts on the given cell. Every act on a row touches
// the row's Existence.
func (b actLog) touches(in entrySet, row, field int) bool {
	return b.find(in, func(e *entry) bool { return e.Row == row && (field == Existence || e.Field == field) }) != nil
}

// saw reports whether entry n had been seen by the author of the entry with the index "by".
func (b actLog) saw(by, n int) bool { return by != initialWrite && b[by].seen.has(n) }

// effectiveValue returns the value that results from the entry with the index write, on a branch that has the
// given set of entries. That is the written value plus all additions that its author had not seen. An entry
// that chooses among conflicting values yields the effective value of the chosen write, unless the chosen
// value included an addition that the branch does not have.
func (b actLog) effectiveValue(write, row, field int, in entrySet) int {
	v := First(field)
	if write != initialWrite {
		e := &b[write]
		v = e.Value
		if e.Kind == Choose && b.findOnCell(e.seen&^in, row, field, Add) == nil {
			for _, w := range slices.Backward(append([]int{initialWrite}, b.findOnCell(e.seen, row, field, Put)...)) {
				if b.effectiveValue(w, row, field, e.seen) == v && in.has(w) {
					return b.effectiveValue(w, row, field, in)
				}
			}
		}
	}
	for _, n := range b.findOnCell(in, row, field, Add) {
		if !b.saw(write, n) {
			v += b[n].Value
		}
	}
	return v
}

// additionsIn returns the additions that are part of the number which the entry choice has chosen.
func (b actLog) additionsIn(choice int) []int {
	e := &b[choice]
	chosen := slices.DeleteFunc(b.findOnCell(e.seen, e.Row, e.Field, Put), func(w int) bool {
		return b.effectiveValue(w, e.Row, e.Field, e.seen) != e.Value
	})
	return slices.DeleteFunc(b.findOnCell(e.seen, e.Row, e.Field, Add), func(n int) bool {
		return slices.ContainsFunc(chosen, func(w int) bool { return b.saw(w, n) })
	})
}

// expectation lists the values that a cell must have, and the values that it may have, on a branch that has
// received a given set of the history's edits.
type expectation struct {
	must, may []int
	isLoose   bool // values outside may are acceptable too
}

// judge returns the values that a cell may have, and the values that it must have, on a branch that contains
// the given set of log entries.
//
// A written value may be present until an author who has seen the write replaces it. Until then the value
// also must be present, unless an author has replaced an equal value from another write, because equal values
// count as one.
//
// A value that was chosen to resolve a conflict is required only if no written value is required. It stops
// being required when an author replaces it with a new write.
func (b actLog) judge(in entrySet, row, field int) (v expectation) {
	if field == Existence {
		return b.judgeRow(in, row)
	}
	if b.isRecreationVoided(in, row) {
		return expectation{isLoose: true}
	}
	writes := append([]int{initialWrite}, b.findOnCell(in, row, field, Put, Choose)...)
	values := map[int]int{}
	for _, w := range writes {
		values[w] = b.effectiveValue(w, row, field, in)
	}

	var chosen []int
	for _, w := range writes {
		isChoice := w != initialWrite && b[w].Kind == Choose
		replaces := func(x int) bool { return b.saw(x, w) && (b[x].Kind == Put || isChoice || values[x] != values[w]) }
		if slices.ContainsFunc(writes, replaces) {
			continue
		}
		v.may = append(v.may, values[w])
		rivals := slices.DeleteFunc(slices.Clone(writes[1:]), func(x int) bool {
			sawEqual := slices.ContainsFunc(writes, func(y int) bool { return b.saw(x, y) && values[y] == values[w] })
			if isChoice && !sawEqual { // the chosen value may have been dropped since
				sawEqual = slices.ContainsFunc(b.findOnCell(b[x].seen&b[w].seen&^in, row, field, Put), func(y int) bool {
					return b[y].Value == b[w].Value
				})
			}
			return !sawEqual || values[x] == values[w] || b.saw(w, x)
		})
		isSetBack := func(e *entry) bool { return e.Row == row && e.createsRow && !e.seen.has(w) }
		switch {
		case values[w] == Absent && b.find(in&^b[w].seen, isSetBack) != nil: // reset to the state before another author recreated the row
		case !isChoice && len(rivals) == 0:
			v.must = append(v.must, values[w])
		case isChoice && !slices.ContainsFunc(rivals, func(x int) bool { return b[x].Kind == Put }):
			chosen = append(chosen, values[w])
		}
	}
	if v.must == nil { // each author has rejected the others' choices
		return expectation{must: chosen, may: v.may, isLoose: true}
	}
	return v
}

// isRecreationVoided reports whether two people have independently recreated a deleted row, and one of them
// has deleted their row again without seeing the other's. Whether any of the deleted row's values survive
// then depends on who has merged it in the meantime.
func (b actLog) isRecreationVoided(in entrySet, row int) bool {
	deletions := b.findOnCell(in, row, Existence, Delete)
	if len(deletions) < 2 {
		return false
	}
	made := b.find(in, func(e *entry) bool { return e.Row == row && e.createsRow })
	for _, d := range deletions {
		isApart := func(x int) bool { return !b.saw(d, x) && !b.saw(x, d) }
		if slices.ContainsFunc(made, func(x int) bool { return b.saw(d, x) }) && slices.ContainsFunc(made, isApart) {
			return true
		}
	}
	return false
}

// judgeRow returns the expectation for a row's existence. Every act except a deletion asserts that the row
// exists, and that assertion must be kept for as long as the act still has an effect. An author who overrules
// one deletion also overrules all deletions that the author could not have seen.
func (b actLog) judgeRow(in entrySet, row int) (v expectation) {
	acts := b.find(in, func(e *entry) bool { return e.Row == row })
	deletes := func(n int) bool { return n != initialWrite && b[n].Kind == Delete }
	for _, w := range append([]int{initialWrite}, acts...) {
		against := func(x int) bool { return deletes(x) != deletes(w) }
		if slices.ContainsFunc(acts, func(x int) bool { return against(x) && b.saw(x, w) }) {
			// An author who had seen the act w has overruled it. The row may still be present, in conflict,
			// if w has an effect and another deletion had not seen w: the deletion that saw w may itself have
			// been overruled.
			if w != initialWrite && b.hasEffect(w, in) && slices.ContainsFunc(acts, func(x int) bool { return deletes(x) && !b.saw(x, w) }) {
				v.may = append(v.may, There)
			}
			continue
		}
		if !deletes(w) {
			v.may = append(v.may, There)
			if w == initialWrite || b.hasEffect(w, in) {
				v.must = append(v.must, There)
			}
			continue
		}
		v.may = append(v.may, Gone)
		overrules := func(x int) bool {
			isSameEnd := func(d int) bool { // as far as w's author knew, the row was not restored after d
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

// hasEffect reports whether entry n of the log still affects the value of its field, on a branch that has
// received the log entries in the set in.
func (b actLog) hasEffect(n int, in entrySet) bool {
	e := &b[n]
	if slices.ContainsFunc(b.findOnCell(in, e.Row, e.Field, Put), func(x int) bool { return b.saw(x, n) }) {
		return false
	}
	if e.Kind != Put {
		return e.Kind == Add
	}
	if !slices.Contains(b.judge(in, e.Row, e.Field).must, b.effectiveValue(n, e.Row, e.Field, in)) {
		return false
	}
	return !slices.ContainsFunc(b.findOnCell(in, e.Row, Existence, Delete), func(d int) bool { // a deletion whose author saw that value
		return slices.Contains(b.judge(b[d].seen, e.Row, e.Field).may, b.effectiveValue(n, e.Row, e.Field, b[d].seen))
	})
}
