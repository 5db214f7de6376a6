package sqledit_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// run executes a script and returns its result rows, with | between values, followed by the effect of each
// change, all joined by "; ". If the script fails, run returns "error: " and the message.
func run(t testing.TB, r repo.API, sql string) string {
	t.Helper()
	var lines []string
	done, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: sql}, func(row repo.QueryRow) error {
		if row.Columns != nil {
			return nil
		}
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		lines = append(lines, strings.Join(cells, "|"))
		return nil
	})
	if err != nil {
		return "error: " + err.Error()
	}
	for _, e := range done.Effects {
		lines = append(lines, fmt.Sprintf("%s %s %d-%d", e.Statement, e.Table, e.Rows, e.Unchanged))
	}
	return strings.Join(lines, "; ")
}

type steps [][2]string

func (all steps) check(t *testing.T, r repo.API) {
	t.Helper()
	for _, c := range all {
		if got := run(t, r, c[0]); got != c[1] {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func pending(t *testing.T, r repo.API) uint64 {
	t.Helper()
	s, err := r.Status(t.Context())
	must.Do(t, err)
	return s.Pending
}

const stock = `CREATE TABLE stock (id TEXT PRIMARY KEY, n INTEGER, price DECIMAL(10,2), note TEXT, sold BOOL, tags INTEGER[])`

func TestInsertUpdateAndDeleteChangeAndCountRows(t *testing.T) {
	r := repotest.New(t)
	steps{
		{stock, "CREATE TABLE stock 0-0"},
		{"INSERT INTO stock VALUES ('a', 5, 1.10, 'first', true, NULL), ('b', '7', 2, NULL, false, '{1,2}')", "INSERT stock 2-0"},
		{"INSERT INTO stock (n, id) VALUES (1, 'c')", "INSERT stock 1-0"},
		{"SELECT * FROM stock", `"a"|5|1.10|"first"|true|null; "b"|7|2.00|null|false|[1,2]; "c"|1|null|null|null|null`},
		{"UPDATE stock SET n = n + 5, note = upper(note) WHERE id < 'c'", "UPDATE stock 2-0"},
		{
			"UPDATE stock SET price = price * 2 WHERE price > 1.5; SELECT id, n, price, note FROM stock",
			`"a"|10|1.10|"FIRST"; "b"|12|4.00|null; "c"|1|null|null; UPDATE stock 1-0`,
		},
		{"UPDATE stock SET n = n, note = 'FIRST' WHERE id = 'a'", "UPDATE stock 1-1"},
		{"UPDATE stock SET (n, price) = (0, 3) WHERE id = 'c'", "UPDATE stock 1-0"},
		{"UPDATE stock SET note = NULL WHERE id = 'a'; SELECT count(note) FROM stock", "0; UPDATE stock 1-0"},
		{"UPDATE stock SET id = 'd', n = n + 1 WHERE id = 'c'; SELECT id, n, price FROM stock WHERE id >= 'c'", `"d"|1|3.00; UPDATE stock 1-0`},
		{"DELETE FROM stock WHERE n = 1; SELECT count(*) FROM stock", "2; DELETE stock 1-0"},
		{
			"CREATE TABLE old (id TEXT PRIMARY KEY, n DECIMAL(4,1)); INSERT INTO old SELECT id, n / 4.0 FROM STOCK; SELECT * FROM old",
			`"a"|2.5; "b"|3.0; CREATE TABLE old 0-0; INSERT old 2-0`,
		},
		{
			"UPDATE stock SET n = stock.n + o.n FROM old o WHERE o.id = stock.id AND o.n = 3; SELECT n FROM stock WHERE id = 'b'",
			"15; UPDATE stock 1-0",
		},
	}.check(t, r)
}

func TestInsertHandlesExistingRows(t *testing.T) {
	r := repotest.New(t)
	steps{
		{stock, "CREATE TABLE stock 0-0"},
		{"INSERT INTO stock (id, n) VALUES ('a', 5)", "INSERT stock 1-0"},
		{"INSERT INTO stock (id, n) VALUES ('b', 1), ('a', 5)", `error: line 1, column 1: duplicate key value violates unique constraint "stock_pkey": Key (id)=(a) already exists`},
		{"SELECT count(*) FROM stock", "1"},
		{"INSERT OR IGNORE INTO stock (id, n) VALUES ('a', 9), ('b', 1), ('b', 2)", "INSERT stock 1-0"},
		{"INSERT INTO stock (id, n) VALUES ('a', 9) ON CONFLICT DO NOTHING", "INSERT stock 0-0"},
		{
			"INSERT INTO stock (id, n) VALUES ('a', 2), ('c', 7) ON CONFLICT (id) DO UPDATE SET n = stock.n + excluded.n, note = 'again'",
			"INSERT stock 2-0",
		},
		{
			"INSERT INTO stock (id, n) SELECT id, 100 FROM stock WHERE true ON CONFLICT (id) DO UPDATE SET n = excluded.n WHERE stock.n < 5",
			"INSERT stock 1-0",
		},
		{"SELECT id, n, note FROM stock", `"a"|7|"again"; "b"|100|null; "c"|7|null`},
		{"REPLACE INTO stock (id, price) VALUES ('a', 1)", "INSERT stock 1-0"},
		{"SELECT id, n, price, note FROM stock WHERE id = 'a'", `"a"|null|1.00|null`},
	}.check(t, r)
}

// TestDefaultsApplyToOmittedColumnsButNotToExplicitNull creates rows in every way that a statement can. A
// default applies only to a column that the statement omits, not to an explicit NULL.
func TestDefaultsApplyToOmittedColumnsButNotToExplicitNull(t *testing.T) {
	r := repotest.New(t)
	steps{
		{"CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER DEFAULT 7, s TEXT NOT NULL DEFAULT 'new')", "CREATE TABLE t 0-0"},
		{"INSERT INTO t (id, n) VALUES (1, NULL), (2, 1); INSERT INTO t (id) VALUES (3)", "INSERT t 2-0; INSERT t 1-0"},
		{"REPLACE INTO t (id) VALUES (2)", "INSERT t 1-0"},
		{
			"BEGIN; INSERT INTO t (id) VALUES (4), (5); INSERT INTO t (id, n) VALUES (6, NULL); DELETE FROM t WHERE id = 3; INSERT INTO t (id) VALUES (3); COMMIT", "INSERT t 2-0; INSERT t 1-0; DELETE t 1-0; INSERT t 1-0",
		},
		{"UPDATE t SET id = 10 WHERE id = 1", "UPDATE t 1-0"},
		{"SELECT * FROM t", `2|7|"new"; 3|7|"new"; 4|7|"new"; 5|7|"new"; 6|null|"new"; 10|null|"new"`},
		{"INSERT INTO t VALUES (7, 1, NULL)", `error: line 1, column 1: null value in column "s" of relation "t" violates not-null constraint: Failing row contains (7, 1, null)`},
	}.check(t, r)
	of := func(id int64, code table.Code) table.Spec {
		return table.Spec{Code: code, Table: "t", Key: []key.Component{key.Int(id)}}
	}
	_, err := r.Apply(t.Context(), "apply", [][]table.Spec{{of(20, table.Put), of(21, table.Insert), of(20, table.Del), of(20, table.Put)}})
	must.Do(t, err)
	steps{{"SELECT * FROM t WHERE id >= 20", `20|7|"new"; 21|7|"new"`}}.check(t, r)
}

// TestStatementsBecomeOperations checks the operations that statements turn into. Adding a constant to a
// number becomes an increment, which does not depend on the old value.
func TestStatementsBecomeOperations(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock+"; INSERT INTO stock (id, n, price) VALUES ('a', 5, 1.10), ('b', 7, 2)")
	before := pending(t, r)
	steps{
		{"EXPLAIN UPDATE stock SET n = n + 5", `1|"incr"|"stock"|"a"|"{\"n\":5}"; 1|"incr"|"stock"|"b"|"{\"n\":5}"`},
		{"EXPLAIN UPDATE stock SET n = (5 + n) - 2 * 3, price = price - 0.5 WHERE id = 'a'", `1|"incr"|"stock"|"a"|"{\"n\":-1,\"price\":-0.5}"`},
		{"EXPLAIN UPDATE stock SET n = n * 2 WHERE id = 'a'", `1|"put"|"stock"|"a"|"{\"n\":10}"`},
		{"EXPLAIN UPDATE stock SET n = n + n WHERE id = 'a'", `1|"put"|"stock"|"a"|"{\"n\":10}"`},
		{"EXPLAIN UPDATE stock SET n = n + price WHERE id = 'b'", `1|"put"|"stock"|"b"|"{\"n\":9}"`},
		{"EXPLAIN UPDATE stock SET n = n + (SELECT count(*) FROM stock) WHERE id = 'a'", `1|"put"|"stock"|"a"|"{\"n\":7}"`},
		{"EXPLAIN UPDATE stock SET n = 1, price = price + 1 WHERE id = 'a'", `1|"put"|"stock"|"a"|"{\"n\":1}"; 1|"incr"|"stock"|"a"|"{\"price\":1}"`},
		{"EXPLAIN DELETE FROM stock WHERE n > 5", `1|"del"|"stock"|"b"|null`},
		{"EXPLAIN INSERT INTO stock (id, n) VALUES ('c', 1)", `1|"insert"|"stock"|"c"|"{\"n\":1}"`},
		{"SELECT id, n FROM stock", `"a"|5; "b"|7`},
	}.check(t, r)
	if now := pending(t, r); now != before {
		t.Errorf("EXPLAIN has added %d transactions", now-before)
	}
}

func TestTransactionsCommitOrRollBackAsAWhole(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock+"; INSERT INTO stock (id, n) VALUES ('a', 5), ('b', 7)")
	before := pending(t, r)
	steps{
		{
			"BEGIN; UPDATE stock SET n = n - 2 WHERE id = 'a'; UPDATE stock SET n = n + 2 WHERE id = 'b'; SELECT n FROM stock; COMMIT",
			"3; 9; UPDATE stock 1-0; UPDATE stock 1-0",
		},
		{"BEGIN; DELETE FROM stock; SELECT count(*) FROM stock; ROLLBACK; SELECT count(*) FROM stock", "0; 2"},
	}.check(t, r)
	if now := pending(t, r) - before; now != 1 {
		t.Errorf("%d transactions, want 1", now)
	}

	steps{
		{
			"BEGIN; INSERT INTO stock (id) VALUES ('x'); UPDATE stock SET n = 1 WHERE id = 'x'",
			"error: line 1, column 45: the transaction was left open",
		},
		{"COMMIT", "error: line 1, column 1: there is no transaction for COMMIT to end"},
		{"BEGIN; BEGIN", "error: line 1, column 8: a transaction is already in progress"},
		{
			"BEGIN; CREATE TABLE q (id INTEGER PRIMARY KEY); INSERT INTO q VALUES (1), (2); COMMIT; SELECT * FROM q",
			"1; 2; CREATE TABLE q 0-0; INSERT q 2-0",
		},
		{
			"BEGIN; INSERT INTO q VALUES (3); CREATE TABLE w (id INTEGER PRIMARY KEY, q INTEGER REFERENCES q); INSERT INTO w VALUES (1, 3); COMMIT; SELECT * FROM w", "1|3; INSERT q 1-0; CREATE TABLE w 0-0; INSERT w 1-0",
		},
		{"UPDATE stock SET n = 0; UPDATE stock SET nn = 1", `error: line 1, column 25: column "nn" of relation "stock" does not exist`},
		{"SELECT id, n FROM stock", `"a"|3; "b"|9`},
	}.check(t, r)
}

// TestTransactionsInParts continues an open transaction in later requests, as a shell does.
func TestTransactionsInParts(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock+"; INSERT INTO stock (id, n) VALUES ('a', 5)")
	before := pending(t, r)
	var rows int
	ask := func(req repo.ExecuteRequest) repo.ExecuteResult {
		t.Helper()
		rows = 0
		done, err := r.Execute(t.Context(), req, func(row repo.QueryRow) error {
			if row.Columns == nil {
				rows++
			}
			return nil
		})
		must.Do(t, err)
		return done
	}
	const open = "BEGIN; INSERT INTO stock (id) VALUES ('b'); SELECT 1;"
	if done := ask(repo.ExecuteRequest{
		Before: open, SQL: "UPDATE stock SET n = 1; SELECT * FROM stock", DryRun: true,
	}); len(done.Effects) != 1 || done.Effects[0].Rows != 2 || rows != 2 {
		t.Errorf("%+v, %d rows", done, rows)
	}
	if now := pending(t, r); now != before {
		t.Errorf("%d transactions more", now-before)
	}
	if done := ask(repo.ExecuteRequest{Before: open, SQL: "COMMIT"}); len(done.Effects) != 0 || done.Transactions != 1 {
		t.Errorf("%+v", done)
	}
	steps{{"SELECT id, n FROM stock", `"a"|5; "b"|null`}}.check(t, r)
}

