package sqlquery_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/faultfs"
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

var findsMail = cases{{"SELECT id FROM people WHERE mail = 'p7@example.org'", "7"}}

// indexFiles returns the contents of all files below the folder derived, keyed by path.
func indexFiles(t *testing.T, derived string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must.Do(t, filepath.WalkDir(derived, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		files[path] = string(data)
		return err
	}))
	return files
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

func TestIndexFilesFollowTheChange(t *testing.T) {
	r, derived := newPeopleRepo(t)
	findsMail.check(t, r, "")
	before := indexFiles(t, derived)

	for i := range 10 {
		execute(t, r, fmt.Sprintf("UPDATE people SET mail = 'new%d' WHERE id = 8", i))
		repotest.Commit(t, r, "a change")
		cases{{"SELECT mail FROM people WHERE mail BETWEEN 'new' AND 'new9'", fmt.Sprintf(`"new%d"`, i)}}.check(t, r, "")
	}
	after := indexFiles(t, derived)
	for path, data := range after {
		if _, had := before[path]; !had && len(data) > 200 {
			t.Errorf("one row has cost a file of %d bytes", len(data))
		}
	}
	if len(after) != 9 {
		t.Errorf("there are %d files, want those of eight states and their base", len(after))
	}

	execute(t, r, "DROP INDEX by_mail")
	for _, want := range []int{9, 0} { // the index stays until its removal is committed
		_, err := r.GC(t.Context())
		must.Do(t, err)
		if len(indexFiles(t, derived)) != want {
			t.Errorf("gc has left %d files, want %d", len(indexFiles(t, derived)), want)
		}
		if want > 0 {
			repotest.Commit(t, r, "no index")
		}
	}
}

func TestDamagedIndexFilesAreRebuilt(t *testing.T) {
	r, derived := newPeopleRepo(t)
	findsMail.check(t, r, "")
	must.Do(t, os.RemoveAll(derived))
	findsMail.check(t, r, "")
	files := indexFiles(t, derived)
	if len(files) != 1 {
		t.Fatalf("there are %d files", len(files))
	}
	path := slices.Collect(maps.Keys(files))[0]
	intact := files[path]

	flipBit := func(at int) string { return intact[:at] + string([]byte{intact[at] ^ 1}) + intact[at+1:] }
	for name, data := range map[string]string{
		"empty": "", "torn": intact[:len(intact)/2], "zeros": strings.Repeat("\x00", len(intact)),
		"block": flipBit(100), "directory": flipBit(len(intact) - 55), "count": flipBit(len(intact) - 13), "length": flipBit(len(intact) - 12),
	} {
		must.Do(t, os.WriteFile(path, []byte(data), 0o644))
		cases{{"SELECT id FROM people WHERE mail IN ('p0@example.org', 'p7@example.org')", "0; 7"}}.check(t, r, "")
		if indexFiles(t, derived)[path] != intact {
			t.Errorf("%s: the file was not made anew", name)
		}
	}

	// If the folder for indexes cannot be created, the query scans the table.
	must.Do(t, errors.Join(os.RemoveAll(derived), os.WriteFile(derived, nil, 0o644)))
	findsMail.check(t, r, "")
}

// The repository is opened twice, to simulate two processes that use an index concurrently.
func TestManyAskAnIndexAtOnce(t *testing.T) {
	folder, opts := faultfs.New(), repotest.Options(t)
	opts.DerivedPath = t.TempDir()
	writer := repotest.Init(t, folder, opts)
	execute(t, writer, "CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE INDEX ON t (n); INSERT INTO t VALUES (0, 0), (1, 1)")
	repotest.Commit(t, writer, "t")
	other, err := repo.Open(folder, opts)
	must.Do(t, err)
	defer other.Close()

	for i := 1; i < 12; i++ {
		var asking sync.WaitGroup
		for _, r := range []*repo.Repo{writer, writer, other, other} {
			asking.Go(func() { cases{{"SELECT n FROM t WHERE n > 0", fmt.Sprint(i)}}.check(t, r, "HEAD") })
		}
		if i%3 == 0 {
			asking.Go(func() { _ = os.RemoveAll(opts.DerivedPath) })
		}
		asking.Wait()
		execute(t, writer, "UPDATE t SET n = n + 1 WHERE id = 1")
		repotest.Commit(t, writer, "more")
	}
}

func TestNoIndexKeepsWhatIsErased(t *testing.T) {
	r, derived := newPeopleRepo(t)
	execute(t, r, "UPDATE people SET mail = 'secret' WHERE id = 700")
	repotest.Commit(t, r, "an address")
	execute(t, r, "DELETE FROM people WHERE id = 700")
	repotest.Commit(t, r, "removed")
	indexHasSecret := func() bool { return strings.Contains(fmt.Sprint(indexFiles(t, derived)), "secret") }
	ask := func(want string) {
		t.Helper()
		cases{{"SELECT id FROM people WHERE mail = 'secret'", want}, {"SELECT id FROM people WHERE mail LIKE 's%'", want}}.check(t, r, "HEAD~1")
	}
	ask("700")
	if !indexHasSecret() {
		t.Fatal("the index does not have the value")
	}

	_, err := r.Erase(t.Context(), repo.EraseRequest{Table: "people", Key: "700", Fields: []string{"mail"}, Reason: "asked"})
	must.Do(t, err)
	if indexHasSecret() {
		t.Error("a file has the value still")
	}
	ask("")
	cases{{"SELECT id FROM people WHERE mail = 'erased: asked'", "700"}}.check(t, r, "HEAD~1")
	if indexHasSecret() {
		t.Error("a file has the value again")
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
