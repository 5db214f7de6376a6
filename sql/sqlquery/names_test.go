package sqlquery_test

import (
	"testing"

	"aergo/internal/test/repotest"
)

// SQLite treats a string literal next to a dot as an identifier.
func TestTextsBesidePointsAreNames(t *testing.T) {
	r := repotest.New(t)
	load(t, r, map[string]string{"accounts": "id,balance\n1,2.50\n2,0.25\n"})
	cases{
		{`SELECT 'accounts'.* FROM accounts`, `1|2.50; 2|0.25`},
		{`SELECT 'it''s'.* FROM accounts AS 'it''s' WHERE id = 2`, `2|0.25`},
		{`SELECT sum('accounts'.balance), max(accounts.'id'), min('accounts'.'id') FROM accounts`, `2.75|2|1`},
		{`SELECT 'accounts', 'id' FROM accounts LIMIT 1`, `"accounts"|"id"`},
		{`SELECT 'others'.* FROM accounts`, `error: line 1, column 1: no such table: others`},
		{`SELECT x'00'.* FROM accounts`, `error: line 1, column 8: a name is missing before x'00'`},
		{`SELECT from.*`, `error: line 1, column 8: a name is missing before from`},
	}.check(t, r, "")
}
