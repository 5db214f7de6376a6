package pgquery

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	musttest "aergo/internal/test/must"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

func TestAnswersAreThoseOfPostgres(t *testing.T) {
	s := newStore(t)
	text, err := os.ReadFile("testdata/queries.txt")
	musttest.Do(t, err)
	for _, block := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		sql, want, _ := strings.Cut(block, "\n> ")
		t.Run("", func(t *testing.T) {
			if got := strings.Join(queryLines(t, sql, s.options()), "\n> "); got != want {
				t.Errorf("%s\n got\n> %s\nwant\n> %s", sql, got, want)
			}
		})
	}
}

func TestMissingFeaturesAreRefused(t *testing.T) {
	s := newStore(t)
	for _, sql := range []string{
		"SELECT x'00'", `SELECT 'a' COLLATE "de_DE"`, "SELECT ARRAY[ARRAY[1]]", "SELECT ('{}'::jsonb)[1:2]", "SELECT (ARRAY[1])[1:1][1]",
		"SELECT (SELECT sum((SELECT p.id))) FROM people p", "SELECT generate_series(1, generate_series(1, 2))", "SELECT upper(a => 'b')",
		"SELECT rank(1) WITHIN GROUP (ORDER BY id) FROM people", "SELECT count(DISTINCT id) OVER () FROM people",
		"SELECT sum(id) OVER (ORDER BY name RANGE 1 PRECEDING) FROM people", "SELECT 1 UNION SELECT 2 FOR UPDATE",
		"WITH RECURSIVE t(n) AS (SELECT 1 UNION SELECT n FROM t LIMIT 1) TABLE t", "SELECT (1, 2) + (3, 4)",
		"WITH RECURSIVE a AS (TABLE sales), sales AS (SELECT 1) TABLE a", "SELECT ctid FROM people",
		"SELECT min(1) FROM people ORDER BY 1 FETCH FIRST 2 ROWS WITH TIES", "SELECT '/infinity'::date", "SELECT 'epoch 5'::timestamp",
		"SELECT 'P4.5'::interval", "SELECT 'P1DT4'::interval", "SELECT 'PT8e1M'::interval", "SELECT '2026-01-31 10:00 ab5cd'::timestamptz",
		`SELECT regexp_match('banana', '(\w+)+')`, "SELECT regexp_match('ab', '(a|ab)(b?)')", "SELECT regexp_match('aa', '(a*)+')",
		"SELECT DISTINCT id FROM people WHERE id = 1 GROUP BY CUBE (id, name)",
	} {
		s.check(t, sql, "ERROR 0A000")
	}
}

func TestLargestFrameOffsetCoversThePartition(t *testing.T) {
	s := newStore(t)
	for _, unit := range []string{"ROWS", "GROUPS"} {
		frame := fmt.Sprintf("%s BETWEEN %d PRECEDING AND %[2]d FOLLOWING", unit, int64(math.MaxInt64))
		s.check(t, "SELECT sum(n) OVER (ORDER BY n "+frame+") FROM generate_series(1, 3) n", "6; 6; 6")
	}
}

func TestParametersTakeTheTypesOfTheirPlaces(t *testing.T) {
	s := newStore(t)
	for sql, want := range map[string]string{
		"SELECT $1, $2::int + $3 FROM sales WHERE day = $4 AND id = ANY($5) LIMIT $6": "[text integer integer date bigint[] bigint]",
		"INSERT INTO sales SELECT $1, $2, $3":                                         "[bigint bigint numeric]",
		"UPDATE sales SET amount = amount + $1 WHERE id IN ($2, $3) OR $5 IS NULL":    "[numeric bigint bigint text text]",
		"SELECT date($1), $2::date":                                                   "[timestamp with time zone date]",
		"SELECT id FROM sales UNION SELECT $1":                                        "[bigint]",
	} {
		st, err := pgparse.Parse(sql)
		musttest.Do(t, err)
		plan, err := Compile(t.Context(), st, s.options())
		musttest.Do(t, err)
		if got := fmt.Sprint(plan.Params); got != want {
			t.Errorf("%s: %s", sql, got)
		}
	}
}

// newLargeStore returns the store of newStore with an additional table, big, of 1,000 rows.
func newLargeStore(t *testing.T) *memoryStore {
	s := newStore(t)
	s.create("big", "id int8, other int8")
	s.check(t, "INSERT INTO big SELECT n, 1001 - n FROM generate_series(1, 1000) n", "")
	return s
}

func TestCostFollowsTheQuery(t *testing.T) {
	s := newLargeStore(t)
	s.views["doubled"] = "SELECT id, other * 2 AS twice FROM big WHERE other > 0"
	for _, c := range []struct {
		sql, want string
		mostRead  int
	}{
		{"SELECT other FROM big WHERE id = 7", "994", 1},
		{"SELECT twice FROM doubled WHERE id = 1000", "2", 1},
		{"WITH b AS (SELECT * FROM big) SELECT other FROM b WHERE id = 7", "994", 1},
		{"SELECT id FROM big LIMIT 2", "1; 2", 2},
		{"SELECT id FROM big ORDER BY id DESC LIMIT 1", "1000", 1},
		{"SELECT max(id) FROM big", "1000", 1},
		{"SELECT count(*) FROM big", "1000", 0},
		{"SELECT EXISTS (SELECT * FROM big)", "t", 1},
		{"SELECT sum(other) FROM big JOIN people USING (id)", "3994", 8},
		{"SELECT count(b.id) FROM people p LEFT JOIN big b ON b.id = p.boss", "3", 7},
		{"SELECT count(*) FROM big a JOIN big b ON a.other = b.other + 1", "999", 3000},
		{"SELECT count(*) FROM big a WHERE EXISTS (SELECT FROM big b WHERE b.other = a.id)", "1000", 3000},
		{"SELECT count(*) FROM big WHERE other NOT IN (SELECT id + 1 FROM big)", "1", 2000},
		{"SELECT count(*) FROM big b, people p WHERE b.id = p.id AND p.id = 1 OR b.id = p.id AND b.other IN (999, 5)", "2", 8},
		{"SELECT count(*) FROM big a FULL JOIN big b ON a.other = b.other + 1", "1001", 2000},
	} {
		s.read = 0
		s.check(t, c.sql, c.want)
		if s.read > c.mostRead {
			t.Errorf("%s reads %d rows", c.sql, s.read)
		}
	}
}

