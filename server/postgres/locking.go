package postgres

import (
	"context"
	"errors"
	"slices"

	"aergo/server/postgres/command"
	"aergo/server/postgres/locks"
	"aergo/sql/sqledit"
)

// Locks never decide whether a commit is correct: the commit checks its rows in any case, since commands and
// other servers know nothing of them. They make connections take turns where a client has asked for that, so
// that the check finds nothing.

const (
	// maxLocks bounds the locks of a connection. Rows beyond it are only checked at COMMIT.
	maxLocks = 4096
	// maxLockingRuns bounds how often a query with FOR UPDATE runs because its rows keep changing.
	maxLockingRuns = 16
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

// acquire takes a lock, and adds it to held.
func (s *session) acquire(ctx context.Context, held *[]locks.Request, req locks.Request, waits bool) error {
	if len(s.locks)+len(s.block.locks) >= maxLocks {
		return errorf(codeNoMemory, "release some", "a connection can hold at most %d locks", maxLocks)
	}
	if most := s.settings.duration("lock_timeout"); most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errorf(codeLockBusy, "", "canceling statement due to lock timeout"))
		defer cancel()
	}
	err := s.server.locks.Acquire(ctx, locks.Owner(s.id), req, waits)
	if err == nil {
		*held = append(*held, req)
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

// runLocking runs a query with FOR UPDATE, and locks its rows. If another connection has written one of them
// since the transaction's state, the transaction moves on to the newest state and the query runs again.
func (s *session) runLocking(p *portal, answer func() error) error {
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	before, hadChanges := tx.Position(), tx.HasChanges()
	err = answer()
	for run := 1; err == nil && run < maxLockingRuns; run++ {
		keys := tx.WrittenKeys()
		err = s.runCancelable(verbPrepare, func(ctx context.Context) error { return s.lockRows(ctx, keys, p.waitsForRows()) })
		if err != nil && s.held != nil {
			s.out = s.out[:s.held.from]
		}
		if err != nil || s.held == nil || !tx.IsWrittenSince(keys) || !s.mayAdvance(hadChanges) {
			break
		}

		s.out = s.out[:s.held.from]
		s.held.to = s.held.from
		if err = s.advance(before, hadChanges); err == nil {
			err = s.rerun()
		}
	}
	return err
}

func (s *session) lockRows(ctx context.Context, keys [][]byte, waits bool) error {
	b := &s.block
	held := map[string]bool{}
	for _, req := range b.locks {
		held[req.Name] = true
	}
	for _, key := range keys {
		name := s.lockName(rowLock, string(key))
		if held[name] || len(s.locks)+len(b.locks) >= maxLocks*3/4 {
			continue
		}
		held[name] = true
		if err := s.acquire(ctx, &b.locks, locks.Request{Name: name}, waits); err != nil {
			return err
		}
	}
	return nil
}

// awaitRowLocks waits, before a commit, for the connections that have locked rows which it writes.
func (s *session) awaitRowLocks(ctx context.Context) error {
	if s.server.locks.IsEmpty() {
		return nil
	}
	isFree := func(key []byte) bool { return !s.server.locks.IsHeld(s.lockName(rowLock, string(key))) }
	return s.lockRows(ctx, slices.DeleteFunc(s.block.tx.WrittenKeys(), isFree), true)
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
		b.lockAnswers = lockAnswers{}
		for i := range b.savepoints {
			b.savepoints[i].at = to
		}
	}
	b.lockAnswers.rewind()
	defer func() { b.lockAnswers.isReplay = false }()
	return b.tx.Advance(s.ctx, to)
}

// catchUp follows a statement. If that has taken a lock, the client expects to see all that the last holder
// has written. If the transaction cannot move on, its commit checks all that it has read.
func (s *session) catchUp() error {
	b := &s.block
	if !b.isBehind || b.tx == nil {
		return nil
	}
	b.isBehind = false
	if b.tx.HasChanges() || !s.mayAdvance(false) {
		b.checksReads = true
		return nil
	}
	return s.advance(sqledit.Savepoint{}, false)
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
		req := locks.Request{Name: s.lockName(tableLock, name), IsShared: c.IsShared}
		if err := s.acquire(ctx, &s.block.locks, req, !c.NoWait); err != nil {
			return err
		}
	}
	s.block.isBehind, s.block.checksReads = true, true
	return nil
}

// lockAnswers are the results of a transaction's calls of the functions for advisory locks. When its
// statements run again, the calls get these results and take no lock a second time.
type lockAnswers struct {
	results  []bool
	isReplay bool
	next     int
}

// maxLockAnswers bounds the results that a transaction keeps. With more it cannot run again.
const maxLockAnswers = 1 << 16

func (a *lockAnswers) rewind() {
	a.isReplay = true
	a.next = 0
}

// once calls fn and records its result, or returns the recorded result.
func (a *lockAnswers) once(fn func() (bool, error)) (bool, error) {
	if a.isReplay {
		if a.next == len(a.results) {
			return false, sqledit.ErrOvertaken
		}
		a.next++
		return a.results[a.next-1], nil
	}
	result, err := fn()
	if err == nil && len(a.results) < maxLockAnswers {
		a.results = append(a.results, result)
	}
	return result, err
}

// advisoryMode says which of the functions for advisory locks was called.
type advisoryMode struct{ isShared, forTransaction, waits bool }

// lockAdvisory takes an advisory lock, and reports whether it was free if the mode does not wait.
func (s *session) lockAdvisory(ctx context.Context, key string, mode advisoryMode) (bool, error) {
	return s.block.lockAnswers.once(func() (bool, error) {
		held := &s.locks
		if mode.forTransaction {
			held = &s.block.locks
		}
		err := s.acquire(ctx, held, locks.Request{Name: s.lockName(advisoryLock, key), IsShared: mode.isShared}, mode.waits)
		if errors.Is(err, locks.ErrBusy) {
			return false, nil
		}
		s.block.isBehind = s.block.isBehind || err == nil
		return err == nil, err
	})
}

// unlockAdvisory releases an advisory lock of the session once, and reports whether it was held.
func (s *session) unlockAdvisory(key string, isShared bool) (bool, error) {
	return s.block.lockAnswers.once(func() (bool, error) {
		i := slices.Index(s.locks, locks.Request{Name: s.lockName(advisoryLock, key), IsShared: isShared})
		if i < 0 {
			s.notice(levelWarning, errorf(codeWarning, "", "you don't own this lock"))
			return false, nil
		}
		last := len(s.locks) - 1
		s.locks[i], s.locks[last] = s.locks[last], s.locks[i]
		s.releaseLocks(&s.locks, last)
		return true, nil
	})
}

// locksRows reports whether a statement is a query with FOR UPDATE.
func (st *statement) locksRows() bool { return st.lock != nil }

// waitsForRows reports whether a query with FOR UPDATE lacks NOWAIT.
func (st *statement) waitsForRows() bool { return !st.lock.NoWait }
