package table

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/table/execution"
)

// applyRuling fills out with the row changes that a merge has computed for a transaction, instead of running
// ops. The transaction is excluded if one of these changes does not fit the schema.
func (r *Runner) applyRuling(ops []Op, ruling *execution.Ruling, view execution.Reader, out *execution.Outcome) error {
	out.Reset()
	out.CostUnits = Cost(ops)
	r.base.Reader = view
	r.hasRules = false
	defer func() { out.Ruled = r.hasRules }()

	for i := range ruling.Effects {
		e := &ruling.Effects[i]
		at := e.Op // any operation on the row will do, and a search for each would be quadratic
		if at >= uint64(len(ops)) || !bytes.Equal(ops[at].Key, e.Key) {
			at = uint64(slices.IndexFunc(ops, func(op Op) bool { return bytes.Equal(op.Key, e.Key) }))
		}
		op := &ops[at]
		fail, err := r.checkEffect(op, e, ruling.AllowsMisfits)
		if err != nil {
			return err
		}
		if fail.failed() && ruling.Resolved {
			return fmt.Errorf("%w: %s.%s: the answer does not fit: %v", execution.ErrResolver, op.Table, fail.field, fail.reason)
		}
		if fail.failed() {
			exclude(out, int(e.Op), op, &fail)
			return nil
		}
		effect := out.Add(e.Key, e.Kind)
		effect.Row, effect.Ensure, effect.Op = e.Row, e.Ensure, e.Op
		effect.Fields = append(effect.Fields, e.Fields...)
	}

	switch {
	case ruling.Exclusion == nil && ruling.Resolved:
		out.Verdict = object.VerdictResolved
	case ruling.Exclusion == nil && len(out.Effects) == 0:
		out.Verdict = object.VerdictNoop
	case ruling.Exclusion != nil && len(out.Effects) == 0:
		out.Exclude(*ruling.Exclusion)
	case ruling.Exclusion != nil:
		why := *ruling.Exclusion
		out.Verdict, out.Exclusion = object.VerdictPartial, &why
	}
	return nil
}

// checkEffect checks e, a change to op's row, against the table's schema. If allowsMisfits is set, it checks
// only the key.
func (r *Runner) checkEffect(op *Op, e *execution.Effect, allowsMisfits bool) (failure, error) {
	if op.Code == Define {
		isRule := func(f execution.FieldEffect) bool {
			return strings.HasPrefix(f.Name, rulePrefix) || r.hasSchemaCells() && IsDropField(f.Name)
		}
		r.hasRules = r.hasRules || slices.ContainsFunc(e.Fields, isRule)
		return failure{}, nil
	}
	schema, err := r.loadSchema(op, &r.base)
	if err != nil || schema == nil || e.Kind == execution.EffectDelete {
		return failure{}, err
	}
	if !schema.keyFits(op.Tuple) {
		return failure{reason: object.ReasonBadKey}, nil
	}
	if allowsMisfits {
		return failure{}, nil
	}

	for name, v := range Fields(e.Row) {
		if reason := schema.checkValue(string(name), v); reason != object.ReasonNone {
			return failure{reason: reason, field: string(name)}, nil
		}
	}
	for _, f := range e.Fields {
		var reason object.Reason
		switch f.Kind {
		case execution.FieldAdd, execution.FieldRemove:
			reason = schema.checkListOp(f.Name)
		case execution.FieldIncr:
			reason = schema.checkIncrement(f.Name, f.Value)
		default:
			reason = schema.checkValue(f.Name, f.Value)
		}
		if reason != object.ReasonNone {
			return failure{reason: reason, field: f.Name}, nil
		}
	}
	return failure{}, nil
}
