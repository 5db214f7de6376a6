package postgres

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func (w *world) wantDifferences(since string, want int) {
	w.t.Helper()
	var all []repo.Difference
	must.Do(w.t, w.repo.Diff(w.t.Context(), since, "", "", func(d repo.Difference) error {
		all = append(all, d)
		return nil
	}))
	if len(all) != want {
		w.t.Errorf("%d differences, want %d: %.400v", len(all), want, all[:min(len(all), 3)])
	}
}

func TestReplacedTableDiffersOnlyInChangedRows(t *testing.T) {
	w := newWorld(t)
	const create = "CREATE TABLE df (n bigint, s text, x float); CREATE INDEX ix ON df (n)"
	const rows = "INSERT INTO df SELECT i / 2, nullif(repeat('x', i % 2 * i * 100), ''), 1.5 FROM generate_series"
	const fill = rows + "(0, 99) i; " + rows + "(100, 199) i"
	w.sql(create, fill)
	w.commit()
	w.sql("DROP TABLE df", create, fill)
	w.wantDifferences("HEAD", 0)
	w.sql("BEGIN; DROP TABLE df; "+create+"; "+fill+"; COMMIT", "TRUNCATE df; "+fill)
	w.wantDifferences("HEAD", 0)
	got := w.query("SELECT aergo_commit('same')")
	if w.pending() != 0 || w.query("SELECT count(*) FROM aergo_log WHERE message = 'same'") != "0" {
		t.Errorf("the commit of no change gave %s", got)
	}

	for _, step := range []string{"DROP TABLE df", create, fill} { // as on a daemon
		w.sql(step)
		w.commit()
	}
	w.wantDifferences("HEAD~3", 0)

	repotest.CheckoutNew(t, w.repo, "side")
	w.sql("UPDATE df SET x = 7 WHERE n = 90", "SELECT aergo_commit('edit')")
	repotest.Checkout(t, w.repo, "master")
	w.sql("DROP TABLE df", create, "INSERT INTO df VALUES (-2), (-1); "+rows+"(0, 49) i; INSERT INTO df VALUES (-3); "+rows+"(60, 200) i")
	w.wantDifferences("HEAD", 2+1+10+1)
	w.sql("SELECT aergo_commit('replace')")
	must.Do(t, w.mergeSide())
	w.want("SELECT n FROM df LIMIT 3", "-2; -1; 0", "SELECT count(*), count(*) FILTER (WHERE x = 7) FROM df", "194|2")
	repotest.Verify(t, w.repo)
}

func TestReplacedTableKeepsNothingOfItsDefinition(t *testing.T) {
	w := newWorld(t)
	w.sql("CREATE TABLE t (a int PRIMARY KEY, b int NOT NULL UNIQUE DEFAULT 3, c varchar(1)); INSERT INTO t VALUES (1, 1, 'x')")
	w.commit()
	w.sql("DROP TABLE t; CREATE TABLE t (a int, b int, c text PRIMARY KEY); INSERT INTO t VALUES (1, 1, 'xx'), (1, 1, 'y'), (1, DEFAULT, 'z')")
	w.commit()
	w.want("TABLE t", "1|1|xx; 1|1|y; 1|NULL|z")
	w.sql("DROP TABLE t; CREATE TABLE t (a int PRIMARY KEY, b int UNIQUE, c text); INSERT INTO t VALUES (2, 1)")
	w.want("INSERT INTO t VALUES (3, 1)", "23505")
}

func TestRenamesSwapTables(t *testing.T) {
	w := newWorld(t)
	w.sql(`CREATE TABLE a (id serial PRIMARY KEY, gone int UNIQUE, was text UNIQUE CHECK (was ~ '^a'), up int REFERENCES a);
		ALTER TABLE a DROP gone; ALTER TABLE a RENAME was TO s; CREATE TABLE b (s int, id text);
		CREATE TABLE child (id int REFERENCES a ON DELETE CASCADE, s text REFERENCES a (s)); CREATE VIEW v AS SELECT s FROM a;
		INSERT INTO a (s, up) VALUES ('a1', 2), ('a2', NULL); INSERT INTO b VALUES (5, repeat('b', 99999)); INSERT INTO child VALUES (1, 'a2')`)
	w.commit()
	const swap = "BEGIN; ALTER TABLE a RENAME TO tmp; ALTER TABLE b RENAME TO a; ALTER TABLE tmp RENAME TO b; COMMIT"
	for _, names := range [][2]string{{"b", "a"}, {"a", "b"}, {"b", "a"}} {
		w.sql(swap, "SELECT aergo_commit('swap')")
		w.want("TABLE "+names[0], "1|a1|2; 2|a2|NULL", "SELECT s, length(id) FROM "+names[1], "5|99999", "TABLE v", "a1; a2",
			"TABLE tmp", "42P01",
			"INSERT INTO "+names[0]+" VALUES (9, 'a1')", "23505", "INSERT INTO "+names[0]+" VALUES (9, 'b')", "23514",
			"INSERT INTO "+names[0]+" VALUES (9, 'a', 8)", "23503", "INSERT INTO child VALUES (1, 'a3')", "23503")
	}
	w.want("INSERT INTO b (s) VALUES ('a3') RETURNING id", "3", "DELETE FROM b WHERE id = 1; SELECT count(*) FROM child", "DELETE 1; 0")
	repotest.Verify(t, w.repo)
}

func TestRenamesPutStagingTableInPlace(t *testing.T) {
	w := newWorld(t)
	w.sql("CREATE TABLE live (id int PRIMARY KEY, n int); INSERT INTO live VALUES (1, 1), (2, 0)")
	for _, n := range []string{"5", "6", "7"} {
		w.sql("SELECT aergo_commit('load')", "CREATE TABLE next (id int PRIMARY KEY, n int); INSERT INTO next VALUES (1, 1), (2, "+n+")",
			"ALTER TABLE live RENAME TO old; ALTER TABLE next RENAME TO live", "DROP TABLE old")
		w.want("TABLE live", "1|1; 2|"+n)
	}
	w.sql("ALTER TABLE accounts RENAME TO before; CREATE TABLE accounts (x int)", "SELECT aergo_commit('anew')")
	w.want("SELECT count(*) FROM before", "2", "SELECT count(x) FROM accounts", "0")

	repotest.Apply(t, w.repo, `{"op":"put","table":"loose","key":1,"fields":{"n":1}}`)
	w.want("ALTER TABLE loose RENAME TO other; CREATE TABLE loose (a int)", "0A000")
	repotest.Verify(t, w.repo)
}
