package cellwise

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Outcome lets a block's producer examine a merge or replay before it signs. Validators never ask these
// questions, so the answers are no part of an edition. The methods keep their first error for Err.
type Outcome struct {
	*branch.Reconciliation
	p *planner
}

// TryForward returns the Outcome of moving target to its descendant source. It has no Reconciliation, and
// answers only questions about statuses and history.
func TryForward(ctx context.Context, l *branch.Ledger, target, source branch.Block) (*Outcome, error) {
	nodes := conflicts.Cached(l.State(target)).Reader()
	p, err := newPlanner(ctx, l, editions.Of(l.Edition), branch.Sides{Target: target, Source: source, Nodes: nodes})
	if err != nil {
		return nil, err
	}
	p.conflicts, err = conflicts.Open(ctx, p.theirs.state)
	return &Outcome{p: p}, err
}

// Err returns the first error of a method. All answers since are meaningless.
func (o *Outcome) Err() error { return cmp.Or(o.p.err, o.p.conflicts.Err()) }

// History returns the past of both sides. Its Only knows the contested rows alone.
func (o *Outcome) History() cellmerge.History { return o.p }

// Target returns the block that is merged into.
func (o *Outcome) Target() cellmerge.Block { return o.p.ours.ID }

// Source returns the block that is merged. In a replay that is the target.
func (o *Outcome) Source() cellmerge.Block { return o.p.theirs.ID }

// Header returns a block of that past.
func (o *Outcome) Header(id cellmerge.Block) branch.Block { return o.p.header(id) }

// Status returns the status of tx after the merge.
func (o *Outcome) Status(tx cellmerge.Tx) conflicts.Status { return o.p.conflicts.Status(tx) }

// StatusAt returns the status of tx at a block.
func (o *Outcome) StatusAt(b cellmerge.Block, tx cellmerge.Tx) conflicts.Status {
	return o.p.status(o.p.view(b), tx)
}

// LackedBy returns the transactions that wait or are given up at b, and are in effect at other.
func (o *Outcome) LackedBy(b, other cellmerge.Block) []cellmerge.Tx {
	return o.p.lackedBy(o.p.view(b), o.p.view(other))
}

// Decided returns the transactions on which the sides have different decisions.
func (o *Outcome) Decided() []cellmerge.DecidedTx {
	if p := o.p; o.Reconciliation == nil && p.decided == nil && len(p.lackedBy(p.ours, p.theirs)) > 0 { // see TryForward
		p.findDecided()
	}
	return o.p.decided
}

// Loses reports whether the merge leaves out a transaction that is in effect on a side.
func (o *Outcome) Loses(side cellmerge.Block) bool {
	if o.Adoption != nil {
		return false
	}
	for tx := range o.p.merge.Left {
		if o.p.Has(side, tx) {
			return true
		}
	}
	return false
}

// IsJoined reports whether merge logic, a formula or a column's rule decides between the sides' values of a
// cell.
func (o *Outcome) IsJoined(row, field string) bool {
	p := o.p
	if a, ok := p.resolver.answers[[2]string{row, field}]; ok {
		return !a.Exclude
	}
	c := cellmerge.Conflict{Row: row, Field: field, Ours: p.shownRow(p.ours, row), Theirs: p.shownRow(p.theirs, row)}
	_, ok := p.resolver.joinResults(c)
	return ok || o.IsRuled(row, field)
}

// LogicFailures returns the errors of merge logic, by the write that it was asked about. The cell is empty if
// it was asked to mend a rule. Validators reject a block with any such failure.
func (o *Outcome) LogicFailures() map[Claim]error { return o.p.logicFailures }

// OpenCells returns the open cells of a row after the merge, but before the signer's choices.
func (o *Outcome) OpenCells(row string) map[string]cellmerge.Cell { return o.p.conflicts.Row(row).Open }

// ListOpenCells returns the cells that the merge has opened, and perhaps some that were open before.
func (o *Outcome) ListOpenCells() []conflicts.OpenCell { return o.p.openCells }

// MergedRow returns a contested row without the effects of incoming calls, and nil for any other row.
func (o *Outcome) MergedRow(row string) *cellmerge.RowResult {
	if !o.p.contested[row] {
		return nil
	}
	return o.p.merge.Row(row)
}

// IsForced reports whether the merge applies a transaction in spite of its conflict.
func (o *Outcome) IsForced() bool { return o.Adoption == nil && len(o.p.merge.Forced) > 0 }

// MayBeCalled reports whether a contract writes the table of a row.
func (o *Outcome) MayBeCalled(row string) bool { return o.p.mayBeCalled(row) }

// CountRows returns the number of rows that a table has at a block.
func (o *Outcome) CountRows(b cellmerge.Block, name string) uint64 {
	prefix := key.TablePrefix(name)
	n, err := o.p.view(b).state.CountRange(o.p.ctx, prefix, key.PrefixEnd(prefix))
	o.p.fail(err)
	return n
}

// Claim is a transaction's write of a cell.
type Claim struct {
	cellmerge.Tx
	Row, Field string
}

