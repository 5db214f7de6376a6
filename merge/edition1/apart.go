package edition1

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflictsv1"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

func newCellHistory() *cellHistory { return &cellHistory{without: [2]map[object.Hash]bool{{}, {}}} }

// findDisputes finds the cells that have an unresolved conflict (a dispute) on either side, and the
// transactions that the target has excluded and the source applies.
func (r *comparison) findDisputes(ctx context.Context) (err error) {
	if r.open, err = conflictsv1.List(ctx, r.common.state(r.target)); err != nil {
		return err
	}
	theirs, err := conflictsv1.List(ctx, r.common.state(r.source))
	if err != nil {
		return err
	}
	_, alone, err := r.common.mergeBases(ctx, [2]map[object.Hash]bool{})
	if err != nil {
		return err
	}
	before, err := r.common.edition0Disputes(ctx, alone)
	if err != nil {
		return err
	}
	theirs = r.called.filterOut(append(theirs, before...))
	r.theirs = theirs
	r.open = r.called.filterOut(r.open)
	for side, list := range [][]branch.Dispute{r.open, theirs} {
		for i := range list {
			r.reconciler.Watch(list[i].Key)
			c := r.cell(list[i].Cell())
			list[i].AddHeads(c.without[side])
			c.out = append(c.out, list[i].Left...)
			if side == 0 {
				c.left = list[i].Left
			}
		}
	}
	if err := r.findDecisions(ctx); err != nil {
		return err
	}
	inheritRowHeads(r.apart)
	for i := range theirs {
		d := &theirs[i]
		c := r.cell(d.Cell())
		for _, left := range d.Left {
			known, err := r.common.includes(ctx, r.target, c.without[0], left.Head)
			if err != nil {
				return err
			}
			if known {
				c.ours, c.about = append(c.ours, left.Head), append(c.about, left)
				continue
			}
			c.open = true
			r.passed = append(r.passed, conflictsv1.CellTx{Cell: d.Cell(), ExcludedTx: left})
		}
	}
	return r.findRetries(ctx)
}

// findDecisions finds the cells in which either side has resolved a conflict since the merge base. If a row
// as a whole is in conflict, the search uses a separate merge base for that row.
func (r *comparison) findDecisions(ctx context.Context) error {
	rows := map[string][2]map[object.Hash]bool{"": {}} // the empty key stands for all rows
	for row, cells := range r.apart {
		if whole := cells[""]; whole != nil {
			rows[row] = whole.without
		}
	}
	for row, without := range rows {
		blocks, _, err := r.common.mergeBases(ctx, without)
		if err != nil {
			return err
		}
		for _, at := range blocks {
			b, err := r.Chain.Block(ctx, at.ID)
			if err != nil {
				return err
			}
			for _, side := range []branch.Block{r.target, r.source} {
				cells, err := conflictsv1.DecidedSince(ctx, r.common.state(b), r.common.state(side))
				if err != nil {
					return err
				}
				for _, c := range cells {
					if (row == "" || row == c.Key) && !r.called.has(c.Key) {
						r.cell(c)
						r.reconciler.Watch([]byte(c.Key))
					}
				}
			}
		}
	}
	return nil
}

func (r *comparison) cell(at conflictsv1.Cell) *cellHistory { return cellIn(r.apart, at) }

// cellIn returns the entry of rows for a cell, creating it if necessary.
func cellIn(rows map[string]map[string]*cellHistory, at conflictsv1.Cell) *cellHistory {
	if rows[at.Key] == nil {
		rows[at.Key] = map[string]*cellHistory{}
	}
	if rows[at.Key][at.Field] == nil {
		rows[at.Key][at.Field] = newCellHistory()
	}
	return rows[at.Key][at.Field]
}

// findRetries adds to r.again the transactions that the target has left out and the source has applied.
func (r *comparison) findRetries(ctx context.Context) error {
	seen := map[branch.TxID]bool{}
	for i := range r.open {
		for _, left := range r.open[i].Left {
			id := branch.TxID{Batch: left.Batch, Index: left.Index}
			if seen[id] {
				continue
			}
			seen[id] = true
			batch, err := r.Batch(ctx, id.Batch)
			if err != nil {
				return err
			}
			var verdicts [2]object.Verdict
			decided := true
			for i, side := range []branch.Block{r.target, r.source} {
				runs, err := r.Chain.Verdicts(side).Runs(ctx, batch.Mark.Height, id.Batch)
				if err != nil {
					return err
				}
				verdict, ok := runset.VerdictOf(runs, id.Index)
				verdicts[i], decided = verdict, decided && ok
			}
			if decided && verdicts[0].Explained() && verdicts[1].Applied() {
				r.again = append(r.again, branch.Span{
					Batch: batch, Order: 1, First: id.Index, Count: 1, Merged: true, Again: true, Partly: verdicts[1] != object.VerdictApplied,
				})
			}
		}
	}
	return nil
}

