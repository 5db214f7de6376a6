package query

import (
	"context"
	"fmt"

	"aergo/ops/plumbing"
	"aergo/table"
	"aergo/table/largevalue"
	"aergo/table/value"
)

// ValueReader reads long values.
type ValueReader interface {
	// ReadValue returns the encoding of a value with all that it holds. Only that of a long value is read;
	// any other is returned as it is.
	ReadValue(ctx context.Context, enc []byte) ([]byte, error)
}

// ReadValue is the method of ValueReader, for a repository.
func ReadValue(ctx context.Context, r *plumbing.Repository, enc []byte) ([]byte, error) {
	if !value.IsLong(enc) {
		return enc, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	if present, ok := ctx.Value(currentStateKey{}).(func() (Snapshot, error)); ok {
		now, err := present() // it may have been written just now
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

// WholeRow returns a row with its long values read in full. It is a copy if there are any.
func WholeRow(ctx context.Context, from ValueReader, row Row) (Row, error) {
	if !value.MayHoldLong(row.Data) {
		return row, nil
	}
	named := false
	for _, v := range table.Fields(row.Data) {
		named = named || value.IsLong(v)
	}
	if !named {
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

func wholeDifference(ctx context.Context, from ValueReader, d Difference) (Difference, error) {
	for i := range d.Fields {
		f := &d.Fields[i]
		for _, enc := range [...]*[]byte{&f.Old, &f.New} {
			if !value.IsLong(*enc) {
				continue
			}
			var err error
			if *enc, err = from.ReadValue(ctx, *enc); err != nil {
				return d, fmt.Errorf("table %s: field %s: %w", d.Table, f.Name, err)
			}
		}
	}
	return d, nil
}

// WholeRows returns a function that calls fn with rows whose long values are read in full.
func WholeRows(ctx context.Context, from ValueReader, fn func(Row) error) func(Row) error {
	return func(row Row) error {
		row, err := WholeRow(ctx, from, row)
		if err != nil {
			return err
		}
		return fn(row)
	}
}

// WholeDifferences is WholeRows for differences, whose fields may be changed in place.
func WholeDifferences(ctx context.Context, from ValueReader, fn func(Difference) error) func(Difference) error {
	return func(d Difference) error {
		d, err := wholeDifference(ctx, from, d)
		if err != nil {
			return err
		}
		return fn(d)
	}
}
