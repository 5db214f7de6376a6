package database

import (
	"context"
	"time"

	"aergo/ops/mempool"
)

// A submission holds the locks of its rows only until it has its receipt, and enters a block later. So the
// next holder of such a lock waits for that block. Each side then builds on the other, as two connections do.

// submissionWait limits the wait for a block of submissions. After that the commit's judge decides.
const submissionWait = 10 * time.Second

// bindWriters makes the other writers of a daemon's repository take the server's row locks.
func (t *Transaction) bindWriters() {
	if t.db.LocksOf != nil && !t.db.IsOwn {
		t.repo.Inside().SetRowLocks(t.db.LocksOf(t.db.Repository))
	}
}

// AwaitSubmissions is for a transaction that has just locked some rows. It reports whether writers that the
// WriteLog does not know have changed any of them since its state. Newest then has their changes.
func (t *Transaction) AwaitSubmissions(ctx context.Context, keys [][]byte) (isWritten bool, err error) {
	if t.db.IsOwn || len(keys) == 0 {
		return false, nil
	}
	in := t.repo.Inside()
	if isWritten, err = mempool.AreRowsChanged(ctx, in, t.branch, t.Snapshot().Tree, keys); !isWritten {
		return false, err
	}
	limited, cancel := context.WithTimeout(ctx, submissionWait)
	defer cancel()
	_ = mempool.AwaitAccepted(limited, in, t.branch) // locks never decide whether a commit is correct
	return true, ctx.Err()
}
