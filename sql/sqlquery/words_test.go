package sqlquery_test

import (
	"testing"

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
