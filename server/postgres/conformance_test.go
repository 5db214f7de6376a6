package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// The expected answers in this file are those of PostgreSQL 15, unless a comment says otherwise.

func TestScriptWithASyntaxErrorRunsNotEvenInPart(t *testing.T) {
	c := newWorld(t).connect("shop")
	const pay = "BEGIN; UPDATE accounts SET balance = balance + 5 WHERE id = 1; COMMIT; "
	for typo, want := range map[string]string{
		"INSRT INTO accounts VALUES (3)": "42601", "CREATE TABLE (": "42601", "SET x y z": "42601", "SELECT 'open": "42601",
		"PREPARE p AS SELECT (1": "42601", "DECLARE c CURSOR FOR SELECT (1": "42601", "COPY (SELECT +) TO STDOUT": "42601",
		"EXECUTE p(+)": "42601", "SELECT aergo_commit('x'": "42601", "COPY accounts (id owner) TO STDOUT": "42601",
		"INSERT INTO accounts VALUES " + strings.Repeat("(1), ", 20_000) + "(+)": "42601",
		"SELECT '\xff'": "22021", "SELECT 1 -- \xff": "22021", `SELECT E'\xff'`: "22021",
	} {
		c.check(pay+typo, want, "SELECT balance FROM accounts WHERE id = 1", "10")
	}

	for script, want := range map[string]int32{"SELECT 'é'; SELEC 2": 13, "SELECT 1; PREPARE p AS SELECT (1": 33} {
		_, err := c.PgConn().Exec(t.Context(), script).ReadAll()
		if e := pgErrorOf(t, err); e.Position != want {
			t.Errorf("%s: the error is at %d, want %d", script, e.Position, want)
		}
	}

	c.check( // other errors wait for their statement
		pay+"SELECT nothing", "42703", pay+"LISTEN news", "0A000", "SELECT balance FROM accounts WHERE id = 1", "20",
		"BEGIN; SELECT nothing", "42703", "SELEC", "42601", "ROLLBACK; SELEC", "42601", "SELECT 1", "25P02", "ROLLBACK", "ROLLBACK",
	)
	_, err := c.PgConn().Prepare(t.Context(), "", "SELECT '\xff'", nil)
	if code(err) != "22021" {
		t.Errorf("preparing invalid bytes: %v", err)
	}
}

func pgErrorOf(t *testing.T, err error) *pgconn.PgError {
	t.Helper()
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		t.Fatalf("got %v, want an error of Postgres", err)
	}
	return e
}

func TestResultsNameTheirTablesAndColumns(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run(`CREATE TABLE a (x text, gone int, id serial PRIMARY KEY); ALTER TABLE a DROP gone; CREATE TABLE b (id int, y text);
		CREATE VIEW v AS SELECT id, 1 AS k FROM a; CREATE SCHEMA s; CREATE TABLE s.old (i int PRIMARY KEY); ALTER TABLE s.old RENAME TO t`,
		"SELECT aergo_commit('Tables')")
	describe := func(fields []pgconn.FieldDescription) string {
		var all []string
		for _, f := range fields {
			const find = "SELECT coalesce(max(attrelid::regclass || '.' || attname), '-') FROM pg_attribute WHERE attrelid = %d AND attnum = %d"
			all = append(all, c.query(fmt.Sprintf(find, f.TableOID, f.TableAttributeNumber)))
		}
		return strings.Join(all, " ")
	}

	for sql, want := range map[string]string{
		"SELECT *, x AS z, id + 1, id::bigint FROM a":          "a.x a.id a.x - -",
		"SELECT * FROM b, s.t":                                 "b.id b.y s.t.i",
		"SELECT * FROM v":                                      "v.id v.k",
		"SELECT * FROM (SELECT id, x FROM a LIMIT 1) q (n)":    "a.id a.x",
		"WITH w AS (SELECT id FROM a) SELECT * FROM w":         "a.id",
		"SELECT id FROM a UNION SELECT id FROM a":              "-",
		"SELECT x, max(id) FROM a GROUP BY x":                  "a.x -",
		"SELECT * FROM a RIGHT JOIN b USING (id)":              "b.id a.x b.y",
		"SELECT * FROM a FULL JOIN b USING (id)":               "- a.x b.y",
		"INSERT INTO a (x) VALUES ('') RETURNING id, -id":      "a.id -",
		"UPDATE a SET x = y FROM b RETURNING a.id, y":          "a.id b.y",
		"SELECT relname, last_value FROM pg_class, a_id_seq":   "pg_class.relname a_id_seq.last_value",
		"SELECT id FROM a AS OF 'HEAD' -- Postgres lacks this": "-",
	} {
		prepared, err := c.PgConn().Prepare(t.Context(), "", sql, nil)
		must.Do(t, err)
		simple := c.PgConn().Exec(t.Context(), sql)
		simple.NextResult()
		fields := slices.Clone(simple.ResultReader().FieldDescriptions())
		must.Do(t, simple.Close())
		if first, second := describe(prepared.Fields), describe(fields); first != want || second != want {
			t.Errorf("%s: %q when prepared and %q when run, want %q", sql, first, second, want)
		}
	}
}