// TestMergeSumsUpdatesOfTwoBranches checks that a merge sums the changes of two branches that subtract from
// and add to the same number.
func TestMergeSumsUpdatesOfTwoBranches(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock+"; INSERT INTO stock (id, n) VALUES ('a', 10)")
	repotest.Commit(t, r, "stock")
	_, err := r.CheckoutNew(t.Context(), "shop", "")
	must.Do(t, err)
	run(t, r, "UPDATE stock SET n = n - 3")
	repotest.Commit(t, r, "sold")
	_, err = r.Checkout(t.Context(), "master")
	must.Do(t, err)
	run(t, r, "INSERT INTO stock (id, n) VALUES ('a', 20) ON CONFLICT (id) DO UPDATE SET n = stock.n + excluded.n")
	repotest.Commit(t, r, "bought")
	merged, err := r.Merge(t.Context(), repo.MergeRequest{Source: "shop"})
	must.Do(t, err)
	if got := run(t, r, "SELECT n FROM stock"); got != "27" {
		t.Errorf("%s after %+v", got, merged)
	}
}

func TestCreateAlterAndDropChangeTableDefinitions(t *testing.T) {
	r := repotest.New(t)
	steps{
		{"CREATE TABLE t (id INTEGER NOT NULL, day DATE, PRIMARY KEY (id))", "CREATE TABLE t 0-0"},
		{"CREATE TABLE T (id INTEGER PRIMARY KEY)", `error: line 1, column 1: relation "t" already exists`},
		{"CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (1, '2026-01-31')", "CREATE TABLE t 0-0; INSERT t 1-0"},
		{"ALTER TABLE t ADD COLUMN n INTEGER; UPDATE t SET n = 5", "ALTER TABLE t 0-0; UPDATE t 1-0"},
		{"ALTER TABLE t RENAME day TO date; ALTER TABLE t DROP n; SELECT * FROM t", `1|"2026-01-31"; ALTER TABLE t 0-0; ALTER TABLE t 0-0`},
		{"ALTER TABLE t ADD date TEXT", `error: line 1, column 1: column "date" of relation "t" already exists`},
		{"DROP TABLE t; SELECT name FROM aergo_tables", "DROP TABLE t 1-0"},
		{"SELECT * FROM t", `error: line 1, column 15: relation "t" does not exist`},
		{
			"CREATE TABLE t (id TEXT PRIMARY KEY, day TEXT); INSERT INTO t VALUES ('x', 'y'); SELECT * FROM t",
			`"x"|"y"; CREATE TABLE t 0-0; INSERT t 1-0`,
		},
		{"DROP TABLE IF EXISTS q", "DROP TABLE q 0-0"},
	}.check(t, r)
}

