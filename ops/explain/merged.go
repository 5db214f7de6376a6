package explain

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// maxMergedCells bounds the open cells that the report of a merge describes.
const maxMergedCells = 10

// UndecidedCounts counts the transactions that have unresolved conflicts after a merge: either they are held
// back as a whole, or the branch shows another value than theirs.
type UndecidedCounts struct {
	Fresh     uint64 // left undecided by this merge
	Inherited uint64 // already undecided on the source
	Before    uint64 // already undecided on the target, although the source has applied them
}

// MergeBlocks holds the blocks of a merge: the target's head before and after it, and the source. After may
// equal Before or Source.
type MergeBlocks struct {
	Before, Source, After branch.Block
	Forms                 exchange.FormDescriber
}

// Report adds to m the cells that the merge leaves open, and the target's transactions that the merge has
// undone. It reads only the open cells that the merge has changed, or that the exclusions in m name.
func (g MergeBlocks) Report(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) (UndecidedCounts, error) {
	if !editions.Of(l.Edition).CellMerge { // the exclusions tell all
		return UndecidedCounts{Fresh: uint64(len(m.Excluded)), Inherited: m.Inherited, Before: uint64(len(m.Overruled))}, nil
	}
	if err := g.reportAnswers(ctx, l, m); err != nil {
		return UndecidedCounts{}, err
	}
	first, err := g.findFirstConflicts(ctx, l)
	if err != nil {
		return UndecidedCounts{}, err
	}
	if first != nil {
		return first.report(ctx, l, g, m)
	}
	return g.compareRecords(ctx, l, m)
}

// CountRows sets m.Rows, unless the merge is too large for that, or the clone lacks some of the rows.
func (g MergeBlocks) CountRows(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) {
	if size, err := l.State(g.After).Count(ctx); err != nil || !query.IsCheapToCount(m.Applied, size) {
		return
	}
	if rows, err := query.CountRows(ctx, l, g.Before, g.After); err == nil {
		m.Rows = &rows
	}
}

// compareRecords is the general case of [MergeBlocks.Report]: it compares the conflict records of the merge's
// source, of the target before the merge, and of the merge block.
func (g MergeBlocks) compareRecords(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) (UndecidedCounts, error) {
	var u UndecidedCounts
	rows, err := conflicts.Differing(ctx, l.State(g.Before), l.State(g.After))
	if err != nil {
		return u, err
	}
	overruled := map[exchange.TxID]bool{}
	for _, x := range m.Overruled {
		overruled[x.Transaction] = true
	}
	changed, err := conflicts.DifferingStatuses(ctx, l.State(g.Before), l.State(g.After), nil)
	if err != nil {
		return u, err
	}
	named := slices.Clone(changed)
	for _, x := range slices.Concat(m.Excluded, m.Overruled) {
		named = append(named, cellmerge.Tx(x.Transaction))
	}
	blocking, err := blockingRows(ctx, l, named, g.Before, g.Source, g.After)
	if err != nil {
		return u, err
	}
	rows = slices.Concat(rows, blocking, rowsOf(m.Excluded), rowsOf(m.Overruled))
	slices.Sort(rows)
	rows = slices.Compact(rows)

	after, err := readRecordsOf(ctx, l, g.After, rows, listedValues)
	if err != nil {
		return u, err
	}
	markDecided(m, func(tx exchange.TxID) bool { return after.Against(tx) != nil })
	if len(after.Cells)+len(after.Standings)+len(changed) == 0 {
		return u, nil
	}
	before, err := readRecordsOf(ctx, l, g.Before, rows, listedValues)
	if err != nil {
		return u, err
	}
	source, err := readRecordsOf(ctx, l, g.Source, rows, listedValues)
	if err != nil {
		return u, err
	}

	concerned := map[exchange.TxID]bool{}
	for tx, cells := range after.byTx {
		isOld := len(before.Against(tx)) >= len(cells)
		concerned[tx] = !isOld || overruled[tx]
		switch {
		case !concerned[tx]:
		case isOld:
			u.Before++
		case source.Against(tx) != nil:
			u.Inherited++
		default:
			u.Fresh++
		}
	}
	cells := slices.DeleteFunc(slices.Clone(after.Cells), func(o *OpenRecord) bool {
		return o.Row == "" || !slices.ContainsFunc(o.Others, func(x Option) bool { return concerned[x.Tx] })
	})
	if cells, err = withoutFollowers(ctx, l, g.After, cells); err != nil {
		return u, err
	}
	m.CellCount = uint64(len(cells))
	if m.Cells, err = g.describeWithRows(ctx, l, cells[:min(len(cells), maxMergedCells)]); err != nil {
		return u, err
	}
	return u, g.reportGivenUp(ctx, l, changed, m)
}

// markDecided sets Decided on each exclusion of m whose transaction is no longer in an unresolved conflict,
// according to isOpen. It also removes such transactions from m.Overruled.
func markDecided(m *exchange.MergeResult, isOpen func(exchange.TxID) bool) {
	isDecided := func(x exchange.Exclusion) bool { return x.Table != "" && !isOpen(x.Transaction) }
	m.Overruled = slices.DeleteFunc(m.Overruled, isDecided)
	for i := range m.Excluded {
		m.Excluded[i].Decided = isDecided(m.Excluded[i])
	}
}

