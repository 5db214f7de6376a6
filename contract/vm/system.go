package vm

import (
	"aergo/contract/lang"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/value"
)

// networkName is the caller that a contract sees in a system call. No identity's name has a colon.
const networkName = "network:"

// isSystemCall reports whether a call names the network as its caller, and is in a batch of the network's own
// calls (a system batch).
func (rt *Runtime) isSystemCall(view execution.View, c *Call) bool {
	if c.Caller != object.NetworkKey || !editions.Of(rt.Edition()).SystemCalls {
		return false
	}
	_, signed, err := view.Identity(c.Caller)
	return signed && err == nil
}

// decideSystemCall runs a system call within the steps that it states, whatever the repository's limit is.
//
// Such a call is never excluded, because an excluded transaction would wait for a user to replay it, and
// count as a conflict until then. A refused call is a no-op instead, with an event that gives the reason.
func (w *callState) decideSystemCall(tx *object.Transaction, c *Call, out *execution.Outcome) error {
	if err := w.decideCall(c, int(min(tx.CostLimit, lang.MaxSteps)), out); err != nil || out.Exclusion == nil {
		return err
	}
	reason := value.AppendText(nil, string(out.Exclusion.Found))
	out.Verdict, out.Exclusion = object.VerdictNoop, nil
	out.Events = []execution.Event{{Contract: c.Contract, Name: "refused", Values: [][]byte{reason}}}
	return nil
}
