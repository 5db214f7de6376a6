package sqledit

import (
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// progressRows is the number of written rows between two reports of progress.
const progressRows = 1 << 12

// reportProgress reports that the row of specs has been written. How many rows a statement will write is not
// known, but a scan finds them in key order, so the position of the key measures the work done. Rows that
// come in another order, and rows after the last, are only counted.
func (t *Transaction) reportProgress(specs []table.Spec) {
	progress := plumbing.Progress{Phase: "updating", Done: t.writes}
	if position, total, ok := t.locate(specs); ok && t.scanned < position && position < total {
		t.scanned, progress.Done, progress.Total = position, position, total
	}
	t.opts.Repo.Opts.Progress(progress)
}

// locate returns the number of rows before the row of specs, and of all rows, when the transaction began.
func (t *Transaction) locate(specs []table.Spec) (position, total uint64, ok bool) {
	if len(specs) == 0 {
		return 0, 0, false
	}
	key, err := rowkey.Row(specs[0].Table, specs[0].Key...)
	if err != nil {
		return 0, 0, false
	}
	prefix := rowkey.TablePrefix(specs[0].Table)
	if total, err = t.initial.Tree.CountRange(t.ctx, prefix, rowkey.PrefixEnd(prefix)); err != nil {
		return 0, 0, false
	}
	position, err = t.initial.Tree.CountRange(t.ctx, prefix, key)
	return position, total, err == nil
}
