package cellmerge

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table/value"
)

// IncomingTx is a transaction that a merge brings to the target.
type IncomingTx struct {
	Tx
	Rows []string // the state keys of the rows that the transaction changes
}

// Obstacle is the cell that makes a transaction wait.
type Obstacle struct {
	Row, Field string
	// isPermanent is set if the target's own value causes the conflict, so that excluding other transactions
	// cannot help.
	isPermanent bool
}

// Trial checks a tentative merge against the rules of tables and contracts, by executing it.
type Trial interface {
	// All runs the merge's transactions in order, except for the excluded transactions, and returns the
	// transactions that a rule or a contract refuses.
	All() []Tx
	// Might reports whether a refused transaction is worth retrying after all the others.
	Might(t IncomingTx) bool
	// Late runs t after all other transactions of the merge, and reports whether t is accepted. The parameter
	// before holds the rows that t touches, as merged without t.
	Late(t IncomingTx, before []*RowResult) bool
}

// FindBlocked finds the transactions that must wait because they cannot be applied as a whole (rule 8 of this
// package), and adds them to m.Left. It returns the [Obstacle] that blocks each of them. The obstacle is nil
// for a transaction that was refused by trial, the check against the rules of tables and contracts.
//
// Excluding a transaction changes the merged value of its rows, which can block further transactions. So
// FindBlocked iterates until nothing changes; this ends because each round only excludes. Afterwards every
// included transaction is complete. A transaction may, however, have been blocked by another transaction that
// was excluded too, so each is retried once, oldest first.
//
// Suppose the target sets r.price=15, and the source sets r.price=24 and s.price=24 in one transaction. Row r
// would show 15, with 24 only as a conflicting value, while s would show 24. That would apply half of the
// transaction. The transaction therefore waits with the obstacle r.price, and s keeps its old price.
func (m *Merge) FindBlocked(incoming []IncomingTx, trial Trial) map[Tx]*Obstacle {
	waiting := map[Tx]*Obstacle{}
	byRow, byTx := map[string][]IncomingTx{}, map[Tx]IncomingTx{}
	for _, t := range incoming {
		byTx[t.Tx] = t
		for _, row := range t.Rows {
			byRow[row] = append(byRow[row], t)
		}
	}

	standoffs := map[string]*standoff{} // nil for a row that has none
	for toCheck := incoming; ; {
		found := map[Tx]*Obstacle{}
		for _, t := range toCheck {
			if o := m.findObstacle(t, standoffs); o != nil {
				found[t.Tx] = o
			}
		}
		if len(found) == 0 {
			for _, tx := range trial.All() {
				found[tx] = nil
			}
		}
		if len(found) == 0 {
			break
		}
		if m.Interrupts != nil && m.Interrupts(found) {
			maps.Copy(waiting, found)
			return waiting
		}

		for tx := range found {
			m.addStandoffs(standoffs, byTx[tx].Rows)
		}
		changed := map[string]bool{}
		for tx, o := range found {
			waiting[tx] = o
			m.SetExcluded(tx, byTx[tx].Rows, true)
			for _, row := range byTx[tx].Rows {
				changed[row] = true
			}
		}
		toCheck = nil
		for row := range changed {
			suspects, ok := standoffs[row].advance()
			if !ok {
				toCheck = append(toCheck, byRow[row]...)
			}
			for _, tx := range suspects {
				toCheck = append(toCheck, byTx[tx])
			}
		}
	}

	m.retryAll(incoming, waiting, byRow, trial)
	return waiting
}

// retryAll retries each waiting transaction once, and removes from waiting those that succeed.
func (m *Merge) retryAll(incoming []IncomingTx, waiting map[Tx]*Obstacle, byRow map[string][]IncomingTx, trial Trial) {
	sums := map[string]*runningSum{}
	for _, t := range incoming {
		o, waits := waiting[t.Tx]
		canRetry := waits && (o == nil && trial.Might(t) || o != nil && !o.isPermanent)
		if canRetry && m.retry(t, byRow, sums, trial) {
			delete(waiting, t.Tx)
		}
	}
	for row, s := range sums {
		if s != nil {
			delete(m.rows, row) // to find the writers of its values
		}
	}
}

