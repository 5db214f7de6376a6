package postgres

import (
	"encoding/json"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
)

const animals = `CREATE TABLE t (id int PRIMARY KEY, name text, price numeric DEFAULT 7, day date, ok bool, j json);
	INSERT INTO t VALUES (1, 'Red fox', 1.50, '2024-01-31', true, '{"a":10,"b":9}'), (2, 'wolf', 20, '2024-03-01', false, '{"a":9.5}'),
	(3, NULL, NULL, NULL, NULL, NULL)`

// The answers are those of aergo 0.4, which ran such statements in aergo's dialect.
func TestAddedFunctionsKeepTheirAnswers(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do(animals)
	c.check("SELECT ifnull(name, '-'), ifnull(price, 'n/a'), ifnull(ok, 0), iif(id - 1, 'a', 'b') FROM t", "Red fox|1.50|1|b; wolf|20|0|a; -|n/a|0|a",
		"SELECT hex(name), instr(name, 'o'), printf('%.1f %03d', price, id), typeof(1.5) FROM t WHERE id = 2", "776F6C66|2|20.0 002|decimal",
		"SELECT strftime('%Y-%m', day), datetime(day, '+1 day'), date(day, 'start of year') FROM t LIMIT 1", "2024-01|2024-02-01 00:00:00|2024-01-01",
		"SELECT max(price, 2), min(ifnull(price, 9), id, 2) FROM t", "2|1; 20|2; NULL|2",
		"SELECT julianday(day), unixepoch(day) FROM t LIMIT 1", "2460340.5|1706659200",
		"SELECT id FROM t WHERE day >= datetime('2024-01-31 12:00') AND day < datetime('now')", "2",
		"SELECT id FROM t WHERE json_extract(j, '$.a') > 9 ORDER BY json_extract(j, '$.a')", "2; 1",
		"SELECT id FROM t WHERE json_extract(j, '$.a') IN (10, 11) AND json_extract(j, '$.a') > json_extract(j, '$.b')", "1",
		"SELECT sum(a), max(a) FROM (SELECT json_extract(j, '$.a') AS a FROM t) x WHERE a > 1", "19.5|10",
		"SELECT total(price), median(price), median(id), group_concat(name), group_concat(ok, '-') FROM t", "21.50|10.75|2|Red fox,wolf|true-false",
		"SELECT total(id), median(id), group_concat(id), json_group_array(id) FROM t WHERE id > 9", "0|NULL|NULL|[]",
		"SELECT json_group_array(price), json_group_object(name, id) FROM t", `[1.50,20,null]|{"Red fox":1,"wolf":2}`,
		"SELECT fullkey, atom FROM t, json_tree(j) WHERE t.id = 2", "$|NULL; $.a|9.5",
		"SELECT id match, id glob FROM t WHERE name MATCH 'FOX' AND name NOT GLOB 'w*'", "1|1",
		"INSERT OR IGNORE INTO t (id) VALUES (1), (4)", "INSERT 0 1",
		"REPLACE INTO t (id, name) VALUES (1, 'a'), (1, 'b'); SELECT name, price, day FROM t LIMIT 1", "INSERT 0 2; b|7|NULL",
		"INSERT OR IGNORE INTO accounts VALUES (3, 'Ada', 1)", "23505",
		"SELECT printf('%.900000000c', 'x')", "54000")
}

func TestAddedFunctionsLeaveTheRulesOfPostgres(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE shops (id int PRIMARY KEY, zip varchar(5) CHECK (zip ~ '^[0-9]+'))")
	c.check("INSERT INTO shops VALUES (1, ifnull(NULL, 'not known'))", "22001", "INSERT OR REPLACE INTO shops VALUES (1, 'x')", "23514",
		"SELECT ifnull(NULL, 7) / 2, 'a' LIKE 'A'", "3|f",
		"SELECT unixepoch() = floor(extract(epoch FROM statement_timestamp()))", "t",
		"SELECT json_extract('{', '$')", "22023", "SELECT instr('a')", "22023",
		"CREATE TABLE u (n int CHECK (ifnull(n, 0) > 0))", "42883", "CREATE TABLE u (at text DEFAULT datetime('now'))", "42883")
}

