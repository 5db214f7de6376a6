package hold

import (
	"bytes"
	"slices"

	"aergo/internal/lists"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

type (
	change  = cellwise.Change
	step    = lineage.Operation
	rowWork = lineage.Work
)

// round examines one tentative merge.
type round struct {
	*job
	*cellwise.Attempt
	past  cellmerge.History
	lives *lineage.Tracer

	hasChanged        bool // the list has changed, so the merge is out of date
	hasSearchedSource bool
	hasTakenBack      bool  // one of the new holds is of the target
	refusal           error // why the merge or replay cannot be made
}

// isApplied reports whether a transaction of either side is in effect after the merge.
func (r *round) isApplied(c *change) bool { return !r.Status(c.Tx).IsAbsent }

// isLeftOut is the opposite of isApplied, but knows of the holds that this round has added.
func (r *round) isLeftOut(c *change) bool {
	e, isListed := r.list.entries[c.Tx]
	return isListed && e.Fate != object.FateStays || !r.isApplied(c)
}

// mayYetApply reports whether only a rule has refused a replayed transaction. Displacing its rival may make
// room for it.
func (r *round) mayYetApply(c *change) bool {
	_, isListed := r.list.entries[c.Tx]
	return r.sides.IsReplay && !isListed && r.Rulings[c.Tx] != nil
}

// loses reports whether a transaction that is in effect on a side is left out.
func (r *round) loses(side cellmerge.Block) bool {
	return r.Loses(side) || slices.ContainsFunc(r.list.order, func(tx cellmerge.Tx) bool { return !r.stays[tx] && r.past.Has(side, tx) })
}

func (r *round) applied(changes []*change) []*change {
	return slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { return !r.isApplied(c) })
}

// prefersSource reports whether a person has asked for the incoming transactions in spite of conflicts.
func (r *round) prefersSource() bool { return r.sides.IsReplay || r.sides.Mode == object.ModeTheirs }

func (r *round) mayHold(c *change) bool { return !r.stays[c.Tx] && r.MayHold(c) }

// hold adds a transaction to the list, if it may be held. For a large one that is the first part, which the
// others then follow, so that it is one conflict.
func (r *round) hold(c *change, e entry) { r.holdAlone(r.findFirstPart(c), e) }

func (r *round) holdAlone(c *change, e entry) {
	if c.Batch == r.Restated {
		e.Fate = object.FateDiscarded
	}
	if r.mayHold(c) && r.list.set(c.Tx, e) {
		r.hasChanged = true
		r.hasTakenBack = r.hasTakenBack || r.past.Has(r.Target(), c.Tx)
	}
}

// areConcurrent reports whether neither author had the other's transaction.
func (r *round) areConcurrent(a, b cellmerge.Tx) bool {
	return a != b && !r.past.Saw(a, b) && !r.past.Saw(b, a)
}

func (r *round) readAll(txs []cellmerge.Tx) (changes []*change) {
	for _, tx := range slices.SortedFunc(slices.Values(txs), cellmerge.Tx.Compare) { // so that each chunk is read once
		if r.decoded[tx] == nil {
			r.decoded[tx] = r.Read(tx)
		}
		if c := r.decoded[tx]; c != nil {
			changes = append(changes, c)
		}
	}
	return cellwise.InOrder(changes)
}

// incoming returns, in order, the transactions that the merge or replay brings. If rows is not nil, it may
// leave out those on other rows.
func (r *round) incoming(rows map[string]bool) []*change {
	if !r.sides.IsReplay {
		return cellwise.InOrder(r.ReadOnlyIn(r.Source(), r.Target(), rows))
	}
	var txs []cellmerge.Tx
	for _, s := range r.sides.Spans {
		for i := range s.Count {
			txs = append(txs, cellmerge.Tx{Batch: s.Batch.ID, Index: s.First + i})
		}
	}
	return r.readAll(txs)
}

// unseen is like incoming, for the target's transactions that the incoming authors may not have seen.
func (r *round) unseen(rows map[string]bool) []*change {
	if !r.sides.IsReplay {
		return cellwise.InOrder(r.ReadOnlyIn(r.Target(), r.Source(), rows))
	}
	asked := r.incoming(nil)
	ends := r.ends(asked)
	return slices.DeleteFunc(r.appliedSince(asked, rows), func(c *change) bool { // earlier in the same commit
		return !slices.ContainsFunc(ends, func(end *change) bool { return !r.past.Saw(end.Tx, c.Tx) })
	})
}

// appliedSince returns, in order, the target's transactions that the author of one of changes did not have.
func (r *round) appliedSince(changes []*change, rows map[string]bool) (found []*change) {
	for _, c := range r.ends(changes) {
		found = append(found, r.ReadOnlyIn(r.Target(), r.past.Before(c.Tx), rows)...)
	}
	return cellwise.InOrder(found)
}

// splitLines divides ordered changes into lines of work, in which each has seen the one before.
func (r *round) splitLines(changes []*change) (lines [][]*change) {
	for _, c := range changes {
		if at := slices.IndexFunc(lines, func(line []*change) bool { return r.past.Saw(c.Tx, line[len(line)-1].Tx) }); at >= 0 {
			lines[at] = append(lines[at], c)
		} else {
			lines = append(lines, []*change{c})
		}
	}
	return lines
}

// ends returns the first and last change of each line of work. Their authors' views stand for all, which
// saves comparing each with the target.
func (r *round) ends(changes []*change) (found []*change) {
	for _, line := range r.splitLines(changes) {
		found = append(found, line[0], line[len(line)-1])
	}
	return cellwise.InOrder(found)
}

func txsOf(changes []*change) map[cellmerge.Tx]bool {
	return lists.Set(changes, func(c *change) cellmerge.Tx { return c.Tx })
}

// cell is a field of a row, or with cellmerge.Existence the row as a whole.
type cell struct{ row, field string }

// conflict returns the entry for a transaction that clashes with another in this cell.
func (c cell) conflict(fate object.Fate) entry {
	return entry{HoldCause: object.HoldCause{Fate: fate, Reason: object.ReasonFieldChanged, Row: c.row, Field: c.field}}
}

// explain returns the entry for a transaction that waits in this cell for a reason that the words give.
func (c cell) explain(words string) entry {
	return entry{HoldCause: object.HoldCause{Reason: object.ReasonHeld, Row: c.row, Field: c.field, Words: shorten(words)}}
}

// keepsSchema reports whether both sides have the schema that the author of a step had, so that the merge
// converts none of its values.
func (r *round) keepsSchema(s step) bool {
	schema, err := key.Schema(s.Op.Table)
	at := func(b cellmerge.Block) []byte { return r.past.Row(b, string(schema)).Fields }
	seen := at(r.past.Before(s.Tx))
	return err == nil && bytes.Equal(seen, at(r.Target())) && (r.sides.IsReplay || bytes.Equal(seen, at(r.Source())))
}

func isSchema(row string) bool { return key.Kind(row[0]) == key.KindSchema }
