package cellwise

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/internal/lists"
	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/table"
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
// anything could change the outcome, such as a call or a list. A table's rules cannot, since they judge only
// changes. The tests compare the two paths.

// findClashes moves rows from p.contested to p.clashes if their conflict is simple enough to need no
// cell-by-cell merge: each side has made a single put on the row.
func (p *planner) findClashes() {
	if len(p.contested) == 0 || !p.mayHaveClashes() {
		return
	}
	puts := p.findSinglePuts()
	if len(puts) == 0 {
		return
	}
	p.readTarget()
	for side := range 2 { // the horizon is extended as cellmerge would
		p.eachRunOnlyIn(p.side(side), p.side(1-side), func(id object.Hash, _ object.Run) {
			p.extendHorizon(p.header(p.batch(id).Mark.Block).TimeMillis)
		})
	}
	if p.targetHasCalls || p.err != nil {
		return
	}
	puts = slices.DeleteFunc(puts, func(in *incomingTx) bool {
		row := in.rows[0]
		// Both paths give the same result, but only the long one lets the producer settle a row of aergo's
		// own tables.
		isSettled := p.Settle != nil && p.rules.RivalRows && !p.mayHaveRivals(row.key)
		return isSettled || row.ours == nil || row.ours.fields == nil || !p.isEdit(row.ours.Tx, row)
	})
	rows := lists.Map(puts, func(in *incomingTx) *touchedRow { return in.rows[0] })
	base, theirs := p.rowsAt(p.view(p.common[0].ID).state.WithoutFilling(), rows), [][]byte(nil)
	if p.hasSourceMerged() { // without merges, the source's rows follow from its transactions
		theirs = p.rowsAt(p.theirs.state.WithoutFilling(), rows)
	}

	rulings, workers := make([]execution.Ruling, len(puts)), max(p.ledger.Workers.Workers(), 1)
	shares := make([][]conflicts.OpenCell, workers)
	p.fail(parallel.For(p.ctx, workers, workers, func(_, share int) error {
		results := [...]*derived.Records{derived.NewRecords(p.ctx, p.ours.state), derived.NewRecords(p.ctx, p.theirs.state)}
		from, to := share*len(puts)/workers, (share+1)*len(puts)/workers
		cells := make([]conflicts.OpenCell, 0, to-from)
		for i := from; i < to; i++ {
			p.withOperations(puts[i].tx, puts[i].dict, func(ops []operation.Op) {
				put, row := &ops[0], rows[i]
				if !row.isClash(put, base[i], results) || theirs != nil && !leadsTo(put, base[i], theirs[i]) {
					return
				}
				for _, f := range put.Fields { // their names ascend
					cell := cellmerge.Cell{{Value: row.ours.written(f.Name), By: row.ours.Tx}, {Value: f.Value, By: puts[i].Tx}}
					cells = append(cells, conflicts.OpenCell{Row: row.key, Field: f.Name, Cell: cell})
				}
				rulings[i] = execution.Ruling{Wide: true, AllowsMisfits: p.allowsMisfits(), Exclusion: row.explainClash(put)}
			})
		}
		shares[share] = cells
		return cmp.Or(results[0].Err(), results[1].Err())
	}))

	var group sync.WaitGroup
	group.Go(func() {
		p.clashCells = slices.Concat(shares...)
		for i := range p.clashCells {
			delete(p.contested, p.clashCells[i].Row)
		}
	})
	p.clashes = make(map[branch.TxID]*execution.Ruling, len(puts))
	for i, in := range puts {
		if rulings[i].Exclusion != nil {
			p.clashes[in.Tx], in.needsNoTrial = &rulings[i], true
		}
	}
	group.Wait()
	p.Bases(p.ours.ID, p.theirs.ID)
}

// hasSourceMerged reports whether a block that only the source has is a merge.
func (p *planner) hasSourceMerged() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.sourceOnly)), func(b ancestry.Block) bool { return !b.Absorbed.IsZero() })
}

