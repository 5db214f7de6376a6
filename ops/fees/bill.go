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

const (
	// GroupLines is the most lines that one call of reserve or charge gets. A call for each payer would cost
	// more than the transfer that it pays for.
	GroupLines = 256
	// LineSteps is the budget of such a call for each of its lines.
	LineSteps = 20_000
)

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

// IsLate reports whether the item is charged without a reserve, from the funds that are left after it has
// run.
func (it *Item) IsLate() bool { return it.IsInSystemBlock && it.Offer.MaxFee == 0 }

// Needs returns the funds that the item takes: the signed maximum if that is reserved before the item runs,
// and otherwise the fee.
func (it *Item) Needs() uint64 {
	if it.IsInSystemBlock && !it.IsLate() {
		return it.Offer.MaxFee
	}
	return it.Fee
}

// NewFundsError returns the ErrFunds of a payer.
func NewFundsError(payer string, needs, has uint64) error {
	return fmt.Errorf("%w: %s needs %d, but has %d", ErrFunds, payer, needs, has)
}

// Line is the sum of a payer's held items, or of the late items.
type Line struct {
	Payer      string
	Usage      Usage
	Needs, Fee uint64
}

// Group is the lines of one call. The governor takes or refuses them together.
type Group struct {
	Lines     []Line
	IsRefused bool // the governor has refused to reserve the held lines, or to charge the late lines
}

// Bill is all that a turn costs, by ascending payers.
//
// The invariant is that each reserve which succeeds is followed by exactly one charge of at most that amount,
// in the same block. So no funds stay held between turns.
type Bill struct {
	Held []Group // reserved before the submissions of the system block, and charged after them
	Late []Group // only charged
}

// MakeBill adds up items whose fees are set. It is a pure function, and the order of the items does not
// matter. Bill.Opening needs no fees of the items in the system block.
func MakeBill(items []Item) Bill {
	return Bill{Held: groupLines(items, false), Late: groupLines(items, true)}
}

func groupLines(items []Item, isLate bool) (groups []Group) {
	var lines []Line
	places := map[string]int{}
	for i := range items {
		it := &items[i]
		if it.IsLate() != isLate || it.Needs() == 0 {
			continue
		}
		if _, found := places[it.Payer]; !found {
			places[it.Payer] = len(lines)
			lines = append(lines, Line{Payer: it.Payer})
		}

		l := &lines[places[it.Payer]]
		l.Usage.Add(it.Usage)
		l.Needs = Add(l.Needs, it.Needs())
		l.Fee = Add(l.Fee, it.Fee)
	}

	slices.SortFunc(lines, func(a, b Line) int { return cmp.Compare(a.Payer, b.Payer) })
	for part := range slices.Chunk(lines, GroupLines) {
		groups = append(groups, Group{Lines: part})
	}
	return groups
}

// Opening returns the calls that begin the system block: a reserve for each held group.
func (b Bill) Opening() (calls []governance.SystemCall) {
	for _, g := range b.Held {
		calls = append(calls, g.newCall(governance.HookReserve, func(l Line) []uint64 { return []uint64{l.Needs} }))
	}
	return calls
}

// Closing returns the calls that end the system block: a charge for each held group that has been reserved,
// and then for each late group. It follows ReadOpening.
func (b Bill) Closing() (calls []governance.SystemCall) {
	for _, g := range b.Held {
		if !g.IsRefused {
			calls = append(calls, g.newCall(governance.HookCharge, func(l Line) []uint64 { return l.listCharge(l.Needs) }))
		}
	}
	for _, g := range b.Late {
		calls = append(calls, g.newCall(governance.HookCharge, func(l Line) []uint64 { return l.listCharge(0) }))
	}
	return calls
}

func (l Line) listCharge(reserved uint64) []uint64 {
	return []uint64{l.Fee, reserved, l.Usage.Steps, l.Usage.Stored, l.Usage.Sent}
}

// newCall returns the call of a hook with a list for each line: the payer, followed by some numbers.
func (g Group) newCall(hook string, numbersOf func(Line) []uint64) governance.SystemCall {
	lines := make([][]byte, len(g.Lines))
	for i, l := range g.Lines {
		elements := [][]byte{value.AppendText(nil, l.Payer)}
		for _, n := range numbersOf(l) {
			elements = append(elements, value.AppendUint(nil, n))
		}
		lines[i] = value.AppendList(nil, elements...)
	}
	return governance.SystemCall{Function: hook, Args: [][]byte{value.AppendList(nil, lines...)}, Steps: LineSteps * uint64(len(lines))}
}

// ReadOpening sets IsRefused of the held groups from the verdicts of the opening calls, which are ascending.
func (b Bill) ReadOpening(verdicts []object.Run) { readRefusals(b.Held, verdicts, 0) }

// ReadClosing sets IsRefused of the late groups from the verdicts of the closing calls. It follows
// ReadOpening.
func (b Bill) ReadClosing(verdicts []object.Run) {
	charges := uint64(0)
	for _, g := range b.Held {
		if !g.IsRefused {
			charges++
		}
	}
	readRefusals(b.Late, verdicts, charges)
}

func readRefusals(groups []Group, verdicts []object.Run, first uint64) {
	for i := range groups {
		verdict, found := runset.VerdictOf(verdicts, first+uint64(i))
		groups[i].IsRefused = !found || verdict != object.VerdictApplied
	}
}

// Shortfall is a line whose payer has less than it needs. It is an error that wraps ErrFunds.
type Shortfall struct {
	Line
	Funds uint64
}

func (s Shortfall) Error() string { return s.Unwrap().Error() }

func (s Shortfall) Unwrap() error { return NewFundsError(s.Payer, s.Needs, s.Funds) }

// FindShortfalls returns the lines of the refused groups whose payers lack the funds. A block must have none.
// If all payers of a refused group have enough, the refusal is the governor's fault, and the group is free.
func FindShortfalls(groups []Group, fundsOf func(payer string) (uint64, error)) (short []Shortfall, err error) {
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

// ChooseRefusals returns the batches that a block has to leave out for some shortfalls, with the reasons.
// submitted are the items that it can leave out. Each payer keeps at most the earlier half, so that a block
// needs few attempts. The error is a shortfall without such items.
func ChooseRefusals(short []Shortfall, submitted []Item, isLate bool) (map[object.Hash]error, error) {
	refusals := map[object.Hash]error{}
	for _, s := range short {
		var own []Item
		for _, it := range submitted {
			if it.Payer == s.Payer && it.IsLate() == isLate {
				own = append(own, it)
			}
		}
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

// Add returns the sum of two amounts, or object.MaxAmount if that is less.
func Add(a, b uint64) uint64 {
	return min(min(a, object.MaxAmount)+min(b, object.MaxAmount), object.MaxAmount)
}
