package postgres

import (
	"context"
	"slices"
	"strings"

	"aergo/server/postgres/locks"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// This file has what a session does only at a node of a network.

// awaitCurrent runs before each statement that may write. It waits until the node has all that was final, and
// moves the transaction there if it may move.
func (s *session) awaitCurrent(ctx context.Context) error {
	b := &s.block
	if s.isCommitting {
		return nil
	}
	mayBeBehind, err := b.tx.AwaitCurrent(ctx)
	switch {
	case !mayBeBehind:
		return err
	case s.settings.readsCommitted():
		b.isCurrent = false
		return s.follow()
	case b.tx.IsFresh():
		return s.advance()
	}
	return nil
}

// warnIfBehind tells a client that reads, once in a transaction, that its node may lack final changes.
func (s *session) warnIfBehind() {
	b := &s.block
	if why := b.tx.Doubt(); why != "" && !b.isWarned {
		b.isWarned = true
		s.notice(levelWarning, errorf(codeWarning, "read at another node; aergo network status shows the state of this one", "%s", why))
	}
}

// restsOnLost waits for the queued commits that a statement has seen, and reports whether one was not kept.
// An error of the statement may then have no reason.
func (s *session) restsOnLost(ctx context.Context) bool {
	if s.isCommitting {
		return false
	}
	isKept, err := s.block.tx.AwaitEarlier(ctx)
	return err == nil && !isKept
}

// releaseRowLocks releases the locks of a transaction's rows and values, once the next writer can build on
// its changes. Those who wait for another kind of lock expect final changes.
func (s *session) releaseRowLocks() {
	b := &s.block
	prefixes := []string{s.lockName(rowLock, ""), s.lockName(uniqueLock, ""), s.lockName(parentLock, "")}
	release := func(req locks.Request) bool {
		isOfRow := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(req.Name, prefix) })
		if isOfRow {
			s.server.locks.Release(locks.Owner(s.id), req)
		}
		return isOfRow
	}
	b.locks, b.writeLocks = slices.DeleteFunc(b.locks, release), slices.DeleteFunc(b.writeLocks, release)
}

// findOutcome implements aergo_outcome.
func (f sessionFunctions) findOutcome(_ *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
	if f.isCommitting { // the turn that it would wait for is waiting for this commit
		return nil, sqledit.ErrOvertaken
	}
	id, _ := args[0].(string)
	block, err := f.block.tx.FindOutcome(f.ctx, id)
	if block.IsZero() {
		return nil, err
	}
	return block.String(), nil
}
