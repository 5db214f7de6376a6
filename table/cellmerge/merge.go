package cellmerge

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table/value"
)

// Block identifies a state of a branch together with its history.
type Block = object.Hash

// History gives a merge access to the past. Rows are identified by their state keys. The methods return no
// errors: an implementation that fails records the error and returns an arbitrary answer, and the caller then
// discards the merge.
//
// A block "has" a transaction if the transaction was committed or merged into the block, whether or not the
// transaction's values are shown. A block does not have a transaction that is waiting there (held back by a
// conflict, rule 8) or was given up.
type History interface {
	// Row returns a row as of a block. Open returns only its open cells, which is cheaper.
	Row(at Block, row string) Row
	Open(at Block, row string) map[string]Cell
	// Only returns, in any order, the operations on a row that the history of the block in contains and the
	// history of the block notIn does not.
	Only(in, notIn Block, row string) []*CellOp
	// Call returns the last contract call that the first block has and the second block does not. It returns
	// the zero Tx if there is none, or if no call can change the row. The effects of calls are not available
	// as ops.
	Call(in, notIn Block, row string) Tx
	// Has reports whether a block has a transaction. Lacks reports whether the transaction is in the block's
	// history, but is waiting there or was given up.
	Has(at Block, tx Tx) bool
	Lacks(at Block, tx Tx) bool
	// Before returns the block on top of which a transaction was first applied.
	Before(tx Tx) Block
	// Saw reports whether transaction by was written on top of transaction tx, that is, whether its author
	// had tx.
	Saw(by, tx Tx) bool
	// Bases returns the merge bases of two blocks: their newest common ancestors.
	Bases(a, b Block) []Block
	// Options returns which of the merge rules that were added after edition 2 apply to row.
	Options(row string) RowOptions
}

// RowOptions selects the rules for one row.
type RowOptions struct {
	// MayHaveRivals enables rule 10 of this package's merge rules: rows that were created independently under
	// one key (rivals) are merged separately.
	MayHaveRivals bool
	// PrefersTheirs makes the merge show the source's row if the two sides show different rows that were
	// created independently under the key.
	PrefersTheirs bool
	// HasLogic is set if Merge.Join consults the target's merge logic. That logic may combine two rows that
	// were created independently under the same key into one row.
	HasLogic bool
	// TracksMoves makes the merge take account of list elements that have been moved, by using
	// [value.MergeListsWithMoves].
	TracksMoves bool
	// KeepsWritesAfterCalls enables extra checks for cells that both plain writes and contract calls have
	// changed. Without the checks, a change can be lost when values are equal by chance, as when a call
	// restores the value from before a write.
	KeepsWritesAfterCalls bool
	// ReplaysUnseenWrites makes the merge keep the target's writes to a row that the target has later
	// deleted. It applies if the source has contract calls, and has recreated the row without having seen
	// these writes.
	ReplaysUnseenWrites bool
	// KeepsJoins protects a value that a merge combined from both sides, such as a merged list, and that a
	// user then chose to resolve the cell. As an exception to rule 5 of this package's merge rules, the
	// choice is not overridden by a write whose author has seen only a part of the combined value.
	KeepsJoins bool
}

// Conflict is a field that was not in conflict before the merge, and to which the two sides have given
// different values.
type Conflict struct {
	Row, Field string
	// Base, Ours and Theirs are the encoded rows, nil if absent.
	Base, Ours, Theirs []byte
	// Writer is the op that wrote the source's value, or nil if the merge brings no such op.
	Writer *CellOp
}

// Merge is one merge of a source, Theirs, into a target, Ours. Call MergeDecisions, then FindBlocked, and
// then read the results with Row. It is not safe for concurrent use.
type Merge struct {
	History
	Ours, Theirs Block
	// Done holds, by row, the operations of the transactions that a conflict has held back and that a user
	// now applies by force. Such a decision is run as a merge in which Ours equals Theirs, and Done takes the
	// place of the source's operations.
	Done map[string][]*CellOp
	// Join, which may be nil, can resolve a conflict. If it returns false, the field is left open.
	Join func(Conflict) (joined []byte, ok bool)
	// IsIndivisible, which may be nil, reports whether a list in a cell is one value, and never merged by
	// element.
	IsIndivisible func(row, field string) bool
	// Amend, which may be nil, can change each merged row: see amend.go. It may call Row; for a row that is
	// being amended, Row returns the result so far.
	Amend func(row string, merged *RowResult)
	// MaySum, which may be nil, reports whether retries may add to a merged row without merging it again: see
	// [runningSum]. It must be false if Join or Amend may change the row, or if an increment may not fit.
	MaySum func(row string) bool
	// MayStandOff is the same for a [standoff]. It must also be false unless each transaction of the source
	// has seen all its earlier ones.
	MayStandOff func(row string) bool
	// Left holds the transactions of either side that are excluded from the merge, because they wait or were
	// given up. It must not be nil if MergeDecisions or FindBlocked is called, since both add to it.
	Left map[Tx]bool
	// Forced holds the forced transactions, which a user applies in spite of obstacles. They never wait,
	// and their values are shown: see RowResult.Forced.
	Forced map[Tx]bool
	// IsHeld, which may be nil, reports whether the merge's order has put a transaction into Left.
	IsHeld func(Tx) bool
	// Interrupts, which may be nil, can end FindBlocked before it excludes the given transactions.
	Interrupts func(map[Tx]*Obstacle) bool

	rows  map[string]*RowResult
	pasts map[string]rowPast

	checksAbsence bool // see findsNoRow
}