// SetExcluded excludes a transaction from the merge or includes it again, and invalidates its rows.
func (m *Merge) SetExcluded(tx Tx, rows []string, excluded bool) {
	m.Left[tx] = excluded
	if !excluded {
		delete(m.Left, tx)
	}
	m.Invalidate(rows)
}

// Invalidate discards the cached results for rows, so that Row merges them again.
func (m *Merge) Invalidate(rows []string) {
	for _, row := range rows {
		delete(m.rows, row)
	}
}

// retry tries to include the waiting transaction t in the merge again, and reports whether it did. It does so
// if no conflict keeps t or another transaction on t's rows from being applied, and trial finds that t breaks
// no rule.
func (m *Merge) retry(t IncomingTx, byRow map[string][]IncomingTx, sums map[string]*runningSum, trial Trial) bool {
	before := lists.Map(t.Rows, m.Row)
	m.SetExcluded(t.Tx, t.Rows, false)

	isSummed := map[string]bool{}
	blocksTx := func(i int, row string) bool {
		if after := sums[row].add(before[i], t.Tx); after != nil {
			m.rows[row], isSummed[row] = after, true
		}
		return m.FindObstacle(IncomingTx{t.Tx, t.Rows[i : i+1]}) != nil
	}
	blocksOthers := func(row string) bool {
		return !isSummed[row] && slices.ContainsFunc(byRow[row], func(other IncomingTx) bool { return m.FindObstacle(other) != nil })
	}
	isBlocked := false
	for i, row := range t.Rows {
		isBlocked = isBlocked || blocksTx(i, row)
	}
	if isBlocked || slices.ContainsFunc(t.Rows, blocksOthers) || !trial.Late(t, before) {
		m.Left[t.Tx] = true
		for i, row := range t.Rows {
			m.rows[row] = before[i]
		}
		return false
	}

	for i, row := range t.Rows {
		if !isSummed[row] {
			sums[row] = m.startSum(sums[row], t.Tx, row)
			continue
		}
		for _, a := range before[i].opsOf(t.Tx) {
			sums[row].waiting[a.Field]--
		}
	}
	return true
}

// FindObstacle returns the cell that keeps t from being applied in full. It returns nil if there is no such
// cell, if t is excluded, or if a user applies t in spite of conflicts (m.Forced).
func (m *Merge) FindObstacle(t IncomingTx) *Obstacle { return m.findObstacle(t, nil) }

func (m *Merge) findObstacle(t IncomingTx, standoffs map[string]*standoff) *Obstacle {
	if m.Left[t.Tx] || m.Forced[t.Tx] {
		return nil
	}
	for _, key := range t.Rows {
		var o *Obstacle
		if s := standoffs[key]; s != nil && s.isCurrent {
			o = s.findObstacle(t.Tx)
		} else {
			o = m.findObstacleOn(key, t.Tx)
		}
		if o != nil {
			return o
		}
	}
	return nil
}

func (m *Merge) findObstacleOn(key string, tx Tx) *Obstacle {
	row := m.Row(key)
	if row.rivals != nil && row.rivals.blocks(tx) {
		return &Obstacle{Row: key, Field: Existence}
	}
	for _, a := range row.opsOf(tx) {
		if row.choosesExcluded(a) {
			return &Obstacle{Row: key, Field: a.Field}
		}
		if a.Whole == (object.Hash{}) {
			continue
		}
		if field, blocked := row.blockingField(a); blocked {
			shown := row.Cells[field][0]
			return &Obstacle{Row: key, Field: field, isPermanent: !a.Exact && (shown.By == Tx{} || m.Has(m.Ours, shown.By))}
		}
	}
	return nil
}

// choosesExcluded reports whether the op a chooses a value that an excluded transaction wrote or added to.
// Including the op would bring in a part of that transaction.
func (r *RowResult) choosesExcluded(a *CellOp) bool {
	m := r.merge
	if len(m.Left) == 0 || a.Kind != Write {
		return false
	}
	if a.deletesRow() {
		isExcludedAddition := func(d *CellOp) bool { return d.isAddition() && m.Left[d.Tx] && m.sawOp(a, d) }
		for field, cell := range m.Open(m.Before(a.Tx), m.key) {
			if m.Left[cell[0].By] || slices.ContainsFunc(m.ownOps(1).forField(field), isExcludedAddition) {
				return true
			}
		}
	}

	// Every edit implies that the row exists, but that alone does not make the edit a choice of a value for
	// the Existence cell.
	if a.Field == Existence && (!a.Chooses || len(r.opsOf(a.Tx)) > 1 && !a.Makes) {
		return false
	}
	ops := m.ownOps(1).forField(a.Field)
	if !m.excludesAny(ops) || !m.isChoice(a) || m.restoresField(a) {
		return false
	}
	return slices.ContainsFunc(ops, func(w *CellOp) bool {
		if !m.Left[w.Tx] {
			return false
		}
		if w.isAddition() {
			return m.sawOp(a, w)
		}
		return m.isChosenBy(a, w)
	})
}