// TestQueriesBeforeChanges checks WITH clauses before INSERT, UPDATE and DELETE, and an UPDATE that sets
// several columns from one subquery.
func TestQueriesBeforeChanges(t *testing.T) {
	r := repotest.New(t)
	steps{
		{stock, "CREATE TABLE stock 0-0"},
		{
			"WITH new(id, n) AS (VALUES ('a', 1), ('b', 2)), more AS (SELECT 'c', 3) INSERT INTO stock (id, n) SELECT * FROM new UNION SELECT * FROM more", "INSERT stock 3-0",
		},
		{"WITH big AS (SELECT id, n * 10 AS n FROM stock) UPDATE stock SET n = big.n FROM big WHERE big.id = stock.id", "UPDATE stock 3-0"},
		{"WITH gone AS (SELECT 'b' AS id) DELETE FROM stock WHERE id IN (SELECT id FROM gone)", "DELETE stock 1-0"},
		{
			"WITH new AS (SELECT 'a' AS id) INSERT INTO stock (id) SELECT id FROM new WHERE true ON CONFLICT (id) DO UPDATE SET n = (SELECT count(*) FROM new)", "INSERT stock 1-0",
		},
		{
			"UPDATE stock SET (note, n) = (SELECT o.id, o.n + 1 FROM stock o WHERE o.id <> stock.id ORDER BY o.id LIMIT 1), price = 2",
			"UPDATE stock 2-0",
		},
		{"SELECT id, n, note, price FROM stock", `"a"|31|"c"|2.00; "c"|2|"a"|2.00`},
		{
			"WITH x AS (SELECT 1) COMMIT", "error: line 1, column 22: SELECT is missing before COMMIT",
		},
	}.check(t, r)
}

