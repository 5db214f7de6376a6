package cellwise

import (
	"bytes"

	"aergo/repo/object"
	"aergo/table/operation"
	"aergo/table/value"
)

// A contract keeps invariants between cells, such as the sum of all balances. The revert of a call puts the
// old values back, which keeps them only if every cell has the value that the call left:
//
//	base:   a: 100, b: 100, c: 100
//	ours:   t1: call pay(c, b, 52)   b: 152, c: 48
//	theirs: t2: call pay(a, b, 50)   a: 50, b: 150
//	        t3: revert of t2         put a=100, put b=100
//
// On the target t2 leaves 202 in b. Merged cell by cell, t3 would restore a and either destroy t1's payment
// or leave b alone. So from edition 3 on such a revert is marked, and merges exactly like a call: it has no
// cell operations, runs again in its place by its preconditions, applies whole or waits, cannot be forced,
// and stays where it has run. Every rule that keeps a call whole thus covers its revert too.

// overtakenRevert is the text of the exclusion for the revert of a call.
const overtakenRevert = "it reverts a call whose rows have changed since; drop it, and reverse the call by another call"

// revertsCall reports whether tx is the marked revert of a call.
func (h *history) revertsCall(tx *object.Transaction) bool {
	return h.rules.WritesAfterCalls && tx.RevertsCall()
}

// runsAgain reports whether a merge runs tx again instead of merging its cells.
func (h *history) runsAgain(tx *object.Transaction) bool {
	return tx.Kind == object.TransactionCall || h.revertsCall(tx)
}

// withOperations calls fn with the operations of tx whose cells are merged. They are valid only during the
// call.
func (h *history) withOperations(tx *object.Transaction, dict any, fn func([]operation.Op)) {
	if h.revertsCall(tx) {
		fn(nil)
		return
	}
	h.ledger.Runtime.Operations(tx, dict, fn)
}

// recordRevertedTables adds the tables of an incoming revert to those that calls may change. The contract
// that wrote them may be gone.
func (p *planner) recordRevertedTables(in *incomingTx) {
	p.ledger.Runtime.Operations(in.tx, in.dict, func(ops []operation.Op) {
		for i := range ops {
			p.revertedTables[ops[i].Table] = true
		}
	})
}

// checkWholeRevert returns an exclusion if the revert of a call would restore only some fields of its row.
// Execution sees to that for several operations, but lets a single put skip the values that are there.
func (t *trial) checkWholeRevert(in *incomingTx) (x *object.Exclusion) {
	if !t.revertsCall(in.tx) {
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
			x = explainOvertaken(&object.Exclusion{Key: ops[0].Key})
		}
	})
	return x
}

// explainOvertaken turns a failed precondition into a refusal by the contract, which nobody can override.
func explainOvertaken(x *object.Exclusion) *object.Exclusion {
	return &object.Exclusion{
		Reason: object.ReasonContract, Op: x.Op, Key: bytes.Clone(x.Key), Field: x.Field, Found: []byte(overtakenRevert),
	}
}
