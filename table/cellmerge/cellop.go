package cellmerge

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/value"
)

// Kind is the kind of change that a CellOp makes.
type Kind uint8

// The kinds of CellOp. Add, Append and Remove are the additions of rule 6. Rules are numbered as in the
// package comment.
const (
	Write     Kind = iota // sets the cell to the value
	Add                   // adds the value to a number
	Append                // adds the value to a set
	Remove                // removes the value from a set
	clearCell             // drops the values that the author saw, and writes no new value
)

// CellOp is the change that a transaction makes to one cell. Each row operation yields one CellOp on
// Existence, which asserts that the row is present or absent, and one for each field that it names.
type CellOp struct {
	Tx
	Field string
	Kind  Kind
	Value []byte // encoded; nil is absent
	// Place orders all ops so that each comes after the ops that its author had seen.
	Place Position
	// Whole is a hash that identifies the transaction's changes if the transaction is atomic (rule 8 in the
	// package documentation), and zero otherwise. Transactions with the same hash make the same changes, so
	// they are interchangeable.
	Whole object.Hash
	// IsGrouped is set if the transaction is in a group (object.ExtensionGroup). Only the policy of holds
	// reads it, and no rule of this package.
	IsGrouped bool
	// Makes and Replaces describe the operation on the whole row of which this op is a part. Makes is set if
	// that operation creates the row when the row is missing. Replaces is set if that operation removes the
	// fields that it does not name.
	Makes, Replaces bool
	// Exact is set if the operation takes effect only when the cell still has the value that the operation's
	// author saw.
	Exact bool
	// Chooses marks the op as a user's choice among conflicting values (rule 5 of the package comment), even
	// if the cell had no conflict in the preceding block.
	Chooses bool
	// ChosenSide is the side that a merge with --ours or --theirs preferred, if the op is a choice made by
	// that merge.
	ChosenSide Block
}

// Position locates an op in the block that first applied it: the block's time and hash, and the op's number
// within the block.
type Position struct {
	TimeMillis uint64
	Block      Block
	Number     uint64
}

// Compare orders positions by time, then block, then number.
func (p Position) Compare(q Position) int {
	switch {
	case p.TimeMillis != q.TimeMillis:
		return cmp.Compare(p.TimeMillis, q.TimeMillis)
	case p.Block != q.Block:
		return bytes.Compare(p.Block[:], q.Block[:])
	}
	return cmp.Compare(p.Number, q.Number)
}

func compareOps(a, b *CellOp) int { return a.Place.Compare(b.Place) }

// sortedOps returns the ops of all lists, sorted by position and without duplicates.
func sortedOps(lists ...[]*CellOp) []*CellOp {
	all := slices.Concat(lists...)
	if len(all) < 2 {
		return all
	}
	if !slices.IsSortedFunc(all, compareOps) {
		slices.SortStableFunc(all, compareOps)
	}
	return slices.CompactFunc(all, func(a, b *CellOp) bool { return a.Place == b.Place && a.Tx == b.Tx && a.Field == b.Field })
}

func (a *CellOp) isAddition() bool { return a.Kind == Add || a.Kind == Append || a.Kind == Remove }
func (a *CellOp) deletesRow() bool { return a.Field == Existence && a.Value == nil }

// resetsRow reports whether a deletes, creates or replaces its whole row, and so may change fields that the
// operation does not name.
func (a *CellOp) resetsRow() bool {
	return a.Field == Existence && (a.deletesRow() || a.Makes || a.Replaces)
}

// fieldEffect converts a, which must be an increment, append or removal, to the equivalent
// [execution.FieldEffect].
func (a *CellOp) fieldEffect() execution.FieldEffect {
	kinds := [...]execution.FieldEffectKind{Add: execution.FieldIncr, Append: execution.FieldAdd, Remove: execution.FieldRemove}
	return execution.FieldEffect{Name: a.Field, Kind: kinds[a.Kind], Value: a.Value}
}

// ApplyAddition returns v with the addition applied. If the addition does not fit v, as when a number is
// added to a text, it returns v and false.
func ApplyAddition(v []byte, addition execution.FieldEffect) ([]byte, bool) {
	if !fieldeffect.CanAdd(addition.Kind == execution.FieldIncr, v) {
		return v, false
	}
	sum, there, err := fieldeffect.Apply(nil, v, []execution.FieldEffect{addition})
	if err != nil {
		return v, false
	}
	if !there {
		return nil, true
	}
	return sum, true
}

// applyAdditions applies the additions among ops to v, and ignores the other ops. misfit is the last addition
// that was skipped because it could not be applied, as when a number is added to a text. It is nil if no
// addition was skipped.
func applyAdditions(v []byte, ops []*CellOp) (sum []byte, misfit *CellOp) {
	for _, a := range ops {
		if !a.isAddition() {
			continue
		}
		var fits bool
		v, fits = ApplyAddition(v, a.fieldEffect())
		if !fits {
			misfit = a
		}
	}
	return v, misfit
}

// withAdditions returns the cell after applying, to each of its values, the operations in ops that increment
// a number, or append to or remove from a list.
func (c Cell) withAdditions(ops []*CellOp) Cell {
	if !slices.ContainsFunc(ops, (*CellOp).isAddition) {
		return c
	}
	c = slices.Clone(c)
	for i := range c {
		c[i].Value, _ = applyAdditions(c[i].Value, ops)
	}
	return c
}

// filterOps returns the ops for which keep is true, or nil if there are none.
func filterOps(ops []*CellOp, keep func(*CellOp) bool) []*CellOp {
	return lists.Filter(ops, keep)
}

// repacksList reports whether the op only stores a long list in a different form, with the same elements. The
// argument before is the list's previous value.
func (a *CellOp) repacksList(before []byte) bool {
	return a.Kind == Write && value.IsAnew(a.Value, before)
}
