package sqlquery_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// execute runs statements, and returns the name of each column in which they skipped exceptions, with the
// number skipped.
func execute(t testing.TB, r repo.API, sql string) string {
	t.Helper()
	var skipped []string
	err := repotest.RunScript(t.Context(), r, sql, func(row repo.QueryRow) error {
		for _, e := range row.LeftOut {
			skipped = append(skipped, fmt.Sprintf("%s %d", e.Column, e.Count))
		}
		return nil
	})
	must.Do(t, err)
	return strings.Join(skipped, ", ")
}

// newRepoWithExceptions returns a repository whose table t has exceptions in its decimal, integer, boolean
// and date columns.
func newRepoWithExceptions(t *testing.T) repo.API {
	r := repotest.New(t)
	load(t, r, map[string]string{
		"t": "id,kind,price,n,paid\n1,a,9.10,1,true\n2,a,1.00,1,true\n3,b,10.50,10,false\n4,b,1.00,2,true\n5,b,,3,false\n",
	})
	execute(t, r, `ALTER TABLE t ADD day DATE;
		PUT t (id, day) SELECT id, '2024-03-0' || id FROM t;
		PUT t (id, price, n, paid, day) VALUES (2, 'n/a', '?', 'maybe', 'soon');
		PUT t (id, price) VALUES (4, 'n/a')`)
	return r
}

func TestExceptionsAreShownAndLeftOut(t *testing.T) {
	r := newRepoWithExceptions(t)
	cases{
		{"SELECT price FROM t", `9.10; "n/a"; 10.50; "n/a"; null`},
		{"WITH u AS (SELECT * FROM T) SELECT * FROM u WHERE id = 2", `2|"a"|"n/a"|"?"|"maybe"|"soon"`},
		{"SELECT sum(price), avg(price), min(price), max(price), count(price), count(*) FROM t", "19.60|9.80|9.10|10.50|2|5"},
		{"SELECT sum(n), max(n), sum(paid), max(paid), max(day) FROM t", `16|10|2|true|"2024-03-05"`},
		{"SELECT kind, sum(p) FROM (SELECT kind, coalesce(price, 0) AS p FROM t) GROUP BY kind", `"a"|9.10; "b"|10.50`},
		{"SELECT id FROM t WHERE price > 9.5", "3"},
		{"SELECT id FROM t WHERE price != 9.1 OR n NOT BETWEEN 0 AND 10", "3"},
		{"SELECT id FROM t WHERE NOT paid", "3; 5"},
		{"SELECT id FROM t WHERE paid", "1; 4"},
		{"SELECT id FROM t WHERE paid IS FALSE", "3; 5"},
		{"SELECT id FROM t WHERE day != '2024-03-01' AND day > '2024-03-04'", "5"},
		{"SELECT id, price * 2 AS twice FROM t WHERE twice IS NOT NULL", "1|18.20; 3|21.00"},
		{"SELECT id FROM t WHERE price = 'n/a'", "2; 4"},
		{"SELECT id FROM t WHERE price IN ('n/a', 9.1)", "1; 2; 4"},
		{"SELECT id FROM t WHERE price IS NULL", "5"},
		{"SELECT id FROM t WHERE day LIKE 's%'", "2"},
		{
			"SELECT price || '!', typeof(price), upper(n), strftime('%Y', day), json_array(price) FROM t WHERE id = 2",
			`"n/a!"|"text"|"?"|null|[null]`,
		},
		{"SELECT price, count(*) FROM t GROUP BY price ORDER BY price", `null|1; 9.10|1; 10.50|1; "n/a"|2`},
		{"SELECT id FROM t ORDER BY price DESC, id", "3; 1; 2; 4; 5"},
		{"SELECT id FROM t ORDER BY paid DESC, id", "1; 4; 3; 5; 2"},
		{"SELECT DISTINCT paid AS id FROM t ORDER BY id DESC", `true; false; "maybe"`},
		{"SELECT paid, count(*) FROM t GROUP BY 1 ORDER BY 1 DESC", `true|2; false|2; "maybe"|1`},
		{"SELECT n FROM t ORDER BY 1 DESC", `10; 3; 2; 1; "?"`},
		{"SELECT n AS id FROM t ORDER BY id", `1; 2; 3; 10; "?"`},
		{"SELECT id AS n FROM t ORDER BY n DESC LIMIT 2", "5; 4"},
		{"SELECT day FROM t ORDER BY day DESC LIMIT 1", `"2024-03-05"`},
		{"SELECT 7 AS n UNION SELECT n FROM t ORDER BY n DESC", `10; 7; 3; 2; 1; "?"`},
		{"SELECT id, rank() OVER (ORDER BY n DESC) FROM t ORDER BY id", "1|4; 2|5; 3|1; 4|3; 5|2"},
		{"SELECT count(*) OVER (ORDER BY n RANGE 1 PRECEDING) FROM t ORDER BY id", "1; 1; 1; 2; 2"},
		{"SELECT (SELECT price FROM t WHERE id = 2), (SELECT price FROM t WHERE id = 2) + 1", `"n/a"|null`},
	}.check(t, r, "")

	for sql, want := range map[string]string{
		"SELECT * FROM t":                                   "",
		"SELECT id FROM t WHERE price = 'n/a'":              "",
		"SELECT sum(price) FROM t":                          "price 2",
		"SELECT sum(price), max(price) FROM t WHERE id < 4": "price 1",
		"SELECT kind, sum(price) FROM t GROUP BY kind":      "price 2",
		"SELECT a.n, max(b.price) FROM t a, t b GROUP BY 1": "price 2",
		"SELECT id FROM t ORDER BY n":                       "n 1",
		"SELECT min(day) FROM t; SELECT day FROM t":         "day 1",
		"DELETE FROM t WHERE price > 100; SELECT 1;":        "price 2",
	} {
		if got := execute(t, r, sql); got != want {
			t.Errorf("%s has left out %q, want %q", sql, got, want)
		}
	}
}

