package postgres

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
)

func TestChangesBecomePending(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.check("UPDATE accounts SET balance = balance + 1", "UPDATE 2")
	if n := w.pending(); n != 1 {
		t.Errorf("%d transactions are pending for one statement", n)
	}

	c.check(
		"BEGIN; INSERT INTO accounts VALUES (3, 'Cy', 1); UPDATE accounts SET owner = 'Cyd', balance = balance * 2 WHERE id = 3",
		"BEGIN; INSERT 0 1; UPDATE 1",
		"DELETE FROM accounts WHERE id = 1; SELECT * FROM accounts; COMMIT", "DELETE 1; 2|Bo|6.50; 3|Cyd|2; COMMIT",
		"INSERT INTO accounts VALUES (4, 'Di', 1); SELECT nothing FROM accounts", "42703",
		"INSERT INTO accounts VALUES (2, 'Di', 1) ON CONFLICT DO NOTHING", "INSERT 0 0",
		"EXPLAIN DELETE FROM accounts WHERE id = 2", "1|del|accounts|2|NULL",
		"SELECT id FROM accounts", "2; 3",
		"SELECT count(*) FROM aergo_diff WHERE kind = 'removed' AND field = 'owner'", "1",
	)
	if n := w.pending(); n != 2 {
		t.Errorf("%d transactions are pending behind BEGIN and COMMIT", n)
	}
}

func TestTransactionSeesOneStateAndHoldsNoLock(t *testing.T) {
	w := newSnapshotWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.check("BEGIN; UPDATE accounts SET balance = 7 WHERE id = 1; SELECT count(*) FROM accounts AS OF 'master'", "BEGIN; UPDATE 1; 2")
	b.check("INSERT INTO accounts VALUES (3, 'Cy', 1); SELECT sum(balance) FROM accounts", "INSERT 0 1; 16.50")
	w.commit()
	a.check("SELECT sum(balance) FROM accounts; SELECT count(*) FROM accounts AS OF 'master'; COMMIT", "12.50; 2; COMMIT")
	b.check("SELECT sum(balance) FROM accounts", "13.50")
}

func TestConcurrentTransactionsCommitOrConflict(t *testing.T) {
	w := newSnapshotWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	for _, c := range []struct{ first, between, end, balance string }{
		{"UPDATE accounts SET balance = balance + 1 WHERE id = 1", "balance + 2", "COMMIT", "13"},
		{"UPDATE accounts SET balance = balance * 2 WHERE id = 1", "balance + 2", "COMMIT", "24"},
		{"SELECT balance FROM accounts WHERE id = 1; UPDATE accounts SET balance = 11 WHERE id = 1", "balance + 2", "40001", "12"},
		{"UPDATE accounts SET balance = balance - 10 WHERE id = 1 AND balance >= 10", "9", "40001", "9"},
		{"UPDATE accounts SET balance = balance - 10 WHERE id = 1", "9", "23514", "9"},
		{"SELECT balance FROM accounts; UPDATE accounts SET balance = 1 WHERE id = 2", "9", "COMMIT", "9"},
		{
			"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT balance FROM accounts; UPDATE accounts SET balance = 2 WHERE id = 2",
			"9", "40001", "9",
		},
		{"UPDATE accounts SET balance = 1 WHERE id = 1; SAVEPOINT s; TABLE accounts; ROLLBACK TO s", "9", "40001", "9"},
	} {
		b.check("UPDATE accounts SET balance = 10 WHERE id = 1", "UPDATE 1")
		a.query("BEGIN; " + c.first)
		b.check("UPDATE accounts SET balance = "+c.between+" WHERE id = 1", "UPDATE 1")
		if end, balance := a.query("COMMIT"), a.query("SELECT balance FROM accounts WHERE id = 1"); end != c.end || balance != c.balance {
			t.Errorf("%s ends with %s and leaves %s", c.first, end, balance)
		}
	}
}

