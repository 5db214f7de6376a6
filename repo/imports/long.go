package imports

import (
	"bytes"
	"context"
	"fmt"

	"aergo/branch"
	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/long"
	"aergo/contract/value"
	rowkey "aergo/repo/state/key"
)

// wholeIn returns a function that returns all that a long value holds, or the value itself if that is erased.
func wholeIn(ctx context.Context, l *branch.Ledger) func(enc []byte) []byte {
	return func(enc []byte) []byte {
		if whole, err := value.Whole(ctx, l.Objects, enc); err == nil {
			return whole
		}
		return enc
	}
}

// insertLong is insert for a row that may have long values.
func (im *importer) insertLong(ctx context.Context, buf, tuple, values []byte) ([]byte, error) {
	op := table.Op{Code: table.Insert, Table: im.req.Table, Tuple: bytes.Clone(tuple)}
	fields := long.JoinFields(im.fields, values)
	if err := im.short.Fields(fields); err != nil {
		return buf, im.inRow(tuple, err)
	}
	for _, f := range fields {
		op.Fields = append(op.Fields, table.Arg{Name: f.Name, Value: f.Enc})
	}
	buf, err := im.operation(ctx, buf, &op)
	return buf, im.inRow(tuple, err)
}

// inRow names the row that an error is about; nil stays nil.
func (im *importer) inRow(tuple []byte, err error) error {
	if err == nil {
		return nil
	}
	comps, bad := rowkey.Decode(tuple)
	if bad != nil {
		return err
	}
	return fmt.Errorf("row %s: %w", format.FormatKey(comps), err)
}