// excludesAny reports whether the merge excludes one of the sorted ops. Most often it is the latest that
// wait.
func (m *Merge) excludesAny(ops []*CellOp) bool {
	for _, a := range slices.Backward(ops) {
		if m.Left[a.Tx] {
			return true
		}
	}
	return false
}

// blockingField returns the field that keeps the operation a, a part of an atomic transaction, from being
// applied. The operation is blocked if:
//   - its row would be hidden;
//   - its value would not be shown;
//   - it requires the cell to be as its author saw it (CellOp.Exact), and the cell differs from the source's
//     cell; or
//   - the target has made the same change as part of a different transaction.
func (r *RowResult) blockingField(a *CellOp) (field string, blocked bool) {
	m := r.merge
	cell := r.Cells[a.Field]
	at := slices.IndexFunc(cell, func(x Alternative) bool { return x.By == a.Tx })
	counts := func() bool {
		isLater := func(w *CellOp) bool { // a chosen number includes its additions
			return w.Kind == Write && !m.Left[w.Tx] && m.sawOp(w, a) && !(a.isAddition() && m.isChoice(w))
		}
		return !slices.ContainsFunc(m.ownOps(1).forField(a.Field), isLater)
	}

	switch {
	case cell == nil:
		return "", false
	case r.IsHidden() && !a.deletesRow():
		isLaterDeletion := func(x Alternative) bool {
			return x.Value == nil && x.By != (Tx{}) && m.Saw(x.By, a.Tx) && !m.isStandInForCalls(x.By)
		}
		return Existence, counts() && !slices.ContainsFunc(r.Cells[Existence], isLaterDeletion)
	case a.Exact && (a.Field != Existence || a.deletesRow()) && counts() && !r.matchesSource(a):
		return a.Field, true
	case a.Field == Existence && a.Replaces: // the op has unset the fields that it does not name
		isListed := func(x Alternative) bool { return x.By == a.Tx && x.Value == nil }
		for _, field := range slices.Sorted(maps.Keys(r.Open)) {
			if slices.ContainsFunc(r.Open[field].Listed(), isListed) {
				return field, true
			}
		}
		return "", false
	case at < 0 || a.Field == Existence && !a.deletesRow():
		return "", false
	case !value.Equal(cell[at].Value, cell.Shown()):
		return a.Field, true
	}

	// Equal values normally merge, but not as parts of different atomic transactions. If both sides take the
	// last item out of stock for different orders, both write stock=0, and only one order may go through.
	return a.Field, slices.ContainsFunc(cell, func(x Alternative) bool {
		if !value.Equal(x.Value, cell.Shown()) || x.By == (Tx{}) {
			return false
		}
		if others := r.opsOf(x.By); len(others) > 0 {
			return !m.Has(m.Theirs, x.By) && others[0].Whole != a.Whole
		}
		return a.Field != Existence && m.mayBeFromUnseenCall(x.By, a.Tx)
	})
}

// matchesSource reports whether the cell changed by the given operation has the same values after the merge
// as on the source. An operation with CellOp.Exact requires that. The result is false if the operation
// appends or removes a list element, and the target has done the same with that element.
func (r *RowResult) matchesSource(a *CellOp) bool {
	isSame := func(b *CellOp) bool { return !r.merge.Left[b.Tx] && b.Kind == a.Kind && value.Equal(b.Value, a.Value) }
	if a.Kind != Add && a.isAddition() && slices.ContainsFunc(r.merge.ownOps(0).forField(a.Field), isSame) {
		return false
	}
	return r.Cells[a.Field].sameValues(r.merge.rowAt(r.merge.Theirs).cell(a.Field)) || r.Theirs.Fields == nil && a.Field != Existence
}