// RowResult is the result of merging one row.
type RowResult struct {
	Row
	// Cells holds every merged cell by field, open or not. Writers are filled in only where the merge needed
	// them.
	Cells map[string]Cell
	// Forced lists, in ascending order, the fields in conflict that show the value of a transaction which a
	// user applies in spite of the conflict. That user must sign a resolution that chooses these values.
	Forced []string
	// Ours and Theirs are the row on each side before the merge.
	Ours, Theirs Row
	// CannotUndo is set if the merge excludes a write that the target has, although a contract call has since
	// used the written value. The caller must include the transaction that made the write, and merge again.
	CannotUndo bool

	merge  *rowMerge
	rivals *rivalOutcome // nil unless the key has had rivals

	disputed map[string][2]Alternative // the sides' alternatives, by field; see Dispute
}

// opsOf returns the ops of tx on the row. It finds only transactions that exactly one side has.
func (r *RowResult) opsOf(tx Tx) []*CellOp {
	if ops := r.merge.ownOps(1).forTx(tx); ops != nil {
		return ops
	}
	return r.merge.ownOps(0).forTx(tx)
}

// SideValue returns the value that a side of the merge (0 for ours, 1 for theirs) showed in a field, after
// applying the other side's increments and changes of list elements. It also reports whether the merged cell
// still has that value.
func (r *RowResult) SideValue(side int, field string) ([]byte, bool) {
	if sides, ok := r.disputed[field]; ok {
		return sides[side].Value, true
	}
	c := cellMerge{rowMerge: r.merge, field: field, own: [2]*opList{r.merge.ownOps(0), r.merge.ownOps(1)}}
	row := c.rowAt(c.sides[side])
	v := c.mergedValue(row.cell(field), r.Cells[field], 1-side)
	return v, r.Cells[field].Has(v) && (row.Fields != nil || field == Existence)
}

// Row returns the merged row, without the changes of the transactions that are currently excluded (m.Left).
// The result is cached until Invalidate or SetExcluded is called for the row.
func (m *Merge) Row(row string) *RowResult {
	if m.rows[row] == nil {
		if m.rows == nil {
			m.rows, m.pasts = map[string]*RowResult{}, map[string]rowPast{}
		}
		r := m.newRowMerge(row)
		r.rowPast = m.pasts[row]
		if r.isHeldOff() {
			ours := r.rowAt(m.Ours).Row
			m.rows[row] = &RowResult{Row: ours, Cells: map[string]Cell{}, Ours: ours, Theirs: r.rowAt(m.Theirs).Row, merge: r}
			maps.Copy(m.rows[row].Cells, ours.Open)
		} else if v := r.findRivalry(); v != nil {
			m.rows[row] = v.run()
		} else {
			m.rows[row] = r.run()
		}
		m.rows[row].CannotUndo = r.cannotUndo
		if m.Amend != nil {
			m.Amend(row, m.rows[row])
		}
		if theirs := r.owned[1]; r.void == nil && theirs != nil && len(theirs.all) > maxScannedOps {
			m.pasts[row] = r.rowPast
		}
		r.rows, r.lists = nil, nil // free the caches: most rows are merged only once
	}
	return m.rows[row]
}

// isHeldOff reports whether all of the source's work on the row is held, and the target keeps all of its own.
// The row then stays as it is.
func (r *rowMerge) isHeldOff() bool {
	if r.IsHeld == nil {
		return false
	}
	theirs := r.ownOps(1).all
	return len(theirs) > 0 && !slices.ContainsFunc(theirs, func(a *CellOp) bool { return !r.IsHeld(a.Tx) }) && !r.excludesAny(r.ownOps(0).all)
}

// isIncluded reports whether the merge's result has tx.
func (m *Merge) isIncluded(tx Tx) bool {
	return !m.Left[tx] && (m.Forced[tx] || m.Has(m.Ours, tx) || m.Has(m.Theirs, tx))
}