// An UPDATE that computes with an exception leaves the cell unchanged. Only an explicit assignment replaces
// the exception.
func TestUpdatesKeepExceptions(t *testing.T) {
	r := newRepoWithExceptions(t)
	if got := execute(t, r, "UPDATE t SET price = round(price * 2, 2), n = n + 1"); got != "price 2, n 1" {
		t.Errorf("it has left out %q", got)
	}
	execute(t, r, "UPDATE t SET price = CASE WHEN id = 5 THEN 1 ELSE price END")
	cases{{"SELECT price, n FROM t", `18.20|2; "n/a"|"?"; 21.00|11; "n/a"|3; 1.00|4`}}.check(t, r, "")
	execute(t, r, "UPDATE t SET price = NULL WHERE price::text = 'n/a'; UPDATE t SET n = NULL WHERE n::text = '?'")
	cases{{"SELECT price, n FROM t", `18.20|2; null|null; 21.00|11; null|3; 1.00|4`}}.check(t, r, "")
}

func TestDatesCompareAsDates(t *testing.T) {
	r := repotest.New(t)
	execute(t, r, `CREATE TABLE t (day DATE PRIMARY KEY, at TIMESTAMP, zoned TIMESTAMPTZ NOT NULL, clock TIME, note TEXT);
		PUT t (day, at, zoned, clock, note) VALUES
			('2024-03-01', '2024-03-01 00:00', '2024-03-01 23:30:00-02:00', '09:30', '2024-03-01 00:00:00'),
			('2024-03-02', '2024-03-02 10:00:00.50', '2024-03-02T01:00:00Z', '10:00:00.250', '2024-03-02'),
			('2024-04-01 00:00', '2024-03-02 10:00', '2024-03-02 02:00+01', '10:00', 'x')`)
	cases{
		{"SELECT * FROM t LIMIT 1", `"2024-03-01"|"2024-03-01T00:00:00"|"2024-03-01T23:30:00-02:00"|"09:30:00"|"2024-03-01 00:00:00"`},
		{"SELECT day FROM t WHERE day = at", `"2024-03-01"`},
		{"SELECT day FROM t WHERE note = day", `"2024-03-01"; "2024-03-02"`},
		{"SELECT day FROM t WHERE at > '2024-03-02 10:00'", `"2024-03-02"`},
		{"SELECT day FROM t WHERE coalesce(at, '') <= datetime('2024-03-02 10:00')", `"2024-03-01"; "2024-04-01"`},
		{"SELECT day FROM t WHERE clock IN ('09:30', '10:00:00.25')", `"2024-03-01"; "2024-03-02"`},
		{"SELECT day FROM t WHERE zoned = '2024-03-02 01:00Z'", `"2024-03-02"; "2024-04-01"`},
		{"SELECT day FROM t WHERE '2024-03-01 00:00' IN (SELECT day FROM t) LIMIT 1", `"2024-03-01"`},
		{"SELECT day FROM t ORDER BY zoned DESC, day", `"2024-03-01"; "2024-03-02"; "2024-04-01"`},
		{"SELECT max(zoned), count(DISTINCT zoned), max(zoned) > '2024-03-02T01:29Z' FROM t", `"2024-03-01T23:30:00-02:00"|2|true`},
		{"SELECT count(*) FROM (SELECT day FROM t UNION SELECT at FROM t)", "5"},
		{
			"SELECT max(at, zoned), date(zoned), CAST(day AS TIMESTAMP) FROM t LIMIT 1",
			`"2024-03-01T23:30:00-02:00"|"2024-03-02"|"2024-03-01T00:00:00"`,
		},

		// Conditions on the date key, including some that compare it with partial dates, as if it were text.
		{"SELECT count(*) FROM t WHERE day = '2024-04-01T02:00+02:00'", "1"},
		{"SELECT count(*) FROM t WHERE day >= '2024-03-01 00:00:01'", "2"},
		{"SELECT count(*) FROM t WHERE day < '2024-03-02 00:00:01'", "2"},
		{"SELECT count(*) FROM t WHERE day > '2024-03-01'", "2"},
		{"SELECT count(*) FROM t WHERE day BETWEEN '2024' AND '2024-04' AND day LIKE '2024-%'", "2"},
		{"SELECT count(*) FROM t WHERE day <= '2024-03-32' AND day > ''", "2"},
	}.check(t, r, "")

	if got := answer(t, r, "", "SELECT day FROM t WHERE day > '01.03.2024'"); !strings.Contains(got, "'01.03.2024' is not a date") {
		t.Errorf("a date in another notation gives %s", got)
	}
}

