package plumbing

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/lock"
)

// together is a filesystem that several machines share, such as a folder in an object store. What an
// operation changes there becomes visible as one change, so that nothing has to be taken back, whoever dies
// in between.
type together interface {
	// Whole publishes what fn has changed, unless it fails. The same request releases a lock, if one is
	// named.
	Whole(ctx context.Context, releases string, fn func() error) error
	// Lock extends a lock on this machine to all of them.
	Lock(name string, local lock.Lock) lock.Lock
	// Apart makes files below a path change on their own, under a separate lock.
	Apart(path, lock string)
	// Passing says that files below a path are large, and hardly read twice.
	Passing(path string)
}

// Names, between machines, of the locks under which a repository changes, and accepts submissions.
const (
	changeLock     = "change"
	submissionLock = "submissions"
)

// locksOn extends the locks of a caller to all machines that share the files.
func (o Options) locksOn(fs billy.Filesystem) Options {
	if t, ok := fs.(together); ok {
		t.Apart(InboxesFolder, submissionLock) // submissions wait for no block
		t.Passing(ContentsFolder)
		o.Lock, o.MempoolLock = t.Lock(changeLock, o.Lock), t.Lock(submissionLock, o.MempoolLock)
	}
	return o
}

// IsDurableWhenSynced says whether a file that is synced under a lock is durable before the lock is given
// back.
func (r *Repository) IsDurableWhenSynced() bool {
	_, apart := r.FS.(together)
	return !apart
}

// Together runs fn so that its writes happen as one change, where the filesystem can do that. The caller
// holds the lock, and releases it afterwards.
func (r *Repository) Together(ctx context.Context, fn func() error) error {
	return r.whole(ctx, changeLock, fn)
}

// whole runs fn so that its writes happen as one change, where the filesystem can do that.
func (r *Repository) whole(ctx context.Context, releases string, fn func() error) error {
	if t, ok := r.FS.(together); ok {
		return t.Whole(ctx, releases, fn)
	}
	return fn()
}
