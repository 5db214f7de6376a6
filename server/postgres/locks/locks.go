// Package locks is the lock manager of a server: locks by name, which their owners may
// take repeatedly, with detection of deadlocks. Locks live in memory, and bind only those who ask for them.
package locks

import (
	"context"
	"errors"
	"sync"
)

var (
	// ErrBusy says that a lock is taken, and that the caller did not want to wait.
	ErrBusy = errors.New("could not obtain lock")
	// ErrDeadlock says that waiting for a lock would never end.
	ErrDeadlock = errors.New("deadlock detected")
)

// Owner identifies the holder of locks. It waits for at most one lock at a time.
type Owner uint32

// Mode says who else may hold a lock. Owners can hold a lock together if they have the same mode, and that is
// not Exclusive.
type Mode uint8

// The modes of a lock.
const (
	Exclusive Mode = iota
	Shared         // of an owner who relies on a thing staying as it is
	Commit         // of an owner who is changing the thing, and sorts it out with others who do
)

// Request names a lock, and the mode in which it is wanted.
type Request struct {
	Name string
	Mode Mode
}

// Manager grants locks. The zero Manager is ready to use, and safe for concurrent use.
type Manager struct {
	mu      sync.Mutex
	locks   map[string]*lock
	waiting map[Owner]Request
}

type lock struct {
	holds   map[hold]int // how often each was granted
	waiters []*waiter    // in the order of their arrival
}

type hold struct {
	owner Owner
	mode  Mode
}

type waiter struct {
	hold
	granted chan struct{}
}

// blockers returns the other owners whose holds conflict with h.
func (l *lock) blockers(h hold) (owners []Owner) {
	for other := range l.holds {
		if other.owner != h.owner && (other.mode != h.mode || h.mode == Exclusive) {
			owners = append(owners, other.owner)
		}
	}
	return owners
}

// IsHeld reports whether somebody holds a lock.
func (m *Manager) IsHeld(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.locks[name] != nil
}

// Acquire takes a lock. If others hold it, it fails with ErrBusy, or waits until ctx ends.
func (m *Manager) Acquire(ctx context.Context, owner Owner, req Request, waits bool) error {
	w, err := m.enqueue(owner, req, waits)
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
	if _, ok := m.waiting[owner]; !ok { // granted just now
		return nil
	}
	delete(m.waiting, owner)
	m.grantWaiting(req.Name)
	return context.Cause(ctx)
}

// enqueue grants a lock or refuses it, or else returns the owner's place in its queue.
func (m *Manager) enqueue(owner Owner, req Request, waits bool) (*waiter, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locks == nil {
		m.locks = map[string]*lock{}
		m.waiting = map[Owner]Request{}
	}
	l := m.locks[req.Name]
	if l == nil {
		l = &lock{holds: map[hold]int{}}
		m.locks[req.Name] = l
	}

	h := hold{owner, req.Mode}
	blockers := l.blockers(h)
	switch {
	case blockers == nil:
		l.holds[h]++
		return nil, nil
	case !waits:
		return nil, ErrBusy
	case m.anyWaitsFor(blockers, owner):
		return nil, ErrDeadlock
	}
	w := &waiter{h, make(chan struct{})}
	l.waiters = append(l.waiters, w)
	m.waiting[owner] = req
	return w, nil
}

// anyWaitsFor reports whether one of the owners waits for target, directly or through others.
//
// It is enough to ask when somebody begins to wait. A grant also adds edges to the graph, but they lead to an
// owner who is running, and so close no cycle.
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
	l.holds[h]--
	if l.holds[h] == 0 {
		delete(l.holds, h)
		m.grantWaiting(req.Name)
	}
}

// grantWaiting grants a lock to the waiters who can have it now, and drops those who have given up.
func (m *Manager) grantWaiting(name string) {
	l := m.locks[name]
	var left []*waiter
	for _, w := range l.waiters {
		_, ok := m.waiting[w.owner]
		switch {
		case !ok:
		case l.blockers(w.hold) != nil:
			left = append(left, w)
		default:
			l.holds[w.hold]++
			delete(m.waiting, w.owner)
			close(w.granted)
		}
	}
	l.waiters = left
	if len(l.holds) == 0 {
		delete(m.locks, name)
	}
}
