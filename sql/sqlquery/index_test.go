package sqlquery_test

import (
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// newPeopleRepo returns a repository and its folder for derived data. The repository has a committed table,
// people, with 1,000 rows and an index on the column mail.
func newPeopleRepo(t *testing.T) (*repo.Repo, string) {
	r, derived := newIndexedRepo(t)
	csv := "id,mail,team\n"
	for id := range 1000 {
		csv += fmt.Sprintf("%d,p%d@example.org,%d\n", id, id, id%100)
	}
	load(t, r, map[string]string{"people": csv})
	repotest.Commit(t, r, "people")
	execute(t, r, "CREATE INDEX by_mail ON people (mail)")
	repotest.Commit(t, r, "an index")
	return r, derived
}

func TestIndexesAreDeclared(t *testing.T) {
	r, _ := newIndexedRepo(t)
	execute(t, r, `CREATE TABLE c (id INT PRIMARY KEY, mail TEXT UNIQUE, city TEXT);
		CREATE TABLE o (id INT PRIMARY KEY, c INT REFERENCES c, day DATE, amount DECIMAL, note TEXT);
		INSERT INTO c VALUES (1, 'a', 'Rome'), (2, 'b', 'Oslo');
		INSERT INTO o SELECT i, 1 + i % 2, '2026-01-01', i, i FROM generate_series(1, 40) i;
		CREATE INDEX ON o (day, amount); CREATE INDEX IF NOT EXISTS o_day_amount_idx ON o (note);
		CREATE UNIQUE INDEX one_note ON o USING btree (note); ALTER TABLE o RENAME amount TO total`)
	cases{
		{"SELECT * FROM aergo_indexes", `"c"|"unique mail"|["mail"]|true|"unique"; "o"|"o_day_amount_idx"|["day","total"]|false|"index"; ` +
			`"o"|"one_note"|["note"]|true|"unique"; "o"|"references c c"|["c"]|false|"references"`},
		{"EXPLAIN SELECT note FROM o", "error: line 1, column 1: aergo's dialect has only queries, and EXPLAIN begins none"},
		{"SELECT sum(total) FROM o a, o b", "error: line 1, column 12: ambiguous column name: total"},
	}.check(t, r, "")

	execute(t, r, "DROP INDEX one_note; DROP INDEX IF EXISTS one_note; ALTER TABLE o DROP day; CREATE INDEX i ON o (note)")
	cases{{"SELECT name FROM aergo_indexes", `"unique mail"; "i"; "references c c"`}}.check(t, r, "")
	execute(t, r, "DROP TABLE o; CREATE TABLE o (id INT PRIMARY KEY, note TEXT)")
	cases{{"SELECT name FROM aergo_indexes", `"unique mail"`}}.check(t, r, "")
}

// Index declarations merge, and they do not count as rules, so a table that has only indexes keeps the fast
// paths of tables without rules.
func TestIndexesMergeAndAreNoRules(t *testing.T) {
	r, _ := newPeopleRepo(t)
	repotest.CheckoutNew(t, r, "side")
	execute(t, r, "CREATE INDEX ON people (team); CREATE INDEX ON people (team, mail)")
	repotest.Commit(t, r, "two")
	repotest.Checkout(t, r, "master")
	execute(t, r, "CREATE INDEX ON people (team); DROP INDEX by_mail; ALTER TABLE people RENAME mail TO address")
	repotest.Commit(t, r, "one of them")
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)

	cases{{"SELECT columns FROM aergo_indexes", `["team"]; ["team","address"]`}}.check(t, r, "")
	if s, err := r.Schema(t.Context(), "people", ""); err != nil || s.HasRules() {
		t.Errorf("%+v, %v", s, err)
	}
	repotest.Verify(t, r)
}

func TestIndexMeetsTheDropOfItsColumn(t *testing.T) {
	r, _ := newIndexedRepo(t)
	execute(t, r, "CREATE TABLE t (id INT PRIMARY KEY, a TEXT, b TEXT)")
	repotest.Commit(t, r, "t")
	repotest.CheckoutNew(t, r, "side")
	execute(t, r, "CREATE INDEX i ON t (a); CREATE INDEX j ON t (a, b)")
	repotest.Commit(t, r, "indexes")
	repotest.Checkout(t, r, "master")
	execute(t, r, "ALTER TABLE t DROP a")
	repotest.Commit(t, r, "no column")
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)

	execute(t, r, "CREATE INDEX i ON t (b); ALTER TABLE t ADD a TEXT")
	cases{{"SELECT name, columns FROM aergo_indexes", `"i"|["b"]`}}.check(t, r, "")
	if s, err := r.Schema(t.Context(), "t", ""); err != nil || len(s.Indexes) != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}

// An index changes neither the reported exceptions nor the rows of a result, even if an exception turns up
// late in a join.
func TestIndexesAndExceptions(t *testing.T) {
	r, _ := newPeopleRepo(t)
	load(t, r, map[string]string{"teams": "id,n\n1,1\n2,2\n"})
	execute(t, r, "PUT people (id, team) VALUES (500, 'none'), (999, 'none')")

	for range 2 {
		if got := execute(t, r, "SELECT id FROM people WHERE team = 7"); got != "team 2" {
			t.Errorf("it has left out %q", got)
		}
		cases{
			{"SELECT count(*), sum(id) FROM people WHERE team = 7", "10|4570"},
			{"SELECT id FROM people WHERE team = 'none'", "500; 999"},
			{"SELECT p.id FROM teams t JOIN people p ON p.team = t.n WHERE t.id = 2 LIMIT 2", "2; 102"},
		}.check(t, r, "")
		execute(t, r, "CREATE INDEX IF NOT EXISTS i ON people (team)")
	}
}
