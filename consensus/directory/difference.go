package directory

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ReadDifference returns two partial views with the identities, keys, grants and protections that differ
// between two states of a Directory. Its cost is proportional to the difference. The views must not be used
// for authorization: for example, a key's identity is missing unless it differs too.
func ReadDifference(ctx context.Context, a, b state.Tree) (before, after View, err error) {
	before, after = newView(), newView()
	err = state.Diff(ctx, a, b, func(key, old, now []byte) error {
		_, name, tuple, err := rowkey.Split(key)
		if err == nil && name != tableIdentities && name != tableKeys && name != tableGrants && name != TableProtections {
			return nil
		}

		comps, undecoded := rowkey.Decode(tuple)
		if err = errors.Join(err, undecoded); err == nil && old != nil {
			err = before.readRow(name, comps, row{old})
		}
		if err == nil && now != nil {
			err = after.readRow(name, comps, row{now})
		}
		if err != nil {
			return fmt.Errorf("%w: table %s: %w", ErrInvalid, name, err)
		}
		return nil
	})
	return before, after, err
}

// KeyRecords returns the records of all keys, sorted by the height of their last change.
func (v *View) KeyRecords() []KeyRecord {
	all := make([]KeyRecord, 0, len(v.keys))
	for _, k := range v.keys {
		all = append(all, *k)
	}
	slices.SortFunc(all, compareKeyAge)
	return all
}
