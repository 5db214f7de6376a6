package state

import (
	"context"

	"aergo/repo/object"
)

// Tracker reads the row under one key in one tree after another. Where a tree shares a node on the way to the
// row with the tree before, the row is the same, and nothing below is read: so of the states of a long
// history hardly more than the roots are.
type Tracker struct {
	key   []byte
	path  []object.Hash // the nodes on the way to the row in the last tree, the root first
	top   int           // the level of that root
	value []byte
	found bool
}

// NewTracker returns a Tracker of a key.
func NewTracker(key []byte) *Tracker { return &Tracker{key: key} }

// Get returns the value under the key in a tree, whether it is there, and whether the tree before had the
// same. The value is shared: the caller must not change it.
func (k *Tracker) Get(ctx context.Context, t Tree) (value []byte, found, same bool, err error) {
	if len(k.path) > 0 && k.path[0] == t.root {
		return k.value, k.found, true, nil
	}
	n, err := t.rootNode(ctx)
	if err != nil {
		return nil, false, false, err
	}
	path, top := append(make([]object.Hash, 0, n.level+1), t.root), n.level
	for {
		i, here := n.find(k.key)
		if i == n.len() || n.level == 0 {
			k.path, k.top, k.value, k.found = path, top, nil, here && i < n.len()
			if k.found {
				k.value = n.value(i)
			}
			return k.value, k.found, false, nil
		}
		child := n.hash(i)
		// Levels are counted from the leaves: one tree may be higher than the other.
		if at := k.top - n.level + 1; at >= 0 && at < len(k.path) && k.path[at] == child {
			k.path, k.top = append(path, k.path[at:]...), top
			return k.value, k.found, true, nil
		}
		if n, err = t.child(ctx, n, i); err != nil {
			return nil, false, false, err
		}
		path = append(path, child)
	}
}
