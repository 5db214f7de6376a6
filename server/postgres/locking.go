package postgres

import (
	"context"
	"errors"
	"slices"

	"aergo/server/postgres/command"
	"aergo/server/postgres/locks"
	"aergo/sql/pgparse"
	"aergo/sql/sqledit"
)

// Locks never decide whether a commit is correct: the commit checks its rows in any case, since commands and
// other servers know nothing of them. They make connections take turns where a client has asked for that, so
// that the check finds nothing.

const (
	// maxLocks bounds the locks of a connection.
	maxLocks = 4096
	// maxRowLocks bounds those on rows. Further rows are only checked at COMMIT.
	maxRowLocks = maxLocks * 3 / 4
	// maxLockingRuns bounds how often a query with FOR UPDATE runs because its rows keep changing.
	maxLockingRuns = 64
)

// The kinds of locks.
const (
	rowLock      = "r"
	tableLock    = "t"
	advisoryLock = "a"
)

// lockName returns the name of a lock. Rows and tables belong to a branch, and advisory locks to the
// repository. Anonymous clients cannot block others.
func (s *session) lockName(kind, name string) string {
	scope := s.db.Repository
	if kind != advisoryLock {
		scope = s.block.tx.Scope()
	}
	if s.db.User == Anybody {
		kind = "?" + kind
	}
	return scope + "\x00" + kind + name
}

func lockMode(isShared bool) locks.Mode {
	if isShared {
		return locks.Shared
	}
	return locks.Exclusive
}

// acquire takes a lock, and adds it to held.
func (s *session) acquire(ctx context.Context, held *[]locks.Request, req locks.Request, waits bool) error {
	if len(s.locks)+len(s.block.locks) >= maxLocks {
		return errorf(codeNoMemory, "release some", "a connection can hold at most %d locks", maxLocks)
	}
	if most := s.settings.duration("lock_timeout"); most > 0 && waits {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errorf(codeLockBusy, "", "canceling statement due to lock timeout"))
		defer cancel()
	}
	err := s.server.locks.Acquire(ctx, locks.Owner(s.id), req, waits && !s.isCommitting)
	if err == nil {
		*held = append(*held, req)
	}
	if errors.Is(err, locks.ErrBusy) && waits { // the holder may be waiting for this commit to end
		return sqledit.ErrOvertaken
	}
	return err
}

// releaseLocks releases all but the first locks of a list.
func (s *session) releaseLocks(held *[]locks.Request, keep int) {
	for _, req := range (*held)[keep:] {
		s.server.locks.Release(locks.Owner(s.id), req)
	}
	*held = (*held)[:keep]
}

// runLocking runs a statement with FOR UPDATE, and locks its rows. If another connection has written one of
// them since the transaction's state, the transaction moves on to the newest state and the statement runs
// again. Where that is not possible, the commit finds out whether the rows have changed.
func (s *session) runLocking(p *portal, answer func() error) error {
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	before, hadChanges := tx.Position(), tx.HasChanges()
	err = answer()
	for run := 1; err == nil; run++ {
		keys := tx.WrittenKeys()
		err = s.runCancelable(verbPrepare, func(ctx context.Context) error { return s.lockRows(ctx, keys, p.lock) })
		isStale := err == nil && tx.IsWrittenSince(keys)
		if isStale && s.settings.wantsOneState() {
			err = sqledit.ErrOvertaken
		}
		mayRerun := s.held != nil && s.mayAdvance(hadChanges) && run < maxLockingRuns
		if err == nil && (!isStale || !mayRerun) {
			return nil
		}

		s.dropHeldAnswer()
		if err == nil {
			err = s.advance(before, hadChanges)
		}
		if err == nil {
			err = s.rerun()
		}
	}
	return err
}

// missingRowLocks returns the names of the locks on some rows that the transaction does not hold yet.
func (s *session) missingRowLocks(keys [][]byte) (names []string) {
	seen := map[string]bool{}
	for _, req := range s.block.locks {
		seen[req.Name] = true
	}
	for _, key := range keys {
		name := s.lockName(rowLock, string(key))
		if !seen[name] {
			seen[name] = true
			names = append(names, name)
		}
	}
	return names
}