func (c *client) copyFrom(sql, data string) string {
	tag, err := c.PgConn().CopyFrom(c.t.Context(), strings.NewReader(data), sql)
	return tag.String() + code(err)
}

func (c *client) copyTo(sql string) string {
	var out strings.Builder
	_, err := c.PgConn().CopyTo(c.t.Context(), &out, sql)
	return out.String() + code(err)
}

func TestCopyLeavesOutGeneratedColumns(t *testing.T) {
	for _, kind := range []string{"TABLE", "TEMP TABLE"} {
		c := newWorld(t).connect("shop")
		c.run("CREATE " + kind + ` t (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED, "N" int)`)
		for _, each := range [][2]string{
			{c.copyFrom("COPY t FROM STDIN (HEADER MATCH)", "id\tN\n4\t5\n"), "COPY 1"},
			{c.copyTo("COPY t TO STDOUT"), "4\t5\n"},
			{c.copyTo(`COPY t ("N", ID) TO STDOUT`), "5\t4\n"},
			{c.copyTo("COPY (SELECT * FROM t) TO STDOUT"), "4\t8\t5\n"},
			{c.copyTo("COPY t (twice) TO STDOUT"), "42P10"},
			{c.copyFrom("COPY t (id, twice) FROM STDIN", ""), "42P10"},
			{c.copyTo("COPY t (id, id) TO STDOUT"), "42701"},
		} {
			if each[0] != each[1] {
				t.Errorf("%s: got %q, want %q", kind, each[0], each[1])
			}
		}
	}
}

func TestCopyRefusesMixedLineEnds(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run("CREATE TABLE t (s text)")
	for data, want := range map[string]string{
		"a\nb\n": "COPY 2", "a\r\nb\r\n": "COPY 2", "a\rb\r": "COPY 2", "a\r\nb": "COPY 2",
		"a\nb\rc\n": "22P04", "a\rb\n": "22P04", "a\r\nb\n": "22P04", "a\nb\r\n": "22P04", "a\r\nb\rc\r\n": "22P04", "a\r\nb\r": "22P04",
	} {
		for _, sql := range []string{"COPY t FROM STDIN", "COPY t FROM STDIN CSV"} {
			if got := c.copyFrom(sql, data); got != want {
				t.Errorf("%s of %q: got %s, want %s", sql, data, got, want)
			}
		}
	}
	if got := c.copyFrom("COPY t FROM STDIN CSV", "a\n\"b\rc\"\n"); got != "COPY 2" {
		t.Errorf("a carriage return in quotes: %s", got)
	}
}