func TestACompiledStatementCountsTowardsMemory(t *testing.T) {
	opts := newStore(t).options()
	opts.MemoryBytes = 1 << 20
	nested := func(between string, n int) string {
		return "SELECT " + strings.Repeat("(", n) + "true" + strings.Repeat(" "+between+" false AND true)", n)
	}
	for sql, want := range map[string]string{
		nested("BETWEEN", 5): "t", nested("BETWEEN SYMMETRIC", 10): "ERROR 53200",
		"SELECT true" + strings.Repeat(" AND 1 BETWEEN 0 AND 2", 100): "t",
	} {
		if got := queryLines(t, sql, opts); got[len(got)-1] != want {
			t.Errorf("%.60s: %s", sql, got)
		}
	}
	if _, err := pgparse.Parse(nested("BETWEEN", 11)); err == nil || !strings.Contains(err.Error(), "10 levels of BETWEEN") {
		t.Errorf("eleven levels: %v", err)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	const series = " FROM generate_series(1, 40000) n"
	opts := newStore(t).options()
	opts.MemoryBytes = 1 << 18
	for sql, fits := range map[string]bool{
		"SELECT n" + series + " ORDER BY -n":                                false,
		"SELECT DISTINCT n" + series:                                        false,
		"SELECT count(*)" + series + " GROUP BY n":                          false,
		"SELECT array_agg(n)" + series:                                      false,
		"SELECT rank() OVER ()" + series:                                    false,
		"SELECT 1 IN (SELECT n" + series + ")":                              false,
		"SELECT repeat('a', 99999), repeat('b', 99999), repeat('c', 99999)": false,
		"SELECT max(length(repeat('a', n / 9)))" + series:                   true,
		"SELECT n" + series + " ORDER BY -n LIMIT 9":                        true,
		"SELECT sum(n)" + series + " GROUP BY n % 9":                        true,
		"SELECT max((SELECT 1 FROM people ORDER BY n LIMIT 1))" + series:    true,
	} {
		if got := queryLines(t, sql, opts)[0]; got == "ERROR 53200" == fits {
			t.Errorf("%s: %s", sql, got)
		}
	}

	var reserved, most int64
	opts.MemoryBytes = 0
	opts.Reserve = func(more int64) error {
		reserved += more
		most = max(most, reserved)
		return nil
	}
	queryLines(t, "SELECT DISTINCT n"+series, opts)
	if reserved != 0 || most == 0 {
		t.Errorf("%d bytes were reserved, and %d still are", most, reserved)
	}
}

func TestContextEndsAQuery(t *testing.T) {
	st, err := pgparse.Parse("WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n FROM t) SELECT count(*) FROM t")
	musttest.Do(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	plan, err := Compile(ctx, st, Options{Env: &pgtype.Env{}})
	musttest.Do(t, err)
	cancel()
	if _, err := plan.Run(nil, nil); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestStatementsAreBounded(t *testing.T) {
	s := newStore(t)
	s.views["loop"] = "SELECT * FROM loop"
	s.views["deleting"] = "DELETE FROM people"
	s.check(t, "SELECT true"+strings.Repeat(" IN (id = 1, id = 2)", 40)+" FROM people", "ERROR 54000")
	s.check(t, strings.Repeat("SELECT id + id AS id FROM (", 40)+"SELECT id FROM people LIMIT 1"+strings.Repeat(") t", 40), "1099511627776")
	s.check(t, "TABLE loop", "ERROR 54000")
	s.check(t, "TABLE deleting", "ERROR 42809")
	s.check(t, "SELECT 1 FROM (SELECT 1)"+strings.Repeat(", (SELECT 1 LIMIT 1)", maxJoinTables+1), "ERROR 54000")
	s.check(t, "SELECT *"+strings.Repeat(", *", maxColumns/4)+" FROM people", "ERROR 54000")
}

// FuzzStatements checks that compiling and running a statement never panics.
func FuzzStatements(f *testing.F) {
	f.Add("SELECT (p).*, rank() OVER (ORDER BY 1) FROM people p FULL JOIN sales USING (id) GROUP BY ROLLUP (1) ORDER BY 1")
	f.Add("WITH RECURSIVE t AS (SELECT 1 UNION SELECT 1 FROM t) INSERT INTO sales SELECT NULL FROM t RETURNING *")
	text, err := os.ReadFile("testdata/queries.txt")
	musttest.Do(f, err)
	for _, block := range strings.Split(string(text), "\n\n")[1:] {
		sql, _, _ := strings.Cut(block, "\n")
		f.Add(sql)
	}
	f.Fuzz(func(t *testing.T, sql string) {
		st, err := pgparse.Parse(sql)
		if err != nil {
			return
		}
		opts := newStore(t).options()
		opts.MemoryBytes = 1 << 20
		ctx, cancel := context.WithTimeout(t.Context(), 1e9)
		defer cancel()
		if plan, err := Compile(ctx, st, opts); err == nil {
			plan.Run(nil, func([]value) error { return nil })
		}
	})
}