func TestViewHasItsAuthorsAnswerForEveryReader(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do("CREATE TABLE eggs (id int PRIMARY KEY, n int); INSERT INTO eggs VALUES (1, 21); CREATE VIEW whole AS SELECT n / 6 AS n FROM eggs")
	w.checkNative("CREATE VIEW exact AS SELECT n / 6 AS n FROM eggs", "")
	c.do("CREATE VIEW pair AS SELECT whole.n AS a, exact.n AS b FROM whole, exact")
	for _, change := range []func(){
		func() {},
		func() { c.do("ALTER VIEW exact RENAME TO precise; ALTER TABLE eggs RENAME n TO laid") },
		func() { w.checkNative("ALTER TABLE eggs RENAME TO trays", "") },
	} {
		change()
		c.check("SELECT * FROM pair", "3|3.5")
		w.checkNative("SELECT * FROM pair", "3|3.5")
	}
	c.check("SELECT count(*) FROM aergo_views WHERE definition LIKE 'SELECT %'", "3")
}

func TestViewWithoutDialectFollowsItsReader(t *testing.T) {
	w := newWorld(t)
	for name, text := range map[string]string{"half": "SELECT 7 / 2", "theirs": "SELECT '1'::int", "ours": "SELECT max(1, 5) / 2"} {
		repotest.Apply(t, w.repo, fmt.Sprintf(`{"op":"put","table":"aergo.views","key":%q,"fields":{"definition":%q}}`, name, text))
	}
	w.connect("shop").check("SELECT * FROM half, theirs, ours", "3|1|2.5")
	w.checkNative("SELECT * FROM half, theirs, ours", "3.5|1|2.5", "(SELECT * FROM half, theirs, ours)", "3.5|1|2.5")
}

func TestCycleOfViewsThroughBothDialectsFails(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do("CREATE VIEW a AS SELECT 1::bigint AS n")
	w.checkNative("CREATE VIEW b AS SELECT n FROM a", "")
	c.check("CREATE OR REPLACE VIEW a AS SELECT n FROM b", "CREATE VIEW", "SELECT * FROM a", "54000")
	w.checkNative("SELECT * FROM b", "error: refers to itself")
}

func TestViewInOtherDialectReportsExceptions(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	w.checkNative(`CREATE TABLE t (id INT PRIMARY KEY, day DATE); PUT t (id, day) VALUES (1, '2026-01-01'), (2, '2026-01-02'), (3, 'n/a');
		CREATE VIEW ours AS SELECT max(day) AS day FROM t; CREATE VIEW plain AS SELECT day FROM t`, "")
	c.check("CREATE VIEW theirs AS SELECT max(day) FROM t; SET aergo.exceptions = error", "CREATE VIEW; SET",
		"SELECT * FROM ours", "22P02", "SELECT * FROM plain", "22P02")

	leftOut := 0
	theirs := repo.QueryRequest{SQL: "SELECT * FROM theirs", Dialect: "aergo", LeftOut: true}
	must.Do(t, w.repo.Query(t.Context(), theirs, func(row repo.QueryRow) error {
		leftOut += len(row.LeftOut)
		return nil
	}))
	if leftOut != 1 {
		t.Errorf("%d columns are reported, want 1", leftOut)
	}
}

func TestNextvalRunsOnlyForRowsWithinLimit(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE SEQUENCE s")
	c.check("SELECT n, nextval('s') + n FROM generate_series(1, 9) n ORDER BY n DESC LIMIT 2", "9|10; 8|10",
		"SELECT nextval('s'), count(*) FROM generate_series(1, 9) n GROUP BY n % 2 ORDER BY 2 LIMIT 1 OFFSET 1", "4|5",
		"WITH x AS (SELECT nextval('s') FROM generate_series(1, 9)) SELECT * FROM x LIMIT 2", "5; 6",
		"SELECT nextval('s') FROM generate_series(1, 3) ORDER BY 1 DESC LIMIT 1", "9")
}

