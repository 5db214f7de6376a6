package inspect_test

import (
	"strings"
	"testing"

	"aergo/contract/aergosql/inspect"
	"aergo/contract/aergosql/syntax"
	"aergo/internal/test/must"
)

func TestWarningsAboutBoundsAndQuotes(t *testing.T) {
	const (
		tables = "CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER) CLOSED; CREATE TABLE open (id INTEGER PRIMARY KEY);"
		loop   = "f() AS FOR r IN (SELECT id FROM t WHERE n > 0) LOOP EMIT e(r.id); END LOOP; END; CREATE FUNCTION add(i INTEGER) AS "
		insert = "INSERT INTO t (id) VALUES (i);"
	)
	keyOf := func(table string) []string { return map[string][]string{"bank.accounts": {"branch", "id"}}[table] }
	for _, c := range [][2]string{
		{"recursion", "f(n INTEGER) AS CALL f(n - 1);"},
		{"recursion", "f(n INTEGER) AS IF n > 0 THEN CALL f(n - 1); ELSE LET _r = CALL f(n + 1); END IF;"},
		{"recursion recursion", "f() AS CALL g(); END; CREATE FUNCTION g() AS CALL f(); END; CREATE FUNCTION h() AS CALL g();"},
		{"recursion", "f(n INTEGER) AS IF n = 0 THEN RETURN; END IF; CALL f(n);"},
		{"", "f(n INTEGER) AS IF n = 0 THEN RETURN; END IF; CALL f(n - 1);"},
		{"", "f(n INTEGER) AS IF n > 0 THEN LET n = n - 1; CALL f(n); END IF;"},
		{"", "f() AS IF EXISTS (SELECT 1 FROM t) THEN DELETE FROM t; CALL f(); END IF;"},
		{"", "f(c TEXT) AS LET more = CALL c.next(); IF more THEN CALL f(c); END IF;"},

		{"unbounded", "f(n INTEGER) AS LET last = 2 * n - 1; FOR i IN 1..last LOOP END LOOP;"},
		{"", "f(n INTEGER) AS REQUIRE n < 9; FOR i IN 1..n LOOP END LOOP;"},
		{"", "f(n INTEGER) AS FOR i IN 1..least(n, 9) + n % 4 LOOP END LOOP;"},
		{"unbounded", "f() AS FOR r IN (SELECT id FROM open) LOOP END LOOP;"},
		{"", "f() AS FOR r IN (SELECT id FROM open LIMIT 9) LOOP END LOOP; FOR r IN (SELECT id FROM open WHERE id = 1) LOOP END LOOP;"},
		{"", "f(a INTEGER) AS FOR r IN (SELECT id FROM open WHERE id >= a AND id < a + 9) LOOP END LOOP;"},
		{"unbounded", loop + insert},
		{"", loop + "REQUIRE caller() = 'ada'; " + insert},
		{"", loop + "REQUIRE (SELECT count(*) FROM t) < 9; " + insert},

		{"quoted-search", "f() AS REQUIRE NOT EXISTS (SELECT 1 FROM bank.accounts WHERE id = 1);"},
		{"quoted-search", "f() AS RETURN (SELECT sum(n) FROM unknown.orders WHERE n > 0);"},
		{"quoted-search", "f() AS RETURN (SELECT 1 FROM t LEFT JOIN bank.accounts a ON a.id = t.id WHERE branch = 1);"},
		{"", "f() AS RETURN (SELECT 1 FROM t JOIN bank.accounts a ON a.id = t.id WHERE 1 = branch);"},
		{"", "f() AS RETURN (SELECT n FROM unknown.orders WHERE id = 1) + (SELECT count(*) FROM aergo.links);"},
	} {
		p, err := syntax.Parse(tables+"CREATE FUNCTION "+c[1]+" END;", syntax.Second)
		must.Do(t, err)
		var kinds []string
		for _, w := range inspect.Warnings(p, keyOf) {
			kinds = append(kinds, w.Kind)
		}
		if got := strings.Join(kinds, " "); got != c[0] {
			t.Errorf("%s\nhas %q, want %q", c[1], got, c[0])
		}
	}
}
