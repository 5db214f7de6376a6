package sqlquery_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/statements"
	"aergo/repo"
)

// BenchmarkQueries runs the same queries on a repository and on a plain in-memory SQLite, each with 200,000
// orders of 20,000 customers.
func BenchmarkQueries(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 1))
	var orders, customers strings.Builder
	orders.WriteString("id,customer,status,amount,quantity\n")
	for i := range 200_000 {
		fmt.Fprintf(&orders, "%d,%d,%s,%d.%02d,%d\n", i, rng.IntN(20_000),
			[]string{"open", "paid", "sent"}[rng.IntN(3)], rng.IntN(1000), rng.IntN(100), 1+rng.IntN(20))
	}
	customers.WriteString("id,name,city\n")
	for i := range 20_000 {
		fmt.Fprintf(&customers, "%d,Customer %d,City %d\n", i, i, rng.IntN(8))
	}
	r := repotest.New(b)
	load(b, r, map[string]string{"orders": orders.String(), "customers": customers.String()})
	repotest.Commit(b, r, "data")
	plain, err := sqlite3.Open(":memory:")
	must.Do(b, err)
	defer plain.Close()
	must.Do(b, plain.Exec("CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER, status TEXT, amount DECIMAL, quantity INTEGER); CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT, city TEXT); BEGIN"))
	for name, csv := range map[string]string{"orders": orders.String(), "customers": customers.String()} {
		for i, line := range strings.Split(strings.TrimSpace(csv), "\n") {
			if i > 0 {
				must.Do(b, plain.Exec("INSERT INTO "+name+" VALUES ('"+strings.ReplaceAll(line, ",", "','")+"')"))
			}
		}
	}
	must.Do(b, plain.Exec("COMMIT"))
	for name, sql := range map[string]string{
		"Key": "SELECT * FROM orders WHERE id = 77777", "Count": "SELECT count(*) FROM orders WHERE id > 500",
		"Filter":  "SELECT count(*) FROM orders WHERE quantity = 7",
		"Group":   "SELECT status, sum(quantity) FROM orders GROUP BY status",
		"Join":    "SELECT count(*) FROM orders o JOIN customers c ON c.id = o.customer",
		"JoinSum": "SELECT c.city, sum(o.amount * o.quantity) FROM orders o JOIN customers c ON c.id = o.customer GROUP BY c.city",
	} {
		b.Run(name+"/aergo", func(b *testing.B) {
			for b.Loop() {
				must.Do(b, r.Query(b.Context(), repo.QueryRequest{SQL: sql, Dialect: "aergo"}, func(repo.QueryRow) error { return nil }))
			}
		})
		b.Run(name+"/sqlite", func(b *testing.B) {
			for b.Loop() {
				_, err := statements.Ask(plain, sql)
				must.Do(b, err)
			}
		})
	}
}
