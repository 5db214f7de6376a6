package edit

import (
	"context"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	"aergo/repo/store"
)

// A level is one nesting level of a script: a list of pending transactions, and the writes requested at this
// level.
//
// Every transaction is tried on an overlay before it becomes pending, so its effects are known. The state
// after pending is therefore state with changes applied, and nothing has to be executed a second time.
type level struct {
	pending *branch.PendingBatch
	start   memoryState // in a Draft, the state on which pending runs
	state   memoryState
	changes *changeLog // the effects that state lacks

	out     *PendingSummary
	author  *specAuthor // nil until the first write
	written int         // the weight of the operations since author was created

	schemas []schemaStep
	rows    spool // the transactions as requested

	rewrites   []Rewrite // only in a Draft
	hasReports bool      // a write has widened a column or stored an exception
}

// A changeLog holds the rows that transactions have changed.
type changeLog struct {
	rows   dirtyrows.Rows
	loaded loadedRows // have other keys than rows
	// isPartial is set if only an executor knows all effects, as for the records of conflicts.
	isPartial bool
}

// edits returns the changes in key order.
func (c *changeLog) edits() []state.Edit { return branch.MergeEdits(c.rows.Edits(), c.loaded.edits()) }

// nest returns a level that begins where t is now.
func (t *level) nest() *level {
	changes := &changeLog{rows: *t.changes.rows.Copy(), loaded: t.changes.loaded.clone(), isPartial: t.changes.isPartial}
	return &level{pending: plumbing.ClonePending(t.pending), start: t.start, state: t.state, changes: changes, out: new(PendingSummary)}
}

// restart makes a draft's level continue from the state m, without the transactions that have led there.
func (t *level) restart(head branch.Block, m memoryState) {
	t.pending, t.start, t.state, t.changes, t.author = branch.NewPendingBatch(m.asStateOf(head)), m, m, new(changeLog), nil
	t.changes.loaded.keepsEnded = true
}

func (t *level) hasWrites() bool { return t.rows.count+len(t.schemas)+len(t.rewrites) > 0 }

// keptRows is how many rows an author may hold although the state has them too. A small overlay is faster.
const keptRows = 1000

// updateState brings t.state up to date.
func (s *Script) updateState(t *level) error {
	s.readOwnWrites()
	next, err := s.nextState(s.ctx, t)
	if err != nil {
		return err
	}
	if t.written > keptRows || !t.changes.loaded.isEmpty() {
		t.author = nil
	}
	t.changes.loaded.end()
	t.state, *t.changes = next, changeLog{loaded: t.changes.loaded}
	return s.spill.moveObjects(&t.state)
}

func (s *Script) nextState(ctx context.Context, t *level) (memoryState, error) {
	isLarge := t.pending.Count()-max(t.pending.Done.Count, s.inherited) > branch.MaterialiseTransactions
	switch {
	case s.isDraft && t.changes.isPartial:
		return s.executeDraft(ctx, t)
	case !s.isDraft && isLarge:
		t.author = nil // it may refer to names in a chunk that is closed now
		if err := storeResult(ctx, s.change, Base{Ledger: s.ledger, Head: s.head, Pending: t.pending}); err != nil {
			return t.state, err
		}
		s.readOwnWrites()
	case !t.changes.isPartial:
		if edits := t.changes.edits(); len(edits) > 0 {
			return t.state.apply(ctx, edits)
		}
		return t.state, nil
	}
	return executePending(ctx, Base{Ledger: s.ledger, Head: s.head, Pending: t.pending}, t.state.cache)
}

// executeDraft executes the transactions of a draft's level, and restarts the level after them.
func (s *Script) executeDraft(ctx context.Context, t *level) (memoryState, error) {
	m := t.start
	tree, err := WithWriter(s.ledger, m.nodes).WritePendingState(ctx, m.nodes, t.pending, m.asStateOf(s.head))
	if err != nil {
		return m, err
	}
	m.root = tree.Root()
	if t != s.levels[0] { // Draft.Close needs all transactions of the first level
		t.restart(s.head, m)
	}
	return m, nil
}

// readOwnWrites makes s.ledger also see the objects that s.change has written but not yet committed to the
// store.
func (s *Script) readOwnWrites() {
	w := s.change.Writer
	if w == nil || s.ledger.Objects == store.Reader(w) {
		return
	}
	own := *s.ledger
	own.Objects = w
	s.ledger = &own
	for _, t := range s.levels { // their states cannot read these objects
		t.changes.isPartial = true
	}
}