// mayHaveClashes reports whether the merge may use the fast path for simple conflicts. That requires that
// nothing in the merge can resolve a conflict or make its transaction wait.
func (p *planner) mayHaveClashes() bool {
	return p.Mode == object.ModeExclude && len(p.Holds) == 0 && p.mergesOnlyCells() &&
		(p.rules.SchemaCells || !p.mayBeRefused()) // earlier editions have not compared the schemas
}

// mergesOnlyCells reports whether no merge logic, schema, call or earlier decision has a say in the merge.
func (p *planner) mergesOnlyCells() bool {
	if p.hasNoShortPath || p.Resolving != nil || len(p.common) != 1 || len(p.reviews)+len(p.decided) > 0 {
		return false
	}
	return !p.ours.hasDecisions() && p.theirs.isClean() && p.view(p.common[0].ID).isClean() && !p.hasCalls && !p.mayNeedMisfits()
}

// findSinglePuts returns, in key order, the incoming edits that are alone on a contested row, and whose
// authors had seen the merge base.
func (p *planner) findSinglePuts() (puts []*incomingTx) {
	for i := range p.txs {
		in := &p.txs[i]
		if !in.isAlone() || in.tx.Group() != "" { // the policy of holds must see the conflict of a group
			continue
		}
		row := in.rows[0]
		isOpen := p.ours.anyOpen && p.conflicts.Row(row.key).Open != nil
		if (row.isOverwritten() || p.contested[row.key]) && !row.needsBase && !isOpen && p.isEdit(in.Tx, row) {
			puts = append(puts, in)
		}
	}
	slices.SortFunc(puts, func(a, b *incomingTx) int { return strings.Compare(a.rows[0].key, b.rows[0].key) })
	return puts
}

// isEdit reports whether tx was applied as an ordinary edit by its author, and not to resolve a conflict in
// row.
func (p *planner) isEdit(tx cellmerge.Tx, row *touchedRow) bool {
	if row.isUnread { // the sides have never had a conflict
		return !p.batch(tx.Batch).ByMerge()
	}
	_, isDone := p.origin(tx)
	return isDone && !p.batch(tx.Batch).ByMerge() && p.Open(p.Before(tx), row.key) == nil
}

func isPlainPut(op *operation.Op) bool {
	return op.Code == operation.Put && op.Flags == 0 && op.SawRow && len(op.Fields) > 0
}

// isClash reports whether the source's put really is a simple conflict: in each of its fields, the row base
// of the merge base, the target's put and the source's put have three different values, which no merge could
// combine. The argument results tells which values were computed by formulas, on the target and on the
// source.
func (row *touchedRow) isClash(put *operation.Op, base []byte, results [2]*derived.Records) bool {
	if base == nil || !isPlainPut(put) || put.Table == table.ContractTable {
		return false
	}
	isScalar := func(v []byte) bool { return !value.Absent(v) && value.KindOf(v) != value.KindList && !value.IsLong(v) }
	return !slices.ContainsFunc(put.Fields, func(f operation.Arg) bool {
		was, _ := rowcodec.Lookup(base, f.Name)
		shown, _ := rowcodec.Lookup(row.onTarget, f.Name)
		ours := row.ours.written(f.Name)
		return !row.isUnread && !bytes.Equal(ours, shown) || !isScalar(ours) || !isScalar(f.Value) ||
			value.Equal(ours, f.Value) || value.Equal(ours, was) || value.Equal(f.Value, was) ||
			results[0].IsResult(put.Key, f.Name, ours) || results[1].IsResult(put.Key, f.Name, f.Value)
	})
}

// leadsTo reports whether put turns the row before into the row after.
func leadsTo(put *operation.Op, before, after []byte) bool {
	row, err := applyOp(put, before)
	return err == nil && bytes.Equal(row, after)
}

// explainClash returns the reason for which put, the source's operation, is excluded.
func (row *touchedRow) explainClash(put *operation.Op) *object.Exclusion {
	field := put.Fields[0].Name
	found := operation.SeenHash(row.ours.written(field))
	return &object.Exclusion{Reason: object.ReasonFieldChanged, Key: []byte(row.key), Field: field, Found: found}
}
