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

// ErrNoFunction says that there is no such function to call.
var ErrNoFunction = problem.New("repo.no-function", "no such function")

// Called is the outcome of a call.
type Called struct {
	Prepared
	Result []byte // encoded; null if the function returns nothing
	Events []execution.Event
	Steps  uint64
	// IsAnswer says that the function writes nothing, so the call consists of its answer alone.
	IsAnswer bool
	// Trace is the first MaxTraced steps of a call that was traced. If a traced call is refused there is no
	// error, and Refusal has the reason.
	Trace   []vm.Step          `json:",omitempty"`
	Refusal string             `json:",omitempty"`
	Changes []query.Difference // in the order in which the rows were first changed
}

// TryCall runs a call on a state of query.StateNow, and keeps nothing. The error wraps ErrRefused if the
// contract or a rule refuses it.
func TryCall(ctx context.Context, r *plumbing.Repository, s query.Snapshot, c *table.Call, caller *[object.PublicSize]byte) (Called, error) {
	w := CallWriter{by: caller, Ctx: ctx, Repo: r, Ledger: s.Ledger, Overlay: branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree).In(s.Next)}
	_, out, err := w.try(c, object.NewChunkBuilder())
	return out, err
}

// MaxTraced bounds the steps of a trace.
const MaxTraced = 10_000

// TraceCall is TryCall that also returns the steps of the call, even if it is refused.
func TraceCall(ctx context.Context, r *plumbing.Repository, s query.Snapshot, c *table.Call, caller *[object.PublicSize]byte) (Called, error) {
	var trace []vm.Step
	w := CallWriter{by: caller, Ctx: ctx, Repo: r, Ledger: s.Ledger, Overlay: branch.NewOverlay(ctx, s.Ledger.Runtime, s.Tree).In(s.Next)}
	w.tell = func(step vm.Step) {
		if len(trace) < MaxTraced {
			trace = append(trace, step)
		}
	}

	_, out, err := w.try(c, object.NewChunkBuilder())
	if why := new(refused); errors.As(err, why) {
		out.Refusal, err = reasonOf(why.Exclusion), nil
	}
	out.Trace = trace
	return out, err
}

// Call adds a call. The error wraps ErrRefused if the contract or a rule refuses it.
func (s *Script) Call(c *table.Call) (Called, error) {
	s.setTime()
	a, err := s.writer()
	if err != nil {
		return Called{}, err
	}
	t := s.top()
	t.written, t.known = t.written+1, false
	return a.write.call(c)
}

// CallWriter makes transactions of calls, and adds them to pending ones.
type CallWriter struct {
	Ctx     context.Context
	Repo    *plumbing.Repository
	Ledger  *branch.Ledger
	Overlay *branch.Overlay // that the calls see, and change
	Pending *branch.Pending
	As      string // identity that is to sign; empty for the usual one
	// SignedAt is the time that the calls state, in milliseconds since the Unix epoch; 0 for the present one.
	SignedAt uint64

	by   *[object.PublicSize]byte // a key that overrides As
	own  *[object.PublicSize]byte // the key of that identity, once it is loaded
	tell func(vm.Step)            // nil if nobody wants a trace
}

// Write adds a call to what is pending. The error wraps ErrRefused if the contract or a rule refuses it.
func (w *CallWriter) Write(c *table.Call) (Called, error) {
	tx, out, err := w.try(c, w.Pending.Open)
	if err != nil {
		return out, err
	}
	for i, arg := range c.Args {
		if err := blobstore.CheckHere(w.Ctx, w.Repo, arg); err != nil {
			return out, fmt.Errorf("argument %d: %w", i+1, err)
		}
	}
	caller, err := w.caller()
	if err != nil {
		return out, err
	}
	if _, _, err := w.Overlay.Try(&tx, w.Ledger.Runtime.Prepare(w.Pending.Open.Names())); err != nil {
		return out, err
	}
	w.Pending.Open.Add(&tx)
	w.Pending.Calls = &branch.Callers{Key: caller, Directory: w.Ledger.Directory.ID}
	return out, nil
}

