package edit

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// ErrNoFunction means that the called function does not exist.
var ErrNoFunction = problem.New("repo.no-function", "no such function")

// CallResult is the outcome of a call.
type CallResult struct {
	PendingSummary
	Result []byte // encoded; null if the function returns nothing
	Events []execution.Event
	Steps  uint64
	// IsAnswer is set if the function writes nothing, so that only its result matters.
	IsAnswer bool
	// Trace holds the first MaxTraced steps of a traced call. If a traced call is refused, there is no error,
	// and Refusal holds the reason.
	Trace   []vm.Step          `json:",omitempty"`
	Refusal string             `json:",omitempty"`
	Changes []query.Difference // in the order in which the rows were first changed
	// Reads lists the distinct reads that a traced call made in tables that may hold rows copied from another
	// ledger (quotes).
	Reads []vm.GuardedRead `json:",omitempty"`
}

// TryCall runs a call on a snapshot from query.StateNow, and discards its effects. The error wraps ErrRefused
// if the contract or a rule refuses the call.
func TryCall(
	ctx context.Context, r *plumbing.Repository, s query.Snapshot, c *table.Call, caller *[object.PublicSize]byte,
) (CallResult, error) {
	return tryCall(ctx, r, s, c, caller, nil)
}

// tryCall is TryCall with a function that receives the steps of the call. trace may be nil.
func tryCall(
	ctx context.Context, r *plumbing.Repository, s query.Snapshot, c *table.Call, caller *[object.PublicSize]byte, trace func(vm.Step),
) (CallResult, error) {
	overlay := branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree).WithBlock(s.Next)
	w := CallWriter{Ctx: ctx, Repo: r, Ledger: s.Ledger, Overlay: overlay, callerKey: caller, trace: trace}
	_, out, err := w.try(c, object.NewChunkBuilder(), new(execution.Outcome))
	return out, err
}

// MaxTraced is the maximum number of steps in a trace.
const MaxTraced = 10_000

// TraceCall is like TryCall, but also returns the steps of the call, even if it is refused.
func TraceCall(
	ctx context.Context, r *plumbing.Repository, s query.Snapshot, c *table.Call, caller *[object.PublicSize]byte,
) (CallResult, error) {
	var trace []vm.Step
	var reads []vm.GuardedRead
	isListed := map[[3]string]bool{}
	record := func(step vm.Step) {
		if step.Read == nil {
			if len(trace) < MaxTraced {
				trace = append(trace, step)
			}
			return
		}
		if id := [3]string{step.Read.Table, string(step.Read.From), string(step.Read.To)}; !isListed[id] {
			isListed[id] = true
			reads = append(reads, *step.Read)
		}
	}

	out, err := tryCall(ctx, r, s, c, caller, record)
	if refusal, ok := errors.AsType[RefusedError](err); ok {
		out.Refusal = reasonOf(refusal.Exclusion)
		err = nil
	}
	out.Trace = trace
	out.Reads = reads
	return out, err
}

// Call adds a call of a contract to the script. The error wraps ErrRefused if the contract or a rule refuses
// it.
func (s *Script) Call(c *table.Call) (CallResult, error) {
	s.setTime()
	a, err := s.author()
	if err != nil {
		return CallResult{}, err
	}
	s.top().written++
	return a.writer.addCall(c)
}

// A CallWriter turns contract calls into pending transactions.
type CallWriter struct {
	Ctx     context.Context
	Repo    *plumbing.Repository
	Ledger  *branch.Ledger
	Overlay *branch.Overlay // the state that the calls read and change
	Pending *branch.PendingBatch
	As      string // identity that will sign; empty for the default
	// SignedAt is the time that the calls carry, in Unix milliseconds. 0 means now.
	SignedAt uint64

	callerKey *[object.PublicSize]byte // overrides As if not nil
	signerKey *[object.PublicSize]byte // cached key of As
	trace     func(vm.Step)            // receives the steps of a trace; may be nil
}

// Write runs a call and adds it to w.Pending. The error wraps ErrRefused if the contract or a rule refuses
// it.
func (w *CallWriter) Write(c *table.Call) (CallResult, error) {
	var outcome execution.Outcome
	tx, out, err := w.try(c, w.Pending.Open, &outcome)
	if err != nil {
		return out, err
	}
	for i, arg := range c.Args {
		if err := blobstore.CheckPresent(w.Ctx, w.Repo, arg); err != nil {
			return out, fmt.Errorf("argument %d: %w", i+1, err)
		}
	}
	caller, err := w.caller()
	if err != nil {
		return out, err
	}
	w.Overlay.Keep(&outcome)
	w.Pending.Open.Add(&tx)
	w.Pending.Calls = &branch.Callers{Key: caller, Directory: w.Ledger.Directory.ID}
	return out, nil
}

