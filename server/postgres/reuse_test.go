package postgres

import (
	"context"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/server/postgres/database"
	"aergo/sql/sqledit"
	"aergo/table"
	"aergo/table/derived"
)

const threeTables = `CREATE TABLE a (id int PRIMARY KEY, n int); CREATE TABLE b (id int PRIMARY KEY, n int);
	CREATE TABLE notes (note text); INSERT INTO a VALUES (1, 1), (2, 2); INSERT INTO b VALUES (1, 1), (2, 2)`

func TestOpenedTablesFollowEachChange(t *testing.T) {
	const read = "SELECT * FROM a WHERE id = 1"
	w := newTill(t)
	c, other := w.client, w.connect("shop")
	c.run(threeTables)
	c.check(read, "1|1")

	other.run("UPDATE a SET n = 2")
	c.check(read, "1|2")
	other.run("ALTER TABLE a ADD x int DEFAULT 7")
	c.check(read, "1|2|7")
	_, err := w.openOther().Execute(t.Context(), repo.ExecuteRequest{SQL: "UPDATE a SET n = 3"}, nil)
	must.Do(t, err)
	c.check(read, "1|3|7")

	w.commit()
	c.run("SELECT aergo_branch('side')", "SELECT aergo_switch('side')", "UPDATE a SET n = 4")
	c.check(read, "1|4|7")
	c.run("SELECT aergo_switch('master')")
	c.check(read, "1|3|7")
	other.run("DROP TABLE a")
	c.check(read, "42P01")
}

func TestOpenedTablesFollowTheTransaction(t *testing.T) {
	const read = "SELECT * FROM a WHERE id = 1"
	c := newWorld(t).connect("shop")
	c.run(threeTables, "ALTER TABLE a RENAME TO first", "ALTER TABLE first RENAME TO c", "CREATE VIEW v AS SELECT n FROM c WHERE id = 1")
	c.check(
		"BEGIN; TABLE v; UPDATE c SET n = 5; TABLE v; ROLLBACK; TABLE v", "BEGIN; 1; UPDATE 2; 5; ROLLBACK; 1",
		"DROP VIEW v; ALTER TABLE c RENAME TO a", "DROP VIEW; ALTER TABLE",
		"BEGIN; "+read+"; ALTER TABLE a DROP n; "+read+"; ROLLBACK", "BEGIN; 1|1; ALTER TABLE; 1; ROLLBACK",
		"BEGIN; "+read+"; DROP TABLE a; CREATE SEQUENCE a; SELECT last_value FROM a; ROLLBACK",
		"BEGIN; 1|1; DROP TABLE; CREATE SEQUENCE; 1; ROLLBACK",
	)

	c.run("BEGIN")
	for i := range 10 {
		c.run(fmt.Sprintf("INSERT INTO notes VALUES ('%d')", i))
	}
	c.check("SELECT string_agg(note, '') FROM notes", "0123456789")
}

// beginSteps returns a transaction on threeTables, and a function that runs a step in it.
func beginSteps(t *testing.T) (*database.Transaction, func(stepFunc)) {
	w := newWorld(t)
	w.connect("shop").run(threeTables)
	db, err := w.localRepository().database("shop")
	must.Do(t, err)
	t.Cleanup(db.Close)
	tx, err := db.Begin(t.Context())
	must.Do(t, err)
	t.Cleanup(tx.Close)
	return tx, func(run stepFunc) { must.Do(t, tx.RunStep(t.Context(), sqledit.Step{Changes: true, Run: run})) }
}

func insertion(tableName string, id int64) table.Spec {
	return table.Spec{Code: table.Insert, Table: tableName, Key: []key.Component{key.Int(id)}, Whole: true}
}

func TestStepSeesUnhashedWritesButNotItsOwn(t *testing.T) {
	_, run := beginSteps(t)
	run(func(_ context.Context, w *sqledit.Workspace) error { return w.Write(insertion("a", 3)) })
	run(func(ctx context.Context, w *sqledit.Workspace) error {
		must.Do(t, w.Write(insertion("a", 4)))
		rows, err := w.Table(ctx, w.Source.Reader(), "a", "")
		must.Do(t, err)
		n, err := rows.Count(ctx, nil, nil)
		if n != 3 {
			t.Errorf("the step sees %d rows, want 3", n)
		}
		return err
	})
}