// TestReferencedTableIsDroppedLast checks that a referenced table can be dropped only after the other tables
// that refer to it.
func TestReferencedTableIsDroppedLast(t *testing.T) {
	r := repotest.New(t)
	steps{
		{
			"CREATE TABLE a (id INTEGER PRIMARY KEY, up INTEGER REFERENCES a); CREATE TABLE b (id INTEGER PRIMARY KEY, a INTEGER REFERENCES a)",
			"CREATE TABLE a 0-0; CREATE TABLE b 0-0",
		},
		{"INSERT INTO a VALUES (1, NULL); INSERT INTO b VALUES (1, NULL)", "INSERT a 1-0; INSERT b 1-0"},
		{"DROP TABLE a", "error: line 1, column 1: cannot drop table a because constraint b_a_fkey on table b depends on it"},
		{"DROP TABLE b; DROP TABLE a; SELECT count(*) FROM aergo_tables", "0; DROP TABLE b 1-0; DROP TABLE a 1-0"},
		{"CREATE TABLE a (id INTEGER PRIMARY KEY); INSERT INTO a VALUES (7); SELECT * FROM a", "7; CREATE TABLE a 0-0; INSERT a 1-0"},
	}.check(t, r)
	repotest.Commit(t, r, "again")
	repotest.Verify(t, r)
}

