package pgtable_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

func TestExceptionsAreShownUnlessComputedWith(t *testing.T) {
	r := repotest.New(t)
	_, err := r.Import(t.Context(), strings.NewReader("id,price,n\n1,2.5,1\n2,1.0,2\n3,,3\n4,1.0,4\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, r, "Prices")
	repotest.Script(t, r, `PUT t (id, price, n) VALUES (2, 'n/a', 2), (4, 'n/a', 100000000000000000000);
		CREATE VIEW old AS SELECT id, price FROM t; CREATE OR REPLACE VIEW sorted AS SELECT id, price FROM t ORDER BY id DESC`)

	const all = `2.5 "n/a" null "n/a"`
	for sql, want := range map[string]string{
		"SELECT price FROM t":                                      all,
		"SELECT price FROM old":                                    all,
		"SELECT price FROM sorted ORDER BY id":                     all,
		"SELECT b.price FROM t a LEFT JOIN t b ON b.id = a.id + 0": all,
		"SELECT price FROM t ORDER BY price, id":                   all,
		"SELECT price FROM t ORDER BY price LIMIT 2":               `2.5 "n/a"`,
		"SELECT DISTINCT price FROM t":                             `2.5 "n/a" null`,
		"SELECT price, count(*) FROM t GROUP BY 1":                 `2.5 1 "n/a" 2 null 1`,
		"SELECT price FROM t WHERE id = 2 UNION SELECT 7":          `"n/a" 7`,
		"SELECT price, price::text FROM t WHERE id = 2":            `"n/a" "n/a"`,
		"SELECT price, rank() OVER (ORDER BY id) FROM t LIMIT 2":   `2.5 1 "n/a" 2`,
		"SELECT n FROM t WHERE id = 4":                             "100000000000000000000",

		"WITH x AS MATERIALIZED (SELECT * FROM t) SELECT price FROM x": all,

		"SELECT sum(price) FROM t":                       "2.5 (2 left out)",
		"SELECT sum(price) FROM old":                     "2.5 (2 left out)",
		"SELECT price FROM sorted WHERE price > 1":       "2.5 (2 left out)",
		"SELECT price, price * 2 FROM t WHERE id = 2":    `"n/a" null (1 left out)`,
		"SELECT (SELECT price FROM t WHERE id = 2)":      `"n/a"`,
		"SELECT id FROM t WHERE 2.5 IN (SELECT t.price)": "1 (2 left out)",
		"SELECT sum(to_price) FROM aergo_diff_t":         "null (2 left out)",
		"SELECT sum(n) FROM t":                           "100000000000000000006",
		"SELECT max(n) FROM t":                           "100000000000000000000",
		"SELECT id FROM t WHERE n > 1":                   "2 3 4",
		"SELECT sum(n::numeric) FROM t":                  "100000000000000000006",
	} {
		var cells []string
		err := r.Query(t.Context(), repo.QueryRequest{SQL: sql, LeftOut: true}, func(row repo.QueryRow) error {
			for _, enc := range row.Values {
				cells = append(cells, string(value.AppendJSON(nil, enc)))
			}
			for _, e := range row.LeftOut {
				cells = append(cells, fmt.Sprintf("(%d left out)", e.Count))
			}
			return nil
		})
		if err != nil {
			cells = append(cells, err.Error())
		}
		if got := strings.Join(cells, " "); got != want {
			t.Errorf("%s\n got %s\nwant %s", sql, got, want)
		}
	}
}
