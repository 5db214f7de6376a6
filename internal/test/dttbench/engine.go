package dttbench

import (
	"context"
	"errors"
	"time"

	"aergo/dtt"
	"aergo/dtt/optimistic"
	"aergo/internal/test/workload"
)

// ErrState is wrapped by the error of a run whose final state differs from that of the serial run.
var ErrState = errors.New("another state than that of the serial run")

// Engine is a way to run a block.
type Engine string

// The ways of executing a block that the benchmark compares.
const (
	// Serial runs the transactions one after another, directly on the values in memory.
	Serial Engine = "serial"
	// Tree builds a transaction tree, checks it and runs it. It thus does the work of both a block's proposer
	// and its validator.
	Tree Engine = "tree"
	// Published checks and runs a ready-made transaction tree, including its checkpoints (see [dtt.Halves]),
	// as the validator of a block does.
	Published Engine = "published tree"
	// Optimistic runs transactions speculatively, without their access lists.
	Optimistic Engine = "optimistic"
)

// Engines returns all engines, Serial first.
func Engines() []Engine { return []Engine{Serial, Tree, Published, Optimistic} }

const (
	workers             = 2  // for every engine except Serial
	workMicroseconds    = 10 // the cost of each transaction
	minLeafMicroseconds = 20 // the least work that is worth a leaf of the tree
)

// fixture is a block with the machine that runs it, and the data computed before the measurements.
type fixture struct {
	*workload.Machine
	lists     *dtt.Lists
	costs     []uint32 // in microseconds
	options   dtt.Options
	published dtt.Tree
	digest    uint64 // the state digest after the serial run
}

func newFixture(ctx context.Context, lists *dtt.Lists, roundsPerMicrosecond int) (*fixture, error) {
	b := &fixture{
		Machine: workload.NewMachine(lists, workMicroseconds*roundsPerMicrosecond),
		lists:   lists, costs: make([]uint32, lists.Len()),
		options: dtt.Options{MinLeaf: minLeafMicroseconds},
	}
	for i := range b.costs {
		b.costs[i] = workMicroseconds
	}
	b.runRange(0, lists.Len())
	b.digest = b.Digest()
	var planner dtt.Planner
	tree := planner.Checkpoint(planner.Build(lists, b.costs, b.options), lists, b.costs, b.options)
	pool := dtt.NewPool(1)
	defer pool.Close()
	b.Reset()
	var err error
	b.published, err = pool.Record(ctx, tree, workload.NewSpaces(b.Machine, nil, tree))
	return b, err
}

// runRange runs count transactions serially, starting at first.
func (b *fixture) runRange(first, count int) {
	for tx := first; tx < first+count; tx++ {
		b.Run(tx)
	}
}

// timeRun resets the machine, calls run, and returns the elapsed time. It returns ErrState if the final state
// is wrong.
func (b *fixture) timeRun(run func() error) (time.Duration, error) {
	b.Reset()
	start := time.Now()
	err := run()
	took := time.Since(start)
	if err == nil && b.Digest() != b.digest {
		err = ErrState
	}
	return took, err
}

// engineCache holds the buffers and goroutines that engines reuse between runs.
type engineCache struct {
	pool    *dtt.Pool
	planner dtt.Planner
	checker dtt.Checker
	engine  *optimistic.Engine[dtt.Unit, uint64]
}

func newEngineCache() *engineCache {
	return &engineCache{pool: dtt.NewPool(workers), engine: optimistic.New[dtt.Unit, uint64](initialState{})}
}

// run executes the block b with engine e.
func (w *engineCache) run(ctx context.Context, e Engine, b *fixture) error {
	switch e {
	case Serial:
		b.runRange(0, b.lists.Len())
		return nil
	case Optimistic:
		err := w.engine.Run(ctx, w.pool, b.lists.Len(), func(_ context.Context, tx int, v *optimistic.View[dtt.Unit, uint64]) error {
			return b.RunOn(tx, v)
		})
		if err != nil {
			return err
		}
		return w.engine.Changes(b.SetValue)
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
		b.runRange(first, count)
		return nil
	})
}

// initialState supplies the engine of package optimistic with the values that a workload's data has before
// the block runs.
type initialState struct{}

func (initialState) Load(u dtt.Unit) (uint64, error) { return workload.Opening(u), nil }
func (initialState) Add(a, b uint64) uint64          { return a + b }
func (initialState) Equal(a, b uint64) bool          { return a == b }