// caller returns the key that will sign the call. All calls in one pool must have the same caller.
func (w *CallWriter) caller() (k [object.PublicSize]byte, err error) {
	if w.callerKey != nil {
		return *w.callerKey, nil
	}
	k, err = w.signer()
	if err == nil && w.Pending != nil && w.Pending.Calls != nil && w.Pending.Calls.Key != k {
		err = fmt.Errorf("%w, and a commit can have only one author", branch.ErrCaller)
	}
	return k, err
}

// signer returns the key of the identity that is making the change.
func (w *CallWriter) signer() (k [object.PublicSize]byte, err error) {
	if w.signerKey == nil {
		signer, err := w.Repo.Signer(w.Ctx, cmp.Or(w.As, w.Repo.Opts.Identity))
		if err != nil {
			return k, err
		}
		w.signerKey = &signer.Identity.Key
	}
	return *w.signerKey, nil
}

// signedAt returns the time that a call carries: w.SignedAt if set, else the time of the next block, else the
// current time.
func (w *CallWriter) signedAt() uint64 {
	if now := cmp.Or(w.SignedAt, w.Overlay.Next().Now); now != 0 {
		return now
	}
	return w.Repo.Now()
}

// try runs a contract call without changing the overlay, and returns the call's transaction. The parameter
// names supplies the dictionary of names with which the transaction is encoded.
func (w *CallWriter) try(c *table.Call, names table.Namer, outcome *execution.Outcome) (object.Transaction, CallResult, error) {
	var out CallResult
	runtime, ok := w.Ledger.Runtime.(*vm.Runtime)
	if !ok {
		return object.Transaction{}, out, hint.With(fmt.Errorf("%w: a delegate runs a version of aergo that does not support contracts",
			ErrRefused), "try again once all delegates run a newer version of aergo; aergo network status lists them")
	}
	caller, err := w.caller()
	if err != nil {
		return object.Transaction{}, out, err
	}

	builder := object.NewChunkBuilder()
	tx, err := runtime.Draft(w.Overlay, c, caller, w.signedAt(), builder)
	if noFunction, ok := errors.AsType[*lang.Refusal](err); ok {
		err = fmt.Errorf("%w: %w: %s", ErrRefused, ErrNoFunction, noFunction.Words)
	}
	if err != nil {
		return tx, out, err
	}

	view, dict := w.Overlay.WithAuthor(caller, w.Ledger.Directory), runtime.Prepare(builder.Names())
	if w.Pending == nil {
		err = runtime.Trace(&tx, dict, view, outcome, w.trace)
	} else {
		err = view.Attempt(&tx, dict, outcome)
	}
	if err != nil {
		return tx, out, err
	}
	if err := w.Overlay.Next().CheckClock(); err != nil && outcome.Timed {
		return tx, out, err
	}
	if outcome.Exclusion != nil {
		return tx, out, refusedCallError(outcome, c.Steps, view.CallSteps())
	}

	out.Result = outcome.Result
	out.Steps = outcome.CostUnits
	out.Events = outcome.Events
	reach, err := runtime.Reach(view, &vm.Call{Contract: c.Contract, Function: c.Function})
	if err != nil {
		return tx, out, err
	}
	out.IsAnswer = reach.OnlyAnswers(outcome)
	if out.Result == nil {
		out.Result = value.AppendNull(nil)
	}
	out.Changes, err = w.changedRows(outcome)
	if err != nil {
		return tx, out, err
	}

	if names == table.Namer(builder) {
		return tx, out, nil
	}
	tx, err = runtime.Draft(w.Overlay, c, caller, w.signedAt(), names)
	return tx, out, err
}

// refusedCallError returns the error for a refused call. stated is the call's own step limit and allowed is
// the Directory's; 0 means no limit.
func refusedCallError(outcome *execution.Outcome, stated, allowed uint64) error {
	refusal := RefusedError{Exclusion: outcome.Exclusion, at: outcome.Place}
	if allowed != 0 && (stated == 0 || stated >= allowed) && refusal.Is(ErrSteps) {
		return hint.With(refusal, "the call has reached the repository's limit; an administrator can raise it: aergo directory limit --call-steps N")
	}
	return refusal
}

// changedRows returns the table rows that a contract call changes, given the outcome of running the call.
func (w *CallWriter) changedRows(outcome *execution.Outcome) ([]query.Difference, error) {
	schemas := query.NewSchemas(w.Ctx, w.Overlay)
	var out []query.Difference
	for i := range outcome.Effects {
		e := &outcome.Effects[i]
		if kind, _, _, err := rowkey.Split(e.Key); err != nil || kind != rowkey.KindRow {
			continue
		}
		before, exists, err := w.Overlay.Row(e.Key)
		if err != nil {
			return nil, err
		}
		after, existsAfter, err := w.Ledger.Runtime.Apply(before, exists, e)
		if err != nil {
			return nil, err
		}
		if !existsAfter {
			after = nil
		}
		d, err := query.DifferenceOf(schemas, e.Key, before, after)
		if err != nil {
			return nil, err
		}
		if d.Kind != "" {
			out = append(out, d)
		}
	}
	return out, nil
}
