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
	// Whole calls fn and, if fn succeeds, publishes fn's writes atomically. If the argument releases names a
	// lock, the request that publishes the writes also releases that lock.
	Whole(ctx context.Context, releases string, fn func() error) error
	// Lock returns a lock with the given name that excludes other machines, in addition to the processes that
	// the lock local excludes on this machine.
	Lock(name string, local lock.Lock) lock.Lock
	// Apart separates the files below path from the rest of the file system: writes to them become visible to
	// other machines independently of all other writes, and are guarded by the named lock.
	Apart(path, lock string)
	// Passing gives the file system a hint that the files below path are large and rarely read twice.
	Passing(path string)
}

// The names of the cross-machine locks that extend Options.Lock and Options.Intake.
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
		o.Intake = t.Lock(submissionLock, o.Intake)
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

// atomically implements Atomically. If releases is not empty, it names a lock in the object store. The same
// request that publishes fn's writes then releases that lock.
func (r *Repository) atomically(ctx context.Context, releases string, fn func() error) error {
	if t, ok := crypt.Stored(r.FS).(transactionalFS); ok {
		return t.Whole(ctx, releases, fn)
	}
	return fn()
}
