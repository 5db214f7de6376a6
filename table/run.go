package table

import (
	"bytes"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/value"
)

// Runner executes transactions of row operations. It reuses buffers and parsed schemas between transactions,
// which never affects a result. It is not safe for concurrent use.
type Runner struct {
	schemas  schemaCache
	columns  columnCache
	base     viewSource
	overlay  overlay
	steps    execution.Outcome       // the effects of single operations, for the overlay
	merge    *execution.MergeContext // nil outside merges
	resolved bool                    // the resolver has decided some cell
	waived   bool                    // a failed precondition was waived without asking the resolver
	hasRules bool                    // a touched table has rules, or the transaction may add rules
}

// NewRunner returns a runner.
func NewRunner() *Runner { return &Runner{} }

// checkMode says how Runner.step treats the preconditions of an operation.
type checkMode uint8

const (
	strict   checkMode = iota // each precondition must hold
	converge                  // each precondition must hold, or its effect must already be in place
	forced                    // preconditions are ignored
)

// failure is the reason why an operation does not apply. The zero value means success.
type failure struct {
	reason object.Reason
	field  string
	found  []byte
	// precondition is set if the operation failed because the state differs from the state that the author
	// saw, and not because it is invalid.
	precondition bool
}

func (f *failure) failed() bool { return f.reason != object.ReasonNone }

// Run executes ops, which must have passed a Decoder, on view and fills in out. The verdict is:
//
//   - applied, if every precondition holds, with each operation seeing the effects of the earlier operations;
//   - otherwise no-op, if the state already equals the transaction's result;
//   - otherwise excluded, for the first failure. Operations are checked in order, and within each first the
//     key and the row's existence, then the fields by name.
//
// For example, a put that saw price=10 and writes 12 is applied on 10, a no-op on 12, and excluded on 15.
// There are three refinements:
//
//   - A transaction of a single put or define is checked part by part: existence and each field may hold
//     either the value that the author saw or the value that it writes. It is a no-op if all parts hold the
//     written value, and at least one does not hold the seen value.
//   - A transaction with an exact operation is never a no-op, and an exact put is not checked part by part.
//   - A transaction is never a no-op if it has an incr, whose effect cannot be recognized, or a delta with
//     Create, which does not read existence. Nor is a transaction that appends an element and then removes
//     it, which may leave an empty list.
//
// out refers only to its own memory, the payload and the dictionary, so it stays valid when the decoder or
// runner is reused. An error comes from the view or from a damaged row, and leaves out undefined.
func (r *Runner) Run(ops []Op, view execution.Reader, out *execution.Outcome) error {
	out.Reset()
	out.CostUnits = Cost(ops)
	r.base.Reader = view
	r.resolved, r.waived, r.hasRules = false, false, false

	var err error
	if len(ops) == 1 {
		err = r.runOne(ops, out)
	} else {
		err = r.runMany(ops, out)
	}
	if err == nil && (r.resolved || r.waived) && out.Verdict == object.VerdictApplied {
		err = r.setResolvedVerdict(ops, out)
	}
	out.Ruled = r.hasRules

	for i := range out.Effects {
		e := &out.Effects[i]
		from := len(out.Memory)
		out.Memory = append(out.Memory, e.Key...)
		e.Key = out.Memory[from:len(out.Memory):len(out.Memory)]
	}
	return err
}

func (r *Runner) runOne(ops []Op, out *execution.Outcome) error {
	op, m := &ops[0], strict
	if op.Code.IsFieldwise() && op.Flags&Exact == 0 {
		m = converge
	}
	fail, err := r.step(op, &r.base, m, out)
	if err != nil || !fail.failed() {
		return err
	}
	if m == converge {
		exclude(out, 0, op, &fail)
		return nil
	}
	return r.handleFailure(ops, 0, &fail, out)
}

// maxPairwiseOps is the maximum number of operations in a transaction for which it is cheaper to check each
// pair for independence than to run them on an overlay.
const maxPairwiseOps = 8

// areIndependent reports whether ops are known not to affect each other: they are few, on distinct rows, and
// change no schema.
func areIndependent(ops []Op) bool {
	if len(ops) > maxPairwiseOps {
		return false
	}
	for i := range ops {
		for j := range i {
			if ops[i].Code == Define || ops[j].Code == Define || bytes.Equal(ops[i].Key, ops[j].Key) {
				return false
			}
		}
	}
	return true
}

func (r *Runner) runMany(ops []Op, out *execution.Outcome) error {
	if areIndependent(ops) {
		return r.runIndependent(ops, out)
	}
	return r.runLayered(ops, out)
}

