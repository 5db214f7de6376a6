package postgres

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo"
)

// BenchmarkStatements measures the latency that a client sees for single-row statements on a table of 20,000
// rows.
func BenchmarkStatements(b *testing.B) {
	const rows = 20_000
	w := newWorld(b)
	c := w.connect("shop")
	_, err := c.Exec(b.Context(), "CREATE TABLE t (id INT PRIMARY KEY, n INT)")
	must.Do(b, err)
	_, err = c.Exec(b.Context(), endlessCTE+"INSERT INTO t SELECT i, 0 FROM n LIMIT $1", rows)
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

// BenchmarkBulk loads 100,000 rows like those of pgbench, and gives them a key afterwards.
func BenchmarkBulk(b *testing.B) {
	var rows []byte
	for i := range 100_000 {
		rows = fmt.Appendf(rows, "%d,1,0,%84s\n", i+1, "")
	}
	for _, each := range []struct{ name, key, then string }{
		{"COPY", "PRIMARY KEY", ""}, {"COPY and a key", "NOT NULL", "ALTER TABLE t ADD PRIMARY KEY (aid)"},
	} {
		b.Run(each.name, func(b *testing.B) {
			for b.Loop() {
				c := newWorld(b).connect("shop")
				c.run("CREATE TABLE t (aid int " + each.key + ", bid int, abalance int, filler char(84))")
				_, err := c.PgConn().CopyFrom(b.Context(), bytes.NewReader(rows), "COPY t FROM STDIN CSV")
				must.Do(b, err)
				c.run(each.then)
			}
		})
	}
}

// BenchmarkQueries times queries that read all of 200,000 orders.
func BenchmarkQueries(b *testing.B) {
	w := newWorld(b)
	orders, customers := []byte("id,customer,amount,day,status,qty\n"), []byte("id,name,city\n")
	for i := range 200_000 {
		n := i * 7919
		status := [...]string{"open", "paid", "sent", "void"}[n%7%4]
		orders = fmt.Appendf(orders, "%d,%d,%d.%02d,2026-%02d-%02d,%s,%d\n", i, n%9973, n%997, n%100, 1+n%12, 1+n%23, status, n%499)
	}
	for i := range 10_000 {
		customers = fmt.Appendf(customers, "%d,name %d,city %d\n", i, i, i%50)
	}
	for name, rows := range map[string][]byte{"orders": orders, "customers": customers} {
		_, err := w.repo.Import(b.Context(), bytes.NewReader(rows), repo.ImportRequest{Table: name, Format: "csv", Key: []string{"id"}})
		must.Do(b, err)
	}
	w.commit()

	c := w.connect("shop")
	for _, each := range [][2]string{
		{"scan", "SELECT * FROM orders"},
		{"group", "SELECT status, count(*), sum(amount), avg(qty) FROM orders GROUP BY status"},
		{"join", "SELECT o.id, c.name FROM orders o JOIN customers c ON c.id = o.customer"},
		{"grouped join", "SELECT city, sum(amount * qty) FROM orders JOIN customers c ON c.id = customer GROUP BY city"},
		{"first ten", "SELECT * FROM orders ORDER BY amount DESC LIMIT 10"},
		{"sort", "SELECT id FROM orders ORDER BY amount"},
		{"window", "SELECT max(s) FROM (SELECT sum(amount) OVER (PARTITION BY customer ORDER BY id) s FROM orders) t"},
	} {
		b.Run(each[0], func(b *testing.B) {
			for b.Loop() {
				_, err := c.PgConn().ExecParams(b.Context(), each[1], nil, nil, nil, nil).Close()
				must.Do(b, err)
			}
		})
	}
}
