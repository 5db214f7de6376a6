package state

import "context"

// nodePath is a node with its chain of ancestors, through which its neighbours can be reached. Paths are
// immutable and share their ancestors.
type nodePath struct {
	n      *node
	parent *nodePath // nil at the root
	idx    int       // index of the node in its parent
}

// compareEnd compares the last key of the node with key. It uses the parent's copy of that key, which is more
// likely to be in the CPU cache.
func (s *nodePath) compareEnd(key []byte) int {
	if s.parent != nil {
		return s.parent.n.compare(s.idx, key)
	}
	return s.n.compare(s.n.len()-1, key)
}

// appendEnd appends the last key of the node. It appends nothing if the node is empty.
func (s *nodePath) appendEnd(dst []byte) []byte {
	switch {
	case s.parent != nil:
		return s.parent.n.appendKey(dst, s.idx)
	case s.isEmpty():
		return dst
	}
	return s.n.appendKey(dst, s.lastItem())
}

func (t Tree) descend(ctx context.Context, s *nodePath, i int) (*nodePath, error) {
	c, err := t.child(ctx, s.n, i)
	if err != nil {
		return nil, err
	}
	return &nodePath{n: c, parent: s, idx: i}, nil
}

// seek returns the node on the given level that holds the first key at or after key, or else the level's last
// node. The search starts at s, which must not be below that level or begin after key.
func (t Tree) seek(ctx context.Context, s *nodePath, level int, key []byte) (*nodePath, error) {
	for s.parent != nil && s.compareEnd(key) < 0 {
		s = s.parent
	}
	for s.n.level > level {
		i, _ := s.n.find(key)
		var err error
		if s, err = t.descend(ctx, s, min(i, s.n.len()-1)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// A direction is the step from a node to one of its neighbours.
type direction int

const toLeft, toRight direction = -1, 1

// neighbour returns the adjacent node on the same level, or nil.
func (t Tree) neighbour(ctx context.Context, s *nodePath, to direction) (*nodePath, error) {
	if s.parent == nil {
		return nil, nil
	}
	if i := s.idx + int(to); i >= 0 && i < s.parent.n.len() {
		return t.descend(ctx, s.parent, i)
	}
	up, err := t.neighbour(ctx, s.parent, to)
	if up == nil || err != nil {
		return nil, err
	}
	if to == toLeft {
		return t.descend(ctx, up, up.lastItem())
	}
	return t.descend(ctx, up, 0)
}

// keyBefore appends to dst the last key of the node that precedes s on the same level of the tree, and
// reports whether there is such a node.
func (s *nodePath) keyBefore(dst []byte) ([]byte, bool) {
	for ; s.parent != nil; s = s.parent {
		if s.idx > 0 {
			return s.parent.n.appendKey(dst, s.idx-1), true
		}
	}
	return dst, false
}

// hasNext reports whether another node follows s on its level.
func (s *nodePath) hasNext() bool {
	for ; s.parent != nil; s = s.parent {
		if s.idx+1 < s.parent.n.len() {
			return true
		}
	}
	return false
}
