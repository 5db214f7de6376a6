package indexes_test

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
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// answer runs a query at a revision and returns one line for each row, with | between the values. If the
// query fails, answer returns "error: " and the message.
func answer(t testing.TB, r repo.API, at, sql string) string {
	t.Helper()
	var lines []string
	err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, At: at}, func(row repo.QueryRow) error {
		if row.Columns != nil {
			return nil
		}
		var cells []string
		for _, v := range row.Values {
			cells = append(cells, string(value.AppendJSON(nil, v)))
		}
		lines = append(lines, strings.Join(cells, "|"))
		return nil
	})
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(lines, "\n")
}

// cases lists pairs of a statement and its expected result.
type cases [][2]string

func (all cases) check(t *testing.T, r repo.API, at string) {
	t.Helper()
	for _, c := range all {
		if got := answer(t, r, at, c[0]); got != strings.ReplaceAll(c[1], "; ", "\n") {
			t.Errorf("%s\n got %s\nwant %s", c[0], strings.ReplaceAll(got, "\n", "; "), c[1])
		}
	}
}

// newIndexedRepo returns a repository that can store indexes, and the folder that holds them.
func newIndexedRepo(t testing.TB) (r *repo.Repo, derived string) {
	opts := repotest.Options(t)
	opts.DerivedPath = t.TempDir()
	return repotest.Init(t, faultfs.New(), opts), opts.DerivedPath
}

// load imports a table from a CSV text, whose first column is the key.
func load(t testing.TB, r repo.API, name, csv string) {
	t.Helper()
	key, _, _ := strings.Cut(csv, ",")
	_, err := r.Import(t.Context(), strings.NewReader(csv), repo.ImportRequest{Table: name, Format: "csv", Key: []string{key}})
	must.Do(t, err)
}

// newPeopleRepo returns a repository and its folder for derived data. The repository has a committed table,
// people, with 1,000 rows and an index on the column mail.
func newPeopleRepo(t *testing.T) (*repo.Repo, string) {
	r, derived := newIndexedRepo(t)
	csv := "id,mail,team\n"
	for id := range 1000 {
		csv += fmt.Sprintf("%d,p%d@example.org,%d\n", id, id, id%100)
	}
	load(t, r, "people", csv)
	repotest.Commit(t, r, "people")
	repotest.Script(t, r, "CREATE INDEX by_mail ON people (mail)")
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

func TestIndexFilesFollowTheChange(t *testing.T) {
	r, derived := newPeopleRepo(t)
	findsMail.check(t, r, "")
	before := indexFiles(t, derived)

	for i := range 10 {
		repotest.Script(t, r, fmt.Sprintf("UPDATE people SET mail = 'new%d' WHERE id = 8", i))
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

	repotest.Script(t, r, "DROP INDEX by_mail")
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
	repotest.Script(t, writer, "CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE INDEX ON t (n); INSERT INTO t VALUES (0, 0), (1, 1)")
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
		repotest.Script(t, writer, "UPDATE t SET n = n + 1 WHERE id = 1")
		repotest.Commit(t, writer, "more")
	}
}

func TestNoIndexKeepsWhatIsErased(t *testing.T) {
	r, derived := newPeopleRepo(t)
	repotest.Script(t, r, "UPDATE people SET mail = 'secret' WHERE id = 700")
	repotest.Commit(t, r, "an address")
	repotest.Script(t, r, "DELETE FROM people WHERE id = 700")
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

// TestIndexesOfWordsAreRightAtEveryRevision runs each full-text search twice and compares the results: with a
// literal pattern, which uses the index, and with a computed pattern, which cannot.
func TestIndexesOfWordsAreRightAtEveryRevision(t *testing.T) {
	r, derived := newIndexedRepo(t)
	rng := random.New(t)
	word := func() string { return []string{"É", "e", "w"}[rng.IntN(3)] + fmt.Sprint(rng.IntN(40)) }
	text := func() string { return word() + " all " + word() }
	endless := strings.Repeat("x", 200)

	csv := "name,title,body\nlong," + endless + "a," + strings.Repeat("far ", 50_000) + "e7\n"
	for id := range 400 {
		csv += fmt.Sprintf("n%d,%s,%s\n", id, word(), text())
	}
	load(t, r, "t", csv)
	repotest.Commit(t, r, "rows")

	ask := func(at string) {
		t.Helper()
		for _, pattern := range []string{
			word(), word() + " all", word() + "*", word() + " OR n7", `"all ` + word() + `"`,
			"all", "far", endless + "a", endless + "b", endless + "*",
		} {
			for _, sql := range []string{
				"SELECT name FROM t WHERE body MATCH %s", "SELECT name FROM t WHERE t MATCH %s AND lower(name) > 'l' ORDER BY name DESC",
			} {
				sql += " LIMIT 50"
				got, want := answer(t, r, at, fmt.Sprintf(sql, "'"+pattern+"'")), answer(t, r, at, fmt.Sprintf(sql, "'"+pattern+"' || ''"))
				if got != want || strings.HasPrefix(got, "error") {
					t.Fatalf("%s for %s at %q:\n got %s\nwant %s", sql, pattern, at, got, want)
				}
			}
		}
	}
	ask("")
	made := indexFiles(t, derived)
	answer(t, r, "", "SELECT name FROM t WHERE body MATCH 'e7'")
	if len(made) != 2 || !maps.Equal(made, indexFiles(t, derived)) {
		t.Errorf("%d files for two indexes, or they are made again", len(made))
	}

	repotest.Script(t, r, "UPDATE t SET body = title || ' all "+text()+"' WHERE name LIKE '%3'; DELETE FROM t WHERE t MATCH 'w1* OR far'")
	ask("")
	repotest.Commit(t, r, "changes")
	ask("HEAD")
	ask("HEAD~1")
}
