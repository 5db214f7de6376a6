package cellwise

import (
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/operation"
)

// A window is a planner for the rows in one span of keys. A transaction's other rows are nil in it. A row
// that it contests is only kept: the planner of the whole merge decides about it.
type window struct {
	*planner
	sieve *sieve
	keys  state.Span
	from  []*piece // for each of txs
}

// readWindow returns a window with the transactions that have passed so far. The rows of the others are
// contested in it.
func (s *sieve) readWindow(p *planner, keys state.Span) *window {
	w := &window{sieve: s, keys: keys, planner: &planner{
		history: p.history, Sides: p.Sides, ours: p.ours, theirs: p.theirs, common: p.common, sourceOnly: p.sourceOnly,
		conflicts: p.conflicts, undecidedCount: p.undecidedCount, contested: map[string]bool{},
	}}
	count := 0
	for i := range s.pieces {
		if s.pieces[i].overlaps(keys) {
			count += int(s.pieces[i].count)
		}
	}
	w.reserve(min(count, s.window+s.window/samplesPerWindow))
	isInside := func(op operation.Op) bool { return isWithin(op.Key, keys) }
	p.eachWithin(s.pieces, keys, func(c *piece, in *incomingTx, ops []operation.Op) {
		if !c.markOf(in.Tx).hasPassed() {
			for i := range ops {
				if isInside(ops[i]) {
					w.contested[w.touch(ops[i].Key).key] = true
				}
			}
			return
		}
		if !slices.ContainsFunc(ops, isInside) {
			return
		}
		if !isWithin(c.least, keys) || !isWithin(c.greatest, keys) {
			in.tx = detach(in.tx)
		}
		w.addIncoming(in, ops, keys)
		w.from = append(w.from, c)
	})
	return w
}

// keepIf contests the rows for which isKept holds.
func (w *window) keepIf(isKept func(*touchedRow) bool) {
	for _, row := range w.sortedRows {
		if !w.contested[row.key] && isKept(row) {
			w.contested[row.key] = true
		}
	}
}

// listPlain returns the rows that are not contested, and for which isWanted holds.
func (w *window) listPlain(isWanted func(*touchedRow) bool) (rows []*touchedRow) {
	return lists.Filter(w.sortedRows, func(row *touchedRow) bool { return isWanted(row) && !w.contested[row.key] })
}

// siftWindow marks the transactions on one of keys.
func (s *sieve) siftWindow(p *planner, keys state.Span) {
	w := s.readWindow(p, keys)
	if len(s.kept) > 0 {
		w.keepIf(func(row *touchedRow) bool { return s.kept[row.key] })
	}
	w.contestReplacedRows()
	if s.joins {
		w.meetTarget(p.targetPieces)
		w.joinSides(s.defined)
	}
	w.applyPlain()
	if s.hasCalls { // see deleteIfPlain
		w.keepIf(func(row *touchedRow) bool { return row.isDeleted })
	}
	w.contestOutdated()
	w.keepHiddenChanges()
	s.unaccounted = append(s.unaccounted, w.findUnaccounted(keys)...)
	if w.rules.SchemaCells {
		w.keepRowsOfCalls()
		w.keepReferences()
	}
	w.try()
	w.markTransactions()
	clear(w.ours.rows) // or these caches would come to hold all windows
	clear(w.theirs.rows)
}

// keepHiddenChanges is contestHiddenChanges for a window. That also reads the batches that only other windows
// need, so all rows in these are kept.
func (w *window) keepHiddenChanges() {
	if len(w.sieve.opaque) == 0 {
		return
	}
	candidates := lists.Map(w.listPlain(func(row *touchedRow) bool { return row.isWritten }), func(row *touchedRow) string { return row.key })
	if len(candidates) == 0 {
		return
	}
	blocks, isRead := w.opaqueBlocks(candidates), map[object.Hash]bool{}
	for _, b := range blocks {
		w.sieve.opaqueBlocks[b.ID] = b
	}
	for _, batch := range w.batchesOf(blocks) {
		isRead[batch.ID] = true
	}

	others := slices.DeleteFunc(slices.Clone(w.sieve.opaque), func(c piece) bool { return isRead[c.batch.ID] })
	w.eachWithin(others, w.keys, func(_ *piece, _ *incomingTx, ops []operation.Op) {
		for i := range ops {
			if row := w.findRow(string(ops[i].Key)); row != nil && row.isWritten {
				w.contested[row.key] = true
			}
		}
	})
	own := slices.DeleteFunc(slices.Clone(w.sieve.opaque), func(c piece) bool { return !isRead[c.batch.ID] })
	w.eachWithin(own, w.keys, func(c *piece, in *incomingTx, ops []operation.Op) { w.contestHiddenBy(&c.batch, in.Tx, ops) })
}

