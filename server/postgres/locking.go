package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/sqledit"
)

// Locks never decide whether a commit is correct: a commit always checks its rows, since other servers do
// not see these locks. Locks only serialize connections and other writers, so that the check finds no
// conflict. This file has those that a client asks for, and readcommitted.go those that a statement takes.

const (
	// maxLocks limits the locks that a connection can hold.
	maxLocks = 4096
	// maxRowLocks limits how many of a connection's locks may be row locks. Further rows are not locked, and
	// are only checked for conflicts at COMMIT.
	maxRowLocks = maxLocks * 3 / 4
)

// The kinds of locks.
const (
	rowLock      = "r"
	tableLock    = "t"
	advisoryLock = "a"
	uniqueLock   = "u"
	parentLock   = "p"
	moveLock     = "m"
)

// lockName returns the name of a lock. Row and table locks belong to a branch, and advisory locks to the
// repository. Anonymous clients have separate names, so that they cannot block other users.
func (s *session) lockName(kind, name string) string {
	scope := s.db.Repository
	if kind != advisoryLock {
		scope = s.block.tx.Scope()
	}
	if s.db.User == Anybody {
		kind = "?" + kind
	}
	return lockNameIn(scope, kind, name)
}

func lockNameIn(scope, kind, name string) string { return scope + "\x00" + kind + name }

func lockMode(isShared bool) locks.Mode {
	if isShared {
		return locks.Shared
	}
	return locks.Exclusive
}

// acquire takes a lock, and adds it to held.
func (s *session) acquire(ctx context.Context, held *[]locks.Request, req locks.Request, wait bool) error {
	if len(s.locks)+len(s.block.locks) >= maxLocks {
		return errorf(codeNoMemory, "release some", "a connection can hold at most %d locks", maxLocks)
	}
	if err := s.take(ctx, req, wait); err != nil {
		return err
	}
	*held = append(*held, req)
	return nil
}

// take takes a lock, which the caller has to release.
func (s *session) take(ctx context.Context, req locks.Request, wait bool) error {
	if !wait {
		return s.server.locks.Acquire(ctx, locks.Owner(s.id), req, false)
	}
	ctx, cancel := s.withLockTimeout(ctx)
	defer cancel()
	err := s.server.locks.Acquire(ctx, locks.Owner(s.id), req, !s.isCommitting)
	if errors.Is(err, locks.ErrBusy) { // the holder may be waiting for this commit to end
		return sqledit.ErrOvertaken
	}
	return err
}

func (s *session) withLockTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if timeout := s.settings.duration("lock_timeout"); timeout > 0 {
		return context.WithTimeoutCause(ctx, timeout, errorf(codeLockBusy, "", "canceling statement due to lock timeout"))
	}
	return ctx, func() {}
}

// releaseLocks releases all but the first keep locks in held.
func (s *session) releaseLocks(held *[]locks.Request, keep int) {
	s.server.locks.ReleaseAll(locks.Owner(s.id), (*held)[keep:])
	*held = (*held)[:keep]
}

// runLocking runs a statement with FOR UPDATE on the transaction's snapshot, and locks its rows. It fails if
// another connection has written one of these rows after that snapshot.
func (s *session) runLocking(p *portal, answer func() error) error {
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	if err := answer(); err != nil {
		return err
	}

	keys := tx.WrittenKeys()
	err = s.runCancelable(verbPrepare, func(ctx context.Context) error { return s.lockRows(ctx, keys, p.lock) })
	isSubmitted := false
	if err == nil {
		isSubmitted, err = tx.AwaitSubmissions(s.ctx, keys)
	}
	if err == nil && (isSubmitted || tx.IsWrittenSince(keys)) {
		err = sqledit.ErrOvertaken
	}
	if err != nil {
		s.dropHeldAnswer()
	}
	return err
}

// missingRowLocks returns the names of the row locks for keys that the transaction does not hold yet.
func (s *session) missingRowLocks(keys [][]byte) (names []string) {
	seen := lists.Set(s.block.locks, func(req locks.Request) string { return req.Name })
	for _, key := range keys {
		name := s.lockName(rowLock, string(key))
		if !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
	}
	return names
}

// hasRoomForRowLock reports whether the session may take another row lock, and still have capacity for other
// kinds of locks.
func (s *session) hasRoomForRowLock() bool { return len(s.locks)+len(s.block.locks) < maxRowLocks }

func (s *session) lockRows(ctx context.Context, keys [][]byte, how *pgparse.Lock) error {
	for _, name := range s.missingRowLocks(keys) {
		if !s.hasRoomForRowLock() {
			break
		}
		req := locks.Request{Name: name, Mode: lockMode(how.Strength <= pgparse.ForShare)}
		if err := s.acquire(ctx, &s.block.locks, req, !how.NoWait); err != nil {
			return err
		}
	}
	return nil
}

