package catalogexec

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/sql/pgparse"
)

// numberCatalog has every table with the columns n and next, and the numbers below its value in n.
type numberCatalog int64

func (c numberCatalog) Relation(string, string) ([]Column, func() [][]any, error) {
	return []Column{{Name: "n", Type: OID}, {Name: "next", Type: Int4}}, func() (rows [][]any) {
		for n := range int64(c) {
			rows = append(rows, []any{n, n + 1})
		}
		return rows
	}, nil
}

func (numberCatalog) Function(string) (Function, bool) { return Function{}, false }
func (numberCatalog) Name(Type, int64) string          { return "" }
func (numberCatalog) OID(Type, string) (int64, error)  { return 0, nil }

// What queries answer is tested in package catalog, against Postgres.
func TestJoinsCostWhatTheyFind(t *testing.T) {
	const rows = 1000
	for sql, want := range map[string]int64{
		"SELECT count(*) FROM t a, t b, t c, t d WHERE a.next = d.n AND d.next = b.n AND b.next = c.n": rows - 3,
		"SELECT count(c.n) FROM t a LEFT JOIN (t b JOIN t c ON b.next = c.n) ON a.next = b.n":          rows - 2,
		"SELECT count((SELECT b.n FROM t b WHERE b.n = a.next)) FROM t a":                              rows - 1,
		"SELECT count(*) FROM t a JOIN (SELECT n + 1 AS n FROM t) b USING (n)":                         rows - 1,
	} {
		st, err := pgparse.Parse(sql)
		must.Do(t, err)
		q, err := Compile(t.Context(), st, numberCatalog(rows), 0)
		must.Do(t, err)
		got, err := q.Run(nil)
		must.Do(t, err)
		if got[0][0] != want || q.in.steps > 20*rows {
			t.Errorf("%s: %v in %d steps", sql, got, q.in.steps)
		}
	}
}
