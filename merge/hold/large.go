package hold

import (
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// A large transaction is stored as one for each row, its parts (object.ExtensionGroup). The rules for cells
// take these for single edits, so only holds keep it whole. Each part counts as atomic, and all are one unit:
// if one is left out, all are. This file has what the rules would do for a transaction that fits.

func isPart(c *change) bool { return c.Body.Group() != "" }

// areOne reports whether two changes are parts of one transaction.
func areOne(a, b *change) bool {
	return isPart(a) && a.Batch == b.Batch && a.Body.Group() == b.Body.Group()
}

// findFirstPart returns c, unless it is a part that has shared the fate of its transaction's first one.
func (r *round) findFirstPart(c *change) *change {
	if !isPart(c) {
		return c
	}
	first := r.outlineOf(c).first
	isAlike := func(side cellmerge.Block) bool { return r.past.Has(side, first.Tx) == r.past.Has(side, c.Tx) }
	if first == nil || !isAlike(r.Target()) || !isAlike(r.Source()) || r.isApplied(first) != r.isApplied(c) || !r.mayHold(first) {
		return c
	}
	return first
}

// holdTornParts holds an incoming part if one of its values would be listed and not shown, or its row hidden.
func (r *round) holdTornParts() {
	if r.IsPartial() || r.prefersSource() {
		return
	}
	fate := object.FateWaits
	if r.sides.Mode == object.ModeOurs {
		fate = object.FateDiscarded
	}
	for _, row := range slices.Sorted(r.ContestedRows()) {
		open := r.OpenCells(row)
		if open == nil {
			continue
		}
		for _, op := range r.past.Only(r.Source(), r.Target(), row) {
			if !op.IsGrouped || open[op.Field] == nil || !r.isTorn(op, open) {
				continue
			}
			if c := r.Read(op.Tx); c != nil && r.isApplied(c) {
				r.hold(c, cell{row, op.Field}.conflict(fate))
			}
		}
	}
}

// isTorn reports whether the open cell of op shows a value that lacks it.
func (r *round) isTorn(op *cellmerge.CellOp, open map[string]cellmerge.Cell) bool {
	values := open[op.Field]
	if slices.ContainsFunc(values.Listed(), func(a cellmerge.Alternative) bool { return a.By == op.Tx }) {
		return true
	}
	isHidden := op.Kind == cellmerge.Write && !value.Equal(values.Shown(), op.Value) && !listsRivals(open, op.Field)
	return isHidden && values[0].By != op.Tx && !r.past.Saw(values[0].By, op.Tx)
}

// An outline sums up the parts of a large transaction.
type outline struct {
	print    object.Hash // like fingerprint
	isUnlike bool        // see hasUnlikeParts
	index    uint64      // of the first part
	first    *change     // nil if no block has applied it
}

// outlineOf returns the outline of the transaction of which c is a part.
func (r *round) outlineOf(c *change) outline {
	if r.outlines[c.Batch] == nil {
		r.outlines[c.Batch] = map[string]*outline{}
		r.Fail(r.readOutlines(c.Batch))
	}
	if o := r.outlines[c.Batch][c.Body.Group()]; o != nil {
		return *o
	}
	return outline{} // the round has failed
}

// readOutlines adds those of a batch. It keeps no part in memory.
func (r *round) readOutlines(id object.Hash) error {
	batch, err := r.ledger.Batch(r.ctx, id)
	if err != nil {
		return err
	}
	all, runtime, chunks := r.outlines[id], r.ledger.Runtime, branch.ChunkReader{Chain: r.ledger.Chain}
	var model []operation.Op // like the first operation of the present transaction
	read := branch.WithNames(runtime, func(n uint64, tx *object.Transaction, dict any) error {
		runtime.Operations(tx, dict, func(ops []operation.Op) {
			if tx.Group() == "" || len(ops) == 0 {
				return
			}
			if all[tx.Group()] == nil {
				all[tx.Group()], model = &outline{index: n}, []operation.Op{{Table: ops[0].Table, Code: ops[0].Code}}
			}
			o, part := all[tx.Group()], fingerprint(&change{Tx: cellmerge.Tx{Batch: id, Index: n}, Body: tx, Ops: ops})
			o.print, o.isUnlike = object.Sum(append(o.print[:], part[:]...)), o.isUnlike || differsFrom(ops, model)
		})
		return nil
	})
	err = chunks.Transactions(r.ctx, batch, 0, batch.Count, read)
	for _, o := range all {
		o.first = r.Read(cellmerge.Tx{Batch: id, Index: o.index})
	}
	return err
}
