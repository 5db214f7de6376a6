package query

import (
	"context"
	"fmt"

	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// ValueReader reads long values.
type ValueReader interface {
	// ReadValue returns the full encoding of a long value. It returns any other value unchanged.
	ReadValue(ctx context.Context, enc []byte) ([]byte, error)
}

// ReadValue returns the encoding of a value in full. Rows only refer to their long values.
func (v Service) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	if !value.IsLong(enc) {
		return enc, nil
	}
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	if present, ok := ctx.Value(currentStateKey{}).(func() (Snapshot, error)); ok {
		now, err := present() // the value may exist only in the state that is being built
		if err != nil {
			return nil, err
		}
		l = now.Ledger
	}
	out, err := value.Whole(ctx, l.Objects, enc)
	if err != nil {
		return nil, fmt.Errorf("long value: %w", err)
	}
	return out, nil
}

// ExpandRow returns row with its long values read in full. If the row has any, the result is a copy.
func ExpandRow(ctx context.Context, from ValueReader, row Row) (Row, error) {
	if !value.MayHoldLong(row.Data) {
		return row, nil
	}
	hasLong := false
	for _, v := range table.Fields(row.Data) {
		hasLong = hasLong || value.IsLong(v)
	}
	if !hasLong {
		return row, nil
	}
	fields := table.FieldList(row.Data)
	for i := range fields {
		var err error
		if fields[i].Enc, err = from.ReadValue(ctx, fields[i].Enc); err != nil {
			return row, fmt.Errorf("table %s: field %s: %w", row.Table, fields[i].Name, err)
		}
	}
	row.Data = largevalue.AppendInputRow(nil, fields)
	if row.Fields != nil {
		row.Fields = fields
	}
	return row, nil
}

// ExpandRows wraps fn so that it receives rows with their long values read in full.
func ExpandRows(ctx context.Context, from ValueReader, fn func(Row) error) func(Row) error {
	return func(row Row) error {
		row, err := ExpandRow(ctx, from, row)
		if err != nil {
			return err
		}
		return fn(row)
	}
}

// ExpandDifferences is like ExpandRows for differences. It may modify their fields in place.
func ExpandDifferences(ctx context.Context, from ValueReader, fn func(Difference) error) func(Difference) error {
	return func(d Difference) error {
		for i := range d.Fields {
			f := &d.Fields[i]
			for _, enc := range [...]*[]byte{&f.Old, &f.New} {
				if !value.IsLong(*enc) {
					continue
				}
				var err error
				if *enc, err = from.ReadValue(ctx, *enc); err != nil {
					return fmt.Errorf("table %s: field %s: %w", d.Table, f.Name, err)
				}
			}
		}
		return fn(d)
	}
}