func TestStatementsThatAreRefused(t *testing.T) {
	r := repotest.New(t)
	run(t, r, stock+"; INSERT INTO stock (id, n) VALUES ('a', 5)")
	before := pending(t, r)
	steps{
		{"INSERT INTO nothing VALUES (1)", `error: line 1, column 1: relation "nothing" does not exist`},
		{"INSERT INTO stock (id, n) VALUES ('b')", "error: line 1, column 1: INSERT has more target columns than expressions"},
		{"INSERT INTO stock (n) VALUES (1)", `error: line 1, column 1: null value in column "id" of relation "stock" violates not-null constraint: Failing row contains (null, 1, null, null, null, null)`},
		{"INSERT INTO stock (id, n) VALUES ('b', 'many')", `error: line 1, column 1: invalid input syntax for type integer: "many"`},
		{"UPDATE stock SET n = 'many'", `error: line 1, column 1: invalid input syntax for type integer: "many"`},
		{"UPDATE stock SET n = 1, n = 2", `error: line 1, column 1: multiple assignments to same column "n"`},
		{"UPDATE stock AS OF 'v1' SET n = 1", "error: line 1, column 1: aergo does not support changing an earlier revision"},
		{"DELETE stock", "error: line 1, column 8: FROM is missing before stock"},
		{"CREATE TABLE q (id INTEGER PRIMARY KEY, n INTEGER CHECK (m > 0))", `error: line 1, column 58: column "m" does not exist`},
		{"CREATE TABLE q (id POINT PRIMARY KEY)", "error: line 1, column 1: aergo does not support the type point"},
		{"CREATE TRIGGER i ON stock (n)", "error: line 1, column 1: aergo does not support CREATE TRIGGER"},
	}.check(t, r)
	if now := pending(t, r); now != before {
		t.Errorf("%d transactions more", now-before)
	}
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: "DELETE FROM stock", At: "HEAD"}, nil)
	if !errors.Is(err, repo.ErrStatement) {
		t.Errorf("with a revision: %v", err)
	}
}

// TestLongValuesAreReadableInTheScriptThatWritesThem reads a long value, which is stored outside its row, in
// the same script that writes it.
func TestLongValuesAreReadableInTheScriptThatWritesThem(t *testing.T) {
	r := repotest.New(t)
	steps{
		{stock, "CREATE TABLE stock 0-0"},
		{
			"INSERT INTO stock (id, note) VALUES ('a', repeat('ab', 100000)); UPDATE stock SET n = length(note), price = 1; SELECT n, length(note), id FROM stock", `200000|200000|"a"; INSERT stock 1-0; UPDATE stock 1-0`,
		},
		{"UPDATE stock SET id = 'b'; SELECT id, length(note) FROM stock", `"b"|200000; UPDATE stock 1-0`},
	}.check(t, r)
}
