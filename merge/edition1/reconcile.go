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

// A merge compares its two sides cell by cell with what they have in common, before any of the
// source's transactions runs: see Reconciler. What is common is the merge base, but for
// cells in open dispute, whose value does not take into account what was merged there: these
// have a base of their own, found by a walk that does not follow those merges.

// reconciling is a comparison under way.
type reconciling struct {
	*branch.Ledger
	target, source branch.Block
	with           *reconcile.Reconciler
	ids            []branch.TxID  // by number
	spans          []*branch.Span // that they are in, by number
	again          []branch.Span
	brought        []broughtTx                  // by the merge
	called         calledRows                   // that calls of contracts change
	open           []branch.Dispute             // of the target
	theirs         []branch.Dispute             // of the source
	passed         []conflictsv1.At             // of the source's disputes, what the target gets to know
	apart          map[string]map[string]*apart // by row and field
	common         *common
	wanted         map[conflictsv1.At][]conflictsv1.Cell // by a cell and a head that was left out there, what is left to decide
	says           bool                                  // the source has decided disputes since the common state
}

// apart is a cell with a history of its own.
type apart struct {
	without [2]map[object.Hash]bool // heads that the target's and the source's value leave out
	open    bool                    // in dispute on the source, with what the target does not know
	ours    []object.Hash           // heads of the target that the source has left out there
	left    []branch.LeftOut        // what is in open dispute there on the target
	out     []branch.LeftOut        // what is so on either side
	about   []branch.LeftOut        // what else disputes there have been about, as the target knows
}

// Merger compares the two sides of merges of edition 1.
type Merger struct{}