func TestWriteToOwnTableEndsReuse(t *testing.T) {
	_, run := beginSteps(t)
	for _, want := range []bool{true, false} {
		run(func(ctx context.Context, w *sqledit.Workspace) error {
			if got := w.IsKnownTable(ctx, "a"); got != want {
				t.Errorf("got %v, want %v", got, want)
			}
			if !want {
				return nil
			}
			return w.Write(insertion(derived.Table, 1))
		})
	}
}

func TestTakeBackKeepsEarlierRewrites(t *testing.T) {
	tx, run := beginSteps(t)
	run(func(_ context.Context, w *sqledit.Workspace) error {
		w.NoteRewrite(edit.Rewrite{Table: "a", Key: []key.Component{key.Int(1)}})
		return nil
	})
	attempt, err := tx.BeginAttempt(t.Context(), &sqledit.Step{})
	must.Do(t, err)
	run(func(_ context.Context, w *sqledit.Workspace) error { return w.Write(insertion("b", 3)) })
	must.Do(t, attempt.TakeBack())
	if keys := tx.WrittenKeys(); len(keys) != 1 {
		t.Errorf("got the keys %q, want only that of the rewrite", keys)
	}
}

func TestStatementThatRunsAgainKeepsUnhashedWrites(t *testing.T) {
	for _, before := range []string{
		"UPDATE a SET n = 9 WHERE id = 1",
		"UPDATE a SET n = 9 WHERE id = 1; SAVEPOINT s",
		"UPDATE a SET n = 9 WHERE id = 1; SAVEPOINT s; INSERT INTO a VALUES (3, 3); ROLLBACK TO s",
		"SAVEPOINT s; UPDATE a SET n = n + 8 WHERE id = 1; RELEASE s",
		"UPDATE a SET n = 9 WHERE id = 1; INSERT INTO notes SELECT 'x' FROM generate_series(1, 100)",
	} {
		w := newWorld(t)
		first, second := w.connect("shop"), w.connect("shop")
		first.run(threeTables, "BEGIN", "UPDATE b SET n = 5 WHERE id = 2")
		second.run("BEGIN", "INSERT INTO notes VALUES ('kept')", before)
		answer := w.startWaiting(second, "UPDATE b SET n = n * 10")
		first.run("COMMIT")
		if got := <-answer; got != "UPDATE 2" {
			t.Errorf("after %s: got %s", before, got)
		}
		second.check("SELECT sum(n) FROM b; COMMIT", "60; COMMIT")
		first.check("SELECT sum(n) FROM a; SELECT sum(n) FROM b; SELECT count(*) FROM notes WHERE note = 'kept'", "11; 60; 1")
	}
}

func TestRolledBackWritesAreNotRepeated(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run(threeTables, "CREATE VIEW v AS TABLE a", "BEGIN", "INSERT INTO a VALUES (3, 3)")
	c.run("SAVEPOINT s", "INSERT INTO a VALUES (4, 4)", "ROLLBACK TO s")
	c.check("SELECT count(*) FROM v", "3")
}

func TestUnhashedWritesFollowOtherCommits(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.run(threeTables, "CREATE VIEW v AS TABLE a", "BEGIN", "INSERT INTO a VALUES (3, 3)")
	w.connect("shop").run("INSERT INTO a VALUES (4, 4)")
	c.check("SELECT count(*) FROM v", "4")
}

func TestPreparedTreeFindsItsTablesAgain(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run(threeTables, "PREPARE p AS SELECT count(*) FROM a")
	c.check("EXECUTE p", "2", "EXECUTE p", "2",
		"CREATE TEMP TABLE a (id int)", "CREATE TABLE", "EXECUTE p", "0", "DROP TABLE a", "DROP TABLE", "EXECUTE p", "2")
}

// BenchmarkTransaction runs the transaction of pgbench.
func BenchmarkTransaction(b *testing.B) {
	const rows = 20_000
	c := newWorld(b).connect("shop")
	c.run(threeTables, fmt.Sprintf("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, %d), 0", rows))
	for i := 0; b.Loop(); i++ {
		where := fmt.Sprintf(" WHERE id = %d", 1+i*7919%rows)
		c.run("BEGIN", "UPDATE t SET n = n + 1"+where, "SELECT n FROM t"+where, "UPDATE a SET n = n + 1 WHERE id = 1",
			"UPDATE b SET n = n + 1 WHERE id = 1", "INSERT INTO notes VALUES ('paid')", "COMMIT")
	}
}
