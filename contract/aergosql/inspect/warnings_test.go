package inspect_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/contract/aergosql/inspect"
	"aergo/contract/aergosql/syntax"
	"aergo/internal/test/must"
)

func TestWarnings(t *testing.T) {
	const table = "CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, until INTEGER);\n"
	for source, want := range map[string]string{
		"FUNCTION f() AS RETURN 1;\nEMIT e(); END":                                                                                                           "3 unreachable",
		"FUNCTION f(a BOOL) AS IF a THEN RETURN 1; ELSE REQUIRE FALSE; END IF;\nEMIT e(); END":                                                               "3 unreachable",
		"FUNCTION f() AS IF FALSE THEN\nEMIT e(); ELSEIF TRUE THEN EMIT e(); ELSE\nEMIT e(); END IF; END":                                                    "3 unreachable, 4 unreachable",
		"FUNCTION f() AS TRY RETURN 1; CATCH END TRY; EMIT e(); END":                                                                                         "",
		"FUNCTION f(a TEXT, _b TEXT) AS\nLET c = 1; FOR i IN 1..2 LOOP END LOOP; END":                                                                        "2 unused, 3 unused",
		"FUNCTION f(a TEXT, n INTEGER) AS CALL a.g([SELECT id FROM t LIMIT n]); END":                                                                         "",
		"FUNCTION f() AS LET n = coalesce((SELECT max(id) FROM t), 0) + 1;\nINSERT INTO t (id) VALUES (n); END":                                              "3 computed-key",
		"FUNCTION f() AS INSERT INTO t (id) SELECT count(*) FROM t; END":                                                                                     "2 computed-key",
		"FUNCTION f() AS UPDATE t SET until = until + 1; INSERT INTO t (id) VALUES ((SELECT until FROM t WHERE id = 0)); END":                                "2 computed-key",
		"FUNCTION f(n INTEGER) AS INSERT INTO t (id, until) VALUES (n, (SELECT max(until) FROM t)); END":                                                     "",
		"PRIVATE FUNCTION f() AS CALL f(); END":                                                                                                              "2 unused, 2 recursion",
		"PRIVATE FUNCTION f() AS END; CREATE FUNCTION g() AS CALL f(); END":                                                                                  "",
		"FUNCTION f(a BOOL) RETURNS TEXT AS IF a THEN RETURN 'a'; END IF; END":                                                                               "2 no-answer",
		"FUNCTION f() RETURNS TEXT AS\nRETURN; END":                                                                                                          "3 no-answer",
		"FUNCTION f() RETURNS TEXT AS TRY RETURN 'a'; CATCH RETURN NULL; END TRY; END":                                                                       "",
		"FUNCTION f() RETURNS TEXT AS RETURN 1; END":                                                                                                         "2 kinds",
		"FUNCTION f(a TEXT) AS DELETE FROM t WHERE id = a; END":                                                                                              "2 kinds",
		"FUNCTION f() AS LET h = sha256('a'); REQUIRE h IN ('00'); END":                                                                                      "2 kinds",
		"FUNCTION f() AS REQUIRE (SELECT max(name) FROM t) > 1; END":                                                                                         "2 kinds",
		"FUNCTION f(a BOOL) AS LET x = 1; IF a THEN LET x = 'a'; END IF; REQUIRE x = 'a'; END":                                                               "",
		"FUNCTION f(a ANY) AS LET x = NULL; LET x = 'a' || 1; REQUIRE x = 'a' AND a = 1; END":                                                                "",
		"FUNCTION f() AS LET now = signed_at() / 1000;\nDELETE FROM t WHERE until < now; END":                                                                "3 signed-at",
		"FUNCTION f() AS REQUIRE block_time() - signed_at() < 5 AND signed_at() < block_time(); END":                                                         "",
		"REENTRANT FUNCTION f(c TEXT) AS CALL c.g();\nDELETE FROM t; END":                                                                                    "3 reentrancy",
		"REENTRANT FUNCTION f(c TEXT) AS FOR i IN 1..2 LOOP\nDELETE FROM t;\nCALL c.g(); END LOOP; END":                                                      "3 reentrancy",
		"REENTRANT FUNCTION f(c TEXT) AS DELETE FROM t; CALL c.g(); END":                                                                                     "",
		"FUNCTION f(c TEXT) AS CALL c.g(); DELETE FROM t; END":                                                                                               "",
		"REENTRANT FUNCTION f(c TEXT) AS CALL g(c);\nCALL h(); END; CREATE FUNCTION g(c TEXT) AS CALL c.g(); END; CREATE FUNCTION h() AS DELETE FROM t; END": "3 reentrancy",
		"REENTRANT FUNCTION f(c TEXT) AS CALL g(c); END; CREATE PRIVATE FUNCTION g(c TEXT) AS CALL c.g();\nDELETE FROM t; END":                               "3 reentrancy",
	} {
		p, err := syntax.Parse(table+"CREATE "+source+";", syntax.Second)
		must.Do(t, err)
		var got []string
		for _, w := range inspect.Warnings(p, nil) {
			got = append(got, fmt.Sprint(w.Line, " ", w.Kind))
		}
		if got := strings.Join(got, ", "); got != want {
			t.Errorf("%s\nhas %q, want %q", source, got, want)
		}
	}
}
