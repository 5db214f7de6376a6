package cellwise

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// trial runs the merged result on an overlay of the target, as the block will, to find the transactions that
// rules or contracts reject. It implements cellmerge.Trial.
type trial struct {
	*planner
	byRow         map[string][]*incomingTx     // transactions on each contested row
	byTx          map[cellmerge.Tx]*incomingTx // transactions that take part in the trial
	includesPlain bool                         // plain transactions take part too

	overlay    *branch.Overlay
	outcome    *execution.Outcome    // of the last transaction that has run; nil if the trial itself refused it
	rest       map[string]state.Edit // changes that no transaction accounts for, with the system rows of rules
	frozen     map[string]bool       // rows that keep the target's value, since a rule rejects their unaccounted change
	refusals   map[cellmerge.Tx]*object.Exclusion
	late       []*incomingTx // transactions that run after all others
	order      callOrder
	overdrafts map[string]*overdraft // by row
	// calledRows holds the rows that each contract call has changed in this trial. It covers only the calls
	// that an incoming revert refers to.
	calledRows map[cellmerge.Tx][]calledRow
	// mustRestart is set if the trial execution has found a further row that needs a cell-by-cell merge, or a
	// change that a rule forbids. The rows then have to be merged again.
	mustRestart bool
}

// All implements cellmerge.Trial.
func (t *trial) All() (refused []cellmerge.Tx) {
	if t.mustRestart || t.err != nil {
		return nil
	}
	t.overlay = branch.NewOverlay(t.ctx, t.ledger.Runtime, t.ours.state).WithBlock(t.Next)
	clear(t.found.Rulings)
	t.order, t.calledRows = t.findCallOrder(), map[cellmerge.Tx][]calledRow{}
	t.overdrafts = map[string]*overdraft{}
	t.refreshDependents()
	t.runRest(t.makeRulings())
	if t.mustRestart {
		return nil
	}
	ahead := t.ledger.NewLookahead(t.overlay)
	t.eachInOrder(func(i int) {
		in := &t.txs[i]
		if !t.takesPart(in) {
			return
		}
		t.outcome = nil
		applies := t.run(in, true)
		if t.outcome != nil && in.tx.Kind == object.TransactionCall {
			ahead.After(t.outcome, func(n int) []branch.UpcomingCall { return t.firstCalls(t.txs[i+1:], n) })
		}
		if applies {
			return
		}
		refused = append(refused, in.Tx)
		for _, row := range in.rows { // later transactions on these rows would lack the refused changes
			if !t.contested[row.key] && !t.IsReplay {
				t.mustRestart, t.contested[row.key] = true, true
			}
		}
	})
	if t.mustRestart {
		return nil
	}
	return refused
}

func (t *trial) takesPart(in *incomingTx) bool { return t.byTx[in.Tx] != nil && !t.merge.Left[in.Tx] }

// firstCalls returns the first n calls among txs that the trial runs.
func (t *trial) firstCalls(txs []incomingTx, n int) (calls []branch.UpcomingCall) {
	for i := 0; i < len(txs) && len(calls) < n; i++ {
		if in := &txs[i]; in.tx.Kind == object.TransactionCall && t.takesPart(in) {
			span := *in.span
			span.Reconciled = t.found
			calls = append(calls, branch.UpcomingCall{Span: &span, Index: in.Index, Tx: in.tx, Dict: in.dict})
		}
	}
	return calls
}

// countMarks returns the size of the sets that a restart adds to.
func (t *trial) countMarks() int {
	n := len(t.contested) + len(t.frozen)
	for _, isKept := range t.kept {
		if isKept {
			n++
		}
	}
	return n
}

// makeRulings computes in advance, as an [execution.Ruling], the changes that each transaction makes to the
// rows that are merged cell by cell (p.contested). It returns the remaining changes to these rows, which
// belong to no transaction.
func (t *trial) makeRulings() (rest []execution.Effect) {
	for _, row := range slices.Sorted(maps.Keys(t.contested)) {
		merged := t.merge.Row(row)
		if merged.CannotUndo && t.keepUndone(row) {
			return nil
		}
		txs := slices.DeleteFunc(slices.Clone(t.byRow[row]), func(in *incomingTx) bool {
			return t.merge.Left[in.Tx] || t.byTx[in.Tx] == nil || !t.needsRuling(in)
		})
		s := rowSplit{key: row, from: merged.Ours.Shown(), to: merged.Shown(), merged: merged, txs: txs}
		if s.from == nil && len(txs) > 0 && key.Kind(row[0]) == key.KindRow { // rules may require a new row to be complete at once
			s.carrier = txs[0]
		}
		t.addShares(&s)
		if s.rest != nil && !t.frozen[row] {
			rest = append(rest, *s.rest)
		}
	}
	return rest
}

