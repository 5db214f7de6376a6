package plumbing

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/crypt"
	"aergo/repo/lock"
)

// transactionalFS is a file system that several machines share, such as a folder in an object store. It
// publishes all writes of an operation at once, so a crash leaves nothing to roll back.
type transactionalFS interface {
	// Whole calls fn and, if fn succeeds, publishes its writes atomically. If releases names a lock, the same
	// request releases it.
	Whole(ctx context.Context, releases string, fn func() error) error
	// Lock extends a local lock to all machines.
	Lock(name string, local lock.Lock) lock.Lock
	// Apart makes the writes to the files below path be published separately from all other writes, under the
	// named lock.
	Apart(path, lock string)
	// Passing gives the file system a hint that the files below path are large and rarely read twice.
	Passing(path string)
}

// The names of the cross-machine locks that extend Options.Lock and Options.MempoolLock.
const (
	changeLock     = "change"
	submissionLock = "submissions"
)

// withSharedLocks extends the locks in o to all machines that share fs.
func (o Options) withSharedLocks(fs billy.Filesystem) Options {
	if t, ok := crypt.Stored(fs).(transactionalFS); ok {
		t.Apart(InboxesFolder, submissionLock) // submissions must not wait for a block
		t.Passing(ContentsFolder)
		o.Lock = t.Lock(changeLock, o.Lock)
		o.MempoolLock = t.Lock(submissionLock, o.MempoolLock)
	}
	return o
}

// IsDurableWhenSynced reports whether syncing a file makes it durable immediately. In an object store a file
// becomes durable only when the change is published.
func (r *Repository) IsDurableWhenSynced() bool {
	_, transactional := crypt.Stored(r.FS).(transactionalFS)
	return !transactional
}

// Atomically calls fn and, if the file system supports it, publishes its writes as one change. The caller
// must hold the lock, and must release it afterwards.
func (r *Repository) Atomically(ctx context.Context, fn func() error) error {
	return r.atomically(ctx, changeLock, fn)
}

// atomically implements Atomically. releases names a lock in the object store, which the request that
// publishes the writes also releases. It may be empty.
func (r *Repository) atomically(ctx context.Context, releases string, fn func() error) error {
	if t, ok := crypt.Stored(r.FS).(transactionalFS); ok {
		return t.Whole(ctx, releases, fn)
	}
	return fn()
}