func TestValuesEqualTheTextsThatShowThem(t *testing.T) {
	r := newRepoWithExceptions(t)
	execute(t, r, `CREATE TABLE b (id INT PRIMARY KEY, paid BOOL, word TEXT, loose ANY, data BLOB);
		PUT b (id, paid, word, loose, data) VALUES (1, true, 'true', true, x'cafe'), (2, false, 'false', false, x'00'),
			(3, NULL, NULL, NULL, NULL);
		CREATE TABLE d (day DATE PRIMARY KEY);
		CREATE TABLE k (paid BOOL PRIMARY KEY); INSERT INTO k VALUES (true), (false)`)
	for _, condition := range []string{
		"paid = 'true'", "'true' = paid", "paid <> 'false'",
		"paid == ' TRUE '", "paid = 't'", "paid != ('no')",
		"paid > 'false'", "paid IS 'true'", "'true' IS NOT DISTINCT FROM paid",
		"paid BETWEEN 'true' AND 'true'", "paid IN ('true', 'maybe')", "paid NOT IN ('false')",
		"'true' IN (paid)", "paid IN (SELECT 'true')", "paid IN (SELECT loose FROM b WHERE id = 1)",
		"word IN (SELECT paid FROM b WHERE id = 1)", "loose IN (SELECT true)", "paid = (SELECT 'true')",
		"(paid, 1) = ('true', 1)", "(paid, 1) IN (VALUES ('true', 1))", "(paid, 1) = (SELECT 'true', 1)",
		"CASE paid WHEN 'true' THEN 1 END", "CASE 'true' WHEN paid THEN 1 END", "nullif(paid, 'false')",
		"coalesce(paid, 'false') = 'true'", "coalesce(paid, 'n/a') = 'true'", "coalesce(loose, false) = true",
		"iif(id > 0, paid, 'false') <> 'false'", "(id = 1) = 'true'", "paid = lower('TRUE')",
		"paid LIKE 'tr%'", "upper(paid) = 'TRUE'", "CAST(paid AS TEXT) = 'true'",
		"CAST(paid AS BOOL) = 'true'", "paid || '' = 'true'", "word = true",
		"loose = true", "loose IS TRUE", "loose",
		"NOT (NOT loose)", "loose = paid AND loose", "data = 'cafe'",
		"data NOT IN ('00')", "id + 1 = '2'", "length(word) <> '5'",
		"ifnull(paid, 0) = 'true'",
	} {
		cases{
			{"SELECT id FROM b WHERE " + condition, "1"},
			{"SELECT count(*) FROM b WHERE " + condition, "1"},
			{"SELECT sum(id) FROM (SELECT * FROM b) WHERE " + condition, "1"},
		}.check(t, r, "")
	}
	cases{
		{"SELECT paid AS p FROM b WHERE p = 'true'", "true"},
		{"SELECT x.id, y.id FROM b x JOIN b y ON x.paid = y.word ORDER BY 1", "1|1; 2|2"},
		{"SELECT count(*) FROM k WHERE paid = 'yes'", "1"},
		{"SELECT paid FROM k WHERE paid > 'f'", "true"},
		{"SELECT paid FROM k EXCEPT SELECT 'true'", "false"},
		{"SELECT paid FROM k INTERSECT SELECT word FROM b WHERE id = 1", `"true"`},
		{"SELECT id FROM t WHERE (id, day) = (1, '2024-03-01 00:00')", "1"},
		{"SELECT id FROM t WHERE (1, n) IN (SELECT 1.00, 10)", "3"},
		{"SELECT id FROM t WHERE paid <> 'true'", "3; 5"},
		{"SELECT id FROM t WHERE paid IN ('maybe', 'true')", "1; 2; 4"},
		{"SELECT id FROM t WHERE paid IS 'maybe'", "2"},
	}.check(t, r, "")

	for sql, want := range map[string]string{
		"SELECT 1 FROM k JOIN (SELECT word AS paid FROM b) USING (paid)": "different types",
		"SELECT 1 FROM k NATURAL JOIN (SELECT loose AS paid FROM b)":     "different types",
		"SELECT * FROM k EXCEPT SELECT word FROM b":                      "both truth values and texts",
		"SELECT id FROM t WHERE day < '2024-2-1'":                        "is not a date",
		"SELECT id FROM t WHERE day < '2024-2'":                          "is not a date",
		"SELECT 1 FROM d WHERE day <> '01.03.2024'":                      "is not a date",
	} {
		_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: sql, Dialect: "aergo"}, func(repo.QueryRow) error { return nil })
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", sql, err, want)
		}
	}

	execute(t, r, "DELETE FROM b WHERE paid <> 'true'")
	cases{{"SELECT id FROM b", "1; 3"}}.check(t, r, "")
}
