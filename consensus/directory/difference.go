package directory

import (
	"context"

	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// ReadDifference returns two partial views with the identities, keys, grants and protections that differ
// between two states of a Directory. Its cost is proportional to the difference. The views must not be used
// for authorization: for example, a key's identity is missing unless it differs too.
func ReadDifference(ctx context.Context, a, b state.Tree) (before, after View, err error) {
	before, after = newView(), newView()
	err = state.Diff(ctx, a, b, func(key, old, now []byte) error {
		_, name, _, err := rowkey.Split(key)
		if err == nil && !isOfPeople(name) && name != TableProtections {
			return nil
		}
		if old != nil {
			if err := before.readEntry(key, old); err != nil {
				return err
			}
		}
		if now == nil {
			return nil
		}
		return after.readEntry(key, now)
	})
	return before, after, err
}
