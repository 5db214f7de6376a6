package filemerge

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"
)

// A copy that was committed together with further edits equals no run of the other side. It still shows if
// it has one of that side's other edits, quotes one of its subjects, or changes most counters of a run by the
// same amounts.

// findPartial returns one of copies that may contain some of changes. These include the index needed unless
// that is negative.
func findPartial(copies, changes []change, needed int) (found Repeat) {
	if needed >= 0 && changes[needed].contested == 0 {
		return found
	}
	for _, x := range copies {
		if x.contested == 0 || x.IsLater {
			continue
		}
		all := newOverlap(x)
		for i, y := range changes {
			if y.IsLater || y.IsMerge || y.Written > x.Committed {
				continue
			}
			one := newOverlap(x)
			one.add(y)
			all.add(y)
			switch isNeeded := needed < 0 || i == needed; {
			case i < needed:
			case isNeeded && x.showsTraceOf(y):
				return Repeat{ID: x.ID}
			case all.isMost() && len(changes) == 1 && y.IsTip && len(y.deltas) == 1:
				found = Repeat{ID: x.ID, IsChance: true}
			case all.isMost(), isNeeded && one.isMost():
				return Repeat{ID: x.ID}
			}
		}
	}
	return found
}

// showsTraceOf reports whether x has something of y other than its counts.
func (x change) showsTraceOf(y change) bool {
	for sum, hasCome := range y.others {
		if hasCome && x.others[sum] && sum&dayBit == 0 {
			return true
		}
	}
	subject, _, _ := strings.Cut(y.Message, "\n")
	isQuoted := strings.Contains(x.Message, "\n* "+subject+"\n") || strings.HasPrefix(x.Message, subject+" (#") // by a git host
	return isQuoted || slices.ContainsFunc(y.Others, func(id string) bool { return slices.Contains(x.Others, id) })
}

// dayBit is set in the hash of a cell with a date, which two people may well both write.
const dayBit = 1

func (c *Counters) hashCell(row, column, text string) uint64 {
	sum := maphash.Comparable(c.seed, [3]string{row, column, text}) &^ dayBit
	if _, err := time.Parse(time.DateOnly, text); err == nil {
		return sum | dayBit
	}
	return sum
}

// overlap compares a commit with a growing run of the other side.
type overlap struct {
	commit  change
	deltas  map[cell]uint64 // of the run
	equal   int             // the number of these that the commit has
	lacking map[uint64]bool // the run's edits of other cells that the commit lacks
}

func newOverlap(x change) *overlap {
	return &overlap{commit: x, deltas: map[cell]uint64{}, lacking: map[uint64]bool{}}
}

func (o *overlap) add(y change) {
	for at, delta := range y.deltas {
		before := o.deltas[at]
		o.deltas[at] += delta
		switch o.commit.deltas[at] {
		case 0:
		case before:
			o.equal--
		case before + delta:
			o.equal++
		}
	}
	for sum := range y.others {
		if _, has := o.commit.others[sum]; has || o.lacking[sum] {
			delete(o.lacking, sum)
		} else {
			o.lacking[sum] = true
		}
	}
}

// isMost reports whether the commit has the run's edits, and changes all its counters, half of them alike.
func (o *overlap) isMost() bool {
	if o.equal == 0 || 2*o.equal < len(o.deltas) || len(o.lacking) > 0 {
		return false
	}
	for at, delta := range o.deltas {
		if delta != 0 && o.commit.deltas[at] == 0 {
			return false
		}
	}
	return true
}