// hasRoomForRowLock reports whether a row lock leaves enough for the other kinds.
func (s *session) hasRoomForRowLock() bool { return len(s.locks)+len(s.block.locks) < maxRowLocks }

func (s *session) lockRows(ctx context.Context, keys [][]byte, how *pgparse.Lock) error {
	for _, name := range s.missingRowLocks(keys) {
		if !s.hasRoomForRowLock() {
			break
		}
		if err := s.acquire(ctx, &s.block.locks, locks.Request{Name: name, Mode: lockMode(how.IsShared)}, !how.NoWait); err != nil {
			return err
		}
	}
	return nil
}

// isRowLocked serves SKIP LOCKED. It takes the lock if that is free, so that two workers never pick one row.
func (s *session) isRowLocked(ctx context.Context, key []byte, how *pgparse.Lock) bool {
	isFree, _ := s.callLockOnce(ctx, string(key), func() (bool, error) { // a replay that differs fails by its answer
		req, held := locks.Request{Name: s.lockName(rowLock, string(key)), Mode: lockMode(how.IsShared)}, len(s.block.locks)
		hasRoom := s.hasRoomForRowLock()
		err := s.acquire(ctx, &s.block.locks, req, false)
		if !hasRoom {
			s.releaseLocks(&s.block.locks, held)
		}
		return !errors.Is(err, locks.ErrBusy), nil
	})
	return !isFree
}

// lockForCommit waits for the connections that have locked rows which the transaction writes, and keeps
// others from locking them until the commit has ended. It holds none of these locks while it waits: the
// client has not chosen their order, and must not get a deadlock from it.
func (s *session) lockForCommit(ctx context.Context) error {
	b := &s.block
	keys := b.tx.WrittenKeys()
	if len(keys) > maxRowLocks { // spares a large transaction the names of all its rows
		keys = slices.DeleteFunc(keys, func(key []byte) bool { return !s.server.locks.IsHeld(s.lockName(rowLock, string(key))) })
	}

	names, held := s.missingRowLocks(keys), len(b.locks)
	for i := 0; i < len(names) && s.hasRoomForRowLock(); i++ {
		req := locks.Request{Name: names[i], Mode: locks.Commit}
		err := s.acquire(ctx, &b.locks, req, false)
		if errors.Is(err, locks.ErrBusy) {
			s.releaseLocks(&b.locks, held)
			err = s.acquire(ctx, &b.locks, req, true)
			names[0], names[i] = names[i], names[0]
			i = 0
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mayAdvance reports whether the transaction may move on to a later state. It may not if the client has asked
// for one state. Savepoints after changes would not survive the move.
func (s *session) mayAdvance(hasChanges bool) bool {
	return !s.settings.wantsOneState() && (!hasChanges || len(s.block.savepoints) == 0)
}

// advance moves the transaction to the newest state, as it was at a point. If it had changes by then, its
// statements run again, and have to give the same answers.
func (s *session) advance(to sqledit.Savepoint, hadChanges bool) error {
	b := &s.block
	s.startCursors()
	if !hadChanges {
		to = sqledit.Savepoint{}
		for i := range b.savepoints {
			b.savepoints[i].at = to
		}
	}
	return b.tx.Advance(s.ctx, to)
}

// catchUp follows a statement. If that has taken a lock, the client expects to see all that the last holder
// has written. If the transaction cannot move on, its commit checks all that it has read.
func (s *session) catchUp() error {
	b := &s.block
	isBehind := b.isBehind && b.tx != nil && b.tx.IsBehind()
	b.isBehind = false
	switch {
	case !isBehind:
		return nil
	case s.held != nil, !s.mayAdvance(b.tx.HasChanges()): // a held statement can run again at the commit
		b.checksReads = true
		return nil
	}
	return s.advance(b.tx.Position(), b.tx.HasChanges())
}

// lockTables does LOCK TABLE. Only the modes that keep out writers have an effect.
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
	s.block.isBehind, s.block.checksReads = true, true
	return nil
}