// isRowLocked implements SKIP LOCKED. It takes the row's lock if it is free, so that two workers never pick
// the same row.
func (s *session) isRowLocked(ctx context.Context, row pgtable.SelectedRow, how *pgparse.Lock) bool {
	isFree, _ := s.callLockOnce(ctx, row.StateKey, func() (bool, error) { // a differing replay fails the result check
		if l := inputsOf(ctx).locker; l != nil {
			return !l.isRowLocked(row), nil
		}
		req := locks.Request{Name: s.lockName(rowLock, row.StateKey), Mode: lockMode(how.Strength <= pgparse.ForShare)}
		held, hasRoom := len(s.block.locks), s.hasRoomForRowLock()
		err := s.acquire(ctx, &s.block.locks, req, false)
		if !hasRoom {
			s.releaseLocks(&s.block.locks, held)
		}
		return !errors.Is(err, locks.ErrBusy), nil
	})
	return !isFree
}

// lockWrittenRows locks the rows of a transaction whose statements have taken no locks, until its commit has
// ended.
func (s *session) lockWrittenRows(ctx context.Context) error {
	b := &s.block
	keys := b.tx.WrittenKeys()
	contended := keys
	if len(keys) > maxRowLocks {
		isFree := func(key []byte) bool { return !s.server.locks.IsHeld(s.lockName(rowLock, string(key))) }
		contended = slices.DeleteFunc(slices.Clone(keys), isFree)
	}
	var all []locks.Request
	for _, name := range s.missingRowLocks(contended) {
		if len(s.locks)+len(b.locks)+len(all) < maxRowLocks {
			all = append(all, locks.Request{Name: name, Mode: locks.Commit})
		}
	}

	limited, cancel := s.withLockTimeout(ctx)
	defer cancel()
	if err := s.server.locks.AcquireAll(limited, locks.Owner(s.id), all); err != nil {
		return err
	}
	b.locks = append(b.locks, all...)
	_, err := b.tx.AwaitSubmissions(ctx, keys)
	return err
}

// RowLocks returns the locks of a repository's rows for the writers that are not connections. These share a
// lock, and queue behind the connections that wait for it.
func (v *Server) RowLocks(repository string) plumbing.RowLocks {
	return v.rowLocksFor(repository, nil)
}

// rowLocksFor is like RowLocks. If caller is not nil, the locks are that session's, and do not queue, since
// those who wait may be waiting for it.
func (v *Server) rowLocksFor(repository string, caller *session) plumbing.RowLocks {
	return func(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) (func(), error) {
		ctx, cancel := context.WithTimeoutCause(ctx, patience, plumbing.ErrRowLocked)
		defer cancel()
		owner, scope := locks.Owner(v.submissions.Add(1)|(maxSessionID+1)), database.ScopeOf(repository, name)
		if caller != nil {
			owner = locks.Owner(caller.id)
		}
		all := lists.Map(keys, func(key []byte) locks.Request {
			return locks.Request{Name: lockNameIn(scope, rowLock, string(key)), Mode: locks.Commit, Queues: caller == nil}
		})
		if err := v.locks.AcquireAll(ctx, owner, all); err != nil {
			return nil, err
		}
		if err := v.writes.AwaitQueued(ctx, scope, keys); err != nil {
			v.locks.ReleaseAll(owner, all)
			return nil, err
		}
		return func() {
			if v.scratch != nil { // a daemon's connections compare the rows instead; see AwaitSubmissions
				v.writes.AddCommand(scope, keys)
			}
			v.locks.ReleaseAll(owner, all)
		}, nil
	}
}

// advance moves a transaction that has read nothing yet to the newest state of the branch.
func (s *session) advance() error {
	b := &s.block
	s.startCursors()
	for i := range b.savepoints {
		b.savepoints[i].at = sqledit.Savepoint{}
	}
	return b.tx.Advance(s.ctx)
}

// noteLocks runs after each statement. If the statement took a lock, the client expects to see everything
// that the lock's last holder wrote. A snapshot may lack that, so the commit then validates all reads.
func (s *session) noteLocks() {
	b := &s.block
	if b.hasNewLock && b.tx != nil && b.tx.IsBehind() && !s.settings.readsCommitted() {
		b.checksReads = true
	}
	b.hasNewLock = false
}

// lockTables runs LOCK TABLE. Only the modes that exclude writers have an effect.
func (s *session) lockTables(ctx context.Context, c command.Lock) error {
	if !s.block.isExplicit {
		return errorf(codeNoTransaction, "run BEGIN first", "LOCK TABLE can only be used in transaction blocks")
	}
	if err := s.checkTables(ctx, c.Tables); err != nil || !c.StopsWriters {
		return err
	}
	if err := s.block.tx.MayWrite(ctx); err != nil {
		return err
	}
	for _, name := range c.Tables {
		req := locks.Request{Name: s.lockName(tableLock, name), Mode: lockMode(c.IsShared)}
		if err := s.acquire(ctx, &s.block.locks, req, !c.NoWait); err != nil {
			return err
		}
	}
	s.block.hasNewLock = true
	s.block.checksReads = s.block.checksReads || !s.settings.readsCommitted()
	return nil
}