func (p *planner) noteOverridden(row string, merged *cellmerge.RowResult, chosen map[string][]byte) {
	for field, v := range chosen {
		for _, a := range merged.Open[field] {
			if a.By != (cellmerge.Tx{}) && !value.Equal(a.Value, v) {
				p.overridden = append(p.overridden, Claim{a.By, row, field})
			}
		}
	}
}

// Overridden returns, in no order, the writes that the signer's choices replace. It leaves out those that
// are known to be neither a choice nor part of an atomic transaction, unless a whole row goes with them.
func (o *Outcome) Overridden() []Claim {
	p := o.p
	return slices.DeleteFunc(slices.Clone(p.overridden), func(c Claim) bool {
		isSingle := func(op *cellmerge.CellOp) bool {
			keepsRow := c.Field == cellmerge.Existence && op.Value != nil
			return op.Tx == c.Tx && op.Whole.IsZero() && !op.Chooses && !keepsRow && p.Open(p.Before(c.Tx), c.Row) == nil
		}
		return slices.ContainsFunc(p.Only(p.ours.ID, p.theirs.ID, c.Row), isSingle) ||
			slices.ContainsFunc(p.Only(p.theirs.ID, p.ours.ID, c.Row), isSingle)
	})
}

// Change is a decoded transaction that some block has applied.
type Change struct {
	cellmerge.Tx
	Body     *object.Transaction
	Ops      []operation.Op     // nil for a call and its revert; an edit lacks its generated columns
	Position cellmerge.Position // where it was first applied
	IsAtomic bool               // also for a member of a group, which only holds keep whole
	ByMerge  bool               // a merge has made it

	recordsVersion *bool // nil until it is needed
}

// RecordsVersion reports whether c writes to a migration tool's table of versions.
func (c *Change) RecordsVersion() bool {
	if c.recordsVersion == nil { // callers ask once for each row
		isRecord := func(op operation.Op) bool { return op.Code != operation.Define && migration.RecordsVersions(op.Table) }
		c.recordsVersion = new(slices.ContainsFunc(c.Ops, isRecord))
	}
	return *c.recordsVersion
}

// InOrder sorts changes so that each follows those that its author had seen, and removes duplicates.
func InOrder(changes []*Change) []*Change {
	slices.SortFunc(changes, func(a, b *Change) int { return a.Position.Compare(b.Position) })
	return slices.CompactFunc(changes, func(a, b *Change) bool { return a.Tx == b.Tx })
}

// Read returns a transaction, or nil if no block has applied it.
func (o *Outcome) Read(tx cellmerge.Tx) *Change {
	ops, body := o.p.operations(tx)
	return o.newChange(tx, body, ops)
}

func (o *Outcome) newChange(tx cellmerge.Tx, body *object.Transaction, ops []operation.Op) *Change {
	position, wasApplied := o.p.origin(tx)
	if !wasApplied {
		return nil
	}
	batch := o.p.batch(tx.Batch)
	isAtomic := ops == nil || body.Group() != "" || !groupHash(tx, batch, ops).IsZero() && droppedTables(ops) == nil
	for i := range ops {
		if op := &ops[i]; op.Code == operation.Put && op.SawRow {
			op.Fields = slices.DeleteFunc(op.Fields, func(f operation.Arg) bool { return o.isGenerated(op.Table, f.Name) })
		}
	}
	return &Change{Tx: tx, Body: body, Ops: ops, Position: position, IsAtomic: isAtomic, ByMerge: batch.ByMerge()}
}

// isGenerated reports whether a column is computed again after each merge, so that its value says nothing.
func (o *Outcome) isGenerated(tableName, field string) bool {
	_, ok := rowcodec.Lookup(o.p.schemaRow(o.p.ours, tableName), table.NoteField("generated."+field))
	return ok
}

// ReadOnlyIn returns, in no order, the transactions that are in effect at the first block and not at the
// second. If rows is not nil, it returns only those that operate on one of them.
func (o *Outcome) ReadOnlyIn(in, notIn cellmerge.Block, rows map[string]bool) (changes []*Change) {
	p := o.p
	isWanted := func(op operation.Op) bool { return rows[string(op.Key)] }
	p.eachRunOnlyIn(p.view(in), p.view(notIn), func(batch object.Hash, run object.Run) {
		p.eachTransaction(&p.chunks, p.batch(batch), run.First, run.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			matches := rows == nil
			if !matches {
				p.withOperations(tx, dict, func(ops []operation.Op) { matches = slices.ContainsFunc(ops, isWanted) })
			}
			if !matches || p.Lacks(in, id) {
				return
			}
			if c := o.newChange(id, tx, p.decode(tx, dict)); c != nil {
				changes = append(changes, c)
			}
		})
	})
	return changes
}

