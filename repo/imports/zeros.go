package imports

import (
	"context"
	"errors"
	"fmt"

	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// checkZeros fails with spelling.ErrZeros if the file has rows of the table under keys such as 7 for 007, which would come in once more. Who states
// the types of such columns means what the file has.
func checkZeros(ctx context.Context, tree state.Tree, rows *format.Table, req *Request) error {
	prefix := rowkey.TablePrefix(req.Table)
	var fault error
	had := func(yield func([]byte) bool) {
		for row, err := range tree.Rows(ctx, prefix, rowkey.PrefixEnd(prefix)) {
			if fault = errors.Join(fault, err); err != nil || !yield(row.Key[len(prefix):]) {
				return
			}
		}
	}
	wasKey := func(tuple []byte) bool {
		_, there, err := tree.Get(ctx, rowkey.RowFromEncoded(req.Table, tuple))
		fault = errors.Join(fault, err)
		return there
	}
	lost := spelling.FindLostZeros(2, had, wasKey, func(tuple []byte) bool { _, there := rows.Find(tuple); return there })
	if fault != nil || lost == nil {
		return fault
	}
	for _, i := range lost.Columns {
		if _, stated := req.Types[req.Key[i]]; !stated {
			return ZerosError(lost)
		}
	}
	return nil
}

// ZerosError names one of the keys that have lost their zeros. It wraps spelling.ErrZeros.
func ZerosError(lost *spelling.LostZeros) error {
	return fmt.Errorf("%w: %q is %q now", spelling.ErrZeros, format.FormatKey(lost.Before), format.FormatKey(lost.After))
}
