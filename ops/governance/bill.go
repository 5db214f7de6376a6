package governance

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/table/value"
)

var (
	// ErrFunds says that a payer's funds do not cover a fee.
	ErrFunds = problem.New("fee.funds", "not enough funds for the fee")
	// ErrFeeLimit says that a batch's fee or use of resources exceeds a limit that its author has signed in
	// the batch's offer.
	ErrFeeLimit = problem.New("fee.limit", "over the signed limit")
	// ErrUnsigned says that a change has a cost, and nobody has signed an agreement to pay it.
	ErrUnsigned = problem.New("fee.unsigned", "this network charges fees, and no new commit or signature of yours pays for this change")
	// ErrKnown rejects the submission of a batch that is already on another branch. Its author must not pay
	// twice.
	ErrKnown = hint.With(fmt.Errorf("%w: another branch already has the batch", ErrUnsigned),
		"nothing was submitted; bring the change from that branch with aergo merge or aergo cherry-pick")
)

// IsFeeRefusal reports whether err rejects a change because of its fee.
func IsFeeRefusal(err error) bool {
	return errors.Is(err, ErrFunds) || errors.Is(err, ErrFeeLimit) || errors.Is(err, ErrUnsigned)
}

const (
	// GroupLines is the maximum number of payers ([Line] values) in one call of the governor's functions
	// reserve and charge. Lines are grouped because a call for each payer would cost more than the transfer
	// that it pays for.
	GroupLines = 256
	// LineSteps is the number of steps that a call of the governor's function reserve or charge may take for
	// each payer ([BillLine]) in the call.
	LineSteps = 20_000
)

// BillItem is a change that one payer pays for: a batch, a tag, a branch, or the work of a merge.
type BillItem struct {
	Payer string      // the payer's name as contracts see it
	Batch object.Hash // zero for other changes
	Usage Usage
	Offer object.Offer
	Fee   uint64 // see SetPrice
	// IsInSystemBlock is true if the charged change runs in the system block, the block of a delegate's turn
	// in which fees are reserved and charged. The change runs after the calls that reserve funds, so its fee
	// is still unknown when the funds are reserved.
	IsInSystemBlock bool
}

// SetPrice sets the fee for a change (an [BillItem]) to price plus the payer's tip. price is the cost of the
// resources that the change uses. The error wraps ErrLimit if the usage or the fee is above a limit in
// Item.Offer.
func (it *BillItem) SetPrice(price uint64) error {
	it.Fee = AddAmounts(price, it.Offer.Tip)
	for _, limit := range [...]struct {
		needs, allows uint64
		format        string
	}{
		{it.Usage.Steps, it.Offer.MaxSteps, "%w: the change takes %d steps, but %s allows %d"},
		{it.Usage.Stored, it.Offer.MaxStored, "%w: the change stores %d bytes, but %s allows %d"},
		{it.Usage.Sent, it.Offer.MaxSent, "%w: the change sends %d bytes, but %s allows %d"},
		{it.Fee, it.Offer.MaxFee, "%w: the fee is %d, but %s pays at most %d"},
	} {
		if limit.allows != 0 && limit.needs > limit.allows {
			return fmt.Errorf(limit.format, ErrFeeLimit, limit.needs, it.Payer, limit.allows)
		}
	}
	return nil
}

// IsLate reports whether the fee for this change is taken from the funds that its payer has left after the
// change has been applied, instead of being set aside beforehand.
func (it *BillItem) IsLate() bool { return it.IsInSystemBlock && it.Offer.MaxFee == 0 }

// Needs returns the funds that the payer must have for the item: the signed Offer.MaxFee if that amount is
// reserved before the item runs, and otherwise the actual fee.
func (it *BillItem) Needs() uint64 {
	if it.IsInSystemBlock && !it.IsLate() {
		return it.Offer.MaxFee
	}
	return it.Fee
}

// NewFundsError returns the ErrFunds of a payer.
func NewFundsError(payer string, needs, has uint64) error {
	return fmt.Errorf("%w: %s needs %d, but has %d", ErrFunds, payer, needs, has)
}

// BillLine is one payer's line on a bill: the total usage and fee of that payer's changes (see [BillItem]).
// It covers either the changes for which funds are reserved in advance (held items), or the changes that are
// charged only afterwards (late items).
type BillLine struct {
	Payer      string
	Usage      Usage
	Needs, Fee uint64
}

// BillGroup holds the per-payer totals ([BillLine]) that are passed to the governor in one call. The governor
// accepts or refuses them together.
type BillGroup struct {
	Lines     []BillLine
	IsRefused bool // the governor has refused to reserve the held lines, or to charge the late lines
}

// Bill lists the fees for one turn of a delegate, sorted by payer.
//
// The invariant is that each successful reservation of a payer's funds is followed by exactly one charge of
// at most that amount, in the same block. So no funds stay held between turns.
type Bill struct {
	Held []BillGroup // reserved before the submissions of the system block, and charged after them
	Late []BillGroup // charged without a reserve
}

// MakeBill adds up the fees of items by payer. Their fees must be set, except that [Bill.Opening] does not
// need the fees of items with IsInSystemBlock set. MakeBill is a pure function, and the order of the items
// does not matter.
func MakeBill(items []BillItem) Bill {
	return Bill{Held: groupLines(items, false), Late: groupLines(items, true)}
}

