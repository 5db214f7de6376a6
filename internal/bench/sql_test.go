package bench

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
)

// benchQuery is a query that all programs understand.
type benchQuery struct{ name, sql string }

func benchQueries() []benchQuery {
	const join = " FROM orders o JOIN customers c ON c.id = o.customer"
	return []benchQuery{
		{"a row by key", "SELECT * FROM orders WHERE id = 7777"},
		{"a row by an indexed column", "SELECT * FROM orders WHERE note = '" + noteOf(7777) + "'"},
		{"rows by another column", "SELECT * FROM orders WHERE customer = 777"},
		{"sum by 20,000 groups", "SELECT customer, count(*), sum(amount) FROM orders GROUP BY customer"},
		{"join and sum by 8 groups", "SELECT c.city, sum(o.amount * o.quantity)" + join + " GROUP BY c.city"},
		{"join of all rows", "SELECT o.id, c.name" + join},
	}
}

const (
	sqlCustomers    = 20_000
	orderColumns    = "id int PRIMARY KEY, customer int, status varchar(20), amount decimal(14,2), quantity int, note varchar(40)"
	customerColumns = "id int PRIMARY KEY, name varchar(40), city varchar(40)"
	sqlSchema       = "CREATE TABLE orders (" + orderColumns + "); CREATE TABLE customers (" + customerColumns + ");"
	sqlIndex        = "CREATE INDEX by_note ON orders (note)"
)

// noteOf returns a text that is unique to an order. The texts of consecutive orders sort far apart.
func noteOf(id int) string { return fmt.Sprintf("order %016x", uint64(id)*0x9e3779b97f4a7c15) }

func (t *tableBench) measureQueries() (method string) {
	s := &sqlBench{tableBench: t}
	s.writeFiles()
	s.measureAergo()
	if s.dolt.binary != "" {
		s.measureDolt()
	}
	for _, database := range s.databases {
		s.measureDatabase(database)
	}
	return fmt.Sprintf(`[The queries](../internal/bench/sql_test.go) read %s orders of %s customers, and print CSV.
SQLite adds amounts as floating-point numbers.`, formatCount(t.n), formatCount(sqlCustomers))
}

type sqlBench struct {
	*tableBench
	orders, customers string // paths of the CSV files
}

func (s *sqlBench) writeFiles() {
	rng := rand.New(rand.NewPCG(1, 1))
	s.orders = s.file("orders.csv", func(f *os.File) error {
		w := bufio.NewWriter(f)
		fmt.Fprintln(w, "id,customer,status,amount,quantity,note")
		for id := range s.n {
			status := []string{"open", "paid", "sent"}[rng.IntN(3)]
			fmt.Fprintf(w, "%d,%d,%s,%d.%02d,%d,%s\n", id, rng.IntN(sqlCustomers), status, rng.IntN(1000), rng.IntN(100), 1+rng.IntN(20), noteOf(id))
		}
		return w.Flush()
	})
	s.customers = s.file("customers.csv", func(f *os.File) error {
		w := bufio.NewWriter(f)
		fmt.Fprintln(w, "id,name,city")
		for id := range sqlCustomers {
			fmt.Fprintf(w, "%d,Customer %d,City %d\n", id, id, rng.IntN(8))
		}
		return w.Flush()
	})
}

// ask records the cost of making the index, and measures each query as the last argument of command.
func (s *sqlBench) ask(t tool, folder string, index cost, command ...string) {
	s.add(t.name, "create an index", []cost{index})
	for _, q := range benchQueries() {
		s.add(t.name, q.name, s.repeat(t, folder, fixedArgs(append(command, q.sql)...)))
	}
}

func (s *sqlBench) measureAergo() {
	folder := s.newFolder()
	s.run(s.aergo, folder, "init")
	s.run(s.aergo, folder, "import", s.orders, "--table", "orders", "--key", "id")
	s.run(s.aergo, folder, "import", s.customers, "--table", "customers", "--key", "id")
	s.run(s.aergo, folder, "commit", "-m", "Two tables")
	made := s.run(s.aergo, folder, "sql", sqlIndex)
	s.run(s.aergo, folder, "commit", "-m", "An index")
	s.ask(s.aergo, folder, made, "sql", "--format", "csv")
}

func (s *sqlBench) measureDatabase(database tool) {
	folder := s.newFolder()
	s.run(database, folder, loadCommand(database, "orders", orderColumns, s.orders)...)
	s.run(database, folder, loadCommand(database, "customers", customerColumns, s.customers)...)
	made := s.run(database, folder, "file.db", sqlIndex)
	s.ask(database, folder, made, "-csv", "file.db")
}

func (s *sqlBench) measureDolt() {
	folder := s.newFolder()
	s.run(s.dolt, folder, "init")
	s.run(s.dolt, folder, "sql", "-q", sqlSchema)
	s.run(s.dolt, folder, "table", "import", "-u", "orders", s.orders)
	s.run(s.dolt, folder, "table", "import", "-u", "customers", s.customers)
	made := s.run(s.dolt, folder, "sql", "-q", sqlIndex)
	s.run(s.dolt, folder, "commit", "-A", "-m", "Two tables")
	s.run(s.dolt, folder, "gc")
	s.ask(s.dolt, folder, made, "sql", "-r", "csv", "-q")
}