// tableOf returns the table of a row that an operation names. The decoder has checked its key.
func tableOf(row string) string {
	_, name, _, _ := key.Split([]byte(row))
	return name
}

// keepRowsOfCalls keeps the rows that contestRowsOfCalls may contest.
func (w *window) keepRowsOfCalls() {
	s := w.sieve
	if !s.mayCallAll && len(s.callable) == 0 {
		return
	}
	rows := w.listPlain(func(row *touchedRow) bool {
		return row.onTarget != nil && (s.mayCallAll || s.callable[tableOf(row.key)])
	})
	for i, base := range w.rowsAt(w.view(w.common[0].ID).state.WithoutFilling(), rows) {
		if base == nil {
			w.contested[rows[i].key] = true
		}
	}
}

// keepReferences keeps the rows in which findStaleReferences may find a stale reference: one to a row that
// the target has replaced. Any other candidate only makes it read the target's history, so one will do.
func (w *window) keepReferences() {
	s, v := w.sieve, &referenceReview{rules: w.sieve.foreignKeys}
	needsAny := func() bool { return !s.hasReference || len(w.Holds) > 0 } // see planner.Only for holds
	if len(v.rules) == 0 || !needsAny() && len(s.replaced) == 0 {
		return
	}
	isKept := func(to string) bool {
		isCandidate := (needsAny() || s.replaced[to]) && w.showDifferentRows(to)
		s.hasReference = s.hasReference || isCandidate
		return isCandidate
	}
	rows := w.listPlain(func(row *touchedRow) bool { return v.rules[tableOf(row.key)] != nil })
	for i, theirs := range w.rowsAt(w.theirs.state.WithoutFilling(), rows) {
		w.addReferencesIn(v, 1, rows[i].key, theirs, isKept)
	}
	for _, r := range v.candidates {
		w.contested[r.from] = true
	}
}

// try runs the transactions whose outcome depends on one row of this window alone, which saves the trial from
// reading that row again. It keeps the rows of those that are refused, and marks the others as untried.
func (w *window) try() {
	isShared := map[*touchedRow]bool{}
	for i := range w.txs {
		for _, row := range w.txs[i].rows {
			if len(w.txs[i].rows) > 1 {
				isShared[row] = true
			}
		}
	}

	overlay := branch.NewOverlay(w.ctx, w.ledger.Runtime, w.ours.state).WithBlock(w.Next)
	for i := 0; i < len(w.txs) && w.err == nil; i++ {
		in := &w.txs[i]
		row := in.rows[0]
		if in.needsNoTrial {
			continue
		}
		if len(w.sieve.tried) == 0 || isShared[row] || !w.sieve.tried[tableOf(row.key)] {
			*w.from[i].markOf(in.Tx) |= markUntried
			continue
		}
		if w.contested[row.key] {
			continue
		}
		overlay.Load(row.key, row.onTarget)
		out, err := overlay.WithAuthor(in.span.Batch.Actor(), w.Directory).Run(in.span, in.Index, in.tx, in.dict, row.opCount > 1)
		if w.fail(err) {
			return
		}
		if out.Exclusion != nil {
			w.contested[row.key] = true
		}
		if row.opCount == 1 {
			overlay.Forget(row.key)
		}
	}
}

// markTransactions hands the window's findings to the sieve. It counts down each row's opCount.
func (w *window) markTransactions() {
	for i := range w.txs {
		in, c := &w.txs[i], w.from[i]
		m := c.markOf(in.Tx)
		for _, row := range in.rows {
			if row != nil {
				row.opCount--
			}
		}
		for _, row := range in.rows {
			if row == nil {
				continue
			}
			if w.contested[row.key] {
				*m |= markKept
				continue
			}
			if row.opCount > 0 {
				*m |= markFollowed
			}
			if in.overwritesInGroup(row) {
				c.overwrites[in.Index-c.first]++
			}
			w.sieve.hasPlainDeletion = w.sieve.hasPlainDeletion || row.isDeleted
		}
	}
}

// eachPassedWindow calls fn with windows that together have the rows that have passed. Their values are not
// read yet.
func (p *planner) eachPassedWindow(fn func(w *window)) {
	for i := 0; p.sieve != nil && i < len(p.sieve.windows) && p.err == nil; i++ {
		fn(p.sieve.readWindow(p, p.sieve.windows[i]))
	}
}

// load reads the rows that are not contested, and drops the others from sortedRows.
func (w *window) load() {
	w.sortedRows = w.listPlain(func(*touchedRow) bool { return true })
	w.applyPlain()
}
