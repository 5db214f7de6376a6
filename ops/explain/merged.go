package explain

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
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
	Opened                conflicts.Known // may be zero
}

// Report adds to m the cells that the merge leaves open, and the target's transactions that the merge has
// undone. It reads only the open cells that the merge has changed, or that the exclusions in m name.
func (g MergeBlocks) Report(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) (UndecidedCounts, error) {
	if err := g.reportAnswers(ctx, l, m); err != nil {
		return UndecidedCounts{}, err
	}
	if err := g.reportBackfills(ctx, l, m); err != nil && !plumbing.IsLacking(err) {
		return UndecidedCounts{}, err
	}
	if err := ignoreMissing(g.reportSettled(ctx, l, m)); err != nil {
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
	overruled := lists.Set(m.Overruled, func(x exchange.Exclusion) exchange.TxID { return x.Transaction })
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
	if cells, err = GroupsAt(ctx, l, g.After).Fold(cells); err != nil {
		return u, err
	}
	m.CellCount = uint64(len(cells))
	if m.Cells, err = g.describeWithRows(ctx, l, cells[:min(len(cells), maxMergedCells)]); err != nil {
		return u, err
	}
	return u, g.reportTakenBack(ctx, l, changed, m)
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
	rows := lists.Map(cells, func(o *OpenRecord) string { return o.Row })
	records, err := RecordsOf(ctx, l, g.After, rows...)
	if err != nil {
		return nil, err
	}
	var complete []*OpenRecord
	for _, o := range cells {
		whole := records.Cell(o.Row, o.Field)
		if o.Others != nil { // o has the groups, and whole the values
			whole.Others = slices.Concat(
				slices.DeleteFunc(whole.Others, func(x Option) bool { return x.Waits }),
				slices.DeleteFunc(slices.Clone(o.Others), func(x Option) bool { return !x.Waits }))
		}
		complete = append(complete, whole)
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

// ReportTakenBack adds to m the transactions that g.Before had applied, and that wait or are given up at
// g.After.
func (g MergeBlocks) ReportTakenBack(ctx context.Context, l *branch.Ledger, m *exchange.MergeResult) error {
	changed, err := conflicts.DifferingStatuses(ctx, l.State(g.Before), l.State(g.After), nil)
	if err != nil {
		return err
	}
	return g.reportTakenBack(ctx, l, changed, m)
}

// reportTakenBack implements ReportTakenBack. changed lists the transactions whose statuses differ.
func (g MergeBlocks) reportTakenBack(ctx context.Context, l *branch.Ledger, changed []cellmerge.Tx, m *exchange.MergeResult) error {
	onTarget, isKnown := query.VerdictsAt(l, g.Before), TransactionsOf(slices.Concat(m.TakenBack, m.Suspended))
	reverts := repeatedRevertFinder{MergeBlocks: g, chunks: branch.ChunkReader{Chain: l.Chain}}
	before, after := conflicts.Cached(l.State(g.Before)), conflicts.Cached(l.State(g.After))
	byList := map[*[]exchange.Claim][]exchange.TxID{}
	for _, id := range changed {
		was, errBefore := conflicts.StatusOf(ctx, before, id)
		is, errAfter := conflicts.StatusOf(ctx, after, id)
		if err := cmp.Or(errBefore, errAfter); err != nil {
			return err
		}
		tx := exchange.TxID(id)
		isGivenUp := is.Said == cellmerge.GivenUp && (is.IsAbsent || was.Said != cellmerge.GivenUp)
		isSuspended := is.Waits() && !is.EndsByEdit
		if was.IsAbsent || isKnown[tx] || !isGivenUp && !isSuspended {
			continue
		}
		has, err := hasVerdict(ctx, onTarget, tx)
		if err != nil {
			return err
		}
		if !has {
			continue
		}
		isRepeated, err := reverts.isRepeated(ctx, tx)
		if err != nil {
			return err
		}

		switch {
		case isSuspended:
			byList[&m.Suspended] = append(byList[&m.Suspended], tx)
		case !is.IsAbsent:
			byList[&m.Staying] = append(byList[&m.Staying], tx)
		case !isRepeated:
			byList[&m.TakenBack] = append(byList[&m.TakenBack], tx)
		}
	}

	for list, txs := range byList {
		claims, err := DescribeTransactions(ctx, l, g.After, txs)
		if err != nil {
			return err
		}
		*list = append(*list, claims...)
	}
	return nil
}

// TransactionsOf returns the set of the claims' transactions.
func TransactionsOf(claims []exchange.Claim) map[exchange.TxID]bool {
	txs := map[exchange.TxID]bool{}
	for _, c := range claims {
		if c.By != nil {
			txs[c.By.Transaction] = true
		}
	}
	return txs
}

// hasVerdict reports whether the block of v has a verdict for tx.
func hasVerdict(ctx context.Context, v query.VerdictReader, tx exchange.TxID) (bool, error) {
	if tx == (exchange.TxID{}) {
		return false, nil
	}
	runs, err := v.Runs(ctx, tx.Batch)
	if err != nil {
		return true, ignoreMissing(err) // the batch predates the shallow clone, so both sides have it
	}
	_, has := runset.VerdictOf(runs, tx.Index)
	return has, nil
}

// HasAbsorbed reports whether a merge block has merged source, or a block that the merge has made on top of
// it.
func HasAbsorbed(ctx context.Context, l *branch.Ledger, merge, source branch.Block) bool {
	if merge.Absorbed == source.ID || merge.Absorbed.IsZero() {
		return merge.Absorbed == source.ID
	}
	absorbed, err := l.Block(ctx, merge.Absorbed)
	return err == nil && absorbed.Parent == source.ID
}

// ReportPush adds the remote's open cells to m, the result of a push, if the result's block is available
// locally. The push has already succeeded, so errors are ignored.
func ReportPush(ctx context.Context, r *plumbing.Repository, head object.Hash, hasFollowed bool, m *exchange.MergeResult, remerge Remerge) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return
	}
	after, pushed, err := l.BlockPair(ctx, m.Block, head)
	if err != nil {
		return
	}
	g := MergeBlocks{Before: after, Source: pushed, After: after, Forms: r.Opts.Forms}
	switch {
	case m.FastForward && len(m.Bases) == 1:
		g.Before, err = l.Block(ctx, m.Bases[0])
	case !m.UpToDate && HasAbsorbed(ctx, l, after, pushed):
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