// caller returns the key that is to sign.
func (w *CallWriter) caller() (k [object.PublicSize]byte, err error) {
	if w.by != nil {
		return *w.by, nil
	}
	if w.own == nil {
		signer, err := w.Repo.Signer(w.Ctx, cmp.Or(w.As, w.Repo.Opts.Identity))
		if err != nil {
			return k, err
		}
		w.own = &signer.Identity.Key
	}

	k = *w.own
	if w.Pending != nil && w.Pending.Calls != nil && w.Pending.Calls.Key != k {
		return k, fmt.Errorf("%w, and one commit has one author", branch.ErrCaller)
	}
	return k, nil
}

// signedAt returns the time that calls state: the one at which they run, if the ledger's blocks have one for
// them.
func (w *CallWriter) signedAt() uint64 {
	if now := cmp.Or(w.SignedAt, w.Overlay.Next().Now); now != 0 {
		return now
	}
	return w.Repo.Now()
}

// try runs a call on the overlay, and leaves that as it is.
func (w *CallWriter) try(c *table.Call, names table.Namer) (object.Transaction, Called, error) {
	var out Called
	runtime, ok := w.Ledger.Runtime.(*vm.Runtime)
	if !ok {
		return object.Transaction{}, out, fmt.Errorf("%w: a delegate of the network runs a version of aergo that does not know contracts", ErrRefused)
	}
	caller, err := w.caller()
	if err != nil {
		return object.Transaction{}, out, err
	}
	builder := object.NewChunkBuilder()
	tx, err := runtime.Draft(w.Overlay, c, caller, w.signedAt(), builder)
	if none := new(lang.Refusal); errors.As(err, &none) {
		err = fmt.Errorf("%w: %w: %s", ErrRefused, ErrNoFunction, none.Words)
	}
	if err != nil {
		return tx, out, err
	}
	var did execution.Outcome
	view := w.Overlay.By(caller, w.Ledger.Directory)
	if err := runtime.Trace(&tx, runtime.Prepare(builder.Names()), view, &did, w.tell); err != nil {
		return tx, out, err
	}
	if err := w.Overlay.Next().CheckClock(); err != nil && did.Timed {
		return tx, out, err
	}
	if did.Exclusion != nil {
		return tx, out, refusalOf(&did, c.Steps, view.CallSteps())
	}
	out.Result, out.Steps, out.Events = did.Result, did.CostUnits, did.Events
	reach, err := runtime.Reach(view, &vm.Call{Contract: c.Contract, Function: c.Function})
	if err != nil {
		return tx, out, err
	}
	out.IsAnswer = reach.OnlyAnswers(&did)
	if out.Result == nil {
		out.Result = value.AppendNull(nil)
	}
	if out.Changes, err = w.changes(&did); err != nil {
		return tx, out, err
	}
	if names == table.Namer(builder) {
		return tx, out, nil
	}
	tx, err = runtime.Draft(w.Overlay, c, caller, w.signedAt(), names)
	return tx, out, err
}

// refusalOf returns the error about a call that is refused. stated is the call's limit of steps and allowed
// the Directory's; 0 means none.
func refusalOf(did *execution.Outcome, stated, allowed uint64) error {
	why := refused{did.Exclusion, did.Place}
	if allowed != 0 && (stated == 0 || stated >= allowed) && why.Is(ErrSteps) {
		return hint.With(why, "the Directory allows no more: an administrator types aergo directory limit --call-steps N")
	}
	return why
}

// changes returns the rows of tables that an outcome changes.
func (w *CallWriter) changes(did *execution.Outcome) ([]query.Difference, error) {
	schemas := query.NewSchemas(w.Ctx, w.Overlay)
	var out []query.Difference
	for i := range did.Effects {
		e := &did.Effects[i]
		if kind, _, _, err := rowkey.Split(e.Key); err != nil || kind != rowkey.KindRow {
			continue
		}
		before, exists, err := w.Overlay.Row(e.Key)
		if err != nil {
			return nil, err
		}
		after, stays, err := w.Ledger.Runtime.Apply(before, exists, e)
		if err != nil {
			return nil, err
		}
		if !stays {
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
