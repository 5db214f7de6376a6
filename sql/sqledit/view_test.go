package sqledit_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/table/value"
)

const priced = "CREATE TABLE t (id INT PRIMARY KEY, price DECIMAL); INSERT INTO t VALUES (1, 9.50), (2, 10.25), (3, 0.10)"

func TestViewsCanBeQueriedAndInvalidDefinitionsAreRefused(t *testing.T) {
	r := repotest.New(t)
	run(t, r, priced)
	steps{
		{"CREATE VIEW dear AS SELECT id, price * 2 AS twice FROM t WHERE price > 1 -- why", "CREATE VIEW dear 0-0"},
		{"SELECT * FROM Dear ORDER BY twice DESC", "2|20.50; 1|19.00"},
		{
			"CREATE VIEW whole (n, total) AS SELECT count(*), sum(twice) FROM dear; SELECT whole.total, n FROM whole",
			"39.50|2; CREATE VIEW whole 0-0",
		},
		{"WITH t(id, price) AS (VALUES (7, 7)) SELECT a.id FROM dear a JOIN dear b ON a.twice < b.twice", "1"},
		{"SELECT name, row_count FROM aergo_tables WHERE name NOT LIKE 'aergo%'", `"t"|3; "dear"|null; "whole"|null`},
		{"SELECT name, type FROM aergo_columns WHERE table_name = 'whole'", `"n"|"integer"; "total"|"decimal"`},
		{"DROP VIEW IF EXISTS cheap", "DROP VIEW cheap 0-0"},
		{"BEGIN; DROP VIEW whole; ROLLBACK; DELETE FROM t WHERE id NOT IN (SELECT id FROM dear)", "DELETE t 1-0"},

		{"CREATE VIEW DEAR AS SELECT 1", `error: line 1, column 1: relation "dear" already exists`},
		{"CREATE VIEW t AS SELECT 1", `error: line 1, column 1: relation "t" already exists`},
		{"CREATE VIEW aergo_log AS SELECT 1", "error: line 1, column 1: the name aergo_log is reserved for aergo's own tables"},
		{"CREATE VIEW v AS SELECT cost FROM t", `error: line 1, column 25: column "cost" does not exist`},
		{"CREATE VIEW v AS SELECT id, id FROM t", `error: line 1, column 1: column "id" specified more than once`},
		{"CREATE VIEW v AS SELECT :id", "error: line 1, column 25: parameter :id has no value"},
		{"CREATE TABLE dear (id INT PRIMARY KEY)", `error: line 1, column 1: relation "dear" already exists`},
		{"UPDATE dear SET twice = 1", `error: line 1, column 1: aergo does not support changing the view "dear"`},
		{"DROP VIEW t", `error: line 1, column 1: "t" is not of the kind view`},
	}.check(t, r)
}

func TestViewsOfThePast(t *testing.T) {
	r := repotest.New(t)
	run(t, r, priced+"; CREATE VIEW v AS SELECT sum(price) AS n FROM t; CREATE VIEW outer_v AS SELECT n FROM v")
	repotest.Commit(t, r, "first")
	steps{
		{"DELETE FROM t WHERE id = 1; CREATE OR REPLACE VIEW v AS SELECT count(*)::numeric AS n FROM t", "DELETE t 1-0; CREATE VIEW v 0-0"},
		{"SELECT a.n, b.n FROM outer_v a, outer_v AS OF 'HEAD' b", "2|19.85"},
		{"CREATE VIEW old AS SELECT count(*) FROM t AS OF 'HEAD'; SELECT * FROM old", "3; CREATE VIEW old 0-0"},
		{"SELECT n FROM aergo_log l, v(l.block)", "error: line 1, column 1: aergo does not support a revision that is computed, except for tables"},
	}.check(t, r)

	// A view is evaluated with the permissions of the caller that queries it.
	hidden := errors.New("not for this reader")
	only := repo.QueryView{MemoryBytes: 16 << 20, Resolve: func(_ context.Context, rev string) (string, error) {
		if rev != "" {
			return "", hidden
		}
		return "", nil
	}}
	if err := r.QueryWithin(t.Context(), only, repo.QueryRequest{SQL: "SELECT * FROM old"},
		func(repo.QueryRow) error { return nil }); !errors.Is(err, hidden) {
		t.Errorf("a view of a revision that is not to be read: %v", err)
	}
}

// TestViewsThatNoStatementMakes queries invalid views that CREATE VIEW would refuse, but that a merge or
// aergo put can produce.
func TestViewsThatNoStatementMakes(t *testing.T) {
	r := repotest.New(t)
	var ops []string
	put := func(name, definition string) {
		definition = builtin.StoredView{Query: definition, Dialect: builtin.AergoDialect}.Definition()
		ops = append(ops, fmt.Sprintf(`{"op":"put","table":"aergo.views","key":%q,"fields":{"definition":%q}}`, name, definition))
	}
	put("a", "SELECT * FROM b")
	put("b", "SELECT * FROM a")
	put("harm", "DELETE FROM t")
	put("deep0", "SELECT 1 AS n")
	put("wide0", "SELECT 1 AS n")
	for i := 1; i <= 16; i++ {
		put(fmt.Sprint("deep", i), fmt.Sprint("SELECT n FROM deep", i-1))
		put(fmt.Sprint("wide", i), fmt.Sprintf("SELECT x.n FROM wide%d x, wide%[1]d y", i-1))
	}
	repotest.Apply(t, r, ops...)

	for name, want := range map[string]string{
		"a": "view a would refer to itself", "harm": "view harm has an invalid query",
		"deep15": "1", "deep16": "more than 16 views are nested", "wide15": "the statement refers to views more than 1000 times",
	} {
		if got := run(t, r, "SELECT * FROM "+name); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestDefaultRevisionHoldsForTheLogAndOpensNoOther(t *testing.T) {
	r := repotest.New(t)
	run(t, r, priced)
	repotest.Commit(t, r, "first")
	run(t, r, "DELETE FROM t")
	repotest.Commit(t, r, "second")

	hidden := errors.New("not for this reader")
	only := repo.QueryView{MemoryBytes: 16 << 20, Resolve: func(_ context.Context, rev string) (string, error) {
		if rev != "HEAD~1" {
			return "", hidden
		}
		return rev, nil
	}}
	for _, dialect := range []string{builtin.PostgresDialect, builtin.AergoDialect} {
		var last string
		ask := func(sql, at string) error {
			return r.QueryWithin(t.Context(), only, repo.QueryRequest{SQL: sql, At: at, Dialect: dialect}, func(row repo.QueryRow) error {
				if row.Values != nil {
					last = string(value.AppendPlain(nil, row.Values[0]))
				}
				return nil
			})
		}
		must.Do(t, ask("SELECT message FROM aergo_log LIMIT 1", "HEAD~1"))
		if last != "first" {
			t.Errorf("%s: the log begins with %q", dialect, last)
		}
		for sql, at := range map[string]string{"SELECT * FROM t": "HEAD", "SELECT * FROM t AS OF 'HEAD'": "HEAD~1"} {
			if err := ask(sql, at); !errors.Is(err, hidden) {
				t.Errorf("%s: %s at %s: %v", dialect, sql, at, err)
			}
		}
	}
}
