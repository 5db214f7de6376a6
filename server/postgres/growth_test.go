// The race detector changes the number of allocations.

//go:build !race

package postgres

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// wantSameCost fails if a script allocates much more after grow has run. Each @ in it is a running number.
func wantSameCost(c *client, grow string, scripts ...string) {
	c.t.Helper()
	n := 0
	measure := func() (all []float64) {
		c.run("SELECT aergo_commit('more')")
		for _, script := range scripts {
			all = append(all, testing.AllocsPerRun(3, func() {
				n++
				c.run(strings.ReplaceAll(script, "@", strconv.Itoa(n)))
			}))
		}
		return all
	}
	before := measure()
	c.run(grow)
	for i, after := range measure() {
		if after > 2*before[i] {
			c.t.Errorf("%s: %.0f allocations, up from %.0f", scripts[i], after, before[i])
		}
	}
}

func TestDefinitionsAndCatalogQueriesParseNoOtherTables(t *testing.T) {
	var tables strings.Builder
	for i := range 140 {
		fmt.Fprintf(&tables, "CREATE TABLE other%d (id serial PRIMARY KEY, a int NOT NULL DEFAULT 0, b text UNIQUE, c date);", i)
	}
	wantSameCost(newWorld(t).connect("shop"), tables.String(),
		"CREATE TABLE t@ (id serial PRIMARY KEY, n int)",
		"CREATE INDEX i@ ON t1 (n)",
		`INSERT INTO t1 (n) VALUES (@); SELECT attname FROM pg_attribute WHERE attrelid = 't1'::regclass;
			SELECT column_name FROM information_schema.columns WHERE table_name = 't1'`)
}

func TestIndexOnAnExpressionAndEmptyColumnCostTheSameAtAnySize(t *testing.T) {
	const fill = "INSERT INTO t (email) SELECT 'Old' || generate_series(%d, %d)"
	c := newWorld(t).connect("shop")
	c.run("CREATE TABLE t (id serial PRIMARY KEY, email text); CREATE UNIQUE INDEX ON t (lower(email))", fmt.Sprintf(fill, 1, 400))
	wantSameCost(c, fmt.Sprintf(fill, 401, 8000),
		"INSERT INTO t (email) VALUES ('new@')",
		"INSERT INTO t (email) VALUES ('OLD@') ON CONFLICT (lower(email)) DO UPDATE SET email = 'moved@'",
		"ALTER TABLE t ADD COLUMN c@ varchar(20)")
}

func TestQuestionsAboutOneTableCostTheSameBesideMany(t *testing.T) {
	var tables strings.Builder
	for i := range 140 {
		fmt.Fprintf(&tables, "CREATE TABLE other%d (id serial PRIMARY KEY, a text); CREATE VIEW view%[1]d AS SELECT a FROM other%[1]d;", i)
	}
	c := newWorld(t).connect("shop")
	c.run("CREATE TABLE t (id serial PRIMARY KEY, n int DEFAULT 1); CREATE VIEW v AS SELECT n FROM t")
	wantSameCost(c, tables.String(),
		"SELECT seqstart FROM pg_sequence WHERE seqrelid = 't_id_seq'::regclass",
		"SELECT last_value FROM t_id_seq",
		"SELECT pg_get_viewdef('v'::regclass)",
		`SELECT attname, adbin FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
			LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE relname = 't'`)
}
