package edit

import (
	"context"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
	"aergo/table"
)

// Base is a block and the transactions that are pending on top of it.
type Base struct {
	Ledger  *branch.Ledger
	Head    branch.Block
	Pending *branch.PendingBatch // nil if there are none

	state   memoryState // the state after Pending; zero until Load
	changes *changeLog  // if not nil, receives the effects of the transactions that are added
	tie     *tie        // of the script that adds them, if any
	script  *Script     // if not nil, a long change may have it store the state halfway
}

// Load returns a copy of b that has executed its pending transactions, unless b has done so already.
func (b Base) Load(ctx context.Context, r *plumbing.Repository) (Base, error) {
	if b.state.nodes != nil {
		return b, nil
	}
	if _, err := query.ViewOf(ctx, r, b.Ledger, b.Head); err != nil {
		return b, err
	}
	var err error
	b.state, err = executePending(ctx, b, b.state.cache)
	return b, err
}

// State returns the state of a Base that Load has returned.
func (b Base) State() query.Snapshot { return b.state.snapshot(b.Ledger, branch.After(b.Head, 0)) }

// Root returns the root of State.
func (b Base) Root() object.Hash { return b.state.root }

// PutNodes writes the nodes of a loaded Base's state to w, except for the subtrees that known has.
func (b Base) PutNodes(ctx context.Context, w store.Writer, known store.Reader) error {
	if b.state.root == state.EmptyRoot() {
		return nil
	}
	return b.state.tree().Walk(ctx, func(h object.Hash, _ int) (bool, error) {
		isKnown, err := known.Has(ctx, h)
		if err != nil {
			return false, err
		}
		if isKnown {
			return false, nil
		}
		data, err := b.state.nodes.Get(ctx, h)
		if err != nil {
			return false, err
		}
		return true, w.Put(object.KindStateNode, h, data)
	})
}

// WithEdits returns a copy of a loaded Base, with sorted edits applied to its state in memory.
func (b Base) WithEdits(ctx context.Context, edits []state.Edit) (_ Base, err error) {
	b.state, err = b.state.apply(ctx, edits)
	return b, err
}

// A memoryState is a state whose newest nodes exist only in memory. It is immutable.
type memoryState struct {
	root   object.Hash
	stored object.Hash    // the root of the stored state that it derives from
	nodes  *store.Scratch // shared with the states that apply derives from this one
	cache  *state.Cache   // may be nil
	kept   int            // the number of nodes after the last compaction
}

// executePending returns the state after the pending transactions of on.
func executePending(ctx context.Context, on Base, cache *state.Cache) (memoryState, error) {
	nodes, err := store.NewScratch(ctx, on.Ledger.Objects)
	m := memoryState{root: on.Head.Header.State, stored: on.Head.Header.State, nodes: nodes, cache: cache}
	if err != nil || on.Pending == nil {
		return m, err
	}
	tree, err := on.Ledger.WritePendingState(ctx, nodes, on.Pending, on.Head)
	m.root, m.stored = tree.Root(), on.Pending.StoredState(on.Head)
	return m, err
}

func (m memoryState) tree() state.Tree {
	if m.cache == nil {
		return state.New(m.nodes, m.root)
	}
	return state.New(m.cache.Over(m.nodes), m.root)
}

func (m memoryState) snapshot(l *branch.Ledger, next branch.NextBlock) query.Snapshot {
	return query.Snapshot{Ledger: WithWriter(l, m.nodes), Tree: m.tree(), Next: next, Stored: m.stored}
}

// asStateOf returns a copy of head that names m as its state, on which transactions can run as if they
// followed those that have led to m.
func (m memoryState) asStateOf(head branch.Block) branch.Block {
	header := *head.Header
	header.State = m.root
	return branch.Block{ID: head.ID, Header: &header}
}

// spareNodes is how many replaced nodes a small state may keep in memory.
const spareNodes = 2048

// apply returns m with sorted edits applied.
func (m memoryState) apply(ctx context.Context, edits []state.Edit) (memoryState, error) {
	tree, err := m.tree().Update(ctx, m.nodes, edits, 1)
	if err != nil {
		return m, err
	}
	m.root = tree.Root()
	if m.nodes.Len() <= 2*m.kept+spareNodes {
		return m, nil
	}
	return m.compact(ctx)
}

// compact returns m without the nodes that only earlier states need.
func (m memoryState) compact(ctx context.Context) (memoryState, error) {
	kept, err := store.NewScratch(ctx, m.nodes.Reader)
	if err != nil {
		return m, err
	}
	err = m.tree().Walk(ctx, func(h object.Hash, _ int) (bool, error) {
		data, ok := m.nodes.Held(h)
		if !ok {
			return false, nil
		}
		return true, kept.Put(object.KindStateNode, h, data)
	})
	m.nodes, m.kept = kept, kept.Len()
	return m, err
}

// WriteEach adds a transaction for each operation to on.Pending. The operations use stored names and values.
func WriteEach(ctx context.Context, change *plumbing.Change, on Base, specs []table.Spec) error {
	if len(specs) == 0 {
		return nil
	}
	tree, err := on.Ledger.PendingState(ctx, on.Pending, on.Head)
	if err != nil {
		return err
	}
	writer, err := newSpecWriter(ctx, change, on, tree, branch.NewOverlay(ctx, on.Ledger.Runtime, tree))
	for i := 0; err == nil && i < len(specs); i++ {
		err = writer.writeOne(specs[i : i+1])
	}
	return err
}