// addShares divides the merged change of a row among the transactions that touch the row. It adds each
// transaction's share to that transaction's [execution.Ruling], which prescribes the changes that the
// transaction makes in the merge block.
func (t *trial) addShares(s *rowSplit) {
	// If only a contract call has created the row on the source, no other transaction may create it: the row
	// appears when that call runs again, or not at all.
	isKnown := func(b cellmerge.Block) bool { return t.Row(b, s.key).Fields != nil }
	s.mustRun = func(in *incomingTx) bool { return in.followsCall && t.mayBeCalled(s.key) }
	s.divide(s.from != nil || !t.hasCalls || !t.mayBeCalled(s.key) || isKnown(t.ours.ID) ||
		slices.ContainsFunc(t.Bases(t.ours.ID, t.theirs.ID), isKnown))
	for _, in := range s.txs {
		ruling := t.found.Rulings[in.Tx]
		if ruling == nil {
			ruling = &execution.Ruling{Wide: true, AllowsMisfits: t.allowsMisfits()}
			t.found.Rulings[in.Tx] = ruling
		}
		if e := s.shares[in]; e != nil {
			ruling.Effects = append(ruling.Effects, *e)
		}
		ruling.Resolved = ruling.Resolved || t.resolver.hasResolved(s.key, in.Tx)
	}
}

// restRows is how many rows runRest changes at a time, when it applies the merged changes that belong to no
// incoming transaction. The limit keeps these changes small enough for one transaction.
const restRows = 64

// runRest applies the parts of the rows' merged changes that belong to no transaction, subject to the rules
// of their tables.
func (t *trial) runRest(effects []execution.Effect) {
	t.rest = map[string]state.Edit{}
	t.overlay.WithAuthor(t.authorOfRest(), t.Directory)
	for queue := slices.Collect(slices.Chunk(effects, restRows)); len(queue) > 0 && t.err == nil && !t.mustRestart; queue = queue[1:] {
		part, chunk := queue[0], object.NewChunkBuilder()
		err := t.ledger.Runtime.ForceEffects(part, chunk)
		if err != nil && len(part) > 1 {
			queue = slices.Insert(queue, 1, part[:len(part)/2], part[len(part)/2:])
			continue
		}
		if err != nil {
			t.refuseRest(string(part[0].Key))
			continue
		}
		made, err := object.DecodeChunk(chunk.Encode())
		if t.fail(err) {
			return
		}
		out, err := t.overlay.Run(t.restSpan(part), 0, &made.Transactions[0], t.ledger.Runtime.Prepare(made.Names), true)
		if t.fail(err) {
			return
		}
		if x := out.Exclusion; x != nil {
			t.refuseRest(string(part[min(int(x.Op), len(part)-1)].Key))
			return
		}
		for _, e := range out.Effects {
			row, exists, err := t.overlay.Row(e.Key)
			t.fail(err)
			t.rest[string(e.Key)] = state.Edit{Key: bytes.Clone(e.Key), Value: row, Delete: !exists}
		}
	}
}

// restSpan returns the [branch.Span] in which to apply the row changes that the merge itself makes, and that
// belong to no incoming transaction. These row changes are applied before any change of a schema. So from
// edition 3 on, the span carries an [execution.Ruling] that lets them write columns that the merge has yet to
// add.
func (t *trial) restSpan(effects []execution.Effect) *branch.Span {
	if !t.allowsMisfits() {
		return &branch.Span{}
	}
	ruling := &execution.Ruling{Effects: slices.Clone(effects), AllowsMisfits: true}
	for i := range ruling.Effects {
		e := &ruling.Effects[i]
		e.Op, e.Ensure = uint64(i), e.Kind == execution.EffectFields
	}
	return &branch.Span{
		Batch:      branch.Batch{Batch: &object.Batch{}},
		Reconciled: &branch.Reconciliation{Rulings: map[branch.TxID]*execution.Ruling{{}: ruling}},
	}
}

// refuseRest is called when the trial run of the merge rejects the part of a row's merged change that belongs
// to no transaction. If that part undoes a transaction, the transaction stays in effect instead. Otherwise
// the row keeps the target's value (see t.frozen), and the trial run must restart.
func (t *trial) refuseRest(row string) {
	if !t.keepUndone(row) {
		t.mustRestart, t.frozen[row] = true, true
	}
}

// keepUndone looks for a transaction on row that the merge would undo. If it finds such a transaction, it
// lets the transaction stay in effect, and returns true.
func (t *trial) keepUndone(row string) bool {
	for _, tx := range sortedTxs(t.undone) {
		if slices.Contains(t.undone[tx], row) {
			t.mustRestart, t.kept[tx] = true, true
			return true
		}
	}
	return false
}

