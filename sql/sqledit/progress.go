package sqledit

import (
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
)

// progressRows is the number of changed rows between two reports of progress.
const progressRows = 1 << 12

// reportInserted reports the rows that an INSERT has written. Their total is not known before its query ends.
func (x *executor) reportInserted(rows uint64) {
	if rows%progressRows == 0 {
		x.script.ReportProgress(plumbing.Progress{Phase: "inserting", Done: rows})
	}
}

// reportScan reports the progress of an UPDATE or DELETE that has found the given number of rows, the last
// with the encoded key enc. The number of matching rows is not known in advance, but a scan finds them in key
// order, so the position of the key in the table measures the work done. Rows that an index finds in another
// order are only counted. *scanned holds the position of the last report.
func (x *executor) reportScan(t target, rows uint64, enc []byte, scanned *uint64) {
	if rows%progressRows != 0 {
		return
	}

	position, total, err := x.locateRow(t, enc)
	if err != nil || position < max(*scanned, rows-1) {
		*scanned = total // makes later reports only count rows too
		x.script.ReportProgress(plumbing.Progress{Phase: "updating", Done: rows})
		return
	}
	*scanned = position
	x.script.ReportProgress(plumbing.Progress{Phase: "updating", Done: position, Total: total})
}

// locateRow returns the number of rows before a key, and of all rows, in the table as the statement sees it.
func (x *executor) locateRow(t target, enc []byte) (position, total uint64, err error) {
	comps, err := decodeKey(enc)
	if err != nil {
		return 0, 0, err
	}
	key, err := rowkey.Row(t.id, comps...)
	if err != nil {
		return 0, 0, err
	}
	now, err := x.state()
	if err != nil {
		return 0, 0, err
	}

	prefix := rowkey.TablePrefix(t.id)
	total, err = now.Tree.CountRange(x.ctx, prefix, rowkey.PrefixEnd(prefix))
	if err != nil {
		return 0, 0, err
	}
	position, err = now.Tree.CountRange(x.ctx, prefix, key)
	return position, total, err
}
