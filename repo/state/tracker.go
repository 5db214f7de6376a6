package state

import (
	"context"

	"aergo/repo/object"
)

// Tracker reads the same key from a sequence of trees. As soon as the path to the key reaches a node that the
// previous tree had too, the value is known to be unchanged. Following a row through a long history therefore
// reads little more than the roots.
type Tracker struct {
	key   []byte
	path  []object.Hash // the nodes from the root to the key in the previous tree
	top   int           // level of the previous tree's root
	value []byte
	found bool
}

// NewTracker returns a [Tracker] that looks up the given key in successive states.
func NewTracker(key []byte) *Tracker { return &Tracker{key: key} }

// Get returns the value of the key in t and whether it is present. If same is true, t shares the row's path
// with the previous tree, so the result is unchanged. The caller must not modify the value.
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
			k.path, k.top = path, top
			k.found = here && i < n.len()
			k.value = nil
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
