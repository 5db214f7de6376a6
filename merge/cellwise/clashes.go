package cellwise

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// This file has the fast path for simple conflicts. When two people update the same column of a large table,
// nearly every row that both have changed is a "clash": each side has one transaction on the row, a single
// put, and that put gives each of its fields a new value that differs from the other side's value.
//
//	base:   ada {city: Oslo}
//	ours:   t1: put ada city=Bergen
//	theirs: t2: put ada city=Paris
//
// The outcome is known without package cellmerge: the row stays as it is, each field is in conflict between
// the two values, and t2 is excluded. So such rows are removed from p.contested. A row stays in that set if
// anything could change the outcome, such as a rule, a call or a list. The tests compare the two paths.

// clash is a row that may turn out to be a simple conflict between two puts: the source's only put on the
// row, and the target's put.
type clash struct {
	row    *touchedRow
	in     *incomingTx
	ours   cellmerge.Tx
	fields []value.Field // of the target's put; nil if the target did anything else

	base, theirs []byte            // the row in the merge base, and on the source if that has merged
	ruling       *execution.Ruling // nil until the clash is confirmed
}

// clashShare is the number of rows that a goroutine confirms at a time.
const clashShare = 1024

// findClashes moves rows from p.contested to p.clashes if their conflict is simple enough to need no
// cell-by-cell merge: each side has made a single put on the row (see [clash]).
func (p *planner) findClashes() {
	if len(p.contested) == 0 || !p.mayHaveClashes() {
		return
	}
	p.findSinglePuts()
	rows := slices.DeleteFunc(slices.Clone(p.sortedRows), func(row *touchedRow) bool { return row.clash == nil })
	if len(rows) == 0 || !p.readPutsAndBase(rows) {
		return
	}
	rows = slices.DeleteFunc(rows, func(row *touchedRow) bool { return row.clash.fields == nil })
	hasMerged := p.hasSourceMerged() // without merges, the source's rows follow from its transactions
	if hasMerged {
		for i, theirs := range p.rowsAt(p.theirs.state.WithoutFilling(), rows) {
			rows[i].clash.theirs = theirs
		}
	}
	if p.err != nil {
		return
	}

	shares := slices.Collect(slices.Chunk(rows, clashShare))
	p.clashRecords = make([][]state.Edit, len(shares))
	workers := p.ledger.Workers.Workers()
	results := make([][2]*derived.Records, max(workers, 1))
	for i := range results {
		results[i] = [...]*derived.Records{derived.NewRecords(p.ctx, p.ours.state), derived.NewRecords(p.ctx, p.theirs.state)}
	}
	p.fail(parallel.For(p.ctx, workers, len(shares), func(worker, i int) error {
		p.clashRecords[i] = p.confirmClashes(shares[i], results[worker], hasMerged)
		return cmp.Or(results[worker][0].Err(), results[worker][1].Err())
	}))

	p.clashes = make(map[branch.TxID]*execution.Ruling, len(rows))
	for _, row := range rows {
		if row.clash.ruling != nil {
			p.clashes[row.clash.in.Tx] = row.clash.ruling
			delete(p.contested, row.key)
		}
	}
	p.Bases(p.ours.ID, p.theirs.ID) // extends the horizon as cellmerge would
}

// readPutsAndBase calls readTargetPuts, and meanwhile reads rows from the merge base into their clashes.
func (p *planner) readPutsAndBase(rows []*touchedRow) bool {
	base := p.view(p.common[0].ID).state.WithoutFilling() // the executor will need the target's nodes again
	var reading errgroup.Group
	reading.Go(func() error {
		return base.GetMany(p.ctx, keysOf(rows), p.ledger.Workers.Workers(), func(i int, row []byte, _ bool) error {
			rows[i].clash.base = bytes.Clone(row) // or it would keep its whole leaf in memory
			return nil
		})
	})
	ok := p.readTargetPuts()
	return !p.fail(reading.Wait()) && ok
}

// confirmClashes gives a ruling to the clashes of rows that really are simple conflicts, and returns their
// conflict records. It changes nothing else, so that it can run for other rows at the same time.
func (p *planner) confirmClashes(rows []*touchedRow, results [2]*derived.Records, hasMerged bool) []state.Edit {
	records := make([]state.Edit, 0, 2*len(rows))
	for _, row := range rows {
		// Both paths give the same result, but only the long one lets the producer settle a row of aergo's
		// own tables.
		if p.Settle != nil && p.rules.RivalRows && !p.mayHaveRivals(row.key) {
			continue
		}
		c := row.clash
		p.withOperations(c.in.tx, c.in.dict, func(ops []operation.Op) {
			put := &ops[0]
			if c.isConfirmed(put, results) && (!hasMerged || leadsTo(put, c.base, c.theirs)) {
				records = c.appendRecords(records, put)
				c.ruling = &execution.Ruling{Wide: true, AllowsMisfits: p.allowsMisfits(), Exclusion: c.exclusion(put)}
			}
		})
	}
	return records
}

// hasSourceMerged reports whether a block that only the source has is a merge.
func (p *planner) hasSourceMerged() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.sourceOnly)), func(b ancestry.Block) bool { return !b.Absorbed.IsZero() })
}

// mayHaveClashes reports whether the merge may use the fast path for simple conflicts (see [clash]). That
// requires that nothing in the merge can resolve a conflict or make a transaction wait.
func (p *planner) mayHaveClashes() bool {
	if p.hasNoShortPath || p.Mode != object.ModeExclude || p.Resolving != nil || len(p.common) != 1 || len(p.reviews) > 0 {
		return false
	}
	base := p.view(p.common[0].ID)
	for _, b := range [...]*blockView{p.ours, p.theirs, base} {
		if b.hasIndex || len(b.statuses)+len(b.converted) > 0 || b.anyOpen && b != p.ours {
			return false
		}
	}
	return len(p.decided)+len(p.Holds) == 0 && !p.mayBeRefused() && !p.mayNeedMisfits()
}

