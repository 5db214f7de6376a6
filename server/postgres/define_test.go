package postgres

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

func TestDefinitionsGiveTheAnswersOfPostgres(t *testing.T) {
	w := newWorld(t)
	w.connect("shop").replay("testdata/definitions.txt")
	w.commit()
}

func TestErrorsNameTheirConstraints(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check("CREATE TABLE a (id int PRIMARY KEY, n int NOT NULL CHECK (n > 0), m int UNIQUE, up int REFERENCES a); INSERT INTO a VALUES (1, 1, 1)",
		"CREATE TABLE; INSERT 0 1")
	for row, want := range map[string]string{
		"1, 1": "a_pkey", "2, NULL": "n", "2, 0": "a_n_check", "2, 1, 1": "a_m_key", "2, 1, 2, 9": "a_up_fkey",
	} {
		_, err := c.Exec(t.Context(), "INSERT INTO a VALUES ("+row+")")
		if e := new(pgconn.PgError); !errors.As(err, &e) || e.TableName != "a" || e.ColumnName+e.ConstraintName != want || e.Detail == "" {
			t.Errorf("%s: %#v", row, err)
		}
	}
}

func TestConstraintsHoldBetweenTransactions(t *testing.T) {
	w := newWorld(t)
	a, b := w.connect("shop"), w.connect("shop")
	a.check("CREATE TABLE p (id int PRIMARY KEY, name text); CREATE UNIQUE INDEX ON p (lower(name))", "CREATE TABLE; CREATE INDEX",
		"CREATE TABLE c (p int REFERENCES p ON DELETE CASCADE)", "CREATE TABLE",
		"BEGIN; INSERT INTO p VALUES (1, 'a')", "BEGIN; INSERT 0 1")
	b.check("INSERT INTO p VALUES (2, 'A')", "INSERT 0 1", "INSERT INTO c VALUES (2)", "INSERT 0 1")
	a.check("COMMIT", "23505", "BEGIN; DELETE FROM p", "BEGIN; DELETE 1")
	b.check("INSERT INTO c VALUES (2)", "INSERT 0 1")
	a.check("COMMIT", "COMMIT", "SELECT count(*) FROM c", "0")
}

func TestSerialKeysOfBranchesMerge(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	for _, sql := range []string{
		"CREATE TABLE t (id serial PRIMARY KEY, n int)", "SELECT aergo_commit('table')", "SELECT aergo_branch('side')",
		"SELECT aergo_branch('trunk')", "SELECT aergo_switch('trunk')",
		"INSERT INTO t (n) VALUES (1)", "SELECT aergo_commit('main')", "SELECT aergo_switch('side')",
		"INSERT INTO t (n) VALUES (2)", "ALTER TABLE t ADD state varchar(3) NOT NULL DEFAULT 'new'", "SELECT aergo_commit('side')",
		"SELECT aergo_switch('trunk')", "SELECT aergo_merge('side')",
	} {
		if _, err := c.Exec(t.Context(), sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	c.check("SELECT * FROM t", "1|1|new; 2|2|new", "UPDATE t SET state = 'long'", "22001")
}