func TestOverridingUserValueAppliesToEveryIdentity(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (a int GENERATED BY DEFAULT AS IDENTITY, b int GENERATED ALWAYS AS IDENTITY, c serial)")
	c.check("INSERT INTO t OVERRIDING USER VALUE VALUES (7, 7, 7) RETURNING *", "1|1|7",
		"INSERT INTO t OVERRIDING USER VALUE SELECT 8, '8', 8 RETURNING *", "2|2|8")
}

func TestOpenTransactionOfPromptShowsNoGeneratedValues(t *testing.T) {
	w := newWorld(t)
	w.connect("shop").do("CREATE TABLE t (id serial PRIMARY KEY)")
	for row, isRefused := range map[string]bool{"(DEFAULT)": true, "(7)": false} {
		req := repo.ExecuteRequest{Dialect: "postgres", Before: "BEGIN; INSERT INTO t VALUES " + row, SQL: "TABLE t", DryRun: true}
		if _, err := w.repo.Execute(t.Context(), req, func(repo.QueryRow) error { return nil }); (err != nil) != isRefused {
			t.Errorf("%s: %v", row, err)
		}
	}
}

func TestDateStyleYMDReadsTheYearFirst(t *testing.T) {
	newWorld(t).connect("shop").check("SET DateStyle = 'ISO, YMD'", "SET", "SELECT date '1/2/2005'", "22008",
		"SELECT date '11/04/05', date 'Jan-11-05', date '11-Jan-2005'", "2011-04-05|2011-01-05|2005-01-11")
}

func TestNameInTextNeedsNoQuotesAroundHyphen(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do(`CREATE SEQUENCE "team-1"; CREATE TABLE t (id int PRIMARY KEY DEFAULT nextval('Team-1'))`)
	c.check("INSERT INTO t DEFAULT VALUES RETURNING id", "1", `SELECT nextval(' "public" . team-1 ')`, "2",
		`SELECT to_regclass('t x'), to_regclass('"t'), to_regclass('t.')`, "NULL|NULL|NULL")
}

func TestCatalogAnswersFirstQueriesOfAdminTools(t *testing.T) {
	newWorld(t).connect("shop").check("SELECT setting FROM pg_show_all_settings() WHERE name = 'bytea_output'", "hex",
		"SELECT encrypted FROM pg_stat_gssapi WHERE pid = pg_backend_pid()", "f", "SELECT count(n.xmin) FROM pg_namespace n", "3",
		"SELECT txid_current() > 0", "t")
}

func TestConflictsShowValueOfWaitingTransaction(t *testing.T) {
	for _, k := range [][3]string{
		{"UPDATE t SET n = 2", "UPDATE t SET n = 3; UPDATE t SET n = n + 1", "2|4"},
		{"INSERT INTO t VALUES (2, 2)", "INSERT INTO t VALUES (2, 3)", `{"n":2}|{"n":3}`},
	} {
		c := newWorld(t).connect("shop")
		c.do("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1)")
		c.merge(k[0], "BEGIN; "+k[1]+"; INSERT INTO t VALUES (9, 9); COMMIT")
		c.check("SELECT ours, theirs FROM aergo_conflicts", k[2])
	}
}

func TestStoredMixedDialectIsIgnored(t *testing.T) {
	w := newWorld(t)
	config := w.repo.Inside().Config()
	must.Do(t, json.Unmarshal([]byte(`{"isolation": "", "mixed_dialect": "aergo"}`), &config))
	must.Do(t, plumbing.WriteConfig(w.repo.Inside().FS, config))
	const half = "SELECT iif(true, 7, 0) / 2 AS n"
	w.checkNative("CREATE VIEW v AS "+half, "")

	w.connect("shop").check(half, "3", "SELECT n FROM v", "3.5", "SHOW transaction_isolation", "repeatable read",
		"SET aergo.mixed_dialect = postgres", "SET", "SET aergo.mixed_dialect = aergo", codeFixed,
		"ALTER DATABASE shop SET aergo.mixed_dialect = aergo", "0A000")
}
