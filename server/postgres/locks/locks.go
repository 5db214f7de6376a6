// Package locks is the lock manager of a server. It provides named, reentrant locks with deadlock detection.
// Locks live in memory and are advisory: they restrict only the callers that acquire them.
package locks

import (
	"context"
	"errors"
	"slices"
	"sync"
)

var (
	// ErrBusy is returned if a lock is held and the caller did not want to wait.
	ErrBusy = errors.New("could not obtain lock")
	// ErrDeadlock is returned if waiting for a lock would deadlock.
	ErrDeadlock = errors.New("deadlock detected")
)

// Owner identifies the holder of locks. It waits for at most one lock at a time.
type Owner uint32

// Mode is the mode of a lock; see [Mode.Excludes].
type Mode uint8

// The modes of a lock. Each of the first four includes the ones after it, up to Keep.
const (
	Exclusive Mode = iota
	Update         // the owner is changing the resource, but not removing it
	Shared         // the owner relies on the resource not changing
	Keep           // the owner relies only on the resource not being removed
	Commit         // the owner is changing the resource, and resolves conflicts with other writers itself
)

// Request names a lock, and the mode in which it is wanted.
type Request struct {
	Name string
	Mode Mode
	// Queues makes the owner wait behind all earlier waiters, so that a stream of compatible requests cannot
	// starve them. The owner must hold no lock, since the search for deadlocks does not see such waits.
	Queues bool
}

// Excludes reports whether two owners cannot hold one lock in the modes m and other.
func (m Mode) Excludes(other Mode) bool {
	switch stronger, weaker := min(m, other), max(m, other); weaker {
	case Keep:
		return stronger == Exclusive
	case Shared, Commit:
		return stronger != weaker
	default:
		return true
	}
}

func (m Mode) includes(other Mode) bool {
	return m == other || m == Exclusive || m < other && other != Commit
}

// Manager grants locks. The zero Manager is ready to use, and safe for concurrent use.
type Manager struct {
	mu      sync.Mutex
	locks   map[string]*lock
	waiting map[Owner]Request
}

type lock struct {
	holds   []hold    // one for each time that the lock was granted
	waiters []*waiter // in the order of their arrival
	first   [1]hold   // backs holds: a COPY takes a lock for each row
}

type hold struct {
	owner Owner
	mode  Mode
}

type waiter struct {
	hold
	granted chan struct{}
}

// blockers returns the other owners that hold the lock l in a mode that conflicts with the mode of h.
func (l *lock) blockers(h hold) (owners []Owner) {
	for _, other := range l.holds {
		if other.owner != h.owner && h.mode.Excludes(other.mode) {
			owners = append(owners, other.owner)
		}
	}
	return owners
}

// IsHeld reports whether any owner holds the named lock.
func (m *Manager) IsHeld(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.locks[name] != nil
}

// Holds reports whether an owner holds a lock, in the requested mode or a stronger one.
func (m *Manager) Holds(owner Owner, req Request) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.locks[req.Name]
	return l != nil && slices.ContainsFunc(l.holds, func(h hold) bool { return h.owner == owner && h.mode.includes(req.Mode) })
}

// IsWaiting reports whether an owner waits for a lock.
func (m *Manager) IsWaiting(owner Owner) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.waiting[owner]
	return ok
}

// Acquire takes a lock. If other owners hold it in a conflicting mode, Acquire returns ErrBusy, or if wait is
// set, blocks until it gets the lock or ctx is done. It returns ErrDeadlock rather than wait in a cycle.
func (m *Manager) Acquire(ctx context.Context, owner Owner, req Request, wait bool) error {
	w, err := m.enqueue(owner, req, wait)
	if w == nil {
		return err
	}
	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.waiting[owner]; !ok { // the lock was granted meanwhile
		return nil
	}
	delete(m.waiting, owner)
	m.grantWaiting(req.Name, m.locks[req.Name])
	return context.Cause(ctx)
}

// AcquireAll takes all of some locks, or none. While it waits for one, it holds none of the others: the owner
// has not chosen their order, and so must not get a deadlock because of it.
func (m *Manager) AcquireAll(ctx context.Context, owner Owner, all []Request) error {
	for i := 0; i < len(all); i++ {
		if m.Acquire(ctx, owner, all[i], false) == nil {
			continue
		}
		m.ReleaseAll(owner, all[:i])
		if err := m.Acquire(ctx, owner, all[i], true); err != nil {
			return err
		}
		all[0], all[i], i = all[i], all[0], 0
	}
	return nil
}

// ReleaseAll calls Release for each request.
func (m *Manager) ReleaseAll(owner Owner, all []Request) {
	for _, req := range all {
		m.Release(owner, req)
	}
}

// enqueue grants a lock or refuses it. If the owner has to wait, it returns the owner's entry in the lock's
// queue.
func (m *Manager) enqueue(owner Owner, req Request, wait bool) (*waiter, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks == nil {
		m.locks = map[string]*lock{}
		m.waiting = map[Owner]Request{}
	}
	l := m.locks[req.Name]
	if l == nil {
		l = new(lock)
		l.holds = l.first[:0]
		m.locks[req.Name] = l
	}

	h := hold{owner, req.Mode}
	blockers := l.blockers(h)
	switch {
	case blockers == nil && (!req.Queues || l.waiters == nil):
		l.holds = append(l.holds, h)
		return nil, nil
	case !wait:
		return nil, ErrBusy
	case m.anyWaitsFor(blockers, owner):
		return nil, ErrDeadlock
	}
	w := &waiter{h, make(chan struct{})}
	l.waiters = append(l.waiters, w)
	m.waiting[owner] = req
	return w, nil
}

// anyWaitsFor reports whether any of the owners waits for target, directly or indirectly.
//
// It is enough to check when an owner begins to wait. A grant also adds edges to the wait-for graph, but they
// lead to an owner that is running, and so close no cycle.
func (m *Manager) anyWaitsFor(owners []Owner, target Owner) bool {
	seen := map[Owner]bool{}
	for i := 0; i < len(owners); i++ {
		o := owners[i]
		if o == target {
			return true
		}
		req, ok := m.waiting[o]
		if ok && !seen[o] {
			seen[o] = true
			owners = append(owners, m.locks[req.Name].blockers(hold{o, req.Mode})...)
		}
	}
	return false
}

// Release undoes one Acquire that has succeeded.
func (m *Manager) Release(owner Owner, req Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l, h := m.locks[req.Name], hold{owner, req.Mode}
	i := slices.Index(l.holds, h)
	l.holds = slices.Delete(l.holds, i, i+1)
	m.grantWaiting(req.Name, l)
}

// grantWaiting grants a lock to the waiters that are not blocked any more, and drops the waiters that have
// given up.
func (m *Manager) grantWaiting(name string, l *lock) {
	var left []*waiter
	for _, w := range l.waiters {
		req, ok := m.waiting[w.owner]
		switch {
		case !ok:
		case l.blockers(w.hold) != nil, req.Queues && left != nil:
			left = append(left, w)
		default:
			l.holds = append(l.holds, w.hold)
			delete(m.waiting, w.owner)
			close(w.granted)
		}
	}
	l.waiters = left
	if len(l.holds) == 0 {
		delete(m.locks, name)
	}
}
