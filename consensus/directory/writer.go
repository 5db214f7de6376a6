package directory

import (
	"context"
	"fmt"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ReadWriter reports whether the state of a Directory lets a key seal blocks as a writer, at all of the given
// times. It reads only the rows that decide this, and returns their state keys. So tree may be opened from a
// proof of those keys, and a linked ledger can judge a writer's block without the whole Directory.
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
		if err = d.row(name, comps, row{data}); err != nil {
			err = fmt.Errorf("%w: table %s: %w", ErrInvalid, name, err)
		}
	}

	load(tableSettings, rowkey.Text("founded")) // which every network has
	load(tableKeys, rowkey.Bytes(k[:]))
	record := d.keys[k]
	if record == nil || len(d.settings) > 0 {
		return false, read, err
	}
	load(tableIdentities, rowkey.Text(record.Identity))
	who := d.identities[record.Identity]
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
