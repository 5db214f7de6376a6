package table

import (
	"errors"
	"fmt"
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

// Runtime runs transactions of kind object.TransactionOperations for a block executor. A
// transaction of another kind, or whose payload cannot be read, is excluded as malformed:
// it is signed and accounted for, and does nothing. Runtime is safe for concurrent use.
type Runtime struct {
	hands   sync.Pool
	finders sync.Pool // for rows with many fields
	rules   operation.Rules
}

// hand is what running one transaction takes.
type hand struct {
	decoder *Decoder
	runner  *Runner
	access  []execution.Access
	ops     []Op
	places  []int
	args    []Arg
}

// NewRuntime returns a runtime by the rules of the newest edition.
func NewRuntime() *Runtime { return newRuntime(operation.Newest()) }

// RuntimeOf returns a runtime by the rules of an edition.
func RuntimeOf(edition uint64) *Runtime { return newRuntime(operation.RulesOf(edition)) }

func newRuntime(by operation.Rules) *Runtime {
	return &Runtime{rules: by, hands: sync.Pool{New: func() any {
		return &hand{decoder: NewDecoder(nil), runner: NewRunner()}
	}}}
}

// Edition returns the edition whose rules the runtime follows.
func (rt *Runtime) Edition() uint64 { return rt.rules.Edition }

// Prepare returns a chunk's dictionary in the form that the other methods take.
func (rt *Runtime) Prepare(names []string) any { return operation.DictOf(names, rt.rules) }

// decode returns the operations of a transaction, nil if it is malformed.
func (h *hand) decode(tx *object.Transaction, dict any) []Op {
	d, ok := dict.(*Dict)
	if !ok || tx.Kind != object.TransactionOperations || tx.CostLimit != 0 || len(tx.FeePayer) != 0 {
		return nil
	}
	if _, critical := object.UnknownCritical(tx.Extensions); critical {
		return nil
	}
	h.decoder.Reset(d)
	h.runner.schemas.follow(d.Rules().Edition)
	ops, err := h.decoder.Decode(tx.Payload)
	if err != nil {
		return nil
	}
	return ops
}

// Declare calls add for every unit that a transaction may touch; with a resolver, which may
// be nil, for what its rules look at, too.
func (rt *Runtime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	h := rt.hands.Get().(*hand)
	defer rt.hands.Put(h)
	ops := h.decode(tx, dict)
	h.access = Declare(ops, h.access[:0])
	if resolver != nil {
		h.access = declareLooks(ops, resolver, rt.rules.RowBytes, h.access)
	}
	for i := range h.access {
		if !editions.Of(rt.rules.Edition).SchemaDependencies {
			h.access[i].Premise = 0
		}
		add(h.access[i])
	}
}

// Written returns the tables whose rows calls may change: none, since this runtime runs no calls.
func (*Runtime) Written(execution.View) ([]string, error) { return nil, nil }

// Declarer returns the declarer of what a block's transactions touch, which depends on nothing but the
// transactions.
func (rt *Runtime) Declarer(execution.View) execution.Declarer { return declarer{rt} }

type declarer struct{ rt *Runtime }

// Declare implements execution.Declarer.
func (d declarer) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) error {
	d.rt.Declare(tx, dict, resolver, add)
	return nil
}

// DeclareRuled implements execution.Declarer.
func (d declarer) DeclareRuled(*execution.Ruling, func(execution.Access)) error { return nil }