// sawOp reports whether the author of op by had seen op. Within one transaction, an op sees the ops before
// it.
func (m *Merge) sawOp(by, op *CellOp) bool {
	if by.Tx == op.Tx {
		return by.Place.Number > op.Place.Number
	}
	return m.Saw(by.Tx, op.Tx)
}

// isOverwritten reports whether a later author saw ops[at] and overwrote the cell. The ops must be on one
// cell, and sorted.
func (m *Merge) isOverwritten(ops []*CellOp, at int) bool {
	return slices.ContainsFunc(ops[at+1:], func(w *CellOp) bool { return !w.isAddition() && m.sawOp(w, ops[at]) })
}

// overwrites reports whether one of ops, which are on one cell, overwrites it after having seen tx.
func (m *Merge) overwrites(ops []*CellOp, tx Tx) bool {
	return slices.ContainsFunc(ops, func(w *CellOp) bool { return !w.isAddition() && w.Tx != tx && (tx == Tx{} || m.Saw(w.Tx, tx)) })
}

// liveWrites returns the writes among ops that have not been overwritten, and the value of each write. Each
// value includes the additions (incr, append, remove) that the write's author had not seen. The ops must be
// on one cell, and sorted.
func (r *rowMerge) liveWrites(ops []*CellOp) (writes []*CellOp, values Cell) {
	for i, w := range ops {
		if w.Kind == Write && !r.isOverwritten(ops, i) {
			v, _ := applyAdditions(w.Value, r.missedAdditions(w, ops))
			writes = append(writes, w)
			values = append(values, Alternative{v, w.Tx})
		}
	}
	return writes, values
}

// missedAdditions returns the additions (incr, append, remove) among ops that must be applied on top of the
// write w, because the author of w had not seen them.
//
// There is one exception, for an addition that was waiting, unapplied, on that author's branch. Suppose w
// resolved a conflict by choosing a value, and the writer of that value had seen the addition. Then the value
// already contains the addition, which must not count twice.
func (r *rowMerge) missedAdditions(w *CellOp, ops []*CellOp) []*CellOp {
	return filterOps(ops, func(d *CellOp) bool {
		if !d.isAddition() || r.sawOp(w, d) {
			return false
		}
		before := r.Before(w.Tx)
		hasSeen := func(a Alternative) bool { return value.Equal(a.Value, w.Value) && r.Saw(a.By, d.Tx) }
		return !r.Lacks(before, d.Tx) || !slices.ContainsFunc(r.Open(before, r.key)[w.Field], hasSeen)
	})
}

// rowMerge is the state of the merge of one row.
type rowMerge struct {
	*Merge
	key   string
	sides [2]Block // ours and theirs
	owned [2]*opList
	void  map[Tx]bool // transactions that cancel out on this row: see findVoid

	cannotUndo        bool // see RowResult.CannotUndo
	hasGuessedAbsence bool // see findsNoRow

	rowPast
	rows []*indexedRow // a cache of the History's answers
}

func (m *Merge) newRowMerge(key string) *rowMerge {
	return &rowMerge{Merge: m, key: key, sides: [2]Block{m.Ours, m.Theirs}}
}

// lastCall returns the last contract call that may have changed the row, among the calls that the first block
// has and the second block does not. It returns the zero Tx if there is none.
func (r *rowMerge) lastCall(in, notIn Block) Tx { return r.Call(in, notIn, r.key) }

func (r *rowMerge) rowAt(b Block) *indexedRow {
	for _, row := range r.rows {
		if row.block == b {
			return row
		}
	}
	r.rows = append(r.rows, newIndexedRow(b, r.History.Row(b, r.key)))
	return r.rows[len(r.rows)-1]
}

// opsOnlyIn returns the operations on the row that the first block has and the second block does not. It
// leaves out the operations of a side that only created the row and deleted it again; see findVoid.
func (r *rowMerge) opsOnlyIn(in, notIn Block) *opList {
	if l := r.lists[[2]Block{in, notIn}]; l != nil {
		return l
	}
	ops := r.Only(in, notIn, r.key)
	if r.void != nil {
		ops = filterOps(ops, func(a *CellOp) bool { return !r.void[a.Tx] })
	}
	l := newOpList(ops)
	lists.Put(&r.lists, [2]Block{in, notIn}, l)
	return l
}

// ownOps returns the ops on the row that only one side has: 0 for ours, 1 for theirs.
func (r *rowMerge) ownOps(side int) *opList {
	switch {
	case r.owned[side] != nil:
	case side == 1 && r.Ours == r.Theirs:
		r.owned[side] = newOpList(r.Done[r.key])
	default:
		r.owned[side] = r.opsOnlyIn(r.sides[side], r.sides[1-side])
	}
	return r.owned[side]
}

