package postgres

import (
	"testing"

	"aergo/internal/test/must"
)

const mixedHalf = "SELECT iif(true, 7, 0) / 2"

func TestOldRepositoryAnswersMixedStatementsByAergosRules(t *testing.T) {
	c := newOldWorld(t).connect("shop")
	c.do(animals)
	c.check(mixedHalf, "3.5", "SELECT 7 / 2", "3",
		"SELECT id FROM t WHERE ifnull(name, '') LIKE 'RED%'", "1",
		"SELECT id / 2 FROM t WHERE name GLOB 'R*'", "0.5", "SELECT id / 2 FROM t WHERE name MATCH 'fox'", "0.5",
		"SELECT ifnull(id, 0) FROM t LIMIT 1, 1", "2",
		"WITH total(match) AS (SELECT 7) SELECT match / 2 FROM total", "3",
		"UPDATE t SET price = ifnull(id, 0) / 2 WHERE id = 1 RETURNING price", "0.5",
		"INSERT OR IGNORE INTO t (id, price) VALUES (1, 0), (4, 7 / 2); SELECT price FROM t WHERE id = 4", "INSERT 0 1; 3.5",
		"BEGIN; REPLACE INTO t (id) VALUES (4); ROLLBACK; SELECT price FROM t WHERE id = 4", "BEGIN; INSERT 0 1; ROLLBACK; 3.5",
		"CREATE VIEW v AS "+mixedHalf+" AS n; SELECT n FROM v", "CREATE VIEW; 3.5",
		"BEGIN; DECLARE c CURSOR FOR "+mixedHalf+"; FETCH c; COMMIT", "BEGIN; DECLARE CURSOR; 3.5; COMMIT",
		"PREPARE p AS SELECT ifnull(id, 0) / 2 FROM t WHERE id = $1; EXECUTE p(3)", "PREPARE; 1.5",
		"BEGIN READ ONLY; REPLACE INTO t (id) VALUES (4)", "25006", "ROLLBACK", "ROLLBACK")
	c.do("EXPLAIN UPDATE t SET price = ifnull(price, 0)")

	var half float64
	must.Do(t, c.QueryRow(t.Context(), "SELECT ifnull(id, 0) / 2 FROM t WHERE id = $1", 1).Scan(&half))
	if half != 0.5 {
		t.Errorf("with a parameter: got %v, want 0.5", half)
	}
}

func TestMixedStatementKeepsWhatOnlyPostgresHas(t *testing.T) {
	c := newOldWorld(t).connect("shop")
	c.do("CREATE TABLE shops (id int PRIMARY KEY, zip varchar(5) CHECK (zip ~ '^[0-9]+')); CREATE TEMP TABLE accounts (id int)")
	c.check("INSERT INTO shops VALUES (1, ifnull(NULL, '1234567'))", "22001", "INSERT OR REPLACE INTO shops VALUES (1, 'x')", "23514",
		"SELECT total(n) FROM generate_series(1, 3) n", "6", "SELECT total(id) FROM accounts", "0")
}

func TestOnlyItsOwnSettingChangesTheMixedDialect(t *testing.T) {
	w := newOldWorld(t)
	w.connect("shop").check("SET aergo.mixed_dialect = postgres", "SET", mixedHalf, "3", "SET aergo.mixed_dialect = other", "22023",
		"ALTER DATABASE shop SET default_transaction_isolation = serializable", "ALTER DATABASE")
	w.connect("shop").check(mixedHalf, "3.5", "ALTER DATABASE shop SET aergo.mixed_dialect = postgres", "ALTER DATABASE")
	w.connect("shop").check(mixedHalf, "3", "SHOW transaction_isolation", "serializable")
}

func TestMixedChangesLoseNoUpdate(t *testing.T) {
	const double = "UPDATE accounts SET balance = ifnull(balance, 0) * 2 WHERE id = 1"
	w := newOldWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.do("BEGIN; " + double)
	b.do(double)
	a.check("COMMIT", "COMMIT", "SELECT balance FROM accounts WHERE id = 1", "40")

	a.do("BEGIN; SELECT total(balance) FROM accounts; " + double)
	b.do(double)
	a.check("COMMIT", "40001")

	a.do("BEGIN ISOLATION LEVEL READ COMMITTED; " + double)
	b.do("BEGIN ISOLATION LEVEL READ COMMITTED")
	answer := w.startWaiting(b, double+" RETURNING balance")
	a.do("COMMIT")
	if got := <-answer; got != "320" {
		t.Errorf("after the wait: got %s, want 320", got)
	}
}

func TestMixedChangesCannotBreakAConstraintTogether(t *testing.T) {
	w := newOldWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.do(meetingTables)
	a.do("BEGIN; INSERT OR IGNORE INTO t (id, mail) VALUES (3, 'x')")
	b.do("INSERT OR IGNORE INTO t (id, mail) VALUES (4, 'X')")
	a.check("COMMIT", "23505")
}
