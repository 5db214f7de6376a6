package historycheck

import "slices"

// Refusal is the reason for which a Subject has refused a merge or decision.
type Refusal int

// The refusals.
const (
	Accepted         Refusal = iota
	MixedRivals              // different rows with one key would be mixed
	FlippedExistence         // a conflict about a deletion would change sides
	KeptAddition             // a chosen number would keep an addition that is given up
)

// These seeds give histories of Play with a refusal.
const (
	FlippingSeed = 3440931811514711787
	KeepingSeed  = 6920682851587962266 // with Options.Groups
)

// followHint does what a refused merge of theirs asks of person. It does nothing if the log shows no cause
// for the refusal.
func (h *history) followHint(refusal Refusal, person int, theirs *branch) *branch {
	for row := range Rows {
		b := h.heads[person]
		isGivenUp := func(n int) bool { return slices.Contains(theirs.GivenUp, h.log[n].tx) }
		keepsGivenUp := func(choice int) bool { return slices.ContainsFunc(h.log.additionsIn(choice), isGivenUp) }
		switch {
		case refusal == FlippedExistence && len(b.Cell(row, Existence)) > 1:
			h.commit(person, false, Act{Keep, row, Existence, 0})
		case refusal == KeptAddition && slices.ContainsFunc(h.log.findOnCell(b.has, row, Number, Choose), keepsGivenUp):
			h.overwriteNumber(person, row)
		}
	}
	return h.heads[person]
}

// overwriteNumber writes a number that the row has never had, and restores the row if necessary.
func (h *history) overwriteNumber(person, row int) {
	b, s := h.heads[person], step{row: row, value: 200 + h.txs}
	if b.Cell(row, Number) == nil {
		h.commit(person, false, wholeRow(s, s.value)...)
		return
	}
	if b.Cell(row, Existence)[0] == Gone {
		h.commit(person, false, Act{Keep, row, Existence, 0})
	}
	h.commit(person, false, Act{Put, row, Number, s.value})
}
