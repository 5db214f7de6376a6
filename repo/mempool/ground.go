package mempool

import (
	"context"

	"aergo/branch"
	"aergo/branch/changed"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
)

// Ground is what operations are written on: a block, and what batches have changed that wait for the next one.
type Ground struct {
	Mark    branch.Block // that the batch names: nobody takes it back
	Head    branch.Block
	Changes *changed.Rows // nil for none
}

// shown is the ground of the next operations, as far as it is known without the pool's lock.
type shown struct {
	branch object.Hash
	Ground
}

// GroundOf returns what a branch of this repository is now. It has all that was answered with a receipt, so that
// whoever writes a row twice changes their own earlier write.
func GroundOf(ctx context.Context, r *plumbing.Repository, name ref.Name) (Ground, error) {
	p := Of(r)
	if err := p.home.RefreshConfig(); err != nil { // somebody may have upgraded the repository
		return Ground{}, err
	}
	l, err := p.home.Ledger(ctx)
	if err != nil {
		return Ground{}, err
	}
	b, g, err := endsOf(ctx, r, l, name)
	if err != nil {
		return g, err
	}

	q := p.queueOf(name)
	if s := q.shown.Load(); s != nil && s.branch == b.ID && s.Head.ID == g.Head.ID {
		g.Changes = s.Changes
		return g, nil
	}

	err = p.locked(ctx, q, func() error {
		// A block may have settled batches meanwhile, which would be neither open nor in the head that was read.
		if b, g, err = endsOf(ctx, r, l, name); err != nil {
			return err
		}
		if len(q.contents.Open) > 0 && !q.stands(l, b.ID, g.Head) {
			if err := q.rehearse(context.WithoutCancel(ctx), l, b, g.Head, nil); err != nil {
				return err
			}
		}
		g.Changes = q.show(b.ID, g.Head)
		return nil
	})
	return g, err
}

// endsOf returns a branch, and its ground without what waits for a block.
func endsOf(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, name ref.Name) (b ref.Branch, g Ground, err error) {
	if b, err = r.Refs.Branch(ctx, name); err != nil {
		return b, g, err
	}
	if g.Mark, err = l.Block(ctx, b.Head); err != nil {
		return b, g, err
	}
	g.Head, err = r.Tip(ctx, l, b)
	return b, g, err
}

// stands says whether the rehearsal is of what comes behind a head.
func (q *queue) stands(l *branch.Ledger, b object.Hash, head branch.Block) bool {
	return q.rehearsal != nil && q.ledger == l && q.rehearsal.Head().ID == head.ID && q.rehearsal.Branch() == b
}

// show shows those who write operations what was accepted on a head. The caller holds the pool's lock.
func (q *queue) show(b object.Hash, head branch.Block) *changed.Rows {
	s := &shown{branch: b, Ground: Ground{Head: head}}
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
