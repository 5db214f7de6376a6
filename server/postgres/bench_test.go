package postgres

import (
	"testing"

	"aergo/internal/test/must"
)

// BenchmarkStatements times what a client waits for, on a table of 20,000 rows.
func BenchmarkStatements(b *testing.B) {
	const rows = 20_000
	w := newWorld(b)
	c := w.connect("shop")
	_, err := c.Exec(b.Context(), "CREATE TABLE t (id INT PRIMARY KEY, n INT)")
	must.Do(b, err)
	_, err = c.Exec(b.Context(), endless+"INSERT INTO t SELECT i, 0 FROM n LIMIT $1", rows)
	must.Do(b, err)
	w.commit()

	for _, each := range [][2]string{{"row by key", "SELECT n FROM t WHERE id = $1"}, {"update", "UPDATE t SET n = n + 1 WHERE id = $1"}} {
		b.Run(each[0], func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				_, err := c.Exec(b.Context(), each[1], 1+i*7919%rows)
				must.Do(b, err)
			}
		})
	}
}