// run runs a transaction on the overlay, and reports whether it applies. If not, it records the reason.
func (t *trial) run(in *incomingTx, keep bool) bool {
	if t.revertsCall(in.tx) {
		delete(t.found.Rulings, in.Tx)
		if ruling := t.findRestoration(in); ruling != nil {
			t.found.Rulings[in.Tx] = ruling
		}
	}
	checks := [...]func(*incomingTx) *object.Exclusion{
		t.checkColumnDrop, t.checkRowsOfCalls, t.checkCalledPuts, t.checkWholeRevert, t.deleteRowsOfCalls,
	}
	for _, check := range checks {
		if x := check(in); x != nil {
			t.refusals[in.Tx] = x
			return false
		}
	}
	if t.isSettledOtherwise(in) {
		t.refusals[in.Tx] = &object.Exclusion{Reason: object.ReasonContract, Found: []byte(settledOtherwise)}
		return false
	}
	span := *in.span
	span.Reconciled, span.Resolving = t.found, t.Resolving
	out, err := t.runAndRecord(&span, in, keep)
	t.outcome = out
	switch {
	case errors.Is(err, table.ErrNoRow):
		t.refusals[in.Tx] = &object.Exclusion{Reason: object.ReasonRowGone, Key: in.ops[0].Key}
	case t.listFailure(Claim{Tx: in.Tx}, err):
		t.refusals[in.Tx] = &object.Exclusion{Reason: object.ReasonResolver}
	case t.fail(err):
		return true
	case out.Exclusion == nil:
		if keep {
			t.order.recordEffects(in, out.Effects)
		}
		return true
	case t.revertsCall(in.tx) && out.Exclusion.Reason.Conflict():
		t.refusals[in.Tx] = explainOutdatedRevert(out.Exclusion)
	default:
		t.refusals[in.Tx] = out.Exclusion
	}
	return false
}

// checkColumnDrop returns an exclusion if the transaction drops a column in which the target has changed
// values since the merge base, and nil otherwise. From edition 3 on, such a drop causes a conflict in a cell
// of the schema instead.
func (t *trial) checkColumnDrop(in *incomingTx) *object.Exclusion {
	if t.rules.SchemaCells || len(t.common) == 0 || t.merge.Forced[in.Tx] {
		return nil
	}
	for i, op := range in.ops {
		for _, f := range op.Fields {
			field, isDropped := table.DroppedColumn(f.Name, f.Value)
			if op.Code != operation.Define || !isDropped || !value.Same(f.Value, t.merge.Row(string(op.Key)).Cell(f.Name).Shown()) {
				continue
			}
			isEdit := func(_, was, is []byte) bool {
				before, _ := rowcodec.Lookup(was, field)
				now, has := rowcodec.Lookup(is, field)
				return has && !value.Equal(before, now)
			}
			isEdited, err := state.Differs(t.ctx, t.view(t.common[0].ID).state, t.ours.state, migration.RowSpan(op.Table), isEdit)
			ours, _ := rowcodec.Lookup(t.shownRow(t.ours, string(op.Key)), f.Name)
			if _, isDroppedOnTarget := table.DroppedColumn(f.Name, ours); !t.fail(err) && isEdited && !isDroppedOnTarget {
				return &object.Exclusion{Reason: object.ReasonFieldChanged, Op: uint64(i), Key: op.Key, Field: f.Name, Found: operation.SeenHash(ours)}
			}
		}
	}
	return nil
}

// Might implements cellmerge.Trial. A transaction that consists only of additions (incr, append, remove) is
// tried directly, without merging its rows. Otherwise a thousand overdrafts of one account would merge that
// row a thousand times.
func (t *trial) Might(id cellmerge.IncomingTx) bool {
	in := t.byTx[id.Tx]
	if t.mustRestart || t.err != nil {
		return false
	}
	if slices.ContainsFunc(in.ops, func(op operation.Op) bool { return !op.Code.IsDelta() }) || in.ops == nil {
		return !t.isOverdraft(in)
	}
	x := t.tryWith(in, nil)
	return x == nil || x.Reason.Conflict()
}

// tryWith returns the exclusion, if any, of a refused transaction if it ran now. Without a ruling it runs as
// it was written.
func (t *trial) tryWith(in *incomingTx, ruling *execution.Ruling) (x *object.Exclusion) {
	refusal := t.refusals[in.Tx]
	delete(t.found.Rulings, in.Tx)
	if ruling != nil {
		t.found.Rulings[in.Tx] = ruling
	}
	if !t.run(in, false) {
		x = t.refusals[in.Tx]
	}
	t.refusals[in.Tx] = refusal
	return x
}

// Late implements cellmerge.Trial.
func (t *trial) Late(id cellmerge.IncomingTx, before []*cellmerge.RowResult) bool {
	in := t.byTx[id.Tx]
	if t.mustRestart || t.err != nil || !t.mayRunLate(in) {
		return false
	}
	delete(t.found.Rulings, in.Tx)
	for i, row := range id.Rows {
		merged := t.merge.Row(row)
		t.addShares(&rowSplit{key: row, from: before[i].Shown(), to: merged.Shown(), merged: merged, txs: []*incomingTx{in}, carrier: in})
	}
	refusal := t.refusals[in.Tx]
	if !t.run(in, true) {
		t.noteOverdraft(in)
		if refusal != nil { // keep the reason from the first try, in the source's order
			t.refusals[in.Tx] = refusal
		}
		return false
	}
	t.late = append(t.late, in)
	return true
}
