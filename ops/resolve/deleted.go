package resolve

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch/conflicts"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// withRestoredRows returns a transaction's operations, preceded by an insert for each row that the operations
// change but that this branch has deleted. If the transaction has only puts to such a row, these puts are
// folded into the insert. The parameters ops and described hold the same operations in two representations,
// and the result is returned in both representations too.
func (d *decisionBuilder) withRestoredRows(
	ctx context.Context, from originalTx, ops []table.Op, described []exchange.Operation,
) ([]table.Op, []exchange.Operation, error) {
	var inserts []table.Op
	var insertsDescribed []exchange.Operation
	for i := range described {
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
		insertsDescribed = append(insertsDescribed, exchange.Operation{Code: table.Insert, Table: described[i].Table, Key: described[i].Key,
			Fields: table.FieldList(row)})
	}
	if len(inserts) == 0 {
		return ops, described, nil
	}
	for i, deleted := 0, len(inserts); i < len(described); i++ {
		isSame := func(o table.Op) bool { return bytes.Equal(o.Key, ops[i].Key) }
		at := slices.IndexFunc(inserts[:deleted], isSame)
		if at < 0 || slices.ContainsFunc(ops, func(o table.Op) bool { return isSame(o) && o.Code != table.Put }) {
			inserts, insertsDescribed = append(inserts, ops[i]), append(insertsDescribed, described[i])
			continue
		}
		for _, f := range described[i].Fields {
			fields := slices.DeleteFunc(insertsDescribed[at].Fields, func(o value.Field) bool { return o.Name == f.Name })
			insertsDescribed[at].Fields = fields
			if !value.Absent(f.Enc) {
				insertsDescribed[at].Fields = append(fields, f)
			}
		}
	}
	return inserts, insertsDescribed, nil
}

// rowWithout returns a row as it is in the merged branch from which the excluded transaction came, with the
// transaction's increments and appends undone. If no merge excluded the transaction, it returns the row that
// the author saw. If the row is hidden by a conflict between a deletion and an edit, it returns the fields
// that are stored with that conflict. The result is nil if there was no row.
func (d *decisionBuilder) rowWithout(ctx context.Context, from originalTx, ops []table.Op, key []byte) ([]byte, error) {
	l := d.ledger
	if kept, err := conflicts.Row(ctx, l.State(d.head), string(key)); err != nil || kept.IsHidden() {
		return kept.Fields, err
	}
	records, err := explain.OutlineAt(ctx, l, d.head)
	if err != nil {
		return nil, err
	}
	at, isAfter := from.batch.Mark.Block, false
	for _, cell := range records.Against(from.id()) {
		for _, x := range cell.Others {
			if x.Tx == from.id() && !x.Source.IsZero() {
				at, isAfter = x.Source, true
			}
		}
	}
	row, err := l.RowAt(ctx, at, key)
	if err != nil || row == nil {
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
