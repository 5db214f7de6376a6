package mempool

import (
	"context"

	"aergo/branch"
	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// BaseState is the state on which operations are written: a block, and the changes of the batches that wait
// for the next one.
type BaseState struct {
	Mark    branch.Block // that the batch names: nobody takes it back
	Head    branch.Block
	Changes *dirtyrows.Rows // nil for none
	Origin  directory.Key   // of the node that gets the batch, see OriginAt; zero for none
}

// publishedBase is the base state of the next operations, as far as it is known without the pool's lock.
type publishedBase struct {
	branch object.Hash
	BaseState
}

// BaseStateOf returns the present state of a branch of this repository. It includes every batch that has a
// receipt, so that a second write to a row builds on the first.
func BaseStateOf(ctx context.Context, r *plumbing.Repository, name ref.Name) (BaseState, error) {
	p := Of(r)
	if err := p.home.RefreshConfig(); err != nil { // somebody may have upgraded the repository
		return BaseState{}, err
	}
	l, err := p.home.Ledger(ctx)
	if err != nil {
		return BaseState{}, err
	}
	at, g, err := tipAndBase(ctx, r, l, name)
	if err != nil {
		return g, err
	}

	q := p.lookupQueue(name)
	if s := q.shown.Load(); s != nil && s.branch == at.branch.ID && s.Head.ID == g.Head.ID {
		g.Changes = s.Changes
		return g, nil
	}

	err = p.withQueue(ctx, q, func() error {
		// A block may have decided batches meanwhile, which would be neither open nor in the head that was
		// read.
		if at, g, err = tipAndBase(ctx, r, l, name); err != nil {
			return err
		}
		if len(q.contents.Open) > 0 && !q.continuesFrom(at) {
			if err := q.rehearse(context.WithoutCancel(ctx), at, nil); err != nil {
				return err
			}
		}
		g.Changes = q.publish(at)
		return nil
	})
	return g, err
}

// loadTip returns a branch at its newest block. In a network that block is accepted, and need not be final.
func loadTip(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name ref.Name) (at tip, err error) {
	at.ledger = l
	if at.branch, err = r.Refs.Branch(ctx, name); err == nil {
		at.head, err = r.Tip(ctx, l, at.branch)
	}
	return at, err
}

// tipAndBase returns the tip of a branch, and its base state without the batches that wait for a block.
func tipAndBase(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name ref.Name) (tip, BaseState, error) {
	at, err := loadTip(ctx, r, l, name)
	if err != nil {
		return at, BaseState{}, err
	}
	mark, err := l.Block(ctx, at.branch.Head)
	return at, BaseState{Mark: mark, Head: at.head, Origin: OwnOrigin(r, l.Directory)}, err
}

// continuesFrom reports whether the rehearsal continues from a tip.
func (q *queue) continuesFrom(at tip) bool {
	return q.rehearsal != nil && q.ledger == at.ledger && q.rehearsal.Head().ID == at.head.ID && q.rehearsal.Branch() == at.branch.ID
}

// publish publishes the changes that were accepted on a tip, for BaseStateOf. The caller holds the pool's
// lock.
func (q *queue) publish(at tip) *dirtyrows.Rows {
	b, head := at.branch.ID, at.head
	s := &publishedBase{branch: b, BaseState: BaseState{Head: head}}
	switch {
	case q.rehearsal != nil && q.rehearsal.Branch() == b && q.rehearsal.Head().ID == head.ID:
		s.Changes = q.rehearsal.Changes()
	case len(q.contents.Open) > 0:
		q.shown.Store(nil) // it has to be rehearsed first
		return nil
	}
	q.shown.Store(s)
	return s.Changes
}
