package bench

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// benchQuery is a query that all programs understand. Its target says how many times as fast as Dolt aergo
// should answer it.
type benchQuery struct {
	name, sql string
	target    float64 // 0 for none
}

func benchQueries() []benchQuery {
	const join = " FROM orders o JOIN customers c ON c.id = o.customer"
	return []benchQuery{
		{"a row by key", "SELECT * FROM orders WHERE id = 77777", 3},
		{"a row by an indexed column", "SELECT * FROM orders WHERE note = '" + noteOf(77777) + "'", 3},
		{"rows by another column", "SELECT * FROM orders WHERE customer = 777", 0},
		{"sum by 3 groups", "SELECT status, sum(amount) FROM orders GROUP BY status", 1.5},
		{"sum by 20,000 groups", "SELECT customer, count(*), sum(amount) FROM orders GROUP BY customer", 1.5},
		{"join and count", "SELECT count(*)" + join + " WHERE c.city = 'City 3'", 1.5},
		{"join and sum by 8 groups", "SELECT c.city, sum(o.amount * o.quantity)" + join + " GROUP BY c.city", 1.5},
		{"join of a twentieth", "SELECT o.id, c.name" + join + " WHERE o.quantity = 7", 1.5},
		{"join of all rows", "SELECT o.id, c.name" + join, 2.5},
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

// BenchmarkQuestions measures whole processes that answer the same queries about 1,000,000 orders: aergo, and
// SQLite, DuckDB and Dolt if they are installed. The report goes to standard output, and to the file that
// AERGO_SQL_REPORT names. With -short there are 200,000 orders.
//
//	go test -run '^$' -bench Questions -benchtime 1x -timeout 60m ./internal/bench
func BenchmarkQuestions(b *testing.B) {
	n := 1_000_000
	if testing.Short() {
		n = 200_000
	}
	for b.Loop() {
		w := newBenchEnv(b)
		s := &sqlBench{daemonBench: &daemonBench{tableBench: &tableBench{benchEnv: w, n: n, folder: w.newFolder()}}, took: map[string][]cost{}}
		s.writeFiles()
		s.measureAergo()
		for _, database := range s.databases {
			s.measureDatabase(database)
		}
		if s.dolt.binary != "" {
			s.measureDolt()
		}
		s.print()
	}
}

// sqlBench is the state of one run of BenchmarkQuestions.
type sqlBench struct {
	*daemonBench
	orders, customers string            // paths of the CSV files
	took              map[string][]cost // by program: creating the index, then each query
	changed           cost              // the first indexed query after 1,000 rows have changed
	indexBytes        int64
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

// measureQueries runs each query as the last argument of command, and returns the median costs. The first run
// of each query is a warm-up.
func (s *sqlBench) measureQueries(t tool, folder string, command ...string) (took []cost) {
	for _, q := range benchQueries() {
		took = append(took, median(s.repeat(t, folder, 1+shortRuns, fixedArgs(append(command, q.sql)...))[1:]))
	}
	return took
}

func (s *sqlBench) measureAergo() {
	root := s.newFolder()
	folder := s.makeFolder(filepath.Join(root, servedName))
	s.run(s.aergo, folder, "init")
	s.run(s.aergo, folder, "import", s.orders, "--table", "orders", "--key", "id")
	s.run(s.aergo, folder, "import", s.customers, "--table", "customers", "--key", "id")
	s.run(s.aergo, folder, "commit", "-m", "Two tables")
	made := s.run(s.aergo, folder, "sql", sqlIndex)
	s.indexBytes = s.diskUsage(filepath.Join(folder, ".aergo", "derived"))
	s.run(s.aergo, folder, "commit", "-m", "An index")

	command := []string{"sql", "--format", "csv"}
	s.took["aergo"] = append([]cost{made}, s.measureQueries(s.aergo, folder, command...)...)

	other := s.copyFolder(folder)
	s.run(s.aergo, other, "sql", fmt.Sprintf("UPDATE orders SET note = note || '!' WHERE id %% %d = 1", s.n/1000))
	s.run(s.aergo, other, "commit", "-m", "Other notes")
	s.changed = s.run(s.aergo, other, "sql", benchQueries()[1].sql)

	s.startAergo(root)
	s.took["daemon"] = append([]cost{{}}, s.measureQueries(s.aergo, folder, command...)...)
}

func (s *sqlBench) measureDatabase(database tool) {
	folder := s.newFolder()
	s.run(database, folder, loadCommand(database, "orders", orderColumns, s.orders)...)
	s.run(database, folder, loadCommand(database, "customers", customerColumns, s.customers)...)
	made := s.run(database, folder, "file.db", sqlIndex)
	s.took[database.name] = append([]cost{made}, s.measureQueries(database, folder, "-csv", "file.db")...)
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
	s.took["dolt"] = append([]cost{made}, s.measureQueries(s.dolt, folder, "sql", "-r", "csv", "-q")...)
}

func (s *sqlBench) print() {
	dolt := "No program dolt was found, neither in AERGO_DOLT nor in PATH, so that no target is checked."
	if s.dolt.binary != "" {
		dolt = "Dolt (" + s.dolt.version() + ") answers in the same run. Above 1, Dolt/aergo says how many times as fast aergo is."
	}

	var out bytes.Buffer
	fmt.Fprintf(&out, `# Queries beside SQLite, DuckDB and Dolt

Written by `+"`make bench`"+` (`+"`go test -run '^$' -bench Questions -benchtime 1x ./internal/bench`"+`).

Whole processes, from start to exit, on %d orders of %d customers; medians of %d runs behind one that warms up. Answers are
written as CSV and thrown away. "daemon" is the same command where a daemon serves the repository, and has kept the columns.
SQLite and DuckDB have the same rows in files of their own; SQLite adds amounts as floating-point numbers.

%s

- Machine: %s
- System: %s, %s
- Load when the run began: %s; when it ended: %s

| question | aergo ms | cpu ms | MiB | daemon ms | SQLite ms | DuckDB ms | Dolt ms | Dolt/aergo | by cpu | target |
|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|
`, s.n, sqlCustomers, shortRuns, dolt, DescribeMachine(), FirstLine("/proc/sys/kernel/osrelease"),
		runtime.Version(), s.benchEnv.report.load, LoadAverage())

	all := append([]benchQuery{{name: "make the index", sql: sqlIndex}}, benchQueries()...)
	for i, q := range all {
		of := func(program string) cost {
			if s.took[program] == nil {
				return cost{}
			}
			return s.took[program][i]
		}
		wall := func(program string) string { return formatFigure(millis(of(program).wall)) }
		ours, theirs := of("aergo"), of("dolt")
		fmt.Fprintf(&out, "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |\n", q.name,
			wall("aergo"), formatFigure(millis(ours.cpu)), formatFigure(mebi(ours.rssBytes)), wall("daemon"), wall("sqlite3"), wall("duckdb"),
			wall("dolt"), ratio(theirs.wall, ours.wall), ratio(theirs.cpu, ours.cpu), formatFigure(q.target))
	}

	fmt.Fprintf(&out, "\nThe index takes %s MiB. When 1,000 rows from all over the table have changed, the first question by it takes %s ms.\n\n```sql\n",
		formatFigure(mebi(s.indexBytes)), formatFigure(millis(s.changed.wall)))
	for _, q := range all {
		fmt.Fprintf(&out, "%s; -- %s\n", q.sql, q.name)
	}
	out.WriteString("```\n")

	fmt.Printf("\n%s\n", out.Bytes())
	if path := os.Getenv("AERGO_SQL_REPORT"); path != "" {
		s.check(os.WriteFile(path, out.Bytes(), 0o644))
	}
}
