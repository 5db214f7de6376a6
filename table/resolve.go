package table

import (
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// A branch's resolver, its merge logic, decides two kinds of conflict:
//   - a put to a field that holds neither the value that the put's author saw nor the value that the put
//     writes;
//   - the fields of a row that both sides have created.
//
// The resolver is not asked about deltas (incr, append and remove), which do not conflict. It is not asked
// about deleted rows or other operations on whole rows, which have no single field to decide. Nor is it asked
// about exact and forced operations, which are meant literally.

// resolvedArg is the resolver's replacement for the value of op.Fields[index].
type resolvedArg struct {
	index int
	value []byte
}

// declareResolverReads appends the fields that the resolver may read to decide conflicts of ops. rowBytes is
// the maximum size of a row.
func declareResolverReads(ops []Op, resolver execution.Resolver, rowBytes int, dst []execution.Access) []execution.Access {
	for i := range ops {
		op := &ops[i]
		if op.Code != Put && op.Code != Insert || op.Flags&(Exact|Force) != 0 {
			continue
		}
		for j := range op.Fields {
			reads, ok := resolver.Looks(op.Table, op.Fields[j].Name)
			if ok { // the resolver's value may be longer than the operation's
				dst = append(dst, execution.Access{
					Key: op.Key, Part: execution.PartField, Field: op.Fields[j].Name, Mode: execution.Read, GrowBytes: rowBytes,
				})
			}
			for _, name := range reads {
				dst = append(dst, execution.Access{Key: op.Key, Part: execution.PartField, Field: name, Mode: execution.Read})
			}
		}
	}
	return dst
}

// resolveField asks the branch's resolver which value to write to a field that no longer holds the value that
// the author of op saw. It returns the failure fail unchanged if the resolver has no rule for the field. It
// does the same if another operation of the transaction changes that field, because the source's rows before
// and after the transaction then do not show the values before and after op.
func (r *Runner) resolveField(op *Op, schema *Schema, arg *Arg, src source, fail failure) ([]byte, failure, error) {
	side := r.merge.Side(op.Key)
	if side == nil || op.Flags&(Exact|Force) != 0 || op.Code == Define {
		return nil, fail, nil
	}
	reads, ok := r.merge.Resolver.Looks(op.Table, arg.Name)
	if !ok {
		return nil, fail, nil
	}

	before, _ := Lookup(side.Base, arg.Name)
	after, _ := Lookup(side.Theirs, arg.Name)
	if !operation.SeenMatches(arg.Seen, before) || !value.Same(after, arg.Value) {
		return nil, fail, nil
	}
	ours, current, err := readResolverRow(op, arg.Name, reads, src)
	if err != nil {
		return nil, fail, err
	}
	if value.Same(current, arg.Value) {
		r.waived = true
		return arg.Value, failure{}, nil
	}

	r.resolved = true
	answer, err := r.merge.Resolver.Resolve(&execution.Conflict{
		Table: op.Table, Tuple: op.Tuple, Field: arg.Name, Base: side.Base, Ours: ours, Theirs: side.Theirs,
		OursMillis: max(side.OursMillis[arg.Name], side.OursMillis[""]), Author: r.merge.Author, TimeMillis: r.merge.TimeMillis,
	})
	if err != nil {
		return nil, fail, err
	}
	if answer.Exclude {
		return nil, failure{reason: object.ReasonResolver, field: arg.Name, found: []byte(answer.Words())}, nil
	}
	if reason := schema.checkValue(arg.Name, answer.Value); reason != object.ReasonNone {
		return nil, fail, fmt.Errorf("%w: %s.%s: the answer %s does not fit: %v",
			execution.ErrResolver, op.Table, arg.Name, value.AppendJSON(nil, answer.Value), reason)
	}
	return answer.Value, failure{}, nil
}

// readResolverRow returns a copy of op's row that holds only field and the fields in reads, which the
// resolver's rule for field needs. It also returns the current value of field.
func readResolverRow(op *Op, field string, reads []string, src source) (row, current []byte, err error) {
	names := append(slices.Clone(reads), field)
	slices.Sort(names)
	var fields []value.Field
	for _, name := range slices.Compact(names) {
		enc, ok, err := src.Field(op.Key, name)
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			continue
		}
		if name == field {
			current = enc
		}
		fields = append(fields, value.Field{Name: name, Enc: enc})
	}
	row, err = AppendRow(nil, fields)
	return row, current, err
}

// resolveInsert handles an operation that creates a row which already exists. If the resolver has a rule for
// any of its fields, it merges the rows: missing fields are set, and differing fields go to the resolver. It
// returns *fail if a field cannot be decided.
func (r *Runner) resolveInsert(op *Op, schema *Schema, src source, fail *failure, out *execution.Outcome) (failure, error) {
	side := r.merge.Side(op.Key)
	if side == nil || side.Base != nil || op.Flags&(Exact|Force) != 0 || op.Code == Define {
		return *fail, nil
	}
	hasRule := func(arg Arg) bool { _, ok := r.merge.Resolver.Looks(op.Table, arg.Name); return ok }
	if !slices.ContainsFunc(op.Fields, hasRule) {
		return *fail, nil
	}

	values := make([][]byte, len(op.Fields))
	for i := range op.Fields {
		arg := &op.Fields[i]
		if reason := schema.checkValue(arg.Name, arg.Value); reason != object.ReasonNone {
			return failure{reason: reason, field: arg.Name}, nil
		}
		current, _, err := src.Field(op.Key, arg.Name)
		if err != nil {
			return *fail, err
		}
		if value.Absent(current) || value.Same(current, arg.Value) {
			values[i] = arg.Value
			continue
		}
		var unresolved failure
		values[i], unresolved, err = r.resolveField(op, schema, arg, src, *fail)
		if err != nil || unresolved.failed() {
			return unresolved, err
		}
	}
	r.waived = true
	e := out.Add(op.Key, execution.EffectFields)
	for i := range op.Fields {
		roweffect.AddField(e, op.Fields[i].Name, values[i])
	}
	return failure{}, nil
}

// setResolvedVerdict sets the verdict of a transaction that applies only thanks to the resolver. The verdict
// is resolved, or no-op if there was nothing to decide because both sides wrote the same values.
func (r *Runner) setResolvedVerdict(ops []Op, out *execution.Outcome) error {
	out.Verdict = object.VerdictResolved
	if r.resolved || slices.ContainsFunc(ops, func(op Op) bool { return op.Code == Incr || op.Flags&(Exact|Create) != 0 }) {
		return nil // such a transaction is never a no-op; see Run
	}
	for i := range out.Effects {
		if inPlace, err := r.isInPlace(&out.Effects[i]); err != nil || !inPlace {
			return err
		}
	}
	out.Verdict, out.Effects = object.VerdictNoop, out.Effects[:0]
	return nil
}
