package optimistic

import (
	"context"

	"aergo/dtt"
)

// State gives the engine the values that a block's transactions access, each identified by a key of type K.
// Its methods are called concurrently, and must be pure functions while a block runs.
type State[K comparable, V any] interface {
	// Load returns the value of a key before the block. The engine never modifies the value.
	Load(key K) (V, error)
	// Add returns the result of applying delta, a relative change such as an increment, to value. If value is
	// itself a delta, the result is the two deltas combined. Add must be associative, and deltas to the same
	// key must commute.
	Add(value, delta V) V
	// Equal reports whether a and b are indistinguishable to every transaction.
	Equal(a, b V) bool
}

// Discoverer runs blocks on a state with arbitrary keys, and returns the resulting changes. It runs one block
// at a time and reuses its memory. Use strings for byte keys, since keys must not change while a block runs.
type Discoverer[K comparable, V any] struct {
	keys   *Keys[K]
	engine *Engine[V]
	views  []paddedKeyView[K, V] // by worker
}

// paddedKeyView keeps the views of different workers on separate cache lines.
type paddedKeyView[K comparable, V any] struct {
	KeyView[K, V]
	_ [48]byte
}

// Change is the value that a key has after a block.
type Change[K comparable, V any] struct {
	Key   K
	Value V
}

// KeyView is like View, but addressed by key.
type KeyView[K comparable, V any] struct {
	view *View[V]
	keys *Keys[K]
}

// Worker returns the number of the worker: see View.Worker.
func (v *KeyView[K, V]) Worker() int { return v.view.Worker() }

// Read returns the value of a key: see View.Read. With more than dtt.MaxUnits keys it fails with
// dtt.ErrAccess.
func (v *KeyView[K, V]) Read(key K) (value V, err error) {
	u, err := v.keys.Unit(key)
	if err != nil {
		v.view.fail(err)
		return value, err
	}
	return v.view.Read(u)
}

// Write sets the value of a key: see View.Write.
func (v *KeyView[K, V]) Write(key K, value V) { v.change(key, kindWrite, value) }

// Delta changes the value of a key by a delta, without reading it: see View.Delta.
func (v *KeyView[K, V]) Delta(key K, delta V) { v.change(key, kindDelta, delta) }

func (v *KeyView[K, V]) change(key K, k versionKind, value V) {
	u, err := v.keys.Unit(key)
	if err != nil {
		v.view.fail(err)
		return
	}
	v.view.change(u, k, value)
}

// keyedLedger adapts a State to the Ledger interface.
type keyedLedger[K comparable, V any] struct {
	State[K, V]
	keys *Keys[K]
}

func (l keyedLedger[K, V]) Load(u dtt.Unit) (V, error) { return l.State.Load(l.keys.Key(u)) }

// NewDiscoverer returns a Discoverer for the given state, which may change between blocks.
func NewDiscoverer[K comparable, V any](state State[K, V]) *Discoverer[K, V] {
	keys := NewKeys[K]()
	return &Discoverer[K, V]{keys: keys, engine: New[V](keyedLedger[K, V]{state, keys})}
}

// Run runs a block of n transactions like Engine.Run. It returns the final value of each key that the block
// has changed, in the order of the first change.
func (d *Discoverer[K, V]) Run(
	ctx context.Context, pool *dtt.Pool, n int, execute func(ctx context.Context, tx int, view *KeyView[K, V]) error,
) ([]Change[K, V], error) {
	d.keys.Reset()
	if len(d.views) != pool.Workers() {
		d.views = make([]paddedKeyView[K, V], pool.Workers())
	}
	err := d.engine.Run(ctx, pool, n, func(ctx context.Context, tx int, view *View[V]) error {
		v := &d.views[view.Worker()].KeyView
		*v = KeyView[K, V]{view, d.keys}
		return execute(ctx, tx, v)
	})
	if err != nil {
		return nil, err
	}

	var changes []Change[K, V]
	err = d.engine.Changes(func(u dtt.Unit, value V) error {
		changes = append(changes, Change[K, V]{d.keys.Key(u), value})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return changes, nil
}
