package directory

import (
	"context"
	"fmt"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ReadWriter reports whether, at all of the given times, the key k has the write permission that lets a
// client sign blocks. tree is the state of a Directory. ReadWriter reads only the rows that decide the
// answer, and returns their state keys. So tree may be built from a Merkle proof of just these keys, which
// lets a linked ledger verify such a block without the whole Directory.
func ReadWriter(ctx context.Context, tree state.Tree, k Key, timesMillis ...uint64) (isWriter bool, read [][]byte, err error) {
	d := &Directory{View: newView()}
	load := func(name string, comps ...rowkey.Component) {
		if err != nil {
			return
		}
		at := rowkey.RowFromEncoded(name, rowkey.Append(nil, comps...))
		read = append(read, at)

		var data []byte
		var exists bool
		data, exists, err = tree.Get(ctx, at)
		if !exists || err != nil {
			return
		}
		if err = d.readRow(name, comps, row{data}); err != nil {
			err = fmt.Errorf("%w: table %s: %w", ErrInvalid, name, err)
		}
	}

	load(tableSettings, rowkey.Text("founded")) // every network has this setting
	load(tableKeys, rowkey.Bytes(k[:]))
	record := d.record(k)
	if record == nil || len(d.settings) > 0 {
		return false, read, err
	}
	load(tableIdentities, rowkey.Text(record.Identity))
	who := d.Identity(record.Identity)
	if who == nil {
		return false, read, err
	}

	load(tableGrants, rowkey.Text(Anyone), rowkey.Text(everyBranch))
	load(tableGrants, rowkey.Text(who.Name), rowkey.Text(everyBranch))
	for _, role := range who.Roles {
		load(tableGrants, rowkey.Text(RolePrefix+role), rowkey.Text(everyBranch))
	}
	for _, at := range timesMillis {
		if !d.isWriter(k, at) {
			return false, read, err
		}
	}
	return err == nil, read, err
}
