package postgres

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/ops/edit"
	"aergo/server/postgres/locks"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/sqledit"
)

// This file implements READ COMMITTED. Before each statement, the transaction moves its changes to the newest
// state. A statement locks all that it writes, until the transaction ends, so these changes always fit there.
//
// A lock is stale if its last holder has committed after the statement began. The statement then runs to its
// end, to collect its locks, and is taken back and run again on the newest state. So the run that counts has
// seen the work of everybody it waited for. If two connections add 1 to a 7, the second computes 8 after its
// wait, finds the lock stale, and runs again to get 9.
//
// Other servers ignore the locks. If they change a locked row, the transaction stays where it is,
// and its commit replays it as at the other levels.

const (
	// maxWriteLocks limits the locks that a transaction keeps for its writes. It still waits for further
	// ones.
	maxWriteLocks = 1 << 18
	// maxAttempts limits how often a statement runs because it keeps finding stale locks.
	maxAttempts = 64
)

// follow moves the transaction to the newest state, if it reads committed changes and has not just done so.
func (s *session) follow() error {
	b := &s.block
	if b.tx == nil || b.isCurrent || b.isStranded || b.hasFailed || s.isCommitting || !s.settings.readsCommitted() {
		return nil
	}
	now, err := b.tx.Newest(s.ctx)
	if err == nil && !b.tx.IsOn(now.Base) && len(s.portals) > 0 {
		s.startCursors()
		now, err = b.tx.Newest(s.ctx) // a cursor with FOR UPDATE may have waited, and moved further
	}
	if err != nil {
		return err
	}

	err = b.tx.Follow(now, func(key []byte) bool {
		return len(b.writeLocks) == maxWriteLocks || s.holds(locks.Request{Name: s.lockName(rowLock, string(key)), Mode: locks.Keep})
	})
	b.isCurrent, b.isStranded = true, errors.Is(err, edit.ErrOverlap)
	if b.isStranded {
		b.checksReads = true
		return nil
	}
	return err
}

func (s *session) holds(req locks.Request) bool { return s.server.locks.Holds(locks.Owner(s.id), req) }

// locksWrites reports whether a statement that changes or locks rows has to go through runLocked.
func (s *session) locksWrites() bool { return !s.isCommitting && s.settings.readsCommitted() }

// runLocked runs a step until it finds no stale lock. A definition locks whole tables, once it knows them.
func (s *session) runLocked(ctx context.Context, step sqledit.Step, in *stepInputs) error {
	b := &s.block
	defer func() { in.locker = nil }()
	knowsRows := false
	for n := 1; ; n++ {
		attempt, err := b.tx.BeginAttempt(ctx, &step)
		if err != nil {
			return err
		}
		l := &statementLocker{ctx: ctx, session: s, knowsRows: knowsRows}
		if !step.Defines {
			in.locker = l
		}
		err = b.tx.RunStep(ctx, step)
		if err == nil && step.Defines {
			err = l.lockTables(attempt.Tables())
		}
		if !l.hasFailed {
			isSubmitted, waitErr := b.tx.AwaitSubmissions(ctx, l.rows)
			if waitErr != nil {
				return waitErr
			}
			l.isStale = l.isStale || isSubmitted
		}
		if err != nil && !l.isStale && !l.hasFailed {
			l.isStale = s.restsOnLost(ctx)
		}
		if !l.isStale || l.hasFailed || b.isStranded || ctx.Err() != nil {
			return err
		}
		if n == maxAttempts {
			return sqledit.ErrOvertaken
		}

		knowsRows = err == nil && !l.isTableStale && len(b.writeLocks) < maxWriteLocks && !l.isWritten(moveLock, "", locks.Exclusive)
		if err := attempt.TakeBack(); err != nil {
			return err
		}
		b.isCurrent = false
		if err := s.follow(); err != nil {
			return err
		}
	}
}

// statementLocker is the pgtable.Locker for one run of a statement.
type statementLocker struct {
	ctx       context.Context
	session   *session
	selecting *pgparse.Lock // the statement's FOR UPDATE or FOR SHARE; nil if it has none
	knowsRows bool          // the last run has locked all rows that matched, and they still have the same keys

	rows                  [][]byte // the keys of the rows that this run has locked; only at a daemon
	isStale, isTableStale bool
	hasFailed             bool // a lock could not be had
}

// Lock implements pgtable.Locker.
func (l *statementLocker) Lock(c pgtable.Claim, name string) error {
	switch c {
	case pgtable.WritesTable:
		return l.lock(tableLock, name, locks.Commit, true)
	case pgtable.WritesUnique:
		return l.lock(uniqueLock, name, locks.Exclusive, true)
	case pgtable.NeedsParent, pgtable.RemovesParent:
		return l.lock(parentLock, name, lockMode(c == pgtable.NeedsParent), true)
	case pgtable.LeavesParent:
		return l.lock(parentLock, name, locks.Keep, true)
	case pgtable.MovesRow:
		return l.lock(moveLock, name, locks.Commit, true)
	case pgtable.RemovesKey:
		return l.lock(rowLock, name, locks.Exclusive, true)
	}
	return l.lock(rowLock, name, locks.Update, true)
}

