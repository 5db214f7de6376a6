package directory

import (
	"fmt"

	"aergo/internal/lists"
)

// Check returns an error if a Directory block may not change the Directory's content from before to after.
// Check holds the built-in rules for changes, whereas ReadView checks each [View] by itself. height is the
// block's height. The error wraps ErrInvalid.
//
// A key is never removed and stays with its identity. Its state changes from current to rotated or revoked,
// and from rotated to revoked, and its row records the height of the last change. The owner's key can be
// rotated but not revoked, and the owner's validity is unlimited. Network parameters change only by
// amendments (checkElection).
func Check(founder Key, before, after *View, height uint64) error {
	for _, k := range after.changedSince(before) {
		switch old, now := before.record(k), after.record(k); {
		case now == nil:
			return fmt.Errorf("%w: key %x was removed", ErrInvalid, k[:4])
		case old != nil && *now == *old:
			continue
		case old != nil && now.Identity != old.Identity:
			return fmt.Errorf("%w: key %x was moved to another identity", ErrInvalid, k[:4])
		case old != nil && now.Kept != old.Kept:
			return fmt.Errorf("%w: key %x changed whether a host stores it", ErrInvalid, k[:4])
		case old != nil && (old.State == now.State || old.State == Revoked || now.State == Current):
			return fmt.Errorf("%w: key %x cannot become %s again", ErrInvalid, k[:4], now.State)
		case now.Changed != height:
			return fmt.Errorf("%w: key %x changed at height %d, but records height %d", ErrInvalid, k[:4], height, now.Changed)
		case old == nil && now.State == Rotated && k != founder: // the founder's first key has no row
			return fmt.Errorf("%w: key %x is marked as rotated, but was never registered", ErrInvalid, k[:4])
		case now.State != Rotated && now.Until != 0:
			return fmt.Errorf("%w: key %x is %s, but has a grace period", ErrInvalid, k[:4], now.State)
		}
	}
	if err := after.checkOwner(founder); err != nil {
		return err
	}
	return checkElection(founder, before, after, height)
}

// changedSince returns at least the keys whose rows differ between before and v.
func (v *View) changedSince(before *View) []Key {
	if !v.base.IsZero() && v.base == before.root {
		return v.changed
	}
	return keysOf(before, v)
}

// keysOf returns the keys that have rows in a or b, possibly twice.
func keysOf(a, b *View) []Key {
	return lists.Map(append(list[*KeyRecord](a.keys, ""), list[*KeyRecord](b.keys, "")...), func(r *KeyRecord) Key { return r.Key })
}

// checkOwner returns an error if the owner would lose control of the repository.
func (v *View) checkOwner(founder Key) error {
	first := v.record(founder)
	if first == nil {
		return nil
	}
	switch i := v.Identity(first.Identity); {
	case i.Key == Key{}:
		return fmt.Errorf("%w: the owner's key cannot be revoked, only rotated", ErrInvalid)
	case i.Since != 0 || i.Until != 0:
		return fmt.Errorf("%w: the owner's validity cannot be limited", ErrInvalid)
	case len(v.currentKeys(i.Name)) > 1:
		return fmt.Errorf("%w: the owner can have only one key", ErrInvalid)
	}
	return nil
}
