package cellwise

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// A value that is put after a call may include what the call did. The revert of a payment is such a put:
//
//	theirs: t1: call pay(c, b, 52)   c: 48
//	        t2: call pay(c, a, 6)    c: 42
//	        t3: revert of t2         put c=48, put a=100
//
// If t1 waits on the target, t3 would take 52 from c and give them to nobody. If t1 ran after t3, it would
// take them twice. And if t3 ran after a call that followed it, it would undo a part of that call. So from
// edition 3 on, a put into a table that calls write keeps its place among the calls, or waits.

// callOrder records where the incoming transactions stand among the calls, during one trial.
type callOrder struct {
	followsWaiting map[cellmerge.Tx]bool // an earlier call does not run in its place
	precedesCall   map[cellmerge.Tx]bool // a later call runs
}

// findCallOrder returns the order for the transactions that the merge currently includes.
func (t *trial) findCallOrder() callOrder {
	if !t.rules.WritesAfterCalls || !t.hasCalls || t.isReplay() {
		return callOrder{}
	}
	order := callOrder{followsWaiting: map[cellmerge.Tx]bool{}, precedesCall: map[cellmerge.Tx]bool{}}
	isWaiting := false
	for i := range t.txs {
		in := &t.txs[i]
		order.followsWaiting[in.Tx] = isWaiting
		isWaiting = isWaiting || in.isCall() && !in.isOut && t.merge.Left[in.Tx]
	}
	runs := false
	for i := len(t.txs) - 1; i >= 0; i-- {
		in := &t.txs[i]
		order.precedesCall[in.Tx] = runs
		runs = runs || in.isCall() && !in.isOut && !t.merge.Left[in.Tx]
	}
	return order
}

// checkWaitingCalls returns an exclusion if the transaction follows a waiting call, and overwrites a value
// other than its author saw in a table that calls write. Otherwise it returns nil.
func (t *trial) checkWaitingCalls(in *incomingTx) *object.Exclusion {
	if !t.order.followsWaiting[in.Tx] || t.merge.Forced[in.Tx] {
		return nil
	}
	for i, op := range in.ops {
		if !t.overwritesCalled(op) {
			continue
		}
		for _, f := range op.Fields {
			now, _, err := t.overlay.Field(op.Key, f.Name)
			if !t.fail(err) && !operation.SeenMatches(f.Seen, now) {
				return &object.Exclusion{
					Reason: object.ReasonFieldChanged, Op: uint64(i), Key: op.Key, Field: f.Name, Found: operation.SeenHash(now),
				}
			}
		}
	}
	return nil
}

// mayRunLate reports whether the transaction may be tried again after all others.
func (t *trial) mayRunLate(in *incomingTx) bool {
	return !t.order.precedesCall[in.Tx] && !t.order.followsWaiting[in.Tx] || !slices.ContainsFunc(in.ops, t.overwritesCalled)
}

// overwritesCalled reports whether op replaces a value that a call may have written.
func (t *trial) overwritesCalled(op operation.Op) bool {
	hadValue := func(f operation.Arg) bool { return len(f.Seen) > 0 }
	return op.Code == operation.Put && slices.ContainsFunc(op.Fields, hadValue) && t.mayBeCalled(string(op.Key))
}
