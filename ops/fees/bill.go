// Package fees computes what the writers of a network owe it. The governor sets the prices and keeps the
// accounts; this package measures usage, holds it to the authors' offers, and turns it into system calls.
//
// A turn of a delegate has Items, which a Tariff prices. MakeBill adds them up by payer, and the Bill gives
// the calls that open and close the turn's system block. consensus/directorytree/FORMAT.md has the rules.
package fees

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/governance"
	"aergo/repo/object"
	"aergo/table/value"
)

var (
	// ErrFunds says that a payer has less than a fee.
	ErrFunds = problem.New("fee.funds", "not enough funds for the fee")
	// ErrLimit says that a batch needs more than its author has signed for.
	ErrLimit = problem.New("fee.limit", "over the signed limit")
	// ErrUnsigned says that a change has a cost, and nobody has signed for it.
	ErrUnsigned = problem.New("fee.unsigned", "this network charges fees, and no new commit or signature of yours pays for this change")
	// ErrKnown refuses the submission of a batch that another branch has. Its author has paid once.
	ErrKnown = hint.With(fmt.Errorf("%w: another branch already has the batch", ErrUnsigned),
		"nothing was submitted; bring the change from that branch with aergo merge or aergo cherry-pick")
)

// IsRefusal reports whether an error refuses a change for its fee.
func IsRefusal(err error) bool {
	return errors.Is(err, ErrFunds) || errors.Is(err, ErrLimit) || errors.Is(err, ErrUnsigned)
}

// HookSteps is the budget of one call of reserve or charge.
const HookSteps = 50_000

// Item is a change that one payer pays for: a batch, a tag, a branch, or the work of a merge.
type Item struct {
	Payer string      // as contracts know the name
	Batch object.Hash // zero for other changes
	Usage Usage
	Offer object.Offer
	Fee   uint64 // see SetPrice
	// IsInSystemBlock says that the item runs after the opening calls, so that its fee is not known before.
	IsInSystemBlock bool
}

// SetPrice sets the item's fee from the price of its usage. The error wraps ErrLimit if the usage or the fee
// is above a limit of its offer.
func (it *Item) SetPrice(price uint64) error {
	it.Fee = Add(price, it.Offer.Tip)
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
			return fmt.Errorf(limit.format, ErrLimit, limit.needs, it.Payer, limit.allows)
		}
	}
	return nil
}

// IsLate reports whether the item's fee can only be reserved after the item has run.
func (it *Item) IsLate() bool { return it.IsInSystemBlock && it.Offer.MaxFee == 0 }

// Reserved returns the amount that is reserved for the item: the signed maximum if it is yet to run then,
// and otherwise the fee.
func (it *Item) Reserved() uint64 {
	if it.IsInSystemBlock && !it.IsLate() {
		return it.Offer.MaxFee
	}
	return it.Fee
}

// NewFundsError returns the ErrFunds of a payer.
func NewFundsError(payer string, needs, has uint64) error {
	return fmt.Errorf("%w: %s needs %d, but has %d", ErrFunds, payer, needs, has)
}

// Line is the sum of a payer's items that are reserved together.
type Line struct {
	Payer         string
	Usage         Usage
	Reserved, Fee uint64
	IsRefused     bool // the governor has refused to reserve the amount, so nothing is charged
}

// Bill is all that a turn costs, by ascending payers.
//
// The invariant is that each reserve which succeeds is followed by exactly one charge of at most that amount,
// in the same block and before the payer's next reserve. So no funds stay held between turns.
type Bill struct {
	Held []Line // reserved before the submissions of the system block
	Late []Line // reserved after them
}

// MakeBill adds up items whose fees are set. It is a pure function, and the order of the items does not
// matter. Bill.Opening needs no fees of the items in the system block.
func MakeBill(items []Item) Bill {
	return Bill{Held: sumLines(items, false), Late: sumLines(items, true)}
}

func sumLines(items []Item, isLate bool) []Line {
	var lines []Line
	places := map[string]int{}
	for i := range items {
		it := &items[i]
		if it.IsLate() != isLate || it.Reserved() == 0 {
			continue
		}
		if _, found := places[it.Payer]; !found {
			places[it.Payer] = len(lines)
			lines = append(lines, Line{Payer: it.Payer})
		}

		l := &lines[places[it.Payer]]
		l.Usage.Add(it.Usage)
		l.Reserved = Add(l.Reserved, it.Reserved())
		l.Fee = Add(l.Fee, it.Fee)
	}
	slices.SortFunc(lines, func(a, b Line) int { return cmp.Compare(a.Payer, b.Payer) })
	return lines
}

// Opening returns the calls that begin the system block: a reserve for each held line.
func (b Bill) Opening() []governance.SystemCall { return appendReserves(nil, b.Held) }

// Closing returns the calls that end the system block: the charges of the held lines, the reserves of the
// late lines, and their charges.
func (b Bill) Closing() []governance.SystemCall {
	return appendCharges(appendReserves(appendCharges(nil, b.Held), b.Late), b.Late)
}

// ReadOpening sets IsRefused of the held lines from the verdicts of the opening calls, which are ascending.
func (b Bill) ReadOpening(verdicts []object.Run) { readReserves(b.Held, verdicts, 0) }

// ReadClosing sets IsRefused of the late lines from the verdicts of the closing calls. It follows
// ReadOpening.
func (b Bill) ReadClosing(verdicts []object.Run) {
	charges := uint64(0)
	for i := range b.Held {
		if !b.Held[i].IsRefused {
			charges++
		}
	}
	readReserves(b.Late, verdicts, charges)
}

func readReserves(lines []Line, verdicts []object.Run, first uint64) {
	for i := range lines {
		verdict, found := runset.VerdictOf(verdicts, first+uint64(i))
		lines[i].IsRefused = !found || verdict != object.VerdictApplied
	}
}

func appendReserves(calls []governance.SystemCall, lines []Line) []governance.SystemCall {
	for _, l := range lines {
		args := [][]byte{value.AppendText(nil, l.Payer), value.AppendUint(nil, l.Reserved)}
		calls = append(calls, governance.SystemCall{Function: governance.HookReserve, Args: args, Steps: HookSteps})
	}
	return calls
}

func appendCharges(calls []governance.SystemCall, lines []Line) []governance.SystemCall {
	for _, l := range lines {
		if l.IsRefused {
			continue
		}
		args := [][]byte{
			value.AppendText(nil, l.Payer), value.AppendUint(nil, l.Reserved),
			value.AppendList(nil, l.Usage.encode()...), value.AppendUint(nil, l.Fee),
		}
		calls = append(calls, governance.SystemCall{Function: governance.HookCharge, Args: args, Steps: HookSteps})
	}
	return calls
}

// Add returns the sum of two amounts, or object.MaxAmount if that is less.
func Add(a, b uint64) uint64 {
	return min(min(a, object.MaxAmount)+min(b, object.MaxAmount), object.MaxAmount)
}