// Strength implements pgtable.Locker.
func (l *statementLocker) Strength() pgparse.Strength {
	if l.selecting == nil { // the clause is in a view
		return pgparse.ForUpdate
	}
	return l.selecting.Strength
}

func rowMode(s pgparse.Strength) locks.Mode {
	return [...]locks.Mode{
		pgparse.ForKeyShare: locks.Keep, pgparse.ForShare: locks.Shared,
		pgparse.ForNoKeyUpdate: locks.Update, pgparse.ForUpdate: locks.Exclusive,
	}[s]
}

// Select implements pgtable.Locker.
func (l *statementLocker) Select(row pgtable.SelectedRow) error {
	return l.lockTogether(row, l.selecting == nil || !l.selecting.NoWait)
}

// lockTogether takes all locks of a row, or none. To the client they are one lock, so it holds none of them
// while it waits for another: the holder may yet write both the row and a child, in any order.
func (l *statementLocker) lockTogether(row pgtable.SelectedRow, wait bool) error {
	take := func(i int, wait bool) error {
		if i == 0 {
			return l.lock(rowLock, row.StateKey, rowMode(l.Strength()), wait)
		}
		return l.lock(parentLock, row.Parents[i-1], locks.Update, wait)
	}
	l.session.block.hasLockedRows = true
	held := &l.session.block.writeLocks
	for i, before := 0, len(*held); i <= len(row.Parents); i++ {
		err := take(i, false)
		if err == nil {
			continue
		}
		l.session.releaseLocks(held, before)
		if !wait {
			return err
		}
		l.hasFailed = false
		if err := take(i, true); err != nil {
			return err
		}
		i = -1
	}
	return nil
}

func (l *statementLocker) lockTables(names []string) error {
	for _, name := range names {
		if err := l.lock(tableLock, name, locks.Exclusive, true); err != nil {
			return err
		}
	}
	return nil
}

func (l *statementLocker) lock(kind, name string, mode locks.Mode, wait bool) error {
	s, b := l.session, &l.session.block
	req := locks.Request{Name: s.lockName(kind, name), Mode: mode}
	if s.holds(req) {
		return nil
	}

	req.Queues = kind == tableLock && len(s.locks)+len(b.locks)+len(b.writeLocks) == 0
	err := s.take(l.ctx, req, false)
	waits := wait && errors.Is(err, locks.ErrBusy)
	if waits {
		err = s.take(l.ctx, req, true)
	}
	if err != nil {
		l.hasFailed = true
		return err
	}
	if kind == rowLock && !s.db.IsOwn {
		l.rows = append(l.rows, []byte(name))
	}
	b.writeLocks = append(b.writeLocks, req)
	s.releaseLocks(&b.writeLocks, min(len(b.writeLocks), maxWriteLocks))

	if waits && kind == tableLock || b.tx.IsBehind() && (l.isWritten(kind, name, mode) || waits) {
		l.isStale, l.isTableStale = true, l.isTableStale || kind == tableLock
	}
	return nil
}

// isWritten reports whether a transaction that has committed since the statement began held a lock in a mode
// that excludes the given one.
func (l *statementLocker) isWritten(kind, name string, mode locks.Mode) bool {
	s := l.session
	if kind == rowLock {
		return s.block.tx.IsWrittenSince([][]byte{[]byte(name)})
	}
	var claims [][]byte
	for _, other := range [...]locks.Mode{locks.Exclusive, locks.Update, locks.Shared, locks.Keep, locks.Commit} {
		if mode.Excludes(other) {
			claims = append(claims, claimOf(locks.Request{Name: s.lockName(kind, name), Mode: other}))
		}
	}
	return s.block.tx.IsWrittenSince(claims)
}

func claimOf(req locks.Request) []byte { return append([]byte(req.Name), byte(req.Mode)) }

// claims returns the transaction's locks for the log of writes, which knows its rows anyway.
func (s *session) claims() (claims [][]byte) {
	rows := s.lockName(rowLock, "")
	for _, req := range slices.Concat(s.block.locks, s.block.writeLocks) {
		if !strings.HasPrefix(req.Name, rows) {
			claims = append(claims, claimOf(req))
		}
	}
	return claims
}

// Try implements pgtable.Locker.
func (l *statementLocker) Try(fn func() bool) {
	held := &l.session.block.writeLocks
	if before := len(*held); !fn() {
		l.session.releaseLocks(held, before)
	}
}

// IsLate implements pgtable.Locker.
func (l *statementLocker) IsLate(stateKey string) bool {
	return l.knowsRows && !l.session.holds(locks.Request{Name: l.session.lockName(rowLock, stateKey), Mode: locks.Update})
}

// isRowLocked implements SKIP LOCKED. It takes the row's lock if it is free.
func (l *statementLocker) isRowLocked(row pgtable.SelectedRow) bool {
	err := l.lockTogether(row, false)
	l.hasFailed = false
	return err != nil
}