// findSinglePuts gives a clash to each row in p.contested on which the source's only operation is one put,
// made by an author who had seen the merge base.
func (p *planner) findSinglePuts() {
	var slab []clash
	for i := range p.txs {
		in := &p.txs[i]
		if len(in.rows) != 1 || in.rows[0].opCount != 1 || in.isOmitted || in.span.Verdict != object.VerdictApplied {
			continue
		}
		if in.tx.Group() != "" { // the policy of holds must see its conflict
			continue
		}
		row := in.rows[0]
		isOpen := p.ours.anyOpen && p.conflicts.Row(row.key).Open != nil
		if p.contested[row.key] && !row.needsBase && !isOpen && key.Kind(row.key[0]) == key.KindRow && p.isEdit(in.Tx, row.key) {
			c := &allocate(&slab, 1)[0]
			c.row, c.in, row.clash = row, in, c
		}
	}
}

// isEdit reports whether tx was applied as an ordinary edit by its author, and not to resolve a conflict in
// row.
func (p *planner) isEdit(tx cellmerge.Tx, row string) bool {
	_, isDone := p.origin(tx)
	return isDone && !p.batch(tx.Batch).ByMerge() && p.Open(p.Before(tx), row) == nil
}

// readTargetPuts records, for each clash, the put operation that the target has made on its row since
// the two sides diverged, if the target has no other transaction on that row. It returns false if the
// target's new transactions include a contract call.
func (p *planner) readTargetPuts() bool {
	hasCall, chunks := false, &branch.ChunkReader{Chain: p.ledger.Chain}
	p.eachRunOnlyIn(p.ours, p.theirs, func(id object.Hash, run object.Run) {
		batch := p.batch(id)
		p.extendHorizon(p.header(batch.Mark.Block).TimeMillis)
		p.eachTransaction(chunks, batch, run.First, run.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			hasCall = hasCall || p.runsAgain(tx)
			p.withOperations(tx, dict, func(ops []operation.Op) {
				for i := range ops {
					row := p.touched[string(ops[i].Key)]
					if row != nil && row.clash != nil {
						row.clash.recordTargetOp(id, &ops[i], len(ops) == 1 && tx.Group() == "" && p.isEdit(id, row.key))
					}
				}
			})
		})
	})
	p.eachRunOnlyIn(p.theirs, p.ours, func(id object.Hash, _ object.Run) {
		p.extendHorizon(p.header(p.batch(id).Mark.Block).TimeMillis)
	})
	return !hasCall && p.err == nil
}

func (c *clash) recordTargetOp(tx cellmerge.Tx, op *operation.Op, isSingleEdit bool) {
	isFirst := c.ours == cellmerge.Tx{}
	c.ours, c.fields = tx, nil
	if !isFirst || !isSingleEdit || !isPlainPut(op) {
		return
	}
	for _, f := range op.Fields {
		c.fields = append(c.fields, value.Field{Name: f.Name, Enc: f.Value})
	}
}

// valueOf returns the value that the target's put gives a field, or nil.
func (c *clash) valueOf(field string) []byte {
	for _, f := range c.fields {
		if f.Name == field {
			return f.Enc
		}
	}
	return nil
}

func isPlainPut(op *operation.Op) bool {
	return op.Code == operation.Put && op.Flags == 0 && op.SawRow && len(op.Fields) > 0
}

// isConfirmed reports whether c really is a simple conflict: in each field that the source's put writes, the
// merge base, the target's put and the source's put have three different values, which no merge could
// combine. The argument results tells which values were computed by formulas, on the target and on the
// source.
func (c *clash) isConfirmed(put *operation.Op, results [2]*derived.Records) bool {
	if c.base == nil || !isPlainPut(put) {
		return false
	}
	isScalar := func(v []byte) bool { return !value.Absent(v) && value.KindOf(v) != value.KindList && !value.IsLong(v) }
	return !slices.ContainsFunc(put.Fields, func(f operation.Arg) bool {
		was, _ := rowcodec.Lookup(c.base, f.Name)
		ours, _ := rowcodec.Lookup(c.row.onTarget, f.Name)
		return !bytes.Equal(ours, c.valueOf(f.Name)) || !isScalar(ours) || !isScalar(f.Value) ||
			value.Equal(ours, f.Value) || value.Equal(ours, was) || value.Equal(f.Value, was) ||
			results[0].IsResult(put.Key, f.Name, ours) || results[1].IsResult(put.Key, f.Name, f.Value)
	})
}

// leadsTo reports whether put turns the row before into the row after.
func leadsTo(put *operation.Op, before, after []byte) bool {
	row, err := applyOp(put, before)
	return err == nil && bytes.Equal(row, after)
}

// appendRecords appends the records that mark each field of put, the source's operation, as an unresolved
// conflict.
func (c *clash) appendRecords(records []state.Edit, put *operation.Op) []state.Edit {
	first := len(records)
	for _, f := range put.Fields { // their names ascend
		cell := cellmerge.Cell{{Value: c.valueOf(f.Name), By: c.ours}, {Value: f.Value, By: c.in.Tx}}
		records = conflicts.AppendCell(records, len(records)-first, c.row.key, f.Name, cell)
	}
	return records
}

// exclusion returns the reason for which put, the source's operation, is excluded.
func (c *clash) exclusion(put *operation.Op) *object.Exclusion {
	field := put.Fields[0].Name
	return &object.Exclusion{
		Reason: object.ReasonFieldChanged, Key: []byte(c.row.key), Field: field, Found: operation.SeenHash(c.valueOf(field)),
	}
}
