package edition1

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/conflictsv1"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/reconcile"
)

// A merge compares its two sides with their common state cell by cell, before any of the source's
// transactions runs (see reconcile.Reconciler). The common state is the merge base, except for cells with an
// unresolved conflict (an open dispute). Such a cell does not reflect the earlier merges whose value for it
// was excluded. So it has a merge base of its own, found by a walk that does not follow these merges.

// comparison is the state of one call of Reconcile.
type comparison struct {
	*branch.Ledger
	target, source branch.Block
	reconciler     *reconcile.Reconciler
	ids            []branch.TxID  // by transaction number
	spans          []*branch.Span // span of each transaction, by number
	again          []branch.Span
	incoming       []incomingTx
	called         calledRows
	open           []branch.Dispute                   // the target's open disputes
	theirs         []branch.Dispute                   // the source's open disputes
	passed         []conflictsv1.CellTx               // disputes of the source that are new to the target
	apart          map[string]map[string]*cellHistory // cells with a base of their own, by row and field
	common         *baseFinder
	remaining      map[conflictsv1.CellTx][]conflictsv1.Cell // cache of remainingCells, by cell and head
}

// cellHistory describes a cell that cannot be compared with the ordinary merge base, because the cell has an
// unresolved conflict or had one earlier.
type cellHistory struct {
	without [2]map[object.Hash]bool // heads that the target's and the source's value do not reflect
	open    bool                    // the source disputes the cell with a head that the target lacks
	ours    []object.Hash           // heads of the target that the source has left out
	left    []branch.DisputedTx     // transactions in open dispute on the target
	out     []branch.DisputedTx     // transactions in open dispute on either side
	about   []branch.DisputedTx     // transactions of other disputes on the cell
}

// Merger compares the two sides of merges of edition 1.
type Merger struct{}

// Reconcile implements branch.Merger.
func (Merger) Reconcile(ctx context.Context, l *branch.Ledger, m branch.Sides) (*branch.Reconciliation, error) {
	nodes, target, source, mode, spans, resolving := m.Nodes, m.Target, m.Source, m.Mode, m.Spans, m.Resolving
	r := &comparison{
		Ledger: l, target: target, source: source, reconciler: newReconciler(l.RuntimeOf(1)),
		apart: map[string]map[string]*cellHistory{}, common: newBaseFinder(l, nodes, target, source),
		remaining: map[conflictsv1.CellTx][]conflictsv1.Cell{},
	}
	blocks, alone, err := r.common.mergeBases(ctx, [2]map[object.Hash]bool{})
	if err != nil {
		return nil, err
	}
	if err := l.CheckForeign(ctx, blocks, alone); err != nil {
		return nil, err
	}
	if err := r.readIncoming(ctx, spans); err != nil {
		return nil, err
	}
	if err := r.findDisputes(ctx); err != nil {
		return nil, err
	}
	bases, err := r.common.authorBases(ctx)
	if err != nil {
		return nil, err
	}
	r.ids, r.spans = make([]branch.TxID, 0, len(r.incoming)), make([]*branch.Span, 0, len(r.incoming))
	r.reconciler.Expect(len(r.incoming))
	addTx := func(s *branch.Span, index uint64, tx *object.Transaction, dict any) {
		r.ids, r.spans = append(r.ids, branch.TxID{Batch: s.Batch.ID, Index: index}), append(r.spans, s)
		basis, known := bases[s.Batch.Mark.Block]
		switch {
		case s.Again:
			basis = execution.BasisLeft
		case s.Partly || !known:
			basis = execution.BasisOther
		}
		r.reconciler.Add(tx, dict, basis, s.Batch.ByMerge())
	}
	if err := branch.EachMerged(ctx, l.Chain, l.Runtime, r.again, addTx); err != nil {
		return nil, err
	}
	for i := range r.incoming {
		t := &r.incoming[i]
		if t.skipsComparison {
			addTx(t.span, t.index, &object.Transaction{Kind: object.TransactionCall}, nil) // the transaction runs by its preconditions
		} else {
			addTx(t.span, t.index, t.tx, t.dict)
		}
	}
	out, err := r.compareRows(ctx, mode, spans, resolving)
	if err != nil {
		return nil, err
	}
	for i := range spans {
		if spans[i].RunsMerged() {
			spans[i].Reconciled = out
		}
	}
	for i := range out.Again {
		out.Again[i].Reconciled = out
	}
	return out, nil
}

