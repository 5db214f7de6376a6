package postgres

import (
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/pgscript"
	"aergo/internal/test/repotest"
)

// replay runs the statements of a file. In the file, each statement is followed by the answer of PostgreSQL
// 15, which the server must also give.
func (c *client) replay(path string) {
	pgscript.Replay(c.t, path, c.PgConn)
}

func TestStoredTablesGiveTheAnswersOfPostgres(t *testing.T) {
	c := newWorld(t).connect("shop")
	script, err := os.ReadFile("../../sql/pgquery/testdata/tables.sql")
	must.Do(t, err)
	c.check(string(script)+"CREATE INDEX ON sales (person, day)", "CREATE TABLE; CREATE TABLE; INSERT 0 4; INSERT 0 6; CREATE INDEX")
	c.replay("../../sql/pgquery/testdata/queries.txt")
	c.replay("testdata/changes.txt")
}

func TestSearchesUseKeysAndIndexes(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"CREATE TABLE lines (day date, n int, code text, PRIMARY KEY (day, n)); CREATE INDEX by_code ON lines (code)",
		"CREATE TABLE; CREATE INDEX",
		"INSERT INTO lines SELECT date '2026-01-01' + i / 10, i % 10 - 5, 'c' || i FROM generate_series(0, 299) i", "INSERT 0 300",
	)
	for _, k := range []struct{ rest, read, codes string }{
		{"day = '2026-01-02' AND n = -5", "key", "c10"},
		{"day = '2026-01-02' AND n > 2 ORDER BY n DESC", "key", "c19; c18"},
		{"day IN ('2026-01-03', '2026-01-02') AND n < -4 ORDER BY day DESC, n DESC", "key", "c20; c10"},
		{"day = '2026-01-02' AND n = ANY ('{4,4,NULL,99,3}')", "key", "c18; c19"},
		{"day > '2026-01-29' AND day < 'infinity' AND n = 0", "key", "c295"},
		{"day = '2026-01-02' AND n > 3 AND n < 2", "key", "SELECT 0"},
		{"day = ANY ('{}')", "key", "SELECT 0"},
		{"code = 'c77'", "index by_code", "c77"},
		{"code IN (SELECT 'c' || generate_series(8, 9)) ORDER BY day DESC, n DESC", "index by_code", "c9; c8"},
		{"code > 'c97'", "index by_code", "c98; c99"},
		{"day = '2026-01-02' AND n = 0 OR '2026-01-01' = day AND n = 1", "key", "c6; c15"},
		{"matches(code, 'C77')", "words", "c77"},
		{"n = 4.0 LIMIT 1", "scan", "c9"},
	} {
		sql := "SELECT code FROM lines WHERE " + k.rest
		c.check(sql, k.codes)
		if got := c.query("EXPLAIN " + sql); !strings.HasPrefix(got, "lines|"+k.read+"|") {
			t.Errorf("%s: %s", sql, got)
		}
	}
}

// Each query must give the same answer with and without precomputed summaries. A volatile condition disables
// the summaries, which provides the reference.
func TestSummariesGiveTheAnswersOfSingleRows(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.check(
		"CREATE TABLE t (id bigint PRIMARY KEY, account bigint, n bigint, price numeric, code text)", "CREATE TABLE",
		"INSERT INTO t SELECT i, nullif(i % 4, 0), nullif(i % 7, 3), nullif(i % 5, 4) * 1.25, 'c' || i % 3 FROM generate_series(1, 9000) i",
		"INSERT 0 9000",
	)
	for _, sql := range []string{
		"SELECT count(*), count(n), sum(n), avg(n), min(code), max(price), avg(price * n - 0.5) FROM t WHERE @",
		"SELECT sum(n), avg(price), count(n), max(n) FROM t WHERE n = 3 AND @",
		"SELECT code, sum(price) FILTER (WHERE n > 2), count(DISTINCT n) FROM t WHERE id > 50 AND @ GROUP BY ROLLUP (code) ORDER BY 1",
		"SELECT n % 2, count(*) FROM t WHERE (account = 1 AND code = 'c0' OR account = 2) AND price >= 1.250 AND @ GROUP BY 1 ORDER BY 1",
		"SELECT owner, sum(price), max(balance) FROM t LEFT JOIN accounts a ON a.id = account AND n < 5 WHERE @ GROUP BY 1 ORDER BY 1",
		"SELECT sum(balance), count(*) FROM t JOIN accounts a ON a.id = account WHERE @",
		"SELECT owner, sum(n * account - 1), avg(n + 2), avg(1.5), sum(2) FROM t JOIN accounts a ON a.id = account WHERE @ GROUP BY 1 ORDER BY 1",
		"SELECT sum(n * 1537228672809129301) FROM t WHERE @", // just fits
		"SELECT count(*) FROM t WHERE EXISTS (SELECT FROM accounts a WHERE a.id = t.n) AND @",
	} {
		want := c.query(strings.Replace(sql, "@", "random() < 1", 1))
		if !strings.ContainsAny(want, "|;") && len(want) == len(codeDone) {
			t.Fatalf("%s: %s", sql, want)
		}
		c.check(strings.Replace(sql, "@", "true", 1), want)
	}
	c.check(
		"SELECT sum(n * 9223372036854775807) FROM t", "22003",
		"CREATE TABLE small AS SELECT i::int2 FROM generate_series(1, 300) i", "SELECT 300",
		"SELECT sum(i * i - i * i) FROM small", "22003",
		"SELECT sum(i * 0.5 + i * 100::int2) FROM small", "4537575.0",
	)
}

