package oracle

import (
	"errors"
	"maps"
)

// ErrRefused means that the requested operations cannot be applied to the current rows.
var ErrRefused = errors.New("refused")

// Author returns a transaction with the requested operations, as written by an author who sees the state s.
// The preconditions of each operation reflect the operations before it. A replace of a missing row becomes an
// insert, and an add or append may create its row, but a remove needs an existing row. Author returns
// ErrRefused if an operation cannot be applied.
func Author(s State, wants []Op) (*Tx, error) {
	s = s.clone()
	tx := &Tx{}
	for _, op := range wants {
		if !op.Force {
			recordPreconditions(&op, s[op.Key])
		}
		if op.Kind == Remove && s[op.Key] == nil && !op.Create {
			return nil, ErrRefused
		}
		if applyOp(s, &op, true) != nil {
			return nil, ErrRefused
		}
		tx.Ops = append(tx.Ops, op)
	}
	return tx, nil
}

// recordPreconditions records in op the author's view of the row.
func recordPreconditions(op *Op, row Row) {
	switch {
	case op.Kind == Replace && row == nil:
		op.Kind = Insert
	case (op.Kind == Add || op.Kind == Append) && row == nil:
		op.Create = true
	case op.Kind == Replace || op.Kind == Delete:
		op.SawRow, op.SawAll = row != nil, row
	case op.Kind == Put:
		op.SawRow, op.Saw = row != nil, map[string]Value{}
		for name := range op.Fields {
			op.Saw[name] = row[name]
		}
	}
}

// Draft is a list of unsigned transactions that an author builds on top of a state.
type Draft struct {
	On  State
	Txs []*Tx
}

// NewDraft returns an empty draft on a state.
func NewDraft(on State) *Draft { return &Draft{On: on.clone()} }

// Do adds one transaction, and reports whether it was kept: a transaction that changes nothing is dropped.
// Like Author, it may return ErrRefused.
func (d *Draft) Do(wants []Op) (kept bool, err error) {
	tx, err := Author(d.On, wants)
	if err != nil {
		return false, err
	}
	return d.add(tx)
}

func (d *Draft) add(tx *Tx) (kept bool, err error) {
	got := decide(d.On, tx, nil)
	if got.Failure != nil {
		return false, ErrRefused
	}
	if got.Verdict != Applied || got.After.Equal(d.On) {
		return false, nil
	}
	tx.ID.Index = len(d.Txs)
	d.On = got.After
	d.Txs = append(d.Txs, tx)
	return true, nil
}

// forced returns a copy of op without preconditions.
func forced(op Op) Op {
	op.Fields = maps.Clone(op.Fields)
	op.SawRow, op.Saw, op.SawAll = false, nil, nil
	switch {
	case op.isDelta():
		op.Create = true
		return op
	case op.Kind == Insert:
		op.Kind = Replace
	}
	op.Exact, op.Force = false, true
	return op
}
