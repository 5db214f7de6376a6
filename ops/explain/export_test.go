package explain

import (
	"context"

	"aergo/branch"
)

// CountWrites returns the number of writes to a row that eachWrite finds in a block.
func CountWrites(ctx context.Context, l *branch.Ledger, b branch.Block, row []byte) (n int, err error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return 0, err
	}
	wanted := func(key []byte) bool { return string(key) == string(row) }
	err = eachWrite(ctx, l, b, body, wanted, func(declaredWrite) error { n++; return nil })
	return n, err
}
