package vm

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/rule"
	"aergo/internal/cache"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// Runtime runs all transactions of a block of edition 1 or later. It is safe for concurrent use.
type Runtime struct {
	*table.Runtime
	enforcer     *rule.Enforcer
	languages    languages.Registry
	builtins     []languages.Builtin
	compiled     contractCache
	contractRows []byte // prefix of the state keys of contracts
	// builtinCache holds the built-in contracts by name. An entry is never dropped or replaced,
	// because an instance of the EVM contract keeps track of its executions that are waiting for another
	// contract. If that other contract called back into a different instance, the call would have a different
	// outcome.
	builtinCache cache.Map[Contract]
	runner       CallRunner // may be nil
	indexes      Indexes    // may be nil
	memory       *Memory    // may be nil
}

// CallRunner executes calls for a runtime, possibly in another process. Its outcome must equal that of
// Runtime.RunCall. It is safe for concurrent use.
type CallRunner interface {
	RunCall(rt *Runtime, tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error
}

// SetCallRunner makes Run pass calls to r, unless that is nil. It must be called before the runtime is used.
func (rt *Runtime) SetCallRunner(r CallRunner) { rt.runner = r }

// New returns a runtime by the rules of the newest edition.
func New() *Runtime { return newRuntime(table.NewRuntime()) }

// Of returns a runtime that follows the rules of the given edition, which must be 1 or later.
func Of(edition uint64) *Runtime { return newRuntime(table.RuntimeOf(edition)) }

func newRuntime(tables *table.Runtime) *Runtime {
	edition := tables.Edition()
	rt := &Runtime{
		Runtime: tables, languages: languages.Of(edition), builtins: languages.Builtins(edition),
		enforcer: rule.NewEnforcer(), compiled: contractCache{byName: cache.NewMap[Contract]()}, builtinCache: cache.NewMap[Contract](),
		contractRows: key.TablePrefix(ContractTable),
	}
	rt.enforcer.AllowsMixed = editions.Of(edition).MixedTransactions
	if editions.Of(edition).GuardedReferences {
		rt.enforcer.CheckReference = rt.checkReference
	}
	return rt
}

// WithDeferredReferences returns a runtime that accepts writes that violate references between tables, for
// use in a draft: see rule.Enforcer.DefersReferences.
func (rt *Runtime) WithDeferredReferences() *Runtime {
	out := newRuntime(rt.Runtime)
	out.enforcer.DefersReferences = true
	out.indexes = rt.indexes
	return out
}

// Languages returns the contract languages that the runtime supports.
func (rt *Runtime) Languages() languages.Registry { return rt.languages }

// Run executes a transaction against view, and stores its verdict and effects in out.
func (rt *Runtime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	if tx.Kind == object.TransactionCall {
		if m != nil && m.Ruling != nil && m.Ruling.Exclusion != nil { // the merge has already excluded the call
			out.Reset()
			out.Exclude(*m.Ruling.Exclusion)
			return nil
		}
		if rt.memory.isOpen() {
			return rt.runOnce(tx, dict, view, m, out)
		}
		return rt.runAnywhere(tx, dict, view, m, out)
	}
	if err := rt.Runtime.Run(tx, dict, view, m, out); err != nil || len(out.Effects) == 0 {
		return err
	}
	if why, err := rt.checkClosed(view, out); err != nil || why != nil {
		if why != nil {
			out.Exclude(*why)
		}
		return err
	}
	if !out.Ruled {
		return nil
	}
	broken, err := rt.enforceRules(view, m, out)
	if err == nil && broken != nil {
		out.Exclude(object.Exclusion{Reason: object.ReasonRule, Op: broken.Op, Key: broken.Key, Field: broken.Field, Found: []byte(broken.Words)})
	}
	return err
}

// runAnywhere executes a call, on the CallRunner if there is one.
func (rt *Runtime) runAnywhere(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if rt.runner != nil {
		return rt.runner.RunCall(rt, tx, dict, view, m, out)
	}
	return rt.RunCall(tx, dict, view, m, out)
}

// RunCall executes a call in this process. A CallRunner must forward every field of m that RunCall uses.
func (rt *Runtime) RunCall(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	return newMovedCallState(rt, view, m).decide(tx, dict, out)
}

// newMovedCallState returns the state of a call that a merge may have brought. m is nil outside merges.
func newMovedCallState(rt *Runtime, view execution.View, m *execution.MergeContext) *callState {
	w := newCallState(rt, view, nil)
	if m != nil {
		w.isMoved = m.IsMoved
		w.sourceRow = m.SourceRow
	}
	return w
}

// Trace executes a call as Run does, and passes each event of the call's trace ([Step]) to emit, unless emit
// is nil.
func (rt *Runtime) Trace(tx *object.Transaction, dict any, view execution.View, out *execution.Outcome, emit func(Step)) error {
	if emit == nil {
		return newCallState(rt, view, nil).decide(tx, dict, out)
	}
	return newCallState(rt, view, &tracer{emit}).decide(tx, dict, out)
}

// decide decodes and runs the call in tx, and stores its outcome in out.
func (w *callState) decide(tx *object.Transaction, dict any, out *execution.Outcome) error {
	c, err := ReadCall(tx, dict)
	if err != nil {
		out.Reset()
		out.Exclude(object.Exclusion{Reason: object.ReasonMalformed})
		return nil //nolint:nilerr // that is its verdict
	}
	return w.decideRead(tx, c, out)
}

// decideRead is like decide, for the call c that ReadCall has found in tx.
func (w *callState) decideRead(tx *object.Transaction, c *Call, out *execution.Outcome) error {
	out.Reset()
	if w.rt.isSystemCall(w.view, c) {
		return w.decideSystemCall(tx, c, out)
	}
	return w.decideCall(c, w.rt.stepLimit(tx, w.view), out)
}

// decideCall runs a call for at most limit steps. If the call is refused, it records in out that the
// transaction is excluded.
func (w *callState) decideCall(c *Call, limit int, out *execution.Outcome) error {
	err := w.call(c, limit, out)
	if refused, ok := errors.AsType[*lang.Refusal](err); ok {
		why := truncateReason(c.Contract + "." + c.Function + ": " + refused.Words)
		out.Exclude(object.Exclusion{Reason: object.ReasonContract, Found: []byte(why)})
		out.Place = execution.SourceLine{Contract: cmp.Or(refused.Contract, c.Contract), Line: refused.Line}
		return nil
	}
	return err
}

// truncateReason truncates s to the maximum length of an exclusion's reason, and makes it valid UTF-8.
func truncateReason(s string) string {
	if len(s) > object.MaxReasonBytes {
		s = strings.ToValidUTF8(s[:object.MaxReasonBytes-3], "") + "..."
	}
	return strings.ToValidUTF8(s, "?")
}

// Messages for a call that is refused before it runs.
const (
	Changed     = "the function has changed since the call was signed"
	KeyReplaced = "the key that has signed the call has been replaced"
	SignedLater = "the call is signed later than its block"
)

// call runs the call of a transaction for at most limit steps.
func (w *callState) call(call *Call, limit int, out *execution.Outcome) error {
	c, f, err := w.rt.findFunction(w.view, call.Contract, call.Function)
	if err != nil {
		return err
	}
	if f.Digest != call.Digest {
		return lang.Refuse(Changed)
	}
	if w.rt.isSignedLater(call, peekBlock(w.view)) {
		return lang.Refuse(SignedLater)
	}
	caller, isTimed, err := w.rt.callerName(w.view, call)
	out.Timed, w.isKeyReplaced = isTimed, isTimed
	if err != nil {
		return err
	}
	args, err := call.values(c)
	if err != nil || c.HasRun(f) { // an upgrade that has already run is a no-op
		return err
	}
	if err := c.checkUpgradeOrder(f); err != nil {
		return err
	}
	if f.Upgrade {
		if err := w.upgrade(c, f); err != nil {
			return err
		}
	}
	toDrop, err := w.createTables(c, f, args)
	if err != nil {
		return err
	}

	w.begin(c, caller, call)
	answer, steps, err := w.run(f, args, limit)
	out.CostUnits, out.Timed = uint64(steps), isTimed || w.isTimed
	if err == nil {
		err = w.dropTables(toDrop)
	}
	if err != nil {
		return err
	}
	return w.finish(answer, out)
}

// finish builds the outcome of a call that has completed, and checks it against the rules of tables.
func (w *callState) finish(answer lang.Value, out *execution.Outcome) (err error) {
	if answer.Kind() != lang.Null {
		if out.Result, err = answer.Append(nil); err != nil {
			return err
		}
	}
	out.Events = w.events
	addEffects(out, w.changes.order)

	broken, err := w.rt.enforcer.Enforce(w.view, out, rule.Anyone)
	w.traceReferences()
	if err == nil && broken != nil {
		out.Exclude(object.Exclusion{Reason: object.ReasonRule, Found: []byte(broken.Words)})
	}
	return err
}

// callerName returns the name of the call's caller, and refuses a call that the caller's key has not signed.
// isTimed is set if that key has been replaced, so that it is valid only in blocks up to a certain time.
func (rt *Runtime) callerName(view execution.View, c *Call) (name string, isTimed bool, err error) {
	if rt.isSystemCall(view, c) {
		return networkName, false, nil
	}
	name, signed, err := view.Identity(c.Caller)
	switch {
	case err != nil:
		return "", false, err
	case !signed:
		return "", false, lang.Refuse("the call names another key than the one that has signed it")
	}

	if editions.Of(rt.Edition()).PermanentNames {
		var until uint64
		name, until = view.Bearer(c.Caller)
		isTimed = until != math.MaxUint64
		if isTimed && view.Block().TimeMillis > until {
			return "", true, lang.Refuse(KeyReplaced)
		}
	}
	if name == "" { // the key belongs to no member of the Directory
		name = fmt.Sprintf("key:%x", c.Caller)
	}
	return name, isTimed, nil
}