// runLayered runs any operations, each seeing the earlier operations through the overlay.
func (r *Runner) runLayered(ops []Op, out *execution.Outcome) error {
	r.overlay.reset(&r.base)
	r.steps.Reset()
	for i := range ops {
		fail, err := r.step(&ops[i], &r.overlay, strict, &r.steps)
		if err != nil {
			return err
		}
		if fail.failed() {
			return r.handleFailure(ops, i, &fail, out)
		}
		if err := r.pushEffect(i); err != nil {
			return err
		}
	}
	return r.overlay.emit(out)
}

// runIndependent runs operations that do not affect each other, without an overlay.
func (r *Runner) runIndependent(ops []Op, out *execution.Outcome) error {
	for i := range ops {
		fail, err := r.step(&ops[i], &r.base, strict, out)
		if err != nil {
			return err
		}
		if fail.failed() {
			return r.handleFailure(ops, i, &fail, out)
		}
		out.Effects[len(out.Effects)-1].Op = uint64(i)
	}
	return nil
}

// pushEffect applies the row change made by operation i, which has just run, to r.overlay.
func (r *Runner) pushEffect(i int) error {
	e := &r.steps.Effects[len(r.steps.Effects)-1]
	e.Op = uint64(i)
	return r.overlay.addEffect(e)
}

// handleFailure sets the verdict, no-op or excluded, of a transaction whose operation i has failed.
func (r *Runner) handleFailure(ops []Op, i int, fail *failure, out *execution.Outcome) error {
	if fail.precondition {
		noop, err := r.isNoop(ops)
		if err != nil {
			return err
		}
		if noop {
			out.Verdict = object.VerdictNoop
			out.Effects = out.Effects[:0]
			return nil
		}
	}
	exclude(out, i, &ops[i], fail)
	return nil
}

func exclude(out *execution.Outcome, i int, op *Op, fail *failure) {
	out.Exclude(object.Exclusion{
		Reason: fail.reason, Op: uint64(i), Key: bytes.Clone(op.Key), Field: fail.field, Found: fail.found,
	})
}

// isNoop reports whether running ops without preconditions would leave the state unchanged.
func (r *Runner) isNoop(ops []Op) (bool, error) {
	r.overlay.reset(&r.base)
	r.steps.Reset()
	for i := range ops {
		op := &ops[i]
		if op.Code == Incr || op.Flags&(Exact|Create) != 0 {
			return false, nil
		}
		fail, err := r.step(op, &r.overlay, forced, &r.steps)
		if err != nil || fail.failed() {
			return false, err
		}
		if err := r.pushEffect(i); err != nil {
			return false, err
		}
	}
	n := len(r.steps.Effects) // keep the steps' effects: the overlay refers to their memory
	if err := r.overlay.emit(&r.steps); err != nil {
		return false, err
	}
	for i := n; i < len(r.steps.Effects); i++ {
		if inPlace, err := r.isInPlace(&r.steps.Effects[i]); err != nil || !inPlace {
			return false, err
		}
	}
	return true, nil
}

// isInPlace reports whether the state already has the result of e, so that applying e would change nothing.
func (r *Runner) isInPlace(e *execution.Effect) (bool, error) {
	switch e.Kind {
	case execution.EffectPut:
		row, ok, err := r.base.Row(e.Key)
		return ok && bytes.Equal(row, e.Row), err
	case execution.EffectDelete:
		exists, err := r.base.Exists(e.Key)
		return !exists, err
	}
	exists, err := r.base.Exists(e.Key)
	if err != nil || !exists {
		return false, err
	}
	for i := range e.Fields {
		f := &e.Fields[i]
		current, _, err := r.base.Field(e.Key, f.Name)
		if err != nil {
			return false, err
		}
		inPlace := false
		switch f.Kind {
		case execution.FieldSet, execution.FieldUnset:
			inPlace = value.Same(current, f.Value)
		case execution.FieldAdd:
			has, known := value.Holds(current, f.Value)
			inPlace = has && known
		case execution.FieldRemove:
			has, known := value.Holds(current, f.Value)
			inPlace = !has && known
		}
		if !inPlace {
			return false, nil
		}
	}
	return true, nil
}

// loadSchema returns the schema of op's table, or nil if it has none. It sets r.hasRules if the table has
// rules.
func (r *Runner) loadSchema(op *Op, src source) (*Schema, error) {
	row, ok, err := src.Row(op.SchemaKey())
	if err != nil || !ok {
		return nil, err
	}
	s, err := r.schemas.parse(op.Table, row)
	r.hasRules = r.hasRules || err == nil && s.HasRules()
	return s, err
}

// viewSource adapts an execution.Reader to the source interface.
type viewSource struct {
	execution.Reader
}

func (b *viewSource) kind(key []byte, name string) (value.Kind, error) {
	v, ok, err := b.Field(key, name)
	if err != nil || !ok {
		return value.KindAbsent, err
	}
	return value.NatureOf(v), nil
}

func (b *viewSource) contains(key []byte, name string, element []byte) (has, known bool, err error) {
	v, _, err := b.Field(key, name)
	has, known = value.Holds(v, element)
	return has, known, err
}
