package sqlquery_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
)

func TestWordsAreFound(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{
		"notes": "id,title,body,n\n1,Crème brûlée,A sweet for 4,4\n2,Foxes,\"The red fox, a red fox\",7\n3,Fox,,9\n", "sums": "id,n\n1,5\n",
	})
	cases{
		{"SELECT id FROM notes WHERE title MATCH 'CREME'", "1"},
		{"SELECT id FROM notes x WHERE x MATCH 'sweet brul*'", "1"},
		{"SELECT id FROM notes WHERE notes MATCH '7'", ""},
		{"SELECT id FROM notes WHERE matches(title, n, 'fox* 7')", "2"},
		{"SELECT id FROM notes WHERE body NOT MATCH 'fox' AND id > 1", "3"},
		{"SELECT id FROM notes WHERE notes MATCH 'fox*' ORDER BY match_rank(notes, 'fox*') DESC", "2; 3"},
		{"SELECT count(*), max(n) FROM notes WHERE notes MATCH 'fox'", "2|9"},
		{"SELECT title MATCH NULL, sums MATCH 'a' FROM notes JOIN sums USING (id)", "null|false"},
		{`SELECT id FROM notes WHERE body MATCH '"red'`, "error: line 1, column 1: a phrase in the pattern has no closing quote"},
		{"SELECT matches('a')", "error: line 1, column 1: a search needs a text and a pattern"},
	}.check(t, r, "")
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
	load(t, r, map[string]string{"t": csv})
	repotest.Commit(t, r, "rows")

	ask := func(at string) {
		t.Helper()
		for _, pattern := range []string{
			word(), word() + " all", word() + "*", word() + " OR n7", `"all ` + word() + `"`,
			"all", "far", endless + "a", endless + "b", endless + "*",
		} {
			for _, sql := range []string{
				"SELECT name FROM t WHERE body MATCH %s", "SELECT name FROM t WHERE t MATCH %s AND name > 'l' ORDER BY name DESC",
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

	execute(t, r, "UPDATE t SET body = title || ' all "+text()+"' WHERE name LIKE '%3'; DELETE FROM t WHERE t MATCH 'w1* OR far'")
	ask("")
	repotest.Commit(t, r, "changes")
	ask("HEAD")
	ask("HEAD~1")
}