func TestHugeIntegersFailOnlyWhereTheyAreNamed(t *testing.T) {
	w := newWorld(t)
	repotest.Script(t, w.repo, `CREATE TABLE t (id INT PRIMARY KEY, wei INT NOT NULL, note TEXT);
		PUT t (id, wei, note) VALUES (1, 100000000000000000000, ''), (2, 100000000000000000000, ''), (3, 100000000000000000000, '')`)
	w.connect("shop").check(
		"SELECT wei FROM t", "22003",
		"UPDATE t SET wei = wei + 1", "22003",
		"UPDATE t SET wei = NULL", "23502",
		"UPDATE t SET note = 'a' WHERE id = 1 RETURNING note", "a",
		"UPDATE t SET wei = 5 WHERE id = 2; DELETE FROM t WHERE id = 3", "UPDATE 1; DELETE 1",
		"SELECT wei::numeric, note FROM t", "100000000000000000000|a; 5|",
	)
}

func TestAdditionsStayAdditions(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"CREATE TABLE tally (id int PRIMARY KEY, n int, x numeric); INSERT INTO tally VALUES (1, 5, 1.50)", "CREATE TABLE; INSERT 0 1",
		"EXPLAIN UPDATE tally SET n = 7 / 2 + n - 1, x = x - 1", `1|incr|tally|1|{"n":2,"x":-1}`,
		"EXPLAIN UPDATE tally SET n = n + n, x = x + 0.125", `1|put|tally|1|{"n":10}; 1|incr|tally|1|{"x":0.125}`,
		"EXPLAIN INSERT INTO tally VALUES (1, 4) ON CONFLICT (id) DO UPDATE SET n = tally.n + excluded.n", `1|incr|tally|1|{"n":4}`,
		"SELECT * FROM tally", "1|5|1.50",
	)
}

func TestStoredValuesKeepTheirTypesInExpressions(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run("CREATE TABLE stays (id int, first date, last date, is_paid boolean, guests int)",
		"INSERT INTO stays VALUES (1, '2027-06-28', '2027-07-04', false, 7)")
	c.check(
		"TABLE stays", "1|2027-06-28|2027-07-04|f|7", // without its hidden key
		"WITH s AS (TABLE stays) SELECT last - first, coalesce(last, first) - first FROM s", "6|6",
		"SELECT json_build_object('paid', is_paid) FROM stays", `{"paid" : false}`,
		"SELECT json_agg(is_paid) FROM stays", "[false]",
		"SELECT guests / 2, round(guests::numeric / 90000 * 5000000, 2) FROM stays", "3|388.89",
	)
}

func TestLiteralsAreReadAsTheTypesOfTheirColumns(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run("CREATE TABLE loans (id int PRIMARY KEY, due date NOT NULL, is_back boolean, title text)",
		"INSERT INTO loans VALUES (1, '2027-04-09', true, 'Émile'), (2, '2027-04-30', false, 'Kim')")
	c.check(
		"INSERT INTO loans VALUES (3, '2027-04-31')", "22008",
		"SELECT id FROM loans WHERE due = '20270409'", "1",
		"WITH l AS (TABLE loans) SELECT id FROM l WHERE is_back <> 't'", "2",
		"SELECT upper(title), lower(title) FROM loans WHERE upper(title) = upper('émile')", "ÉMILE|émile",
		"SELECT count(*) FROM loans", "2",
	)
}

// Django unnests two vectors of an index together, and Rails finds array types by their input function.
func TestCatalogQueriesOfFrameworks(t *testing.T) {
	newWorld(t).connect("shop").check(
		"SELECT u.* FROM pg_index, unnest(indkey, indoption) WITH ORDINALITY u WHERE indrelid = 'accounts'::regclass AND indisprimary",
		"1|0|1",
		"SELECT typname FROM pg_type WHERE typinput = 'array_in(cstring,oid,integer)'::regprocedure AND typelem = 25", "_text",
	)
}

func TestManyLookupsFindTheRowsOfAScan(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do(`CREATE TABLE lines (head int, n int, v int, PRIMARY KEY (head, n));
		INSERT INTO lines SELECT i / 3 * 2, i % 3, i FROM generate_series(0, 14999) i`)
	for _, change := range []string{"SELECT aergo_commit('rows')", "DELETE FROM lines WHERE v % 1000 = 1"} {
		c.do(change)
		want := c.query("SELECT count(*), sum(v) FROM lines")
		for _, series := range []string{"-5, 10005", "10005, -5, -1"} { // ANY keeps the join from hashing the table
			c.check("SELECT sum(k), sum(s) FROM generate_series("+series+") i, LATERAL "+
				"(SELECT count(*) AS k, sum(v) AS s FROM lines WHERE head = ANY(ARRAY[i])) x", want)
		}
	}
}

func TestDateColumnIsComparedWithTimeOfDay(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (day date PRIMARY KEY); INSERT INTO t VALUES ('1999-01-01'), ('1999-01-02'), ('1999-01-03')")
	for _, operator := range []string{"<", "<=", ">", ">=", "="} {
		for _, at := range []string{"1999-01-02", "1999-01-02 00:01", "infinity", "-infinity"} {
			test := operator + " timestamp '" + at + "'"
			c.check("SELECT day FROM t WHERE day "+test, c.query("SELECT day FROM t WHERE day::timestamp "+test))
		}
	}
}

func TestExistsReadsOnlyTheColumnsThatItTests(t *testing.T) {
	newWorld(t).connect("shop").check("EXPLAIN SELECT EXISTS (SELECT * FROM accounts WHERE id = 1)", "accounts|key|id =|id|")
}
