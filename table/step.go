package table

import (
	"bytes"
	"strings"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// source is the state that an operation reads: either the state before its transaction, or that state with
// the changes of the transaction's earlier operations.
type source interface {
	execution.Reader
	// kind returns the kind of a field's value, KindAbsent if there is none.
	kind(key []byte, name string) (value.Kind, error)
	// contains reports whether the list in a field has an element, and whether that is known: see
	// value.Holds.
	contains(key []byte, name string, element []byte) (has, known bool, err error)
}

// step checks one operation and, unless the operation fails, appends the resulting row change to out. If m is
// the mode converge, and applying the operation would not change the state, step sets the verdict to no-op
// instead.
func (r *Runner) step(op *Op, src source, m checkMode, out *execution.Outcome) (failure, error) {
	if op.Code == Define {
		return r.stepFieldwise(op, nil, src, m, out)
	}
	schema, err := r.loadSchema(op, src)
	if err != nil {
		return failure{}, err
	}
	if !schema.keyFits(op.Tuple) && (op.Code != Del || schema.strict) {
		return failure{reason: object.ReasonBadKey}, nil
	}
	switch {
	case op.Code.IsWholeRow():
		return r.stepWholeRow(op, schema, src, m, out)
	case op.Code.IsDelta():
		return r.stepDelta(op, schema, src, out)
	}
	return r.stepFieldwise(op, schema, src, m, out)
}

func (r *Runner) stepFieldwise(op *Op, schema *Schema, src source, m checkMode, out *execution.Outcome) (failure, error) {
	guarded := m != forced && op.Flags&Force == 0
	exists := false
	if guarded {
		var err error
		exists, err = src.Exists(op.Key)
		if err != nil {
			return failure{}, err
		}
	}
	converged := guarded && exists && !op.SawRow // the row that op would create exists already
	switch {
	case guarded && op.SawRow && !exists:
		return failure{reason: object.ReasonRowGone, precondition: true}, nil
	case converged && m == strict:
		fail := failure{reason: object.ReasonRowExists, precondition: true}
		return r.resolveInsert(op, schema, src, &fail, out)
	}

	inPlace := exists
	var resolved []resolvedArg
	for i := range op.Fields {
		arg := &op.Fields[i]
		if reason := r.checkArg(op, schema, i); reason != object.ReasonNone {
			return failure{reason: reason, field: arg.Name}, nil
		}
		if !guarded {
			continue
		}
		var current []byte
		if exists {
			var err error
			current, _, err = src.Field(op.Key, arg.Name)
			if err != nil {
				return failure{}, err
			}
		}
		equal := value.Same(current, arg.Value)
		inPlace = inPlace && equal
		if operation.SeenMatches(arg.Seen, current) {
			continue
		}
		if m == strict || !equal {
			fail := failure{reason: object.ReasonFieldChanged, field: arg.Name, found: operation.SeenHash(current), precondition: true}
			enc, fail, err := r.resolveField(op, schema, arg, src, fail)
			if err != nil || fail.failed() {
				return fail, err
			}
			resolved = append(resolved, resolvedArg{i, enc})
			inPlace = false
			continue
		}
		converged = true
	}
	if converged && inPlace {
		out.Verdict = object.VerdictNoop
		return failure{}, nil
	}

	e := out.Add(op.Key, execution.EffectFields)
	e.Ensure = m == forced || !op.SawRow
	for i := range op.Fields {
		enc := op.Fields[i].Value
		if len(resolved) > 0 && resolved[0].index == i {
			enc, resolved = resolved[0].value, resolved[1:]
		}
		roweffect.AddField(e, op.Fields[i].Name, enc)
	}
	return failure{}, nil
}

// checkArg returns the reason why op may not write its field i, or ReasonNone.
func (r *Runner) checkArg(op *Op, schema *Schema, i int) object.Reason {
	if op.Code != Define {
		return r.checkValue(op, schema, i)
	}
	arg := &op.Fields[i]
	if r.hasSchemaCells() && isPartField(arg.Name) {
		r.hasRules = r.hasRules || IsDropField(arg.Name)
		if !value.Absent(arg.Value) && !isValidPart(arg.Name, arg.Value) {
			return object.ReasonType
		}
		return object.ReasonNone
	}
	if strings.HasPrefix(arg.Name, rulePrefix) && editions.Of(r.schemas.edition).TableRules {
		r.hasRules = true
		return object.ReasonNone
	}
	if _, ok := parseIndex(arg.Name, arg.Value); ok && editions.Of(r.schemas.edition).Indexes {
		return object.ReasonNone
	}
	if _, _, ok := parseNote(arg.Name, arg.Value); ok && editions.Of(r.schemas.edition).SchemaNotes {
		return object.ReasonNone
	}
	if !value.Absent(arg.Value) {
		c, ok := parseCell(arg.Name, arg.Value)
		if !ok || c.Edition() > r.schemas.edition {
			return object.ReasonType
		}
	}
	return object.ReasonNone
}

func (r *Runner) hasSchemaCells() bool { return editions.Of(r.schemas.edition).SchemaCells }

// checkValue is like checkArg, but for an operation on a row. From edition 3 on, merges can leave values in a
// row that do not fit their columns. An operation with the flag Force may write such values too, so that a
// user can choose such a value to resolve a conflict, or restore a row that had it.
func (r *Runner) checkValue(op *Op, schema *Schema, i int) object.Reason {
	arg := &op.Fields[i]
	if op.Flags&Force != 0 && r.hasSchemaCells() && schema.onceAccepted(arg.Name, arg.Value) {
		return object.ReasonNone
	}
	return r.columns.checkValue(schema, i, arg)
}

func (r *Runner) stepWholeRow(op *Op, schema *Schema, src source, m checkMode, out *execution.Outcome) (failure, error) {
	if m != forced && op.Flags&Force == 0 {
		row, exists, err := src.Row(op.Key)
		if err != nil {
			return failure{}, err
		}
		fail := failure{precondition: true}
		switch {
		case op.Code == Insert && exists:
			fail.reason = object.ReasonRowExists
		case op.Code != Insert && !exists:
			fail.reason = object.ReasonRowGone
		case op.Code != Insert && !bytes.Equal(op.RowSeen, rowcodec.VersionOf(row)):
			fail.reason = object.ReasonRowChanged
		}
		if fail.failed() {
			if exists {
				fail.found = rowcodec.VersionOf(row)
			}
			if op.Code == Insert {
				return r.resolveInsert(op, schema, src, &fail, out)
			}
			return fail, nil
		}
	}
	if op.Code == Del {
		out.Add(op.Key, execution.EffectDelete)
		return failure{}, nil
	}
	for i := range op.Fields {
		if reason := r.checkValue(op, schema, i); reason != object.ReasonNone {
			return failure{reason: reason, field: op.Fields[i].Name}, nil
		}
	}

	from := len(out.Memory)
	out.Memory = object.AppendArray(out.Memory, 2*len(op.Fields))
	for i := range op.Fields {
		out.Memory = append(op.Fields[i].AppendName(out.Memory), op.Fields[i].Value...)
	}
	out.Add(op.Key, execution.EffectPut).Row = out.Memory[from:len(out.Memory):len(out.Memory)]
	return failure{}, nil
}

func (r *Runner) stepDelta(op *Op, schema *Schema, src source, out *execution.Outcome) (failure, error) {
	create := op.Flags&Create != 0
	if !create {
		exists, err := src.Exists(op.Key)
		if err != nil {
			return failure{}, err
		}
		if !exists {
			return failure{reason: object.ReasonRowMissing}, nil
		}
	}
	for i := range op.Fields {
		if fail, err := r.checkDelta(op, schema, src, &op.Fields[i]); err != nil || fail.failed() {
			return fail, err
		}
	}

	kind := execution.FieldIncr
	switch op.Code {
	case Append:
		kind = execution.FieldAdd
	case Remove:
		kind = execution.FieldRemove
	}
	e := out.Add(op.Key, execution.EffectFields)
	e.Ensure = create
	for i := range op.Fields {
		arg := &op.Fields[i]
		e.Fields = append(e.Fields, execution.FieldEffect{Name: arg.Name, Kind: kind, Value: arg.Value})
	}
	return failure{}, nil
}

// checkDelta checks whether op, a relative change (increment, append or remove), can be applied to the field
// arg. The result depends only on properties that no concurrent relative change can alter: whether the field
// holds a number, a list or neither, and whether the list has op's element.
func (r *Runner) checkDelta(op *Op, schema *Schema, src source, arg *Arg) (failure, error) {
	kind, err := src.kind(op.Key, arg.Name)
	if err != nil {
		return failure{}, err
	}
	fail := failure{field: arg.Name}
	if op.Code == Incr {
		fail.reason = schema.checkIncrement(arg.Name, arg.Value)
		number := kind == value.KindAbsent || kind == value.KindInteger || kind == value.KindDecimal ||
			kind == value.KindNull && editions.Of(r.schemas.edition).IncrementsNull
		if fail.reason == object.ReasonNone && (!number || !value.IsNumber(arg.Value)) {
			fail.reason = object.ReasonType
		}
		return fail, nil
	}

	fail.reason = schema.checkListOp(arg.Name)
	if fail.reason == object.ReasonNone && kind != value.KindAbsent && kind != value.KindList {
		fail.reason = object.ReasonType
	}
	if fail.failed() || op.Flags&Exact == 0 {
		return fail, nil
	}
	present, known, err := src.contains(op.Key, arg.Name, arg.Value)
	if err == nil && !known {
		fail.reason = object.ReasonType // execution must not need to load a long value
	} else if err == nil && present == (op.Code == Append) {
		fail.reason = object.ReasonFieldChanged
		if present {
			fail.found = operation.SeenHash(arg.Value)
		}
	}
	return fail, err
}
