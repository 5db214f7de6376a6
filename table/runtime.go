package table

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Runtime runs transactions of kind object.TransactionOperations for a block executor. A transaction of
// another kind, or with an invalid payload, is excluded as malformed: it gets a verdict and has no effect. A
// Runtime is safe for concurrent use.
type Runtime struct {
	scratch sync.Pool
	finders sync.Pool // reusable Finders, for rows with many fields
	rules   operation.Rules
}

// scratch holds the reusable buffers for processing one transaction.
type scratch struct {
	decoder *Decoder
	runner  *Runner
	access  []execution.Access
	ops     []Op
	indices []int
	args    []Arg
}

// NewRuntime returns a runtime that follows the newest edition.
func NewRuntime() *Runtime { return newRuntime(operation.Newest()) }

// RuntimeOf returns a runtime that follows the given edition.
func RuntimeOf(edition uint64) *Runtime { return newRuntime(operation.RulesOf(edition)) }

func newRuntime(rules operation.Rules) *Runtime {
	return &Runtime{rules: rules, scratch: sync.Pool{New: func() any {
		return &scratch{decoder: NewDecoder(nil), runner: NewRunner()}
	}}}
}

// Edition returns the edition whose rules the runtime follows.
func (rt *Runtime) Edition() uint64 { return rt.rules.Edition }

// Prepare converts a chunk's dictionary of names to the dict argument that the other methods take.
func (rt *Runtime) Prepare(names []string) any { return operation.NewDictWithRules(names, rt.rules) }

// dictOf returns dict as the [Dict] of names that is needed to decode the payload of tx. It returns nil if tx
// is malformed regardless of its payload.
func dictOf(tx *object.Transaction, dict any) *Dict {
	if tx.Kind != object.TransactionOperations || tx.CostLimit != 0 || len(tx.FeePayer) != 0 {
		return nil
	}
	if _, critical := object.UnknownCritical(tx.Extensions); critical {
		return nil
	}
	d, _ := dict.(*Dict)
	return d
}

// AppendRowKey is for a transaction that names only one row. It appends the state key of that row to dst, and
// also returns the state key of the table's schema. See execution.PlainDeclarer.
func AppendRowKey(dst []byte, tx *object.Transaction, dict any) (keys, schemaKey []byte) {
	d := dictOf(tx, dict)
	if d == nil {
		return dst, nil
	}
	return d.AppendRowKey(dst, tx.Payload)
}

// decode returns the operations of a transaction, nil if it is malformed.
func (buf *scratch) decode(tx *object.Transaction, dict any) []Op {
	d := dictOf(tx, dict)
	if d == nil {
		return nil
	}
	buf.decoder.Reset(d)
	buf.runner.schemas.setEdition(d.Rules().Edition)
	ops, err := buf.decoder.Decode(tx.Payload)
	if err != nil {
		return nil
	}
	return ops
}

// Declare calls add for every part of the state that tx may read or write, including the fields that resolver
// may read. resolver may be nil.
func (rt *Runtime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	buf := rt.scratch.Get().(*scratch)
	defer rt.scratch.Put(buf)
	ops := buf.decode(tx, dict)
	buf.access = Declare(ops, buf.access[:0])
	if resolver != nil {
		buf.access = declareResolverReads(ops, resolver, rt.rules.RowBytes, buf.access)
	}
	for i := range ops {
		if rt.ChangesRules(&ops[i]) && !ChangesRules(&ops[i]) {
			drop := execution.Access{Key: ops[i].Key, Part: execution.PartRow, Mode: execution.Delta, Premise: execution.DependsOnAll}
			buf.access = append(buf.access, drop)
		}
	}
	for i := range buf.access {
		if !editions.Of(rt.rules.Edition).SchemaDependencies {
			buf.access[i].Premise = 0
		}
		add(buf.access[i])
	}
}

// ChangesRules reports whether op changes the rules that are in force for its table. From edition 3 on,
// dropping a table or a column changes its rules without naming them.
func (rt *Runtime) ChangesRules(op *Op) bool {
	if op.Code != Define {
		return false
	}
	return ChangesRules(op) || editions.Of(rt.rules.Edition).SchemaCells && slices.ContainsFunc(op.Names(), IsDropField)
}

// Written returns the tables whose rows calls may change: none, since this runtime runs no calls.
func (*Runtime) Written(execution.View) ([]string, error) { return nil, nil }

// Declarer returns a declarer that ignores the view, since row operations' access lists do not depend on the
// state.
func (rt *Runtime) Declarer(execution.View) execution.Declarer { return declarer{rt} }

type declarer struct{ rt *Runtime }

// Declare implements execution.Declarer.
func (d declarer) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) error {
	d.rt.Declare(tx, dict, resolver, add)
	return nil
}

// DeclareRuled implements execution.Declarer.
func (d declarer) DeclareRuled(*execution.Ruling, func(execution.Access)) error { return nil }