func TestRollbackToSavepointUndoesOnlyLaterWork(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"SAVEPOINT a", "25P01",
		"BEGIN; SAVEPOINT a; DELETE FROM accounts; ROLLBACK TO a; UPDATE accounts SET balance = 1; SAVEPOINT b",
		"BEGIN; SAVEPOINT; DELETE 2; ROLLBACK; UPDATE 2; SAVEPOINT",
		"INSERT INTO accounts VALUES (3, 'Cy', 1), (1, 'Di', 1)", "23505",
		"SELECT 1", "25P02",
		"ROLLBACK TO SAVEPOINT c", "3B001",
		`ROLLBACK TO "b"; INSERT INTO accounts VALUES (4, 'Di', 1); SAVEPOINT c; DELETE FROM accounts WHERE id = 1; RELEASE b`,
		"ROLLBACK; INSERT 0 1; SAVEPOINT; DELETE 1; RELEASE",
		"SAVEPOINT d; CREATE TABLE gone (id INT PRIMARY KEY); ROLLBACK TO d; COMMIT", "SAVEPOINT; CREATE TABLE; ROLLBACK; COMMIT",
		"SELECT id, balance FROM accounts; SELECT name FROM aergo_tables", "2|1; 4|1; accounts",
		"BEGIN; DELETE FROM accounts; SELECT x", "42703",
		"COMMIT; SELECT count(*) FROM accounts", "ROLLBACK; 2",
		"BEGIN; DECLARE a CURSOR FOR SELECT 1; SAVEPOINT s; DECLARE b CURSOR FOR SELECT 2; ROLLBACK TO s; FETCH a",
		"BEGIN; DECLARE CURSOR; SAVEPOINT; DECLARE CURSOR; ROLLBACK; 1",
		"FETCH b", "34000",
	)
}

func TestTablesChangeInATransaction(t *testing.T) {
	c := newWorld(t).connect("shop")
	long := strings.Repeat("long ", 200_000)
	c.check(
		"BEGIN; DROP TABLE accounts; CREATE TABLE accounts (id INT PRIMARY KEY, note TEXT)", "BEGIN; DROP TABLE; CREATE TABLE",
		"INSERT INTO accounts VALUES (1, '"+long+"'); ALTER TABLE accounts ADD n INT; UPDATE accounts SET n = length(note)",
		"INSERT 0 1; ALTER TABLE; UPDATE 1",
		"SELECT column_name FROM information_schema.columns WHERE table_name = 'accounts' ORDER BY ordinal_position", "id; note; n",
		"COMMIT; SELECT id, length(note), n FROM accounts", "COMMIT; 1|1000000|1000000",
	)
}

func TestRevisionsAsDatabases(t *testing.T) {
	w := newWorld(t)
	_, err := w.repo.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	_, err = w.repo.CreateBranch(t.Context(), "team/fees", "")
	must.Do(t, err)
	w.connect("shop/master").check("DELETE FROM accounts WHERE id = 1", "DELETE 1")
	w.commit()

	for _, name := range []string{"shop@v1", "shop/team/fees", "shop@HEAD~1"} {
		w.connect(name).check(
			"SELECT count(*) FROM accounts; SELECT count(*) FROM accounts AS OF 'HEAD'; SELECT max(height) FROM aergo_log", "2; 2; 1",
			"SELECT count(*) FROM accounts AS OF '2999-01-01'", "2",
			"SHOW transaction_read_only", "on",
			"DELETE FROM accounts", "25006",
		)
	}

	c := w.connect("shop")
	c.check("BEGIN READ ONLY; DELETE FROM accounts", "25006", "ROLLBACK; BEGIN; DELETE FROM accounts", "ROLLBACK; BEGIN; DELETE 1")
	_, err = w.repo.Checkout(t.Context(), "team/fees")
	must.Do(t, err)
	c.check("COMMIT", "COMMIT", "SELECT count(*) FROM accounts", "0")
	w.connect("shop").check("SELECT count(*) FROM accounts", "2")
}

func TestLargeTransactionIsStoredRowByRow(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.check("BEGIN; CREATE TABLE t (id INT PRIMARY KEY, x TEXT); WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300) "+
		"INSERT INTO t SELECT i, printf('%02000d', i) FROM n; COMMIT", "BEGIN; CREATE TABLE; INSERT 0 300; COMMIT")
	if n := w.pending(); n <= 300 {
		t.Errorf("%d transactions are pending for a table and 300 rows", n)
	}
	if _, err := w.repo.Commit(t.Context(), repo.CommitRequest{Message: "many"}); err != nil {
		t.Error(err)
	}
}