// Run decides a transaction on a view. Operations on what a merge settled are left out
// first; a transaction of which nothing is left is a no-op.
func (rt *Runtime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.Merging, out *execution.Outcome) error {
	h := rt.hands.Get().(*hand)
	defer rt.hands.Put(h)
	ops := h.decode(tx, dict)
	if ops == nil {
		out.Reset()
		out.Exclude(object.Exclusion{Reason: object.ReasonMalformed})
		return nil
	}
	for i := range ops {
		out.HasDeltas = out.HasDeltas || ops[i].Code == Del || ops[i].Code.IsDelta()
	}
	if m != nil && m.Ruling != nil {
		return h.runner.obey(ops, m.Ruling, view, out)
	}
	h.runner.merging = m
	defer func() { h.runner.merging = nil }()
	if m == nil || m.Settled == nil {
		return h.runner.Run(ops, view, out)
	}
	left := h.unsettled(ops, m.Settled)
	if len(left) == 0 {
		out.Reset()
		out.CostUnits, out.Verdict = Cost(ops), object.VerdictNoop
		return nil
	}
	if err := h.runner.Run(left, view, out); err != nil {
		return err
	}
	out.CostUnits = Cost(ops)
	if x := out.Exclusion; x != nil {
		x.Op = uint64(h.places[x.Op])
	}
	return nil
}

// unsettled returns the operations, and of puts the fields, that are not settled. places
// tells where in ops each of them stands.
func (h *hand) unsettled(ops []Op, settled *execution.Settlement) []Op {
	h.ops, h.places, h.args = h.ops[:0], h.places[:0], h.args[:0]
	for i := range ops {
		op := ops[i]
		row := settled.Row(op.Key)
		if row != nil && row.All {
			continue
		}
		if row != nil && op.Code.IsFieldwise() {
			from := len(h.args)
			for _, arg := range op.Fields {
				if !row.Field(arg.Name) {
					h.args = append(h.args, arg)
				}
			}
			if len(h.args) == from && len(op.Fields) > 0 && op.SawRow {
				continue
			}
			op.Fields = h.args[from:len(h.args):len(h.args)]
		}
		h.ops, h.places = append(h.ops, op), append(h.places, i)
	}
	return h.ops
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

// Apply returns a row after an effect; an effect that does not fit is execution.ErrEffect.
func (rt *Runtime) Apply(row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	after, exists, err := roweffect.ApplyWithin(nil, row, exists, e, rt.rules.RowBytes)
	if errors.Is(err, ErrRowTooLarge) {
		err = fmt.Errorf("%w: %w", execution.ErrEffect, err)
	}
	return after, exists, err
}

// Apply appends to dst the row that an effect makes of row: see roweffect.Apply.
func Apply(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	return roweffect.Apply(dst, row, exists, e)
}

// ForceEffects adds to a chunk the transaction that makes effects, which change rows or the
// fields of rows, without preconditions.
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
				more := Op{Code: codeOf[f.Kind], Flags: Create, Table: table, Tuple: tuple, Fields: []Arg{{Name: f.Name, Value: f.Value}}}
				if err := b.Add(&more); err != nil {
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
			continue // it only adds
		}
		if err := b.Add(&op); err != nil {
			return err
		}
	}
	to.Add(&object.Transaction{Payload: b.AppendPayload(nil)})
	return nil
}

// codeOf are the operations that add to a field, or take from it, by their effects.
var codeOf = map[execution.FieldEffectKind]Code{execution.FieldIncr: Incr, execution.FieldAdd: Append, execution.FieldRemove: Remove}

// Force adds to a chunk the transaction that does what tx does without preconditions, but for what a merge
// settled.
func (rt *Runtime) Force(tx *object.Transaction, dict any, settled *execution.Settlement, to *object.ChunkBuilder) error {
	h := rt.hands.Get().(*hand)
	defer rt.hands.Put(h)
	ops := h.decode(tx, dict)
	if ops == nil {
		return fmt.Errorf("transaction: %w", object.ErrMalformed)
	}
	if settled != nil {
		ops = h.unsettled(ops, settled)
	}
	b := NewBuilder(to)
	for i := range ops {
		op := ops[i]
		switch {
		case op.Code.IsDelta():
			op.Flags |= Create
		case op.Code == Insert:
			op.Code, op.Flags = Replace, Force
		default:
			op.Flags = Force
		}
		if err := b.Add(&op); err != nil {
			return err
		}
	}
	to.Add(&object.Transaction{Payload: b.AppendPayload(nil)})
	return nil
}

// RuleColumns implements branch.Runtime. This runtime has no rules.
func (*Runtime) RuleColumns(value.Field) []string {
	return nil
}