// Run executes tx on view and fills in out: see Runner.Run. m is nil outside merges. If m has a ruling
// (effects that the merge has computed), these effects are applied instead of the operations. Otherwise Run
// first drops the operations whose changes cancel out or are already present on the target (see [Settler]).
// The transaction is a no-op if no operation remains.
func (rt *Runtime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome) error {
	buf := rt.scratch.Get().(*scratch)
	defer rt.scratch.Put(buf)
	ops := buf.decode(tx, dict)
	if ops == nil {
		out.Reset()
		out.Exclude(object.Exclusion{Reason: object.ReasonMalformed})
		return nil
	}
	for i := range ops {
		out.HasDeltas = out.HasDeltas || ops[i].Code == Del || ops[i].Code.IsDelta()
	}

	if m != nil && m.Ruling != nil {
		return buf.runner.applyRuling(ops, m.Ruling, view, out)
	}
	buf.runner.merge = m
	defer func() { buf.runner.merge = nil }()
	if m == nil || m.Settled == nil {
		return buf.runner.Run(ops, view, out)
	}

	remaining := buf.dropSettled(ops, m.Settled)
	if len(remaining) == 0 {
		out.Reset()
		out.CostUnits = Cost(ops)
		out.Verdict = object.VerdictNoop
		return nil
	}
	if err := buf.runner.Run(remaining, view, out); err != nil {
		return err
	}
	out.CostUnits = Cost(ops)
	if x := out.Exclusion; x != nil {
		x.Op = uint64(buf.indices[x.Op])
	}
	return nil
}

// dropSettled returns ops without the rows and fields that the Settler has found to need no change. It sets
// buf.indices to the index in ops of each remaining operation.
func (buf *scratch) dropSettled(ops []Op, settled *execution.Settlement) []Op {
	buf.ops, buf.indices, buf.args = buf.ops[:0], buf.indices[:0], buf.args[:0]
	for i := range ops {
		op := ops[i]
		row := settled.Row(op.Key)
		if row != nil && row.All {
			continue
		}
		if row != nil && op.Code.IsFieldwise() {
			from := len(buf.args)
			for _, arg := range op.Fields {
				if !row.Field(arg.Name) {
					buf.args = append(buf.args, arg)
				}
			}
			if len(buf.args) == from && len(op.Fields) > 0 && op.SawRow {
				continue
			}
			op.Fields = buf.args[from:len(buf.args):len(buf.args)]
		}
		buf.ops = append(buf.ops, op)
		buf.indices = append(buf.indices, i)
	}
	return buf.ops
}

// Lookup returns the encoded value of a field of a row.
func (rt *Runtime) Lookup(row []byte, name string) ([]byte, bool, error) {
	if len(row) < rowcodec.WideBytes {
		v, ok := Lookup(row, name)
		return v, ok, nil
	}
	f, _ := rt.finders.Get().(*Finder)
	if f == nil {
		f = &Finder{}
	}
	v, ok := f.Lookup(row, name)
	rt.finders.Put(f)
	return v, ok, nil
}

// Apply returns the row that results from applying the change e to row, and whether that row exists. The
// error wraps execution.ErrEffect if the row would be too large.
func (rt *Runtime) Apply(row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	return rt.AppendApplied(nil, row, exists, e)
}

// AppendApplied is like Apply, but appends the row to dst.
func (rt *Runtime) AppendApplied(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	after, exists, err := roweffect.ApplyWithin(dst, row, exists, e, rt.rules.RowBytes)
	if errors.Is(err, ErrRowTooLarge) {
		err = fmt.Errorf("%w: %w", execution.ErrEffect, err)
	}
	return after, exists, err
}

// Apply appends to dst the row that results from applying e to row: see roweffect.Apply.
func Apply(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	return roweffect.Apply(dst, row, exists, e)
}

// ForceEffects adds to a chunk a transaction without preconditions that has the given effects.
func (rt *Runtime) ForceEffects(effects []execution.Effect, to *object.ChunkBuilder) error {
	b := NewBuilder(to)
	for i := range effects {
		e := &effects[i]
		_, table, tuple, err := key.Split(e.Key)
		if err != nil {
			return err
		}
		op := Op{Code: Put, Flags: Force, Table: table, Tuple: tuple}
		switch {
		case e.Kind == execution.EffectDelete:
			op.Code = Del
		case len(tuple) == 0:
			op.Code = Define
		case e.Kind == execution.EffectPut:
			op.Code = Replace
		}
		for _, f := range e.Fields {
			switch f.Kind {
			case execution.FieldUnset:
				f.Value = value.AppendAbsent(nil)
			case execution.FieldIncr, execution.FieldAdd, execution.FieldRemove:
				delta := Op{
					Code: deltaCodes[f.Kind], Flags: Create, Table: table, Tuple: tuple,
					Fields: []Arg{{Name: f.Name, Value: f.Value}},
				}
				if err := b.Add(&delta); err != nil {
					return err
				}
				continue
			}
			op.Fields = append(op.Fields, Arg{Name: f.Name, Value: f.Value})
		}
		for name, v := range Fields(e.Row) {
			op.Fields = append(op.Fields, Arg{Name: string(name), Value: v})
		}
		if len(op.Fields) == 0 && len(e.Fields) > 0 {
			continue // the effect consists of deltas, which were added above
		}
		if err := b.Add(&op); err != nil {
			return err
		}
	}
	to.Add(&object.Transaction{Payload: b.AppendPayload(nil)})
	return nil
}

// deltaCodes maps each kind of relative change to a field, such as an increment, to the code of the operation
// that produces it.
var deltaCodes = map[execution.FieldEffectKind]Code{execution.FieldIncr: Incr, execution.FieldAdd: Append, execution.FieldRemove: Remove}

// RuleColumns implements branch.Runtime. This runtime has no rules.
func (*Runtime) RuleColumns(value.Field) []string {
	return nil
}