func TestStartupOptions(t *testing.T) {
	w := newWorld(t)
	for _, each := range []struct {
		given map[string]string
		want  string
	}{
		{map[string]string{"options": `-c application_name=a\ b\\c`}, `a b\c; ISO, MDY`},
		{map[string]string{"options": "-c \t application_name=à -cDateStyle=ISO,\\ DMY"}, "à; ISO, DMY"},
		{map[string]string{"options": "--application-name=a --datestyle=dmy", "application_name": "b"}, "b; ISO, DMY"},
		{map[string]string{"application_name": "a\xff"}, "a?; ISO, MDY"},
		{map[string]string{"options": "-c"}, "42601"},
		{map[string]string{"options": "-c application_name=a b"}, "42601"},
		{map[string]string{"options": "application_name=a"}, "42601"},
	} {
		c, err := w.dial(func(c *pgx.ConnConfig) { c.RuntimeParams = each.given })
		got := code(err)
		if err == nil {
			got = c.query("SHOW application_name; SHOW datestyle")
		}
		if got != each.want {
			t.Errorf("%q: got %s, want %s", each.given, got, each.want)
		}
	}

	_, err := w.dial(func(c *pgx.ConnConfig) { c.RuntimeParams["client_encoding"] = "WIN1252" }) // Postgres converts
	if e := pgErrorOf(t, err); !strings.Contains(e.Hint, "PGCLIENTENCODING=UTF8") {
		t.Errorf("the hint is %q", e.Hint)
	}
}

func TestReadOnlyConnectionGetsAdviceOnlyWhenItWrites(t *testing.T) {
	w := newWorld(t)
	w.connect("shop").run("SELECT aergo_branch('fees')")
	c := w.connect("shop/fees")
	c.check("SHOW transaction_read_only", "on")
	if c.notices != nil {
		t.Errorf("the connection opens with %q", c.notices)
	}
	_, err := c.Exec(t.Context(), "DELETE FROM accounts")
	if e := pgErrorOf(t, err); !strings.Contains(e.Hint, "connect to shop:fees") {
		t.Errorf("the hint is %q", e.Hint)
	}
}

// Postgres has no exceptions.
func TestPsqlIsShownExceptions(t *testing.T) {
	w := newWorld(t)
	_, err := w.repo.Import(t.Context(), strings.NewReader("id,price\n1,2.50\n2,1.25\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Script(t, w.repo, "PUT t (id, price) VALUES (2, 'n/a')")
	w.commit()
	c, err := w.dial(func(c *pgx.ConnConfig) { c.RuntimeParams["application_name"] = "psql" })
	must.Do(t, err)

	c.check(
		"SELECT price FROM t", "2.50; n/a",
		"SELECT (SELECT price FROM t WHERE id = 2)", "n/a",
		"SELECT to_price, to_price::text FROM aergo_diff_t('HEAD~1', 'HEAD') WHERE id = 2", "n/a|n/a",
		"SELECT to_price FROM aergo_history_t WHERE id = 2", "n/a",
		"BEGIN; DECLARE c CURSOR FOR SELECT price FROM t; FETCH 2 FROM c; COMMIT", "BEGIN; DECLARE CURSOR; 2.50; n/a; COMMIT",
	)
	if got := c.copyTo("COPY t TO STDOUT"); got != "1\t2.50\n2\tn/a\n" || c.notices != nil {
		t.Errorf("COPY gives %q, after the notices %q", got, c.notices)
	}

	for _, sql := range []string{
		"SELECT (SELECT price FROM t WHERE id = 2) + 1", "SELECT to_price + 1 FROM aergo_history_t WHERE id = 2",
		"SELECT price FROM t WHERE id = 2 FOR UPDATE",
	} {
		c.notices = nil
		c.check(sql, "NULL")
		c.wantNotice("left out exceptions in column price of t")
	}

	c.notices = nil
	binary := c.PgConn().ExecParams(t.Context(), "SELECT price FROM t WHERE id = 2", nil, nil, nil, []int16{pgx.BinaryFormatCode}).Read()
	if binary.Err != nil || binary.Rows[0][0] != nil {
		t.Errorf("the binary format gives %q, %v", binary.Rows, binary.Err)
	}
	c.wantNotice("left out exceptions in column price of t")

	c.check("CREATE TABLE u AS SELECT * FROM t; SELECT price FROM u ORDER BY id", "SELECT 2; 2.50; NULL")
	c.wantNotice("the exceptions in column price of t have become NULL")
}