func groupLines(items []BillItem, isLate bool) (groups []BillGroup) {
	var lines []BillLine
	lineIndex := map[string]int{}
	for i := range items {
		it := &items[i]
		if it.IsLate() != isLate || it.Needs() == 0 {
			continue
		}
		if _, found := lineIndex[it.Payer]; !found {
			lineIndex[it.Payer] = len(lines)
			lines = append(lines, BillLine{Payer: it.Payer})
		}

		l := &lines[lineIndex[it.Payer]]
		l.Usage.Add(it.Usage)
		l.Needs = AddAmounts(l.Needs, it.Needs())
		l.Fee = AddAmounts(l.Fee, it.Fee)
	}

	slices.SortFunc(lines, func(a, b BillLine) int { return cmp.Compare(a.Payer, b.Payer) })
	for part := range slices.Chunk(lines, GroupLines) {
		groups = append(groups, BillGroup{Lines: part})
	}
	return groups
}

// Opening returns the calls that begin the system block, the block in which the network itself calls the
// governor. There is one call of the governor's function "reserve" for each element of b.Held.
func (b Bill) Opening() (calls []SystemCall) {
	for _, g := range b.Held {
		calls = append(calls, g.newCall(HookReserve, func(l BillLine) []uint64 { return []uint64{l.Needs} }))
	}
	return calls
}

// Closing returns the calls of the governor's function "charge" that end a block of the network's own calls.
// There is one call for each group of fees in b.Held whose funds have been reserved, and then one call for
// each group in b.Late. Call ReadOpening first.
func (b Bill) Closing() (calls []SystemCall) {
	for _, g := range b.Held {
		if !g.IsRefused {
			calls = append(calls, g.newCall(HookCharge, func(l BillLine) []uint64 { return l.listCharge(l.Needs) }))
		}
	}
	for _, g := range b.Late {
		calls = append(calls, g.newCall(HookCharge, func(l BillLine) []uint64 { return l.listCharge(0) }))
	}
	return calls
}

func (l BillLine) listCharge(reserved uint64) []uint64 {
	return []uint64{l.Fee, reserved, l.Usage.Steps, l.Usage.Stored, l.Usage.Sent}
}

// newCall returns a call of the governor's function named hook. The call's argument has one list for each
// [BillLine] of g: the line's payer, followed by the result of numbersOf.
func (g BillGroup) newCall(hook string, numbersOf func(BillLine) []uint64) SystemCall {
	lines := make([][]byte, len(g.Lines))
	for i, l := range g.Lines {
		elements := [][]byte{value.AppendText(nil, l.Payer)}
		for _, n := range numbersOf(l) {
			elements = append(elements, value.AppendUint(nil, n))
		}
		lines[i] = value.AppendList(nil, elements...)
	}
	return SystemCall{Function: hook, Args: [][]byte{value.AppendList(nil, lines...)}, Steps: LineSteps * uint64(len(lines))}
}

// ReadOpening sets IsRefused for each group in b.Held whose fees could not be reserved. verdicts holds, in
// ascending order, the verdicts of the reserving calls at the start of the block (see [Bill.Opening]).
func (b Bill) ReadOpening(verdicts []object.Run) { readRefusals(b.Held, verdicts, 0) }

// ReadClosing sets IsRefused for the groups of payers in b.Late, whose fees are charged without having been
// reserved first. verdicts are the verdicts of the calls that charge the fees at the end of the block. Call
// ReadOpening first.
func (b Bill) ReadClosing(verdicts []object.Run) {
	charges := uint64(0)
	for _, g := range b.Held {
		if !g.IsRefused {
			charges++
		}
	}
	readRefusals(b.Late, verdicts, charges)
}

func readRefusals(groups []BillGroup, verdicts []object.Run, first uint64) {
	for i := range groups {
		verdict, found := runset.VerdictOf(verdicts, first+uint64(i))
		groups[i].IsRefused = !found || verdict != object.VerdictApplied
	}
}

// Shortfall is a [BillLine], the total of one payer's fees, that exceeds the payer's funds. It is an error
// that wraps ErrFunds.
type Shortfall struct {
	BillLine
	Funds uint64
}

func (s Shortfall) Error() string { return s.Unwrap().Error() }

func (s Shortfall) Unwrap() error { return NewFundsError(s.Payer, s.Needs, s.Funds) }

// FindShortfalls returns each [BillLine] whose payer lacks the funds, among the groups whose fees the
// governor has refused to reserve or to charge. A valid block has no such lines. If all payers of a refused
// group have enough, the refusal is the governor's fault, and these payers pay nothing.
func FindShortfalls(groups []BillGroup, fundsOf func(payer string) (uint64, error)) (short []Shortfall, err error) {
	for _, g := range groups {
		if !g.IsRefused {
			continue
		}
		for _, l := range g.Lines {
			funds, err := fundsOf(l.Payer)
			if err != nil {
				return nil, err
			}
			if funds < l.Needs {
				short = append(short, Shortfall{l, funds})
			}
		}
	}
	return short, nil
}

// ChooseRefusals returns the batches that a block must leave out because their payers lack funds, each with
// its reason. Only the batches in submitted can be left out. Each payer in short keeps at most the earlier
// half of their batches, so that few attempts are needed to make the block. If such a payer has no batches
// that can be left out, their [Shortfall] is returned as the error.
func ChooseRefusals(short []Shortfall, submitted []BillItem, isLate bool) (map[object.Hash]error, error) {
	refusals := map[object.Hash]error{}
	for _, s := range short {
		own := lists.Filter(submitted, func(it BillItem) bool { return it.Payer == s.Payer && it.IsLate() == isLate })
		if len(own) == 0 {
			return nil, s
		}

		kept, needs := len(own), s.Needs
		for kept > len(own)/2 || kept > 1 && needs > s.Funds {
			kept--
			needs -= min(needs, own[kept].Needs())
			refusals[own[kept].Batch] = s
		}
	}
	return refusals, nil
}

// AddAmounts returns the sum of two amounts, or object.MaxAmount if that is less.
func AddAmounts(a, b uint64) uint64 {
	return min(min(a, object.MaxAmount)+min(b, object.MaxAmount), object.MaxAmount)
}
