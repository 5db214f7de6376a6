package state

import (
	"bytes"
	"context"
	"fmt"

	"aergo/internal/parallel"
)

// GetMany looks up keys, which must be strictly ascending, and calls fn once for each with its index and
// value. It reads every node at most once. With more than one worker, fn is called concurrently and in no
// particular order. Values stay valid after the call.
func (t Tree) GetMany(ctx context.Context, keys [][]byte, workers int, fn func(i int, value []byte, ok bool) error) error {
	for i := 1; i < len(keys); i++ {
		if bytes.Compare(keys[i-1], keys[i]) >= 0 {
			return fmt.Errorf("key %d of %d: %w", i, len(keys), ErrUnsorted)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	root, err := t.rootNode(ctx)
	if err != nil {
		return err
	}
	m := multiGet{tree: t, keys: keys, fn: fn}
	tasks := []lookup{{n: root, hi: len(keys)}}
	// Descend level by level until there are enough subtrees to occupy the workers.
	for workers > 1 && len(tasks) < 8*workers && tasks[0].n.level > 0 {
		var below []lookup
		for _, task := range tasks {
			err := m.split(ctx, task, func(l lookup) error { below = append(below, l); return nil })
			if err != nil {
				return err
			}
		}
		tasks = below
		if len(tasks) == 0 {
			return nil
		}
	}
	return parallel.For(ctx, workers, len(tasks), func(_, i int) error { return m.run(ctx, tasks[i]) })
}

// GetAll is like GetMany, but returns the values in a slice, with nil for absent keys.
func (t Tree) GetAll(ctx context.Context, keys [][]byte, workers int) ([][]byte, error) {
	values := make([][]byte, len(keys))
	err := t.GetMany(ctx, keys, workers, func(i int, value []byte, ok bool) error {
		if ok {
			values[i] = value
		}
		return nil
	})
	return values, err
}

// GetBoth returns the values that the keys have in two trees, as GetAll does.
func GetBoth(ctx context.Context, a, b Tree, keys [][]byte, workers int) (inA, inB [][]byte, err error) {
	if inA, err = a.GetAll(ctx, keys, workers); err != nil {
		return nil, nil, err
	}
	inB, err = b.GetAll(ctx, keys, workers)
	return inA, inB, err
}

type multiGet struct {
	tree Tree
	keys [][]byte
	fn   func(i int, value []byte, ok bool) error
}

// lookup is the task of finding keys[lo:hi] in the subtree of n.
type lookup struct {
	n      *node
	lo, hi int
	// isSparse is set if the keys are few among the rows of n's parent. A leaf may share its memory with its
	// neighbours, so values are then copied even from a leaf that has many of the keys.
	isSparse bool
}

// hasFewKeys reports whether the values would keep much more than themselves in memory, if they were not
// copied.
func (l lookup) hasFewKeys() bool { return uint64(l.hi-l.lo)*4 < l.n.rows }

func (m *multiGet) run(ctx context.Context, l lookup) error {
	if l.n.level > 0 {
		return m.split(ctx, l, func(l lookup) error { return m.run(ctx, l) })
	}
	few := l.isSparse || l.hasFewKeys()
	for k := l.lo; k < l.hi; k++ {
		i, found := l.n.find(m.keys[k])
		value := []byte(nil)
		if found {
			value = l.n.value(i)
		}
		if few {
			value = bytes.Clone(value)
		}
		if err := m.fn(k, value, found); err != nil {
			return err
		}
	}
	return nil
}

// split distributes the keys of l among the children of its node, and calls fn for each child that gets any.
// It reports keys after the last child as absent.
func (m *multiGet) split(ctx context.Context, l lookup, fn func(lookup) error) error {
	for k := l.lo; k < l.hi; {
		i, _ := l.n.find(m.keys[k])
		if i == l.n.len() {
			for ; k < l.hi; k++ {
				if err := m.fn(k, nil, false); err != nil {
					return err
				}
			}
			break
		}
		end := k + 1 + countWhile(l.hi-k-1, func(j int) bool { return l.n.compare(i, m.keys[k+1+j]) >= 0 })
		if err := ctx.Err(); err != nil {
			return err
		}
		c, err := m.tree.child(ctx, l.n, i)
		if err != nil {
			return err
		}
		if err := fn(lookup{n: c, lo: k, hi: end, isSparse: l.hasFewKeys()}); err != nil {
			return err
		}
		k = end
	}
	return nil
}
