package resolve

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// withDeleted puts an insert before the operations of a transaction for each row that they change and that
// has been deleted here. The puts to such a row become part of it.
func (d *decisionBuilder) withDeleted(
	ctx context.Context, from originalTx, ops []table.Op, words []exchange.Operation,
) ([]table.Op, []exchange.Operation, error) {
	var inserts []table.Op
	var made []exchange.Operation
	for i := range words {
		op := &ops[i]
		isKnown := slices.ContainsFunc(ops[:i], func(o table.Op) bool { return bytes.Equal(o.Key, op.Key) })
		if isKnown || !(op.Code == table.Put && op.SawRow || (op.Code == table.Incr || op.Code == table.Append) && op.Flags&table.Create == 0) {
			continue
		}
		if _, ok, err := d.readRow(ctx, op.Key); err != nil {
			return nil, nil, err
		} else if ok {
			continue
		}
		row, err := d.rowWithout(ctx, from, ops, op.Key)
		if err != nil {
			return nil, nil, err
		}
		if row == nil {
			continue
		}
		inserts = append(inserts, table.Op{Code: table.Insert, Table: op.Table, Tuple: op.Tuple, Key: op.Key})
		made = append(made, exchange.Operation{Code: table.Insert, Table: words[i].Table, Key: words[i].Key, Fields: table.FieldList(row)})
	}
	if len(inserts) == 0 {
		return ops, words, nil
	}
	for i, deleted := 0, len(inserts); i < len(words); i++ {
		isSame := func(o table.Op) bool { return bytes.Equal(o.Key, ops[i].Key) }
		at := slices.IndexFunc(inserts[:deleted], isSame)
		if at < 0 || slices.ContainsFunc(ops, func(o table.Op) bool { return isSame(o) && o.Code != table.Put }) {
			inserts, made = append(inserts, ops[i]), append(made, words[i])
			continue
		}
		for _, f := range words[i].Fields {
			fields := slices.DeleteFunc(made[at].Fields, func(o value.Field) bool { return o.Name == f.Name })
			if made[at].Fields = fields; !value.Absent(f.Enc) {
				made[at].Fields = append(fields, f)
			}
		}
	}
	return inserts, made, nil
}

// rowWithout returns a row as it is on the source of the merge that excluded a transaction, minus what the
// transaction added to it. If no merge excluded it, that is the row that its author saw. It returns nil if
// there was no row.
func (d *decisionBuilder) rowWithout(ctx context.Context, from originalTx, ops []table.Op, key []byte) ([]byte, error) {
	l := d.ledger
	if kept, err := conflicts.Row(ctx, l.State(d.at), string(key)); err != nil || kept.IsHidden() {
		return kept.Fields, err
	}
	disputes, err := l.Disputes(ctx, d.at)
	if err != nil {
		return nil, err
	}
	at, isAfter := from.batch.Mark.Block, false
	for i := range disputes {
		for _, left := range disputes[i].Left {
			if left.Batch == from.batch.ID && left.Index == from.index && left.Head != (object.Hash{}) {
				at, isAfter = left.Head, true
			}
		}
	}
	b, err := l.Block(ctx, at)
	if err != nil {
		return nil, err
	}
	row, ok, err := l.State(b).Get(ctx, key)
	if err != nil || !ok {
		return nil, err
	}
	for _, op := range slices.Backward(ops) {
		if !isAfter || !op.Code.IsDelta() || !bytes.Equal(op.Key, key) {
			continue
		}
		e := execution.Effect{Kind: execution.EffectFields}
		for _, f := range op.Fields {
			back := execution.FieldEffect{Name: f.Name, Kind: execution.FieldAdd, Value: f.Value}
			switch op.Code {
			case table.Append:
				back.Kind = execution.FieldRemove
			case table.Incr:
				back.Kind = execution.FieldIncr
				if back.Value, err = value.AppendNegated(nil, f.Value); err != nil {
					return nil, err
				}
			}
			e.Fields = append(e.Fields, back)
		}
		if row, _, err = table.Apply(nil, row, true, &e); err != nil {
			return nil, err
		}
	}
	return row, nil
}
