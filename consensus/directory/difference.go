package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ReadDifference returns the identities, keys, grants and protections that differ between two states of a
// Directory, as each state has them. It costs as much as the states differ. The views are partial, and must
// not judge anything: a key's identity is missing unless it differs too.
func ReadDifference(ctx context.Context, a, b state.Tree) (before, after View, err error) {
	before, after = newView(), newView()
	err = state.Diff(ctx, a, b, func(key, old, now []byte) error {
		_, name, tuple, err := rowkey.Split(key)
		if err == nil && name != tableIdentities && name != tableKeys && name != tableGrants && name != TableProtections {
			return nil
		}

		comps, undecoded := rowkey.Decode(tuple)
		if err = errors.Join(err, undecoded); err == nil && old != nil {
			err = before.row(name, comps, row{old})
		}
		if err == nil && now != nil {
			err = after.row(name, comps, row{now})
		}
		if err != nil {
			return fmt.Errorf("%w: table %s: %w", ErrInvalid, name, err)
		}
		return nil
	})
	return before, after, err
}

// KeyRecords returns the records of all keys, by height of their last change.
func (v *View) KeyRecords() []KeyRecord {
	all := make([]KeyRecord, 0, len(v.keys))
	for _, k := range v.keys {
		all = append(all, *k)
	}
	slices.SortFunc(all, compareKeyAge)
	return all
}
