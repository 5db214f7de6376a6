package postgres

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
)

func TestSharedCatalogFollowsEveryChange(t *testing.T) {
	w := newEmptyWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	const columns = "SELECT string_agg(table_name || '.' || column_name, ' ') FROM information_schema.columns WHERE table_schema = 'public'"
	const count, comment = "SELECT reltuples FROM pg_class WHERE relname = 't'", "SELECT obj_description('v'::regclass)"
	const defaults = "SELECT adbin FROM pg_attrdef"
	for _, step := range [][3]string{
		{"CREATE TABLE t (id serial PRIMARY KEY)", count, "0"},
		{"INSERT INTO t DEFAULT VALUES", count, "1"},
		{"SELECT 1", defaults, "nextval('t_id_seq'::regclass)"},
		{"SET search_path = ''", defaults, "nextval('public.t_id_seq'::regclass)"},
		{"RESET search_path", columns, "t.id"},
		{"ALTER TABLE t RENAME TO u", columns, "u.id"},
		{"CREATE VIEW v AS SELECT 1 AS one", columns, "u.id v.one"},
		{"COMMENT ON VIEW v IS 'small'", comment, "small"},
		{"BEGIN; ALTER TABLE u ADD n int; ALTER SEQUENCE t_id_seq INCREMENT 5", columns, "u.id u.n v.one"},
	} {
		a.run(step[0])
		a.check(step[1], step[2])
	}
	b.check(columns, "u.id v.one")
	a.check("ROLLBACK", "ROLLBACK", columns, "u.id v.one")
	a.run("BEGIN; ALTER SEQUENCE t_id_seq INCREMENT 5; ROLLBACK")
	a.check("SELECT increment_by FROM pg_sequences", "1")

	a.run("DROP VIEW v", "SELECT aergo_commit('u')", "CREATE VIEW v AS SELECT * FROM u AS OF 'HEAD'; ALTER TABLE u ADD n int")
	a.check(columns, "u.id u.n v.id")
	w.commit()
	a.check(columns, "u.id u.n v.id v.n")
}

func TestSharedCatalogFollowsTheRowsOfATableWithoutColumns(t *testing.T) {
	w := newWorld(t)
	a := w.connect("shop")
	const inferred = "SELECT count(*) FROM information_schema.columns WHERE column_name IN ('x1', 'x2')"
	for _, n := range []string{"1", "2"} {
		repotest.Put(t, w.repo, "k", "x"+n, 1)
		a.check(inferred, n)
	}
}

func TestUniqueIndexOnAnExpressionHoldsInSmallAndLargeTables(t *testing.T) {
	for _, rows := range []string{"10", "1000"} {
		c := newWorld(t).connect("shop")
		c.run("CREATE TABLE t (id int PRIMARY KEY, email text, gone bool); CREATE UNIQUE INDEX ON t (lower(email)) WHERE gone IS NULL",
			"INSERT INTO t SELECT n, 'Old' || n FROM generate_series(1, "+rows+") n")
		_, err := c.Exec(t.Context(), "INSERT INTO t VALUES (0, 'OLD1')")
		wantDetail(t, err, "Key (lower(email))=(old1) already exists.")
		c.check(
			"INSERT INTO t VALUES (-1, 'a'), (-2, 'A')", "23505",
			"INSERT INTO t VALUES (-1, 'old1', true), (-2, NULL, NULL), (-3, NULL, NULL)", "INSERT 0 3",
			"UPDATE t SET gone = NULL WHERE id = -1", "23505",
			"UPDATE t SET email = 'OLD2' WHERE id = 2", "UPDATE 1",
			"BEGIN; DELETE FROM t WHERE id = 3; INSERT INTO t VALUES (-4, 'old3'); ROLLBACK", "BEGIN; DELETE 1; INSERT 0 1; ROLLBACK",
			"INSERT INTO t VALUES (-4, 'old3')", "23505",
			"INSERT INTO t VALUES (-4, 'old3'), (-5, 'b'), (-6, 'B') ON CONFLICT DO NOTHING RETURNING id", "-5",
			"INSERT INTO t SELECT -n, 'c' || n % 80 FROM generate_series(100, 300) n ON CONFLICT DO NOTHING", "INSERT 0 80",
			"INSERT INTO t VALUES (-7, repeat('x', 100000))", "INSERT 0 1",
			"INSERT INTO t VALUES (-8, repeat('X', 100000))", "23505",
			"INSERT INTO t VALUES (-8, repeat('y', 100000)), (-9, repeat('Y', 100000))", "23505",
			"ALTER TABLE t RENAME email TO mail; ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (-9, 'old5')", "23505",
		)
	}
}

func TestUnchangedTableKeepsWhatItNeedsOfOthers(t *testing.T) {
	for column, refusal := range map[string]string{
		"n int DEFAULT nextval('a_id_seq')": "table b: default of n",
		"n int REFERENCES a (code)":         "cannot drop table a",
	} {
		w := newWorld(t)
		w.connect("shop").run("CREATE TABLE a (id serial PRIMARY KEY, code int UNIQUE); CREATE TABLE b (" + column + ")")
		_, err := w.repo.Execute(t.Context(), repo.ExecuteRequest{SQL: "DROP TABLE a"}, nil)
		if !errors.Is(err, repo.ErrStatement) && !edit.IsViolation(err) || !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s: dropping a gives %v", column, err)
		}
	}
}

func TestDroppedColumnComesBackWithANewDefault(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.run("ALTER TABLE accounts ADD n int DEFAULT 1", "ALTER TABLE accounts DROP n", "ALTER TABLE accounts ADD n int NOT NULL DEFAULT 2")
	c.check("SELECT n FROM accounts", "2; 2")
}
