package postgres

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// This file tests table definitions together with version control, and with writers that do not use the
// Postgres port.

// do runs scripts that must succeed.
func (c *client) do(scripts ...string) {
	c.t.Helper()
	for _, sql := range scripts {
		if _, err := c.PgConn().Exec(c.t.Context(), sql).ReadAll(); err != nil {
			c.t.Fatalf("%s: %v", sql, err)
		}
	}
}

// checkNative is like client.check, but runs the statements as repotest.RunScript does. An expectation that
// starts with "error: " requires an error that contains the rest of it.
func (w *world) checkNative(pairs ...string) {
	w.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		var lines []string
		err := repotest.RunScript(w.t.Context(), w.repo, pairs[i], func(row repo.QueryRow) error {
			var cells []string
			for _, enc := range row.Values {
				cells = append(cells, string(value.AppendJSON(nil, enc)))
			}
			if cells != nil {
				lines = append(lines, strings.Join(cells, "|"))
			}
			return nil
		})
		words, fails := strings.CutPrefix(pairs[i+1], "error: ")
		if got := strings.Join(lines, "; "); fails != (err != nil) || fails && !strings.Contains(err.Error(), words) || !fails && got != words {
			w.t.Errorf("%s\n got %s, %v\nwant %s", pairs[i], got, err, pairs[i+1])
		}
	}
}

// merge commits two scripts on two branches from the same commit, and merges the second into the first.
func (c *client) merge(ours, theirs string) {
	c.t.Helper()
	c.do("SELECT aergo_commit('base')", "SELECT aergo_branch('ours')", "SELECT aergo_branch('theirs')",
		"SELECT aergo_switch('theirs')", theirs, "SELECT aergo_commit('theirs')",
		"SELECT aergo_switch('ours')", ours, "SELECT aergo_commit('ours')", "SELECT aergo_merge('theirs')")
}

func TestDeclaredTextKeysHaveOneSpelling(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do("CREATE TABLE k (id text PRIMARY KEY, n int)", `INSERT INTO k VALUES ('1', 1), ('01', 2), ('1.0', 3), ('é', 4), (E'e\u0301', 5)`,
		"CREATE TABLE late (id varchar); INSERT INTO late VALUES ('2'), ('2.0'); ALTER TABLE late ADD PRIMARY KEY (id)",
		"BEGIN; INSERT INTO late VALUES ('3'), ('3.0'); COMMIT")
	c.check("INSERT INTO k VALUES ('1.00', 6) ON CONFLICT (id) DO UPDATE SET n = 0", "INSERT 0 1", "INSERT INTO k VALUES ('1.0')", "23505",
		"SELECT sum(n) FROM k", "21", "SELECT count(*) FROM late", "4")

	csv := "id,n\n1.0,3\n7,7\n7.0,8\n"
	req := repo.ImportRequest{Table: "k", Format: "csv", DeleteMissing: true, MaxRemoved: new(100)}
	_, err := w.repo.Import(t.Context(), strings.NewReader(csv), req)
	must.Do(t, err)
	c.check("SELECT * FROM k ORDER BY id", "1.0|3; 7|7; 7.0|8")
}

func TestEqualNumbersAreOneKey(t *testing.T) {
	w := newSnapshotWorld(t)
	c, other := w.connect("shop"), w.connect("shop")
	c.do("CREATE TABLE n (id numeric PRIMARY KEY, v int); INSERT INTO n VALUES (1.50, 1), (2, 2)",
		"CREATE TABLE c (n numeric REFERENCES n ON DELETE CASCADE); INSERT INTO c VALUES (1.5), (2), (2.000)",
		"CREATE TABLE fixed (id numeric(5,2) PRIMARY KEY, up numeric(5,2) REFERENCES fixed); INSERT INTO fixed VALUES (3, 3)")
	c.check("INSERT INTO n VALUES (1.5)", "23505", "INSERT INTO n VALUES (3.1), (3.10)", "23505",
		"UPDATE n SET id = 1.500 WHERE v = 2", "23505",
		"INSERT INTO n VALUES (1.5, 7) ON CONFLICT (id) DO UPDATE SET v = excluded.v RETURNING *", "1.50|7",
		"UPDATE n SET id = 1.5 WHERE v = 7 RETURNING id", "1.5", "INSERT INTO c VALUES (4)", "23503",
		"DELETE FROM n WHERE id = 2.0; SELECT * FROM c", "DELETE 1; 1.5",
		"BEGIN; INSERT INTO n VALUES (8.1)", "BEGIN; INSERT 0 1")
	other.do("INSERT INTO n VALUES (8.10)")
	c.check("COMMIT", "23505")
}

