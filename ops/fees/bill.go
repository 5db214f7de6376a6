// Package fees computes the fees that a network's writers owe. The governor sets the prices and keeps the
// accounts; this package measures usage, checks it against the authors' offers, and turns it into system
// calls.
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
	// ErrFunds says that a payer's funds do not cover a fee.
	ErrFunds = problem.New("fee.funds", "not enough funds for the fee")
	// ErrLimit says that a batch needs more than its author has signed for.
	ErrLimit = problem.New("fee.limit", "over the signed limit")
	// ErrUnsigned says that a change has a cost, and nobody has signed an agreement to pay it.
	ErrUnsigned = problem.New("fee.unsigned", "this network charges fees, and no new commit or signature of yours pays for this change")
	// ErrKnown rejects the submission of a batch that is already on another branch. Its author must not pay
	// twice.
	ErrKnown = hint.With(fmt.Errorf("%w: another branch already has the batch", ErrUnsigned),
		"nothing was submitted; bring the change from that branch with aergo merge or aergo cherry-pick")
)

// IsRefusal reports whether err rejects a change because of its fee.
func IsRefusal(err error) bool {
	return errors.Is(err, ErrFunds) || errors.Is(err, ErrLimit) || errors.Is(err, ErrUnsigned)
}

const (
	// GroupLines is the maximum number of payers ([Line] values) in one call of the governor's functions
	// reserve and charge. Lines are grouped because a call for each payer would cost more than the transfer
	// that it pays for.
	GroupLines = 256
	// LineSteps is the number of steps that a call of reserve or charge may take for each of its lines.
	LineSteps = 20_000
)

// Item is a change that one payer pays for: a batch, a tag, a branch, or the work of a merge.
type Item struct {
	Payer string      // the payer's name as contracts see it
	Batch object.Hash // zero for other changes
	Usage Usage
	Offer object.Offer
	Fee   uint64 // see SetPrice
	// IsInSystemBlock is true if the item runs in the turn's system block, after the calls that reserve
	// funds. Its fee is then still unknown when the funds are reserved.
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

// Needs returns the funds that the item requires: the signed maximum if that is reserved before the item
// runs, and otherwise the fee.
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

// Line is the sum of one payer's items. It covers either the items for which funds are reserved in advance
// (held items), or the items that are charged only afterwards (late items).
type Line struct {
	Payer      string
	Usage      Usage
	Needs, Fee uint64
}

// Group holds the lines of one call. The governor accepts or refuses them together.
type Group struct {
	Lines     []Line
	IsRefused bool // the governor has refused to reserve the held lines, or to charge the late lines
}

// Bill lists the costs of a turn, sorted by payer.
//
// The invariant is that each successful reserve is followed by exactly one charge of at most that amount, in
// the same block. So no funds stay held between turns.
type Bill struct {
	Held []Group // reserved before the submissions of the system block, and charged after them
	Late []Group // charged without a reserve
}

// MakeBill adds up items whose fees are set. It is a pure function, and the order of the items does not
// matter. Bill.Opening needs no fees of the items in the system block.
func MakeBill(items []Item) Bill {
	return Bill{Held: groupLines(items, false), Late: groupLines(items, true)}
}

func groupLines(items []Item, isLate bool) (groups []Group) {
	var lines []Line
	lineIndex := map[string]int{}
	for i := range items {
		it := &items[i]
		if it.IsLate() != isLate || it.Needs() == 0 {
			continue
		}
		if _, found := lineIndex[it.Payer]; !found {
			lineIndex[it.Payer] = len(lines)
			lines = append(lines, Line{Payer: it.Payer})
		}

		l := &lines[lineIndex[it.Payer]]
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

// Opening returns the calls that begin the system block: one call of the governor's function reserve for each
// group in Held.
func (b Bill) Opening() (calls []governance.SystemCall) {
	for _, g := range b.Held {
		calls = append(calls, g.newCall(governance.HookReserve, func(l Line) []uint64 { return []uint64{l.Needs} }))
	}
	return calls
}

// Closing returns the calls of the governor's function charge that end the system block: one for each group
// in Held whose funds have been reserved, and then one for each group in Late. Call ReadOpening first.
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

// newCall returns a call of hook with one list for each line: the payer, followed by the result of numbersOf.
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

// ReadClosing sets IsRefused of the late groups from the verdicts of the closing calls. Call ReadOpening
// first.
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

// Shortfall is a line whose payer has insufficient funds. It is an error that wraps ErrFunds.
type Shortfall struct {
	Line
	Funds uint64
}

func (s Shortfall) Error() string { return s.Unwrap().Error() }

func (s Shortfall) Unwrap() error { return NewFundsError(s.Payer, s.Needs, s.Funds) }

// FindShortfalls returns the lines whose payers lack the funds, among the groups that the governor has
// refused. A valid block has no such lines. If all payers of a refused group have enough, the refusal is the
// governor's fault, and these payers pay nothing.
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

// ChooseRefusals returns the batches that a block must leave out because of the shortfalls, each with its
// reason. Only the items in submitted can be left out. Each payer keeps at most the earlier half of their
// items, so that a block needs few attempts. If a payer has no such items, the shortfall is returned as the
// error.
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