// watchCrissCross handles a merge with several merge bases, by having the reconciler compare the rows that
// the source has changed since these bases. Several bases mean that the sides have merged each other, and
// they may have got different results.
func (r *comparison) watchCrissCross(ctx context.Context) error {
	blocks, _, err := r.common.mergeBases(ctx, [2]map[object.Hash]bool{})
	if err != nil || len(blocks) < 2 {
		return err
	}
	for _, at := range blocks {
		b, err := r.Chain.Block(ctx, at.ID)
		if err != nil {
			return err
		}
		err = state.Diff(ctx, r.common.state(b), r.common.state(r.source), func(k, _, _ []byte) error {
			if kind := key.Kind(k[0]); (kind == key.KindRow || kind == key.KindSchema) && !r.called.has(string(k)) {
				r.reconciler.Watch(k)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// inheritRowHeads copies cellHistory.without from each whole row to the row's cells. That field lists the
// branch heads that were merged without taking their value. If a merge did not take a head's version of a
// row, it did not take that head's version of the row's cells either.
func inheritRowHeads(rows map[string]map[string]*cellHistory) {
	for _, cells := range rows {
		for _, c := range cells {
			if row := cells[""]; row != nil {
				maps.Copy(c.without[0], row.without[0])
				maps.Copy(c.without[1], row.without[1])
			}
		}
	}
}

// setCellBases fills rows[i].Apart with the base values of the cells that need a merge base of their own (see
// [cellHistory]).
func (r *comparison) setCellBases(ctx context.Context, keys [][]byte, rows []execution.RowVersions) error {
	type cellRef struct {
		row   int
		field string
		cell  *cellHistory
	}
	groups := map[string][]cellRef{}
	for i, k := range keys {
		for field, c := range r.apart[string(k)] {
			id := ancestry.SetKey(c.without[0]) + "/" + ancestry.SetKey(c.without[1])
			groups[id] = append(groups[id], cellRef{i, field, c})
		}
	}
	for _, group := range groups {
		slices.SortFunc(group, func(a, b cellRef) int { return a.row - b.row })
		var wanted [][]byte
		at := make([]int, len(group))
		for i, p := range group {
			if i == 0 || p.row != group[i-1].row {
				wanted = append(wanted, keys[p.row])
			}
			at[i] = len(wanted) - 1
		}
		base, err := r.common.baseRows(ctx, wanted, group[0].cell.without)
		if err != nil {
			return err
		}
		for i, p := range group {
			row, b, cells := &rows[p.row], base[at[i]], r.apart[string(keys[p.row])]
			if row.Apart == nil {
				row.Apart = map[string]execution.CellBase{}
			}
			if p.field == "" { // the row's other fields use the same base
				maps.DeleteFunc(row.Apart, func(field string, _ execution.CellBase) bool { return cells[field] == nil })
			}
			if row.Apart[p.field], err = r.cellBase(ctx, conflictsv1.Cell{Key: string(keys[p.row]), Field: p.field}, p.cell, b); err != nil {
				return err
			}
			for field, clash := range b.Apart {
				if p.field == "" && cells[field] == nil {
					row.Apart[field] = clash
				}
			}
		}
	}
	return nil
}

// cellBase returns the version of a cell against which the merge compares both sides. base holds the cell's
// row in the state that both sides have had in common for this cell.
func (r *comparison) cellBase(
	ctx context.Context, at conflictsv1.Cell, c *cellHistory, base execution.RowVersions,
) (out execution.CellBase, err error) {
	_, clashed := base.Apart[at.Field]
	out = execution.CellBase{Base: base.Base, Clashed: clashed, Open: c.open, Left: len(c.without[0]) > 0}
	if !c.open {
		field, heads := at.Field, c.ours
		if row := r.apart[at.Key][""]; row != nil && len(row.ours) > 0 {
			field, heads = "", slices.Concat(row.ours, heads) // the whole row is in dispute
		}
		if out.Open, err = r.matchesExcludedHead(ctx, []byte(at.Key), field, heads); err != nil {
			return out, err
		}
	}
	ours, err := conflictsv1.Lookup(ctx, at, r.common.state(r.target))
	if err != nil {
		return out, err
	}
	theirs, err := conflictsv1.Lookup(ctx, at, r.common.state(r.source))
	if err != nil || len(ours.Said)+len(theirs.Said) == 0 {
		return out, err
	}
	blocks, _, err := r.common.mergeBases(ctx, c.without)
	if err != nil {
		return out, err
	}
	before, err := r.common.recordsAt(ctx, at, blocks)
	c.about = slices.Concat(c.about, theirs.Said, before.Open, ours.Said)
	if err != nil {
		return out, err
	}
	row, err := r.common.recordsAt(ctx, at.Row(), blocks)
	out.Decided, out.Kept = theirs.HasMore(before), len(before.Open)+len(row.Open) > 0 && ours.HasMore(before)
	if err == nil && out.Decided && out.Left {
		if blocks, _, err = r.common.mergeBases(ctx, [2]map[object.Hash]bool{}); err == nil {
			before, err = r.common.recordsAt(ctx, at, blocks)
		}
		out.Known = !theirs.HasMore(before)
	}
	return out, err
}

// matchesExcludedHead reports whether the target's value of a cell equals the cell's value in any block of
// heads. The source has merged these blocks, but has not taken their value of the cell. If the values are
// equal, the conflict remains unresolved, and the source's value does not decide it.
func (r *comparison) matchesExcludedHead(ctx context.Context, row []byte, field string, heads []object.Hash) (bool, error) {
	rows, err := r.common.rowsAt(ctx, r.target, [][]byte{row})
	if err != nil {
		return false, err
	}
	for _, head := range heads {
		if head.IsZero() {
			continue
		}
		b, err := r.Chain.Block(ctx, head)
		if err != nil {
			return false, err
		}
		if same, err := r.common.sameCell(ctx, b, rows[0], row, field); err != nil || same {
			return same, err
		}
	}
	return false, nil
}

// passUnknownHeads handles a cell c whose conflict stays unresolved on the target. The source may have merged
// other branches' heads, but excluded the values that these heads have in c. passUnknownHeads adds such heads
// to the target's record of the conflict. Otherwise, once the source is merged, the excluded values would
// count as merged too.
func (r *comparison) passUnknownHeads(ctx context.Context, c conflictsv1.Cell, out *branch.Reconciliation) error {
	for i := range r.theirs {
		if at := r.theirs[i].Cell(); at != c && at != c.Row() {
			continue
		}
		for _, left := range r.theirs[i].Left {
			known, err := r.common.includes(ctx, r.target, r.cell(c).without[0], left.Head)
			if err != nil {
				return err
			}
			if !known {
				passDispute(out, left, []conflictsv1.Cell{c})
			}
		}
	}
	return nil
}

// excludedTxAt returns the transaction that the merge records as excluded for the conflict in cell c. It
// chooses the first of these that exists:
//
//   - the transaction that produced the source's value, which d names;
//   - a transaction from an earlier conflict in the same row;
//   - the merge's last transaction, preferably on the same row. This case occurs after cherry-picks and
//     reverts on both sides.
//
// The boolean is false if the merge has no transactions.
func (r *comparison) excludedTxAt(c conflictsv1.Cell, d execution.DisputedCell) (branch.DisputedTx, bool) {
	left := branch.DisputedTx{Head: r.source.ID}
	name := func(number int) (branch.DisputedTx, bool) {
		left.Batch, left.Index = r.ids[number].Batch, r.ids[number].Index
		return left, true
	}
	if d.Number >= 0 {
		return name(d.Number)
	}
	for _, field := range append([]string{c.Field}, slices.Sorted(maps.Keys(r.apart[c.Key]))...) {
		at := r.apart[c.Key][field]
		if at == nil || len(at.about)+len(at.left) == 0 {
			continue
		}
		about := slices.Concat(at.about, at.left)
		left.Batch, left.Index = about[len(about)-1].Batch, about[len(about)-1].Index
		return left, true
	}
	switch {
	case d.Beside >= 0:
		return name(d.Beside)
	case len(r.ids) > 0:
		return name(len(r.ids) - 1)
	}
	return left, false
}

// remainingCells returns the cells in which the merged row still conflicts with the excluded transaction p.
func (r *comparison) remainingCells(ctx context.Context, p conflictsv1.CellTx, rowsAfter map[string][]byte) ([]conflictsv1.Cell, error) {
	if p.Head.IsZero() {
		return []conflictsv1.Cell{p.Cell}, nil
	}
	id := conflictsv1.CellTx{Cell: p.Cell, ExcludedTx: branch.DisputedTx{Head: p.Head}}
	if open, found := r.remaining[id]; found {
		return open, nil
	}
	at := r.cell(p.Cell)
	left := slices.DeleteFunc(slices.SortedFunc(slices.Values(at.out), branch.DisputedTx.Compare), func(l branch.DisputedTx) bool {
		return l.Head != p.Head || l.Batch.IsZero() || slices.Contains(r.ids, branch.TxID{Batch: l.Batch, Index: l.Index}) // this merge runs it
	})
	open, err := r.common.unresolvedCells(ctx, p.Cell, rowsAfter[p.Cell.Key], p.Head, slices.Compact(left), at.without)
	r.remaining[id] = open
	return open, err
}

// disputeUpdate computes the merge's changes to the dispute records; see updateDisputes.
type disputeUpdate struct {
	*comparison
	out         *branch.Reconciliation
	choosesSide bool // the merge chooses a side
	cells       map[conflictsv1.Cell]bool
	rows        map[string]bool   // the rows that contain cells, the new disputes
	after       map[string][]byte // merged rows
}

// addNew records a conflict that this merge has found between the source and the target.
func (s *disputeUpdate) addNew(d execution.DisputedCell) {
	c := conflictsv1.Cell{Key: string(d.Key), Field: d.Field}
	left, named := s.excludedTxAt(c, d)
	if !named {
		return
	}
	s.cells[c], s.rows[c.Key] = true, true
	p, out := conflictsv1.CellTx{Cell: c, ExcludedTx: left}, s.out
	switch {
	case s.choosesSide:
		out.Decided = append(out.Decided, p)
	case d.Number < len(s.again) && (d.Number < 0 || len(out.Rulings[s.ids[d.Number]].Effects) == 0): // it is not in the block
		out.Passed = append(out.Passed, p)
	default:
		out.Disputes[s.ids[d.Number]] = append(out.Disputes[s.ids[d.Number]], c)
	}
}

// updateTarget updates a conflict that is already unresolved on the target: it ends the conflict, lets it
// continue, or moves it to other cells.
func (s *disputeUpdate) updateTarget(ctx context.Context, d *branch.Dispute) error {
	continues := false
	for _, left := range d.Left {
		p := conflictsv1.CellTx{Cell: d.Cell(), ExcludedTx: left}
		var open []conflictsv1.Cell
		known, err := s.common.includes(ctx, s.source, s.cell(p.Cell).without[1], left.Head)
		if err == nil && !known {
			open, err = s.remainingCells(ctx, p, s.after)
		}
		if err != nil {
			return err
		}
		if slices.Contains(open, p.Cell) {
			continues = true
			continue
		}
		s.out.Over = append(s.out.Over, p)
		for c := range s.cells { // the dispute moves to the fields of a row that exists again
			if d.Field == "" && !s.choosesSide && c.Key == p.Cell.Key && c.Field != "" && !slices.Contains(open, c) {
				open = append(open, c)
			}
		}
		passDispute(s.out, left, open)
	}
	if !continues {
		return nil
	}
	return s.passUnknownHeads(ctx, d.Cell(), s.out)
}

// updateSource copies a conflict of the merge's source to the target, for the cells in which the conflict is
// still unresolved.
func (s *disputeUpdate) updateSource(ctx context.Context, p conflictsv1.CellTx) error {
	between := s.cells[p.Cell] || s.cells[p.Cell.Row()] || p.Cell.Field == "" && s.rows[p.Cell.Key]
	if between && s.choosesSide {
		return nil
	}
	open, err := []conflictsv1.Cell{p.Cell}, error(nil)
	if !between {
		open, err = s.remainingCells(ctx, p, s.after)
	}
	passDispute(s.out, p.ExcludedTx, open)
	return err
}