// compareRows compares the two sides of a merge in the rows that may conflict. It returns the outcome of each
// of the source's transactions, and the changes to the records of unresolved conflicts.
func (r *comparison) compareRows(
	ctx context.Context, mode object.Mode, spans []branch.Span, resolving *branch.ResolverSession,
) (*branch.Reconciliation, error) {
	if err := r.watchCrissCross(ctx); err != nil {
		return nil, err
	}
	keys := r.reconciler.Keys()
	ours, err := r.common.rowsAt(ctx, r.target, keys)
	if err != nil {
		return nil, err
	}
	sole, err := r.bringsAll(ctx, spans)
	if err != nil {
		return nil, err
	}
	doubtful := r.reconciler.Doubt(ours, sole)
	base, err := r.common.baseRows(ctx, keysAt(keys, doubtful), [2]map[object.Hash]bool{})
	if err != nil {
		return nil, err
	}
	questioned, expected := r.reconciler.Question(base)
	theirs, err := r.common.expectedRows(ctx, keysAt(keys, questioned), expected)
	if err != nil {
		return nil, err
	}
	contested := r.reconciler.Contest(theirs)
	compared := keysAt(keys, contested)
	rows := make([]execution.RowVersions, len(contested))
	for i, row := range contested {
		at, _ := slices.BinarySearch(doubtful, row)
		rows[i] = base[at]
		at, _ = slices.BinarySearch(questioned, row)
		rows[i].Ours, rows[i].Theirs, rows[i].Changes = ours[row], theirs[at], r.common.changes(ctx)
	}
	if err := r.setCellBases(ctx, compared, rows); err != nil {
		return nil, err
	}
	ask, err := r.resolverFunc(ctx, resolving, compared)
	if err != nil {
		return nil, err
	}
	rulings, disputes, err := r.reconciler.Decide(rows, ask)
	if err != nil {
		return nil, err
	}
	out := &branch.Reconciliation{
		Carried: r.reconciler.Carried(mode == object.ModeTheirs), Source: r.source,
		Rulings: map[branch.TxID]*execution.Ruling{}, Disputes: map[branch.TxID][]conflictsv1.Cell{},
		Said: map[conflictsv1.Cell][]branch.DisputedTx{},
	}
	for i, ruling := range rulings {
		if ruling != nil {
			out.Rulings[r.ids[i]] = ruling
		}
	}
	for i := range r.again {
		if rulings[i] != nil && len(rulings[i].Effects) > 0 {
			out.Again = append(out.Again, r.again[i])
		}
	}
	return out, r.updateDisputes(ctx, keys, ours, mode == object.ModeOurs || mode == object.ModeTheirs, disputes, out)
}

// bringsAll reports whether spans has all transactions that the source has decided since the merge base. If
// so, the target has not received any of them in another way, such as a cherry-pick.
func (r *comparison) bringsAll(ctx context.Context, spans []branch.Span) (bool, error) {
	base, err := r.common.singleBase(ctx)
	if err != nil || base == nil {
		return false, err
	}
	var brought, since uint64
	for i := range spans {
		if spans[i].Merged && !spans[i].Again {
			brought += spans[i].Count
		}
	}
	err = branch.EachMissing(ctx, r.Chain.Verdicts(*base), r.Chain.Verdicts(r.source), func(e branch.BatchVerdicts) error {
		since += runset.Count(e.Runs)
		return nil
	})
	return brought == since, err
}

// keysAt returns the keys with the given indices.
func keysAt(keys [][]byte, indices []int) [][]byte {
	out := make([][]byte, len(indices))
	for i, at := range indices {
		out[i] = keys[at]
	}
	return out
}

// resolverFunc returns the function that asks the target's merge logic, or nil if it has none.
func (r *comparison) resolverFunc(
	ctx context.Context, resolving *branch.ResolverSession, rows [][]byte,
) (func(int, *execution.Conflict) (execution.Resolution, bool, error), error) {
	if resolving == nil {
		return nil, nil
	}
	times := map[string]map[string]uint64{}
	if resolving.Logic.NeedsTimes() {
		contested := make(map[string]bool, len(rows))
		for _, k := range rows {
			contested[string(k)] = true
		}
		if err := r.LastChanges(ctx, r.target, r.source, contested, times); err != nil {
			return nil, err
		}
	}
	schemas := map[string][]byte{}
	return func(number int, c *execution.Conflict) (execution.Resolution, bool, error) {
		schema, known := schemas[c.Table]
		if !known {
			k, err := key.Schema(c.Table)
			if err != nil {
				return execution.Resolution{}, false, err
			}
			if schema, _, err = r.common.state(r.target).Get(ctx, k); err != nil {
				return execution.Resolution{}, false, err
			}
			schemas[c.Table] = schema
		}
		c.Schema = schema
		s := r.spans[number]
		c.Author, c.TimeMillis = resolving.Author(&s.Batch), s.Batch.TimeMillis
		changed := times[string(key.RowFromEncoded(c.Table, c.Tuple))]
		c.OursMillis = max(changed[c.Field], changed[""])
		answer, err := resolving.Logic.Resolve(c)
		return answer, err == nil && !answer.Unruled, err
	}, nil
}