// Reconcile implements branch.Merger.
func (Merger) Reconcile(ctx context.Context, l *branch.Ledger, m branch.Sides) (*branch.Reconciled, error) {
	nodes, target, source, mode, spans, resolving := m.Nodes, m.Target, m.Source, m.Mode, m.Spans, m.Resolving
	r := &reconciling{
		Ledger: l, target: target, source: source, with: newReconciler(l.RuntimeOf(1)),
		apart: map[string]map[string]*apart{}, common: newCommon(l, nodes, target, source), wanted: map[conflictsv1.At][]conflictsv1.Cell{},
	}
	blocks, alone, err := r.common.blocks(ctx, [2]map[object.Hash]bool{})
	if err != nil {
		return nil, err
	}
	if err := l.CheckForeign(ctx, blocks, alone); err != nil {
		return nil, err
	}
	if err := r.gather(ctx, spans); err != nil {
		return nil, err
	}
	if err := r.findDisputes(ctx); err != nil {
		return nil, err
	}
	bases, err := r.common.bases(ctx)
	if err != nil {
		return nil, err
	}
	r.ids, r.spans = make([]branch.TxID, 0, len(r.brought)), make([]*branch.Span, 0, len(r.brought))
	r.with.Expect(len(r.brought))
	tell := func(s *branch.Span, index uint64, tx *object.Transaction, dict any) {
		r.ids, r.spans = append(r.ids, branch.TxID{Batch: s.Batch.ID, Index: index}), append(r.spans, s)
		basis, known := bases[s.Batch.Mark.Block]
		switch {
		case s.Again:
			basis = execution.BasisLeft
		case s.Partly || !known:
			basis = execution.BasisOther
		}
		r.with.Add(tx, dict, basis, s.Batch.ByMerge())
	}
	if err := branch.EachMerged(ctx, l.Chain, l.Runtime, r.again, tell); err != nil {
		return nil, err
	}
	for i := range r.brought {
		t := &r.brought[i]
		if t.apart {
			tell(t.span, t.index, &object.Transaction{Kind: object.TransactionCall}, nil) // it runs by itself
		} else {
			tell(t.span, t.index, t.tx, t.dict)
		}
	}
	out, err := r.decide(ctx, mode, spans, resolving)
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

// decide compares the rows that need it.
func (r *reconciling) decide(ctx context.Context, mode object.Mode, spans []branch.Span, resolving *branch.Resolving) (*branch.Reconciled, error) {
	if err := r.watchApart(ctx); err != nil {
		return nil, err
	}
	keys := r.with.Keys()
	ours, err := r.common.rowsAt(ctx, r.target, keys)
	if err != nil {
		return nil, err
	}
	sole, err := r.isSole(ctx, spans)
	if err != nil {
		return nil, err
	}
	doubtful := r.with.Doubt(ours, sole)
	base, err := r.common.rows(ctx, chosen(keys, doubtful), [2]map[object.Hash]bool{})
	if err != nil {
		return nil, err
	}
	questioned, expected := r.with.Question(base)
	theirs, err := r.common.expectedRows(ctx, chosen(keys, questioned), expected)
	if err != nil {
		return nil, err
	}
	contested := r.with.Contest(theirs)
	compared := chosen(keys, contested)
	rows := make([]execution.Compared, len(contested))
	for i, row := range contested {
		at, _ := slices.BinarySearch(doubtful, row)
		rows[i] = base[at]
		at, _ = slices.BinarySearch(questioned, row)
		rows[i].Ours, rows[i].Theirs, rows[i].Changes = ours[row], theirs[at], r.common.changes(ctx)
	}
	if err := r.setApart(ctx, compared, rows); err != nil {
		return nil, err
	}
	ask, err := r.asking(ctx, resolving, compared)
	if err != nil {
		return nil, err
	}
	rulings, disputes, err := r.with.Decide(rows, ask)
	if err != nil {
		return nil, err
	}
	out := &branch.Reconciled{
		Carried: r.with.Carried(mode == object.ModeTheirs), Source: r.source,
		Rulings: map[branch.TxID]*execution.Ruling{}, Disputes: map[branch.TxID][]conflictsv1.Cell{}, Said: map[conflictsv1.Cell][]branch.LeftOut{},
	}
	for i, ruling := range rulings {
		if ruling != nil {
			out.Rulings[r.ids[i]] = ruling
		}
	}
	for i := range r.again {
		switch x := rulings[i]; {
		case x == nil:
		case len(x.Effects) > 0:
			out.Again = append(out.Again, r.again[i])
		case len(x.Left) > 0:
			out.Kept = append(out.Kept, object.Selection{Batch: r.again[i].Batch.ID, First: r.again[i].First, Count: 1})
		}
	}
	return out, r.settle(ctx, keys, ours, mode == object.ModeOurs || mode == object.ModeTheirs, disputes, out)
}

// isSole says whether all that the source has decided since the common state is in the spans: the target
// has decided none of it by other ways, such as picks.
func (r *reconciling) isSole(ctx context.Context, spans []branch.Span) (bool, error) {
	base, err := r.common.single(ctx)
	if err != nil || base == nil {
		return false, err
	}
	var brought, since uint64
	for i := range spans {
		if spans[i].Merged && !spans[i].Again {
			brought += spans[i].Count
		}
	}
	err = branch.Missing(ctx, r.Chain.Account(*base), r.Chain.Account(r.source), func(e branch.AccountEntry) error {
		since += runset.Count(e.Runs)
		return nil
	})
	return brought == since, err
}

// chosen returns the keys at some places.
func chosen(keys [][]byte, places []int) [][]byte {
	out := make([][]byte, len(places))
	for i, at := range places {
		out[i] = keys[at]
	}
	return out
}

// asking returns how the target's merge logic is asked, nil if it has none.
func (r *reconciling) asking(ctx context.Context, resolving *branch.Resolving, rows [][]byte) (func(int, *execution.Conflict) (execution.Resolution, bool, error), error) {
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

// settle finds what the merge makes of disputes. Those between the two sides stay open, unless the merge says
// which side is right. The target's others are over where it now takes into account what they are about, and
// those of the source go on there, as far as anything is left to decide.
func (r *reconciling) settle(ctx context.Context, keys, ours [][]byte, says bool, disputes []execution.Disputed, out *branch.Reconciled) error {
	after, err := r.rowsAfter(keys, ours, out)
	if err != nil {
		return err
	}
	s := settling{r, out, says, map[conflictsv1.Cell]bool{}, map[string]bool{}, after}
	for _, d := range disputes {
		s.between(d)
	}
	for i := range r.open {
		d := &r.open[i]
		if s.cells[d.Cell()] || r.status(keys, d.Cell()) == execution.CellDisputed {
			continue
		}
		if err := s.ofTarget(ctx, d); err != nil {
			return err
		}
	}
	for _, p := range r.passed {
		if err := s.ofSource(ctx, p); err != nil {
			return err
		}
	}
	slices.SortFunc(out.Decided, conflictsv1.At.Compare)
	slices.SortFunc(out.Passed, conflictsv1.At.Compare)
	out.Decides = r.says || len(out.Decided)+len(out.Over) > 0 || slices.ContainsFunc(out.Passed, func(p conflictsv1.At) bool {
		return !slices.ContainsFunc(r.open, func(d branch.Dispute) bool { return d.Cell() == p.Cell })
	})
	return r.takeOver(ctx, keys, out)
}

// pass notes that a dispute goes on in some cells.
func pass(out *branch.Reconciled, left branch.LeftOut, cells []conflictsv1.Cell) {
	for _, c := range cells {
		out.Passed = append(out.Passed, conflictsv1.At{Cell: c, LeftOut: left})
	}
}

// rowsAfter returns what the merge makes of the rows that disputes are about, nil for none.
func (r *reconciling) rowsAfter(keys, ours [][]byte, out *branch.Reconciled) (map[string][]byte, error) {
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

// takeOver finds the decisions of the source that the target takes into account from now on.
func (r *reconciling) takeOver(ctx context.Context, keys [][]byte, out *branch.Reconciled) error {
	for row, cells := range r.apart {
		for field := range cells {
			c := conflictsv1.Cell{Key: row, Field: field}
			if r.status(keys, c) == execution.CellDisputed {
				continue
			}
			ours, err := conflictsv1.Look(ctx, c, r.common.state(r.target))
			if err != nil {
				return err
			}
			all, err := conflictsv1.Look(ctx, c, r.common.state(r.target), r.common.state(r.source))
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

func (r *reconciling) status(keys [][]byte, c conflictsv1.Cell) execution.CellStatus {
	row, _ := slices.BinarySearchFunc(keys, []byte(c.Key), bytes.Compare)
	return r.with.Status(row, c.Field)
}

// newReconciler returns a Reconciler for one merge, whose transactions a runtime reads.
func newReconciler(runtime branch.Runtime) *reconcile.Reconciler {
	return reconcile.New(runtime, table.RuntimeOf(1))
}