func TestKeysOfAllTypesAreSearched(t *testing.T) {
	c := newWorld(t).connect("shop")
	for _, k := range []struct{ columns, row, where, want string }{
		{"id numeric", "i / 4.0", "id = 2.5", "10"},
		{"id numeric(6,2)", "i", "id BETWEEN 9 AND 10", "9; 10"},
		{"id timestamptz", "to_timestamp(i / 2.0)", "id > '1970-01-01 01:02:29+01'", "299; 300"},
		{"id uuid", "lpad(i::text, 32, '0')::uuid", "id = '00000000000000000000000000000007'", "7"},
		{"id bool, part int", "i % 2 = 0, i / 2", "id = true AND part = 4", "8"},
		{"part int, id timestamptz", "i % 2, to_timestamp(i)", "part = 1 AND id = to_timestamp(5)", "5"},
	} {
		key := "id"
		if first, _, _ := strings.Cut(k.columns, " "); strings.Contains(k.columns, "part") {
			key = map[string]string{"id": "id, part", "part": "part, id"}[first]
		}
		c.do("DROP TABLE IF EXISTS t; CREATE TABLE t ("+k.columns+", n int, PRIMARY KEY ("+key+"))",
			"INSERT INTO t SELECT "+k.row+", i FROM generate_series(1, 300) i")
		sql := "SELECT n FROM t WHERE " + k.where + " ORDER BY n"
		c.check(sql, k.want)
		if got := c.query("EXPLAIN " + sql); !strings.Contains(got, "key|") {
			t.Errorf("%s: %s", k.columns, got)
		}
	}
}

func TestChecksComeBeforeConflicts(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (id int PRIMARY KEY, n int CONSTRAINT z CHECK (n > 0), CONSTRAINT a CHECK (n > 1)); INSERT INTO t VALUES (1, 2)")
	c.check("INSERT INTO t VALUES (1, 0) ON CONFLICT DO NOTHING", "23514", "INSERT INTO t VALUES (1, 0)", "23514")
	c.wantNotice(`check constraint "a"`)
}

func TestScriptsComputeColumns(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do(`CREATE TABLE t (id serial PRIMARY KEY, n int, m int DEFAULT 3, u uuid NOT NULL DEFAULT gen_random_uuid(),
		at timestamptz NOT NULL DEFAULT now(), total int GENERATED ALWAYS AS (id + n * m) STORED); INSERT INTO t (n) VALUES (1)`,
		"CREATE TABLE mine (id int PRIMARY KEY, who text DEFAULT current_user)")
	w.checkNative("INSERT INTO t (n) VALUES (2), (NULL) RETURNING id, total", "2|8; 3|null",
		"UPDATE t SET n = n + 1, id = 10 WHERE id = 2 RETURNING total", "19",
		"INSERT INTO t (id, n) VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING total", "16",
		"UPDATE t SET n = 2000000000", "error: integer out of range",
		"INSERT INTO mine (id) VALUES (1) RETURNING who IS NOT NULL", "true")
	c.check("INSERT INTO t (n) VALUES (0) RETURNING id", "4", "SELECT count(DISTINCT u), count(at) FROM t", "4|4")
}

func TestAergoSQLReadsViewsOfPostgres(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do(`CREATE VIEW v AS SELECT id, id::text AS t, balance / 4 AS b, id > 1 AS f, '\x01'::bytea AS x, ARRAY[id] AS l FROM public.accounts`,
		"CREATE VIEW inverse AS SELECT 1::int / (id - 1) AS n FROM accounts", "SELECT aergo_commit('views')", "DELETE FROM accounts WHERE id = 2")
	w.checkNative("SELECT id, t, b = 2.5, f, hex(x), l FROM v", `1|"1"|true|false|"01"|[1]`,
		"SELECT owner, v.t FROM v AS OF 'HEAD' v LEFT JOIN accounts USING (id) ORDER BY b", `null|"2"; "Ada"|"1"`,
		"SELECT count(*) FROM aergo_columns WHERE table_name = 'v'", "6",
		"SELECT * FROM inverse", "error: in view inverse: division by zero",
		"CREATE VIEW above AS SELECT median(id) AS m FROM v", "")
	c.check("SELECT * FROM above", "1")

	c.do("CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TABLE m (m mood, is_glad bool GENERATED ALWAYS AS (m > 'sad') STORED)",
		"CREATE VIEW best AS SELECT max(m) AS m FROM m WHERE m >= 'sad'::public.mood")
	w.checkNative("INSERT INTO m (m) VALUES ('sad'), ('glad') RETURNING is_glad", "false; true", "SELECT * FROM best", `"glad"`)

	repotest.Apply(t, w.repo, `{"op":"del","table":"aergo.views","key":"v"}`)
	w.checkNative("SELECT * FROM above", "error: in view above")
	c.check("SELECT * FROM above", "42P01")
}

