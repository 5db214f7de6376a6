package cellwise

import (
	"bytes"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/value"
)

// A contract keeps invariants between cells, such as the sum of all balances. The revert of a call puts the
// old values back, which preserves the invariants only if every cell has the value that the call left:
//
//	base:   a: 100, b: 100, c: 100
//	ours:   t1: call pay(c, b, 52)   b: 152, c: 48
//	theirs: t2: call pay(a, b, 50)   a: 50, b: 150
//	        t3: revert of t2         put a=100, put b=100
//
// On the target t2 leaves 202 in b. Merged cell by cell, t3 would restore a and either destroy t1's payment
// or leave b alone. So from edition 3 on such a revert is marked, and merges exactly like a call: it has no
// cell operations, runs again at its position by its preconditions, applies in full or waits, cannot be
// forced, and cannot be undone once it has run. Every rule that keeps a call atomic thus covers its revert
// too.
//
// If the call is incoming too, as t2 is, the revert need not wait: the merge knows the rows from before the
// call ran on the target, and the revert restores them. The call then has no lasting effect, whatever the
// contract does. This requires that no later transaction has changed the call's rows.

// outdatedRevertText is the text of the exclusion for the revert of a call whose rows have changed since.
const outdatedRevertText = "it reverts a call whose rows have changed since; drop it, and reverse the call by another call"

// revertsCall reports whether tx is marked as a transaction that reverts a contract call.
func (h *history) revertsCall(tx *object.Transaction) bool {
	return h.rules.WritesAfterCalls && tx.RevertsCall()
}

// runsAgain reports whether a merge runs tx again instead of merging its cells.
func (h *history) runsAgain(tx *object.Transaction) bool {
	return tx.Kind == object.TransactionCall || h.revertsCall(tx)
}

// withOperations calls fn with the operations of tx that take part in the cell-by-cell merge. The revert of a
// contract call has none. The operations are valid only until fn returns.
func (h *history) withOperations(tx *object.Transaction, dict any, fn func([]operation.Op)) {
	if h.revertsCall(tx) {
		fn(nil)
		return
	}
	h.ledger.Runtime.Operations(tx, dict, fn)
}

// recordRevert handles an incoming transaction that reverts a contract call. It records the reverted call,
// and marks the tables that the revert writes as tables that calls may change. They have to be marked here
// because the contract that wrote them may no longer exist.
func (p *planner) recordRevert(in *incomingTx) {
	if call, ok := revertedCall(in); ok {
		p.revertedCalls[call] = true
	}
	p.ledger.Runtime.Operations(in.tx, in.dict, func(ops []operation.Op) {
		for i := range ops {
			p.revertedTables[ops[i].Table] = true
		}
	})
}

// revertedCall returns the contract call that the incoming transaction has reverted on the source, and
// whether there is such a call.
func revertedCall(in *incomingTx) (cellmerge.Tx, bool) {
	batch, index, ok := in.tx.RevertedCall()
	return cellmerge.Tx{Batch: batch, Index: index}, ok && in.span.Merged && in.span.Verdict == object.VerdictApplied
}

// calledRow is a row that a contract call has changed in a [trial] run of the merge. before or after is nil
// if the row does not exist at that point.
type calledRow struct {
	key, before, after []byte
}

// readCalledRows returns copies of the table rows that the argument effects is about to change, as the rows
// are before the change.
func (t *trial) readCalledRows(effects []execution.Effect) (rows []calledRow) {
	for _, e := range effects {
		if key.Kind(e.Key[0]) != key.KindSystem { // rules derive their system records from the table rows
			rows = append(rows, calledRow{key: bytes.Clone(e.Key), before: t.copyRow(e.Key)})
		}
	}
	return rows
}

// copyRow returns a copy of a row of the overlay, or nil.
func (t *trial) copyRow(k []byte) []byte {
	row, exists, err := t.overlay.Row(k)
	if t.fail(err) || !exists {
		return nil
	}
	return append([]byte{}, row...)
}

// runAndRecord runs a transaction on the overlay. If the transaction is a contract call, and the merge also
// brings a revert of that call, the rows that the call changes are recorded in t.calledRows.
func (t *trial) runAndRecord(span *branch.Span, in *incomingTx, keep bool) (*execution.Outcome, error) {
	overlay := t.overlay.WithAuthor(span.Batch.Actor(), t.Directory)
	if !keep || !in.isCall || !t.revertedCalls[in.Tx] {
		return overlay.Run(span, in.Index, in.tx, in.dict, keep)
	}
	out, err := overlay.Run(span, in.Index, in.tx, in.dict, false)
	if err != nil || out.Exclusion != nil {
		return out, err
	}
	rows := t.readCalledRows(out.Effects)
	out, err = overlay.Run(span, in.Index, in.tx, in.dict, true)
	for i := range rows {
		rows[i].after = t.copyRow(rows[i].key)
	}
	t.calledRows[in.Tx] = rows
	return out, err
}

// findRestoration takes a transaction that reverts a contract call. It returns an [execution.Ruling] with the
// changes that restore the call's rows to their values from before the call. It returns nil if the call has
// not run in this trial execution, or if a row that the call changed is not named by the revert or has
// changed again since.
func (t *trial) findRestoration(in *incomingTx) (ruling *execution.Ruling) {
	call, ok := revertedCall(in)
	rows, hasRun := t.calledRows[call]
	if !ok || !hasRun {
		return nil
	}
	t.ledger.Runtime.Operations(in.tx, in.dict, func(ops []operation.Op) {
		opOf := make(map[string]int, len(ops))
		for i := range ops {
			opOf[string(ops[i].Key)] = i
		}
		effects := make([]execution.Effect, len(rows))
		for i, row := range rows {
			op, isNamed := opOf[string(row.key)]
			if now := t.copyRow(row.key); !isNamed || !bytes.Equal(now, row.after) || (now == nil) != (row.after == nil) {
				return
			}
			effects[i] = execution.Effect{Key: row.key, Kind: execution.EffectPut, Row: row.before, Op: uint64(op)}
			if row.before == nil {
				effects[i].Kind = execution.EffectDelete
			}
		}
		ruling = &execution.Ruling{Effects: effects, Wide: true}
	})
	return ruling
}

// checkWholeRevert returns an exclusion if the revert of a call would restore only some fields of its row.
// Execution already prevents that for a transaction of several operations, but lets a single put skip fields
// that have the new value.
func (t *trial) checkWholeRevert(in *incomingTx) (x *object.Exclusion) {
	if !t.revertsCall(in.tx) || t.found.Rulings[in.Tx] != nil {
		return nil
	}
	t.ledger.Runtime.Operations(in.tx, in.dict, func(ops []operation.Op) {
		if len(ops) != 1 || !ops[0].Code.IsFieldwise() {
			return
		}
		restored := 0
		for _, f := range ops[0].Fields {
			now, _, err := t.overlay.Field(ops[0].Key, f.Name)
			if !t.fail(err) && value.Same(now, f.Value) {
				restored++
			}
		}
		if restored > 0 && restored < len(ops[0].Fields) {
			x = explainOutdatedRevert(&object.Exclusion{Key: ops[0].Key})
		}
	})
	return x
}

// explainOutdatedRevert rewrites x, the exclusion of a revert whose precondition has failed, as a refusal by
// the contract. Users cannot override such a refusal.
func explainOutdatedRevert(x *object.Exclusion) *object.Exclusion {
	return &object.Exclusion{
		Reason: object.ReasonContract, Op: x.Op, Key: bytes.Clone(x.Key), Field: x.Field, Found: []byte(outdatedRevertText),
	}
}