// run merges the row's existence and then, if the row may exist, its fields.
func (r *rowMerge) run() *RowResult {
	out := &RowResult{Cells: map[string]Cell{}, Ours: r.rowAt(r.Ours).Row, Theirs: r.rowAt(r.Theirs).Row, merge: r}
	r.findVoid()
	own := [2]*opList{r.ownOps(0), r.ownOps(1)}

	if len(own[0].all)+len(own[1].all)+len(out.Ours.Open)+len(out.Theirs.Open) == 0 && slices.Equal(out.Ours.Fields, out.Theirs.Fields) {
		out.Row = out.Ours
		return out
	}

	mustReplay, all := r.fieldsToReplay(own)
	merge := func(field string) Cell {
		c := cellMerge{rowMerge: r, field: field, own: own}
		cell := c.run(all || mustReplay[field])
		if v, ok := c.forcedValue(cell); ok {
			cell = cell.withShown(v)
			out.Forced = append(out.Forced, field)
		}
		out.Cells[field] = cell
		if cell.IsOpen() {
			lists.Put(&out.Open, field, cell)
		}
		return cell
	}
	if !merge(Existence).Has(Present()) {
		return out
	}

	var fields []value.Field
	for _, name := range r.fieldNames(own) {
		if v := merge(name).Shown(); v != nil {
			fields = append(fields, value.Field{Name: name, Enc: v})
		}
	}
	out.Fields = object.AppendArray(nil, 2*len(fields))
	for _, f := range fields {
		out.Fields = append(object.AppendText(out.Fields, f.Name), f.Enc...)
	}
	return out
}

// findVoid detects a side that created the row and deleted it again, while the other side independently
// created a row with the same key. The first side has then made no net change (see rule 1 in the package
// comment), so its transactions are marked void: they neither hide the other side's row nor add fields to it.
func (r *rowMerge) findVoid() {
	for side, here := range r.sides {
		ops, there := r.ownOps(side).all, r.sides[1-side]
		if len(ops) == 0 || r.rowAt(here).Fields != nil || r.rowAt(there).Fields == nil || !r.createsRow(ops[0]) {
			continue
		}
		others := r.ownOps(1 - side).all
		if len(others) > 0 && !r.createsRow(others[0]) || r.rowAt(there).Open[Existence] != nil {
			continue // the other side has kept an older row
		}
		bases := r.Bases(r.Ours, r.Theirs)
		needsReplay := func(a *CellOp) bool { return r.needsReplay(a, side) }
		if len(bases) != 1 || r.rowAt(bases[0]).Fields != nil || slices.ContainsFunc(ops, needsReplay) {
			continue
		}
		if len(r.opsOnlyIn(here, bases[0]).all) == len(ops) && len(r.opsOnlyIn(bases[0], here).all) == 0 {
			r.owned, r.lists = [2]*opList{}, nil
			r.void = map[Tx]bool{}
			for _, a := range ops {
				r.void[a.Tx] = true
			}
		}
	}
}

// needsReplay reports whether the operation a, which only the given side has, makes it impossible to merge by
// comparing the two sides' values. That is so if the merge excludes the operation, or if the operation is in
// the other side's history but is waiting there or was given up (see [GivenUp]).
func (r *rowMerge) needsReplay(a *CellOp, side int) bool {
	return r.Left[a.Tx] || r.Lacks(r.sides[1-side], a.Tx)
}

// fieldsToReplay returns the fields that have an operation in own for which needsReplay is true. own holds,
// for each side of the merge, the operations that only this side has. The result all is set if such an
// operation affects the whole row.
func (r *rowMerge) fieldsToReplay(own [2]*opList) (fields map[string]bool, all bool) {
	fields = map[string]bool{}
	for side := range own {
		for _, a := range slices.Backward(own[side].all) {
			if (!fields[a.Field] || a.resetsRow()) && r.needsReplay(a, side) {
				fields[a.Field] = true
				all = all || a.resetsRow()
			}
		}
	}
	return fields, all
}

// fieldNames returns the sorted names of all fields that the merged row may have.
func (r *rowMerge) fieldNames(own [2]*opList) []string {
	var names []string
	add := func(b Block) {
		for _, f := range r.rowAt(b).values {
			names = append(names, f.Name)
		}
		names = slices.AppendSeq(names, maps.Keys(r.rowAt(b).Open))
	}
	if r.rowAt(r.Ours).Fields == nil && r.rowAt(r.Theirs).Fields == nil {
		for _, b := range r.olderBlocks(own) {
			add(b)
		}
	}
	for side := range own {
		add(r.sides[side])
		for _, a := range own[side].all {
			names = append(names, a.Field)
			if a.deletesRow() || a.resetsRow() && r.Left[a.Tx] {
				add(r.Before(a.Tx))
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == Existence })
}