func TestPrimaryKeysMergeWithRows(t *testing.T) {
	const add, drop = "ALTER TABLE t ADD PRIMARY KEY (a)", "ALTER TABLE t DROP CONSTRAINT t_pkey"
	const edit = "INSERT INTO t VALUES (3, 3); UPDATE t SET b = 5 WHERE a = 1"
	for _, k := range []struct{ key, ours, theirs, twice string }{
		{"", add + "; INSERT INTO t VALUES (4, 4)", edit, "23505"},
		{"", edit, add + "; INSERT INTO t VALUES (4, 4)", "23505"},
		{"PRIMARY KEY", drop + "; INSERT INTO t VALUES (4, 4)", edit, "INSERT 0 1"},
		{"PRIMARY KEY", edit, drop + "; INSERT INTO t VALUES (4, 4)", "INSERT 0 1"},
	} {
		c := newWorld(t).connect("shop")
		c.do("CREATE TABLE t (a int " + k.key + ", b int); INSERT INTO t VALUES (1, 1), (2, 2)")
		c.merge(k.ours, k.theirs)
		c.check("SELECT * FROM t ORDER BY a", "1|5; 2|2; 3|3; 4|4", "SELECT count(*) FROM aergo_conflicts", "0",
			"INSERT INTO t VALUES (1, 1)", k.twice)
	}
}

func TestValidateFindsWhatAnEarlierReleaseHasBroken(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	c.do("CREATE TABLE t (id int PRIMARY KEY, owner text REFERENCES accounts (owner), code text CHECK (code ~ '^a'))")
	repotest.Apply(t, w.unchecked(), putLine(1, `"owner":"Cy","code":"b"`))
	const validate = "ALTER TABLE t VALIDATE CONSTRAINT "
	c.check(validate+"t_owner_fkey", "23503", validate+"t_code_check", "23514", "DELETE FROM t", "DELETE 1",
		validate+"t_owner_fkey; "+validate+"t_code_check", "ALTER TABLE; ALTER TABLE")
}

func TestCascadeWaitsForANewChild(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (id int PRIMARY KEY, account int REFERENCES accounts ON DELETE CASCADE); INSERT INTO t VALUES (1, 1)")
	c.merge("INSERT INTO t VALUES (2, 1)", "DELETE FROM accounts WHERE id = 1")
	c.check("SELECT count(*) FROM t JOIN accounts a ON a.id = account", "2", "SELECT count(*) FROM aergo_conflicts", "1")
}

func TestDeferredReferencesOutlastOtherDefinitions(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (account int REFERENCES accounts INITIALLY DEFERRED)",
		"BEGIN; INSERT INTO t VALUES (3); CREATE TABLE other (a int); INSERT INTO accounts VALUES (3); COMMIT")
	c.check("BEGIN; INSERT INTO t VALUES (4); DROP TABLE other; COMMIT", "23503", "SELECT * FROM t", "3")
}

func TestCascadeOfMoreThanOneTransaction(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do("CREATE TABLE t (id int PRIMARY KEY, account int REFERENCES accounts ON DELETE SET NULL, up int REFERENCES t, a text)",
		"INSERT INTO t SELECT i, 1, NULL, repeat(md5(i::text), 20) FROM generate_series(1, 1000) i",
		"BEGIN; DELETE FROM accounts WHERE id = 1; UPDATE t SET a = upper(a); COMMIT")
	c.check("SELECT account, count(*) FROM t WHERE a = upper(a) GROUP BY 1", "NULL|1000",
		"INSERT INTO t SELECT 2000 + i, 2, 2000 + (i + 1) % 1000, repeat('x', 640) FROM generate_series(0, 999) i", "54000")
}

func TestValueAmendsAWaitingRowWithGeneratedColumns(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.do(`CREATE TABLE t (id serial PRIMARY KEY, n int UNIQUE, twice int GENERATED ALWAYS AS (n * 2) STORED);
		CREATE TABLE child (t int REFERENCES t)`)
	c.merge("INSERT INTO t VALUES (1, 7)", "BEGIN; INSERT INTO t VALUES (2, 7); INSERT INTO child VALUES (2); COMMIT")
	c.do("SELECT aergo_resolve('t', '2', 'n', value => '8')")
	c.check("SELECT n, twice FROM t JOIN child ON child.t = id", "8|16")
}

func TestFunctionsCountTheCommitsThatTheLogShows(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	for _, sql := range []string{
		"SELECT aergo_branch('ben/master')", "SELECT aergo_switch('ben/master')",
		"UPDATE accounts SET balance = 1", "SELECT aergo_commit('One')", "UPDATE accounts SET balance = 2", "SELECT aergo_commit('Two')",
	} {
		c.do(sql)
	}
	_, err := w.repo.Merge(t.Context(), repo.MergeRequest{Source: "ben/master", Forward: repo.Forwarding{Never: true}})
	must.Do(t, err)

	c = w.connect("shop")
	c.do("SELECT aergo_branch('old', 'HEAD~1')")
	c.do("SELECT aergo_tag('v1', at => 'master^')")
	for _, at := range []string{"old", "v1"} {
		w.connect("shop@"+at).check("SELECT DISTINCT balance FROM accounts", "1")
	}
}
