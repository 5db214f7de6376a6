package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/backoff"
	"aergo/server/postgres/locks"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// sessionFunctions is the pgquery.Catalog of the functions that act on a connection: advisory locks, pg_sleep
// and aergo_outcome. It serves one statement.
type sessionFunctions struct {
	ctx context.Context
	*session
}

// Relation implements pgquery.Catalog.
func (sessionFunctions) Relation(_, _ string) (*pgquery.Relation, error) { return nil, nil }

// Functions implements pgquery.Catalog.
func (f sessionFunctions) Functions(name string) []*pgtype.Function {
	switch name {
	case "pg_sleep":
		return []*pgtype.Function{{Name: name, Args: []pgtype.Type{pgtype.Float8}, Result: pgtype.Void, IsVolatile: true, Eval: f.sleep}}
	case "aergo_outcome":
		return []*pgtype.Function{{Name: name, Args: []pgtype.Type{pgtype.Text}, Result: pgtype.Text, IsVolatile: true, Eval: f.findOutcome}}
	case "pg_advisory_unlock_all":
		return []*pgtype.Function{{Name: name, Result: pgtype.Void, IsVolatile: true, Eval: f.unlockAll}}
	}

	base, isShared := strings.CutSuffix(name, "_shared")
	mode, forTransaction := lockMode(isShared), strings.HasSuffix(base, "_xact_lock")
	switch base {
	case "pg_advisory_unlock":
		return f.withLockKeys(name, pgtype.Bool, mode, f.unlock)
	case "pg_try_advisory_lock", "pg_try_advisory_xact_lock":
		return f.withLockKeys(name, pgtype.Bool, mode, func(req locks.Request) (bool, error) { return f.lock(req, forTransaction, false) })
	case "pg_advisory_lock", "pg_advisory_xact_lock":
		return f.withLockKeys(name, pgtype.Void, mode, func(req locks.Request) (bool, error) { return f.lock(req, forTransaction, true) })
	}
	return nil
}

// withLockKeys returns a function for each form of an advisory lock's key: one bigint, or two integers.
func (f sessionFunctions) withLockKeys(
	name string, result pgtype.Type, mode locks.Mode, fn func(locks.Request) (bool, error),
) (all []*pgtype.Function) {
	eval := func(_ *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		key := fmt.Sprint(args)
		succeeded, err := f.callLockOnce(f.ctx, name+key, func() (bool, error) {
			return fn(locks.Request{Name: f.lockName(advisoryLock, key), Mode: mode})
		})
		if result == pgtype.Void {
			return "", err
		}
		return succeeded, err
	}
	for _, args := range [][]pgtype.Type{{pgtype.Int8}, {pgtype.Int4, pgtype.Int4}} {
		all = append(all, &pgtype.Function{Name: name, Args: args, Result: result, IsVolatile: true, Eval: eval})
	}
	return all
}

// lock takes an advisory lock, and reports whether it succeeded. If wait is false, it returns false instead
// of waiting for a busy lock.
func (f sessionFunctions) lock(req locks.Request, forTransaction, wait bool) (bool, error) {
	held := &f.block.locks
	if !forTransaction {
		held = &f.locks
		f.forbidRerun()
	}
	err := f.acquire(f.ctx, held, req, wait)
	if errors.Is(err, locks.ErrBusy) {
		return false, nil
	}
	f.block.hasNewLock = f.block.hasNewLock || err == nil
	return err == nil, err
}

// unlock releases an advisory lock of the session once, and reports whether it was held.
func (f sessionFunctions) unlock(req locks.Request) (bool, error) {
	i := slices.Index(f.locks, req)
	if i < 0 {
		f.notice(levelWarning, errorf(codeWarning, "", "you don't own this lock"))
		return false, nil
	}
	f.forbidRerun()
	last := len(f.locks) - 1
	f.locks[i], f.locks[last] = f.locks[last], f.locks[i]
	f.releaseLocks(&f.locks, last)
	return true, nil
}

func (f sessionFunctions) unlockAll(*pgtype.Call, []pgtype.Value) (pgtype.Value, error) {
	if !inputsOf(f.ctx).isReplay {
		f.releaseLocks(&f.locks, 0)
	}
	return "", nil
}

// sleep implements pg_sleep. It does not sleep when a statement runs again, since other sessions may be
// waiting for its commit.
func (f sessionFunctions) sleep(_ *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
	const maxSeconds = 1e9 // fits in a time.Duration
	seconds, _ := args[0].(float64)
	if f.isCommitting || inputsOf(f.ctx).isReplay || !(seconds > 0) {
		return "", nil
	}
	if backoff.Sleep(f.ctx, time.Duration(min(seconds, maxSeconds)*float64(time.Second))) != nil {
		return nil, context.Cause(f.ctx)
	}
	return "", nil
}
