package database

import (
	"context"

	"aergo/ops/edit"
	"aergo/ops/refedit"
	"aergo/repo"
	"aergo/repo/ref"
)

// PendingWriter is a Writer that makes changes pending, and marks them as acknowledged.
type PendingWriter struct{}

// May implements Writer.
func (PendingWriter) May(context.Context, *repo.Repo, ref.Name) error { return nil }

// Write implements Writer.
func (PendingWriter) Write(ctx context.Context, r *repo.Repo, c Change) (CommitResult, error) {
	out, err := edit.RunOnTip(ctx, r.Inside(), c.Branch, "sql", func(s *edit.Script) error {
		s.Acknowledge()
		return c.Write(s)
	})
	return CommitResult{PendingSummary: out}, err
}

// Operate implements Writer.
func (PendingWriter) Operate(_ context.Context, r *repo.Repo, _ ref.Name, fn func(r *repo.Repo) (any, error)) (any, error) {
	return fn(r)
}

// markServed keeps the uncommitted changes that the connection sees on their branch. To the client they are
// committed. A pinned client will come back for them, so its mark lasts as long as the server.
func (t *Transaction) markServed() {
	db := t.db
	if db.served == t.branch {
		return
	}
	db.Close()
	if !t.hasPool {
		return
	}
	db.served = t.branch
	if unmark := refedit.MarkServed(t.repo.Inside(), t.branch); !db.IsPinned {
		db.unmark = unmark
	} else {
		refedit.MarkPinned(t.repo.Inside(), t.branch)
	}
}

// Close ends the mark of markServed, which is all that is kept between transactions.
func (db *Database) Close() {
	if db.unmark != nil {
		db.unmark()
	}
	db.served, db.unmark = "", nil
}
