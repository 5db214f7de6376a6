package bucket

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"aergo/internal/backoff"
	"aergo/repo/lock"
)

// Lock returns a lock between all processes that use the folder, on any machine. local is a lock between the
// processes on this machine that share the folder's cache. The returned lock acquires local first. Holding
// local proves that any process of this machine that is still recorded as the holder of the folder's lock is
// dead. In a [Carrier] the lock works differently; see claim.go.
func (f *Folder) Lock(name string, local lock.Lock) lock.Lock {
	if limited, ok := local.(interface {
		Around(fn func(lock.Lock) lock.Lock) lock.Lock
	}); ok {
		return limited.Around(func(inner lock.Lock) lock.Lock { return &storeLock{f, name, inner} })
	}
	return &storeLock{f, name, local}
}

type storeLock struct {
	folder *Folder
	name   string
	local  lock.Lock
}

// lease is a lock that this process holds.
type lease struct {
	id   string
	stop context.CancelFunc
}

// lockedError names the holder of a lock.
type lockedError struct{ by holder }

func (e *lockedError) Error() string { return "locked by " + e.by.Who }

// errNoEdit is returned by a function that edits the root object, if it has no change to publish.
var errNoEdit = errors.New("nothing to change")

func ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// The delay between polls of a lock that another process holds grows from firstPause to lastPause.
const (
	firstPause = 50 * time.Millisecond
	lastPause  = time.Second
)

// Acquire implements lock.Lock.
func (l *storeLock) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	var notifyOnce sync.Once
	notify := func(who string) {
		if wait != nil {
			notifyOnce.Do(func() { wait(who) })
		}
	}
	release, err := l.local.Acquire(ctx, notify)
	if err != nil {
		return nil, err
	}
	releaseShared, err := l.acquireShared(ctx, notify)
	if err != nil {
		release()
		return nil, err
	}
	return sync.OnceFunc(func() {
		releaseShared()
		release()
	}), nil
}

// acquireShared takes the part of the lock that concerns other machines.
func (l *storeLock) acquireShared(ctx context.Context, notify func(string)) (func(), error) {
	if l.folder.IsCarried() {
		return l.folder.claim(ctx, l.name)
	}
	id, err := l.reserve(ctx, notify)
	return func() { l.release(id) }, err
}

// reserve waits until the lock is free or its holder has stopped renewing it, takes it, and returns the ID of
// the lease.
func (l *storeLock) reserve(ctx context.Context, notify func(string)) (string, error) {
	f := l.folder
	mine := holder{ID: randomName(), Who: f.describeProcess(), Place: f.cacheID()}
	var seen holder // the last holder seen; since is the time at which it last changed
	var since time.Time
	for retries := 0; ; retries++ {
		err := f.publish(ctx, noFile, func(next *root) error {
			now, taken := next.Locks[l.name]
			dead := now.Place == mine.Place || now == seen && time.Since(since) > f.opts.Patience
			if taken && now.ID != mine.ID && !dead {
				return &lockedError{now}
			}
			next.Locks[l.name] = mine
			return nil
		})
		busy := &lockedError{}
		if err == nil {
			f.keepAlive(l.name, mine.ID)
			return mine.ID, nil
		}
		if !errors.As(err, &busy) {
			return "", err
		}
		if busy.by != seen {
			seen, since = busy.by, time.Now()
		}
		notify(busy.by.Who)
		if err := backoff.Sleep(ctx, backoff.Delay(firstPause, lastPause, retries)); err != nil {
			return "", fmt.Errorf("repository: %w: %w", lock.ErrBusy, err)
		}
		if err := f.Refresh(ctx); err != nil {
			return "", err
		}
	}
}

// keepAlive records that this process holds a lock, and renews the lease until the lock is released.
func (f *Folder) keepAlive(name, id string) {
	ctx, stop := context.WithCancel(f.ctx)
	f.mu.Lock()
	f.held[name] = &lease{id, stop}
	f.mu.Unlock()
	go func() {
		beat := time.NewTicker(f.opts.Patience / 4)
		defer beat.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-beat.C:
			}
			// Errors are ignored: a lost lease is detected by the next publication of files.
			_ = f.publish(ctx, noFile, func(next *root) error {
				now := next.Locks[name]
				if now.ID != id || ctx.Err() != nil {
					return errNoEdit
				}
				now.Beat++
				next.Locks[name] = now
				return nil
			})
		}
	}()
}

// releaseEdit returns a function that edits the root object so as to release a lock of this process. It
// returns nil if this process does not hold the lock.
func (f *Folder) releaseEdit(name string) func(*root) error {
	f.mu.Lock()
	h := f.held[name]
	f.mu.Unlock()
	if h == nil {
		return nil
	}
	return func(next *root) error {
		if next.Locks[name].ID != h.id {
			return errNoEdit
		}
		delete(next.Locks, name)
		return nil
	}
}

// release releases a lock, and publishes the unsynced writes made under it. If that fails, other writers must
// wait for the lease to expire.
func (l *storeLock) release(id string) {
	f := l.folder
	f.mu.Lock()
	h := f.held[l.name]
	f.mu.Unlock()
	if h == nil || h.id != id {
		return // the lock was already released with a published change
	}
	h.stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(f.ctx), f.opts.Patience/4)
	defer cancel()
	_ = f.publish(ctx, f.scopeOf(l.name), f.releaseEdit(l.name))
	f.forgetLease(l.name)
}

// forgetLease forgets a lock that this process has released.
func (f *Folder) forgetLease(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if h := f.held[name]; h != nil {
		h.stop()
		delete(f.held, name)
	}
}

// describeProcess describes this process to users who wait for its lock.
func (f *Folder) describeProcess() string {
	host, err := os.Hostname()
	if err != nil {
		host = "another machine"
	}
	return fmt.Sprintf("process %d on %s", os.Getpid(), host)
}

// cacheID returns the random, persistent name of the local cache.
func (f *Folder) cacheID() string {
	if f.opts.Cache == "" {
		return randomName()
	}
	path := filepath.Join(f.opts.Cache, "place")
	if text, err := os.ReadFile(path); err == nil && len(text) > 0 {
		return strings.TrimSpace(string(text))
	}
	name := randomName()
	if writeFile(path, []byte(name+"\n")) != nil {
		return randomName()
	}
	return name
}