// updateDisputes computes the merge's changes to the records of disputes, which are the conflicts of edition
// 1. New disputes between the two branches stay open, unless the merge prefers one branch. A dispute of the
// target ends if the target now shows the effects of the dispute's transactions. A dispute of the source is
// copied to the target if any part of it is still undecided.
func (r *comparison) updateDisputes(
	ctx context.Context, keys, ours [][]byte, choosesSide bool, disputes []execution.DisputedCell, out *branch.Reconciliation,
) error {
	after, err := r.rowsAfter(keys, ours, out)
	if err != nil {
		return err
	}
	s := disputeUpdate{r, out, choosesSide, map[conflictsv1.Cell]bool{}, map[string]bool{}, after}
	for _, d := range disputes {
		s.addNew(d)
	}
	for i := range r.open {
		d := &r.open[i]
		if s.cells[d.Cell()] || r.status(keys, d.Cell()) == execution.CellDisputed {
			continue
		}
		if err := s.updateTarget(ctx, d); err != nil {
			return err
		}
	}
	for _, p := range r.passed {
		if err := s.updateSource(ctx, p); err != nil {
			return err
		}
	}
	slices.SortFunc(out.Decided, conflictsv1.CellTx.Compare)
	slices.SortFunc(out.Passed, conflictsv1.CellTx.Compare)
	return r.adoptDecisions(ctx, keys, out)
}

// passDispute records in out that the conflict about an excluded transaction, the argument left, stays
// unresolved in the given cells after the merge.
func passDispute(out *branch.Reconciliation, left branch.DisputedTx, cells []conflictsv1.Cell) {
	for _, c := range cells {
		out.Passed = append(out.Passed, conflictsv1.CellTx{Cell: c, ExcludedTx: left})
	}
}

// rowsAfter returns the merged values of the rows with disputes, nil for absent ones.
func (r *comparison) rowsAfter(keys, ours [][]byte, out *branch.Reconciliation) (map[string][]byte, error) {
	rows := map[string][]byte{}
	for i, k := range keys {
		if r.apart[string(k)] != nil {
			rows[string(k)] = ours[i]
		}
	}
	if len(rows) == 0 {
		return rows, nil
	}
	effects := slices.Clone(out.Carried)
	for _, id := range r.ids {
		if x := out.Rulings[id]; x != nil {
			effects = append(effects, x.Effects...)
		}
	}
	for i := range effects {
		e := &effects[i]
		row, about := rows[string(e.Key)]
		if !about {
			continue
		}
		row, exists, err := r.Runtime.Apply(row, row != nil, e)
		if err != nil && !errors.Is(err, execution.ErrEffect) {
			return nil, err
		}
		if !exists {
			row = nil
		}
		rows[string(e.Key)] = row
	}
	return rows, nil
}

// adoptDecisions finds the conflict resolutions that the source has recorded and the target lacks, and adds
// them to out.Said. It skips cells that stay in dispute.
func (r *comparison) adoptDecisions(ctx context.Context, keys [][]byte, out *branch.Reconciliation) error {
	for row, cells := range r.apart {
		for field := range cells {
			c := conflictsv1.Cell{Key: row, Field: field}
			if r.status(keys, c) == execution.CellDisputed {
				continue
			}
			ours, err := conflictsv1.Lookup(ctx, c, r.common.state(r.target))
			if err != nil {
				return err
			}
			all, err := conflictsv1.Lookup(ctx, c, r.common.state(r.target), r.common.state(r.source))
			if err != nil {
				return err
			}
			if all.HasMore(ours) {
				out.Said[c] = all.Said
			}
		}
	}
	return nil
}

func (r *comparison) status(keys [][]byte, c conflictsv1.Cell) execution.CellStatus {
	row, _ := slices.BinarySearchFunc(keys, []byte(c.Key), bytes.Compare)
	return r.reconciler.Status(row, c.Field)
}

// newReconciler returns a Reconciler for one merge, which decodes transactions with runtime.
func newReconciler(runtime branch.Runtime) *reconcile.Reconciler {
	return reconcile.New(runtime, table.RuntimeOf(1))
}
