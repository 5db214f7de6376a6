package aergosql

import (
	"errors"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
)

// TestUnsupportedKeywordsGetAdvice checks the SQL keywords that AERGOSQL does not support. Each must be
// refused with advice on the alternative, and never be read as a name.
func TestUnsupportedKeywordsGetAdvice(t *testing.T) {
	const tables = "CREATE TABLE o (id TEXT PRIMARY KEY, cust TEXT); CREATE TABLE c (id TEXT PRIMARY KEY); CREATE FUNCTION f() AS "
	for _, statement := range []string{
		"RETURN (SELECT count(*) FROM o RIGHT JOIN c ON cust = c.id)", "RETURN (SELECT count(*) FROM o FULL JOIN c ON cust = c.id)",
		"RETURN (SELECT count(*) FROM o full OUTER JOIN c ON cust = c.id)", "RETURN (SELECT count(*) FROM o NATURAL JOIN c)",
		"RETURN (SELECT count(*) FROM o JOIN c USING (id))", "RETURN (SELECT id FROM o EXCEPT SELECT id FROM c)",
		"RETURN (SELECT id FROM o INTERSECT SELECT id FROM c)", "RETURN (SELECT count(*) OVER () FROM o)",
		"RETURN (SELECT count(*) FILTER (WHERE id = 'a') FROM o)",
		"RETURN (SELECT id COLLATE nocase FROM o)", "RETURN (SELECT cust ISNULL FROM o)",
		"INSERT INTO c (id) VALUES ('a') ON CONFLICT DO NOTHING",
		"INSERT INTO c (id) SELECT id FROM o ON CONFLICT DO NOTHING",
	} {
		_, err := compile(1, tables+statement+"; END;")
		if at := new(lang.Error); !errors.As(err, &at) || at.Help == "" {
			t.Errorf("%s: %v", statement, err)
		}
	}
	_, err := compile(1, tables+`RETURN (SELECT count(*) AS over FROM o AS "right" CROSS JOIN c "full" WHERE "right".id = "full".id); END;`)
	must.Do(t, err)
}

// TestCastToSizedDecimalRoundsOrRefusesLikePostgreSQL compares casts to DECIMAL with a precision and scale
// with the results of PostgreSQL.
func TestCastToSizedDecimalRoundsOrRefusesLikePostgreSQL(t *testing.T) {
	for cast, want := range map[string]string{
		"1.005 AS DECIMAL(12,2)": "1.01", "-1.005 AS NUMERIC(12, 2)": "-1.01", "1.004 AS DECIMAL(12,2)": "1.00",
		"'2.5' AS DECIMAL(3)": "3", "0.999 AS DECIMAL(3,3)": "0.999",
		"1.239 AS DECIMAL": "1.239", "999.995 AS DECIMAL(5,2)": "does not fit DECIMAL(5,2)", "1 AS DECIMAL(2,2)": "does not fit DECIMAL(2,2)",
		"1 AS DECIMAL(2,3)": "invalid precision or scale", "1 AS DECIMAL(0)": "invalid precision or scale",
		"1 AS DECIMAL(1,2,3)": "invalid precision or scale", "1 AS DECIMAL(x)": "invalid precision or scale",
	} {
		rows, _, err := runQuery(1, nil, "SELECT CAST("+cast+")")
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = rows[0][0].String()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("CAST(%s) is %s, want %s", cast, got, want)
		}
	}
	if _, err := compile(1, "CREATE FUNCTION f(a DECIMAL(5,2)) AS RETURN a; END;"); err == nil {
		t.Error("a parameter has a size that nobody holds it to")
	}
}

// TestCheckNamesRefusesOnlyUndefinedNames checks that CheckNames refuses names that are undefined where they
// are used, and accepts valid names.
func TestCheckNamesRefusesOnlyUndefinedNames(t *testing.T) {
	const tables = "CREATE TABLE o (id TEXT PRIMARY KEY, cust TEXT); CREATE TABLE c (id TEXT PRIMARY KEY); "
	columns := func(name string) ([]string, error) {
		return map[string][]string{"o": {"id", "cust"}, "c": {"id"}}[name], nil
	}
	for statement, want := range map[string]string{
		"REQUIRE amout > 0":                                                                "no variable or column amout",
		"LET x = (SELECT count(*) FROM o WHERE a = b)":                                     "no variable or column b",
		"UPDATE o SET custt = a":                                                           "no column custt",
		"INSERT INTO c (idd) VALUES (a)":                                                   "no column idd",
		"RETURN (SELECT p.id FROM o)":                                                      "no table or row p",
		"RETURN (SELECT o.name FROM o)":                                                    "no column name",
		"FOR r IN (SELECT id AS k FROM o) LOOP LET x = r.id; END LOOP":                     "no column id",
		"FOR r IN (SELECT id AS k FROM o) LOOP LET x = r.k; END LOOP":                      "",
		"FOR r IN (SELECT * FROM o) LOOP LET x = r.id; END LOOP":                           "",
		"RETURN (SELECT count(*) FROM o WHERE EXISTS (SELECT 1 FROM c WHERE c.id = cust))": "",
		"RETURN (SELECT o.id FROM o ORDER BY cust LIMIT a)":                                "",
		"RETURN (SELECT count(*) AS n FROM o GROUP BY cust ORDER BY n LIMIT 1)":            "",
		"RETURN (SELECT anything FROM elsewhere)":                                          "",
		"DELETE FROM o WHERE cust = a":                                                     "",
	} {
		source := tables + "CREATE FUNCTION f(a TEXT) AS " + statement + "; END;"
		p, err := compile(1, source)
		must.Do(t, err)
		err = p.CheckNames(columns)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", statement, err, want)
		}
	}
}
