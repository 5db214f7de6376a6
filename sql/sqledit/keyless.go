package sqledit

import (
	"bytes"
	"context"
	"slices"

	rowkey "aergo/repo/state/key"
)

// lastKey returns the highest key of a table that begins with a digit, as generated keys do, or "" if there
// is none.
func (w *Workspace) lastKey(ctx context.Context, tableID string) (string, error) {
	now := w.tx.initial
	if w.tx.changesAll || slices.Contains(w.tx.changed, tableID) {
		var err error
		if now, err = w.Script.State(); err != nil {
			return "", err
		}
	}
	prefix, cursor := rowkey.TablePrefix(tableID), now.Tree.Cursor(ctx)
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
