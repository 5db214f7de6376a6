package sqlquery_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
)

const endless = "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT "

func TestStatementsThatAreRefused(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{"p": "id,n\n1,5\n"})
	for _, sql := range []string{
		"ATTACH 'file.db' AS x",
		"PRAGMA writable_schema = 1", "VACUUM INTO 'file.db'", "INSERT INTO p VALUES (2, 5)", "REPLACE INTO p VALUES (2, 5)",
		"UPDATE p SET n = 1", "DELETE FROM p", "CREATE TABLE q (a)",
		"CREATE VIRTUAL TABLE q USING fts5(a)", "DROP TABLE p", "ALTER TABLE p RENAME TO q",
		"BEGIN", "WITH x AS (SELECT 1) DELETE FROM p", "SELECT load_extension('x')", "SELECT * FROM sqlite_master", "SELECT * FROM sqlite_schema",
		"SELECT * FROM pragma_table_info('t0')", "SELECT * FROM temp.sqlite_master",
		"SELECT * FROM t0", "SELECT * FROM fsdir('/')", "SELECT readfile('/etc/passwd')",
		"SELECT writefile('x', 'y')", "SELECT ?", "SELECT :a", "SELECT $a",
		"SELECT * FROM p; DELETE FROM p", "SELECT n FROM p WHERE (DELETE FROM p)",
		"SELECT " + strings.Repeat("(", 10_000) + "1" + strings.Repeat(")", 10_000), "SELECT 1" + strings.Repeat(" + 1", 10_000),
		"SELECT 1 " + strings.Repeat("UNION SELECT 1 ", 5_000), strings.Repeat("SELECT * FROM (", 5_000),
		"SELECT 'a", "SELECT /* a", "SELECT \"a", "SELECT [a", "SELECT \x00", "SELECT 1e99999",
		strings.Repeat("WITH a AS (", 5_000), "SELECT " + strings.Repeat("-", 3) + "1", "SELECT x'0",
		"SELECT CASE", "SELECT a FROM", "SELECT \xff\xfe", "SELECT 1 FROM p AS OF", "SELECT",
	} {
		got := answer(t, r, "", sql)
		if !strings.HasPrefix(got, "error: ") {
			t.Errorf("%.80s answers %.80s", sql, got)
		}
	}
	if got := answer(t, r, "", "SELECT * FROM p"); got != "1|5" {
		t.Errorf("the table is %s now", got)
	}
}

// TestQueriesAreBounded checks that limits stop queries that would otherwise run forever or exhaust memory.
func TestQueriesAreBounded(t *testing.T) {
	none := func(sqlquery.Row) error { return nil }
	for _, sql := range []string{
		"SELECT length(zeroblob(5000000))",
		"SELECT length(group_concat(hex(zeroblob(1000)))) FROM (" + endless + "x FROM c LIMIT 100000)",
		endless + "count(DISTINCT hex(zeroblob(1000)) || x) FROM c",
		endless + "x FROM c ORDER BY hex(zeroblob(100)), x",
		"WITH RECURSIVE c(x) AS (SELECT 3.5 UNION ALL SELECT x * x FROM c) SELECT max(x) FROM c",
	} {
		err := sqlquery.QueryWithin(t.Context(), 16<<20, 1<<20, sql, none)
		if !errors.Is(err, sqlquery.ErrLimit) && !errors.Is(err, sqlquery.ErrStatement) {
			t.Errorf("%s: %v", sql, err)
		}
	}
	for _, sql := range []string{endless + "count(*) FROM c", endless + "x FROM c ORDER BY x", endless + "x FROM c WHERE x < 0"} {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		if err := sqlquery.QueryWithin(ctx, 256<<20, 1<<20, sql, none); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: %v", sql, err)
		}
		cancel()
	}
	enough, n := errors.New("enough"), 0
	err := sqlquery.QueryWithin(t.Context(), 16<<20, 1<<20, endless+"x FROM c", func(sqlquery.Row) error {
		n++
		if n == 5_000 {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) || n != 5_000 {
		t.Errorf("%v after %d rows", err, n)
	}
}

// countdownContext is a context that reports cancellation after a given number of calls to Err.
type countdownContext struct {
	context.Context
	left *atomic.Int64
}

func (c countdownContext) Err() error {
	if c.left.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

// TestQueryEndsWithItsContextAtAnyMoment cancels a query while SQLite starts, prepares it and runs it. The
// error must always be the context's, because callers use it to distinguish a timeout from a failure.
func TestQueryEndsWithItsContextAtAnyMoment(t *testing.T) {
	for asked := range int64(20) {
		ctx := countdownContext{t.Context(), new(atomic.Int64)}
		ctx.left.Store(asked)
		err := sqlquery.QueryWithin(ctx, 16<<20, 1<<20, endless+"count(*) FROM c", func(sqlquery.Row) error { return nil })
		if !errors.Is(err, context.Canceled) {
			t.Errorf("after %d looks at the context: %v", asked, err)
		}
	}
}

// TestNonsenseIsAnError runs random sequences of SQL tokens. Each must either succeed or fail with a
// dialect.Error.
func TestNonsenseIsAnError(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{"p": "id,n\n1,5\n"})
	words := strings.Fields(`SELECT SELECT FROM FROM WHERE GROUP BY ORDER p p p id id n n n * + - / % = < ( ( ( ) ) ) , , . AS OF 'v1' 'a' 1 2.5 -1 NULL NOT IN LIKE
		BETWEEN AND OR CASE WHEN THEN ELSE END CAST( INTEGER sum( count(*) max( JOIN ON USING UNION ALL VALUES
		WITH LIMIT OVER DISTINCT IS EXISTS ; x'00' "id" COLLATE json_each( aergo_log`)
	rng := random.New(t)
	answered := 0
	for range 3_000 {
		text := []string{"SELECT"}
		for range 1 + rng.IntN(8) {
			text = append(text, words[rng.IntN(len(words))])
		}
		sql := strings.Join(text, " ")
		err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, Dialect: "aergo"}, func(repo.QueryRow) error { return nil })
		if err == nil {
			answered++
		} else if e := new(dialect.Error); !errors.As(err, &e) {
			t.Errorf("%s: %v", sql, err)
		}
	}
	if answered < 20 {
		t.Errorf("%d are queries only", answered)
	}
}