// describeWithRows is like Describe, for conflict records that were read without their table rows. It reads
// these rows first.
func (g MergeBlocks) describeWithRows(ctx context.Context, l *branch.Ledger, cells []*OpenRecord) ([]exchange.OpenCell, error) {
	var rows []string
	for _, o := range cells {
		rows = append(rows, o.Row)
	}
	records, err := RecordsOf(ctx, l, g.After, rows...)
	if err != nil {
		return nil, err
	}
	var complete []*OpenRecord
	for _, o := range cells {
		complete = append(complete, records.Cell(o.Row, o.Field))
	}
	return Describe(ctx, l, g.Forms, g.After, complete)
}

// rowsOf returns the state keys of the rows that exclusions name.
func rowsOf(list []exchange.Exclusion) (rows []string) {
	for _, x := range list {
		row, err := rowkey.Schema(x.Table)
		if len(x.Key) > 0 {
			row, err = rowkey.Row(x.Table, x.Key...)
		}
		if err == nil { // an error means that the exclusion names no table
			rows = append(rows, string(row))
		}
	}
	return rows
}

// reportGivenUp adds to m the transactions that the target had and that a user has rejected in resolving a
// conflict. changed lists the transactions whose statuses the merge has changed.
func (g MergeBlocks) reportGivenUp(ctx context.Context, l *branch.Ledger, changed []cellmerge.Tx, m *exchange.MergeResult) error {
	d, onTarget := newDescriber(ctx, l, g.After), verdictsAt(l, g.Before)
	reverts := repeatedRevertFinder{MergeBlocks: g, chunks: branch.ChunkReader{Chain: l.Chain}}
	before, after := conflicts.Cached(l.State(g.Before)), conflicts.Cached(l.State(g.After))
	var writers []*Writer
	for _, id := range changed {
		was, errBefore := conflicts.StatusOf(ctx, before, id)
		is, errAfter := conflicts.StatusOf(ctx, after, id)
		if err := cmp.Or(errBefore, errAfter); err != nil {
			return err
		}
		tx := exchange.TxID(id)
		isKnown := func(c exchange.Claim) bool { return c.By != nil && c.By.Transaction == tx }
		if is.Said != cellmerge.GivenUp || was.IsAbsent || was.Said == cellmerge.GivenUp && !is.IsAbsent ||
			slices.ContainsFunc(m.TakenBack, isKnown) {
			continue
		}
		if has, err := onTarget.has(ctx, tx); err != nil {
			return err
		} else if !has {
			continue
		}
		if isRepeated, err := reverts.isRepeated(ctx, tx); err != nil {
			return err
		} else if isRepeated && is.IsAbsent {
			continue
		}
		c, err := d.describeClaim(ctx, nil, Option{Tx: tx, Waits: true})
		if err != nil {
			return err
		}
		if is.IsAbsent {
			m.TakenBack = append(m.TakenBack, c)
		} else {
			m.Staying = append(m.Staying, c)
		}
		if c.By != nil {
			writers = append(writers, c.By)
		}
	}
	return d.setCommits(ctx, writers)
}

// verdictReader reads the verdict tree of a block, and caches the verdicts by batch.
type verdictReader struct {
	ledger  *branch.Ledger
	block   branch.Block
	byBatch map[object.Hash][]object.Run
}

func verdictsAt(l *branch.Ledger, b branch.Block) verdictReader {
	return verdictReader{l, b, map[object.Hash][]object.Run{}}
}

// has reports whether the verdict tree has a verdict for tx.
func (v verdictReader) has(ctx context.Context, tx exchange.TxID) (bool, error) {
	runs, known := v.byBatch[tx.Batch]
	if !known && tx != (exchange.TxID{}) {
		batch, err := v.ledger.Batch(ctx, tx.Batch)
		if err != nil {
			return true, ignoreMissing(err) // the batch predates the shallow clone, so both sides have it
		}
		if runs, err = v.ledger.Verdicts(v.block).Runs(ctx, batch.Mark.Height, batch.ID); err != nil {
			return false, err
		}
		v.byBatch[tx.Batch] = runs
	}
	_, has := runset.VerdictOf(runs, tx.Index)
	return has, nil
}

// ReportPush adds the remote's open cells to m, the result of a push, if the result's block is available
// locally. The push has already succeeded, so errors are ignored.
func ReportPush(ctx context.Context, r *plumbing.Repository, head object.Hash, hasFollowed bool, m *exchange.MergeResult, remerge Remerge) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return
	}
	after, err := l.Block(ctx, m.Block)
	if err != nil {
		return
	}
	pushed, err := l.Block(ctx, head)
	if err != nil {
		return
	}
	g := MergeBlocks{Before: after, Source: pushed, After: after, Forms: r.Opts.Forms}
	switch {
	case m.FastForward && len(m.Bases) == 1:
		g.Before, err = l.Block(ctx, m.Bases[0])
	case after.Absorbed == pushed.ID && !m.UpToDate:
		g.Before, err = l.Block(ctx, after.Parent)
	}
	if err != nil {
		return
	}
	if g.Before.ID != after.ID {
		g.CountRows(ctx, l, m)
	}
	if hasFollowed {
		_, _ = MergeBlocks{Before: pushed, Source: after, After: after, Forms: r.Opts.Forms}.Report(ctx, l, m)
	}
	_, _ = g.Report(ctx, l, m)
	if g.Before.ID != after.ID && (after.MergeMode == object.ModeOurs || after.MergeMode == object.ModeTheirs) {
		_ = g.ReportChosenSide(ctx, l, m, remerge)
	}
}
