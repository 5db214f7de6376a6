package dttbench

import (
	"context"
	"errors"
	"time"

	"aergo/dtt"
	"aergo/dtt/optimistic"
	"aergo/internal/test/workload"
)

// ErrState is wrapped by the error of a run that does not end as the serial one does.
var ErrState = errors.New("another state than that of the serial run")

// Engine is a way to run a block.
type Engine string

// The engines.
const (
	// Serial runs one transaction after another on the slots.
	Serial Engine = "serial"
	// Tree builds a tree, checks it and runs it: the work of a proposer and of a validator.
	Tree Engine = "tree"
	// Published checks and runs a tree with checkpoints: the work of a validator.
	Published Engine = "published tree"
	// Optimistic runs speculatively, with no knowledge of what transactions access.
	Optimistic Engine = "optimistic"
)

// Engines returns all engines, Serial first.
func Engines() []Engine { return []Engine{Serial, Tree, Published, Optimistic} }

const (
	workers             = 2  // of each engine but Serial
	workMicroseconds    = 10 // of each transaction
	minLeafMicroseconds = 20 // that are worth a leaf
)

// fixture is a block on a machine, and what is known of it beforehand.
type fixture struct {
	*workload.Machine
	lists     *dtt.Lists
	costs     []uint32 // in microseconds
	options   dtt.Options
	published dtt.Tree
	digest    uint64 // of the serial run
}

func newBed(ctx context.Context, lists *dtt.Lists, roundsPerMicrosecond int) (*fixture, error) {
	b := &fixture{
		Machine: workload.NewMachine(lists, workMicroseconds*roundsPerMicrosecond),
		lists:   lists, costs: make([]uint32, lists.Len()),
		options: dtt.Options{MinLeaf: minLeafMicroseconds},
	}
	for i := range b.costs {
		b.costs[i] = workMicroseconds
	}
	b.span(0, lists.Len())
	b.digest = b.Digest()
	tree := dtt.Checkpoint(dtt.Build(lists, b.costs, b.options), lists, b.costs, b.options)
	pool := dtt.NewPool(1)
	defer pool.Close()
	b.Reset()
	var err error
	b.published, err = pool.Record(ctx, tree, workload.NewSpaces(b.Machine, nil, tree))
	return b, err
}

// span runs transactions one after another.
func (b *fixture) span(first, count int) {
	for tx := first; tx < first+count; tx++ {
		b.Run(tx)
	}
}

// time resets the machine, runs a block on it and returns how long the run took.
func (b *fixture) time(run func() error) (time.Duration, error) {
	b.Reset()
	start := time.Now()
	err := run()
	took := time.Since(start)
	if err == nil && b.Digest() != b.digest {
		err = ErrState
	}
	return took, err
}

// engineCache is what engines keep from one run to the next.
type engineCache struct {
	pool    *dtt.Pool
	planner dtt.Planner
	checker dtt.Checker
	engine  *optimistic.Engine[uint64]
}

func newWorkshop() *engineCache {
	return &engineCache{pool: dtt.NewPool(workers), engine: optimistic.New[uint64](ledger{})}
}

// run runs a block by an engine.
func (w *engineCache) run(ctx context.Context, e Engine, b *fixture) error {
	switch e {
	case Serial:
		b.span(0, b.lists.Len())
		return nil
	case Optimistic:
		err := w.engine.Run(ctx, w.pool, b.lists.Len(), func(_ context.Context, tx int, v *optimistic.View[uint64]) error {
			return b.RunOn(tx, v)
		})
		if err != nil {
			return err
		}
		return w.engine.Changes(func(u dtt.Unit, value uint64) error {
			b.SetValue(u, value)
			return nil
		})
	}
	tree := b.published
	if e == Tree {
		tree = w.planner.Build(b.lists, b.costs, b.options)
	}
	if err := w.checker.Check(b.lists, tree); err != nil {
		return err
	}
	if tree.Cuts() > 0 {
		return w.pool.RunCheckpoints(ctx, tree, workload.NewSpaces(b.Machine, nil, tree))
	}
	return w.pool.Run(ctx, tree, func(_ context.Context, _, first, count int) error {
		b.span(first, count)
		return nil
	})
}

// ledger is the first state of a machine.
type ledger struct{}

func (ledger) Load(u dtt.Unit) (uint64, error) { return workload.Opening(u), nil }
func (ledger) Add(a, b uint64) uint64          { return a + b }
func (ledger) Equal(a, b uint64) bool          { return a == b }