// EachOnlyIn calls fn for the transactions that ReadOnlyIn would return, batch by batch and in their order
// there. It keeps none of them, and the operations are valid until fn returns.
func (o *Outcome) EachOnlyIn(in, notIn cellmerge.Block, fn func(cellmerge.Tx, *object.Transaction, []operation.Op)) {
	p, runs := o.p, map[object.Hash][]object.Run{}
	p.eachRunOnlyIn(p.view(in), p.view(notIn), func(batch object.Hash, run object.Run) { runs[batch] = append(runs[batch], run) })
	visit := func(id cellmerge.Tx, tx *object.Transaction, dict any) {
		if p.Lacks(in, id) {
			return
		}
		if verdict, _ := p.verdict(p.view(in), id); verdict.Applied() && tx.IsOrdinary() && !p.Lacks(notIn, id) {
			p.withOperations(tx, dict, func(ops []operation.Op) { fn(id, tx, ops) })
		} else if c := o.Read(id); c != nil { // no block may have applied it, or it may count as a call
			fn(id, tx, c.Ops)
		}
	}
	for _, batch := range slices.SortedFunc(maps.Keys(runs), object.Hash.Compare) {
		for _, run := range runset.Union(runs[batch]) {
			p.eachTransaction(&p.chunks, p.batch(batch), run.First, run.Count, visit)
		}
	}
}

// FindUpdatedTables returns the tables of the computed UPDATE statements that the block in has, and notIn
// lacks. It keeps no transaction in memory.
func (o *Outcome) FindUpdatedTables(in, notIn cellmerge.Block) (map[string]bool, error) {
	p, tables := o.p, map[string]bool{}
	p.eachRunOnlyIn(p.view(in), p.view(notIn), func(batch object.Hash, run object.Run) {
		p.eachTransaction(&p.chunks, p.batch(batch), run.First, run.Count, func(_ cellmerge.Tx, tx *object.Transaction, _ any) {
			for _, u := range migration.ReadUpdates(tx.Extensions) {
				tables[u.Table] = true
			}
		})
	})
	return tables, o.Err()
}

// IsOrdinary reports whether the merge has read the new transactions of both sides, and all are ordinary.
func (o *Outcome) IsOrdinary() bool { return o.p.hasReadTarget && !o.p.hasMarks }

// ListReplaced returns, by batch, the transactions that were dropped in the block which first applied c. Its
// author has signed it in their place. It adds those that they have replaced in turn, as far as the history
// has been read.
func (o *Outcome) ListReplaced(c *Change) map[object.Hash][]object.Run {
	origins, replaced := &o.p.origins, map[object.Hash][]object.Run{}
	isSeen := map[object.Hash]bool{c.Position.Block: true}
	for blocks := []object.Hash{c.Position.Block}; len(blocks) > 0; blocks = blocks[1:] {
		for batch, runs := range origins.dropped[blocks[0]] {
			replaced[batch] = runset.Union(slices.Concat(replaced[batch], runs))
			for _, run := range origins.runs[batch] {
				if block := run.position.Block; !isSeen[block] {
					blocks, isSeen[block] = append(blocks, block), true
				}
			}
		}
	}
	return replaced
}

// ReadReplacements is like ReadOnlyIn, but returns only transactions that have replaced others.
func (o *Outcome) ReadReplacements(in, notIn cellmerge.Block) (changes []*Change) {
	p := o.p
	hasDecisions, err := conflicts.AnyStatus(p.ctx, p.view(in).state)
	if p.fail(err) || !hasDecisions {
		return nil
	}
	p.eachRunOnlyIn(p.view(in), p.view(notIn), func(batch object.Hash, run object.Run) {
		if at, wasApplied := p.origin(cellmerge.Tx{Batch: batch, Index: run.First}); !wasApplied || p.origins.dropped[at.Block] == nil {
			return
		}
		p.eachTransaction(&p.chunks, p.batch(batch), run.First, run.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			if c := o.newChange(id, tx, p.decode(tx, dict)); c != nil && !p.Lacks(in, id) {
				changes = append(changes, c)
			}
		})
	})
	return changes
}

// errEnough ends a count.
var errEnough = errors.New("enough")

// TargetHasMore reports whether the target has more than limit transactions that the source does not know.
func (o *Outcome) TargetHasMore(limit uint64) bool {
	count := uint64(0)
	err := branch.EachMissing(o.p.ctx, o.p.theirs.verdictTree, o.p.ours.verdictTree, func(e branch.BatchVerdicts) error {
		count += runset.Count(e.Runs)
		if count > limit {
			return errEnough
		}
		return nil
	})
	return errors.Is(err, errEnough) || o.p.fail(err)
}

// ContestedRows returns the rows that were merged by cell.
func (o *Outcome) ContestedRows() iter.Seq[string] { return maps.Keys(o.p.contested) }

// State returns the state at a block.
func (o *Outcome) State(b cellmerge.Block) state.Tree { return o.p.view(b).state }

// Fail keeps err for Err, and reports whether there is an error.
func (o *Outcome) Fail(err error) bool { return o.p.fail(err) }

func (p *planner) rowsOnSource(rows []*touchedRow) [][]byte {
	if p.IsReplay {
		return make([][]byte, len(rows))
	}
	return p.rowsAt(p.theirs.state, rows)
}
