package postgres

import (
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/test/must"
)

// concurrently opens the given number of connections, runs fn on all of them in parallel, and waits.
func (w *world) concurrently(clients int, fn func(c *client)) {
	var all sync.WaitGroup
	for range clients {
		c := w.connect("shop")
		all.Go(func() { fn(c) })
	}
	all.Wait()
}

// TestLocksMakeClientsTakeTurns has concurrent clients read a number and write back its successor. Without a
// lock, that would fail with 40001.
func TestLocksMakeClientsTakeTurns(t *testing.T) {
	const read = "SELECT balance FROM accounts WHERE id = 1"
	for _, lock := range []string{
		read + " FOR UPDATE",
		"SAVEPOINT s; SELECT 1 FROM accounts WHERE id = 1 FOR UPDATE",
		"SELECT 1 FROM accounts WHERE id = 2 FOR UPDATE; " + read + " FOR NO KEY UPDATE",
		"SELECT pg_advisory_xact_lock(1, 2)",
		"LOCK TABLE accounts",
	} {
		w := newWorld(t)
		w.concurrently(3, func(c *client) {
			for range 5 {
				c.succeed("BEGIN; " + lock)
				n, _ := strconv.Atoi(c.query(read))
				c.check(fmt.Sprintf("UPDATE accounts SET balance = %d WHERE id = 1; COMMIT", n+1), "UPDATE 1; COMMIT")
			}
		})
		w.connect("shop").check(read, "25")
	}
}

func TestRowLocksBlockOtherSessionsOnlyOnLockedRows(t *testing.T) { atBothLevels(t, testRowLocks) }

func testRowLocks(t *testing.T, newWorld func(testing.TB) *world) {
	w := newWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	const first = "SELECT id FROM accounts ORDER BY id LIMIT 1"
	a.check("BEGIN; "+first+" FOR UPDATE SKIP LOCKED", "BEGIN; 1")
	b.check(
		first+" FOR UPDATE SKIP LOCKED", "2",
		first+" FOR SHARE NOWAIT", "55P03",
		"SET lock_timeout = 1", "SET",
		"UPDATE accounts SET balance = 0 WHERE id = 1", "55P03",
		"UPDATE accounts SET balance = 0 WHERE id = 2", "UPDATE 1",
	)
	a.check("COMMIT; BEGIN; "+first+" FOR SHARE", "COMMIT; BEGIN; 1")
	b.check(first+" FOR SHARE NOWAIT", "1")

	// A transaction at REPEATABLE READ keeps its snapshot, so it cannot lock a row that has changed since.
	a.check("ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ; "+first, "ROLLBACK; BEGIN; 1")
	b.check("UPDATE accounts SET balance = 1 WHERE id = 1", "UPDATE 1")
	a.check("SELECT balance FROM accounts WHERE id = 1 FOR UPDATE", "40001")
}

func TestAdvisoryLocksExcludeOtherSessionsUntilReleased(t *testing.T) {
	w := newSnapshotWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.check("SELECT pg_advisory_lock(7), pg_try_advisory_lock(7), pg_try_advisory_lock_shared(8)", "|t|t")
	b.check("SELECT pg_try_advisory_lock(7), pg_try_advisory_lock(0, 7), pg_try_advisory_xact_lock_shared(8), pg_advisory_unlock(7)", "f|t|t|f")
	a.check("SELECT pg_advisory_unlock(7)", "t")
	b.check("SELECT pg_try_advisory_lock(7)", "f")
	a.check("SELECT pg_advisory_unlock(7), pg_advisory_unlock(7), pg_try_advisory_lock(8)", "t|f|t", "DISCARD ALL", "DISCARD ALL")
	b.check("SELECT pg_try_advisory_lock(7), pg_try_advisory_lock(8), pg_advisory_unlock_all()", "t|t|")

	// A commit that replays the statements does not take their advisory locks a second time.
	a.check("BEGIN; UPDATE accounts SET balance = balance + 1; SELECT pg_try_advisory_lock(9)", "BEGIN; UPDATE 2; t")
	b.check("UPDATE accounts SET balance = 0", "UPDATE 2")
	a.check("COMMIT; SELECT pg_advisory_unlock(9), pg_advisory_unlock(9)", "COMMIT; t|f")

	a.check("SELECT count(pg_try_advisory_lock(n)) FROM generate_series(1, 5000) n", "53200")
	a.Close(t.Context())
	b.check("SELECT pg_advisory_lock(1)", "")
}

func TestReplayHasTheInputsOfTheFirstRun(t *testing.T) {
	w := newSnapshotWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.succeed(`BEGIN; SET TIME ZONE 'Asia/Tokyo';
		UPDATE accounts SET balance = balance + 1 WHERE id = 1 RETURNING gen_random_uuid(), random(), statement_timestamp()::text,
			set_config('a.b', 'first', false), pg_try_advisory_lock(1);
		SET TIME ZONE 'UTC'; SET a.b = 'second'`)
	b.check("UPDATE accounts SET balance = 20 WHERE id = 1", "UPDATE 1")
	a.check("COMMIT; SHOW a.b; SELECT balance, pg_advisory_unlock(1), pg_advisory_unlock(1) FROM accounts WHERE id = 1", "COMMIT; second; 21|t|f")
}

func TestWorkersShareAQueue(t *testing.T) {
	w := newWorld(t)
	w.connect("shop").succeed("INSERT INTO accounts SELECT n, n::text, 0 FROM generate_series(3, 17) n")
	var taken sync.Map
	w.concurrently(3, func(c *client) {
		for range 5 {
			c.succeed("BEGIN")
			id := c.query("SELECT id FROM accounts WHERE balance = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")
			if _, twice := taken.LoadOrStore(id, true); twice {
				t.Errorf("two workers have got %s", id)
			}
			c.check("UPDATE accounts SET balance = 1 WHERE id = "+id+"; COMMIT", "UPDATE 1; COMMIT")
		}
	})
}

func TestLockDoesNotMoveASnapshot(t *testing.T) {
	w := newSnapshotWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	const read = "SELECT balance FROM accounts WHERE id = 1"
	a.check("BEGIN; SELECT count(*) FROM accounts", "BEGIN; 2")
	b.do("UPDATE accounts SET balance = 99 WHERE id = 1")
	a.check("SELECT pg_try_advisory_xact_lock(1); "+read, "t; 10", "UPDATE accounts SET balance = 1 WHERE id = 2; COMMIT", "40001")
}

func TestQueryOfADisconnectedClientFreesItsLocks(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Report = func(Report) {} })
	gone := w.connect("shop")
	gone.run("SELECT pg_advisory_lock(1)")
	conn := gone.PgConn()
	conn.Frontend().Send(&pgproto3.Query{String: endlessCTE + "SELECT count(*) FROM n"})
	must.Do(t, conn.Frontend().Flush())
	must.Do(t, conn.Conn().Close())
	w.connect("shop").run("SELECT pg_advisory_lock(1)")
}
