package postgres

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestTemporaryTablesGiveTheAnswersOfPostgres(t *testing.T) {
	newWorld(t).connect("shop").replay("testdata/temporary.txt")
}

func TestTemporaryTableBelongsToItsConnection(t *testing.T) {
	w := newWorld(t)
	c, past := w.connect("shop"), w.connect("shop@HEAD")
	c.do("CREATE TEMP TABLE accounts (id int)")
	_, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader("7\n"), "COPY accounts FROM STDIN")
	must.Do(t, err)
	c.check("TABLE accounts", "7")
	past.check("CREATE TEMP TABLE t AS SELECT id FROM accounts; INSERT INTO t SELECT 3; TABLE t", "SELECT 2; INSERT 0 1; 1; 2; 3")
	c.check("TABLE t", "42P01", "DISCARD ALL", "DISCARD ALL", "SELECT id FROM accounts", "1; 2")
	if w.pending() > 0 {
		t.Error("the repository has changed")
	}
}

func TestReplayWritesTemporaryRowsOnce(t *testing.T) {
	for column, want := range map[string]string{"id": "COMMIT; 1", "balance": "40001"} {
		w := newWorld(t)
		c := w.connect("shop")
		c.do("CREATE TEMP TABLE t (id serial, n numeric)", "BEGIN ISOLATION LEVEL SERIALIZABLE",
			"INSERT INTO t (n) SELECT "+column+" FROM accounts WHERE id = 1", "UPDATE accounts SET balance = n FROM t WHERE accounts.id = 2")
		w.checkNative("UPDATE accounts SET balance = 99 WHERE id = 1", "")
		c.check("COMMIT; SELECT count(*) FROM t", want)
	}
}

func TestTemporaryTablesRefuseWhatTheyLack(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TEMP TABLE t (id int PRIMARY KEY, s text); CREATE INDEX i ON t (s); CREATE UNIQUE INDEX ON accounts (lower(owner))")
	for _, sql := range []string{
		"CREATE VIEW v AS TABLE t", "DROP TABLE t, accounts", "DO $$ BEGIN DROP TABLE t; END $$", "ALTER TABLE t DROP s", "DROP INDEX i",
		"ALTER TABLE t RENAME TO u", "CREATE TEMP TABLE u (id int REFERENCES t)", "CREATE UNIQUE INDEX ON t (lower(s))",
		"CREATE TEMP TABLE u (id int GENERATED ALWAYS AS IDENTITY (START 5))", "CREATE TEMP TABLE u (LIKE accounts INCLUDING ALL)",
		"EXPLAIN DELETE FROM t", "SELECT * FROM t AS OF 'HEAD'",
	} {
		c.check(sql, "0A000")
	}
	c.check("INSERT INTO t SELECT n, repeat('x', 1000000) FROM generate_series(1, 70) n", "54000", "SELECT count(*) FROM t", "0")
	for i := range 255 {
		c.do(fmt.Sprintf("CREATE TEMP TABLE t%d ()", i))
	}
	c.check("CREATE TEMP TABLE u ()", "54000")
}
