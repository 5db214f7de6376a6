package object

import "unicode/utf8"

// Hold names transactions that a merge or replay leaves out from the start, from edition 4 on. One that the
// target has applied is taken back. Validators repeat the merge with the holds, and never ask why.
type Hold struct {
	HoldCause
	Items []Selection
}

// HoldCause says what becomes of held transactions, and what people are told about them.
type HoldCause struct {
	Fate   Fate
	Reason Reason
	// Row and Field are the cell under which the conflict is listed. Row is a state key. If it is empty, each
	// transaction is listed under its own first row.
	Row, Field string
	// Words is empty unless Reason.HasWords. An order cannot be erased, so it must not quote a cell's value.
	Words string
}

// Fate is what a [Hold] does to its transactions.
type Fate uint8

// The fates. Numbers are part of the format.
const (
	FateWaits     Fate = 0 // they wait on this branch
	FateDisplaced Fate = 1 // they wait, and a decision records that someone has preferred their rival
	FateDiscarded Fate = 2 // they are given up, as by an order to drop them
	FateStays     Fate = 3 // their undoing is held: they stay applied, although the source has given them up
	fateCount          = 4
)

// holdFields is the length of a hold's array, which tells it from a selection among an order's items.
const holdFields = 6

// AppendHold appends the encoding of h.
func AppendHold(out []byte, h *Hold) []byte {
	out = AppendArray(out, holdFields)
	out = AppendUint(AppendUint(out, uint64(h.Fate)), uint64(h.Reason))
	out = AppendText(AppendBytes(out, []byte(h.Row)), h.Field)
	out = AppendBytes(out, []byte(h.Words))
	return appendSelections(AppendArray(out, len(h.Items)), h.Items)
}

// hold reads the fields of a hold.
func (r *Reader) hold() Hold {
	h := Hold{HoldCause: HoldCause{
		Fate:   Fate(r.UintMax(fateCount - 1)),
		Reason: Reason(r.UintMax(reasonCount - 1)),
		Row:    string(r.Bytes(MaxStateKeyBytes)),
		Field:  r.Text(MaxNameBytes),
		Words:  string(r.Bytes(MaxReasonBytes)),
	}}
	n := r.sizedArray(MaxSizeBytes, minSelectionBytes)
	for i := 0; i < n && r.err == nil; i++ {
		r.ArrayOf(selectionFields)
		h.Items = append(h.Items, r.selection(i))
	}
	switch {
	case r.err != nil:
	case n == 0:
		r.Fail("hold of nothing")
	case !h.Reason.Valid() || h.Reason == ReasonInherited || h.Reason == ReasonRevoked:
		r.Fail("hold with the reason %s", h.Reason)
	case !utf8.ValidString(h.Words) || h.Words != "" && !h.Reason.HasWords():
		r.Fail("hold with words that do not fit its reason")
	}
	return h
}
