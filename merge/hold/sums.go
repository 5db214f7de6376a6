package hold

import (
	"slices"

	"aergo/internal/lists"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A number must change by as much as the incoming transactions changed it for their authors, less what is
// taken back.
//
//	ours:   call pay(c, a, 40)    c: 60
//	theirs: c=51, d=149           c was 100, so it must become 11; forcing the 51 would make money

// account adds up the changes of one number.
type account struct {
	traffic
	expected []byte // nil if a change is of an unknown amount
	isAtomic bool   // an atomic transaction has set the number, or changes it now
	isFree   bool   // no sum says what the number should be

	// The value that the next author probably saw, and the block that has written it.
	latest []byte
	block  cellmerge.Block
}

// auditSums undoes what it takes to make each number add up. If nothing comes or goes in a wrong cell, the
// rules have mistaken an old value for a new one.
func (a *auditor) auditSums() {
	wrong := slices.DeleteFunc(slices.Clone(a.cells), a.addsUp)
	if len(wrong) == 0 {
		a.closeRightCells()
	}
	for _, at := range wrong {
		sum := a.accounts[at]
		a.stop(sum.traffic, at.explain("it would undo a part of another change"))
		if sum.added == nil && sum.undone == nil && sum.expected != nil {
			a.chooseExpected(at)
		}
	}
}

// closeRightCells audits the values that are listed too, since anybody may choose them. If two sides have run
// the same calls at different points, the rules list the source's outdated number beside the right one.
func (a *auditor) closeRightCells() {
	for _, at := range a.cells {
		if !a.isBound(at) || a.accounts[at].expected == nil || !a.MayBeCalled(at.row) {
			continue
		}
		writes := func(op *cellmerge.CellOp) bool {
			return op.Field == at.field && op.Kind == cellmerge.Write && !a.Status(op.Tx).IsAbsent
		}
		isNew := a.OpenCells(at.row)[at.field] != nil && a.MergedRow(at.row).Theirs.Open[at.field] == nil
		if !isNew || slices.ContainsFunc(a.past.Only(a.Source(), a.Target(), at.row), writes) || a.sides.IsReplay {
			continue
		}
		isChosen := slices.ContainsFunc(a.choices[at.row], func(e execution.Effect) bool {
			return slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Name == at.field })
		})
		if !isChosen || !value.Equal(a.finalValues(at.row)[at.field], a.accounts[at].expected) {
			a.chooseExpected(at)
		}
	}
}

func (a *auditor) chooseExpected(at cell) {
	choice := execution.Effect{Key: []byte(at.row)}
	roweffect.AddField(&choice, at.field, a.accounts[at].expected)
	a.choose(choice)
}

// bookCalls adds what the incoming calls do.
func (a *auditor) bookCalls() {
	rows := lists.Map(a.cells, func(at cell) string { return at.row })
	if len(rows) == 0 {
		return
	}
	a.merged = a.RunCalls(rows, func(row string, before, after []byte) {
		a.isMixed = true
		a.keys[row].isReset = a.keys[row].isReset || len(before) == 0 || len(after) == 0
		for name, now := range rowcodec.Fields(after) {
			if sum := a.accounts[cell{row, string(name)}]; sum != nil {
				was, _ := rowcodec.Lookup(before, string(name))
				sum.expected = plus(sum.expected, plus(now, negated(was)))
			}
		}
	})
}

// bookNumbers enters the changes that an operation makes to the numbers of a contested row.
func (a *auditor) bookNumbers(op *operation.Op, p posting) {
	isPut := op.Code == operation.Put
	for _, f := range op.Fields {
		sum := a.accountOf(cell{string(op.Key), f.Name})
		if sum == nil {
			continue
		}
		amount := a.amountOf(p.change, op, f, sum)
		sum.isFree = sum.isFree || isPut && !p.IsAtomic && (p.was || p.is) // a single value may replace anything
		sum.isAtomic = sum.isAtomic || p.IsAtomic && (p.was != p.is || p.is && isPut)
		switch {
		case p.was == p.is:
			continue
		case p.hasStableTwin || p.followsTwin:
			amount = value.AppendInt(nil, 0)
		case p.was:
			amount = negated(amount)
		}
		sum.book(p)
		sum.expected = plus(sum.expected, amount)
	}
}

// accountOf returns the account of a cell, or nil unless it is a number before and after the merge.
func (a *auditor) accountOf(at cell) *account {
	sum, ok := a.accounts[at]
	if ok {
		return sum
	}
	merged := a.MergedRow(at.row)
	was := merged.Ours.Cell(at.field).Shown()
	if merged.Ours.Open == nil && value.IsNumber(was) && value.IsNumber(merged.Cell(at.field).Shown()) {
		sum = &account{expected: was}
		a.cells = append(a.cells, at)
	}
	a.accounts[at] = sum
	return sum
}

// amountOf returns by how much an operation has changed a number for its author, or nil if that is unknown.
func (a *auditor) amountOf(c *change, op *operation.Op, f operation.Arg, sum *account) []byte {
	if sum.block != c.Position.Block {
		sum.latest, sum.block = a.past.Row(a.past.Before(c.Tx), string(op.Key)).Cell(f.Name).Shown(), c.Position.Block
	}
	seen := sum.latest
	if op.Code == operation.Incr {
		sum.latest = plus(seen, f.Value)
		return f.Value
	}
	sum.latest = f.Value
	if !operation.SeenMatches(f.Seen, seen) && !value.Equal(f.Value, seen) { // a pick may have found its value there
		return nil
	}
	return plus(f.Value, negated(seen))
}

// isBound reports whether a total may depend on a number.
func (a *auditor) isBound(at cell) bool {
	sum := a.accounts[at]
	return sum.isAtomic && !sum.isFree && !a.keys[at.row].isReset && !a.IsJoined(at.row, at.field)
}

func (a *auditor) addsUp(at cell) bool {
	sum := a.accounts[at]
	if !a.isBound(at) {
		return true
	}
	if sum.expected == nil { // a call in the same commit is the only reason for doubt
		return !a.IsForced() && sum.undone == nil || !slices.ContainsFunc(slices.Concat(sum.added, sum.undone), func(c *change) bool {
			return a.past.Call(c.Position.Block, a.past.Before(c.Tx), at.row) != cellmerge.Tx{}
		})
	}
	got, _ := rowcodec.Lookup(a.merged[at.row], at.field)
	return value.Equal(sum.expected, got)
}

// plus returns nil unless both values are numbers with a sum.
func plus(a, b []byte) []byte {
	if !value.IsNumber(a) || !value.IsNumber(b) {
		return nil
	}
	sum, err := value.Add(a, b)
	if err != nil {
		return nil
	}
	return sum
}

func negated(v []byte) []byte {
	if !value.IsNumber(v) {
		return nil
	}
	out, err := value.AppendNegated(nil, v)
	if err != nil {
		return nil
	}
	return out
}
