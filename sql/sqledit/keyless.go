package sqledit

import (
	"bytes"
	"context"

	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
)

// lastKey returns the highest key of a table that begins with a digit, as generated keys do, or "" if there
// is none.
func lastKey(ctx context.Context, now query.Snapshot, tableName string) (string, error) {
	prefix, cursor := rowkey.TablePrefix(tableName), now.Tree.Cursor(ctx)
	cursor.Seek(rowkey.Append(bytes.Clone(prefix), rowkey.Text(string('9'+1))))
	if !cursor.Prev() || !bytes.HasPrefix(cursor.Key(), prefix) {
		return "", cursor.Err()
	}
	key, err := rowkey.Decode(cursor.Key()[len(prefix):])
	if err != nil || len(key) == 0 || key[0].Type() != rowkey.TypeText {
		return "", err
	}
	return key[0].String(), nil
}
